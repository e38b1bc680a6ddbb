//! Backups: self-contained copies of a snapshot.
//!
//! A backup is a directory with a snapshot's files, its manifest, and `backup.json`, which
//! describes the state and holds the manifest's hash. It is written under a temporary name, synced
//! and renamed, so a directory with a backup's name is always complete.
//!
//! Unchanged files are hard links shared with the previous backup, and attachments are in
//! subdirectories.

mod catalog;

mod checks;

mod contents;

mod fill;

mod restore_attachments;

mod recorded;

mod restore;

mod retention;

mod room;

use std::collections::BTreeMap;
use std::io::Write;
use std::path::{Path, PathBuf};

use raftpool_base::durable;
use raftpool_ledger::StateRead;
use raftpool_ledger::view::LedgerView;
use serde::{Deserialize, Serialize};

pub use self::catalog::{FoundBackup, list_backups};
pub use self::checks::Checks;
use self::contents::{ATTACHMENTS_NAME, Contents};
pub use self::contents::{Attachment, BackupFile, backup_files};
use self::fill::{Attached, Filler};
pub use self::recorded::ARCHIVE_ATTACHMENT;
use self::recorded::recorded_files;
pub use self::restore::{
    BACKUP_MANIFEST, BACKUPS_DIRECTORY, Bootstrap, PERMIT_PREFIX, bootstrap_new_cluster,
    ensure_empty, restore_backup,
};
pub use self::restore_attachments::SkippedFile;
pub use self::retention::{backup_time_ms, expired_backups};
pub use self::room::SharedDisk;
use crate::database::{family, open_checkpoint, peek_checkpoint};
use crate::error::StoreError;
use crate::files;
use crate::header::Identity;
use crate::snapshot::MANIFEST_NAME;
use crate::state::{StateCore, StateStore, StateView};

/// Version of `backup.json`. Backups with a newer version are rejected.
const BACKUP_VERSION: u32 = 2;
/// The version of a backup without attachments, which every release can read.
const PLAIN_VERSION: u32 = 1;
const FILE_NAME: &str = "backup.json";
/// An empty file that marks a backup that an operator has created. No manifest lists it.
const MANUAL_NAME: &str = "MANUAL";
const PREFIX: &str = "backup-";
const STAGING: &str = ".making-";
const REMOVING: &str = ".removing-";

/// Callback that receives the completed bytes and the total bytes.
pub type Progress<'a> = &'a dyn Fn(u64, u64);

/// Metadata of a backup.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BackupInfo {
    version: u32,
    /// Cluster ID, in hexadecimal.
    pub cluster: String,
    /// ID of the node that created the backup.
    pub node: u64,
    /// Index of the last applied entry.
    pub index: u64,
    /// Term of the last applied entry.
    pub term: u64,
    /// Ledger time at `index`, in milliseconds since the Unix epoch.
    pub ledger_time_ms: u64,
    /// Creation time by the node's clock, in milliseconds since the Unix epoch.
    pub made_at_ms: u64,
    /// Version of the binary that created the backup.
    pub program: String,
    /// The ledger's running digest at `index`, in hexadecimal.
    pub digest: String,
    /// Total size of the backup's files.
    pub size_bytes: u64,
    /// BLAKE3 hash of the manifest, which lists the names, sizes and hashes of the files.
    pub manifest_blake3: String,
    /// BLAKE3 hash of the attachment list, if there are attachments.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    attachments_blake3: Option<String>,
    /// Archive files that the ledger records but the backup lacks, because no intact copy was
    /// found.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub missing: Vec<BackupFile>,
    /// BLAKE3 hash of this record, computed with this field empty.
    check: String,
}

/// Parameters for creating a backup.
#[derive(Debug, Clone)]
pub struct BackupRequest {
    /// Directory that holds the backups. Created if it does not exist.
    pub directory: PathBuf,
    /// Current time, in milliseconds since the Unix epoch.
    pub created_at_ms: u64,
    /// Version of the binary.
    pub program: String,
    /// Number of this node's recent, hourly and daily backups to keep; see [`expired_backups`].
    pub kept_max: usize,
    /// Additional immutable files to include. They are listed after the state is captured.
    pub attachments: Vec<Attachment>,
    /// Whether an operator requests the backup, which then stays for two weeks.
    pub is_manual: bool,
    /// Set if the backups take their space from the ledger.
    pub shared_disk: Option<SharedDisk>,
}

