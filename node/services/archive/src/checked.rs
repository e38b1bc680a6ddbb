//! Verifies every read of an archive file.
//!
//! The ledger's hash covers a whole file, and its pages have no checksums. While a file is hashed, the
//! checksum of each block is therefore kept in memory.

use std::fs::File;
use std::io::{self, Cursor, Read};
use std::os::unix::fs::FileExt;
use std::sync::Arc;

use bytes::Bytes;
use parquet::errors::{ParquetError, Result};
use parquet::file::reader::{ChunkReader, Length};

/// The checksums take 32 KiB of memory per GiB of files.
const BLOCK_BYTES: u64 = 128 << 10;

/// A file's hash, and the checksums of the same bytes.
#[derive(Clone, Default)]
pub(crate) struct Digest {
    pub(crate) hash: [u8; 32],
    size_bytes: u64,
    blocks: Arc<[u32]>,
}

impl Digest {
    pub(crate) fn of(file: &File) -> io::Result<Self> {
        let mut hasher = blake3::Hasher::new();
        let mut blocks = Vec::new();
        let mut block = Vec::new();
        while file.take(BLOCK_BYTES).read_to_end(&mut block)? > 0 {
            hasher.update(&block);
            blocks.push(crc32c::crc32c(&block));
            block.clear();
        }
        Ok(Self {
            hash: hasher.finalize().into(),
            size_bytes: hasher.count(),
            blocks: blocks.into(),
        })
    }
}

/// A file whose reads fail if they differ from its digest.
pub(crate) struct CheckedFile {
    pub(crate) file: File,
    pub(crate) digest: Digest,
}

impl Length for CheckedFile {
    fn len(&self) -> u64 {
        self.digest.size_bytes
    }
}

impl ChunkReader for CheckedFile {
    type T = Cursor<Bytes>;

    /// Only the footer is read this way.
    fn get_read(&self, start: u64) -> Result<Self::T> {
        let length = usize::try_from(self.len().saturating_sub(start))?;
        self.get_bytes(start, length).map(Cursor::new)
    }

    fn get_bytes(&self, start: u64, length: usize) -> Result<Bytes> {
        let end = start.saturating_add(length as u64);
        if end > self.len() {
            return Err(ParquetError::EOF(format!("byte {end} is beyond the end of the file")));
        }
        let first_block = start / BLOCK_BYTES;
        let from = first_block * BLOCK_BYTES;
        let to = end.next_multiple_of(BLOCK_BYTES).min(self.len());
        let mut bytes = vec![0; usize::try_from(to - from)?];
        self.file.read_exact_at(&mut bytes, from)?;
        let checksums = &self.digest.blocks[usize::try_from(first_block)?..];
        let mut blocks = bytes.chunks(usize::try_from(BLOCK_BYTES)?).zip(checksums);
        if blocks.any(|(block, checksum)| crc32c::crc32c(block) != *checksum) {
            return Err(ParquetError::General("the file has changed since it was hashed".into()));
        }
        let skipped = usize::try_from(start - from)?;
        Ok(Bytes::from(bytes).slice(skipped..skipped + length))
    }
}
