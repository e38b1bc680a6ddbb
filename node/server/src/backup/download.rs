//! Lists remote backups, downloads the ledger of one, and verifies the archive that it needs.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use anyhow::Context;
use raftpool_archive::{Locations, RemoteCopies, has_hash};
use raftpool_ledger::archive::Segment;
use raftpool_ledger::command::ArchiveFile;
use raftpool_object_storage::Vault;
use raftpool_store::{BackupFile, Checks};

use super::{Index, RemoteBackup, check_key};
use crate::terminal::formatting::error_chain;
use crate::terminal::progress::Progress;

/// Lists the backups of all nodes and clusters in a location, ordered by log index. Of two copies of
/// a backup, the unencrypted one is the later.
pub async fn list_remote(vault: &Vault) -> anyhow::Result<Vec<RemoteBackup>> {
    let (mut storages, mut backups) = (vault.folders().await?, Vec::new());
    storages.push(vault.plain().clone());
    for storage in &storages {
        backups.extend(RemoteBackup::list(storage, "backups").await?);
    }
    backups.sort_by(|a, b| a.name.cmp(&b.name));
    Ok(backups)
}

/// Assembles the ledger of `backup` in `target` and verifies each file's hash. Intact files that
/// `target` already has are kept, and all others are removed.
///
/// A file recently verified according to `checks` is taken from the backup of the same name in
/// `local`, if possible. Returns the number of such files.
///
/// # Errors
///
/// Fails if a request fails or a file is missing or corrupt. The error names the file.
pub async fn download(
    backup: &RemoteBackup,
    target: &Path,
    (local, checks): (&Path, &Checks),
) -> anyhow::Result<usize> {
    let (storage, index) = (&backup.storage, backup.index().await??);
    let stored = storage.list(&backup.files_prefix()).await?;
    let checked = stored.iter().filter(|object| checks.contains(&check_key(storage, object)));
    let checked: BTreeSet<&String> = checked.map(|object| &object.key).collect();
    prepare(target, &index).with_context(|| format!("cannot prepare {}", target.display()))?;
    let total_bytes = index.ledger_files().map(|file| file.size_bytes).sum();
    let progress = Progress::bytes("downloading", total_bytes);
    let mut skipped = 0;
    for file in index.ledger_files() {
        let (key, path) = (backup.file_key(file), target.join(&file.name));
        let own = local.join(&backup.name).join(&file.name);
        if checked.contains(&key) && file.verify(&own).is_ok() && fs::hard_link(&own, &path).is_ok()
        {
            skipped += 1;
        } else if file.verify(&path).is_err() {
            fetch(backup, file, &path).await?;
        }
        progress.advance(file.size_bytes);
    }
    Ok(skipped)
}

/// Reads the remote copies of these segments' files as a restored node would, and returns a message
/// for each file that has no intact one.
pub async fn verify_remote_archive(locations: &Locations, segments: &[Segment]) -> Vec<String> {
    let files = Vec::from_iter(segments.iter().flat_map(|segment| &segment.files));
    if files.is_empty() {
        return Vec::new();
    }
    let names = Vec::from_iter(files.iter().map(|file| file.name.as_str()));
    let copies = locations.list_copies(&names).await;
    let total_bytes = files.iter().map(|file| file.size_bytes).sum();
    let progress = Progress::bytes("verifying the archive", total_bytes);
    let mut problems = Vec::new();
    for file in files {
        if let Err(cause) = find_intact(&copies, file).await {
            problems.push(format!("archive file {} has no intact remote copy: {cause}", file.name));
        }
        progress.advance(file.size_bytes);
    }
    problems
}

async fn find_intact(copies: &RemoteCopies, file: &ArchiveFile) -> Result<(), String> {
    let blake3 = hex::encode(&file.hash);
    let mut cause = copies.failure().unwrap_or("it is missing").to_owned();
    for (storage, key) in copies.of(&file.name, &blake3) {
        cause = match has_hash(storage, key, &blake3).await {
            Ok(true) => return Ok(()),
            Ok(false) => format!("{storage}/{key} is damaged"),
            Err(error) => error_chain(&error.into()),
        };
    }
    Err(cause)
}

/// Creates `target`, or removes the files in it that do not belong to the backup.
fn prepare(target: &Path, index: &Index) -> std::io::Result<()> {
    fs::create_dir_all(target)?;
    for entry in fs::read_dir(target)? {
        let entry = entry?;
        if !index.ledger_files().any(|file| entry.file_name() == *file.name) {
            fs::remove_file(entry.path())?;
        }
    }
    Ok(())
}

async fn fetch(backup: &RemoteBackup, file: &BackupFile, path: &Path) -> anyhow::Result<()> {
    let (storage, key) = (&backup.storage, backup.file_key(file));
    let name = format!("`{}` of {}", file.name, backup.name);
    let fetched = storage.get_to_file(&key, path).await;
    fetched.with_context(|| format!("cannot download {name}"))?;
    file.verify(path).with_context(|| format!("{storage}/{key}, which is {name}, is damaged"))
}
