//! The crate's metrics, all named `raftpool_notices_…`.

use prometheus::{IntCounter, IntCounterVec, IntGauge, Opts, Registry};
use raftpool_ledger::command::Delivery;

use crate::Way;

/// What the loops count.
#[derive(Clone)]
pub struct Metrics {
    tries: IntCounterVec,
    pub(crate) waiting: IntGauge,
    pub(crate) oldest_due_s: IntGauge,
    pub(crate) watched_workers: IntGauge,
}

impl Metrics {
    /// Makes the metrics and registers them.
    ///
    /// # Errors
    /// When the registry has them already.
    pub fn new(registry: &Registry) -> prometheus::Result<Self> {
        let gauge = |name: &str, help: &str| {
            let metric = IntGauge::new(format!("raftpool_notices_{name}"), help)?;
            registry.register(Box::new(metric.clone())).map(|()| metric)
        };
        let opts = Opts::new(
            "raftpool_notices_total",
            "Tries of this node to send a notice",
        );
        let tries = IntCounterVec::new(opts, &["way", "result"])?;
        registry.register(Box::new(tries.clone()))?;
        let metrics = Self {
            tries,
            waiting: gauge(
                "waiting",
                "Notices in the outbox, due or not; on the leader",
            )?,
            oldest_due_s: gauge(
                "oldest_due_seconds",
                "How long the first notice in line has been due; on the leader",
            )?,
            watched_workers: gauge(
                "watched_workers",
                "Workers looked at, once for each account that follows them; on the leader",
            )?,
        };
        // From 0, so that the first try shows as a rise.
        for way in Way::ALL {
            use Delivery::{Failed, Refused, Retry, Sent, Unknown};
            for delivery in [Sent, Retry, Refused, Failed, Unknown] {
                metrics.tries(way, delivery);
            }
        }
        Ok(metrics)
    }

    pub(crate) fn tries(&self, way: Way, delivery: Delivery) -> IntCounter {
        let result = match delivery {
            Delivery::Sent => "sent",
            Delivery::Retry | Delivery::Postponed => "retry",
            Delivery::Refused | Delivery::Gone => "refused",
            Delivery::Failed => "failed",
            Delivery::Unknown | Delivery::Unspecified => "unknown",
        };
        self.tries.with_label_values(&[way.name(), result])
    }
}
