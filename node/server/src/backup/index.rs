//! The index of a remote backup.

use std::path::Path;

use anyhow::ensure;
use bytes::Bytes;
use raftpool_ledger::view::LedgerView;
use raftpool_object_storage::is_key;
use raftpool_store::{BackupFile, BackupInfo, backup_files, peek_backup};
use serde::{Deserialize, Serialize};

use super::LedgerSummary;
use crate::ledger_verifier::pruned_segments;

/// A release ignores the fields that it does not know, and can still restore the ledger.
const INDEX_VERSION: u32 = 1;

/// The metadata and file list needed to reassemble a backup.
#[derive(Debug, Serialize, Deserialize)]
pub struct Index {
    version: u32,
    pub info: BackupInfo,
    /// The files that were uploaded with the backup. Releases up to 0.9 include the archive.
    pub(super) files: Vec<BackupFile>,
    /// The files of the pruned history, by their names in the archive. Absent up to release 0.9.
    #[serde(default)]
    pub(super) archive: Option<Vec<BackupFile>>,
    /// Absent up to release 0.9.
    #[serde(default)]
    pub ledger: Option<LedgerSummary>,
}

impl Index {
    /// Creates the index of the local backup at `path`. Blocks.
    pub(super) fn of_backup(path: &Path) -> anyhow::Result<Self> {
        let (info, mut files) = backup_files(path)?;
        files.retain(is_of_ledger);
        let peeked = peek_backup(path, |state| {
            let view = LedgerView::new(state);
            Ok((LedgerSummary::read(&view)?, pruned_segments(&view)?))
        });
        if peeked.is_err() {
            // The database's error would suggest that the node's own ledger is damaged.
            files.iter().try_for_each(|file| file.verify(&path.join(&file.name)))?;
        }
        let (ledger, segments) = peeked?;
        let archive = segments.into_iter().flat_map(|it| it.files).map(|file| BackupFile {
            name: file.name,
            size_bytes: file.size_bytes,
            blake3: hex::encode(file.hash),
        });
        let (archive, ledger) = (Some(archive.collect()), Some(ledger));
        Ok(Self { version: INDEX_VERSION, info, files, archive, ledger })
    }

    pub(super) fn parse(bytes: &[u8]) -> anyhow::Result<Self> {
        #[derive(Deserialize)]
        struct Version {
            version: u32,
        }
        let Version { version } = serde_json::from_slice(bytes)?;
        ensure!(version <= INDEX_VERSION, "version {version} is not supported: use a newer binary");
        let index: Self = serde_json::from_slice(bytes)?;
        let are_names_valid = index.files.iter().all(|file| is_key(&file.name));
        ensure!(are_names_valid, "a file name leads out of the backup");
        Ok(index)
    }

    pub(super) fn encode(&self) -> anyhow::Result<Bytes> {
        Ok(serde_json::to_vec_pretty(self)?.into())
    }

    /// Returns the files from which the ledger is restored.
    pub(super) fn ledger_files(&self) -> impl Iterator<Item = &BackupFile> {
        self.files.iter().filter(|file| is_of_ledger(file))
    }

    /// Returns the archive files that are stored separately.
    pub(super) fn archive_files(&self) -> &[BackupFile] {
        self.archive.as_deref().unwrap_or_default()
    }
}

/// Only attachments are in subdirectories.
fn is_of_ledger(file: &BackupFile) -> bool {
    !file.name.contains('/')
}
