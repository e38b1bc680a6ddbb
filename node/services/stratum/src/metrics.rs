//! Prometheus metrics of the stratum server. Label values come from small fixed sets, never from
//! miner input.

use std::sync::Arc;

use prometheus::{
    Gauge, Histogram, HistogramOpts, IntCounter, IntCounterVec, IntGauge, IntGaugeVec, Opts,
    Registry, Result, core::Collector,
};
use raftpool_ledger::view::{DELAY_CLASSES, delay_class};

/// Histogram buckets from 0.1 ms to 10 s.
const SECONDS: [f64; 14] =
    [0.0001, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 10.0];

const BATCH_SHARES: [f64; 12] =
    [0.0, 1.0, 2.0, 5.0, 10.0, 25.0, 50.0, 100.0, 250.0, 500.0, 1000.0, 5000.0];

/// All metrics of this crate. Clones share the same counters.
#[derive(Clone)]
pub(crate) struct Metrics {
    pub(crate) connections: IntGauge,
    pub(crate) workers: IntGauge,
    /// Labeled by protection: `plain` or `tls`.
    pub(crate) handshakes: ByLabel,
    pub(crate) certificate_expires: IntGauge,
    /// Labeled by the reason for the rejection.
    pub(crate) connections_rejected: ByLabel,
    pub(crate) abuse: AbuseMetrics,
    /// Labeled by the reason for the disconnect.
    pub(crate) disconnects: ByLabel,
    /// Logins rejected for a missing or invalid token, labeled by reason.
    pub(crate) tokens_rejected: ByLabel,
    /// Labeled by result: `accepted` or the reason for the rejection.
    pub(crate) shares: ByLabel,
    pub(crate) accepted_work: IntCounter,
    pub(crate) accepted_by_delay: ByDelay,
    pub(crate) accepted_work_by_delay: ByDelay,
    pub(crate) stale_by_delay: ByDelay,
    pub(crate) verification_queue: IntGauge,
    pub(crate) verification_wait: Histogram,
    pub(crate) hash_time: Histogram,
    pub(crate) load: LoadMetrics,
    pub(crate) credit_queue: IntGauge,
    pub(crate) batch_shares: Histogram,
    pub(crate) commit_time: Histogram,
    /// Labeled by the result of the proposal.
    pub(crate) batches: ByLabel,
    pub(crate) blocks_found: IntCounter,
    /// Labeled by the result of the submission to the daemons.
    pub(crate) block_submissions: ByLabel,
    /// Labeled by the result of the proposal.
    pub(crate) block_records: ByLabel,
    pub(crate) jobs: IntCounter,
}

impl Metrics {
    #[allow(clippy::too_many_lines, reason = "a table with one entry per metric")]
    pub(crate) fn register(registry: &Registry) -> Result<Self> {
        let new = Registrar(registry);
        Ok(Self {
            connections: new.gauge("connections", "Open miner connections.")?,
            workers: new.gauge("workers", "Open connections with an authorized worker.")?,
            handshakes: new.counters(
                "arrivals_total",
                "Connections that completed setup and were ready for their first message.",
                "protection",
            )?,
            certificate_expires: new.gauge(
                "certificate_expires_timestamp_seconds",
                "Expiry time of the stratum TLS certificate as a Unix timestamp; 0 if there is \
                 none.",
            )?,
            connections_rejected: new.counters(
                "connections_refused_total",
                "Connections rejected.",
                "reason",
            )?,
            abuse: AbuseMetrics::register(&new)?,
            disconnects: new.counters("disconnects_total", "Connections closed.", "reason")?,
            tokens_rejected: new.counters(
                "tokens_refused_total",
                "Logins rejected because of a missing or invalid token.",
                "reason",
            )?,
            shares: new.counters("shares_total", "Shares that received a response.", "result")?,
            accepted_work: new
                .counter("accepted_work_total", "Work of accepted shares, in hashes.")?,
            accepted_by_delay: new.by_delay(
                "accepted_shares_by_lateness_total",
                "Accepted shares, by lateness in block heights.",
            )?,
            accepted_work_by_delay: new.by_delay(
                "accepted_work_by_lateness_total",
                "Work of accepted shares in hashes, by lateness in block heights.",
            )?,
            stale_by_delay: new.by_delay(
                "stale_shares_by_lateness_total",
                "Shares rejected as stale, by lateness in block heights.",
            )?,
            verification_queue: new
                .gauge("verification_queue", "Shares waiting for verification.")?,
            verification_wait: new.seconds(
                "verification_wait_seconds",
                "Time that shares waited for verification.",
            )?,
            hash_time: new.seconds("hash_seconds", "Time to hash one share.")?,
            load: LoadMetrics::register(&new)?,
            credit_queue: new.gauge("credit_queue", "Verified shares waiting to be batched.")?,
            batch_shares: new.histogram(
                "batch_shares",
                "Shares per proposed batch.",
                BATCH_SHARES.to_vec(),
            )?,
            commit_time: new.seconds(
                "commit_seconds",
                "Time from proposal until the entry is \
                applied.",
            )?,
            batches: new.counters(
                "batches_total",
                "Share batches, by proposal result.",
                "result",
            )?,
            blocks_found: new.counter("blocks_found_total", "Shares that met the block target.")?,
            block_submissions: new.counters(
                "block_submissions_total",
                "Submissions of found blocks to the daemons.",
                "result",
            )?,
            block_records: new.counters(
                "block_records_total",
                "Proposals to record a found block.",
                "result",
            )?,
            jobs: new.counter("jobs_sent_total", "Job notifications sent.")?,
        })
    }
}

