//! Stops the store permanently after a fatal error, and remembers damage that was found.

use std::path::PathBuf;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

use raftpool_base::error::chain;
use tokio::sync::Notify;

use crate::damage::SUSPECT;
use crate::error::{StoreError, is_damage, is_io_failure};
use crate::files;
use crate::options::{FreeBytes, OnFatal, StoreOptions};
use crate::progress::DiskProgress;

/// With less free space, an I/O error is no reason to read every file.
const NEARLY_FULL_BYTES: u64 = 256 << 20;

/// A latch that trips on the first failure. Writers check it before writing.
pub struct FailStop {
    reason: OnceLock<String>,
    on_fatal: OnFatal,
    progress: DiskProgress,
    damage: OnceLock<String>,
    is_log_damaged: AtomicBool,
    scrub_requested: Notify,
    directory: PathBuf,
    free_bytes: FreeBytes,
}

impl FailStop {
    pub(crate) fn new(options: &StoreOptions) -> Self {
        Self {
            reason: OnceLock::new(),
            on_fatal: options.on_fatal.clone(),
            progress: DiskProgress::default(),
            damage: OnceLock::new(),
            is_log_damaged: AtomicBool::new(false),
            scrub_requested: Notify::new(),
            directory: options.directory.clone(),
            free_bytes: options.free_bytes,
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
        self.verify_at_next_start();
        self.damage.get_or_init(|| damage.to_owned());
    }

    /// Like [`Self::report_damage`], for damage that a new state does not repair.
    pub fn report_log_damage(&self, damage: &str) {
        self.is_log_damaged.store(true, Ordering::Release);
        self.report_damage(damage);
    }

    pub fn is_log_damaged(&self) -> bool {
        self.is_log_damaged.load(Ordering::Acquire)
    }

    /// Records `error` if it reports damage, and requests a scrub if it may.
    pub fn observe(&self, error: &(dyn std::error::Error + 'static)) {
        if is_damage(error) {
            self.report_damage(&chain(error));
        } else if self.is_suspicious(error) {
            self.request_scrub();
        }
    }

    /// Reports a sign of damage that only a scrub can confirm.
    pub fn request_scrub(&self) {
        self.scrub_requested.notify_one();
    }

    /// Waits for [`Self::request_scrub`].
    pub async fn scrub_requested(&self) {
        self.scrub_requested.notified().await;
    }

    /// Returns whether `error` is an I/O failure that a full disk does not explain.
    pub(crate) fn is_suspicious(&self, error: &(dyn std::error::Error + 'static)) -> bool {
        is_io_failure(error)
            && (self.free_bytes)(&self.directory).is_none_or(|free| free >= NEARLY_FULL_BYTES)
    }

    fn verify_at_next_start(&self) {
        if let Err(error) = files::create(&self.directory.join(SUSPECT)) {
            tracing::warn!(error = chain(&error), "cannot record the damage for the next start");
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
            if self.is_suspicious(error) {
                self.verify_at_next_start();
            }
            self.trip(&chain(error));
        }
        result
    }
}
