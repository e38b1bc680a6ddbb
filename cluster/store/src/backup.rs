//! Backups: copies of a snapshot that depend on nothing of the node that made them.
//!
//! A backup is a directory with the files of a snapshot, its manifest, and `backup.json`, which says
//! what the state is and what its manifest must be. It is written under a name that nobody takes for
//! a backup, synced, and renamed: whatever is there under a backup's name is complete.
//! Unchanged files are hard links shared with the previous backup, and attachments are in
//! subdirectories.

mod catalog;

mod checks;

mod contents;

mod fill;

mod put_back;

mod recorded;

mod restore;

use std::collections::BTreeMap;
use std::io::Write;
use std::path::{Path, PathBuf};

use raftpool_ledger::StateRead;
use raftpool_ledger::view::LedgerView;
use serde::{Deserialize, Serialize};

pub use self::catalog::{FoundBackup, list_backups};
pub use self::checks::Checks;
use self::contents::{ATTACHMENTS_NAME, Contents};
pub use self::contents::{Attachment, BackupFile, backup_files};
use self::fill::{Attached, Filler};
pub use self::put_back::SkippedFile;
pub use self::recorded::ARCHIVE_ATTACHMENT;
use self::recorded::recorded_files;
pub use self::restore::{Founding, found_anew, restore_backup};
use crate::database::{family, open_checkpoint};
use crate::error::StoreError;
use crate::files;
use crate::snapshot::MANIFEST_NAME;
use crate::state::{StateCore, StateStore, StateView};

/// Version of `backup.json`. A program refuses backups of newer ones.
const BACKUP_VERSION: u32 = 2;
/// The version of a backup without attachments, which every release can read.
const PLAIN_VERSION: u32 = 1;
const FILE_NAME: &str = "backup.json";
const PREFIX: &str = "backup-";
const MAKING: &str = ".making-";
const REMOVING: &str = ".removing-";

/// Is called with the bytes that are done and the bytes in total.
pub type Progress<'a> = &'a dyn Fn(u64, u64);

/// What a backup holds.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BackupInfo {
    version: u32,
    /// Id of the cluster it is of, in hexadecimal.
    pub cluster: String,
    /// The node that made it.
    pub node: u64,
    /// Log index up to which the state is applied.
    pub index: u64,
    /// Term of that entry.
    pub term: u64,
    /// The ledger's time there, in milliseconds since the Unix epoch.
    pub ledger_time_ms: u64,
    /// When it was made, in milliseconds since the Unix epoch, by the node's clock.
    pub made_at_ms: u64,
    /// Version of the program that made it.
    pub program: String,
    /// The ledger's running digest there, in hexadecimal.
    pub digest: String,
    /// Bytes of all its files.
    pub size_bytes: u64,
    /// BLAKE3 of its manifest, which has the names, sizes and hashes of its files.
    pub manifest_blake3: String,
    /// BLAKE3 of the list of its attachments, if it has any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    attachments_blake3: Option<String>,
    /// The archive files of its ledger that it lacks, because no intact copy was found.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub missing: Vec<BackupFile>,
    /// BLAKE3 of this record with nothing here.
    check: String,
}

/// How a backup is made.
#[derive(Debug, Clone)]
pub struct BackupRequest {
    /// Where backups are kept; made when it does not exist.
    pub directory: PathBuf,
    /// The present time, in milliseconds since the Unix epoch.
    pub made_at_ms: u64,
    /// Version of the program.
    pub program: String,
    /// How many backups of this node stay, the newest ones; at least 1.
    pub kept_max: usize,
    /// Further immutable files to include. They are listed after the state is captured.
    pub attachments: Vec<Attachment>,
}

impl StateStore {
    /// Makes a backup of the present state and removes the oldest ones. Blocks, as long as it takes
    /// to copy the files that have changed. An archive file of which neither the node nor a backup
    /// has an intact copy is left out, and listed in [`BackupInfo::missing`].
    ///
    /// # Errors
    /// When nothing was applied yet, or a file cannot be written; then there is no new backup.
    pub fn back_up(&self, request: &BackupRequest) -> Result<FoundBackup, StoreError> {
        self.back_up_with(request, &|_, _| {})
    }

