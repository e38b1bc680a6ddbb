//! Timestamped event log of a run. Events go to stdout, so the test harness shows them only on
//! failure.

use std::fmt::Display;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Instant;

/// The event log and violations of one run. Clones share their state.
#[derive(Debug, Clone)]
pub struct Timeline {
    started: Instant,
    violations: Arc<Mutex<Vec<String>>>,
}

impl Timeline {
    pub fn start() -> Self {
        Self { started: Instant::now(), violations: Arc::default() }
    }

    /// Prints an event with the elapsed time.
    pub fn note(&self, event: impl Display) {
        println!("[{:8.3}] {event}", self.started.elapsed().as_secs_f64());
    }

    /// Prints and records a violation.
    pub fn violation(&self, message: impl Display) {
        self.note(format_args!("VIOLATION: {message}"));
        self.lock().push(message.to_string());
    }

    /// Returns all recorded violations.
    pub fn violations(&self) -> Vec<String> {
        self.lock().clone()
    }

    fn lock(&self) -> std::sync::MutexGuard<'_, Vec<String>> {
        self.violations.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
