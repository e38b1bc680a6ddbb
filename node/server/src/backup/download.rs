//! Lists remote backups and downloads one into a local directory.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::Context;
use raftpool_object_storage::{Storage, StorageError};
use raftpool_store::{BackupFile, Checks, StoreError};

use super::{RemoteBackup, check_key};
use crate::terminal::progress::Progress;

/// The result of [`download`].
#[derive(Default)]
pub struct Downloaded {
    /// The number of files that were taken from a local backup.
    pub skipped: usize,
    /// One error for each attached file that is missing or corrupt remotely.
    pub corrupt_files: Vec<anyhow::Error>,
}

/// Lists the backups of all nodes and clusters in a location, ordered by log index.
pub async fn list_remote(storage: &Storage) -> anyhow::Result<Vec<RemoteBackup>> {
    let indexes = storage.list("backups").await?;
    let mut backups: Vec<_> = indexes.iter().filter_map(RemoteBackup::from_index_object).collect();
    backups.sort_by(|a, b| a.name.cmp(&b.name));
    Ok(backups)
}

/// Assembles `backup` in `target` and verifies each file's hash. A file recently verified according
/// to `checks` is taken from the backup of the same name in `local`, if possible.
///
/// # Errors
///
/// Fails if a request fails or a ledger file is missing or corrupt. The error names the file.
pub async fn download(
    storage: &Storage,
    backup: &RemoteBackup,
    target: &Path,
    (local, checks): (&Path, &Checks),
) -> anyhow::Result<Downloaded> {
    let index = backup.index(storage).await??;
    let stored = storage.list(&backup.files_prefix()).await?;
    let checked = stored.iter().filter(|object| checks.contains(&check_key(storage, object)));
    let checked: BTreeSet<&String> = checked.map(|object| &object.key).collect();
    let progress = Progress::bytes("downloading", index.info.size_bytes);
    let mut downloaded = Downloaded::default();
    for file in index.wanted() {
        let (key, path) = (backup.file_key(file), target.join(&file.name));
        let own = local.join(&backup.name).join(&file.name);
        std::fs::create_dir_all(path.parent().unwrap_or(target))
            .with_context(|| format!("cannot create a directory in {}", target.display()))?;
        let is_linked = checked.contains(&key)
            && file.verify(&own).is_ok()
            && std::fs::hard_link(&own, &path).is_ok();
        if is_linked {
            downloaded.skipped += 1;
        } else if let Err(error) = fetch(storage, backup, file, &path).await {
            let is_lost = error.is::<StoreError>()
                || error.downcast_ref().is_some_and(StorageError::is_missing);
            if !is_lost || !file.name.contains('/') {
                return Err(error);
            }
            if !index.info.missing.contains(file) {
                downloaded.corrupt_files.push(error);
            }
        }
        progress.advance(file.size_bytes);
    }
    Ok(downloaded)
}

async fn fetch(
    storage: &Storage,
    backup: &RemoteBackup,
    file: &BackupFile,
    path: &Path,
) -> anyhow::Result<()> {
    let key = backup.file_key(file);
    let name = format!("`{}` of {}", file.name, backup.name);
    let fetched = storage.get_to_file(&key, path).await;
    fetched.with_context(|| format!("cannot download {name}"))?;
    file.verify(path).with_context(|| format!("{storage}/{key}, which is {name}, is damaged"))
}
