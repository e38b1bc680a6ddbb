//! Data shared by the state's writer, readers and snapshots.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use arc_swap::ArcSwapOption;
use parking_lot::Mutex;
use rocksdb::WriteBatch;
use tokio::sync::watch;

use super::cache::RecordCache;
use super::checkpoint::Checkpoints;
use super::generation;
use super::outcomes::Outcomes;
use crate::database::{Database, DirectoryClaim, family};
use crate::error::StoreError;
use crate::fail_stop::FailStop;
use crate::metrics::StateStatus;
use crate::options::StoreOptions;
use crate::record;
use crate::scrub::verify_checkpoint;
use crate::snapshot::{SnapshotFiles, Snapshots};
use crate::types::{LogId, SnapshotMeta, StoredMembership};
use crate::{files, header};

/// Keys in the `meta` column family.
pub(crate) const APPLIED: &str = "applied";
pub(crate) const MEMBERSHIP: &str = "membership";
pub(crate) const CLUSTER: &str = "cluster";

pub(crate) struct StateCore {
    /// The active generation, or `None` after the store is closed.
    database: ArcSwapOption<Database>,
    /// See [`Store::open_without_state`](crate::Store::open_without_state).
    pub(crate) is_stateless: bool,
    pub(crate) has_replacement: AtomicBool,
    /// Record cache of the active generation. Locked while the generation is written or replaced.
    pub(super) cache: Mutex<RecordCache>,
    /// Path of `state/`.
    pub(super) directory: PathBuf,
    pub(crate) options: StoreOptions,
    pub(super) claim: Mutex<Option<DirectoryClaim>>,
    pub(crate) snapshots: Snapshots,
    pub(crate) fail_stop: Arc<FailStop>,
    pub(crate) position: Mutex<Position>,
    pub(crate) applied: watch::Sender<Option<u64>>,
    pub(super) checkpoints: Checkpoints,
    pub(super) outcomes: Outcomes,
    /// Ensures that only one backup is created at a time.
    pub(crate) backup_lock: Mutex<()>,
}

/// The last applied entry and the membership at that point.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Position {
    pub(crate) applied: Option<LogId>,
    pub(crate) membership: StoredMembership,
}

impl Position {
    /// Reads the position using `get`, which looks up keys in the `meta` column family.
    pub(crate) fn read(
        get: impl Fn(&'static str) -> Result<Option<Vec<u8>>, StoreError>,
    ) -> Result<Self, StoreError> {
        let applied = get(APPLIED)?;
        let applied =
            applied.map(|bytes| record::decode_log_id("applied position", &bytes)).transpose()?;
        let membership = get(MEMBERSHIP)?;
        let membership = membership.map(|bytes| record::decode_membership(&bytes)).transpose()?;
        Ok(Self { applied, membership: membership.unwrap_or_default() })
    }

    pub(crate) fn meta(&self) -> SnapshotMeta {
        SnapshotMeta { last_log_id: self.applied, last_membership: self.membership.clone() }
    }
}

/// What a store's state starts with.
pub(crate) enum Origin {
    Disk,
    /// No state, with a log that is purged up to this position.
    Nothing(Option<LogId>),
}

impl StateCore {
    pub(crate) fn open(
        origin: Origin,
        snapshots: Snapshots,
        options: &StoreOptions,
        claim: DirectoryClaim,
        fail_stop: Arc<FailStop>,
    ) -> Result<Self, StoreError> {
        let directory = options.directory.join("state");
        let (database, position) = match origin {
            Origin::Disk => {
                files::create_directory(&directory)?;
                let current = generation::current(&directory)?;
                generation::remove_others(&directory, &current)?;
                let database = open_database(&current, options, claim.clone())?;
                let position = Position::read(|key| database.meta(key))?;
                (Some(Arc::new(database)), position)
            }
            Origin::Nothing(purged) => {
                // The log has any later membership.
                let known = snapshots.all().into_iter().map(|it| it.meta().last_membership.clone());
                let membership = known.rev().find(|it| *it.log_id() <= purged).unwrap_or_default();
                (None, Position { applied: purged, membership })
            }
        };
        let applied = position.applied.filter(|_| database.is_some());
        Ok(Self {
            is_stateless: database.is_none(),
            has_replacement: AtomicBool::new(false),
            database: ArcSwapOption::new(database),
            cache: Mutex::default(),
            directory,
            options: options.clone(),
            claim: Mutex::new(Some(claim)),
            snapshots,
            fail_stop,
            position: Mutex::new(position),
            applied: watch::Sender::new(applied.map(|applied| applied.index())),
            checkpoints: Checkpoints::default(),
            outcomes: Outcomes::default(),
            backup_lock: Mutex::new(()),
        })
    }

