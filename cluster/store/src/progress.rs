//! Tracks the disk operations in progress, so that one that hangs can be noticed.

use std::sync::atomic::{AtomicU64, Ordering};

/// A disk operation on which commits depend. At most one of each kind runs at a time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DiskOperation {
    LogWrite,
    LogSync,
    StateWrite,
}

impl DiskOperation {
    pub const ALL: [Self; 3] = [Self::LogWrite, Self::LogSync, Self::StateWrite];

    pub fn description(self) -> &'static str {
        match self {
            Self::LogWrite => "a write to the log",
            Self::LogSync => "an fsync of the log",
            Self::StateWrite => "a write to the state",
        }
    }
}

/// A counter for each kind of operation, which is odd while one runs.
#[derive(Debug, Default)]
pub struct DiskProgress([AtomicU64; DiskOperation::ALL.len()]);

impl DiskProgress {
    /// Returns a number that identifies the running operation of this kind, if any.
    pub fn running(&self, operation: DiskOperation) -> Option<u64> {
        let count = self.0[operation as usize].load(Ordering::Relaxed);
        (count % 2 == 1).then_some(count)
    }

    pub(crate) fn track<T>(&self, operation: DiskOperation, work: impl FnOnce() -> T) -> T {
        self.begin(operation);
        let result = work();
        self.0[operation as usize].fetch_add(1, Ordering::Relaxed);
        result
    }

    /// Marks an operation as running until the next [`Self::track`] of its kind returns.
    pub(crate) fn begin(&self, operation: DiskOperation) {
        self.0[operation as usize].fetch_or(1, Ordering::Relaxed);
    }
}
