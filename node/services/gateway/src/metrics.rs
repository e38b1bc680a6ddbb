//! Gateway metrics, all prefixed with `raftpool_gateway_`.

use prometheus::{IntCounterVec, IntGaugeVec, Opts, Registry};
use raftpool_ledger::command::{Provider, SaleState};
use raftpool_ledger::sales::{Gateway, PROVIDERS, Sale, provider_name, state_name};

use crate::ProviderError;

const RESULTS: [&str; 4] = ["accepted", "rejected", "unavailable", "unknown"];
const OPEN_STATES: [SaleState; 4] =
    [SaleState::Reserved, SaleState::Sending, SaleState::Sent, SaleState::Unknown];

/// Metrics shared by the drivers of one coin.
#[derive(Clone)]
pub struct Metrics {
    attempts: IntCounterVec,
    open_sales: IntGaugeVec,
    paused: IntGaugeVec,
    reconciled: IntGaugeVec,
}

impl Metrics {
    /// Creates and registers the metrics. Fails if they are already registered.
    pub fn new(registry: &Registry) -> prometheus::Result<Self> {
        let gauge = |name: &str, help: &str, labels: &[&str]| {
            let help = format!("{help}; reported by the leader");
            let metric = IntGaugeVec::new(Opts::new(name, help), labels)?;
            registry.register(Box::new(metric.clone())).map(|()| metric)
        };
        let opts = Opts::new(
            "raftpool_gateway_attempts_total",
            "Requests to pay that this node sent to a payment provider",
        );
        let attempts = IntCounterVec::new(opts, &["provider", "result"])?;
        registry.register(Box::new(attempts.clone()))?;
        let metrics = Self {
            attempts,
            open_sales: gauge(
                "raftpool_gateway_open_sales",
                "Sales that are neither paid nor returned",
                &["provider", "state"],
            )?,
            paused: gauge(
                "raftpool_gateway_paused",
                "Whether the gateway is paused",
                &["provider"],
            )?,
            reconciled: gauge(
                "raftpool_gateway_reconciled_timestamp_seconds",
                "Time of the latest reconciliation with the provider, or 0",
                &["provider"],
            )?,
        };
        for provider in PROVIDERS {
            metrics.observe(provider, &Gateway::default(), &[]);
            for result in RESULTS {
                let labels = [provider_name(provider), result];
                metrics.attempts.with_label_values(&labels).inc_by(0);
            }
        }
        Ok(metrics)
    }

    pub(crate) fn count_attempt(&self, provider: Provider, error: Option<&ProviderError>) {
        let result = match error {
            None => "accepted",
            Some(ProviderError::Unavailable(_)) => "unavailable",
            Some(ProviderError::Unknown(_) | ProviderError::KeyUsed) => "unknown",
            Some(_) => "rejected",
        };
        let labels = [provider_name(provider), result];
        self.attempts.with_label_values(&labels).inc();
    }

    pub(crate) fn observe(&self, provider: Provider, gateway: &Gateway, open: &[Sale]) {
        let name = provider_name(provider);
        for state in OPEN_STATES {
            let count = open.iter().filter(|sale| sale.state() == state).count();
            let gauge = self.open_sales.with_label_values(&[name, state_name(state)]);
            gauge.set(i64::try_from(count).unwrap_or(i64::MAX));
        }
        let seconds = i64::try_from(gateway.reconciled_at_ms / 1_000).unwrap_or(i64::MAX);
        self.reconciled.with_label_values(&[name]).set(seconds);
        self.paused.with_label_values(&[name]).set(i64::from(gateway.is_paused));
    }
}
