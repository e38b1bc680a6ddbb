//! Uploads a backup to a remote location and applies retention there.
//!
//! Files are written before the index that lists them, and an index is deleted before its files. An
//! interruption at any point leaves only unreferenced files, which the next upload reuses or
//! deletes.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use anyhow::Context;
use raftpool_object_storage::{Object, Storage};
use raftpool_store::{BackupFile, Checks, Identity, backup_files, expired_backups};
use tokio::task::spawn_blocking;

use super::{INDEX_VERSION, Index, RemoteBackup, check_key, owner_name, remote_checks};

/// The context of an error that occurred after the copy was complete.
#[derive(Debug, thiserror::Error)]
#[error("the backup was copied, but old remote backups cannot be deleted")]
pub(crate) struct NotPruned;

/// One attempt to copy a local backup.
pub(crate) struct Upload {
    pub(crate) storage: Storage,
    /// The identity of the running node, which owns the uploaded objects.
    pub(crate) identity: Identity,
    /// The local backup.
    pub(crate) path: PathBuf,
    /// How many of this node's recent, hourly and daily remote backups to retain.
    pub(crate) keep: usize,
    pub(crate) now_ms: u64,
}

impl Upload {
    /// Uploads the files that are missing or corrupt remotely, and then applies retention.
    ///
    /// # Errors
    ///
    /// Fails if the local backup is corrupt or a request fails. The upload is safe to retry.
    pub(crate) async fn run(&self) -> anyhow::Result<()> {
        let (node, now_ms, path) = (self.identity.node_id, self.now_ms, self.path.clone());
        let name = path.file_name().context("the backup has no name")?;
        let backup = RemoteBackup {
            owner: owner_name(self.identity),
            name: name.to_string_lossy().into_owned(),
        };
        let (listed, mut checks) = spawn_blocking(move || {
            let directory = path.parent().unwrap_or(Path::new("."));
            (backup_files(&path), remote_checks(directory, node, now_ms))
        })
        .await?;
        let (info, files) = listed?;
        let stored = self.store_files(&backup, &files, &mut checks).await;
        spawn_blocking(move || checks.save()).await?;
        let stored = stored?;
        let index = Index { version: INDEX_VERSION, info, files };
        let index = serde_json::to_vec_pretty(&index)?;
        self.storage.put(&backup.index_key(), index.into()).await?;
        let pruned = self.prune(&backup, &stored).await;
        pruned.context(NotPruned)
    }

    /// Uploads `files` as needed, and returns all of this node's remote files.
    async fn store_files(
        &self,
        backup: &RemoteBackup,
        files: &[BackupFile],
        checks: &mut Checks,
    ) -> anyhow::Result<Vec<Object>> {
        let prefix = backup.files_prefix();
        let before = self.storage.list(&prefix).await?;
        let before: BTreeMap<&str, &Object> = before.iter().map(|it| (&*it.key, it)).collect();
        let mut written = BTreeSet::new();
        for file in files {
            let key = backup.file_key(file);
            if written.contains(&key) {
                continue;
            }
            if let Some(object) = before.get(key.as_str()) {
                if self.is_intact(object, file, checks).await? {
                    continue;
                }
                tracing::warn!(key, "replacing a damaged remote backup file");
            }
            self.verify_local(file).await?;
            let path = self.path.join(&file.name);
            self.storage.put_file(&key, &path).await?;
            written.insert(key);
        }
        // Each request is signed together with the hash of its body, so an upload counts as a check.
        let stored = self.storage.list(&prefix).await?;
        for object in stored.iter().filter(|it| written.contains(&it.key)) {
            checks.record(check_key(&self.storage, object));
        }
        Ok(stored)
    }

    async fn is_intact(
        &self,
        object: &Object,
        file: &BackupFile,
        checks: &mut Checks,
    ) -> anyhow::Result<bool> {
        let subject = check_key(&self.storage, object);
        if object.size_bytes != file.size_bytes {
            return Ok(false);
        }
        if checks.contains(&subject) {
            return Ok(true);
        }
        let mut hasher = blake3::Hasher::new();
        let hash = |chunk: &[u8]| {
            hasher.update(chunk);
        };
        match self.storage.read(&object.key, hash).await {
            Err(error) if error.is_missing() => return Ok(false),
            read => read?,
        }
        let is_intact = hasher.finalize().to_hex().as_str() == file.blake3;
        if is_intact {
            checks.record(subject);
        }
        Ok(is_intact)
    }

    /// Verifies a local file, so that corrupt content is never stored under the hash of the intact
    /// file.
    async fn verify_local(&self, file: &BackupFile) -> anyhow::Result<()> {
        let (file, backup, now_ms) = (file.clone(), self.path.clone(), self.now_ms);
        let verified = spawn_blocking(move || {
            let verified = file.verify(&backup.join(&file.name));
            verified.inspect_err(|_| Checks::of_backup(&backup, now_ms).discard())
        });
        Ok(verified.await??)
    }

    async fn prune(&self, newest: &RemoteBackup, stored: &[Object]) -> anyhow::Result<()> {
        let prefix = format!("backups/{}", newest.owner);
        let indexes = self.storage.list(&prefix).await?;
        let mut kept: Vec<_> = indexes.iter().filter_map(RemoteBackup::from_index_object).collect();
        // Keep the new backup regardless of its name, even if the listing does not show it yet.
        kept.retain(|backup| backup.name != newest.name);
        kept.push(newest.clone());
        let names = Vec::from_iter(kept.iter().map(|backup| backup.name.as_str()));
        let expired = expired_backups(&names, self.keep);
        let (expired, kept): (Vec<_>, Vec<_>) =
            kept.iter().partition(|backup| expired.contains(&backup.name.as_str()));
        for backup in expired {
            self.storage.delete(&backup.index_key()).await?;
        }
        let mut needed = BTreeSet::new();
        for backup in kept {
            match backup.index(&self.storage).await? {
                Ok(index) => needed.extend(index.wanted().map(|file| backup.file_key(file))),
                // An unreadable index may reference any file. It expires like any other backup.
                Err(error) => {
                    let error = format!("{error:#}");
                    tracing::warn!(error, "keeping all remote backup files");
                    return Ok(());
                }
            }
        }
        for object in stored {
            if !needed.contains(&object.key) {
                self.storage.delete(&object.key).await?;
            }
        }
        Ok(())
    }
}