impl StateStore {
    /// Creates a backup of the current state and removes expired backups. Blocks while the
    /// changed files are copied.
    ///
    /// An archive file with no intact copy on the node or in a backup is omitted and listed in
    /// [`BackupInfo::missing`].
    ///
    /// # Errors
    ///
    /// Fails without creating a backup if nothing has been applied yet, a file cannot be written,
    /// or the backup would fill a shared disk.
    pub fn back_up(&self, request: &BackupRequest) -> Result<FoundBackup, StoreError> {
        self.back_up_with(request, &|_, _| {})
    }

    /// Like [`Self::back_up`], but reports progress.
    pub fn back_up_with(
        &self,
        request: &BackupRequest,
        progress: Progress<'_>,
    ) -> Result<FoundBackup, StoreError> {
        let core = self.core();
        let _guard = core.backup_lock.lock();
        files::create_directory(&request.directory)?;
        let node = core.options.identity.node_id;
        catalog::remove_leftovers(&request.directory, node)?;
        catalog::restrict_permissions(&request.directory, node)?;
        let path = create(core, request, progress)?;
        catalog::prune(request, core.options.identity)?;
        room::shrink(request, core.options.identity, 0)?;
        let info = Ok(BackupInfo::read(&path)?);
        Ok(FoundBackup { path, info })
    }

    /// Removes all backups but the newest intact one if the request's shared disk is low. Creates
    /// none. Blocks.
    ///
    /// # Errors
    ///
    /// Fails if the backups cannot be listed or removed.
    pub fn shrink_backups(&self, request: &BackupRequest) -> Result<(), StoreError> {
        let core = self.core();
        let _guard = core.backup_lock.lock();
        room::shrink(request, core.options.identity, 0)
    }
}

fn create(
    core: &StateCore,
    request: &BackupRequest,
    progress: Progress<'_>,
) -> Result<PathBuf, StoreError> {
    let snapshot = core.build_snapshot()?;
    let identity = core.options.identity;
    let Some(last) = snapshot.meta().last_log_id else {
        let problem = "there is nothing to back up yet".to_owned();
        return Err(damaged(&request.directory, problem));
    };
    let attachments = &request.attachments;
    let (digest, ledger_time_ms, recorded) =
        read_checkpoint(snapshot.path(), peek_checkpoint, |state| {
            let view = LedgerView::new(state);
            let recorded = if attachments.iter().any(|it| it.name == ARCHIVE_ATTACHMENT) {
                recorded_files(state)?
            } else {
                BTreeMap::new()
            };
            Ok((view.digest()?, view.time_ms()?, recorded))
        })?;
    room::make_room(request, identity, &snapshot, &recorded)?;
    let index = last.index();
    let time_ms = request.created_at_ms;
    let name = format!("{index:020}-{time_ms}-node-{}", identity.node_id);
    let staging = request.directory.join(format!("{STAGING}{name}"));
    files::create_directory(&staging)?;
    if request.is_manual {
        files::create(&staging.join(MANUAL_NAME))?;
    }
    let directory = &request.directory;
    catalog::use_spares(directory, identity.node_id, attachments, &staging);
    let earlier = catalog::names_of(directory, identity.node_id)?;
    let earlier = earlier.iter().map(|name| directory.join(name)).collect();
    let mut checks = Checks::of_node(directory, identity.node_id, time_ms);
    let filler = Filler::new(&staging, earlier, &mut checks);
    let Attached { files: attached, missing } =
        filler.fill(&snapshot, attachments, recorded, progress)?;
    checks.save();
    snapshot.write_manifest(&staging)?;
    let attachments_blake3 = write_attached(&staging, &attached)?;
    let attached_bytes: u64 = attached.iter().map(|it| it.size_bytes).sum();
    let info = BackupInfo {
        version: if attached.is_empty() && missing.is_empty() {
            PLAIN_VERSION
        } else {
            BACKUP_VERSION
        },
        cluster: hex::encode(identity.cluster_id),
        node: identity.node_id,
        index,
        term: last.committed_leader_id().term,
        ledger_time_ms,
        made_at_ms: time_ms,
        program: request.program.clone(),
        digest: hex::encode(digest),
        size_bytes: snapshot.size_bytes() + attached_bytes,
        manifest_blake3: BackupFile::read(MANIFEST_NAME, &staging.join(MANIFEST_NAME))?.blake3,
        attachments_blake3,
        missing,
        check: String::new(),
    };
    let path = directory.join(format!("{PREFIX}{name}"));
    publish(&staging, info, &path)?;
    Ok(path)
}

