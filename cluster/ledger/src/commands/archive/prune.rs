//! Replaces the records of a stored segment with summaries.
//!
//! Progress is stored in the ledger, so a new leader can resume and a repeated command simply
//! performs the next step. Each record is added to its summary by the command that deletes it, so
//! the ledger balances after every step.

use std::collections::BTreeMap;

use raftpool_proto::command::{Account, PruneSegment, SegmentRange};
use raftpool_proto::ledger as row;
use raftpool_proto::ledger::{PrunePhase, SegmentStage, payout};

use super::pages::settled_in;
use super::segments::find;
use crate::accounting::check::invalid;
use crate::accounting::draft::Draft;
use crate::accounting::miners;
use crate::mining::series::{merge, start_of};
use crate::storage::error::CommandError;
use crate::storage::key::{self, Range};
use crate::storage::outcome::Outcome;
use crate::storage::period::start_ms;
use crate::storage::record::{damaged, keys};
use crate::storage::step::{Owner, Step};

/// Number of records after which a step ends. A block's weights, a payout, and one month of a miner
/// or worker are never split across steps.
pub const RECORDS_PER_STEP: usize = 1_024;

pub(crate) fn step(draft: &mut Draft<'_>, command: &PruneSegment) -> Result<Outcome, CommandError> {
    let mut segment = find(draft, command.number, &command.hash)?;
    let range = segment.range.unwrap_or_default();
    let mut head = draft.get_or_default(&key::archive_head())?;
    match segment.stage() {
        SegmentStage::Pruned => return Ok(Outcome::Done),
        SegmentStage::Sealed => {
            return Err(invalid("number", "refers to a segment that is not stored yet").into());
        }
        SegmentStage::Stored if !draft.view().is_expired(range.end_day)? => {
            let problem = "refers to a segment within the period of full detail";
            return Err(invalid("number", problem).into());
        }
        SegmentStage::Stored => {
            head.boundary = Some(range);
            head.next = range.first_index;
            head.set_phase(PrunePhase::Journal);
        }
        SegmentStage::Pruning => {}
    }
    let mut pruner = Pruner { draft, head, range, records: 0 };
    while pruner.records < RECORDS_PER_STEP && pruner.head.phase() != PrunePhase::Done {
        pruner.advance()?;
    }
    let head = pruner.head;
    segment.set_stage(match head.phase() {
        PrunePhase::Done => SegmentStage::Pruned,
        _ => SegmentStage::Pruning,
    });
    draft.put(key::archive_head(), &head);
    draft.put(key::segment(range.number), &segment);
    Ok(Outcome::Done)
}

struct Pruner<'d, 'a> {
    draft: &'d mut Draft<'a>,
    head: row::ArchiveHead,
    range: SegmentRange,
    /// Number of records visited in this step.
    records: usize,
}

impl Pruner<'_, '_> {
    /// Prunes the next item of the current phase, or starts the next phase.
    fn advance(&mut self) -> Result<(), CommandError> {
        let (has_more, next_phase, first) = match self.head.phase() {
            PrunePhase::Journal => (self.entry()?, PrunePhase::Weights, self.range.first_block),
            PrunePhase::Weights => (self.block()?, PrunePhase::Payouts, self.range.first_payout),
            PrunePhase::Payouts => (self.payout()?, PrunePhase::Miners, 1),
            PrunePhase::Miners | PrunePhase::Done => (self.miner()?, PrunePhase::Done, 0),
        };
        self.records += 1;
        if !has_more {
            self.head.set_phase(next_phase);
            self.head.next = first;
        }
        Ok(())
    }

    fn summarize(
        &mut self,
        miner: u64,
        change: impl FnOnce(&mut row::MinerSummary),
    ) -> Result<(), CommandError> {
        let key = key::miner_summary(miner, self.range.number);
        self.draft.change(key, |summary| {
            change(summary);
            Ok(())
        })
    }

