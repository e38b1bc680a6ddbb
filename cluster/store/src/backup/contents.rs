//! The files of a backup: those of its snapshot, its attachments, and its metadata.

use std::fs::File;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::{BackupInfo, FILE_NAME, damaged};
use crate::error::StoreError;
use crate::snapshot::{MANIFEST_NAME, SnapshotFiles};

pub(super) const ATTACHMENTS_NAME: &str = "attachments.json";

/// A directory of immutable files that is backed up and restored together with the ledger.
#[derive(Debug, Clone)]
pub struct Attachment {
    /// Name of its subdirectory in a backup.
    pub name: String,
    /// The node's directory for the files, which may not exist. Only files and directories whose
    /// names consist of ASCII letters, digits and `._-=` and do not begin with a dot are included.
    pub directory: PathBuf,
}

/// One file of a backup.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupFile {
    /// Path relative to the backup's directory. Only attachments are in subdirectories.
    pub name: String,
    pub size_bytes: u64,
    /// BLAKE3 hash, in hexadecimal.
    pub blake3: String,
}

/// A backup's metadata, checked for consistency.
pub(super) struct Contents {
    pub(super) info: BackupInfo,
    pub(super) snapshot: SnapshotFiles,
    pub(super) attached: Vec<BackupFile>,
    metadata: Vec<BackupFile>,
}

/// Lists every file of a backup, including its metadata. Only the metadata is read.
///
/// # Errors
///
/// Fails if the metadata is corrupt or of a newer version.
pub fn backup_files(path: &Path) -> Result<(BackupInfo, Vec<BackupFile>), StoreError> {
    let contents = Contents::read(path)?;
    let mut files = contents.files();
    files.extend(contents.metadata);
    Ok((contents.info, files))
}

impl BackupFile {
    /// Checks that the file at `path` has this size and hash. Blocks.
    pub fn verify(&self, path: &Path) -> Result<(), StoreError> {
        if Self::read(&self.name, path)? != *self {
            let problem = format!("`{}` does not match the manifest", self.name);
            return Err(damaged(path, problem));
        }
        Ok(())
    }

    pub(super) fn read(name: &str, path: &Path) -> Result<Self, StoreError> {
        let file = File::open(path).map_err(StoreError::file("open", path))?;
        let mut hasher = blake3::Hasher::new();
        hasher.update_reader(file).map_err(StoreError::file("read", path))?;
        Ok(Self {
            name: name.to_owned(),
            size_bytes: hasher.count(),
            blake3: hasher.finalize().to_hex().to_string(),
        })
    }

    pub(super) fn of_snapshot(snapshot: &SnapshotFiles) -> Vec<Self> {
        let files = snapshot.entries().iter().cloned();
        files.map(|it| Self { name: it.name, size_bytes: it.size, blake3: it.blake3 }).collect()
    }
}

impl Contents {
    pub(super) fn read(path: &Path) -> Result<Self, StoreError> {
        let mut contents = Self::check(path)?;
        if contents.info.attachments_blake3.is_some() {
            contents.attached = read_attached(path)?;
        }
        Ok(contents)
    }

    /// Checks the hashes of the metadata, and leaves the list of attachments empty.
    pub(super) fn check(path: &Path) -> Result<Self, StoreError> {
        let info = BackupInfo::read(path)?;
        let snapshot = SnapshotFiles::open(path, info.cluster_id(path)?)?;
        let sealed = |name: &str, blake3: &str| {
            let file = BackupFile::read(name, &path.join(name))?;
            if file.blake3 != blake3 {
                let problem = format!("{name} has changed since the backup was created");
                return Err(damaged(path, problem));
            }
            Ok::<_, StoreError>(file)
        };
        let mut metadata = vec![sealed(MANIFEST_NAME, &info.manifest_blake3)?];
        if let Some(blake3) = &info.attachments_blake3 {
            metadata.push(sealed(ATTACHMENTS_NAME, blake3)?);
        }
        metadata.push(BackupFile::read(FILE_NAME, &path.join(FILE_NAME))?);
        Ok(Self { info, snapshot, attached: Vec::new(), metadata })
    }

    /// Returns all files except the metadata.
    pub(super) fn files(&self) -> Vec<BackupFile> {
        let mut files = BackupFile::of_snapshot(&self.snapshot);
        files.extend(self.attached.iter().cloned());
        files
    }
}

/// Returns whether `name` is a valid segment of an attached file's path.
pub(super) fn is_valid_segment(name: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"._-=".contains(&byte);
    !name.is_empty() && !name.starts_with('.') && name.bytes().all(is_allowed)
}

/// Returns the node's path for the attached file `name`, or `None` if it belongs to no attachment.
pub(super) fn location_of(attachments: &[Attachment], name: &str) -> Option<PathBuf> {
    let (first, rest) = name.split_once('/')?;
    let attachment = attachments.iter().find(|it| it.name == first)?;
    let is_valid = rest.split('/').all(is_valid_segment);
    is_valid.then(|| attachment.directory.join(rest))
}

fn read_attached(path: &Path) -> Result<Vec<BackupFile>, StoreError> {
    let file = path.join(ATTACHMENTS_NAME);
    let bytes = std::fs::read(&file).map_err(StoreError::file("read", &file))?;
    let attached: Vec<BackupFile> = serde_json::from_slice(&bytes)
        .map_err(|error| damaged(path, format!("{ATTACHMENTS_NAME}: {error}")))?;
    let mut names = attached.iter().map(|file| file.name.as_str());
    if let Some(name) = names.find(|name| !name.split('/').all(is_valid_segment)) {
        return Err(damaged(path, format!("invalid attachment name `{name}`")));
    }
    Ok(attached)
}
