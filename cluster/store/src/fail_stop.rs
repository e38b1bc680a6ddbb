//! Stops the store permanently after a fatal error.

use std::sync::OnceLock;

use raftpool_base::error::chain;

use crate::error::StoreError;
use crate::options::OnFatal;
use crate::progress::DiskProgress;

/// A latch that trips on the first failure. Writers check it before writing.
pub struct FailStop {
    reason: OnceLock<String>,
    on_fatal: OnFatal,
    progress: DiskProgress,
}

impl FailStop {
    pub(crate) fn new(on_fatal: OnFatal) -> Self {
        Self { reason: OnceLock::new(), on_fatal, progress: DiskProgress::default() }
    }

    /// Returns the operations in progress. One that hangs returns no error, so the caller must trip
    /// the latch.
    pub fn progress(&self) -> &DiskProgress {
        &self.progress
    }

    /// Stops the store. Only the first reason is kept and passed to `on_fatal`.
    pub fn trip(&self, reason: &str) {
        if self.reason.set(reason.to_owned()).is_ok() {
            tracing::error!(reason, "fatal storage error; store stopped");
            (self.on_fatal)(reason);
        }
    }

    /// Returns the reason if the store has stopped.
    pub fn reason(&self) -> Option<&str> {
        self.reason.get().map(String::as_str)
    }

    /// Returns [`StoreError::Stopped`] if the store has stopped.
    pub(crate) fn check(&self) -> Result<(), StoreError> {
        match self.reason() {
            None => Ok(()),
            Some(reason) => Err(StoreError::Stopped { reason: reason.to_owned() }),
        }
    }

    /// Trips if `result` is an error, and returns it unchanged.
    pub(crate) fn trip_on_error<T>(&self, result: Result<T, StoreError>) -> Result<T, StoreError> {
        if let Err(error) = &result {
            self.trip(&chain(error));
        }
        result
    }
}
