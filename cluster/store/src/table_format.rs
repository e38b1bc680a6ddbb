//! Pins the format of RocksDB's tables, and tells a newer format from damage.
//!
//! The previous release reads these tables after a rollback and in snapshots, so a RocksDB update must
//! not change them. RocksDB reports a format that it does not know as corruption.

use std::fs::File;
use std::os::unix::fs::FileExt;
use std::path::Path;

use rocksdb::{BlockBasedOptions, Cache, ChecksumType};

use crate::error::StoreError;
use crate::files;

/// May change only once a command version is finalized, because no rollback follows that.
const VERSION: u8 = 7;
/// Ends a table and follows its version; see RocksDB's `table/format.cc`.
const MAGIC: u64 = 0x88e2_41b7_85f4_cff7;

/// Returns the options that all tables share.
pub(crate) fn options(cache_bytes: usize) -> BlockBasedOptions {
    let mut table = BlockBasedOptions::default();
    table.set_format_version(VERSION.into());
    table.set_checksum_type(ChecksumType::XXH3);
    table.set_block_cache(&Cache::new_lru_cache(cache_bytes));
    table
}

/// Fails if a table of the database has a newer format. Unreadable files are left to other checks.
pub(crate) fn check(database: &Path) -> Result<(), StoreError> {
    let names = files::names(database).unwrap_or_default();
    for path in names.iter().filter(|name| name.ends_with(".sst")).map(|name| database.join(name)) {
        if let Some(version) = version_of(&path).filter(|version| is_newer(*version)) {
            let what = format!("table {} (format {version})", path.display());
            return Err(StoreError::TooNew { what });
        }
    }
    Ok(())
}

/// A flipped bit is the likelier explanation for a version that differs from ours in only one.
fn is_newer(version: u8) -> bool {
    version > VERSION && (version ^ VERSION).count_ones() > 1
}

fn version_of(table: &Path) -> Option<u8> {
    let file = File::open(table).ok()?;
    let mut end = [0; 12];
    file.read_exact_at(&mut end, file.metadata().ok()?.len().checked_sub(12)?).ok()?;
    let (version, magic) = end.split_first_chunk()?;
    u8::try_from(u32::from_le_bytes(*version)).ok().filter(|_| magic == MAGIC.to_le_bytes())
}
