//! Backups of this node's ledger.

use raftpool_store::{BackupRequest, FoundBackup, StoreError};

use crate::node::RaftNode;

impl RaftNode {
    /// Creates a backup of the ledger as this node has applied it. Requires neither leadership nor
    /// a quorum.
    ///
    /// # Errors
    ///
    /// Fails if nothing has been applied yet or a file cannot be written. No backup is created in
    /// that case.
    pub async fn back_up(&self, request: BackupRequest) -> Result<FoundBackup, StoreError> {
        let state = self.state.clone();
        let task = tokio::task::spawn_blocking(move || state.back_up(&request));
        task.await
            .map_err(|panic| StoreError::Write { what: "a backup", source: Box::new(panic) })?
    }

    /// Removes all backups but the newest intact one if the request's shared disk is low.
    ///
    /// # Errors
    ///
    /// Fails if the backups cannot be listed or removed.
    pub async fn shrink_backups(&self, request: BackupRequest) -> Result<(), StoreError> {
        let state = self.state.clone();
        let task = tokio::task::spawn_blocking(move || state.shrink_backups(&request));
        task.await
            .map_err(|panic| StoreError::Write { what: "a backup", source: Box::new(panic) })?
    }
}
