//! Snapshots: RocksDB checkpoints of the state, each with a manifest.
//!
//! `snapshots/` holds one directory per snapshot, named after the log position it covers and
//! zero-padded so that names sort by position. A directory with its final name is complete and
//! durable. All others are removed at the next start, except the files of an interrupted transfer.

mod files;

mod manifest;

mod receive;

mod send;

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use openraft::RaftSnapshotBuilder;
use openraft::storage::Snapshot;
use parking_lot::Mutex;
use raftpool_base::durable;
use raftpool_base::error::chain;
use rocksdb::checkpoint::Checkpoint;

pub use self::files::SnapshotFiles;
pub(crate) use self::manifest::{FILE_NAME as MANIFEST_NAME, Manifest};
pub(crate) use self::receive::held_files;
pub use self::receive::{HeldFiles, SnapshotReceiver, manifest_position};
pub use self::send::{SnapshotChunk, SnapshotSender};
use crate::database::{Database, family, peek_checkpoint};
use crate::error::StoreError;
use crate::files as disk;
use crate::header::Identity;
use crate::state::StateCore;
use crate::types::{LogId, SnapshotMeta, TypeConfig};

pub(crate) const PREFIX: &str = "snap-";
const BUILDING: &str = "building";
const ADOPTING: &str = "adopting";
const RECEIVING: &str = "receiving";
const RECEIVED: &str = "received";

/// The snapshots of a node, oldest first.
pub(crate) struct Snapshots {
    directory: PathBuf,
    identity: Identity,
    kept_max: usize,
    list: Mutex<Vec<Arc<SnapshotFiles>>>,
    /// Held while a directory is created, because the staging names are fixed.
    build_lock: Mutex<()>,
    /// Number of transfers started, used to give each its own directory.
    received: AtomicU64,
}

impl Snapshots {
    pub(crate) fn open(
        directory: PathBuf,
        identity: Identity,
        kept_max: usize,
    ) -> Result<Self, StoreError> {
        disk::create_directory(&directory)?;
        let mut list = Vec::new();
        for name in disk::names(&directory)?.into_iter().filter(|name| name != RECEIVED) {
            let path = directory.join(&name);
            if !name.starts_with(PREFIX) {
                disk::remove_directory(&path)?;
                continue;
            }
            match SnapshotFiles::open(&path, identity.cluster_id) {
                Ok(files) => list.push(Arc::new(files)),
                // The state does not depend on it, and the next snapshot replaces it.
                Err(error) => {
                    tracing::warn!(error = chain(&error), "ignoring an unreadable snapshot")
                }
            }
        }
        let kept_max = kept_max.max(1);
        let list = Mutex::new(list);
        let build_lock = Mutex::new(());
        let received = AtomicU64::new(0);
        Ok(Self { directory, identity, kept_max, list, build_lock, received })
    }

    pub(crate) fn newest(&self) -> Option<Arc<SnapshotFiles>> {
        self.list.lock().last().cloned()
    }

    pub(crate) fn all(&self) -> Vec<Arc<SnapshotFiles>> {
        self.list.lock().clone()
    }

    pub(crate) fn transfers(&self) -> u64 {
        self.received.load(Ordering::Relaxed)
    }

    /// Creates a snapshot of the current state.
    pub(crate) fn build(&self, database: &Database) -> Result<Arc<SnapshotFiles>, StoreError> {
        let _guard = self.build_lock.lock();
        let path = self.directory.join(BUILDING);
        disk::remove_directory(&path)?;
        let failed = || StoreError::write("a state checkpoint");
        Checkpoint::new(database.db())
            .and_then(|checkpoint| checkpoint.create_checkpoint(&path))
            .map_err(failed())?;
        // Read from the checkpoint, because the live state may have advanced.
        let meta = meta_of(&path)?;
        let manifest = Manifest::of(&path, self.identity, &meta, self.newest().as_deref())?;
        manifest.write(&path)?;
        self.publish(&path, meta.last_log_id)
    }

    /// Verifies a received or local snapshot and adds it to this node's snapshots.
    pub(crate) fn adopt(
        &self,
        files: &SnapshotFiles,
        meta: &SnapshotMeta,
    ) -> Result<Arc<SnapshotFiles>, StoreError> {
        let _guard = self.build_lock.lock();
        files.verify(self.identity.cluster_id)?;
        if files.meta() != meta || meta_of(files.path())? != *meta {
            let problem = "content does not match the announced metadata";
            return Err(StoreError::snapshot(files.path(), problem));
        }
        if files.path().parent() == Some(&self.directory)
            && let Some(own) = self.find(files.path())
        {
            return Ok(own);
        }
        self.publish(&self.stage(files)?, meta.last_log_id)
    }

    /// Durably puts a received snapshot at `path`, where it is none of this node's snapshots.
    pub(crate) fn keep_at(&self, files: &SnapshotFiles, path: &Path) -> Result<(), StoreError> {
        let _guard = self.build_lock.lock();
        let staged = self.stage(files)?;
        disk::remove_directory(path)?;
        durable::sync(&staged)?;
        Ok(durable::rename(&staged, path)?)
    }

