//! State shared by the log's readers, writer and threads.

use std::ops::Range;
use std::sync::Arc;

use parking_lot::Mutex;
use rocksdb::{IteratorMode, ReadOptions, WriteBatch};

use super::tail::{Limits, Tail};
use crate::database::{Database, family, wal_bytes_max};
use crate::error::StoreError;
use crate::fail_stop::FailStop;
use crate::metrics::{LogMetrics, LogStatus};
use crate::options::{BUFFER_BYTES_MAX, Fault, StoreOptions};
use crate::record;
use crate::synced::SyncedMark;
use crate::types::{Entry, LogId, Vote};

/// Keys in the `meta` column family.
pub(crate) const VOTE: &str = "vote";
pub(crate) const PURGED: &str = "purged";
pub(crate) const COMMITTED: &str = "committed";

pub(crate) struct LogCore {
    pub(crate) database: Database,
    pub(crate) index: Mutex<LogIndex>,
    pub(crate) fail_stop: Arc<FailStop>,
    pub(crate) fault: Option<Arc<dyn Fault>>,
    pub(crate) metrics: LogMetrics,
}

/// The log's bounds as of the latest call. The disk may be a few operations behind.
pub(crate) struct LogIndex {
    pub(crate) purged: Option<LogId>,
    /// Index of the first entry.
    first: u64,
    /// Index of the next entry to append. Equals `first` if the log is empty.
    next: u64,
    /// Position of the last entry, if any.
    pub(crate) last: Option<LogId>,
    pub(crate) vote: Option<Vote>,
    pub(crate) committed: Option<LogId>,
    pub(crate) tail: Tail,
    /// Number of truncations. After a truncation, an index may hold a different entry.
    truncations: u64,
}

pub(crate) fn key(index: u64) -> [u8; 8] {
    index.to_be_bytes()
}

/// Which entries of a recovered log are usable.
pub(crate) struct Extent {
    pub(crate) purged: Option<LogId>,
    /// The unsynced entries from the first missing one to the end of the log.
    incomplete: Option<Range<u64>>,
}

impl Extent {
    /// Fails if the log has lost writes that were synced.
    pub(crate) fn read(database: &Database, options: &StoreOptions) -> Result<Self, StoreError> {
        let synced = SyncedMark::read(database.db().path())?.unwrap_or(0);
        let recovered = database.db().latest_sequence_number();
        let Some(unsynced) = recovered.checked_sub(synced) else {
            let problem = format!(
                "{} synced writes are missing, as if a write-ahead file (raft/*.log) was deleted or \
                 shortened",
                synced - recovered
            );
            return Err(StoreError::damaged("log", problem));
        };
        let purged = position(database, PURGED, "purged position")?;
        let purged = purged.map(|purged| effective_purged(database, purged)).transpose()?;
        let start = purged.map(|purged| purged.index() + 1);
        // The process that wrote the log may have had larger buffers than this one.
        let memtable_bytes = options.memtable_bytes.max(BUFFER_BYTES_MAX);
        let incomplete = find_gap(database, start, 2 * wal_bytes_max(memtable_bytes))?;
        // Each entry takes one sequence number.
        if let Some(lost) = incomplete.as_ref().filter(|it| it.end - it.start > unsynced) {
            let problem = format!("synced entry {} is missing", lost.start);
            return Err(StoreError::damaged("log", problem));
        }
        Ok(Self { purged, incomplete })
    }
}

impl LogCore {
    pub(crate) fn open(
        database: Database,
        options: &StoreOptions,
        fail_stop: Arc<FailStop>,
    ) -> Result<Self, StoreError> {
        let Extent { purged, incomplete } = Extent::read(&database, options)?;
        if let Some(incomplete) = incomplete {
            discard_from(&database, incomplete.start)?;
        }
        // From now on, the recovered entries count as durable.
        database.sync()?;
        let committed = position(&database, COMMITTED, "committed position")?;
        let vote = database.meta(VOTE)?.map(|bytes| record::decode_vote(&bytes)).transpose()?;
        let from = purged.map_or(0, |purged| purged.index() + 1);
        let first = boundary_entry(&database, from, IteratorMode::Start)?;
        let last = boundary_entry(&database, from, IteratorMode::End)?;
        let next = last.map_or(from, |last| last.index() + 1);
        // The committed position is not synced separately, so it may be ahead of the entries that
        // survived a power failure.
        let committed = committed.min(last.or(purged));
        let index = LogIndex {
            purged,
            first: first.map_or(from, |first| first.index()),
            next,
            last,
            vote,
            committed,
            tail: Tail::new(next, options.tail_bytes_max),
            truncations: 0,
        };
        let fault = options.fault.clone();
        let metrics = LogMetrics::new();
        Ok(Self { database, index: Mutex::new(index), fail_stop, fault, metrics })
    }

