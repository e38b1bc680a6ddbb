//! The snapshot manifest, stored as JSON next to the snapshot's files.

use std::fs::{self, File};
use std::io::ErrorKind;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use hex::FromHex;
use raftpool_base::durable;
use serde::{Deserialize, Serialize};

use super::SnapshotFiles;
use crate::device;
use crate::error::StoreError;
use crate::files::{self, is_database_file};
use crate::header::{self, FORMAT_VERSION, Identity};
use crate::record;
use crate::scrub::verify_tables;
use crate::types::SnapshotMeta;

pub(crate) const FILE_NAME: &str = "snapshot.json";

/// Lists a snapshot's files with their sizes and hashes, and the log position that they cover.
///
/// Unknown fields are ignored, so a field that a reader must understand needs a new `format`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Manifest {
    /// On-disk version of the files.
    format: u32,
    /// Cluster ID, in hexadecimal.
    cluster: String,
    /// ID of the node that created the snapshot.
    node: u64,
    /// Last log position covered, as a checksummed record in hexadecimal.
    last_log_id: String,
    /// Membership at that position, as a checksummed record in hexadecimal.
    membership: String,
    files: Vec<FileEntry>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct FileEntry {
    pub(crate) name: String,
    pub(crate) size: u64,
    pub(crate) blake3: String,
}

impl FileEntry {
    /// Returns [`StoreError::Damaged`] unless the device has this content at `path`.
    pub(crate) fn verify(&self, path: &Path) -> Result<(), StoreError> {
        let problem = match device::digest(path)? {
            Some((size, blake3)) if size == self.size && blake3 == self.blake3 => return Ok(()),
            Some(_) => "has changed",
            None => "is missing",
        };
        Err(StoreError::damaged("file", format!("{} {problem}", path.display())))
    }
}

impl Manifest {
    /// Creates the manifest of the checkpoint in `directory`, and verifies and syncs its files.
    /// Tables that it shares with the `previous` snapshot are not read again.
    pub(super) fn of(
        directory: &Path,
        identity: Identity,
        meta: &SnapshotMeta,
        previous: Option<&SnapshotFiles>,
    ) -> Result<Self, StoreError> {
        let mut entries = Vec::new();
        let mut new_tables = Vec::new();
        for name in files::names(directory)? {
            let path = directory.join(&name);
            if !is_database_file(&name) {
                fs::remove_file(&path).map_err(StoreError::file("remove", &path))?;
                continue;
            }
            if let Some(entry) = previous.and_then(|it| shared_table(it, &name, &path)) {
                entries.push(entry.clone());
                continue;
            }
            let (size, blake3) = cached_digest(&path)?;
            durable::sync(&path)?;
            if name.ends_with(".sst") {
                new_tables.push(name.clone());
            }
            entries.push(FileEntry { name, size, blake3 });
        }
        // Verify after hashing, so that no hash certifies damage that occurred in between.
        verify_tables(directory, &new_tables)?;
        let last_log_id = meta.last_log_id.as_ref().map(record::encode_log_id);
        Ok(Self {
            format: FORMAT_VERSION,
            cluster: hex::encode(identity.cluster_id),
            node: identity.node_id,
            last_log_id: hex::encode(last_log_id.unwrap_or_default()),
            membership: hex::encode(record::encode_membership(&meta.last_membership)),
            files: entries,
        })
    }

    pub(super) fn read(directory: &Path) -> Result<Self, StoreError> {
        let path = directory.join(FILE_NAME);
        let bytes = fs::read(&path).map_err(StoreError::file("read", &path))?;
        Self::parse(directory, &bytes)
    }

    /// Parses the manifest of the snapshot in `directory`.
    pub(crate) fn parse(directory: &Path, bytes: &[u8]) -> Result<Self, StoreError> {
        let manifest: Self = serde_json::from_slice(bytes)
            .map_err(|error| StoreError::snapshot(directory, format!("manifest: {error}")))?;
        header::check_version(directory, manifest.format)?;
        if let Some(name) = manifest.names().find(|name| !is_database_file(name)) {
            let problem = format!("`{name}` is not a database file");
            return Err(StoreError::snapshot(directory, problem));
        }
        Ok(manifest)
    }