    /// [`Self::back_up`], reporting its progress.
    ///
    /// # Errors
    /// As [`Self::back_up`].
    pub fn back_up_with(
        &self,
        request: &BackupRequest,
        progress: Progress<'_>,
    ) -> Result<FoundBackup, StoreError> {
        let core = self.core();
        let _making = core.backing_up.lock();
        files::create_directory(&request.directory)?;
        let node = core.options.identity.node_id;
        catalog::remove_leftovers(&request.directory, node)?;
        catalog::keep_private(&request.directory, node)?;
        let path = make(core, request, progress)?;
        let kept_max = request.kept_max.max(1);
        catalog::prune(&request.directory, node, kept_max, &request.attachments)?;
        let info = Ok(BackupInfo::read(&path)?);
        Ok(FoundBackup { path, info })
    }
}

fn make(
    core: &StateCore,
    request: &BackupRequest,
    progress: Progress<'_>,
) -> Result<PathBuf, StoreError> {
    let database = core.database()?;
    let snapshot = core.snapshots.build(&database)?;
    let identity = core.options.identity;
    let Some(last) = snapshot.meta().last_log_id else {
        let problem = "there is nothing to back up yet".to_owned();
        return Err(damaged(&request.directory, problem));
    };
    let attachments = &request.attachments;
    let (digest, ledger_time_ms, recorded) = read_checkpoint(snapshot.path(), |state| {
        let view = LedgerView::new(state);
        let recorded = match attachments.iter().any(|it| it.name == ARCHIVE_ATTACHMENT) {
            true => recorded_files(state)?,
            false => BTreeMap::new(),
        };
        Ok((view.digest()?, view.time_ms()?, recorded))
    })?;
    let (index, time_ms) = (last.index(), request.made_at_ms);
    let name = format!("{index:020}-{time_ms}-node-{}", identity.node_id);
    let making = request.directory.join(format!("{MAKING}{name}"));
    files::create_directory(&making)?;
    let directory = &request.directory;
    catalog::use_spares(directory, identity.node_id, attachments, &making);
    let earlier = catalog::names_of(directory, identity.node_id)?;
    let earlier = earlier.iter().map(|name| directory.join(name)).collect();
    let mut checks = Checks::of_node(directory, identity.node_id, time_ms);
    let filler = Filler::new(&making, earlier, &mut checks);
    let Attached { files: attached, missing } =
        filler.fill(&snapshot, attachments, recorded, progress)?;
    checks.save();
    snapshot.write_manifest(&making)?;
    let attachments_blake3 = write_attached(&making, &attached)?;
    let attached_bytes: u64 = attached.iter().map(|it| it.size_bytes).sum();
    let info = BackupInfo {
        version: match attached.is_empty() && missing.is_empty() {
            true => PLAIN_VERSION,
            false => BACKUP_VERSION,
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
        manifest_blake3: BackupFile::read(MANIFEST_NAME, &making.join(MANIFEST_NAME))?.blake3,
        attachments_blake3,
        missing,
        check: String::new(),
    };
    let path = directory.join(format!("{PREFIX}{name}"));
    publish(&making, info, &path)?;
    Ok(path)
}

/// Writes `backup.json`, and durably gives the complete directory its final name.
fn publish(making: &Path, info: BackupInfo, path: &Path) -> Result<(), StoreError> {
    let text = serde_json::to_vec_pretty(&info.sealed(making)?);
    let text = text.map_err(|error| damaged(making, error.to_string()))?;
    files::write_atomically(&making.join(FILE_NAME), &text)?;
    // The metadata is read back like the files, so that no backup is invalid from the start.
    Contents::check(making)?;
    files::sync(making)?;
    std::fs::rename(making, path).map_err(StoreError::file("rename to", path))?;
    files::sync_parent(path)
}

/// Writes the list of attachments, if there are any, and returns its hash.
fn write_attached(making: &Path, attached: &[BackupFile]) -> Result<Option<String>, StoreError> {
    if attached.is_empty() {
        return Ok(None);
    }
    let text = serde_json::to_vec(attached);
    let text = text.map_err(|error| damaged(making, error.to_string()))?;
    let path = making.join(ATTACHMENTS_NAME);
    let written = files::create(&path)?.write_all(&text);
    written.map_err(StoreError::file("write", &path))?;
    files::sync(&path)?;
    Ok(Some(blake3::hash(&text).to_hex().to_string()))
}

/// Checks every file of a backup, and that its state is what it says; `query` may look into it.
///
/// # Errors
/// When it is damaged, incomplete, or of a newer version; the error names what is wrong.
pub fn verify_backup<T>(
    path: &Path,
    query: impl FnOnce(&dyn StateRead) -> Result<T, raftpool_ledger::StateError>,
) -> Result<(BackupInfo, T), StoreError> {
    let (info, _, found) = verify_backup_with(path, &mut Checks::default(), &|_, _| {}, query)?;
    Ok((info, found))
}

/// [`verify_backup`] without reading the files that `checks` vouches for; also returns their number.
///
/// # Errors
/// As [`verify_backup`].
pub fn verify_backup_with<T>(
    path: &Path,
    checks: &mut Checks,
    progress: Progress<'_>,
    query: impl FnOnce(&dyn StateRead) -> Result<T, raftpool_ledger::StateError>,
) -> Result<(BackupInfo, usize, T), StoreError> {
    verify_contents(path, Contents::read(path)?, checks, progress, query)
}

/// [`verify_backup_with`] for the ledger alone, which can be restored without the attachments.
///
/// # Errors
/// As [`verify_backup`].
pub fn verify_backup_ledger<T>(
    path: &Path,
    checks: &mut Checks,
    progress: Progress<'_>,
    query: impl FnOnce(&dyn StateRead) -> Result<T, raftpool_ledger::StateError>,
) -> Result<(BackupInfo, T), StoreError> {
    let (info, _, found) = verify_contents(path, Contents::check(path)?, checks, progress, query)?;
    Ok((info, found))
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
    let (mut skipped, mut done_bytes) = (0, 0);
    for file in listed {
        let was_read = checks.verify(&path.join(&file.name), &file)?;
        skipped += usize::from(!was_read);
        done_bytes += file.size_bytes;
        progress(done_bytes, total_bytes);
    }
    let position = contents.snapshot.meta().last_log_id;
    let info = contents.info;
    let position = position.map(|last| (last.index(), last.committed_leader_id().term));
    let (digest, time_ms, found) = read_checkpoint(path, |state| {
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
    fn read(path: &Path) -> Result<Self, StoreError> {
        let file = path.join(FILE_NAME);
        let bytes = std::fs::read(&file).map_err(StoreError::file("read", &file))?;
        #[derive(Deserialize)]
        struct Version {
            version: u32,
        }
        let wrong = |error: serde_json::Error| damaged(path, format!("{FILE_NAME}: {error}"));
        // Asked before all else: a newer version may have other fields.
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

    /// The cluster it is of.
    fn cluster_id(&self, path: &Path) -> Result<[u8; 16], StoreError> {
        let id = hex::decode(&self.cluster);
        let id = id.ok().and_then(|id| id.try_into().ok());
        id.ok_or_else(|| damaged(path, "invalid cluster ID: expected 16 bytes".to_owned()))
    }
}

/// Looks into a checkpoint without changing its files.
fn read_checkpoint<T>(
    path: &Path,
    query: impl FnOnce(&dyn StateRead) -> Result<T, raftpool_ledger::StateError>,
) -> Result<T, StoreError> {
    let checkpoint = open_checkpoint(path)?;
    let ledger = checkpoint.cf_handle(family::LEDGER);
    let ledger = ledger.ok_or_else(|| damaged(path, "the backup contains no ledger".to_owned()))?;
    let snapshot = checkpoint.snapshot();
    let found = query(&StateView::of(&snapshot, ledger));
    found.map_err(|error| damaged(path, format!("cannot read the ledger: {error}")))
}

fn damaged(path: &Path, problem: String) -> StoreError {
    StoreError::Backup { path: path.into(), problem }
}
