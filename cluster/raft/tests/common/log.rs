//! Captures the log of nodes that run on the test's thread.

use std::sync::{Arc, Mutex};

use tracing::subscriber::{DefaultGuard, NoSubscriber, set_default, set_global_default};

/// Collects the messages that the default log filter shows.
#[derive(Clone, Default)]
pub struct Log(Arc<Mutex<Vec<String>>>);

impl Log {
    /// Collects this thread's messages until the guard is dropped.
    pub fn capture() -> (Self, DefaultGuard) {
        // While only one subscriber exists, another test's thread can disable a message for the
        // whole process by reaching it first.
        let _ = set_global_default(NoSubscriber::new());
        let log = Self::default();
        (log.clone(), set_default(log))
    }

    /// Returns the messages since the previous call.
    pub fn take(&self) -> Vec<String> {
        std::mem::take(&mut *self.0.lock().unwrap())
    }

    pub fn count(&self, message: &str) -> usize {
        self.0.lock().unwrap().iter().filter(|line| *line == message).count()
    }
}

impl tracing::Subscriber for Log {
    fn enabled(&self, metadata: &tracing::Metadata<'_>) -> bool {
        let is_openraft = metadata.target().starts_with("openraft");
        let level = if is_openraft { tracing::Level::ERROR } else { tracing::Level::INFO };
        metadata.is_event() && *metadata.level() <= level
    }

    fn event(&self, event: &tracing::Event<'_>) {
        event.record(&mut |field: &tracing::field::Field, value: &dyn std::fmt::Debug| {
            if field.name() == "message" {
                self.0.lock().unwrap().push(format!("{value:?}"));
            }
        });
    }

    fn new_span(&self, _: &tracing::span::Attributes<'_>) -> tracing::Id {
        tracing::Id::from_u64(1)
    }

    fn record(&self, _: &tracing::Id, _: &tracing::span::Record<'_>) {}
    fn record_follows_from(&self, _: &tracing::Id, _: &tracing::Id) {}
    fn enter(&self, _: &tracing::Id) {}
    fn exit(&self, _: &tracing::Id) {}
}
