//! Backup contents and remote backups, shared by the node and `raftpool backup`.
//!
//! The [encrypted folder](raftpool_object_storage::Vault) of a remote location holds
//! `backups/OWNER/NAME.json`, the index of one backup's files, and `files/OWNER/HASH`, which stores
//! each distinct file of the ledger once, under its blinded hash. Releases up to 0.11.0 have the same
//! layout without encryption, outside that folder. `OWNER` consists of a
//! cluster ID and a node ID. Only that node writes or deletes there, so nodes that share a bucket
//! need no locks. The archive is [stored separately](raftpool_archive::Locations).
//!
//! A node uploads in one task (`upload.rs`), and prunes and checks in another (`maintenance.rs`).
//! `own.rs` keeps the two from interfering.

mod download;
mod index;
mod lost_ledger;
mod maintenance;
mod own;
mod summary;
#[cfg(test)]
mod tests;
mod upload;

use std::path::Path;

use anyhow::Context;
use raftpool_ledger::archive::Segment;
use raftpool_ledger::command::ArchiveFile;
use raftpool_object_storage::{Object, Storage, StorageError};
use raftpool_store::{
    ARCHIVE_ATTACHMENT, Attachment, BACKUP_MANIFEST, BackupFile, BackupInfo, Checks, Identity,
};

use crate::config::Config;

pub use download::{download, list_remote, verify_remote_archive};
pub use index::Index;
pub use lost_ledger::{LostLedger, UnreadableRemote, find_lost_ledger};
pub(crate) use lost_ledger::{add_clusters_with_backups, wait_for_lost_ledger_check};
pub(crate) use maintenance::{CheckProgress, Maintenance, Survey};
pub(crate) use own::OwnBackups;
pub use summary::{LedgerSummary, RestoreSummary};
pub(crate) use upload::absent_from_archive;

/// How long a remote file counts as verified. Longer than for local files, because providers charge
/// for downloads.
const REMOTE_LIFETIME_MS: u64 = 7 * 86_400_000;

/// Returns the directories of immutable files that are backed up and restored together with the
/// ledger.
pub fn attachments(config: &Config) -> Vec<Attachment> {
    let (name, directory) = (ARCHIVE_ATTACHMENT.into(), config.archive_directory());
    vec![Attachment { name, directory }]
}

/// Returns the files of pruned segments that are missing or corrupt in a backup with these `files`.
pub fn missing_archive_files(segments: &[Segment], files: &[BackupFile]) -> Vec<String> {
    let is_missing = |wanted: &&ArchiveFile| {
        let (name, hash) =
            (format!("{ARCHIVE_ATTACHMENT}/{}", wanted.name), hex::encode(&wanted.hash));
        !files.iter().any(|it| it.name == name && it.blake3 == hash)
    };
    let wanted = segments.iter().flat_map(|segment| &segment.files);
    Vec::from_iter(wanted.filter(is_missing).map(|file| file.name.clone()))
}

/// Loads `node`'s recent checks of remote files from its backup directory.
pub fn remote_checks(directory: &Path, node: u64, now_ms: u64) -> Checks {
    let file = directory.join(format!(".verified-remote-node-{node}.json"));
    Checks::load(file, now_ms, REMOTE_LIFETIME_MS)
}

/// A backup in a remote location.
#[derive(Debug, Clone)]
pub struct RemoteBackup {
    storage: Storage,
    owner: String,
    /// The name of the local backup that it is a copy of.
    pub name: String,
}

impl RemoteBackup {
    /// Reads the index. The inner error means that it is corrupt, forged or from a newer version.
    pub async fn index(&self) -> anyhow::Result<anyhow::Result<Index>> {
        let (storage, key) = (&self.storage, self.index_key());
        let index = match storage.get(&key).await {
            Err(error @ StorageError::Damaged { .. }) => return Ok(Err(error.into())),
            read => Index::parse(&read?),
        };
        Ok(index.with_context(|| format!("invalid index {storage}/{key}")))
    }

    /// Returns whether the backup is encrypted. Anybody who can write to the location may have
    /// planted one that is not.
    pub fn is_encrypted(&self) -> bool {
        self.storage.is_encrypted()
    }

    /// Returns the ID of the cluster that created the backup, in hexadecimal.
    pub fn cluster(&self) -> &str {
        self.owner.split_once('-').map_or(&self.owner, |(cluster, _)| cluster)
    }

    /// Reads the backup's metadata and the content of its manifest.
    pub async fn manifest(&self) -> anyhow::Result<(BackupInfo, Vec<u8>)> {
        let Index { info, files, .. } = self.index().await??;
        let file = files.iter().find(|file| file.name == BACKUP_MANIFEST);
        let file = file.with_context(|| format!("{} has no manifest", self.name))?;
        Ok((info, self.storage.get(&self.file_key(file)).await?.to_vec()))
    }

    /// Lists the backups whose indexes are below `prefix`.
    async fn list(storage: &Storage, prefix: &str) -> Result<Vec<Self>, StorageError> {
        let objects = storage.list(prefix).await?;
        Ok(objects.iter().filter_map(|it| Self::from_index_object(storage, it)).collect())
    }

    fn from_index_object(storage: &Storage, object: &Object) -> Option<Self> {
        let rest = object.key.strip_prefix("backups/")?.strip_suffix(".json")?;
        let (owner, name) = rest.split_once('/')?;
        let (storage, owner, name) = (storage.clone(), owner.to_owned(), name.to_owned());
        (!name.contains('/')).then_some(Self { storage, owner, name })
    }

    fn index_key(&self) -> String {
        format!("backups/{}/{}.json", self.owner, self.name)
    }

    fn files_prefix(&self) -> String {
        files_prefix(&self.owner)
    }

    fn file_key(&self, file: &BackupFile) -> String {
        format!("{}/{}", self.files_prefix(), self.storage.blind(&file.blake3))
    }
}

/// Returns the `OWNER` part of a node's keys.
fn owner_name(identity: Identity) -> String {
    format!("{}-node-{}", hex::encode(identity.cluster_id), identity.node_id)
}

fn files_prefix(owner: &str) -> String {
    format!("files/{owner}")
}

/// Returns the key that identifies one version of a listed object in [`Checks`].
fn check_key(storage: &Storage, object: &Object) -> String {
    let Object { key, size_bytes, version } = object;
    format!("{storage}/{key} {size_bytes} {version}")
}
