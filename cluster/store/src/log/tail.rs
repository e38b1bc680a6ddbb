//! In-memory cache of the newest log entries.

use std::collections::VecDeque;
use std::ops::Range;

use crate::types::Entry;

/// A suffix of the log. Entries that are not yet in the database are never evicted; others are kept
/// up to the byte limit.
pub(crate) struct Tail {
    entries: VecDeque<CachedEntry>,
    /// Index of the first cached entry, or of the next entry if the tail is empty.
    first: u64,
    /// All entries below this index are in the database.
    written: u64,
    bytes: usize,
    bytes_max: usize,
}

struct CachedEntry {
    entry: Entry,
    bytes: usize,
}

impl Tail {
    /// Creates an empty tail for a log whose entries below `next` are all written.
    pub(crate) fn new(next: u64, bytes_max: usize) -> Self {
        Self { entries: VecDeque::new(), first: next, written: next, bytes: 0, bytes_max }
    }

    pub(crate) fn first(&self) -> u64 {
        self.first
    }

    pub(crate) fn bytes(&self) -> usize {
        self.bytes
    }

    pub(crate) fn push(&mut self, entry: Entry, bytes: usize) {
        if self.entries.is_empty() {
            self.first = entry.log_id.index();
        }
        self.bytes += bytes;
        self.entries.push_back(CachedEntry { entry, bytes });
        self.shrink();
    }

    /// Clones the entries in `range`, which must lie within the tail, up to `limits`. The limits
    /// always allow one entry.
    pub(crate) fn copy(&self, range: Range<u64>, limits: Limits) -> Vec<Entry> {
        let skip = usize::try_from(range.start - self.first).unwrap_or(usize::MAX);
        let take = usize::try_from(range.end - range.start).unwrap_or(usize::MAX);
        let mut copies = Vec::new();
        let mut bytes = 0;
        for cached in self.entries.iter().skip(skip).take(take) {
            bytes += cached.bytes;
            if limits.exceeded(copies.len(), bytes) {
                break;
            }
            copies.push(cached.entry.clone());
        }
        copies
    }

    /// Records that all entries below `next` are in the database.
    pub(crate) fn mark_written_below(&mut self, next: u64) {
        self.written = self.written.max(next);
        self.shrink();
    }

    /// Records that the entries starting at `from` are no longer in the database.
    pub(crate) fn forget_written_from(&mut self, from: u64) {
        self.written = self.written.min(from);
    }

    /// Drops the entries starting at `from`.
    pub(crate) fn truncate(&mut self, from: u64) {
        while let Some(cached) =
            self.entries.pop_back_if(|cached| cached.entry.log_id.index() >= from)
        {
            self.bytes -= cached.bytes;
        }
        self.first = self.first.min(from);
    }

    /// Drops entries below `next`.
    pub(crate) fn purge_below(&mut self, next: u64) {
        while let Some(cached) =
            self.entries.pop_front_if(|cached| cached.entry.log_id.index() < next)
        {
            self.bytes -= cached.bytes;
        }
        self.first = self.first.max(next);
    }

    fn shrink(&mut self) {
        let bytes_max = self.bytes_max;
        let written = self.written;
        while self.bytes > bytes_max
            && let Some(cached) =
                self.entries.pop_front_if(|cached| cached.entry.log_id.index() < written)
        {
            self.bytes -= cached.bytes;
            self.first += 1;
        }
    }
}

/// Limits on the result of one read.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Limits {
    pub(crate) entries_max: usize,
    pub(crate) bytes_max: usize,
}

impl Limits {
    pub(crate) const NONE: Self = Self { entries_max: usize::MAX, bytes_max: usize::MAX };

    /// Returns whether adding one more entry to `entries`, for a total of `bytes`, would exceed the
    /// limits.
    pub(crate) fn exceeded(self, entries: usize, bytes: usize) -> bool {
        entries > 0 && (entries >= self.entries_max || bytes > self.bytes_max)
    }
}
