//! Creates a new single-node cluster from a backup, or from a node whose cluster has permanently
//! lost its majority.
//!
//! The new cluster's first entries follow everything in the state and the log: a membership with
//! only this node, then the caller's commands. Their term is higher than any this node has seen.
//! The cluster also gets a new ID, so it rejects nodes of the old cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use openraft::EntryPayload;
use openraft::alias::LeaderIdOf;
use openraft::vote::RaftLeaderId;
use raftpool_base::durable;
use raftpool_ledger::command::Command;
use rocksdb::WriteBatch;
use tokio::sync::mpsc;

use super::contents::Contents;
use super::recorded::recorded_files;
use super::restore_attachments::{SkippedFile, restore_attachments};
use super::{Attachment, BackupInfo, Checks, Progress, damaged, verify_backup_ledger};
use crate::database::{Database, DirectoryClaim, family};
use crate::error::StoreError;
use crate::fail_stop::FailStop;
use crate::files::{self, DirectoryLock};
use crate::header;
use crate::log::{COMMITTED, LogCore, PURGED, VOTE, key};
use crate::options::StoreOptions;
use crate::record;
use crate::snapshot::{MANIFEST_NAME, Manifest, Snapshots};
use crate::state::{CLUSTER, MEMBERSHIP, Position, generation};
use crate::synced::SyncedMark;
use crate::types::{
    Entry, LogId, Membership, PoolNode, Proposal, StoredMembership, TypeConfig, Vote,
};

/// The file of a backup that has its cluster's membership.
pub const BACKUP_MANIFEST: &str = MANIFEST_NAME;

/// The directory in which a node may keep backups inside its data directory.
pub const BACKUPS_DIRECTORY: &str = "backups";

/// The start of the name of each file that permits a new pool in a data directory.
pub const PERMIT_PREFIX: &str = "new-pool";

/// Initial configuration of a new cluster.
#[derive(Debug, Clone)]
pub struct Bootstrap {
    /// Address advertised to peers. Empty for a standalone node.
    pub peer_address: String,
    /// The first commands in the log.
    pub commands: Vec<Command>,
}

/// Restores a backup into an empty data directory, as the only member of the cluster in `options`.
/// Blocks.
///
/// Attached files are restored to the directory of the attachment with their name, if there is one.
/// Files that are missing or damaged in the backup are skipped and returned.
///
/// # Errors
///
/// Fails if the directory is not empty, the backup's ledger is corrupt, or the backup's cluster has
/// used the identity. A partially restored directory is never opened: empty it and try again.
pub fn restore_backup(
    backup: &Path,
    options: &StoreOptions,
    bootstrap: &Bootstrap,
    attachments: &[Attachment],
    progress: Progress<'_>,
) -> Result<Vec<SkippedFile>, StoreError> {
    let directory = &options.directory;
    ensure_empty(directory)?;
    let Contents { info, snapshot, attached, .. } = Contents::read(backup)?;
    // The total covers verifying the ledger and then copying all files.
    let total_bytes = snapshot.size_bytes() + info.size_bytes;
    let verifying = |done: u64, _: u64| progress(done, total_bytes);
    let mut checks = Checks::default();
    let (_, recorded) = verify_backup_ledger(backup, &mut checks, &verifying, recorded_files)?;
    let old = info.cluster_id(backup)?;
    let used = ids_up_to(snapshot.meta().last_membership.membership());
    let node_id = options.identity.node_id;
    if node_id <= used {
        return Err(StoreError::UsedNodeId { node_id, used });
    }
    files::create_directory(directory)?;
    let state = directory.join("state");
    files::create_directory(&state)?;
    let current = state.join("gen-00000001");
    files::create_directory(&current)?;
    let mut done_bytes = snapshot.size_bytes();
    let mut advance = |size_bytes: u64| {
        done_bytes += size_bytes;
        progress(done_bytes, total_bytes);
    };
    for (file, size_bytes) in snapshot.files() {
        files::copy(&file, &current.join(file.file_name().unwrap_or_default()))?;
        advance(size_bytes);
    }
    let skipped = restore_attachments(backup, &attached, &recorded, attachments, &mut advance)?;
    durable::sync(&current)?;
    generation::switch(&state, &current)?;
    bootstrap_new_cluster(options, bootstrap, old)?;
    Ok(skipped)
}

/// Checks that a restore can use a data directory.
///
/// # Errors
///
/// Fails if it has anything but backups, permits, and what a new file system has at its mount point.
pub fn ensure_empty(directory: &Path) -> Result<(), StoreError> {
    let is_data = |name: &String| {
        ![BACKUPS_DIRECTORY, "lost+found"].contains(&name.as_str())
            && !name.starts_with(PERMIT_PREFIX)
    };
    if directory.exists() && files::names(directory)?.iter().any(is_data) {
        return Err(StoreError::NotEmpty { path: directory.into() });
    }
    Ok(())
}

