//! Interface for on-demand backups, implemented by the node.

pub(crate) mod admin;

use raftpool_ledger::cluster::BoxFuture;
use serde::{Deserialize, Serialize};

/// A completed backup.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct CreatedBackup {
    /// Name of the backup directory.
    pub name: String,
    pub path: String,
    /// Log index of the ledger in the backup.
    pub index: u64,
    /// Total size of the backup's files.
    pub size_bytes: u64,
    /// Archive files omitted because no intact copy was found.
    pub missing: Vec<String>,
}

/// Creates backups of this node's ledger.
pub trait BackupControl: Send + Sync + 'static {
    /// Creates a backup now. If one is already in progress, waits for it first.
    ///
    /// # Errors
    ///
    /// Returns a message for the operator if the backup fails.
    fn back_up(&self) -> BoxFuture<'_, Result<CreatedBackup, String>>;
}
