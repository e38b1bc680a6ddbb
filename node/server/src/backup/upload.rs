//! Uploads a backup's ledger to a remote location. An upload only lists and writes.
//!
//! Files are written before the index that lists them, so an interruption leaves only unreferenced
//! files, which the next upload reuses.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use anyhow::Context;
use raftpool_archive::Locations;
use raftpool_object_storage::Storage;
use raftpool_store::{BackupFile, Checks};
use tokio::task::spawn_blocking;

use super::{Index, OwnBackups, check_key};

impl OwnBackups {
    /// Uploads the files of the local backup `name` that the location lacks, and then its index.
    /// Only one upload may run at a time.
    ///
    /// Returns the files that the archive's remote copy must have for the backup to be complete.
    /// They exclude those that the node has lost itself, which have their own alarm.
    ///
    /// # Errors
    ///
    /// Fails if the local backup is corrupt or a request fails. The upload is safe to retry.
    pub(crate) async fn upload(
        &self,
        storage: &Storage,
        name: &str,
        now_ms: u64,
    ) -> anyhow::Result<Vec<BackupFile>> {
        let (backup, path) = (self.backup(storage, name), self.directory.join(name));
        let index = self.local_index(name).await;
        let index = index.inspect_err(|_| Checks::of_backup(&path, now_ms).discard())?;
        self.claim(&backup, &index).await;
        let listed = storage.list(&self.files_prefix()).await?;
        let sizes = BTreeMap::from_iter(listed.into_iter().map(|it| (it.key, it.size_bytes)));
        let is_stored = |file: &BackupFile| {
            let key = backup.file_key(file);
            sizes.get(&key) == Some(&file.size_bytes) && !self.is_damaged(&key)
        };
        let mut written = BTreeSet::new();
        for file in index.ledger_files() {
            let key = backup.file_key(file);
            if !written.contains(&key) && !is_stored(file) {
                verify_local(&path, file, now_ms).await?;
                storage.put_file(&key, &path.join(&file.name)).await.context(CANNOT_WRITE)?;
                self.set_damaged(&key, false);
                written.insert(key);
            }
        }
        if !written.is_empty() {
            // Each request is signed together with the hash of its body, so it counts as a check.
            let mut listed = storage.list(&self.files_prefix()).await?;
            listed.retain(|object| written.contains(&object.key));
            self.report(|it| it.written.extend(listed.iter().map(|it| check_key(storage, it))));
        }
        let encoded = index.encode()?;
        let size_bytes = encoded.len() as u64;
        storage.put(&backup.index_key(), encoded).await.context(CANNOT_WRITE)?;
        self.report(|it| it.completed.push((name.to_owned(), index.clone(), size_bytes)));
        let is_lost =
            |file: &BackupFile| index.info.missing.iter().any(|it| it.blake3 == file.blake3);
        let awaited = index.archive_files().iter().filter(|it| !is_lost(it));
        Ok(awaited.cloned().collect())
    }

    /// Creates the index of the local backup `name`.
    pub(super) async fn local_index(&self, name: &str) -> anyhow::Result<Arc<Index>> {
        let path = self.directory.join(name);
        spawn_blocking(move || Index::of_backup(&path)).await?.map(Arc::new)
    }
}

/// Providers report a full bucket in many ways, so the advice accompanies every failed write.
const CANNOT_WRITE: &str = "cannot write to backup.remote (if it is full, lower backup.keep)";

/// Returns the files that the archive's remote copy lacks.
pub(crate) async fn absent_from_archive(
    locations: &Locations,
    files: &[BackupFile],
) -> anyhow::Result<Vec<BackupFile>> {
    let names = Vec::from_iter(files.iter().map(|file| file.name.as_str()));
    let sizes = locations.list_target(&names).await.context("cannot list the remote archive")?;
    let absent = files.iter().filter(|file| sizes.get(&file.name) != Some(&file.size_bytes));
    Ok(absent.cloned().collect())
}

/// Verifies a file of the local backup at `path`, so that corrupt content is never stored under the
/// hash of the intact file.
pub(super) async fn verify_local(
    path: &Path,
    file: &BackupFile,
    now_ms: u64,
) -> anyhow::Result<()> {
    let (file, backup) = (file.clone(), path.to_owned());
    let verified = spawn_blocking(move || {
        let verified = file.verify(&backup.join(&file.name));
        verified.inspect_err(|_| Checks::of_backup(&backup, now_ms).discard())
    });
    Ok(verified.await??)
}