    pub(crate) fn database(&self) -> Result<Arc<Database>, StoreError> {
        self.database.load_full().ok_or(StoreError::Closed)
    }

    /// Creates a snapshot, and records any damage that prevents it.
    pub(crate) fn build_snapshot(&self) -> Result<Arc<SnapshotFiles>, StoreError> {
        let database = self.database()?;
        let snapshot =
            self.snapshots.build(&database).inspect_err(|error| self.fail_stop.observe(error))?;
        // A release that did not verify tables may have hashed the damage into an earlier snapshot.
        if self.fail_stop.damage().is_some() {
            verify_checkpoint(snapshot.path())?;
        }
        Ok(snapshot)
    }

    /// Replaces the state with a snapshot.
    pub(crate) fn install(
        &self,
        meta: &SnapshotMeta,
        files: &SnapshotFiles,
    ) -> Result<(), StoreError> {
        if self.is_stateless {
            return self.keep_replacement(files);
        }
        self.fail_stop.check()?;
        let mut cache = self.cache.lock();
        *cache = RecordCache::default();
        let claim = self.claim.lock().clone().ok_or(StoreError::Closed)?;
        let kept = self.snapshots.adopt(files, meta)?;
        let old = self.database()?;
        let old_directory = generation::current(&self.directory)?;
        let new_directory = generation::prepare(&self.directory, &old_directory, &kept)?;
        let new = open_database(&new_directory, &self.options, claim)?;
        let position = Position::read(|key| new.meta(key))?;
        if position.meta() != *meta {
            let problem = "state does not match the snapshot's metadata";
            return Err(StoreError::snapshot(kept.path(), problem));
        }
        generation::switch(&self.directory, &new_directory)?;
        let applied = position.applied.map(|applied| applied.index());
        *self.position.lock() = position;
        self.checkpoints.keep_up_to(applied);
        self.database.store(Some(Arc::new(new)));
        // Readers may still use the old generation. The last one removes it.
        old.retire(old_directory);
        old.abort_compaction();
        self.snapshots.keep_only(&kept)?;
        self.applied.send_replace(applied);
        Ok(())
    }

    pub(crate) fn status(&self) -> StateStatus {
        let database = self.database.load_full();
        let families = [family::LEDGER, family::META];
        StateStatus {
            applied_index: *self.applied.borrow(),
            database_bytes: database.map_or(0, |database| database.size_bytes(&families)),
            snapshot_index: self
                .snapshots
                .newest()
                .and_then(|files| files.meta().last_log_id)
                .map(|last| last.index()),
            snapshot_transfers: self.snapshots.transfers(),
        }
    }

    /// Releases the database. Reads in progress can finish.
    pub(crate) fn close(&self) {
        if let Some(database) = self.database.swap(None) {
            database.abort_compaction();
        }
        *self.claim.lock() = None;
    }
}

/// Opens a generation and checks that it belongs to this cluster, in case volumes were mixed up.
fn open_database(
    path: &Path,
    options: &StoreOptions,
    claim: DirectoryClaim,
) -> Result<Database, StoreError> {
    let database = Database::open_state(path, options, claim)?;
    let expected = options.identity.cluster_id;
    match database.meta(CLUSTER)? {
        Some(found) => {
            let found = found
                .try_into()
                .map_err(|_| StoreError::damaged("cluster ID", "expected 16 bytes"))?;
            header::check_cluster(path, found, expected)?;
        }
        None => {
            let mut batch = WriteBatch::default();
            batch.put_cf(database.family(family::META), CLUSTER, expected);
            database.write("the cluster ID", batch)?;
            database.sync()?;
        }
    }
    Ok(database)
}
