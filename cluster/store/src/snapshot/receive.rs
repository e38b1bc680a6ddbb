//! Receives a snapshot from another node.
//!
//! The snapshot is written to its own directory and fully verified before it is passed on for
//! installation. Until then, this node's state is unaffected.

use std::fs::File;
use std::io::Write;
use std::path::{Path, PathBuf};

use raftpool_base::error::chain;

use super::files::SnapshotFiles;
use super::manifest::Manifest;
use super::meta_of;
use crate::error::StoreError;
use crate::files;
use crate::scrub::verify_checkpoint;

/// Receives a snapshot's files sequentially. They are removed when the receiver, or the resulting
/// [`SnapshotFiles`], is dropped.
#[derive(Debug)]
pub struct SnapshotReceiver {
    directory: StagedDirectory,
    manifest: Manifest,
    cluster_id: [u8; 16],
    /// Names and sizes of the files in the manifest.
    announced: Vec<(String, u64)>,
    /// Index of the current or next file.
    position: usize,
    offset: u64,
    file: Option<File>,
}

impl SnapshotReceiver {
    pub(super) fn begin(
        path: PathBuf,
        manifest: &[u8],
        cluster_id: [u8; 16],
    ) -> Result<Self, StoreError> {
        let manifest = Manifest::parse(&path, manifest)?;
        manifest.check_cluster(&path, cluster_id)?;
        files::remove_directory(&path)?;
        files::create_directory(&path)?;
        let announced = manifest.files().map(|(name, size)| (name.to_owned(), size));
        Ok(Self {
            announced: announced.collect(),
            directory: StagedDirectory(path),
            manifest,
            cluster_id,
            position: 0,
            offset: 0,
            file: None,
        })
    }

    /// Writes the next bytes of the file at `position` in the manifest. An empty file takes one
    /// call with no bytes.
    ///
    /// # Errors
    ///
    /// Fails if the bytes are out of order, exceed the announced size, or cannot be written.
    pub fn write(&mut self, position: usize, offset: u64, data: &[u8]) -> Result<(), StoreError> {
        let path = self.directory.path();
        if (position, offset) != (self.position, self.offset) {
            let problem = format!(
                "received file {position} at byte {offset}, expected file {} at byte {}",
                self.position, self.offset
            );
            return Err(StoreError::snapshot(path, problem));
        }
        let Some((name, size)) = self.announced.get(position) else {
            let problem = format!("file {position} does not exist");
            return Err(StoreError::snapshot(path, problem));
        };
        let end = offset.saturating_add(data.len() as u64);
        if end > *size {
            let problem = format!("`{name}` is larger than announced");
            return Err(StoreError::snapshot(path, problem));
        }
        let path = path.join(name);
        let file = match &mut self.file {
            Some(file) => file,
            closed => closed.insert(files::create(&path)?),
        };
        file.write_all(data).map_err(StoreError::file("write", &path))?;
        self.offset = end;
        if end == *size {
            file.sync_all().map_err(StoreError::file("sync", &path))?;
            (self.position, self.offset, self.file) = (position + 1, 0, None);
        }
        Ok(())
    }

    /// Verifies that all files have arrived and match the manifest.
    pub fn finish(self) -> Result<SnapshotFiles, StoreError> {
        let path = self.directory.path();
        if self.position != self.announced.len() {
            let problem =
                format!("received only {} of {} files", self.position, self.announced.len());
            return Err(StoreError::snapshot(path, problem));
        }
        self.manifest.check_cluster(path, self.cluster_id)?;
        self.manifest.write(path)?;
        self.manifest.verify(path)?;
        // Releases up to 0.4.0 hash their tables without verifying them.
        verify_checkpoint(path)?;
        let meta = self.manifest.meta(path)?;
        if meta_of(path)? != meta {
            return Err(StoreError::snapshot(path, "content does not match its metadata"));
        }
        Ok(SnapshotFiles::staged(self.directory, self.manifest, meta))
    }
}

/// A directory that is removed on drop.
#[derive(Debug)]
pub(super) struct StagedDirectory(PathBuf);

impl StagedDirectory {
    pub(super) fn path(&self) -> &Path {
        &self.0
    }
}

impl Drop for StagedDirectory {
    fn drop(&mut self) {
        if let Err(error) = files::remove_directory(&self.0) {
            // It is removed at the next start.
            tracing::warn!(error = chain(&error), "cannot remove a received snapshot from disk");
        }
    }
}
