//! Queries for the next archiving step.

use std::ops::ControlFlow;

use raftpool_proto::command::{BonusPeriod, SegmentRange};
use raftpool_proto::ledger::{CreditPhase, block, payout};

use super::PRUNING_NOTICE_DAYS;
use crate::accounting::history::retention::{history_days, is_configured};
use crate::accounting::history::segment::{Segment, Stage};
use crate::mining::blocks::is_done;
use crate::storage::key;
use crate::storage::period::{Period, date_of, day_of, start_ms};
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::{each, keys};
use crate::storage::state::Direction;
use crate::storage::step::{Owner, Step};
use crate::storage::version::Rule;

/// The leader's next archiving action.
#[derive(Debug, Clone, PartialEq)]
pub enum ArchiveStep {
    /// Write the files of this range, and propose `SealSegment`.
    Seal(SegmentRange),
    /// Make the files durable, and propose `StoreSegment`.
    Store(Segment),
    /// Propose `PruneSegment`.
    Prune(Segment),
}

/// Returns the month of a segment, such as `2026-01`.
pub fn month_name(range: &SegmentRange) -> String {
    match date_of(range.end_day.saturating_sub(1)) {
        Some(date) => date.strftime("%Y-%m").to_string(),
        None => format!("day-{}", range.end_day),
    }
}

impl LedgerView<'_> {
    /// Returns the leader's next archiving action, or `None` if nothing is due.
    pub fn archive_step(&self) -> Result<Option<ArchiveStep>> {
        if self.notice_days_left()? > 0 {
            return Ok(None);
        }
        let newest = self.newest_segment()?;
        let Some(segment) = newest.filter(|it| it.stage != Stage::Pruned) else {
            return Ok(self.next_segment()?.map(ArchiveStep::Seal));
        };
        Ok(match segment.stage {
            Stage::Sealed => Some(ArchiveStep::Store(segment)),
            Stage::Stored if !self.is_expired(segment.range.end_day)? => None,
            _ => Some(ArchiveStep::Prune(segment)),
        })
    }

    /// Returns the number of days with work until the coin's first pruning, or `None` if it has
    /// begun or is not going to happen.
    pub fn days_until_first_pruning(&self) -> Result<Option<u32>> {
        if self.boundary()?.number > 0 || !self.has_rule(Rule::Archive)? {
            return Ok(None);
        }
        let days = self.settings()?.as_ref().and_then(history_days);
        let Some((days, end_day)) = days.zip(self.end_of_first_month(0)?) else {
            return Ok(None);
        };
        Ok(Some(self.days_left(end_day, days)?.max(self.notice_days_left()?)))
    }

    /// Returns the range that can be sealed now, if any.
    pub fn next_segment(&self) -> Result<Option<SegmentRange>> {
        if !self.has_rule(Rule::Archive)? {
            return Ok(None);
        }
        let previous = match self.newest_segment()? {
            Some(segment) if segment.stage != Stage::Pruned => return Ok(None),
            Some(segment) => segment.range,
            None => SegmentRange::default(),
        };
        let Some(end_day) = self.end_of_first_month(previous.end_day)? else {
            return Ok(None);
        };
        let run = self.credit_run()?;
        if !self.is_expired(end_day)? || (run.phase != CreditPhase::Done && run.day < end_day) {
            return Ok(None);
        }
        let end_ms = start_ms(end_day);
        let last = self.page_rev(key::journal_times_below(end_ms), 1, |_, it| Ok(it.number))?;
        let first_block = previous.end_block.max(1);
        let first_payout = previous.end_payout.max(1);
        Ok(Some(SegmentRange {
            number: previous.number + 1,
            first_day: previous.end_day,
            end_day,
            first_index: previous.end_index,
            end_index: last.first().map_or(previous.end_index, |index| index + 1),
            first_block,
            end_block: self.first_block_open_at(first_block, end_ms)?,
            first_payout,
            end_payout: self.first_payout_open_at(first_payout, end_ms)?,
        }))
    }

    /// Returns whether the days before `end_day` are outside the period kept in full detail. Only
    /// days with work count, so a forward clock jump expires nothing.
    pub(super) fn is_expired(&self, end_day: u64) -> Result<bool> {
        let Some(days) = self.settings()?.as_ref().and_then(history_days) else {
            return Ok(false);
        };
        Ok(self.days_left(end_day, days)? == 0)
    }

    /// Returns how many days the first pruning still waits for the operator to choose a retention,
    /// which is possible only after finalization. This delays the leader; commands ignore it, so
    /// that the logs of earlier releases keep their meaning.
    fn notice_days_left(&self) -> Result<u32> {
        if self.boundary()?.number > 0 || self.settings()?.as_ref().is_some_and(is_configured) {
            return Ok(0);
        }
        self.days_left(day_of(self.finalized_version()?.time_ms) + 1, PRUNING_NOTICE_DAYS)
    }

    /// Returns how many of `days` days with work, from `first_day` onwards, are still to come.
    fn days_left(&self, first_day: u64, days: u32) -> Result<u32> {
        let later = key::spans_between(Owner::Pool, Step::Day, first_day, u64::MAX);
        let passed = keys(self.state, later, days as usize)?.len();
        Ok(days - u32::try_from(passed).unwrap_or(days))
    }

    /// Returns the day after the first month that has work from `first_day` onwards.
    fn end_of_first_month(&self, first_day: u64) -> Result<Option<u64>> {
        let days = key::spans_between(Owner::Pool, Step::Day, first_day, u64::MAX);
        let first = keys(self.state, days, 1)?.pop().and_then(|key| key.step_and_number());
        Ok(first.map(|(_, day)| Period::containing(BonusPeriod::Month, day).last_day + 1))
    }

    /// Returns the number of the first block, from `first` onwards, that had not ended by
    /// `time_ms`.
    fn first_block_open_at(&self, first: u64, time_ms: u64) -> Result<u64> {
        let mut next = first;
        let blocks = key::blocks_between(first, u64::MAX);
        each(self.state, blocks, Direction::Ascending, |_, found| {
            let ended_at_ms = match &found.end {
                Some(block::End::Settled(end)) if is_done(&found) => end.settled_at_ms,
                Some(block::End::Orphaned(end)) => end.orphaned_at_ms,
                _ => u64::MAX,
            };
            if ended_at_ms >= time_ms {
                return Ok(ControlFlow::Break(()));
            }
            next = found.number + 1;
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(next)
    }

    /// Returns the ID of the first payout, from `first` onwards, that had not ended by `time_ms`.
    fn first_payout_open_at(&self, first: u64, time_ms: u64) -> Result<u64> {
        let mut next = first;
        let payouts = key::payouts_between(first, u64::MAX);
        each(self.state, payouts, Direction::Ascending, |_, record| {
            let ended_at_ms = match &record.end {
                Some(payout::End::Confirmed(end)) => end.confirmed_at_ms,
                Some(payout::End::Released(end)) => end.released_at_ms,
                Some(payout::End::Abandoned(end)) => end.abandoned_at_ms,
                None => u64::MAX,
            };
            if ended_at_ms >= time_ms {
                return Ok(ControlFlow::Break(()));
            }
            next = record.id + 1;
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(next)
    }
}