/// Makes a stopped node the only member of the cluster in `options`, keeping all that remains of
/// its log. Can be repeated after a crash. Blocks.
///
/// # Errors
///
/// Fails if the directory is in use, has no data, or cannot be written.
pub fn bootstrap_new_cluster(
    options: &StoreOptions,
    bootstrap: &Bootstrap,
    old_cluster_id: [u8; 16],
) -> Result<(), StoreError> {
    let directory = &options.directory;
    if options.identity.cluster_id == old_cluster_id {
        let problem = "the new cluster ID must differ from the old cluster's ID";
        return Err(damaged(directory, problem.to_owned()));
    }
    let lock = Arc::new(DirectoryLock::acquire(directory)?);
    let (open, _released) = mpsc::channel(1);
    let claim = DirectoryClaim { _lock: lock, _open: open };
    let raft = directory.join("raft");
    files::create_directory(&raft)?;
    SyncedMark::reset(&raft)?;
    let fail_stop = Arc::new(FailStop::new(options));
    let raft = Database::open_raft(&raft, options, claim.clone())?;
    let log = LogCore::open(raft, options, fail_stop)?;
    let state = directory.join("state");
    let current = generation::current(&state)?;
    let state = Database::open_state(&current, options, claim)?;
    let position = Position::read(|key| state.meta(key))?;

    let initial = InitialEntries::of(&log, &position, options, bootstrap)?;
    initial.write_log(&log.database, &position, &bootstrap.commands)?;
    let mut batch = WriteBatch::default();
    let meta = state.family(family::META);
    batch.put_cf(meta, CLUSTER, options.identity.cluster_id);
    let stored = StoredMembership::new(position.applied, initial.membership.clone());
    batch.put_cf(meta, MEMBERSHIP, record::encode_membership(&stored));
    state.write("the new cluster", batch)?;
    state.sync()?;
    // The old cluster's snapshots are unusable, and a joining node needs one from the new cluster.
    let snapshots = directory.join("snapshots");
    files::remove_directory(&snapshots)?;
    Snapshots::open(snapshots, options.identity, options.snapshots_kept)?.build(&state)?;
    // Write the header last. Until then, the directory cannot be opened as the new cluster's.
    header::replace(directory, options.identity)
}

impl BackupInfo {
    /// Returns the highest node ID that the cluster had used, given the content of
    /// [`BACKUP_MANIFEST`]. `backup` is the name for errors.
    ///
    /// # Errors
    ///
    /// Fails if the manifest is corrupt or of a newer version.
    pub fn used_node_id(&self, backup: &Path, manifest: &[u8]) -> Result<u64, StoreError> {
        if blake3::hash(manifest).to_hex().as_str() != self.manifest_blake3 {
            let problem = format!("{MANIFEST_NAME} has changed since the backup was created");
            return Err(damaged(backup, problem));
        }
        let meta = Manifest::parse(backup, manifest)?.meta(backup)?;
        Ok(ids_up_to(meta.last_membership.membership()))
    }
}

/// The first entries of the new cluster.
struct InitialEntries {
    membership: Membership,
    /// Last log position of the old cluster.
    last: LogId,
    term: u64,
    node_id: u64,
}

impl InitialEntries {
    fn of(
        log: &LogCore,
        position: &Position,
        options: &StoreOptions,
        bootstrap: &Bootstrap,
    ) -> Result<Self, StoreError> {
        let index = log.index.lock();
        let last = position.applied.max(index.last).max(index.purged);
        let Some(last) = last else {
            let problem = "there is no data to bootstrap a cluster from".to_owned();
            return Err(damaged(&options.directory, problem));
        };
        let voted = index.vote.map_or(0, |vote| vote.leader_id.term);
        let node_id = options.identity.node_id;
        let node = PoolNode {
            peer_address: bootstrap.peer_address.clone(),
            ids_up_to: ids_up_to(position.membership.membership()).max(node_id),
            ..PoolNode::default()
        };
        let voters = vec![BTreeSet::from([node_id])];
        let membership = Membership::new(voters, BTreeMap::from([(node_id, node)]));
        let membership = membership.map_err(|error| StoreError::damaged("membership", error))?;
        Ok(Self { membership, last, term: voted.max(last.committed_leader_id().term) + 1, node_id })
    }

    fn write_log(
        &self,
        raft: &Database,
        position: &Position,
        commands: &[Command],
    ) -> Result<(), StoreError> {
        let leader = LeaderIdOf::<TypeConfig>::new(self.term, self.node_id);
        let members = EntryPayload::Membership(self.membership.clone());
        let commands = commands.iter().cloned().map(Proposal::new);
        let payloads = std::iter::once(members).chain(commands.map(EntryPayload::Normal));
        let mut batch = WriteBatch::default();
        for (payload, index) in payloads.zip(self.last.index() + 1..) {
            let entry = Entry { log_id: LogId::new(leader.to_committed(), index), payload };
            let log = raft.family(family::LOG);
            batch.put_cf(log, key(index), record::encode_entry(&entry));
        }
        let meta = raft.family(family::META);
        let vote = Vote::new(self.term, self.node_id);
        batch.put_cf(meta, VOTE, record::encode_vote(&vote));
        // If the state has applied everything, start the log after it. The log may end earlier, for
        // example after a power failure, and must not have a gap.
        if position.applied == Some(self.last) {
            let last = record::encode_log_id(&self.last);
            batch.put_cf(meta, PURGED, &last);
            batch.put_cf(meta, COMMITTED, last);
        }
        raft.write("the initial cluster entries", batch)?;
        raft.sync()
    }
}

fn ids_up_to(membership: &Membership) -> u64 {
    let ids = membership.nodes().map(|(id, node)| node.ids_up_to.max(*id));
    ids.max().unwrap_or(0)
}