/// Writes `backup.json` and durably renames the completed directory to its final name.
fn publish(staging: &Path, info: BackupInfo, path: &Path) -> Result<(), StoreError> {
    let text = serde_json::to_vec_pretty(&info.sealed(staging)?);
    let text = text.map_err(|error| damaged(staging, error.to_string()))?;
    files::write_atomically(&staging.join(FILE_NAME), &text)?;
    // The metadata is read back, so that no backup is invalid from the start.
    Contents::check(staging)?;
    durable::sync(staging)?;
    Ok(durable::rename(staging, path)?)
}

/// Writes the attachment list, if there are attachments, and returns its hash.
fn write_attached(staging: &Path, attached: &[BackupFile]) -> Result<Option<String>, StoreError> {
    if attached.is_empty() {
        return Ok(None);
    }
    let text = serde_json::to_vec(attached);
    let text = text.map_err(|error| damaged(staging, error.to_string()))?;
    let path = staging.join(ATTACHMENTS_NAME);
    let written = files::create(&path)?.write_all(&text);
    written.map_err(StoreError::file("write", &path))?;
    durable::sync(&path)?;
    Ok(Some(blake3::hash(&text).to_hex().to_string()))
}

/// Verifies every file of a backup and that its state matches its metadata, and runs `query` on the
/// state.
///
/// # Errors
///
/// Fails if the backup is corrupt, incomplete or of a newer version.
pub fn verify_backup<T>(
    path: &Path,
    query: impl FnOnce(&dyn StateRead) -> Result<T, raftpool_ledger::StateError>,
) -> Result<(BackupInfo, T), StoreError> {
    let (info, _, found) = verify_backup_with(path, &mut Checks::default(), &|_, _| {}, query)?;
    Ok((info, found))
}

/// Like [`verify_backup`], but skips files that `checks` lists as verified, and also returns their
/// number.
pub fn verify_backup_with<T>(
    path: &Path,
    checks: &mut Checks,
    progress: Progress<'_>,
    query: impl FnOnce(&dyn StateRead) -> Result<T, raftpool_ledger::StateError>,
) -> Result<(BackupInfo, usize, T), StoreError> {
    verify_contents(path, Contents::read(path)?, checks, progress, query)
}

/// Like [`verify_backup_with`], but verifies only the ledger, which can be restored without the
/// attachments.
pub fn verify_backup_ledger<T>(
    path: &Path,
    checks: &mut Checks,
    progress: Progress<'_>,
    query: impl FnOnce(&dyn StateRead) -> Result<T, raftpool_ledger::StateError>,
) -> Result<(BackupInfo, T), StoreError> {
    let (info, _, found) = verify_contents(path, Contents::check(path)?, checks, progress, query)?;
    Ok((info, found))
}

/// Runs `query` on a backup's state without verifying its files, for reading a few records.
pub fn peek_backup<T>(
    path: &Path,
    query: impl FnOnce(&dyn StateRead) -> Result<T, raftpool_ledger::StateError>,
) -> Result<T, StoreError> {
    read_checkpoint(path, peek_checkpoint, query)
}

