//! DNS query metrics.

use prometheus::{IntCounterVec, Opts, Registry};

/// Query counts by transport and result.
#[derive(Clone)]
pub(super) struct Metrics {
    queries: IntCounterVec,
}

/// The result label of a query. The set is closed: queried names never become labels.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum QueryOutcome {
    /// A positive or negative response.
    Answered,
    /// A truncated response that directs the client to TCP.
    Truncated,
    /// No response, because of the rate limit, the connection limit or an invalid message.
    Dropped,
}

impl Metrics {
    pub(super) fn register(registry: &Registry) -> Result<Self, prometheus::Error> {
        let name = "raftpool_dns_questions_total";
        let help = "DNS queries received, by transport and result";
        let queries = IntCounterVec::new(Opts::new(name, help), &["transport", "result"])?;
        registry.register(Box::new(queries.clone()))?;
        Ok(Self { queries })
    }

    pub(super) fn count(&self, transport: &str, outcome: QueryOutcome) {
        let result = match outcome {
            QueryOutcome::Answered => "answer",
            QueryOutcome::Truncated => "truncated",
            QueryOutcome::Dropped => "nothing",
        };
        self.queries.with_label_values(&[transport, result]).inc();
    }
}
