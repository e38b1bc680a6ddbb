//! Decides who earns from a stray block, whose scheme and weights the chain does not show
//! (guarantee P4).
//!
//! Miners return to a restored pool before its lost blocks are distributed, so the restore records
//! what was being mined. Each restore keeps its record, because a backup may be taken and restored
//! in the middle of a recovery.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use raftpool_proto::command::{AdoptBlock, Scheme};
use raftpool_proto::ledger as row;
use row::block::End;

use crate::accounting::check::invalid;
use crate::accounting::draft::Draft;
use crate::accounting::settings::is_offered;
use crate::mining::blocks::weights::{self, BLOCKS_KEPT};
use crate::mining::meter;
use crate::mining::shares::schemes::is_paid_per_share;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::record::each;
use crate::storage::state::Direction;
use crate::storage::version::Rule;

/// The first restore freezes the window under this number, which no block reaches.
const FIRST_WEIGHTS_NUMBER: u64 = 1 << 63;

/// PPLNS weights that a stray block can borrow.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WeightsSource {
    /// The block for which the weights were frozen, or 0 for the window: that of the backup if a
    /// restore lost the stray block, and otherwise the current one.
    pub block_number: u64,
    /// Ledger time at which the window had these weights.
    pub time_ms: u64,
}

/// The scheme of a stray block for which the operator names none.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum StrayScheme {
    Presumed(Scheme),
    /// The operator must choose. Lists the recent work of each scheme at the backup, largest first.
    Ambiguous(Vec<(Scheme, u64)>),
}

/// Freezes the window of a restored state. Returns the records of all restores, including this one.
pub(crate) fn record_restore(
    draft: &mut Draft<'_>,
) -> Result<Vec<row::RestoredWork>, CommandError> {
    let mut records = draft.get_or_default(&key::beginning())?.work;
    if !draft.has_rule(Rule::RestoredWork)? {
        return Ok(records);
    }
    let work = row::RestoredWork {
        restored_at_ms: draft.time_ms,
        weights_number: FIRST_WEIGHTS_NUMBER + records.len() as u64,
        schemes: draft.view().recent_work_by_scheme()?,
        ..draft.view().current_work()?
    };
    if work.window_time_ms.is_some() {
        weights::freeze(draft, work.weights_number, "")?;
    }
    records.push(work);
    Ok(records)
}

/// Gives the block with this number the weights that `command` names, and returns their total.
pub(super) fn borrow_weights(
    draft: &mut Draft<'_>,
    command: &AdoptBlock,
    number: u64,
) -> Result<u128, CommandError> {
    let work = draft.view().work_at(command.mined_at_ms)?;
    if was_closed(&work, command.mined_at_ms) && draft.has_rule(Rule::RestoredWork)? {
        return Err(
            invalid("scheme", "PPLNS was no longer offered when the block was mined").into()
        );
    }
    let total = match command.weights_block_number {
        0 if work.window_time_ms.is_none() => 0,
        0 if work.weights_number > 0 => weights::copy(draft, work.weights_number, number)?,
        0 => weights::freeze(draft, number, "")?,
        from if from > work.last_block_number => 0,
        from => weights::copy(draft, from, number)?,
    };
    if total == 0 {
        let problem = "does not refer to a block with PPLNS weights";
        return Err(invalid("weights_block_number", problem).into());
    }
    Ok(total)
}

/// A closed window does not move, so it would pay its last miners indefinitely.
fn was_closed(work: &row::RestoredWork, time_ms: u64) -> bool {
    work.is_window_closed && work.window_time_ms < Some(time_ms)
}

