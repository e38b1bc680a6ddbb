//! Store configuration and fault injection.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use raftpool_ledger::StateError;
use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::state::Overlay;

use crate::error::StoreError;
use crate::header::Identity;

/// Free space that even the smallest snapshot must leave.
const SPARE_BYTES: u64 = 4 << 20;

/// The default and largest value for [`StoreOptions::with_buffers`].
pub const BUFFER_BYTES_MAX: usize = 32 << 20;

/// Called once with the reason when the store stops permanently. The process must then exit.
pub type OnFatal = Arc<dyn Fn(&str) + Send + Sync>;

/// Returns the free space on a directory's file system, or `None` if it is unknown.
pub type FreeBytes = fn(&Path) -> Option<u64>;

/// Options for opening a store.
#[derive(Clone)]
pub struct StoreOptions {
    /// The data directory. Created if it does not exist.
    pub directory: PathBuf,
    /// Expected owner of the data. Must match the directory's header.
    pub identity: Identity,
    pub on_fatal: OnFatal,
    /// Maximum encoded size of the newest log entries kept in memory. Unwritten entries are kept
    /// regardless of this limit.
    pub tail_bytes_max: usize,
    /// Size of one RocksDB memtable, in bytes.
    pub memtable_bytes: usize,
    /// Size of the state's block cache, in bytes.
    pub state_cache_bytes: usize,
    /// Number of snapshots kept on disk. At least 1.
    pub snapshots_kept: usize,
    pub free_bytes: FreeBytes,
    /// Fault injection for tests: failing or stalling disks.
    pub fault: Option<Arc<dyn Fault>>,
}

impl StoreOptions {
    /// Creates options suited to a node of moderate size.
    pub fn new(directory: impl Into<PathBuf>, identity: Identity, on_fatal: OnFatal) -> Self {
        Self {
            directory: directory.into(),
            identity,
            on_fatal,
            tail_bytes_max: BUFFER_BYTES_MAX,
            memtable_bytes: BUFFER_BYTES_MAX,
            state_cache_bytes: 2 * BUFFER_BYTES_MAX,
            snapshots_kept: 2,
            free_bytes: |_| None,
            fault: None,
        }
    }

    /// Sets the size of a memtable, and scales the other buffers with it.
    #[must_use]
    pub fn with_buffers(self, bytes: usize) -> Self {
        Self { tail_bytes_max: bytes, memtable_bytes: bytes, state_cache_bytes: 2 * bytes, ..self }
    }

    /// Fails unless a snapshot of this size fits, and leaves room for the log to grow meanwhile.
    pub(crate) fn check_space(&self, bytes: u64) -> Result<(), StoreError> {
        let needed_bytes = bytes.saturating_add(bytes / 10).saturating_add(SPARE_BYTES);
        match (self.free_bytes)(&self.directory) {
            Some(free_bytes) if free_bytes < needed_bytes => {
                Err(StoreError::NoSpace { path: self.directory.clone(), needed_bytes, free_bytes })
            }
            _ => Ok(()),
        }
    }
}

/// Fault injection hooks for the store's writes.
///
/// A returned error is handled like a disk error, and a call that blocks simulates a stalled disk.
/// The default methods inject no faults.
pub trait Fault: Send + Sync {
    /// Called before a write to the log's database. An error fails the write.
    fn before_log_write(&self) -> io::Result<()> {
        Ok(())
    }

    /// Called before an `fsync` of the log's database. An error fails the `fsync`.
    fn before_log_sync(&self) -> io::Result<()> {
        Ok(())
    }

    /// Called before a write to the state's database. An error fails the write.
    fn before_state_write(&self) -> io::Result<()> {
        Ok(())
    }

    /// Returns a future that lasts as long as one `fsync` of the log, or `None` for a real disk.
    ///
    /// If this returns a future when the store is opened, the log is written by a task instead of
    /// threads, so that it follows a paused clock. Nothing is written before its `fsync` ends.
    fn simulated_sync(&self) -> Option<BoxFuture<'static, ()>> {
        None
    }

    /// Returns a future that delays a write to the state, where a paused clock rules out blocking.
    fn simulated_state_write(&self) -> Option<BoxFuture<'static, ()>> {
        None
    }

    /// Called after each entry is applied and before its changes are written. Modifying `state`
    /// makes this node's ledger diverge.
    fn after_apply(&self, _index: u64, _state: &mut Overlay<'_>) -> Result<(), StateError> {
        Ok(())
    }
}
