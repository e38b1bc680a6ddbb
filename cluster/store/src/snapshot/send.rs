//! Reads a snapshot for another node, and verifies what it reads.

use std::fs::File;
use std::io::ErrorKind;
use std::os::unix::fs::FileExt;
use std::sync::Arc;

use super::{HeldFiles, SnapshotFiles};
use crate::device;
use crate::error::StoreError;

/// Reads the parts of a snapshot's files that the receiver lacks, in order.
pub struct SnapshotSender {
    files: Arc<SnapshotFiles>,
    held: HeldFiles,
    /// Index of the current or next file.
    position: usize,
    /// `None` before a file's first chunk.
    offset: Option<u64>,
    hasher: blake3::Hasher,
}

/// A part of the file at `position` in the manifest. An empty file has one chunk.
pub struct SnapshotChunk {
    pub position: usize,
    pub offset: u64,
    pub data: Vec<u8>,
}

impl SnapshotSender {
    pub fn new(files: Arc<SnapshotFiles>, held: HeldFiles) -> Self {
        Self { files, held, position: 0, offset: None, hasher: blake3::Hasher::new() }
    }

    /// Returns the next chunk, or `None` after the last one. Blocks.
    ///
    /// # Errors
    ///
    /// Returns [`StoreError::Damaged`] if a file is missing, unreadable or changed.
    pub fn next_chunk(&mut self, bytes_max: u64) -> Result<Option<SnapshotChunk>, StoreError> {
        let mut files = self.files.entries().iter().enumerate().skip(self.position);
        let lacking = files.find(|(_, file)| self.held.get(&file.blake3) != Some(&file.size));
        let Some((position, file)) = lacking else {
            return Ok(None);
        };
        let held = self.held.get(&file.blake3).copied().filter(|bytes| *bytes < file.size);
        let offset = self.offset.or(held).unwrap_or(0);
        let end = file.size.min(offset + bytes_max);
        let path = self.files.path().join(&file.name);
        let damaged =
            |problem| StoreError::damaged("file", format!("{} {problem}", path.display()));
        let mut data = vec![0; usize::try_from(end - offset).unwrap_or_default()];
        let read = || match File::open(&path)?.read_exact_at(&mut data, offset) {
            Err(error) if error.kind() == ErrorKind::UnexpectedEof => Ok(false),
            read => read.map(|()| true),
        };
        if device::read_persistently(&path, read)? != Some(true) {
            return Err(damaged("is missing or too short"));
        }
        self.hasher.update(&data);
        (self.position, self.offset) = (position, Some(end));
        if end == file.size {
            // Only the receiver can verify a file that was resumed.
            if self.hasher.count() == end && self.hasher.finalize().to_string() != file.blake3 {
                return Err(damaged("has changed"));
            }
            self.hasher.reset();
            (self.position, self.offset) = (position + 1, None);
        }
        Ok(Some(SnapshotChunk { position, offset, data }))
    }
}