    /// Deletes a range and returns the number of deleted records.
    fn delete<R>(&mut self, range: Range<R>) -> Result<usize, CommandError> {
        let found = keys(self.draft.state(), range, usize::MAX)?;
        let count = found.len();
        found.into_iter().for_each(|key| self.draft.delete(key));
        self.records += count;
        Ok(count)
    }

    /// Index keys by block and by payout are kept, as are the block and the payout themselves.
    fn entry(&mut self) -> Result<bool, CommandError> {
        let entries = key::journal_entries_between(self.head.next, self.range.end_index);
        let entries = self.draft.view().page(entries, 2, |_, entry| Ok(entry))?;
        let Some(entry) = entries.first() else {
            return Ok(false);
        };
        let index = entry.index;
        let kind = entry.kind();
        self.head.next = index;
        if !self.lines(entry)? {
            return Ok(true);
        }
        self.head.last_miner = 0;
        self.head.partial_amounts.clear();
        add(&mut self.head.amounts, &entry.amounts);
        self.draft.delete(key::journal_entry(index, kind));
        if entries.get(1).is_none_or(|next| next.index != index) {
            self.draft.delete(key::journal_time(entry.time_ms, index));
        }
        let paid = entry.amounts.get(&i32::from(Account::Mature));
        if let Some(paid) = paid.filter(|_| entry.day > 0) {
            self.draft.change(key::credit_summary(entry.day), |day| {
                add(&mut day.entries_atomic, &[(entry.kind, *paid)].into());
                Ok(())
            })?;
        }
        Ok(true)
    }

    /// Returns whether the entry has no lines left.
    fn lines(&mut self, entry: &row::JournalEntry) -> Result<bool, CommandError> {
        let index = entry.index;
        let kind = entry.kind();
        let limit = RECORDS_PER_STEP - self.records;
        let lines = key::journal_lines(index, kind, self.head.last_miner);
        let lines = self.draft.view().page(lines, limit, |key, line| {
            let miner = key::miner_of_line(key).ok_or_else(|| damaged("journal line"))?;
            Ok((miner, line))
        })?;
        for (miner, line) in &lines {
            self.summarize(*miner, |summary| {
                add(&mut summary.amounts, &line.amounts);
                summary.lines += 1;
            })?;
            add(&mut self.head.partial_amounts, &line.amounts);
            self.head.last_miner = *miner;
            self.draft.delete(key::journal_line(index, kind, *miner));
            self.draft.delete(key::statement(*miner, index, kind));
        }
        self.records += lines.len();
        Ok(lines.len() < limit)
    }

    fn block(&mut self) -> Result<bool, CommandError> {
        let number = self.head.next;
        if number >= self.range.end_block {
            return Ok(false);
        }
        self.head.next += 1;
        let mut block = self.draft.get_or_default(&key::block(number))?;
        if settled_in(&self.range, &block).is_some()
            && self.delete(key::block_weights_from(number, 0))? > 0
        {
            block.weights_segment = self.range.number;
            self.draft.put(key::block(number), &block);
        }
        Ok(true)
    }

    /// Transaction hashes are kept so that no transaction is recorded twice. An abandoned payout is
    /// kept in full, because its payees are charged if it executes after all.
    fn payout(&mut self) -> Result<bool, CommandError> {
        let id = self.head.next;
        if id >= self.range.end_payout {
            return Ok(false);
        }
        self.head.next += 1;
        let mut record = self.draft.get_or_default(&key::payout(id))?;
        match record.end {
            None | Some(payout::End::Abandoned(_)) => return Ok(true),
            Some(payout::End::Confirmed(_) | payout::End::Released(_)) => {}
        }
        let mut pruned =
            row::PayeeSummary { segment: self.range.number, ..row::PayeeSummary::default() };
        for payee in std::mem::take(&mut record.payees) {
            pruned.payees += 1;
            pruned.debit_atomic = pruned.debit_atomic.saturating_add(payee.debit_atomic);
            pruned.transfer_atomic = pruned.transfer_atomic.saturating_add(payee.transfer_atomic);
            let miner = self.draft.get_or_default(&key::miner(&payee.address))?;
            self.summarize(miner.number, |summary| summary.payout_ids.push(id))?;
            self.draft.delete(key::miner_payout(&payee.address, id));
            self.records += 1;
        }
        for number in 0..record.variants {
            self.draft.change(key::variant(id, number.into()), |it| {
                it.tx.clear();
                Ok(())
            })?;
            self.records += 1;
        }
        record.pruned = Some(pruned);
        self.draft.put(key::payout(id), &record);
        Ok(true)
    }

