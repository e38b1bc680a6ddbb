//! Opens the two RocksDB databases with their respective settings.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};

use raftpool_base::error::chain;
use rocksdb::{
    BlockBasedIndexType, ColumnFamily, ColumnFamilyDescriptor, DB, DBCompressionType,
    DBRecoveryMode, LogLevel, Options, WriteBatch, WriteOptions,
};
use tokio::sync::mpsc;

use crate::error::{StoreError, is_damage};
use crate::files::{self, DirectoryLock};
use crate::options::StoreOptions;
use crate::synced::SyncedMark;
use crate::table_format;
use crate::write_ahead::ZeroTails;

const MIB: usize = 1 << 20;
/// Maximum number of open table files per database.
const OPEN_FILES_MAX: i32 = 512;
/// The lowest limit that RocksDB accepts.
const PEEK_FILES_MAX: i32 = 20;

/// Keeps the data directory locked. Every open database in the directory holds one.
#[derive(Clone)]
pub(crate) struct DirectoryClaim {
    pub(crate) _lock: Arc<DirectoryLock>,
    /// Closes the channel when the last holder is dropped. Declared last, so that the lock is
    /// released first.
    pub(crate) _open: mpsc::Sender<()>,
}

/// An open database. Field order matters: RocksDB must close its files first.
pub(crate) struct Database {
    db: DB,
    /// Number of requests for a background compaction that none has served yet.
    compaction_requests: AtomicUsize,
    retired: RemoveOnDrop,
    /// Only for the log's database, if it is writable.
    synced: Option<SyncedMark>,
    _claim: Option<DirectoryClaim>,
}

impl Database {
    pub(crate) fn open_raft(
        path: &Path,
        options: &StoreOptions,
        claim: DirectoryClaim,
    ) -> Result<Self, StoreError> {
        let mut database = base_options(options);
        database.set_max_total_wal_size(wal_bytes_max(options.memtable_bytes) as u64);
        // The default mode silently drops everything after the first corrupt record. Losing log
        // entries or a vote that way would break Raft's guarantees, so tolerate only a torn tail.
        database.set_wal_recovery_mode(DBRecoveryMode::TolerateCorruptedTailRecords);
        database.set_track_and_verify_wals_in_manifest(true);
        database.set_recycle_log_file_num(0);
        let mut family = database.clone();
        family.set_block_based_table_factory(&table_format::options(options.memtable_bytes / 4));
        family.set_compression_type(DBCompressionType::Zstd);
        let families = [family::LOG, family::META];
        let open = || Self::open(path, &database, &family, &families, claim.clone());
        let mut opened = match open() {
            Err(error) if is_damage(&error) => {
                ZeroTails::of_log(path)?.ok_or(error)?.open_without(open)?
            }
            opened => opened?,
        };
        opened.synced = Some(SyncedMark::open(path)?);
        Ok(opened)
    }

    /// Opens a stopped node's `raft/` without modifying its files. [`ZeroTails`] cannot be removed
    /// here, so the database then ends at its first corrupt record.
    pub(crate) fn open_offline_raft(path: &Path) -> Result<Self, StoreError> {
        let open = |mode| {
            let mut options = quiet_options();
            options.set_max_open_files(OPEN_FILES_MAX);
            options.set_track_and_verify_wals_in_manifest(true);
            options.set_wal_recovery_mode(mode);
            let families = [family::LOG, family::META];
            DB::open_cf_for_read_only(&options, path, families, false).map_err(open_error(path))
        };
        let db = match open(DBRecoveryMode::TolerateCorruptedTailRecords) {
            Err(error) if is_damage(&error) && ZeroTails::of_log(path)?.is_some() => {
                open(DBRecoveryMode::PointInTime)?
            }
            opened => opened?,
        };
        Ok(Self::new(db, None))
    }

    fn new(db: DB, claim: Option<DirectoryClaim>) -> Self {
        Self {
            db,
            compaction_requests: AtomicUsize::new(0),
            retired: RemoveOnDrop::default(),
            synced: None,
            _claim: claim,
        }
    }

