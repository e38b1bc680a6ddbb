//! Distinguishes log writes that were lost from writes that were never synced (guarantee P1).
//!
//! To RocksDB, a deleted or shortened write-ahead file looks like one that was never written. The file
//! `raft/SYNCED` therefore holds RocksDB's sequence number as of the latest `fsync`. It is written
//! after that `fsync` and is not synced itself, so it is never too high. It is too low only after a
//! power failure, or after an older release has used the directory.

use std::fs::{self, File};
use std::io::ErrorKind;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use crate::error::StoreError;
use crate::files;

const FILE: &str = "SYNCED";

/// The open file with the sequence number.
pub(crate) struct SyncedMark(File);

impl SyncedMark {
    /// Returns the stored number, or `None` if the file is missing or torn.
    pub(crate) fn read(database: &Path) -> Result<Option<u64>, StoreError> {
        let path = database.join(FILE);
        let bytes = match fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            read => read.map_err(StoreError::file("read", path))?,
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

/// Zeros at the end of a write-ahead file, which remain if its size reached the disk before its data.
///
/// RocksDB reports the record in which they begin as corrupt. Without them that record is merely
/// incomplete, while damage to any other record is still reported.
pub(crate) struct ZeroTail {
    path: PathBuf,
    start: u64,
    end: u64,
}

impl ZeroTail {
    /// Inspects the newest write-ahead file that has data. Finds nothing without a [`SyncedMark`],
    /// which is needed to tell whether the record was acknowledged.
    pub(crate) fn find(database: &Path) -> Result<Option<Self>, StoreError> {
        if SyncedMark::read(database)?.is_none() {
            return Ok(None);
        }
        let mut names = files::names(database)?;
        names.retain(|name| name.ends_with(".log"));
        // The numbers outgrow their padding.
        names.sort_by_key(String::len);
        for path in names.iter().rev().map(|name| database.join(name)) {
            let bytes = fs::read(&path).map_err(StoreError::file("read", &path))?;
            if let Some(last) = bytes.iter().rposition(|byte| *byte != 0) {
                let tail = Self { path, start: last as u64 + 1, end: bytes.len() as u64 };
                return Ok((tail.start < tail.end).then_some(tail));
            }
        }
        Ok(None)
    }

    /// Removes the zeros, and puts them back if `open` still fails.
    pub(crate) fn open_without<T>(
        &self,
        open: impl FnOnce() -> Result<T, StoreError>,
    ) -> Result<T, StoreError> {
        let resize = |length| {
            let file = File::options().write(true).open(&self.path);
            file.and_then(|file| file.set_len(length))
                .map_err(StoreError::file("resize", &self.path))
        };
        resize(self.start)?;
        let opened = open();
        match &opened {
            Ok(_) => tracing::warn!("the log's last record was incomplete and has been discarded"),
            Err(_) => resize(self.end)?,
        }
        opened
    }
}
