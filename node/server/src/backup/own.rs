//! What a node's uploads and its maintenance share.
//!
//! An upload claims its objects before it lists the location, and maintenance deletes no claimed
//! object. Neither waits for the other, unless an upload needs the very object that is being deleted.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

use raftpool_object_storage::{Storage, StorageError};
use raftpool_store::Identity;
use tokio::sync::watch;

use super::{Index, RemoteBackup, files_prefix, owner_name};

/// One node's backups, in its directory and in the remote location.
pub(crate) struct OwnBackups {
    pub(super) identity: Identity,
    /// The directory of the local backups.
    pub(super) directory: PathBuf,
    /// How many recent, hourly and daily remote backups to retain.
    pub(super) keep: usize,
    activity: watch::Sender<Activity>,
}

/// What the uploads have done since maintenance last took note.
#[derive(Default)]
pub(super) struct UploadResults {
    /// The backups whose index was written, each with the size of that object. Oldest first.
    pub(super) completed: Vec<(String, Arc<Index>, u64)>,
    /// The written files, as keys for [`raftpool_store::Checks`].
    pub(super) written: Vec<String>,
}

#[derive(Default)]
struct Activity {
    /// The keys of the latest upload, which may be running or awaiting its retry.
    claimed: BTreeSet<String>,
    /// The keys of uploads that have ended since maintenance began to list the location.
    claimed_before: BTreeSet<String>,
    deleting: Option<String>,
    /// The files that have failed their check and have not been replaced.
    damaged: BTreeSet<String>,
    results: UploadResults,
}

impl OwnBackups {
    pub(crate) fn new(identity: Identity, directory: PathBuf, keep: usize) -> Arc<Self> {
        Arc::new(Self { identity, directory, keep, activity: watch::Sender::default() })
    }

    pub(super) fn backup(&self, storage: &Storage, name: &str) -> RemoteBackup {
        let (storage, owner) = (storage.clone(), owner_name(self.identity));
        RemoteBackup { storage, owner, name: name.to_owned() }
    }

    pub(super) fn indexes_prefix(&self) -> String {
        format!("backups/{}", owner_name(self.identity))
    }

    pub(super) fn files_prefix(&self) -> String {
        files_prefix(&owner_name(self.identity))
    }

    /// Protects the objects of an upload from deletion. The previous upload must have ended.
    pub(super) async fn claim(&self, backup: &RemoteBackup, index: &Index) {
        let files = index.ledger_files().map(|file| backup.file_key(file));
        let keys = files.chain([backup.index_key()]).collect();
        self.activity.send_modify(|activity| {
            let before = std::mem::replace(&mut activity.claimed, keys);
            activity.claimed_before.extend(before);
        });
        let is_clear =
            |it: &Activity| it.deleting.as_ref().is_none_or(|key| !it.claimed.contains(key));
        // The sender outlives this call, so the wait cannot fail.
        let _ = self.activity.subscribe().wait_for(is_clear).await;
    }

    pub(super) fn report(&self, add: impl FnOnce(&mut UploadResults)) {
        self.activity.send_modify(|activity| add(&mut activity.results));
    }

    /// Releases the claims of all uploads but the latest, and returns the results. The caller must
    /// then list the location again before it deletes anything.
    pub(super) fn take_results(&self) -> UploadResults {
        let mut results = UploadResults::default();
        self.activity.send_modify(|activity| {
            activity.claimed_before.clear();
            results = std::mem::take(&mut activity.results);
        });
        results
    }

    /// Deletes an object unless it is claimed, and returns whether it did.
    pub(super) async fn delete(&self, storage: &Storage, key: &str) -> Result<bool, StorageError> {
        let is_free = self.activity.send_if_modified(|activity| {
            let is_free = !activity.claimed.contains(key) && !activity.claimed_before.contains(key);
            activity.deleting = is_free.then(|| key.to_owned());
            is_free
        });
        if is_free {
            let deleted = storage.delete(key).await;
            self.activity.send_modify(|activity| activity.deleting = None);
            deleted?;
            self.set_damaged(key, false);
        }
        Ok(is_free)
    }

    pub(super) fn is_damaged(&self, key: &str) -> bool {
        self.activity.borrow().damaged.contains(key)
    }

    /// An upload does not reuse a damaged file, but writes it again.
    pub(super) fn set_damaged(&self, key: &str, is_damaged: bool) {
        self.activity.send_modify(|Activity { damaged, .. }| {
            if is_damaged {
                damaged.insert(key.to_owned());
            } else {
                damaged.remove(key);
            }
        });
    }
}
