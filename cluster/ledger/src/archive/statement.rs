//! A miner's journal lines from both the ledger and the archive, and their daily totals.

use std::collections::{BTreeMap, VecDeque};
use std::ops::{ControlFlow, Range};

use raftpool_proto::ledger::{self as row, EntryKind};

use super::read::flow;
use super::rows::{entry_id_at, read_line};
use super::table::Table;
use super::table::Value::Unsigned;
use super::view::Segment;
use crate::command::Account;
use crate::incentives::{day_of, start_ms};
use crate::key;
use crate::reader::{LedgerView, Result};
use crate::record::{damaged, each_key};
use crate::state::Direction;
use crate::view::{JournalEntryId, MINERS_ACCOUNTS};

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
        let mut add = |entry: &row::JournalEntry, line: &row::JournalLine| {
            if (since_ms..before_ms).contains(&entry.time_ms) {
                let id = (day_of(entry.time_ms), entry.kind());
                days.entry(id).or_default().add(line);
            }
        };
        for segment in self.segments_of(miner.number, |it| it.lines)? {
            let range = segment.range;
            if start_ms(range.first_day) < before_ms && since_ms < start_ms(range.end_day) {
                let lines = self.newest_lines(&segment, miner.number, u64::MAX, usize::MAX)?;
                let ids = Vec::from_iter(lines.iter().map(|(id, _)| *id));
                for (entry, (_, line)) in self.entries_at(&ids)?.iter().zip(&lines) {
                    add(entry, line);
                }
            }
        }
        let since_ms = since_ms.max(start_ms(self.boundary()?.end_day));
        let first = self.first_entry_since(since_ms)?.unwrap_or(u64::MAX);
        self.each_stored_line(miner.number, first..u64::MAX, |(index, kind), line| {
            let entry = self.load(key::journal_entry(index, kind))?;
            let entry = entry.ok_or_else(|| damaged("entry"))?;
            add(&entry, &line);
            Ok(flow(entry.time_ms < before_ms))
        })?;
        Ok(days)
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
    pub(super) fn each_stored_line(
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
        let (mut lines, start) = (VecDeque::new(), [Unsigned(miner)]);
        self.scan_archive(segment, Table::Statements, (&start, 1), |row| {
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
