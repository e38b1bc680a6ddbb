//! Notices a manifest that has lost some of the records with which it was created.
//!
//! RocksDB syncs those records before it uses the manifest, so no crash can lose them. They describe a
//! recovery one column family at a time, and RocksDB accepts any prefix: a log without its vote, or a
//! ledger without its position. Only the last of them has a next file number above the manifest's own;
//! see `ProcessManifestWrites` in RocksDB's `db/version_set.cc`.

use std::fs;
use std::path::Path;

use crate::error::StoreError;
use crate::write_ahead::records;

/// The tags of a record's first fields, in their order; see RocksDB's `db/version_edit.cc`.
mod tag {
    pub(super) const DATABASE_ID: usize = 8193;
    pub(super) const COMPARATOR: usize = 1;
    pub(super) const LOG_NUMBER: usize = 2;
    pub(super) const PREVIOUS_LOG_NUMBER: usize = 9;
    pub(super) const NEXT_FILE_NUMBER: usize = 3;
}

/// Checks the current manifest of a stopped database that is known to open.
pub(crate) fn check(database: &Path) -> Result<(), StoreError> {
    let pointer = database.join("CURRENT");
    let name = fs::read_to_string(&pointer).map_err(StoreError::file("read", pointer))?;
    let name = name.trim_end();
    let number = name.strip_prefix("MANIFEST-").and_then(|digits| digits.parse().ok());
    let path = database.join(name);
    let bytes = fs::read(&path).map_err(StoreError::file("read", &path))?;
    if records(&bytes).any(|record| next_file_number(&record) > number) {
        return Ok(());
    }
    Err(StoreError::damaged("database", format!("{} has lost its end", path.display())))
}

fn next_file_number(mut record: &[u8]) -> Option<usize> {
    loop {
        // RocksDB encodes integers as Protocol Buffers do.
        let tag = prost::decode_length_delimiter(&mut record).ok()?;
        let value = prost::decode_length_delimiter(&mut record).ok()?;
        match tag {
            tag::DATABASE_ID | tag::COMPARATOR => record = record.get(value..)?,
            tag::LOG_NUMBER | tag::PREVIOUS_LOG_NUMBER => {}
            tag::NEXT_FILE_NUMBER => return Some(value),
            _ => return None,
        }
    }
}

#[cfg(test)]
mod tests {
    use raftpool_testkit::{Random, seed};
    use rocksdb::checkpoint::Checkpoint;
    use rocksdb::{DB, Options};

    use super::*;
    use crate::database::quiet_options;

    #[test]
    fn manifests_that_rocksdb_writes_are_complete() {
        let mut random = Random::new(seed(1));
        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("database");
        let mut options = quiet_options();
        options.create_if_missing(true);
        options.set_atomic_flush(true);
        // Every change then starts a new manifest, as happens in a node that runs for long.
        let rolling = "max_manifest_file_size=1;max_manifest_space_amp_pct=0";
        let rolling = options.get_options_from_string(rolling).unwrap();
        for round in 0..30 {
            let options = random.pick(&[&options, &rolling]);
            let families = DB::list_cf(options, &path).unwrap_or_default();
            let mut db = DB::open_cf(options, &path, families).unwrap();
            // A manifest names the keys at the ends of each table, so its records span blocks.
            db.put(vec![round; random.below(40_000) as usize], "value").unwrap();
            match round % 5 {
                0 => {}
                1 => db.flush().unwrap(),
                2 => db.compact_range(None::<&[u8]>, None::<&[u8]>),
                3 => db.create_cf(round.to_string(), &Options::default()).unwrap(),
                _ => {
                    let copy = root.path().join(round.to_string());
                    Checkpoint::new(&db).unwrap().create_checkpoint(&copy).unwrap();
                    check(&copy).unwrap();
                }
            }
            drop(db);
            check(&path).unwrap();
        }
    }

    #[test]
    fn number_is_found_after_any_fields_and_never_in_a_partial_record() {
        let record = b"\x81\x40\x02id\x01\x03\x03\x03\x03\x02\x05\x09\x00\x03\xac\x02";
        assert_eq!(next_file_number(record), Some(300));
        for length in 0..record.len() {
            assert_eq!(next_file_number(&record[..length]), None);
        }
    }
}
