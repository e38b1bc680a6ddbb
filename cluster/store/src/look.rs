//! Looking into the books of a node that does not run, without changing any of its files.
//!
//! Whoever looks may be another user than the one whose files they are, and a file that he left there
//! would keep the node from starting.

use std::path::Path;

use raftpool_ledger::{StateError, StateRead};
use rocksdb::DB;

use crate::database::{family, open_still_state};
use crate::error::StoreError;
use crate::files::DirectoryLock;
use crate::header::{self, stored_identity};
use crate::state::{CLUSTER, StateView, generation};

/// The books as the node would find them when it starts; it cannot start while this lives.
pub struct StillBooks {
    // Dropped before the lock.
    database: DB,
    _lock: Option<DirectoryLock>,
}

impl StillBooks {
    /// Opens the books in a data directory; `None` when it holds none. Blocks.
    ///
    /// # Errors
    /// When a node has the directory open, or what is there is damaged or of a newer version.
    pub fn open(directory: &Path) -> Result<Option<Self>, StoreError> {
        let Some(identity) = stored_identity(directory)? else {
            return Ok(None);
        };
        let lock = DirectoryLock::share(directory)?;
        let Some(current) = generation::find(&directory.join("state"))? else {
            return Ok(None);
        };
        let database = open_still_state(&current)?;
        let books = Self { database, _lock: lock };
        let cluster = books.database.get_cf(books.family(family::META), CLUSTER);
        if let Some(Ok(found)) =
            cluster.map_err(StoreError::read(CLUSTER))?.map(<[u8; 16]>::try_from)
        {
            header::check_cluster(&current, found, identity.cluster_id)?;
        }
        Ok(Some(books))
    }

    /// Runs `query` over the books.
    ///
    /// # Errors
    /// Those of the query.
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
