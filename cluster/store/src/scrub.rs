//! Verifies a running node's files, which RocksDB checks only in the blocks that it reads.
//!
//! The state is verified in its newest snapshot, which shares its tables and has their hashes. A pass
//! takes one table at a time, so it keeps no snapshot for long. It goes from the newest table to the
//! oldest, so it ends however many are written meanwhile.

use std::io::Write;
use std::path::Path;
use std::sync::Arc;

use raftpool_base::error::chain;
use rocksdb::{DB, ReadOptions};

use crate::database::{family, peek_checkpoint, verifying_options};
use crate::error::{StoreError, is_damage};
use crate::log::LogStore;
use crate::snapshot::SnapshotFiles;
use crate::state::StateCore;
use crate::{device, files, table_format};

/// Holds the number of the table that an unfinished pass has verified last.
pub(crate) const POSITION_FILE: &str = "scrub-position";

/// A repair reads each block once, but caches them all. The allocator would keep that memory, for
/// every thread that has built a snapshot.
const REPAIR_CACHE_BYTES: usize = 256 << 10;

/// Verifies the log and the state, and reports damage to the [`FailStop`](crate::FailStop).
///
/// Its methods block. They fail if data is damaged or unreadable, or if the store is closed meanwhile.
pub struct Scrub {
    pub(crate) log: LogStore,
    pub(crate) state: Arc<StateCore>,
}

/// The part of a pass that one step has covered.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ScrubStep {
    pub bytes: u64,
    pub pass_bytes: u64,
}

impl Scrub {
    /// Verifies everything at once, including the block checksums.
    pub fn run(self) -> Result<(), StoreError> {
        let Self { log, state } = self;
        reporting(&state, || {
            let proceed = || state.database().map(drop);
            let snapshot = begin_pass(log, &state)?;
            for table in snapshot.entries().iter().filter(|it| table_number(&it.name).is_some()) {
                proceed()?;
                table.verify(&snapshot.path().join(&table.name))?;
            }
            // Releases up to 0.4.0 hash their tables without verifying them.
            scan(&peek_checkpoint(snapshot.path())?, &proceed)
        })
    }

    /// Verifies the next table of the pass in progress, or begins a pass.
    pub fn step(self) -> Result<ScrubStep, StoreError> {
        let Self { log, state } = self;
        let path = state.options.directory.join(POSITION_FILE);
        let position = std::fs::read_to_string(&path).ok().and_then(|text| text.parse().ok());
        reporting(&state, || {
            let snapshot = match position.and(state.snapshots.newest()) {
                Some(newest) => newest,
                None => begin_pass(log, &state)?,
            };
            let tables = snapshot.entries().iter();
            let tables = tables.filter_map(|it| Some((table_number(&it.name)?, it)));
            let pass_bytes = tables.clone().map(|(_, table)| table.size).sum();
            let remaining = tables.filter(|(number, _)| *number < position.unwrap_or(u64::MAX));
            let mut bytes = 0;
            let mut next_position = String::new();
            if let Some((number, table)) = remaining.clone().max_by_key(|(number, _)| *number) {
                table.verify(&snapshot.path().join(&table.name))?;
                bytes = table.size;
                if remaining.count() > 1 {
                    next_position = number.to_string();
                }
            }
            // Not synced, because losing it only repeats some steps.
            let written = files::create(&path)?.write_all(next_position.as_bytes());
            written.map_err(StoreError::file("write", &path))?;
            Ok(ScrubStep { bytes, pass_bytes })
        })
    }
}

/// Runs `verify`, and reports the damage that it finds or that explains its failure.
fn reporting<T>(
    state: &StateCore,
    verify: impl FnOnce() -> Result<T, StoreError>,
) -> Result<T, StoreError> {
    let verified = verify();
    // Once the store is closed, another process may change its files.
    let directory = state.database()?.db().path().to_owned();
    let verified = verified.or_else(|error| {
        if state.fail_stop.is_suspicious(&error) {
            device::verify_database(&directory)?;
        }
        Err(error)
    });
    state.database()?;
    verified.inspect_err(|error| state.fail_stop.observe(error))
}

/// Verifies all but the state's tables, and returns a snapshot that has all of those.
fn begin_pass(log: LogStore, state: &StateCore) -> Result<Arc<SnapshotFiles>, StoreError> {
    let db = log.database().db();
    let proceed = || state.database().map(drop);
    device::verify_database(db.path()).and_then(|()| scan(db, &proceed)).inspect_err(|error| {
        if is_damage(error) {
            state.fail_stop.report_log_damage(&chain(error));
        }
    })?;
    drop(log);
    let snapshot = state.build_snapshot()?;
    let mut others = snapshot.entries().iter().filter(|it| table_number(&it.name).is_none());
    others.try_for_each(|file| file.verify(&snapshot.path().join(&file.name)))?;
    Ok(snapshot)
}

fn table_number(name: &str) -> Option<u64> {
    name.strip_suffix(".sst")?.parse().ok()
}

/// Reads every record of either database, unless `proceed` fails.
pub(crate) fn scan(
    db: &DB,
    proceed: &dyn Fn() -> Result<(), StoreError>,
) -> Result<(), StoreError> {
    for name in [family::LOG, family::LEDGER, family::META] {
        let Some(family) = db.cf_handle(name) else {
            continue;
        };
        let mut options = ReadOptions::default();
        options.fill_cache(false);
        let mut records = db.raw_iterator_cf_opt(family, options);
        records.seek_to_first();
        while records.valid() {
            proceed()?;
            records.next();
        }
        records.status().map_err(StoreError::read(name))?;
    }
    Ok(())
}

pub(crate) fn verify_checkpoint(path: &Path) -> Result<(), StoreError> {
    table_format::check(path)?;
    scan(&peek_checkpoint(path)?, &|| Ok(()))
}

/// Verifies some tables of a checkpoint, at a cost that does not depend on its other tables.
///
/// RocksDB's C API reads individual tables only in its repair, which moves those that it cannot read.
/// It runs on links in a scratch directory. Since it reports no cause, a full scan confirms a failure.
pub(crate) fn verify_tables(checkpoint: &Path, names: &[String]) -> Result<(), StoreError> {
    if names.is_empty() {
        return Ok(());
    }
    let scratch = checkpoint.join("verifying");
    files::create_directory_unsynced(&scratch)?;
    for name in names {
        files::link_or_copy(&checkpoint.join(name), &scratch.join(name))?;
    }
    let is_intact = DB::repair(&verifying_options(REPAIR_CACHE_BYTES), &scratch).is_ok()
        && names.iter().all(|name| scratch.join(name).exists());
    files::remove_directory(&scratch)?;
    if is_intact { Ok(()) } else { verify_checkpoint(checkpoint) }
}