    pub(crate) fn open_state(
        path: &Path,
        options: &StoreOptions,
        claim: DirectoryClaim,
    ) -> Result<Self, StoreError> {
        if lacks_write_ahead_files(path)? {
            // Opening the database once without WAL verification creates a write-ahead file.
            let families = [family::LEDGER, family::META];
            drop(DB::open_cf(&base_options(options), path, families).map_err(open_error(path))?);
        }
        let mut database = with_prefix_recovery(path, &mut base_options(options))?;
        // Every share rewrites several records, which differ little from miner to miner. The log
        // would gain less, because each `fsync` writes a whole page.
        database.set_wal_compression_type(DBCompressionType::Zstd);
        let family = state_family(&database, options.state_cache_bytes);
        let families = [family::LEDGER, family::META];
        Self::open(path, &database, &family, &families, claim)
    }

    fn open(
        path: &Path,
        database: &Options,
        family: &Options,
        families: &[&str],
        claim: DirectoryClaim,
    ) -> Result<Self, StoreError> {
        let descriptors =
            families.iter().map(|name| ColumnFamilyDescriptor::new(*name, family.clone()));
        let db = DB::open_cf_descriptors(database, path, descriptors).map_err(open_error(path))?;
        Ok(Self::new(db, Some(claim)))
    }

    pub(crate) fn db(&self) -> &DB {
        &self.db
    }

    pub(crate) fn family(&self, name: &'static str) -> &ColumnFamily {
        self.db.cf_handle(name).expect("every family used is opened with the database")
    }

    /// Writes a batch without syncing.
    pub(crate) fn write(&self, what: &'static str, batch: WriteBatch) -> Result<(), StoreError> {
        let mut options = WriteOptions::default();
        options.set_sync(false);
        self.db.write_opt(batch, &options).map_err(StoreError::write(what))
    }

    /// Blocks until all previous writes are durable.
    pub(crate) fn sync(&self) -> Result<(), StoreError> {
        let sequence = self.db.latest_sequence_number();
        self.db.flush_wal(true).map_err(StoreError::write("the write-ahead log (fsync)"))?;
        self.synced.as_ref().map_or(Ok(()), |synced| synced.record(sequence))
    }

    /// Moves all of the log's writes into tables, so that no write-ahead file is needed. Blocks.
    pub(crate) fn flush_log(&self) -> Result<(), StoreError> {
        let families = [family::LOG, family::META].map(|name| self.family(name));
        let flushed = self.db.flush_cfs_opt(&families, &rocksdb::FlushOptions::default());
        flushed.map_err(StoreError::write("the log (flush)"))
    }

    /// Reads a small record from the `meta` column family.
    pub(crate) fn meta(&self, key: &'static str) -> Result<Option<Vec<u8>>, StoreError> {
        self.db.get_cf(self.family(family::META), key).map_err(StoreError::read(key))
    }

