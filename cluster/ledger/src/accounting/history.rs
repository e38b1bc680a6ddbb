//! Reads history across the boundary between the archive and the ledger.
//!
//! Everything below the boundary is read from the archive, even during pruning, so a reader never
//! sees a partially pruned segment. A query that stays above the boundary opens no file.

pub(crate) mod retention;
pub(crate) mod rows;
pub(crate) mod segment;
pub(crate) mod statement;

use std::collections::BTreeMap;
use std::ops::ControlFlow::{self, Break, Continue};
use std::ops::Range;

use raftpool_proto::command::{Payee, SegmentRange};
use raftpool_proto::ledger as row;
use raftpool_proto::ledger::{EntryKind, PrunePhase};

use crate::storage::archive::Value::Unsigned;
use crate::storage::archive::{self, Projection, Row, Table, Value};
use crate::storage::key;
use crate::storage::period::day_of;
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::{damaged, each};
use crate::storage::state::{Direction, StateError};
use rows::{Cells, entry_id_at, kind_number, number_at};
use segment::Segment;

/// Number of unwanted entries after which seeking is cheaper than scanning on.
const ENTRIES_SKIPPED_MAX: usize = 64;

/// The log index and kind of an entry, which also define the journal's order.
pub type JournalEntryId = (u64, EntryKind);