    /// Returns the entries in `range` that the log has, up to `limits`. The limits always allow one
    /// entry.
    pub(crate) fn read(&self, range: Range<u64>, limits: Limits) -> Result<Vec<Entry>, StoreError> {
        loop {
            let (older, newer, truncations) = {
                let index = self.index.lock();
                let (start, end) = (range.start.max(index.first), range.end.min(index.next));
                if start >= end {
                    return Ok(Vec::new());
                }
                let split = index.tail.first().clamp(start, end);
                let newer =
                    if split < end { index.tail.copy(split..end, limits) } else { Vec::new() };
                (start..split, newer, index.truncations)
            };
            if older.is_empty() {
                return Ok(newer);
            }
            let mut entries = self.read_database(older.clone(), limits)?;
            let complete = entries.first().map(|entry| entry.log_id.index()) == Some(older.start)
                && is_contiguous(&entries);
            let index = self.index.lock();
            // Retry if a concurrent truncation or purge may have invalidated the read.
            if index.truncations != truncations || index.first > older.start {
                continue;
            }
            if !complete {
                let problem = format!("gap in {}..{}", older.start, older.end);
                return Err(StoreError::damaged("log", problem));
            }
            if entries.len() as u64 == older.end - older.start {
                let room = limits.entries_max.saturating_sub(entries.len());
                // The byte limit is soft: the result may be up to twice as large.
                entries.extend(newer.into_iter().take(room));
            }
            return Ok(entries);
        }
    }

    fn read_database(&self, range: Range<u64>, limits: Limits) -> Result<Vec<Entry>, StoreError> {
        let mut entries = Vec::new();
        let mut bytes = 0;
        let pairs = iterate(&self.database, range, IteratorMode::Start);
        for pair in pairs {
            let (key, value) = pair.map_err(StoreError::read("log entries"))?;
            bytes += value.len();
            if limits.exceeded(entries.len(), bytes) {
                break;
            }
            entries.push(decode(&key, &value)?);
        }
        Ok(entries)
    }

    /// Removes the entries starting at `from` from the index and returns their range.
    pub(crate) fn truncate_from(&self, from: u64) -> Result<Range<u64>, StoreError> {
        let (from, last) = {
            let index = self.index.lock();
            (from.max(index.first), index.last)
        };
        if last.is_none_or(|last| last.index() < from) {
            return Ok(from..from);
        }
        // The preceding entry becomes the last one, so look up its term.
        let before = self.read(from.saturating_sub(1)..from, Limits::NONE)?;
        let mut index = self.index.lock();
        let removed = from..index.next;
        index.last = before.first().map(|entry| entry.log_id);
        index.next = from;
        index.truncations += 1;
        index.tail.truncate(from);
        Ok(removed)
    }

    /// Deletes the tables that contain only purged entries. Call only after the purged position is
    /// durable.
    pub(crate) fn drop_purged_tables(&self) -> Result<(), StoreError> {
        let Some(last) = self.index.lock().first.checked_sub(1) else {
            return Ok(());
        };
        let log = self.database.family(family::LOG);
        // The range is inclusive: a table that ends with `last` is deleted too.
        let dropped = self.database.db().delete_file_in_range_cf(log, key(0), key(last));
        dropped.map_err(StoreError::write("the log (drop purged tables)"))
    }

    pub(crate) fn status(&self) -> LogStatus {
        let (entries, tail_bytes) = {
            let index = self.index.lock();
            (index.next - index.first, index.tail.bytes() as u64)
        };
        LogStatus {
            sync: self.metrics.sync_histogram(),
            sync_running_ms: self.metrics.sync_running_ms(),
            entries,
            appended_bytes: self.metrics.appended_bytes(),
            tail_bytes,
            database_bytes: self.database.size_bytes(&[family::LOG, family::META]),
        }
    }
}

impl LogIndex {
    /// Appends entries and returns their encodings by index.
    ///
    /// Appends nothing unless they directly follow the last entry, because readers assume that the
    /// log has no gaps.
    pub(crate) fn append(
        &mut self,
        entries: Vec<(Vec<u8>, Entry)>,
    ) -> Result<Vec<(u64, Vec<u8>)>, StoreError> {
        // A log that never had an entry may start at any index, for example after a snapshot.
        let is_new = self.last.is_none() && self.purged.is_none();
        let begin = entries.first().map_or(self.next, |(_, entry)| entry.log_id.index());
        let start = if is_new { begin } else { self.next };
        for (expected, (_, entry)) in (start..).zip(&entries) {
            let found = entry.log_id.index();
            if found != expected {
                return Err(StoreError::NotContiguous { found, expected });
            }
        }
        if is_new {
            self.first = begin;
        }
        let mut records = Vec::with_capacity(entries.len());
        for (record, entry) in entries {
            self.last = Some(entry.log_id);
            self.next = entry.log_id.index() + 1;
            let index = entry.log_id.index();
            let bytes = record.len();
            records.push((index, record));
            self.tail.push(entry, bytes);
        }
        Ok(records)
    }

