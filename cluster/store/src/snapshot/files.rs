//! One snapshot on disk.

use std::path::{Path, PathBuf};

use super::manifest::{FileEntry, Manifest};
use super::receive::StagedDirectory;
use crate::error::{StoreError, is_damage};
use crate::files;
use crate::scrub::verify_checkpoint;
use crate::types::SnapshotMeta;

/// A snapshot's directory, which is kept as long as this value exists.
#[derive(Debug)]
pub struct SnapshotFiles {
    path: PathBuf,
    manifest: Manifest,
    meta: SnapshotMeta,
    /// Removes a received snapshot's staging directory on drop.
    staged: Option<StagedDirectory>,
}

impl SnapshotFiles {
    /// Opens a snapshot directory. The data files are not verified until the snapshot is installed.
    ///
    /// # Errors
    ///
    /// Fails if the manifest is missing, corrupt, or from another cluster.
    pub fn open(path: &Path, cluster_id: [u8; 16]) -> Result<Self, StoreError> {
        let manifest = Manifest::read(path)?;
        manifest.check_cluster(path, cluster_id)?;
        let meta = manifest.meta(path)?;
        Ok(Self { path: path.into(), manifest, meta, staged: None })
    }

    /// Wraps a received snapshot and takes ownership of its staging directory.
    pub(super) fn staged(
        directory: StagedDirectory,
        manifest: Manifest,
        meta: SnapshotMeta,
    ) -> Self {
        Self { path: directory.path().into(), manifest, meta, staged: Some(directory) }
    }

    /// Returns a snapshot without files, which openraft needs to start a node that has no state.
    pub(crate) fn placeholder(meta: SnapshotMeta) -> Self {
        Self { path: PathBuf::new(), manifest: Manifest::default(), meta, staged: None }
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    pub fn meta(&self) -> &SnapshotMeta {
        &self.meta
    }

    /// Returns the total size of the files.
    pub fn size_bytes(&self) -> u64 {
        self.manifest.size_bytes()
    }

    /// Returns the manifest as sent to peers. Never fails for a manifest that this node read or
    /// created.
    pub fn manifest_bytes(&self) -> Result<Vec<u8>, StoreError> {
        self.manifest.render(&self.path)
    }

    /// Returns the path and size in bytes of each file, in manifest order.
    pub fn files(&self) -> Vec<(PathBuf, u64)> {
        self.manifest.files().map(|(name, size)| (self.path.join(name), size)).collect()
    }

    /// Returns the name, size and hash of each file, in manifest order.
    pub(crate) fn entries(&self) -> &[FileEntry] {
        self.manifest.entries()
    }

    /// Writes the manifest into a directory that holds a copy of the files.
    pub(crate) fn write_manifest(&self, directory: &Path) -> Result<(), StoreError> {
        self.manifest.write(directory)
    }

    pub(super) fn manifest(&self) -> &Manifest {
        &self.manifest
    }

    /// Reads every file and compares it with the manifest, unless its receiver has just done so.
    pub(crate) fn verify(&self, cluster_id: [u8; 16]) -> Result<(), StoreError> {
        self.manifest.check_cluster(&self.path, cluster_id)?;
        if self.staged.is_some() { Ok(()) } else { self.manifest.verify(&self.path) }
    }

    /// Reads every file, and returns the names of those that are missing, unreadable or changed.
    pub(crate) fn damaged_files(&self) -> Result<Vec<&str>, StoreError> {
        self.manifest.damaged_files(&self.path)
    }

    /// Returns whether every file matches its hash and every block its checksum.
    pub(crate) fn is_intact(&self) -> Result<bool, StoreError> {
        if !self.damaged_files()?.is_empty() {
            return Ok(false);
        }
        match verify_checkpoint(&self.path) {
            Err(error) if is_damage(&error) => Ok(false),
            verified => verified.map(|()| true),
        }
    }

    /// Places the database files in `directory`. Immutable files are hard-linked. The others are
    /// copied and synced, because a database opened there continues to write to them.
    pub(crate) fn fill(&self, directory: &Path) -> Result<(), StoreError> {
        for name in self.manifest.names() {
            let (from, to) = (self.path.join(name), directory.join(name));
            if name.ends_with(".sst") {
                files::link_or_copy(&from, &to)?
            } else {
                files::copy(&from, &to)?
            }
        }
        Ok(())
    }
}