    pub(super) fn write(&self, directory: &Path) -> Result<(), StoreError> {
        files::write_atomically(&directory.join(FILE_NAME), &self.render(directory)?)
    }

    pub(super) fn render(&self, directory: &Path) -> Result<Vec<u8>, StoreError> {
        serde_json::to_vec_pretty(self)
            .map_err(|error| StoreError::snapshot(directory, format!("manifest: {error}")))
    }

    pub(super) fn check_cluster(&self, path: &Path, expected: [u8; 16]) -> Result<(), StoreError> {
        let found = FromHex::from_hex(&self.cluster);
        let found = found
            .map_err(|_| StoreError::snapshot(path, "invalid cluster ID: expected 16 bytes"))?;
        header::check_cluster(path, found, expected)
    }

    pub(crate) fn meta(&self, path: &Path) -> Result<SnapshotMeta, StoreError> {
        let bytes =
            |text: &str| hex::decode(text).map_err(|error| StoreError::snapshot(path, error));
        let last_log_id = match bytes(&self.last_log_id)? {
            empty if empty.is_empty() => None,
            sealed => Some(record::decode_log_id("snapshot position", &sealed)?),
        };
        let last_membership = record::decode_membership(&bytes(&self.membership)?)?;
        Ok(SnapshotMeta { last_log_id, last_membership })
    }

    pub(super) fn verify(&self, directory: &Path) -> Result<(), StoreError> {
        match self.damaged_files(directory)?.first() {
            Some(name) => Err(StoreError::snapshot(
                directory,
                format!("`{name}` does not match the manifest"),
            )),
            None => Ok(()),
        }
    }

    /// Reads every file, and returns the names of those that are missing, unreadable or changed.
    pub(super) fn damaged_files(&self, directory: &Path) -> Result<Vec<&str>, StoreError> {
        let mut damaged = Vec::new();
        for file in &self.files {
            match file.verify(&directory.join(&file.name)) {
                Err(StoreError::Damaged { .. }) => damaged.push(file.name.as_str()),
                verified => verified?,
            }
        }
        Ok(damaged)
    }

    pub(super) fn entries(&self) -> &[FileEntry] {
        &self.files
    }

    pub(super) fn names(&self) -> impl Iterator<Item = &str> {
        self.files.iter().map(|file| file.name.as_str())
    }

    /// Returns the name and size of each file, in order.
    pub(super) fn files(&self) -> impl Iterator<Item = (&str, u64)> {
        self.files.iter().map(|file| (file.name.as_str(), file.size))
    }

    pub(super) fn size_bytes(&self) -> u64 {
        self.files.iter().map(|file| file.size).sum()
    }
}

/// Returns the entry of `snapshot` for the table at `path`, if both are links to one file. The name
/// is not enough, because installing another node's snapshot reuses names.
fn shared_table<'a>(snapshot: &'a SnapshotFiles, name: &str, path: &Path) -> Option<&'a FileEntry> {
    let entry = snapshot.manifest().files.iter().find(|entry| entry.name == name)?;
    let identity = |path: &Path| fs::metadata(path).ok().map(|it| (it.dev(), it.ino(), it.len()));
    let own = identity(path)?;
    let shared = identity(&snapshot.path().join(name))?;
    (name.ends_with(".sst") && own == shared && own.2 == entry.size).then_some(entry)
}

/// Reads through the cache, like the verification of the tables that the hash then stands for.
fn cached_digest(path: &Path) -> Result<(u64, String), StoreError> {
    let digest = device::read_persistently(path, || {
        let mut hasher = blake3::Hasher::new();
        hasher.update_reader(File::open(path)?)?;
        Ok((hasher.count(), hasher.finalize().to_hex().to_string()))
    });
    digest?.ok_or_else(|| StoreError::file("open", path)(ErrorKind::NotFound.into()))
}
