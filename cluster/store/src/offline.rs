//! Read-only access to the ledger of a stopped node, without modifying any files.
//!
//! The reader may run as a different user than the node, and a file owned by that user would
//! prevent the node from starting.

use std::path::Path;

use raftpool_ledger::{StateError, StateRead};
use rocksdb::DB;

use crate::database::{family, open_offline_state};
use crate::error::StoreError;
use crate::files::DirectoryLock;
use crate::header::{self, stored_identity};
use crate::state::{CLUSTER, StateView, generation};

/// The ledger as the node would recover it at startup. The node cannot start while this value
/// exists.
pub struct OfflineLedger {
    // Must be dropped before the lock.
    database: DB,
    _lock: Option<DirectoryLock>,
}

impl OfflineLedger {
    /// Opens the ledger in a data directory, or returns `None` if it has none. Blocks.
    ///
    /// # Errors
    ///
    /// Fails if a node has the directory open, or if the data is corrupt or of a newer version.
    pub fn open(directory: &Path) -> Result<Option<Self>, StoreError> {
        let Some(identity) = stored_identity(directory)? else {
            return Ok(None);
        };
        let lock = DirectoryLock::acquire_shared(directory)?;
        let Some(current) = generation::find(&directory.join("state"))? else {
            return Ok(None);
        };
        let database = open_offline_state(&current)?;
        let ledger = Self { database, _lock: lock };
        let cluster = ledger.database.get_cf(ledger.family(family::META), CLUSTER);
        if let Some(Ok(found)) =
            cluster.map_err(StoreError::read(CLUSTER))?.map(<[u8; 16]>::try_from)
        {
            header::check_cluster(&current, found, identity.cluster_id)?;
        }
        Ok(Some(ledger))
    }

    /// Runs `query` on the ledger.
    pub fn read<T>(
        &self,
        query: impl FnOnce(&dyn StateRead) -> Result<T, StateError>,
    ) -> Result<T, StateError> {
        let snapshot = self.database.snapshot();
        query(&StateView::of(&snapshot, self.family(family::LEDGER)))
    }

    fn family(&self, name: &'static str) -> &rocksdb::ColumnFamily {
        self.database.cf_handle(name).expect("every family used is opened with the database")
    }
}
