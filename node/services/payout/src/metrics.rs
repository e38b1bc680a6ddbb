//! The crate's metrics, all named `raftpool_payout_…`.

use prometheus::{
    Histogram, HistogramOpts, IntCounter, IntCounterVec, IntGauge, IntGaugeVec, Opts, Registry,
};

use crate::StartError;
use crate::chain::WalletBalance;

pub(crate) struct Metrics {
    pub(crate) leading: IntGauge,
    pub(crate) steps: IntCounterVec,
    pub(crate) failures: IntCounterVec,
    pub(crate) alarm: IntGaugeVec,
    pub(crate) state: IntGaugeVec,
    pub(crate) paused: IntGauge,
    pub(crate) in_flight_atomic: IntGauge,
    pub(crate) taken_today_atomic: IntGauge,
    pub(crate) oldest_wait_seconds: IntGauge,
    pub(crate) owed_atomic: IntGauge,
    pub(crate) wallet_atomic: IntGauge,
    pub(crate) wallet_timestamp_seconds: IntGauge,
    pub(crate) wallet_owed_atomic: IntGauge,
    pub(crate) wallet_check_failed: IntGauge,
    pub(crate) unsettled_atomic: IntGauge,
    pub(crate) confirmed: IntCounter,
    pub(crate) confirmed_payees: IntCounter,
    pub(crate) blocks_maturing: IntGauge,
    pub(crate) blocks_settled: IntCounter,
    pub(crate) blocks_orphaned: IntCounter,
    pub(crate) credit_runs: IntCounter,
    pub(crate) credit_step_seconds: Histogram,
}

impl Metrics {
    pub(crate) fn register(registry: &Registry) -> Result<Self, StartError> {
        Self::build(registry).map_err(StartError::Metrics)
    }

    #[allow(clippy::too_many_lines, reason = "a table with one entry per metric")]
    fn build(registry: &Registry) -> Result<Self, prometheus::Error> {
        let gauge = |name: &str, help: &str| {
            let metric = IntGauge::new(format!("raftpool_payout_{name}"), help)?;
            registry.register(Box::new(metric.clone()))?;
            Ok::<_, prometheus::Error>(metric)
        };
        let counter = |name: &str, help: &str| {
            let metric = IntCounter::new(format!("raftpool_payout_{name}"), help)?;
            registry.register(Box::new(metric.clone()))?;
            Ok::<_, prometheus::Error>(metric)
        };
        let gauges = |name: &str, help: &str, labels: &[&str]| {
            let opts = Opts::new(format!("raftpool_payout_{name}"), help);
            let metric = IntGaugeVec::new(opts, labels)?;
            registry.register(Box::new(metric.clone()))?;
            Ok::<_, prometheus::Error>(metric)
        };
        let counters = |name: &str, help: &str, labels: &[&str]| {
            let opts = Opts::new(format!("raftpool_payout_{name}"), help);
            let metric = IntCounterVec::new(opts, labels)?;
            registry.register(Box::new(metric.clone()))?;
            Ok::<_, prometheus::Error>(metric)
        };
        let credit_steps = HistogramOpts::new(
            "raftpool_payout_credit_step_seconds",
            "Time from proposing a step of the daily incentive run until it is applied",
        );
        let credit_step_seconds = Histogram::with_opts(credit_steps)?;
        registry.register(Box::new(credit_step_seconds.clone()))?;
        Ok(Self {
            leading: gauge("leading", "1 while this node settles blocks and sends payouts")?,
            steps: counters("steps_total", "Control loop steps", &["reconciler"])?,
            failures: counters("failures_total", "Failed steps", &["step"])?,
            alarm: gauges("alarm", "1 while an alarm is active", &["reconciler", "kind"])?,
            state: gauges("state", "1 for the current state of the open payout", &["state"])?,
            paused: gauge("paused", "1 while payouts are paused")?,
            in_flight_atomic: gauge(
                "in_flight_atomic",
                "Amount in the open payout, in atomic units",
            )?,
            taken_today_atomic: gauge(
                "taken_today_atomic",
                "Amount debited from balances by today's payouts, in atomic units",
            )?,
            oldest_wait_seconds: gauge(
                "oldest_wait_seconds",
                "Time for which the oldest payable balance has been due; 0 except on the leader",
            )?,
            owed_atomic: gauge(
                "owed_atomic",
                "Amount that the pool owes its miners, in atomic units",
            )?,
            wallet_atomic: gauge(
                "wallet_atomic",
                "Wallet balance at this node's latest audit, in atomic units",
            )?,
            wallet_timestamp_seconds: gauge(
                "wallet_timestamp_seconds",
                "Time at which this node last read the wallet balance",
            )?,
            wallet_owed_atomic: gauge(
                "wallet_owed_atomic",
                "Amount that the wallet had to cover at this node's latest audit, in atomic units",
            )?,
            wallet_check_failed: gauge(
                "wallet_check_failed",
                "1 if this node leads, and its latest audit found no usable wallet",
            )?,
            unsettled_atomic: gauge(
                "unsettled_atomic",
                "Part of the wallet balance that comes from unsettled blocks, in atomic units",
            )?,
            confirmed: counter("confirmed_total", "Payouts confirmed by this node")?,
            confirmed_payees: counter(
                "confirmed_payees_total",
                "Payees in the payouts confirmed by this node",
            )?,
            blocks_maturing: gauge("blocks_maturing", "Found blocks that are not final yet")?,
            blocks_settled: counter("blocks_settled_total", "Blocks settled by this node")?,
            blocks_orphaned: counter(
                "blocks_orphaned_total",
                "Blocks marked as orphaned by this node",
            )?,
            credit_runs: counter(
                "credit_runs_total",
                "Daily incentive runs completed by this node",
            )?,
            credit_step_seconds,
        })
    }

    pub(crate) fn record_wallet(&self, holdings: &WalletBalance, owed_atomic: u128, now_ms: u64) {
        let gauge = |value: u64| i64::try_from(value).unwrap_or(i64::MAX);
        self.wallet_atomic.set(gauge(holdings.balance_atomic));
        self.wallet_owed_atomic.set(i64::try_from(owed_atomic).unwrap_or(i64::MAX));
        self.unsettled_atomic.set(gauge(holdings.unsettled_atomic));
        self.wallet_timestamp_seconds.set(gauge(now_ms / 1_000));
    }

    pub(crate) fn failed(&self, step: &str) {
        self.failures.with_label_values(&[step]).inc();
    }
}
