//! Distinguishes log writes that were lost from writes that were never synced (guarantee P1).
//!
//! To RocksDB, a deleted or shortened write-ahead file looks like one that was never written. The file
//! `raft/SYNCED` therefore holds RocksDB's sequence number as of the latest `fsync`. It is written
//! after that `fsync` and is not synced itself, so it is never too high. It is too low only after a
//! power failure, or after an older release has used the directory.

use std::fs::File;
use std::os::unix::fs::FileExt;
use std::path::Path;

use crate::error::StoreError;
use crate::{device, files};

const FILE: &str = "SYNCED";

/// The open file with the sequence number.
pub(crate) struct SyncedMark(File);

impl SyncedMark {
    /// Returns the stored number, or `None` if the file is missing, torn or unreadable.
    pub(crate) fn read(database: &Path) -> Result<Option<u64>, StoreError> {
        let bytes = match device::read(&database.join(FILE)) {
            Err(StoreError::Damaged { .. }) => return Ok(None),
            read => read?.unwrap_or_default(),
        };
        let sequence = bytes.first_chunk().copied().map(u64::from_be_bytes);
        Ok(sequence.filter(|sequence| bytes.starts_with(&encode(*sequence))))
    }

    /// Opens the file, and creates it unless it is valid.
    pub(crate) fn open(database: &Path) -> Result<Self, StoreError> {
        if Self::read(database)?.is_none() {
            Self::reset(database)?;
        }
        let path = database.join(FILE);
        File::options().write(true).open(&path).map(Self).map_err(StoreError::file("open", path))
    }

    /// Accepts whatever the log still has.
    pub(crate) fn reset(database: &Path) -> Result<(), StoreError> {
        files::write_atomically(&database.join(FILE), &encode(0))
    }

    pub(crate) fn record(&self, sequence: u64) -> Result<(), StoreError> {
        self.0.write_all_at(&encode(sequence), 0).map_err(StoreError::write("the synced position"))
    }
}

fn encode(sequence: u64) -> Vec<u8> {
    let bytes = sequence.to_be_bytes();
    [&bytes[..], &crc32c::crc32c(&bytes).to_be_bytes()].concat()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn number_with_any_changed_byte_is_not_trusted() {
        let directory = tempfile::tempdir().unwrap();
        let database = directory.path();
        SyncedMark::open(database).unwrap().record(7).unwrap();
        assert_eq!(SyncedMark::read(database).unwrap(), Some(7));
        let intact = std::fs::read(database.join(FILE)).unwrap();
        for position in 0..intact.len() {
            let mut torn = intact.clone();
            torn[position] ^= 1;
            std::fs::write(database.join(FILE), torn).unwrap();
            assert_eq!(SyncedMark::read(database).unwrap(), None, "{position}");
        }
    }
}
