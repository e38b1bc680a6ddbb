//! The crate's metrics, all named `raftpool_notices_…`.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use prometheus::{IntCounter, IntCounterVec, IntGauge, Opts, Registry};
use raftpool_ledger::command::Delivery;

use crate::Transport;
use crate::blame::Blame;

#[derive(Clone)]
pub struct Metrics {
    attempts: IntCounterVec,
    pub(crate) blame: Arc<Blame>,
    pub(crate) waiting: IntGauge,
    overdue_ms: Arc<AtomicU64>,
    exhausted_limits: Arc<Mutex<Vec<String>>>,
    oldest_due_s: IntGauge,
    pub(crate) watched_workers: IntGauge,
    pub(crate) offline_workers: IntGauge,
}

impl Metrics {
    /// Creates and registers the metrics. Fails if they are already registered.
    pub fn new(registry: &Registry) -> prometheus::Result<Self> {
        let gauge = |name: &str, help: &str| {
            let metric = IntGauge::new(format!("raftpool_notices_{name}"), help)?;
            registry.register(Box::new(metric.clone())).map(|()| metric)
        };
        let opts =
            Opts::new("raftpool_notices_total", "Notification delivery attempts by this node");
        let attempts = IntCounterVec::new(opts, &["way", "result"])?;
        registry.register(Box::new(attempts.clone()))?;
        let metrics = Self {
            attempts,
            blame: Arc::default(),
            overdue_ms: Arc::default(),
            exhausted_limits: Arc::default(),
            waiting: gauge(
                "waiting",
                "Notifications in the outbox, whether or not they are due; reported by the leader",
            )?,
            oldest_due_s: gauge(
                "oldest_due_seconds",
                "Time for which the oldest queued notification has been due; reported by the \
                 leader",
            )?,
            watched_workers: gauge(
                "watched_workers",
                "Workers monitored, counted once for each account that tracks them; reported by \
                 the leader",
            )?,
            offline_workers: gauge(
                "offline_workers",
                "Monitored workers that are offline or banned; reported by the leader",
            )?,
        };
        // Initialize the series to 0, so that the first attempt shows as an increase.
        for transport in Transport::ALL {
            use Delivery::{Failed, Refused, Retry, Sent, Unknown};
            for delivery in [Sent, Retry, Refused, Failed, Unknown] {
                metrics.attempts(transport, delivery);
            }
        }
        Ok(metrics)
    }

    /// Describes the transports that are failing on this leader, with the latest responses.
    pub fn failing(&self, now_ms: u64) -> Option<String> {
        self.blame.describe(now_ms)
    }

    /// Describes the pool's limits on notifications that are exhausted, if this node is the leader.
    pub fn exhausted(&self) -> Option<String> {
        let limits = self.exhausted_limits.lock().unwrap_or_else(PoisonError::into_inner);
        (!limits.is_empty())
            .then(|| format!("the pool has reached its limit of {}", limits.join("; ")))
    }

    pub(crate) fn set_exhausted(&self, limits: Vec<String>) {
        *self.exhausted_limits.lock().unwrap_or_else(PoisonError::into_inner) = limits;
    }

    /// Returns how long the oldest queued notification has been due, or 0 if none is.
    pub fn overdue_ms(&self) -> u64 {
        self.overdue_ms.load(Ordering::Relaxed)
    }

    pub(crate) fn set_overdue_ms(&self, overdue_ms: u64) {
        self.overdue_ms.store(overdue_ms, Ordering::Relaxed);
        self.oldest_due_s.set((overdue_ms / 1_000).cast_signed());
    }

    pub(crate) fn attempts(&self, transport: Transport, delivery: Delivery) -> IntCounter {
        let result = match delivery {
            Delivery::Sent => "sent",
            Delivery::Retry | Delivery::Postponed => "retry",
            Delivery::Refused | Delivery::Gone => "refused",
            Delivery::Failed => "failed",
            Delivery::Unknown | Delivery::Unspecified => "unknown",
        };
        self.attempts.with_label_values(&[transport.name(), result])
    }
}
