//! Reads the rows of a segment from the ledger's records, page by page.
//!
//! The rows are identical on every node and at every log index until pruning begins. Later changes
//! to an orphaned block or an abandoned payout happen after the segment's end and are excluded.

use std::ops::ControlFlow::{self, Break, Continue};

use raftpool_proto::command::SegmentRange;
use raftpool_proto::ledger as row;
use raftpool_proto::ledger::audit::Change;
use raftpool_proto::ledger::{block, payout};

use crate::accounting::history::rows::{credit_row, entry_row, kind_number, line_row, number_at};
use crate::mining::blocks::weights;
use crate::mining::series::view::{SeriesQuery, work_row};
use crate::storage::archive::Value::{Bytes, Text, Unsigned, Wide};
use crate::storage::archive::{Row, Table, Value};
use crate::storage::key::{self, Range};
use crate::storage::names::scheme_name;
use crate::storage::period::start_ms;
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::{Record, damaged, each};
use crate::storage::state::{Direction, StateError};
use crate::storage::step::{Owner, Step};

/// A page ends once its transactions reach this size.
const PAGE_BYTES_MAX: usize = 4 << 20;

impl LedgerView<'_> {
    /// Returns the rows of a table that follow `after`. An empty page marks the end.
    ///
    /// # Errors
    ///
    /// Fails if the state cannot be read or pruning of the segment has begun.
    pub fn segment_rows(
        &self,
        range: &SegmentRange,
        table: Table,
        after: Option<&Row>,
        limit: usize,
    ) -> Result<Vec<Row>> {
        if range.number <= self.boundary()?.number {
            let problem = format!("segment {} is no longer in the ledger", range.number);
            return Err(StateError::Read(problem.into()));
        }
        let after = after.and_then(|row| row.get(..table.key_len()));
        let source = Source { view: self, range, after: after.unwrap_or_default() };
        let mut page = Page { rows: Vec::new(), after: source.after, limit, bytes: 0 };
        match table {
            Table::Entries => source.entries(&mut page),
            Table::Lines => source.lines(&mut page),
            Table::Blocks => source.blocks(&mut page),
            Table::Weights => source.weights(&mut page),
            Table::Payouts => source.payouts(&mut page),
            Table::Transactions => source.transactions(&mut page),
            Table::Tiers => source.tiers(&mut page),
            Table::Statements => source.by_miner(&mut page, Source::statement),
            Table::DailyWork => source.by_miner(&mut page, Source::daily_work),
            Table::WorkerWork => source.by_miner(&mut page, Source::worker_work),
            Table::Credits => source.by_miner(&mut page, Source::credits),
        }?;
        Ok(page.rows)
    }
}

/// Returns the settlement of a block if the block's weights belong to the segment.
pub(super) fn settled_in<'b>(
    range: &SegmentRange,
    found: &'b row::Block,
) -> Option<&'b row::Settled> {
    match &found.end {
        Some(block::End::Settled(end)) if end.settled_at_ms < start_ms(range.end_day) => Some(end),
        _ => None,
    }
}

struct Page<'a> {
    rows: Vec<Row>,
    after: &'a [Value],
    limit: usize,
    bytes: usize,
}

impl Page<'_> {
    /// Adds a row unless it belongs to an earlier or later page.
    fn offer(&mut self, row: Row) {
        let is_new = self.after.is_empty() || row.get(..self.after.len()) > Some(self.after);
        if is_new && self.flow().is_continue() {
            if let Some(Bytes(bytes)) = row.last() {
                self.bytes += bytes.len();
            }
            self.rows.push(row);
        }
    }

    fn flow(&self) -> ControlFlow<()> {
        if self.rows.len() < self.limit && self.bytes < PAGE_BYTES_MAX {
            Continue(())
        } else {
            Break(())
        }
    }
}

/// Feeds rows to a page, starting at or shortly before the key `after`.
struct Source<'a> {
    view: &'a LedgerView<'a>,
    range: &'a SegmentRange,
    after: &'a [Value],
}