    fn stage(&self, files: &SnapshotFiles) -> Result<PathBuf, StoreError> {
        let path = self.directory.join(ADOPTING);
        disk::remove_directory(&path)?;
        disk::create_directory(&path)?;
        files.fill(&path)?;
        files.manifest().write(&path)?;
        Ok(path)
    }

    pub(crate) fn received_directory(&self) -> PathBuf {
        self.directory.join(RECEIVED)
    }

    /// Returns where the latest transfer assembles its snapshot.
    fn staging_directory(&self) -> PathBuf {
        self.directory.join(format!("{RECEIVING}-{}", self.transfers()))
    }

    fn count_transfer(&self) {
        self.received.fetch_add(1, Ordering::Relaxed);
    }

    /// Removes all snapshots except `kept` and those in use.
    pub(crate) fn keep_only(&self, kept: &Arc<SnapshotFiles>) -> Result<(), StoreError> {
        self.remove_where(|_, files| !Arc::ptr_eq(files, kept))
    }

    /// Durably renames a complete directory to its final name.
    fn publish(
        &self,
        staged: &Path,
        position: Option<LogId>,
    ) -> Result<Arc<SnapshotFiles>, StoreError> {
        let path = self.directory.join(name_of(position));
        if let Some(same) = self.find(&path) {
            // The position determines the state, so the existing snapshot is equivalent.
            disk::remove_directory(staged)?;
            return Ok(same);
        }
        disk::remove_directory(&path)?;
        durable::sync(staged)?;
        durable::rename(staged, &path)?;
        let files = Arc::new(SnapshotFiles::open(&path, self.identity.cluster_id)?);
        {
            let mut list = self.list.lock();
            list.push(files.clone());
            list.sort_by(|a, b| a.path().cmp(b.path()));
        }
        let kept_max = self.kept_max;
        self.remove_where(|newer, _| newer >= kept_max)?;
        Ok(files)
    }

    fn find(&self, path: &Path) -> Option<Arc<SnapshotFiles>> {
        self.list.lock().iter().find(|files| files.path() == path).cloned()
    }

    /// Removes the unused snapshots that match `condition`, which also receives the number of newer
    /// snapshots.
    fn remove_where(
        &self,
        condition: impl Fn(usize, &Arc<SnapshotFiles>) -> bool,
    ) -> Result<(), StoreError> {
        let mut list = self.list.lock();
        let count = list.len();
        let mut removed = Vec::new();
        let mut position = 0;
        list.retain(|files| {
            position += 1;
            let remove = condition(count - position, files) && Arc::strong_count(files) == 1;
            if remove {
                removed.push(files.path().to_owned());
            }
            !remove
        });
        removed.iter().try_for_each(|path| disk::remove_directory(path))
    }
}

/// Builds snapshots concurrently with the state's writer.
pub struct SnapshotBuilder {
    core: Arc<StateCore>,
}

impl SnapshotBuilder {
    pub(crate) fn new(core: Arc<StateCore>) -> Self {
        Self { core }
    }
}

impl RaftSnapshotBuilder<TypeConfig> for SnapshotBuilder {
    type SnapshotData = Arc<SnapshotFiles>;

    async fn build_snapshot(
        &mut self,
    ) -> io::Result<openraft::alias::SnapshotOf<TypeConfig, Arc<SnapshotFiles>>> {
        let core = self.core.clone();
        let built = tokio::task::spawn_blocking(move || match core.build_snapshot() {
            Err(StoreError::Closed) => Err(StoreError::Closed),
            built => {
                // A node that follows the log does not resume a transfer.
                if core.fail_stop.damage().is_none() {
                    let _ = disk::remove_directory(&core.snapshots.received_directory());
                }
                core.fail_stop.trip_on_error(built)
            }
        });
        let files = built.await.map_err(io::Error::other)??;
        Ok(Snapshot { meta: files.meta().clone(), snapshot: files })
    }
}

/// Returns the directory name of the snapshot at `position`. The name for `None` sorts first.
pub(crate) fn name_of(position: Option<LogId>) -> String {
    let Some(position) = position else {
        return format!("{PREFIX}-empty");
    };
    let leader = position.committed_leader_id();
    format!("{PREFIX}{:020}-{:020}-{:020}", position.index(), leader.term, leader.node_id)
}

/// Reads the snapshot metadata from the checkpoint at `path`.
fn meta_of(path: &Path) -> Result<SnapshotMeta, StoreError> {
    let checkpoint = peek_checkpoint(path)?;
    let meta = checkpoint
        .cf_handle(family::META)
        .ok_or_else(|| StoreError::damaged("checkpoint", "missing meta column family"))?;
    let get = |key| checkpoint.get_cf(meta, key).map_err(StoreError::read(key));
    Ok(crate::state::Position::read(get)?.meta())
}