impl LedgerView<'_> {
    /// Returns the range of the newest segment that is read from the archive, or all zeros if there
    /// is none.
    pub(crate) fn boundary(&self) -> Result<SegmentRange> {
        let head = self.load(key::archive_head())?;
        Ok(head.and_then(|head| head.boundary).unwrap_or_default())
    }

    /// Visits the rows from `start` onwards that share its first `fixed` values. Returns whether
    /// `visit` stopped the scan.
    pub(super) fn scan_archive(
        &self,
        segment: &Segment,
        projection: impl Into<Projection>,
        (start, fixed): (&[Value], usize),
        mut visit: impl FnMut(Row) -> Result<ControlFlow<()>>,
    ) -> Result<bool> {
        let projection = projection.into();
        let file = segment.file(projection.table()).ok_or_else(|| damaged("segment"))?;
        if file.rows == 0 {
            return Ok(false);
        }
        let failed =
            |source: archive::ArchiveError| StateError::Archive { file: file.name.clone(), source };
        let Some(archive) = self.state.archive() else {
            return Err(failed("this reader has no access to the archive".into()));
        };
        let mut result = Ok(Continue(()));
        let scanned = archive.scan(file, projection, start, &|_| Ok(()), &mut |row| {
            if !projection.matches_schema(&row) {
                result = Err(failed("a row has unexpected columns".into()));
            } else if row.get(..fixed) != start.get(..fixed) {
                return Break(());
            } else {
                result = visit(row);
            }
            result.as_ref().map_or(Break(()), |flow| *flow)
        });
        scanned.map_err(failed)?;
        Ok(result?.is_break())
    }

    pub(crate) fn first_entry_since(&self, time_ms: u64) -> Result<Option<u64>> {
        if let Some(archived) = self.first_archived_entry_since(time_ms)? {
            return Ok(Some(archived));
        }
        let times = key::journal_times_from(time_ms);
        Ok(self.page(times, 1, |_, it| Ok(it.number))?.pop())
    }

    /// Returns up to `limit` rows from `start` onwards that share its first `fixed` values.
    pub(crate) fn archived_rows(
        &self,
        segment: &Segment,
        projection: impl Into<Projection>,
        start: (&[Value], usize),
        limit: usize,
    ) -> Result<Vec<Row>> {
        let mut found = Vec::new();
        if limit > 0 {
            self.scan_archive(segment, projection, start, |row| {
                found.push(row);
                Ok(flow(found.len() < limit))
            })?;
        }
        Ok(found)
    }

    pub(crate) fn archived_segment(&self, number: u64) -> Result<Segment> {
        self.segment(number)?.ok_or_else(|| damaged("segment"))
    }

    /// Returns the segments up to the boundary, oldest first.
    fn archived_segments(&self) -> Result<Vec<Segment>> {
        let mut segments = self.segments()?;
        let last = self.boundary()?.number;
        segments.retain(|segment| segment.range.number <= last);
        Ok(segments)
    }

    /// Returns the segments that may contain a miner's records of one kind, newest first.
    pub(super) fn segments_of(
        &self,
        miner: u64,
        count: impl Fn(&row::MinerSummary) -> u64,
    ) -> Result<Vec<Segment>> {
        let Some(head) = self.load(key::archive_head())? else {
            return Ok(Vec::new());
        };
        let mut numbers = Vec::new();
        // The summaries of a segment that is being pruned are incomplete.
        if head.phase() != PrunePhase::Done {
            numbers.push(head.boundary.unwrap_or_default().number);
        }
        let summaries = self.page_rev(key::summaries_of(miner), usize::MAX, |key, it| {
            Ok(key::number_at_end(key).filter(|_| count(&it) > 0))
        })?;
        numbers.extend(summaries.into_iter().flatten());
        numbers.dedup();
        let segment = |number| self.archived_segment(number);
        numbers.into_iter().map(segment).collect()
    }

    /// Visits journal entries in order, starting at log index `index`, or after its entry of kind
    /// `after`.
    pub(crate) fn each_entry(
        &self,
        index: u64,
        after: Option<EntryKind>,
        mut visit: impl FnMut(row::JournalEntry) -> Result<ControlFlow<()>>,
    ) -> Result<()> {
        let end_index = self.boundary()?.end_index;
        if index < end_index {
            let kind = after.map_or(0, |kind| kind_number(kind) + 1);
            let start = [Unsigned(index), Unsigned(kind)];
            for segment in self.archived_segments()? {
                let read = |row| visit(rows::read_entry(row)?);
                if index < segment.range.end_index
                    && self.scan_archive(&segment, Table::Entries, (&start, 0), read)?
                {
                    return Ok(());
                }
            }
        }
        let stored = match after {
            Some(kind) if index >= end_index => key::journal_entries_after(index, kind),
            _ => key::journal_entries_from(index.max(end_index)),
        };
        each(self.state, stored, Direction::Ascending, |_, it| visit(it))
    }

    /// Returns the entries with the given IDs, in the same order.
    pub(crate) fn entries_at(&self, ids: &[JournalEntryId]) -> Result<Vec<row::JournalEntry>> {
        let end_index = self.boundary()?.end_index;
        let old = ids.iter().filter(|(index, _)| *index < end_index);
        let mut old: BTreeMap<JournalEntryId, Option<row::JournalEntry>> =
            old.map(|id| (*id, None)).collect();
        let segments = if old.is_empty() { Vec::new() } else { self.archived_segments()? };
        for segment in segments {
            let indexes = segment.range.first_index..segment.range.end_index;
            let wanted = Vec::from_iter(old.keys().copied().filter(|it| indexes.contains(&it.0)));
            self.each_archived_entry(&segment, Table::Entries.into(), &wanted, |position, row| {
                old.insert(wanted[position], Some(rows::read_entry(row)?));
                Ok(())
            })?;
        }
        let entry = |id: &JournalEntryId| -> Result<row::JournalEntry> {
            let entry = match old.remove(id) {
                Some(archived) => archived,
                None => self.load(key::journal_entry(id.0, id.1))?,
            };
            entry.ok_or_else(|| damaged("entry"))
        };
        ids.iter().map(entry).collect()
    }

    /// Visits the rows of a segment's entries with the sorted, distinct `ids`, each with its position
    /// in `ids`.
    pub(super) fn each_archived_entry(
        &self,
        segment: &Segment,
        projection: Projection,
        ids: &[JournalEntryId],
        mut visit: impl FnMut(usize, Row) -> Result<()>,
    ) -> Result<()> {
        let mut position = 0;
        while let Some((index, kind)) = ids.get(position) {
            let first = position;
            let mut skipped = 0;
            let start = [*index, kind_number(*kind)].map(Unsigned);
            self.scan_archive(segment, projection, (&start, 0), |row| {
                skipped += 1;
                if ids.get(position) == Some(&entry_id_at(&row, 0)?) {
                    visit(position, row)?;
                    (position, skipped) = (position + 1, 0);
                }
                Ok(flow(position < ids.len() && skipped < ENTRIES_SKIPPED_MAX))
            })?;
            if position == first {
                return Err(damaged("entry"));
            }
        }
        Ok(())
    }

    /// Returns the lines of an entry with their miner numbers, starting after miner number `after`.
    pub(crate) fn lines_of(
        &self,
        (index, kind): JournalEntryId,
        after: u64,
        limit: usize,
    ) -> Result<Vec<(u64, row::JournalLine)>> {
        if index >= self.boundary()?.end_index {
            return self.page(key::journal_lines(index, kind, after), limit, |key, it| {
                let miner = key::miner_of_line(key).ok_or_else(|| damaged("miner journal line"))?;
                Ok((miner, it))
            });
        }
        let mut segments = self.archived_segments()?.into_iter();
        let segment = segments.find(|segment| index < segment.range.end_index);
        let segment = segment.ok_or_else(|| damaged("segment"))?;
        let start = [index, kind_number(kind), after.saturating_add(1)].map(Unsigned);
        let lines = Projection::without_address(Table::Lines);
        let found = self.archived_rows(&segment, lines, (&start, 2), limit)?;
        let line = |row: Row| (number_at(&row, 2), rows::read_line(row));
        Ok(found.into_iter().map(line).collect())
    }

    /// Returns the log index of the first archived entry that began at or after `time_ms`.
    pub(crate) fn first_archived_entry_since(&self, time_ms: u64) -> Result<Option<u64>> {
        let mut first = None;
        let day = day_of(time_ms);
        if day >= self.boundary()?.end_day {
            return Ok(None);
        }
        for segment in self.archived_segments()? {
            if first.is_none() && day < segment.range.end_day {
                self.scan_archive(&segment, entry_times(), (&[], 0), |row| {
                    first = (number_at(&row, 2) >= time_ms).then_some(number_at(&row, 0));
                    Ok(flow(first.is_none()))
                })?;
            }
        }
        Ok(first)
    }

    /// Returns the pruned payees of a payout.
    pub(crate) fn archived_payees(&self, id: u64, pruned: row::PayeeSummary) -> Result<Vec<Payee>> {
        let segment = self.archived_segment(pruned.segment)?;
        let start = [Unsigned(id)];
        let found = self.archived_rows(&segment, Table::Payouts, (&start, 1), usize::MAX)?;
        if found.len() as u64 != pruned.payees {
            return Err(damaged("archived payees"));
        }
        let payee = |row: Row| {
            let mut cells = Cells::after(row, 2);
            Payee {
                address: cells.text(),
                debit_atomic: cells.unsigned(),
                transfer_atomic: cells.unsigned(),
            }
        };
        Ok(found.into_iter().map(payee).collect())
    }

    /// Returns the IDs of a miner's pruned payouts below `before`, in any order. Includes at least
    /// the newest `limit`.
    pub(crate) fn pruned_payout_ids(
        &self,
        miner: u64,
        before: u64,
        limit: usize,
    ) -> Result<Vec<u64>> {
        let mut ids = Vec::new();
        let summaries = key::summaries_of(miner);
        each(self.state, summaries, Direction::Descending, |_, it| {
            ids.extend(it.payout_ids.into_iter().filter(|id| *id < before));
            Ok(flow(ids.len() < limit))
        })?;
        Ok(ids)
    }

    /// Returns a miner's archived credits for `days`, with their parties, newest first.
    pub(crate) fn archived_credits(
        &self,
        miner: u64,
        days: Range<u64>,
        limit: usize,
    ) -> Result<Vec<(row::Credit, Vec<u64>)>> {
        let owner = [Unsigned(miner)];
        let count = |it: &row::MinerSummary| it.credits;
        let found = self.archived_days(Table::Credits, &owner, count, days, limit)?;
        found.into_iter().map(rows::read_credit).collect()
    }

    /// Returns the newest rows of a table that is keyed by owner and day, newest first.
    pub(crate) fn archived_days(
        &self,
        table: Table,
        owner: &[Value],
        count: impl Fn(&row::MinerSummary) -> u64,
        days: Range<u64>,
        limit: usize,
    ) -> Result<Vec<Row>> {
        let mut found = Vec::new();
        if days.is_empty() || limit == 0 {
            return Ok(found);
        }
        for segment in self.segments_of(number_at(owner, 0), count)? {
            let range = segment.range;
            if found.len() < limit && range.first_day < days.end && days.start < range.end_day {
                let month =
                    self.archived_rows(&segment, table, (owner, owner.len()), usize::MAX)?;
                let is_wanted = |row: &Row| days.contains(&number_at(row, owner.len()));
                found.extend(month.into_iter().rev().filter(is_wanted));
            }
        }
        found.truncate(limit);
        Ok(found)
    }
}

/// The key and start time of journal entries.
pub(super) fn entry_times() -> Projection {
    Projection::new(Table::Entries, |name| name == "time_ms")
}

pub(super) fn flow(continues: bool) -> ControlFlow<()> {
    if continues { Continue(()) } else { Break(()) }
}
