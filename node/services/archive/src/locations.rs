//! Where the remote copies of archive files are.
//!
//! The archive is stored once, encrypted, under the blinded forms of the names that the ledger records.
//! Those end in a part of the file's hash, so nodes and pools that share a location need no locks.
//! The unencrypted copies of releases up to 0.11.0 are still read, because the ledger has their hashes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use raftpool_object_storage::{Storage, StorageError, Vault};

use crate::error::ArchiverError;

/// The archive's place in an encrypted folder, and in the unencrypted location of the backups.
const ARCHIVE_PREFIX: &str = "archive";
/// Backups of releases up to 0.9 have their own copy of each archive file, as `files/OWNER/HASH`.
const BACKUP_FILES_PREFIX: &str = "files";

/// Opens the remote location of the backups, and may block. It is called for each use, so that a
/// missing or rotated secret needs no restart.
pub type OpenBackups = Arc<dyn Fn() -> Result<Option<Vault>, StorageError> + Send + Sync>;

/// A node's remote locations.
#[derive(Debug, Clone)]
pub struct Locations {
    /// The archive's own location.
    pub archive: Option<Vault>,
    /// The location of the backups.
    pub backups: Option<Vault>,
}

/// The objects that may be copies of archive files.
#[derive(Default)]
pub struct RemoteCopies {
    /// Storages and keys by blinded name, file name or hash, in order of preference.
    objects: BTreeMap<String, Vec<(Storage, String)>>,
    folders: Vec<Storage>,
    failure: Option<String>,
}

impl Locations {
    /// Returns the storage that receives the archive: in its own location, or else in the backups'.
    pub async fn target(&self) -> Result<Option<Storage>, StorageError> {
        match self.archive.as_ref().or(self.backups.as_ref()) {
            Some(vault) => Ok(Some(vault.folders_to_write().await?.0.below(ARCHIVE_PREFIX))),
            None => Ok(None),
        }
    }

    /// Lists the size of each of the files with these `names` that the target has.
    pub async fn list_target(&self, names: &[&str]) -> Result<BTreeMap<String, u64>, StorageError> {
        let Some(target) = self.target().await? else {
            return Ok(BTreeMap::new());
        };
        let objects = target.list("").await?;
        let sizes = BTreeMap::from_iter(objects.into_iter().map(|it| (it.key, it.size_bytes)));
        let sized = |name: &&str| Some(((*name).to_owned(), *sizes.get(&target.blind(name))?));
        Ok(names.iter().filter_map(sized).collect())
    }

    /// Lists every copy of the files of the coins of these file `names`, as far as that is possible.
    pub async fn list_copies(&self, names: &[&str]) -> RemoteCopies {
        let mut copies = RemoteCopies::default();
        if let Some(archive) = &self.archive {
            copies.add_location(archive, archive.plain(), names).await;
        }
        if let Some(backups) = &self.backups {
            copies.add_location(backups, &backups.plain().below(ARCHIVE_PREFIX), names).await;
            copies.add(backups.plain(), BACKUP_FILES_PREFIX, last_segment).await;
        }
        copies
    }
}

impl RemoteCopies {
    /// Returns the storage and the key of each copy of a file. `blake3` is its hash in hexadecimal.
    pub fn of(&self, name: &str, blake3: &str) -> Vec<&(Storage, String)> {
        let mut keys = Vec::from_iter(self.folders.iter().map(|folder| folder.blind(name)));
        keys.extend([name, blake3].map(str::to_owned));
        keys.iter().filter_map(|key| self.objects.get(key)).flatten().collect()
    }

    /// Returns why a location could not be listed, in which case there may be more copies.
    pub fn failure(&self) -> Option<&str> {
        self.failure.as_deref()
    }

    /// `plain` is where the location has its unencrypted archive.
    async fn add_location(&mut self, vault: &Vault, plain: &Storage, names: &[&str]) {
        match vault.folders().await {
            Ok(folders) => {
                for folder in folders {
                    self.add(&folder, ARCHIVE_PREFIX, last_segment).await;
                    self.folders.push(folder);
                }
            }
            Err(error) => self.failure = Some(ArchiverError::from(error).describe()),
        }
        for coin in coins_of(names) {
            self.add(plain, coin, |key| key).await;
        }
    }

    async fn add(&mut self, storage: &Storage, prefix: &str, identify: fn(&str) -> &str) {
        match storage.list(prefix).await {
            Ok(objects) => {
                for object in objects {
                    let copies = self.objects.entry(identify(&object.key).to_owned()).or_default();
                    copies.push((storage.clone(), object.key));
                }
            }
            Err(error) => self.failure = Some(ArchiverError::from(error).describe()),
        }
    }
}

/// Reads an object, and returns whether `blake3` is its hash in hexadecimal.
pub async fn has_hash(storage: &Storage, key: &str, blake3: &str) -> Result<bool, StorageError> {
    let mut hasher = blake3::Hasher::new();
    let add = |bytes: &[u8]| {
        hasher.update(bytes);
    };
    let read = storage.read(key, add).await;
    match read {
        Ok(()) => Ok(hasher.finalize().to_hex().as_str() == blake3),
        Err(StorageError::Damaged { .. }) => Ok(false),
        Err(error) => Err(error),
    }
}

fn coins_of<'a>(names: &[&'a str]) -> BTreeSet<&'a str> {
    names.iter().filter_map(|name| Some(name.split_once('/')?.0)).collect()
}

fn last_segment(key: &str) -> &str {
    key.rsplit_once('/').map_or(key, |(_, last)| last)
}