    /// Removes the entries up to `upto` and returns their range, or `None` if they are already
    /// purged.
    pub(crate) fn purge(&mut self, upto: LogId) -> Option<Range<u64>> {
        if self.purged.is_some_and(|purged| purged.index() >= upto.index()) {
            return None;
        }
        let next = upto.index() + 1;
        let removed = self.first..next.max(self.first);
        self.purged = Some(upto);
        self.first = self.first.max(next);
        if self.next <= next {
            self.next = next;
            self.last = None;
        }
        self.tail.purge_below(next);
        Some(removed)
    }
}

fn position(
    database: &Database,
    key: &'static str,
    what: &'static str,
) -> Result<Option<LogId>, StoreError> {
    database.meta(key)?.map(|bytes| record::decode_log_id(what, &bytes)).transpose()
}

fn is_contiguous(entries: &[Entry]) -> bool {
    entries.windows(2).all(|pair| pair[0].log_id.index() + 1 == pair[1].log_id.index())
}

/// Returns the position of the last removed entry, which may be one past `purged`.
///
/// Early versions also removed the first entry to keep if it was the last one in a table. That
/// entry was applied, like all purged entries, and the entries after it were acknowledged to peers.
fn effective_purged(database: &Database, purged: LogId) -> Result<LogId, StoreError> {
    let removed = purged.index() + 1;
    let first = boundary_entry(database, removed, IteratorMode::Start)?;
    let Some(first) = first.filter(|first| first.index() == removed + 1) else {
        return Ok(purged);
    };
    if first.committed_leader_id() != purged.committed_leader_id() {
        let problem = format!("entry {removed} is missing and its leader cannot be determined");
        return Err(StoreError::damaged("log", problem));
    }
    Ok(LogId::new(*purged.committed_leader_id(), removed))
}

/// Returns the indexes from the first gap to the log's end. `start` is its first index, if known.
///
/// A power failure can leave any subset of the unsynced data. If a new write-ahead file was started
/// shortly before, its entries may survive while the end of the old file is lost. Those entries
/// were never acknowledged, because a sync covers both files. Data in tables is complete, so only
/// the newest `unflushed_bytes` are scanned.
fn find_gap(
    database: &Database,
    start: Option<u64>,
    unflushed_bytes: usize,
) -> Result<Option<Range<u64>>, StoreError> {
    let log = database.family(family::LOG);
    let mut options = ReadOptions::default();
    options.set_iterate_lower_bound(key(start.unwrap_or(0)));
    options.set_total_order_seek(true);
    options.fill_cache(false);
    let mut entries = database.db().raw_iterator_cf_opt(log, options);
    let mut next = None;
    let mut missing = None;
    let mut bytes = 0;
    entries.seek_to_last();
    let last = entries.key().map(index_of).transpose()?;
    while let Some((key, value)) = entries.item() {
        let found = index_of(key)?;
        if next.is_some_and(|next| next != found + 1) {
            missing = Some(found + 1);
        }
        next = Some(found);
        bytes += value.len();
        if bytes > unflushed_bytes {
            break;
        }
        entries.prev();
    }
    entries.status().map_err(StoreError::read("the end of the log"))?;
    let is_all = !entries.valid();
    let missing = match (start, next) {
        (Some(start), Some(first)) if is_all && first != start => Some(start),
        _ => missing,
    };
    Ok(missing.zip(last).map(|(missing, last)| missing..last + 1))
}

fn discard_from(database: &Database, missing: u64) -> Result<(), StoreError> {
    tracing::warn!(
        missing,
        "unsynced entries at the end of the log are incomplete; discarding the entries after the \
         gap"
    );
    let mut batch = WriteBatch::default();
    batch.delete_range_cf(database.family(family::LOG), key(missing), key(u64::MAX));
    database.write("the log (entries after a gap)", batch)
}

fn boundary_entry(
    database: &Database,
    from: u64,
    mode: IteratorMode<'_>,
) -> Result<Option<LogId>, StoreError> {
    match iterate(database, from..u64::MAX, mode).next() {
        None => Ok(None),
        Some(pair) => {
            let (key, value) = pair.map_err(StoreError::read("the first or last log entry"))?;
            Ok(Some(decode(&key, &value)?.log_id))
        }
    }
}

fn iterate<'d>(
    database: &'d Database,
    range: Range<u64>,
    mode: IteratorMode<'_>,
) -> rocksdb::DBIterator<'d> {
    let mut options = ReadOptions::default();
    // The lower bound also keeps the iterator from scanning purged entries.
    options.set_iterate_lower_bound(key(range.start));
    options.set_iterate_upper_bound(key(range.end));
    options.set_total_order_seek(true);
    database.db().iterator_cf_opt(database.family(family::LOG), options, mode)
}

fn decode(key: &[u8], value: &[u8]) -> Result<Entry, StoreError> {
    record::decode_entry_at(index_of(key)?, value)
}

fn index_of(key: &[u8]) -> Result<u64, StoreError> {
    let key: [u8; 8] = key.try_into().map_err(|_| StoreError::Damaged {
        what: "log entry",
        problem: format!("invalid key length of {} bytes", key.len()),
    })?;
    Ok(u64::from_be_bytes(key))
}