    /// Prunes the next worker of a miner, or the miner itself after its last worker.
    fn miner(&mut self) -> Result<bool, CommandError> {
        let number = self.head.next;
        let Some(row::MinerNumber { address }) = self.draft.get(&key::miner_number(number))? else {
            return Ok(false);
        };
        let after = self.head.last_worker.as_deref();
        let mut workers = self.draft.view().worker_rows(&address, after, 1)?;
        if let Some((name, mut worker)) = workers.pop() {
            if self.work(number, Owner::Worker(number, &name), &mut worker.running)? {
                self.draft.put(miners::key_of(&address, &name, &worker), &worker);
            }
            self.head.last_worker = Some(name);
            return Ok(true);
        }
        let mut miner = self.draft.get_or_default(&key::miner(&address))?;
        if self.work(number, Owner::Miner(number), &mut miner.running)? {
            self.draft.put(key::miner(&address), &miner);
        }
        self.credits(number)?;
        self.head.last_worker = None;
        self.head.next += 1;
        Ok(true)
    }

    /// Returns whether the running span was taken. Otherwise an idle owner's next share would add
    /// that span to a pruned day.
    fn work(
        &mut self,
        miner: u64,
        owner: Owner<'_>,
        running: &mut Option<row::RunningSpan>,
    ) -> Result<bool, CommandError> {
        let end_ms = start_ms(self.range.end_day);
        let before = |step: Step| key::spans_between(owner, step, 0, step.number_at(end_ms));
        let view = self.draft.view();
        let mut spans = view.page(before(Step::Day), usize::MAX, |_, span| Ok(span))?;
        let idle = running.as_mut().filter(|it| start_of(it) < end_ms);
        let taken = idle.and_then(|it| it.span.take());
        let is_taken = taken.is_some();
        spans.extend(taken);
        if spans.is_empty() {
            return Ok(false);
        }
        for step in Step::ALL {
            self.delete(before(step))?;
        }
        self.draft.change(key::pruned_work(owner), |total| {
            Ok(spans.iter().try_for_each(|span| merge(total, span))?)
        })?;
        self.summarize(miner, |summary| summary.work_records += spans.len() as u64)?;
        Ok(is_taken)
    }

    fn credits(&mut self, miner: u64) -> Result<(), CommandError> {
        let credits = key::credits_between(miner, self.range.first_day, self.range.end_day);
        let credits = self.draft.view().page(credits, usize::MAX, |_, it| Ok(it))?;
        for credit in &credits {
            self.draft.change(key::credit_summary(credit.day), |day| {
                for (sum, amount_atomic) in [
                    (&mut day.rebates_atomic, credit.rebate_atomic),
                    (&mut day.commissions_atomic, credit.commission_atomic),
                    (&mut day.to_referrers_atomic, credit.to_referrer_atomic),
                ] {
                    *sum = sum.saturating_add(amount_atomic);
                }
                Ok(())
            })?;
            self.draft.delete(key::credit(miner, credit.day));
            if credit.addresses > 1 {
                self.draft.delete(key::credit_party(miner, credit.day));
            }
            self.summarize(miner, |summary| summary.credits += 1)?;
        }
        self.records += credits.len();
        Ok(())
    }
}

/// Saturates: journal sums are bounded by the supply, and an incorrect summary must not stop a
/// node.
fn add(sums: &mut BTreeMap<i32, i64>, amounts: &BTreeMap<i32, i64>) {
    for (account, amount) in amounts {
        let sum = sums.entry(*account).or_default();
        *sum = sum.saturating_add(*amount);
    }
    sums.retain(|_, sum| *sum != 0);
}