/// One counter for each value of a label.
#[derive(Clone)]
pub(crate) struct ByLabel(IntCounterVec);

impl ByLabel {
    pub(crate) fn of(&self, value: &str) -> IntCounter {
        self.0.with_label_values(&[value])
    }
}

/// One counter for each class of delay, in block heights.
#[derive(Clone)]
pub(crate) struct ByDelay(Arc<[IntCounter; DELAY_CLASSES.len()]>);

impl ByDelay {
    pub(crate) fn of(&self, heights_late: u64) -> &IntCounter {
        &self.0[delay_class(heights_late)]
    }
}

/// Metrics of abuse protection.
#[derive(Clone)]
pub(crate) struct AbuseMetrics {
    /// Rejected requests other than shares, labeled by reason.
    pub(crate) rejections: ByLabel,
    pub(crate) new_workers: IntGauge,
    /// Labeled by kind: always `worker`.
    pub(crate) bans_issued: ByLabel,
    /// Labeled by kind: `worker` or `ip`.
    pub(crate) bans_lifted: ByLabel,
    /// Labeled by kind: `worker` or `ip`.
    pub(crate) banned_rejections: ByLabel,
    /// Labeled by kind: always `worker`.
    pub(crate) bans: IntGaugeVec,
    /// Labeled by the exhausted resource, or by the rank of the evicted connection.
    pub(crate) shed: ByLabel,
    /// Labeled by the limit that was reached: `connection`, `ip`, `node` or `invalid_shares`; or
    /// `hasher` if the hasher is unavailable.
    pub(crate) verification_rejected: ByLabel,
}

impl AbuseMetrics {
    fn register(new: &Registrar<'_>) -> Result<Self> {
        Ok(Self {
            rejections: new.counters(
                "refusals_total",
                "Rejected requests other than shares, such as authorizations and subscriptions.",
                "reason",
            )?,
            new_workers: new.gauge(
                "refused_newcomers",
                "Workers without a ledger record whose rejections are tracked in memory.",
            )?,
            bans_issued: new.counters("bans_total", "Bans issued by this node.", "kind")?,
            bans_lifted: new.counters(
                "bans_lifted_total",
                "Bans known to this node that were lifted before they expired.",
                "kind",
            )?,
            banned_rejections: new.counters(
                "banned_refusals_total",
                "Attempts rejected because the worker or IP address is banned.",
                "kind",
            )?,
            bans: new.gauges(
                "bans",
                "Active bans that this node holds in memory for its own miners.",
                "kind",
            )?,
            shed: new.counters(
                "shed_total",
                "Workers and connections rejected or evicted to keep capacity for active workers.",
                "reason",
            )?,
            verification_rejected: new.counters(
                "verification_refused_total",
                "Shares rejected without verification, by the limit that was reached.",
                "bound",
            )?,
        })
    }
}

/// Metrics of the node's verification capacity and its utilization.
#[derive(Clone)]
pub(crate) struct LoadMetrics {
    pub(crate) capacity: Gauge,
    pub(crate) utilization: Gauge,
    pub(crate) share_interval: Gauge,
}

impl LoadMetrics {
    fn register(new: &Registrar<'_>) -> Result<Self> {
        let gauge = |name, help| new.register(Gauge::with_opts(options(name, help))?);
        Ok(Self {
            capacity: gauge(
                "verification_capacity",
                "Shares per second that this node can verify; 0 before the first share.",
            )?,
            utilization: gauge(
                "verification_utilization_ratio",
                "Fraction of verifier thread time spent hashing.",
            )?,
            share_interval: gauge(
                "share_interval_seconds",
                "Target time between shares per worker at this node's current load.",
            )?,
        })
    }
}

struct Registrar<'a>(&'a Registry);

impl Registrar<'_> {
    fn gauge(&self, name: &str, help: &str) -> Result<IntGauge> {
        self.register(IntGauge::with_opts(options(name, help))?)
    }

    fn counter(&self, name: &str, help: &str) -> Result<IntCounter> {
        self.register(IntCounter::with_opts(options(name, help))?)
    }

    fn counters(&self, name: &str, help: &str, label: &str) -> Result<ByLabel> {
        let counters = IntCounterVec::new(options(name, help), &[label])?;
        self.register(counters).map(ByLabel)
    }

    fn by_delay(&self, name: &str, help: &str) -> Result<ByDelay> {
        let counters = self.counters(name, help, "heights_late")?;
        let of_class = |class| counters.of(class);
        Ok(ByDelay(Arc::new(DELAY_CLASSES.map(of_class))))
    }

    fn gauges(&self, name: &str, help: &str, label: &str) -> Result<IntGaugeVec> {
        self.register(IntGaugeVec::new(options(name, help), &[label])?)
    }

    fn seconds(&self, name: &str, help: &str) -> Result<Histogram> {
        self.histogram(name, help, SECONDS.to_vec())
    }

    fn histogram(&self, name: &str, help: &str, buckets: Vec<f64>) -> Result<Histogram> {
        let options = HistogramOpts::from(options(name, help)).buckets(buckets);
        self.register(Histogram::with_opts(options)?)
    }

    fn register<C: Collector + Clone + 'static>(&self, metric: C) -> Result<C> {
        self.0.register(Box::new(metric.clone()))?;
        Ok(metric)
    }
}

/// Converts a count to a gauge value, saturating.
pub(crate) fn gauge_value(count: usize) -> i64 {
    i64::try_from(count).unwrap_or(i64::MAX)
}

fn options(name: &str, help: &str) -> Opts {
    Opts::new(format!("raftpool_stratum_{name}"), help)
}