fn verify_contents<T>(
    path: &Path,
    contents: Contents,
    checks: &mut Checks,
    progress: Progress<'_>,
    query: impl FnOnce(&dyn StateRead) -> Result<T, raftpool_ledger::StateError>,
) -> Result<(BackupInfo, usize, T), StoreError> {
    let listed = contents.files();
    let total_bytes: u64 = listed.iter().map(|file| file.size_bytes).sum();
    let mut skipped = 0;
    let mut done_bytes = 0;
    for file in listed {
        let was_read = checks.verify(&path.join(&file.name), &file)?;
        skipped += usize::from(!was_read);
        done_bytes += file.size_bytes;
        progress(done_bytes, total_bytes);
    }
    let position = contents.snapshot.meta().last_log_id;
    let info = contents.info;
    let position = position.map(|last| (last.index(), last.committed_leader_id().term));
    let (digest, time_ms, found) = read_checkpoint(path, open_checkpoint, |state| {
        let view = LedgerView::new(state);
        Ok((view.digest()?, view.time_ms()?, query(state)?))
    })?;
    let is_same = position == Some((info.index, info.term))
        && hex::encode(digest) == info.digest
        && time_ms == info.ledger_time_ms;
    if !is_same {
        let problem = "the state does not match the backup's metadata".to_owned();
        return Err(damaged(path, problem));
    }
    Ok((info, skipped, found))
}

impl BackupInfo {
    /// Returns whether this node of this cluster created the backup.
    pub fn is_of(&self, identity: Identity) -> bool {
        self.node == identity.node_id && self.cluster == hex::encode(identity.cluster_id)
    }

    /// Returns the cluster's ID. `path` is the name for errors.
    ///
    /// # Errors
    ///
    /// Fails if the ID is malformed.
    pub fn cluster_id(&self, path: &Path) -> Result<[u8; 16], StoreError> {
        let id = hex::decode(&self.cluster);
        let id = id.ok().and_then(|id| id.try_into().ok());
        id.ok_or_else(|| damaged(path, "invalid cluster ID: expected 16 bytes".to_owned()))
    }

    fn read(path: &Path) -> Result<Self, StoreError> {
        let file = path.join(FILE_NAME);
        let bytes = std::fs::read(&file).map_err(StoreError::file("read", &file))?;
        #[derive(Deserialize)]
        struct Version {
            version: u32,
        }
        let wrong = |error: serde_json::Error| damaged(path, format!("{FILE_NAME}: {error}"));
        // Check the version first, because a newer version may have different fields.
        let Version { version } = serde_json::from_slice(&bytes).map_err(wrong)?;
        if version > BACKUP_VERSION {
            let problem = format!(
                "backup version {version} is not supported (this binary supports up to \
                 {BACKUP_VERSION}): use a newer binary"
            );
            return Err(damaged(path, problem));
        }
        let info: Self = serde_json::from_slice(&bytes).map_err(wrong)?;
        if info.clone().sealed(path)?.check != info.check {
            let problem = format!("{FILE_NAME} has changed since the backup was created");
            return Err(damaged(path, problem));
        }
        Ok(info)
    }

    fn sealed(mut self, path: &Path) -> Result<Self, StoreError> {
        self.check.clear();
        let text = serde_json::to_vec(&self);
        let text = text.map_err(|error| damaged(path, error.to_string()))?;
        self.check = blake3::hash(&text).to_hex().to_string();
        Ok(self)
    }
}

/// Runs `query` on a checkpoint without modifying its files.
fn read_checkpoint<T>(
    path: &Path,
    open: fn(&Path) -> Result<rocksdb::DB, StoreError>,
    query: impl FnOnce(&dyn StateRead) -> Result<T, raftpool_ledger::StateError>,
) -> Result<T, StoreError> {
    let checkpoint = open(path)?;
    let ledger = checkpoint.cf_handle(family::LEDGER);
    let ledger = ledger.ok_or_else(|| damaged(path, "the backup contains no ledger".to_owned()))?;
    let snapshot = checkpoint.snapshot();
    let found = query(&StateView::of(&snapshot, ledger));
    found.map_err(|error| damaged(path, format!("cannot read the ledger: {error}")))
}

fn damaged(path: &Path, problem: String) -> StoreError {
    StoreError::Backup { path: path.into(), problem }
}
