//! Metric that reports why Monero jobs are stopped.

use prometheus::{IntGaugeVec, Opts, Registry};
use raftpool_monero_chain::TemplateError;

use crate::feed::FeedStatus;

const NO_DAEMON: &str = "no_daemon";
const UNSUPPORTED_FORK: &str = "unsupported_fork";
const UNKNOWN_LAYOUT: &str = "unknown_layout";
const HASHER: &str = "hasher";

pub(crate) struct Metrics {
    jobs_stopped: IntGaugeVec,
}

impl Metrics {
    pub(crate) fn register(registry: &Registry) -> prometheus::Result<Self> {
        let options = Opts::new(
            "raftpool_monero_jobs_stopped",
            "1 while Monero miners get no jobs for this reason",
        );
        let jobs_stopped = IntGaugeVec::new(options, &["reason"])?;
        registry.register(Box::new(jobs_stopped.clone()))?;
        let metrics = Self { jobs_stopped };
        metrics.set(&FeedStatus::Starting);
        Ok(metrics)
    }

    pub(crate) fn set(&self, status: &FeedStatus) {
        let current = match status {
            FeedStatus::Starting | FeedStatus::Mining => None,
            FeedStatus::NoDaemon(_) => Some(NO_DAEMON),
            FeedStatus::Unsupported(TemplateError::UnsupportedFork { .. }) => {
                Some(UNSUPPORTED_FORK)
            }
            FeedStatus::Unsupported(TemplateError::UnknownLayout(_)) => Some(UNKNOWN_LAYOUT),
            FeedStatus::HasherUnavailable => Some(HASHER),
        };
        for reason in [NO_DAEMON, UNSUPPORTED_FORK, UNKNOWN_LAYOUT, HASHER] {
            let gauge = self.jobs_stopped.with_label_values(&[reason]);
            gauge.set(i64::from(current == Some(reason)));
        }
    }
}
