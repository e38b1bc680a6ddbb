//! A miner's journal lines from both the ledger and the archive, and their daily totals.

use std::collections::{BTreeMap, VecDeque};
use std::ops::{ControlFlow, Range};

use raftpool_proto::command::Account;
use raftpool_proto::ledger as row;
use raftpool_proto::ledger::EntryKind;

use super::rows::{entry_id_at, number_at, read_line};
use super::segment::Segment;
use super::{JournalEntryId, entry_times, flow};
use crate::accounting::accounts::MINERS_ACCOUNTS;
use crate::storage::archive::Value::Unsigned;
use crate::storage::archive::{Projection, Row, Table};
use crate::storage::key;
use crate::storage::period::{day_of, start_ms};
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::{damaged, each_key};
use crate::storage::state::Direction;

type Line = (JournalEntryId, row::JournalLine);

/// Totals of a miner's lines of one kind on one day.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct DayTotal {
    pub lines: u64,
    pub fee_atomic: u64,
    /// Net change by account, in atomic units.
    pub amounts: BTreeMap<Account, i64>,
}

impl DayTotal {
    fn add(&mut self, line: &row::JournalLine) {
        self.lines += 1;
        self.fee_atomic = self.fee_atomic.saturating_add(line.fee_atomic);
        for account in MINERS_ACCOUNTS {
            if let Some(amount) = line.amounts.get(&i32::from(account)) {
                let sum = self.amounts.entry(account).or_default();
                *sum = sum.saturating_add(*amount);
            }
        }
    }
}

impl LedgerView<'_> {
    /// Returns a miner's lines in a period, summed by UTC day and entry kind.
    pub fn statement_days(
        &self,
        address: &str,
        since_ms: u64,
        before_ms: u64,
    ) -> Result<BTreeMap<(u64, EntryKind), DayTotal>> {
        let mut days = BTreeMap::<_, DayTotal>::new();
        let Some(miner) = self.load(key::miner(address))? else {
            return Ok(days);
        };
        for segment in self.segments_of(miner.number, |it| it.lines)? {
            let range = segment.range;
            if start_ms(range.first_day) < before_ms && since_ms < start_ms(range.end_day) {
                let mut lines = self.newest_lines(&segment, miner.number, u64::MAX, usize::MAX)?;
                let ids = Vec::from_iter(lines.iter().rev().map(|(id, _)| *id));
                self.each_archived_entry(&segment, entry_times(), &ids, |_, entry| {
                    let ((_, kind), line) = lines.pop_back().ok_or_else(|| damaged("entry"))?;
                    let time_ms = number_at(&entry, 2);
                    if (since_ms..before_ms).contains(&time_ms) {
                        days.entry((day_of(time_ms), kind)).or_default().add(&line);
                    }
                    Ok(())
                })?;
            }
        }
        // Entries are ordered by time, so only the first line of each day needs its entry.
        let archived_ms = start_ms(self.boundary()?.end_day);
        let index_at = |time_ms: u64| -> Result<u64> {
            Ok(self.first_entry_since(time_ms.max(archived_ms))?.unwrap_or(u64::MAX))
        };
        let indexes = index_at(since_ms)?..index_at(before_ms)?;
        let mut day = 0;
        let mut day_end = 0;
        self.each_stored_line(miner.number, indexes, |(index, kind), line| {
            if index >= day_end {
                let entry = self.load(key::journal_entry(index, kind))?;
                day = day_of(entry.ok_or_else(|| damaged("entry"))?.time_ms);
                day_end = index_at(start_ms(day + 1))?;
            }
            days.entry((day, kind)).or_default().add(&line);
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(days)
    }

    /// Visits a miner's lines in a range of log indexes, oldest first. `visit` must not read the
    /// archive.
    pub(crate) fn each_line(
        &self,
        miner: u64,
        indexes: Range<u64>,
        mut visit: impl FnMut(JournalEntryId, row::JournalLine) -> Result<ControlFlow<()>>,
    ) -> Result<()> {
        let end_index = self.boundary()?.end_index;
        let segments = if indexes.start < end_index {
            self.segments_of(miner, |it| it.lines)?
        } else {
            Vec::new()
        };
        let start = [miner, indexes.start].map(Unsigned);
        for segment in segments.iter().rev() {
            let read = |row: Row| match entry_id_at(&row, 1)? {
                id if id.0 < indexes.end => visit(id, read_line(row)),
                _ => Ok(ControlFlow::Break(())),
            };
            let range = segment.range;
            if range.first_index < indexes.end
                && indexes.start < range.end_index
                && self.scan_archive(segment, statements(), (&start, 1), read)?
            {
                return Ok(());
            }
        }
        self.each_stored_line(miner, indexes.start.max(end_index)..indexes.end, visit)
    }

    /// Returns a miner's newest lines below log index `before`, newest first.
    pub(crate) fn statement_lines(
        &self,
        miner: u64,
        before: u64,
        limit: usize,
    ) -> Result<Vec<Line>> {
        let mut lines = Vec::new();
        if limit == 0 {
            return Ok(lines);
        }
        let indexes = self.boundary()?.end_index..before;
        self.scan_lines(miner, indexes, Direction::Descending, |id, line| {
            lines.push((id, line));
            Ok(flow(lines.len() < limit))
        })?;
        if lines.len() == limit {
            return Ok(lines);
        }
        for segment in self.segments_of(miner, |it| it.lines)? {
            if lines.len() < limit && segment.range.first_index < before {
                let older = self.newest_lines(&segment, miner, before, limit - lines.len())?;
                lines.extend(older);
            }
        }
        Ok(lines)
    }

    /// Visits a miner's lines that are stored in the ledger, oldest first.
    pub(crate) fn each_stored_line(
        &self,
        miner: u64,
        indexes: Range<u64>,
        visit: impl FnMut(JournalEntryId, row::JournalLine) -> Result<ControlFlow<()>>,
    ) -> Result<()> {
        self.scan_lines(miner, indexes, Direction::Ascending, visit)
    }

    fn scan_lines(
        &self,
        miner: u64,
        indexes: Range<u64>,
        direction: Direction,
        mut visit: impl FnMut(JournalEntryId, row::JournalLine) -> Result<ControlFlow<()>>,
    ) -> Result<()> {
        let mut read = |mark: &[u8]| -> Result<ControlFlow<()>> {
            let (index, kind) = key::entry_at_end(mark).ok_or_else(|| damaged("statement key"))?;
            let line = self.load(key::journal_line(index, kind, miner))?;
            let line = line.ok_or_else(|| damaged("miner journal line"))?;
            visit((index, kind), line)
        };
        let mut result = Ok(ControlFlow::Continue(()));
        let marks = key::statements_between(miner, indexes.start, indexes.end);
        each_key(self.state, marks, direction, |mark| {
            result = read(mark);
            result.as_ref().map_or(ControlFlow::Break(()), |it| *it)
        })?;
        result.map(drop)
    }

    /// Returns a miner's newest lines in a segment below log index `before`, newest first.
    fn newest_lines(
        &self,
        segment: &Segment,
        miner: u64,
        before: u64,
        limit: usize,
    ) -> Result<VecDeque<Line>> {
        let mut lines = VecDeque::new();
        let start = [Unsigned(miner)];
        self.scan_archive(segment, statements(), (&start, 1), |row| {
            let id = entry_id_at(&row, 1)?;
            if id.0 < before {
                lines.push_front((id, read_line(row)));
                lines.truncate(limit);
            }
            Ok(flow(id.0 < before))
        })?;
        Ok(lines)
    }
}

fn statements() -> Projection {
    Projection::without_address(Table::Statements)
}