impl Source<'_> {
    /// Visits records until the page is full.
    fn each<R: Record>(
        &self,
        page: &mut Page<'_>,
        records: Range<R>,
        mut visit: impl FnMut(&mut Page<'_>, &[u8], R) -> Result<()>,
    ) -> Result<()> {
        each(self.view.state, records, Direction::Ascending, |key, it| {
            visit(page, key, it)?;
            Ok(page.flow())
        })
    }

    /// Returns the value of the first column at which to resume.
    fn first(&self, min: u64) -> u64 {
        number_at(self.after, 0).max(min)
    }

    /// Returns the number that follows `prefix` in the previous page's last key, or 0 if that key
    /// has a different prefix.
    fn resume_after(&self, prefix: &[u64]) -> u64 {
        let is_same = |(column, number): (usize, &u64)| number_at(self.after, column) == *number;
        if prefix.iter().enumerate().all(is_same) { number_at(self.after, prefix.len()) } else { 0 }
    }

    fn entry_range(&self) -> Range<row::JournalEntry> {
        key::journal_entries_between(self.first(self.range.first_index), self.range.end_index)
    }

    fn block_range(&self) -> Range<row::Block> {
        key::blocks_between(self.first(self.range.first_block), self.range.end_block)
    }

    fn payout_range(&self) -> Range<row::Payout> {
        key::payouts_between(self.first(self.range.first_payout), self.range.end_payout)
    }

    fn entries(&self, page: &mut Page<'_>) -> Result<()> {
        self.each(page, self.entry_range(), |page, _, entry| {
            page.offer(entry_row(&entry));
            Ok(())
        })
    }

    fn lines(&self, page: &mut Page<'_>) -> Result<()> {
        self.each(page, self.entry_range(), |page, _, entry| {
            let index = entry.index;
            let kind = kind_number(entry.kind());
            let lines = key::journal_lines(index, entry.kind(), self.resume_after(&[index, kind]));
            self.each(page, lines, |page, key, line| {
                let number = key::miner_of_line(key).ok_or_else(|| damaged("journal line"))?;
                let miner = self.view.address_of(number)?;
                page.offer(line_row([index, kind, number], miner, &line)?);
                Ok(())
            })
        })
    }

    fn blocks(&self, page: &mut Page<'_>) -> Result<()> {
        self.each(page, self.block_range(), |page, _, found| {
            if let Some(settled) = settled_in(self.range, &found) {
                page.offer(vec![
                    Unsigned(found.number),
                    Text(hex::encode(&found.hash)),
                    Unsigned(found.height),
                    Text(scheme_name(found.scheme()).to_owned()),
                    Text(found.miner.clone()),
                    Unsigned(found.found_at_ms),
                    Unsigned(settled.settled_at_ms),
                    Unsigned(settled.amount_atomic),
                    Unsigned(settled.fee_atomic),
                    Wide(weights::total(&found)?),
                ]);
            }
            Ok(())
        })
    }

    fn weights(&self, page: &mut Page<'_>) -> Result<()> {
        self.each(page, self.block_range(), |page, _, found| {
            if settled_in(self.range, &found).is_none() {
                return Ok(());
            }
            let last = self.resume_after(&[found.number]);
            weights::each_weight(self.view.state, found.number, |(number, weight)| {
                if number > last && page.flow().is_continue() {
                    let miner = Text(self.view.address_of(number)?);
                    let block = Unsigned(found.number);
                    page.offer(vec![block, Unsigned(number), miner, Wide(weight)]);
                }
                Ok(())
            })
        })
    }

    fn payouts(&self, page: &mut Page<'_>) -> Result<()> {
        let end_ms = start_ms(self.range.end_day);
        self.each(page, self.payout_range(), |page, _, record| {
            let (status, tx_hash) = match &record.end {
                Some(payout::End::Confirmed(end)) if end.confirmed_at_ms < end_ms => {
                    ("confirmed", hex::encode(&end.tx_hash))
                }
                Some(payout::End::Released(_)) => ("released", String::new()),
                // A confirmation after the segment's end is that of an abandoned payout.
                None | Some(payout::End::Confirmed(_) | payout::End::Abandoned(_)) => {
                    ("abandoned", String::new())
                }
            };
            for (payee, position) in record.payees.into_iter().zip(0..) {
                page.offer(vec![
                    Unsigned(record.id),
                    Unsigned(position),
                    Text(payee.address),
                    Unsigned(payee.debit_atomic),
                    Unsigned(payee.transfer_atomic),
                    Unsigned(record.reserved_at_ms),
                    Text(status.to_owned()),
                    Text(tx_hash.clone()),
                ]);
            }
            Ok(())
        })
    }

    fn transactions(&self, page: &mut Page<'_>) -> Result<()> {
        self.each(page, self.payout_range(), |page, _, record| {
            self.each(page, key::variants(record.id), |page, key, variant| {
                page.offer(vec![
                    Unsigned(record.id),
                    Unsigned(key::number_at_end(key).ok_or_else(|| damaged("variant"))?),
                    Text(hex::encode(&variant.tx_hash)),
                    Unsigned(variant.fee_atomic),
                    Bytes(variant.tx),
                ]);
                Ok(())
            })
        })
    }

    /// Every settings change starts with a row of zeros, so that a change that removes all rebates
    /// is visible.
    fn tiers(&self, page: &mut Page<'_>) -> Result<()> {
        let audits = key::audits_between(self.first(self.range.first_index), self.range.end_index);
        self.each(page, audits, |page, _, audit| {
            let Some(Change::Settings(settings)) = audit.change else {
                return Ok(());
            };
            let rules = *settings.incentives.unwrap_or_default();
            let mut rows = vec![(String::new(), 0_u64, 0_u32, 0_u32)];
            for tier in rules.tiers {
                let miner = String::new();
                rows.push((miner, tier.hashrate_min, tier.days_min, tier.rebate_bps));
            }
            let manual = rules.address_rebates_bps.into_iter();
            rows.extend(manual.map(|(miner, rebate_bps)| (miner, 0, 0, rebate_bps)));
            for ((miner, hashrate, days, rebate_bps), position) in rows.into_iter().zip(0..) {
                page.offer(vec![
                    Unsigned(audit.index),
                    Unsigned(position),
                    Unsigned(audit.time_ms),
                    Text(miner),
                    Unsigned(hashrate),
                    Unsigned(u64::from(days)),
                    Unsigned(u64::from(rebate_bps)),
                ]);
            }
            Ok(())
        })
    }

    fn by_miner(
        &self,
        page: &mut Page<'_>,
        offer: impl Fn(&Self, &mut Page<'_>, u64, &str) -> Result<()>,
    ) -> Result<()> {
        let miners = self.view.load(key::totals())?.unwrap_or_default().miners;
        for number in self.first(1)..=miners {
            if page.flow().is_break() {
                break;
            }
            offer(self, page, number, &self.view.address_of(number)?)?;
        }
        Ok(())
    }

    fn statement(&self, page: &mut Page<'_>, number: u64, miner: &str) -> Result<()> {
        let first = self.resume_after(&[number]).max(self.range.first_index);
        let indexes = first..self.range.end_index;
        self.view.each_stored_line(number, indexes, |position, line| {
            let key = [number, position.0, kind_number(position.1)];
            page.offer(line_row(key, miner.to_owned(), &line)?);
            Ok(page.flow())
        })
    }

    fn days(&self) -> SeriesQuery {
        SeriesQuery {
            step: Step::Day,
            since_ms: start_ms(self.range.first_day),
            before_ms: start_ms(self.range.end_day),
        }
    }

    fn daily_work(&self, page: &mut Page<'_>, number: u64, miner: &str) -> Result<()> {
        let stored = self.view.load(key::miner(miner))?.unwrap_or_default();
        let owner = Owner::Miner(number);
        for span in self.view.series(owner, stored.running, self.days())? {
            page.offer(work_row(&[Unsigned(number)], miner, &span));
        }
        Ok(())
    }

    fn worker_work(&self, page: &mut Page<'_>, number: u64, miner: &str) -> Result<()> {
        const WORKERS_PER_READ: usize = 256;
        let mut after = None;
        loop {
            let workers = self.view.worker_rows(miner, after.as_deref(), WORKERS_PER_READ)?;
            let is_last = workers.len() < WORKERS_PER_READ;
            for (name, worker) in workers {
                let prefix = [Unsigned(number), Text(name.clone())];
                if self.after.get(..prefix.len()) <= Some(&prefix[..]) {
                    let owner = Owner::Worker(number, &name);
                    for span in self.view.series(owner, worker.running, self.days())? {
                        page.offer(work_row(&prefix, miner, &span));
                    }
                }
                if page.flow().is_break() {
                    return Ok(());
                }
                after = Some(name);
            }
            if is_last {
                return Ok(());
            }
        }
    }

    fn credits(&self, page: &mut Page<'_>, number: u64, miner: &str) -> Result<()> {
        let credits = key::credits_between(number, self.range.first_day, self.range.end_day);
        self.each(page, credits, |page, _, credit| {
            let party = self.view.load(key::credit_party(number, credit.day))?;
            let party = party.unwrap_or_default().miners;
            page.offer(credit_row(number, miner, &credit, &party));
            Ok(())
        })
    }
}