impl LedgerView<'_> {
    /// Returns the scheme of the backup's miners if a restore lost the block, and otherwise PPLNS.
    pub fn stray_scheme(&self, mined_at_ms: u64) -> ViewResult<StrayScheme> {
        let Some(restored) = self.restored_work(mined_at_ms)? else {
            return Ok(StrayScheme::Presumed(Scheme::Pplns));
        };
        let mut mined: Vec<_> = restored
            .schemes
            .into_iter()
            .map(|(scheme, work)| (Scheme::try_from(scheme).unwrap_or_default(), work))
            .collect();
        mined.sort_by_key(|(_, work)| std::cmp::Reverse(*work));
        let is_reserve_only = mined.iter().all(|(scheme, _)| is_paid_per_share(*scheme));
        Ok(match mined[..] {
            [(Scheme::Pplns, _)] => StrayScheme::Presumed(Scheme::Pplns),
            [(largest, _), ..] if is_reserve_only => StrayScheme::Presumed(largest),
            _ => StrayScheme::Ambiguous(mined),
        })
    }

    /// Returns the PPLNS weights closest to `time_ms`, from the window or a block that still has its
    /// weights, but not from after a restore that lost that time. Returns `None` if there are none,
    /// or if the window was closed by then.
    pub fn weights_nearest(&self, time_ms: u64) -> ViewResult<Option<WeightsSource>> {
        let work = self.work_at(time_ms)?;
        if was_closed(&work, time_ms) {
            return Ok(None);
        }
        let source = |block_number, time_ms| WeightsSource { block_number, time_ms };
        let window = work.window_time_ms.map(|at| source(0, at));
        if window.is_some_and(|window| window.time_ms <= time_ms) {
            return Ok(window);
        }
        let mut sources = Vec::from_iter(window);
        let mut remaining = BLOCKS_KEPT;
        let blocks = key::blocks_below(work.last_block_number.checked_add(1));
        each(self.state, blocks, Direction::Descending, |_, block| {
            // Skip adopted blocks, whose weights date from a different time than their row.
            let has_weights = block.mined_at_ms == 0
                && block.weights_segment == 0
                && match &block.end {
                    Some(End::Orphaned(orphaned)) => orphaned.keeps_weights,
                    _ => true,
                }
                && weights::total(&block)? > 0;
            sources.extend(has_weights.then(|| source(block.number, block.found_at_ms)));
            remaining -= 1;
            Ok(if remaining == 0 || has_weights && block.found_at_ms <= time_ms {
                ControlFlow::Break(())
            } else {
                ControlFlow::Continue(())
            })
        })?;
        let distance = |source: &WeightsSource| source.time_ms.abs_diff(time_ms);
        Ok(sources.into_iter().min_by_key(distance))
    }

    fn work_at(&self, time_ms: u64) -> ViewResult<row::RestoredWork> {
        self.restored_work(time_ms)?.map_or_else(|| self.current_work(), Ok)
    }

    /// Returns the record of the first restore since `time_ms`.
    fn restored_work(&self, time_ms: u64) -> ViewResult<Option<row::RestoredWork>> {
        let restore = self.load(key::beginning())?.unwrap_or_default();
        Ok(restore.work.into_iter().find(|work| time_ms <= work.restored_at_ms))
    }

    /// Describes the current window, which is not frozen.
    fn current_work(&self) -> ViewResult<row::RestoredWork> {
        let window = self.load(key::window())?.unwrap_or_default();
        let newest = self.load(key::window_entry(window.next_entry.saturating_sub(1)))?;
        Ok(row::RestoredWork {
            last_block_number: self.load(key::totals())?.unwrap_or_default().blocks,
            window_time_ms: newest.map(|entry| entry.time_ms),
            is_window_closed: !self.settings()?.unwrap_or_default().pplns_offered,
            ..row::RestoredWork::default()
        })
    }

    /// Sums the workers' meters up to the pool's newest share. Recent blocks would be too few in a
    /// small pool, and outdated after a change of schemes.
    fn recent_work_by_scheme(&self) -> ViewResult<BTreeMap<i32, u64>> {
        let settings = self.settings()?.unwrap_or_default();
        let totals = self.load(key::totals())?.unwrap_or_default();
        let minute = totals.meter.unwrap_or_default().newest_minute;
        let mut sums = BTreeMap::<i32, u64>::new();
        each(self.state, key::all_workers_after(None), Direction::Ascending, |_, worker| {
            let scheme = match worker.scheme() {
                Scheme::Unspecified => return Ok(ControlFlow::Continue(())),
                scheme if is_offered(&settings, scheme) => scheme,
                _ => settings.default_scheme(),
            };
            let work = meter::recent_work(&worker.meter.unwrap_or_default(), minute);
            if work > 0 {
                let sum = sums.entry(scheme.into()).or_default();
                *sum = sum.saturating_add(work.try_into().unwrap_or(u64::MAX));
            }
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(sums)
    }
}
