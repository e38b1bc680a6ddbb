//! DNS query metrics.

use prometheus::{IntCounterVec, Opts, Registry};

/// Query counts by transport and result.
#[derive(Clone)]
pub(super) struct Metrics {
    questions: IntCounterVec,
}

/// The result label of a query. The set is closed: queried names never become labels.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Got {
    /// A positive or negative response.
    Answer,
    /// A truncated response that directs the client to TCP.
    Truncated,
    /// No response, because of the rate limit, the connection limit or an invalid message.
    Nothing,
}

impl Metrics {
    pub(super) fn register(registry: &Registry) -> Result<Self, prometheus::Error> {
        let name = "raftpool_dns_questions_total";
        let help = "DNS queries received, by transport and result";
        let questions = IntCounterVec::new(Opts::new(name, help), &["transport", "result"])?;
        registry.register(Box::new(questions.clone()))?;
        Ok(Self { questions })
    }

    pub(super) fn count(&self, transport: &str, got: Got) {
        let result = match got {
            Got::Answer => "answer",
            Got::Truncated => "truncated",
            Got::Nothing => "nothing",
        };
        self.questions.with_label_values(&[transport, result]).inc();
    }
}