    /// Returns the total size of the tables and memtables.
    pub(crate) fn size_bytes(&self, families: &[&'static str]) -> u64 {
        let properties = ["rocksdb.total-sst-files-size", "rocksdb.cur-size-all-mem-tables"];
        let sizes = families.iter().flat_map(|name| {
            let of = |property| self.db.property_int_value_cf(self.family(name), property);
            properties.map(of)
        });
        sizes.filter_map(|size| size.ok().flatten()).sum()
    }

    /// Rewrites the ledger's tables without their deleted records. Blocks.
    pub(crate) fn compact_ledger(&self) {
        // By default RocksDB only moves a table that overlaps no other to the last level. It would
        // rewrite that table at some later time, and the next backup would have to read it again.
        let mut options = rocksdb::CompactOptions::default();
        options.set_bottommost_level_compaction(rocksdb::BottommostLevelCompaction::ForceOptimized);
        let whole = None::<&[u8]>;
        self.db.compact_range_cf_opt(self.family(family::LEDGER), whole, whole, &options);
    }

    /// Runs [`Self::compact_ledger`] on its own thread. A request during a compaction repeats it.
    pub(crate) fn start_compaction(self: &Arc<Self>) {
        if self.compaction_requests.fetch_add(1, Ordering::SeqCst) > 0 {
            return;
        }
        let database = Arc::clone(self);
        let spawned = std::thread::Builder::new().name("compaction".into()).spawn(move || {
            let requests = &database.compaction_requests;
            let mut pending = requests.load(Ordering::SeqCst);
            while pending > 0 {
                database.compact_ledger();
                pending = requests.fetch_sub(pending, Ordering::SeqCst) - pending;
            }
        });
        if let Err(error) = spawned {
            self.compaction_requests.store(0, Ordering::SeqCst);
            tracing::warn!(%error, "cannot start a compaction of the state");
        }
    }

    /// Aborts a background compaction, which would keep the database open for minutes. The database
    /// must not be written afterwards.
    pub(crate) fn abort_compaction(&self) {
        if self.compaction_requests.load(Ordering::SeqCst) > 0 {
            self.db.cancel_all_background_work(false);
        }
    }

    /// Schedules the directory for removal when the last user of this database drops it.
    pub(crate) fn retire(&self, directory: PathBuf) {
        // A second call would pass the same directory.
        let _ = self.retired.0.set(directory);
    }
}

/// Returns the approximate maximum size of the log data that is only in write-ahead files.
pub(crate) fn wal_bytes_max(memtable_bytes: usize) -> usize {
    4 * memtable_bytes
}

/// Names of the column families.
pub(crate) mod family {
    /// Log entries, by big-endian index.
    pub(crate) const LOG: &str = "log";
    /// The ledger's keys.
    pub(crate) const LEDGER: &str = "ledger";
    /// Positions, vote, membership, identity.
    pub(crate) const META: &str = "meta";
}

/// Opens a checkpoint of `state/` read-only, without modifying its files.
pub(crate) fn open_checkpoint(path: &Path) -> Result<DB, StoreError> {
    open_read_only(path, &quiet_options())
}

/// Like [`open_checkpoint`], for reading a few keys. It opens tables on demand, because loading the
/// index of each would cost in proportion to the whole ledger.
pub(crate) fn peek_checkpoint(path: &Path) -> Result<DB, StoreError> {
    open_read_only(path, &peek_options())
}

/// Returns the last sequence number in the manifest of a stopped database that is known to open.
/// Returns `None` if the manifest names write-ahead files, which RocksDB then verifies itself.
pub(crate) fn manifest_sequence(path: &Path) -> Result<Option<u64>, StoreError> {
    let mut options = peek_options();
    // There are no write-ahead files in that directory, so none is replayed.
    options.set_wal_dir(path.join(".."));
    // Otherwise RocksDB tries to remove their names, which crashes a read-only open.
    options.set_track_and_verify_wals_in_manifest(true);
    match DB::open_cf_for_read_only(&options, path, families_of(path)?, false) {
        Ok(db) => Ok(Some(db.latest_sequence_number())),
        Err(error) if is_damage(&error) => Ok(None),
        Err(error) => Err(open_error(path)(error)),
    }
}

fn peek_options() -> Options {
    let mut options = quiet_options();
    options.set_max_open_files(PEEK_FILES_MAX);
    options.set_max_file_opening_threads(1);
    options.set_skip_stats_update_on_db_open(true);
    options
}

/// Opens a stopped node's `state/` read-only, without modifying its files. The contents are the
/// same as the node would recover.
pub(crate) fn open_offline_state(path: &Path) -> Result<DB, StoreError> {
    let mut options = quiet_options();
    options.set_max_open_files(OPEN_FILES_MAX);
    if !lacks_write_ahead_files(path)? {
        options = with_prefix_recovery(path, &mut options)?;
    }
    open_read_only(path, &options)
}

/// Returns whether a database exists but has no write-ahead file, which WAL verification requires.
///
/// This happens if creation was interrupted, or if the file, which is empty after a clean shutdown,
/// was not copied.
fn lacks_write_ahead_files(path: &Path) -> Result<bool, StoreError> {
    if !path.join("CURRENT").exists() {
        return Ok(false);
    }
    let names = files::names(path)?;
    Ok(!names.iter().any(|name| name.ends_with(".log")))
}

/// Returns the column families that a database's manifest names.
pub(crate) fn families_of(path: &Path) -> Result<Vec<String>, StoreError> {
    DB::list_cf(&quiet_options(), path).map_err(open_error(path))
}

fn open_read_only(path: &Path, options: &Options) -> Result<DB, StoreError> {
    let tables = verifying_options(32 * MIB);
    let families = [family::LEDGER, family::META].map(|name| (name, tables.clone()));
    DB::open_cf_with_opts_for_read_only(options, path, families, false).map_err(open_error(path))
}

/// Returns options that open the state's tables as a running node does. With the defaults, RocksDB
/// ignores their filters, and so misses damage that prevents a start.
pub(crate) fn verifying_options(cache_bytes: usize) -> Options {
    state_family(&quiet_options(), cache_bytes)
}

fn open_error(path: &Path) -> impl FnOnce(rocksdb::Error) -> StoreError {
    move |source| StoreError::OpenDatabase { path: path.into(), source }
}

/// Returns options that recover a database with unsynced writes to a single point in time.
///
/// The Raft log can replay writes lost in a power failure only if they are the newest ones. The
/// recovery mode ensures this within one write-ahead file. However, if a file has lost its tail
/// undetectably, recovery continues with the next file, unless each file records its predecessor's
/// contents. That setting is available only through the options string.
fn with_prefix_recovery(path: &Path, options: &mut Options) -> Result<Options, StoreError> {
    let mut options =
        options.get_options_from_string("track_and_verify_wals=true").map_err(open_error(path))?;
    options.set_wal_recovery_mode(DBRecoveryMode::PointInTime);
    Ok(options)
}

#[derive(Default)]
struct RemoveOnDrop(OnceLock<PathBuf>);

impl Drop for RemoveOnDrop {
    fn drop(&mut self) {
        if let Some(directory) = self.0.get()
            && let Err(error) = files::remove_directory(directory)
        {
            // Leftovers are removed at the next start.
            tracing::warn!(error = chain(&error), "cannot remove an old state directory");
        }
    }
}

pub(crate) fn quiet_options() -> Options {
    let mut options = Options::default();
    options.set_keep_log_file_num(2);
    options.set_max_log_file_size(4 * MIB);
    options.set_log_level(LogLevel::Warn);
    options.set_stats_dump_period_sec(0);
    options
}

fn base_options(options: &StoreOptions) -> Options {
    let mut database = quiet_options();
    database.create_if_missing(true);
    database.create_missing_column_families(true);
    database.set_paranoid_checks(true);
    // Flush all column families together, so that they are consistent after a crash.
    database.set_atomic_flush(true);
    database.set_use_fsync(false);
    database.set_manual_wal_flush(false);
    database.set_write_buffer_size(options.memtable_bytes);
    database.set_max_write_buffer_number(4);
    // Limits all memtables combined. Otherwise each column family could have four of its own.
    database.set_db_write_buffer_size(2 * options.memtable_bytes);
    database.set_max_background_jobs(2);
    database.set_max_open_files(OPEN_FILES_MAX);
    database.set_bytes_per_sync(MIB as u64);
    database.set_wal_bytes_per_sync(MIB as u64);
    database.set_avoid_unnecessary_blocking_io(true);
    database
}

fn state_family(database: &Options, cache_bytes: usize) -> Options {
    let mut table = table_format::options(cache_bytes);
    table.set_bloom_filter(10.0, false);
    table.set_cache_index_and_filter_blocks(true);
    table.set_pin_l0_filter_and_index_blocks_in_cache(true);
    // Partition the filters: a large file's full filter does not fit into a cache shard, so every
    // lookup would read and verify it again.
    table.set_index_type(BlockBasedIndexType::TwoLevelIndexSearch);
    table.set_partition_filters(true);
    table.set_metadata_block_size(4096);
    table.set_pin_top_level_index_and_filter(true);
    let mut family = database.clone();
    family.set_block_based_table_factory(&table);
    // Most miners have no custom settings, and in a large pool few miners are in the memtable.
    family.set_memtable_whole_key_filtering(true);
    family.set_memtable_prefix_bloom_ratio(0.02);
    family.set_compression_type(DBCompressionType::Lz4);
    family.set_bottommost_compression_type(DBCompressionType::Zstd);
    family.set_level_compaction_dynamic_level_bytes(true);
    family
}
