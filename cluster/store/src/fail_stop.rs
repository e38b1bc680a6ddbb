//! Stops the store permanently after a fatal error, and remembers damage that was found.

use std::path::PathBuf;
use std::sync::OnceLock;

use raftpool_base::error::chain;

use crate::damage::SUSPECT;
use crate::error::{StoreError, is_damage};
use crate::files;
use crate::options::{OnFatal, StoreOptions};
use crate::progress::DiskProgress;

/// A latch that trips on the first failure. Writers check it before writing.
pub struct FailStop {
    reason: OnceLock<String>,
    on_fatal: OnFatal,
    progress: DiskProgress,
    damage: OnceLock<String>,
    directory: PathBuf,
}

impl FailStop {
    pub(crate) fn new(options: &StoreOptions) -> Self {
        Self {
            reason: OnceLock::new(),
            on_fatal: options.on_fatal.clone(),
            progress: DiskProgress::default(),
            damage: OnceLock::new(),
            directory: options.directory.clone(),
        }
    }

    /// Describes the first damage that was found. The store runs until it needs the damaged data.
    pub fn damage(&self) -> Option<&str> {
        self.damage.get().map(String::as_str)
    }

    /// Records damage, and makes the next start verify every file.
    pub fn report_damage(&self, damage: &str) {
        if self.damage.get().is_some() {
            return;
        }
        tracing::error!(damage, "stored data is damaged");
        if let Err(error) = files::create(&self.directory.join(SUSPECT)) {
            tracing::warn!(error = chain(&error), "cannot record the damage for the next start");
        }
        self.damage.get_or_init(|| damage.to_owned());
    }

    /// Records `error` if it reports damage.
    pub(crate) fn observe(&self, error: &(dyn std::error::Error + 'static)) {
        if is_damage(error) {
            self.report_damage(&chain(error));
        }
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

    /// Like [`trip`](Self::trip), for a stop that is not a failure.
    pub fn retire(&self, reason: &str) {
        if self.reason.set(reason.to_owned()).is_ok() {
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
            self.observe(error);
            self.trip(&chain(error));
        }
        result
    }
}
