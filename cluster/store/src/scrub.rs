//! Verifies RocksDB's block checksums, which it checks only for the blocks that it reads.

use std::path::Path;
use std::sync::Arc;

use rocksdb::{DB, ReadOptions};

use crate::database::{family, peek_checkpoint, verifying_options};
use crate::error::StoreError;
use crate::files;
use crate::log::LogStore;
use crate::state::StateCore;
use crate::table_format;

/// One verification of a running node's log and state.
pub struct Scrub {
    pub(crate) log: LogStore,
    pub(crate) state: Arc<StateCore>,
}

impl Scrub {
    /// Reads everything, and reports damage to the [`FailStop`](crate::FailStop). Blocks.
    ///
    /// # Errors
    ///
    /// Fails if data is damaged or unreadable, or if the store is closed meanwhile.
    pub fn run(self) -> Result<(), StoreError> {
        let state = self.state.clone();
        let verified = self.verify();
        // Once the store is closed, another process may change its files.
        state.database()?;
        verified.inspect_err(|error| state.fail_stop.observe(error))
    }

    fn verify(self) -> Result<(), StoreError> {
        let Self { log, state } = self;
        let proceed = || state.database().map(drop);
        scan(log.database().db(), &proceed)?;
        drop(log);
        // A snapshot shares the state's tables but not its cache, which would hide damage.
        let snapshot = state.build_snapshot()?;
        if let Some(name) = snapshot.damaged_files()?.first() {
            let problem = format!("{} has changed", snapshot.path().join(name).display());
            return Err(StoreError::damaged("state", problem));
        }
        scan(&peek_checkpoint(snapshot.path())?, &proceed)
    }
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
    let is_intact = DB::repair(&verifying_options(), &scratch).is_ok()
        && names.iter().all(|name| scratch.join(name).exists());
    files::remove_directory(&scratch)?;
    if is_intact { Ok(()) } else { verify_checkpoint(checkpoint) }
}
