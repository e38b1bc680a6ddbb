//! Prunes and checks a node's remote backups, beside its uploads.
//!
//! Each run starts from a listing of the location. An index is read once a week, and not at all in
//! its first week if this process has written it, because providers charge for reads.

mod check;
mod prune;
mod retire;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use raftpool_object_storage::{Object, Storage};
use raftpool_store::{BackupFile, Checks, expired_backups};
use tokio::task::spawn_blocking;

pub(crate) use self::check::CheckProgress;
use super::{Index, OwnBackups, REMOTE_LIFETIME_MS, RemoteBackup, check_key, remote_checks};
use crate::terminal::formatting::error_chain;

/// What the maintenance remembers between its runs. It is safe to lose.
pub(crate) struct Maintenance {
    own: Arc<OwnBackups>,
    /// The indexes that are known to be intact remotely, by the backup's name.
    indexes: BTreeMap<String, StoredIndex>,
    /// The backup that was uploaded last.
    newest: Option<String>,
    /// When each file last failed its check, by key.
    failed_at_ms: BTreeMap<String, u64>,
    /// Those among them that have no intact local copy.
    irreparable: BTreeSet<String>,
    /// The earlier storages in which the node has nothing left.
    retired: BTreeSet<String>,
}

struct StoredIndex {
    index: Arc<Index>,
    size_bytes: u64,
    checked_at_ms: u64,
}

/// The node's part of the location at the start of a run.
pub(crate) struct Survey {
    storage: Storage,
    now_ms: u64,
    /// The backups that the retention keeps, newest first.
    retained: Vec<ListedBackup>,
    /// The names of the others, newest first.
    expired: Vec<String>,
    files: BTreeMap<String, Object>,
    checks: Checks,
}

struct ListedBackup {
    backup: RemoteBackup,
    /// Taken from the local backup if the remote one cannot be read.
    index: Result<Arc<Index>, String>,
    is_index_intact: bool,
}

impl Maintenance {
    pub(crate) fn new(own: Arc<OwnBackups>) -> Self {
        Self {
            own,
            indexes: BTreeMap::new(),
            newest: None,
            failed_at_ms: BTreeMap::new(),
            irreparable: BTreeSet::new(),
            retired: BTreeSet::new(),
        }
    }

    /// Lists the node's remote backups, and replaces the retained indexes that cannot be read.
    pub(crate) async fn survey(&mut self, storage: Storage, now_ms: u64) -> anyhow::Result<Survey> {
        let results = self.own.take_results();
        for (name, index, size_bytes) in results.completed {
            let stored = StoredIndex { index, size_bytes, checked_at_ms: now_ms };
            self.indexes.insert(name.clone(), stored);
            self.newest = Some(name);
        }
        let own = self.own.clone();
        let checks = spawn_blocking(move || {
            let mut checks = remote_checks(&own.directory, own.identity.node_id, now_ms);
            if !results.written.is_empty() {
                results.written.into_iter().for_each(|subject| checks.record(subject));
                checks.save();
            }
            checks
        })
        .await?;
        // In this order, the second listing has the files of every index in the first.
        let names = self.list_names(&storage, now_ms).await?;
        let files = storage.list(&self.own.files_prefix()).await?;
        let files = BTreeMap::from_iter(files.into_iter().map(|it| (it.key.clone(), it)));
        let names = Vec::from_iter(names.iter().map(String::as_str));
        let mut expired = BTreeSet::from_iter(expired_backups(&names, self.own.keep));
        // The highest name has the longest history, even if it was not the last upload.
        expired.retain(|name| Some(name) != names.iter().max());
        let mut survey =
            Survey { storage, now_ms, retained: Vec::new(), expired: Vec::new(), files, checks };
        for name in names.into_iter().rev() {
            if expired.contains(name) {
                survey.expired.push(name.to_owned());
            } else {
                let listed = self.load(&survey, name).await;
                survey.retained.push(listed);
            }
        }
        Ok(survey)
    }

    /// Returns the names of the backups, oldest first, and forgets the indexes to read again.
    async fn list_names(&mut self, storage: &Storage, now_ms: u64) -> anyhow::Result<Vec<String>> {
        let objects = storage.list(&self.own.indexes_prefix()).await?;
        let sized =
            |it: &Object| Some((RemoteBackup::from_index_object(storage, it)?.name, it.size_bytes));
        let sizes = BTreeMap::from_iter(objects.iter().filter_map(sized));
        self.indexes.retain(|name, stored| {
            sizes.get(name) == Some(&stored.size_bytes)
                && now_ms.abs_diff(stored.checked_at_ms) < REMOTE_LIFETIME_MS
        });
        // The last upload is the newest regardless of its name, even if it is not listed.
        let others = sizes.into_keys().filter(|name| Some(name) != self.newest.as_ref());
        Ok(others.chain(self.newest.clone()).collect())
    }

    async fn load(&mut self, survey: &Survey, name: &str) -> ListedBackup {
        let backup = self.own.backup(&survey.storage, name);
        if let Some(stored) = self.indexes.get(name) {
            return ListedBackup { backup, index: Ok(stored.index.clone()), is_index_intact: true };
        }
        let (storage, key) = (&survey.storage, backup.index_key());
        let read = async {
            let bytes = storage.get(&key).await?;
            anyhow::Ok((Arc::new(Index::parse(&bytes)?), bytes.len()))
        };
        let (index, size_bytes) = match read.await {
            Ok((index, size_bytes)) => (Ok(index), Some(size_bytes)),
            Err(error) => {
                let error = format!("cannot read {storage}/{key}: {}", error_chain(&error));
                match self.own.local_index(name).await {
                    Ok(index) => {
                        tracing::warn!(error, "replacing the index of a remote backup");
                        let size_bytes = write_index(storage, &key, &index).await;
                        (Ok(index), size_bytes)
                    }
                    Err(_) => (Err(error), None),
                }
            }
        };
        if let (Ok(index), Some(size_bytes)) = (&index, size_bytes) {
            let (index, size_bytes) = (index.clone(), size_bytes as u64);
            let stored = StoredIndex { index, size_bytes, checked_at_ms: survey.now_ms };
            self.indexes.insert(name.to_owned(), stored);
        }
        ListedBackup { backup, index, is_index_intact: size_bytes.is_some() }
    }
}

impl Survey {
    /// Returns whether this version of a file was read or written within the last week.
    fn is_verified(&self, backup: &RemoteBackup, file: &BackupFile) -> bool {
        self.files.get(&backup.file_key(file)).is_some_and(|object| {
            object.size_bytes == file.size_bytes
                && self.checks.contains(&check_key(&self.storage, object))
        })
    }
}

/// Returns the size of the object, or `None` if it may not have been written.
async fn write_index(storage: &Storage, key: &str, index: &Index) -> Option<usize> {
    let encoded = index.encode().ok()?;
    let size_bytes = encoded.len();
    storage.put(key, encoded).await.ok().map(|()| size_bytes)
}
