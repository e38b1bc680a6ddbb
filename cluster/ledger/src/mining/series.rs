//! Time series of accepted and rejected work for the pool, each miner and each worker, in spans of
//! ten minutes, an hour and a day.
//!
//! The running ten-minute span is stored in the owner's record, which every share updates anyway,
//! so it costs no extra write. On the owner's first work after the span ends, it is written out
//! once and added to its hour and day, and expired spans are deleted. Days are kept until they are
//! archived, so an owner's pruned work, days and running span sum to its lifetime total.

pub(crate) mod verify;
pub(crate) mod view;

use std::collections::BTreeMap;

use raftpool_proto::ledger as row;

use crate::accounting::draft::Draft;
use crate::storage::arithmetic::{add, add_wide};
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::record::{decode_u128, encode_u128};
use crate::storage::state::StateError;
use crate::storage::step::{FINEST, Owner};

pub use crate::storage::step::Step;

/// Accepted shares that are recorded together.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Work {
    pub(crate) shares: u64,
    pub(crate) work: u128,
}

impl Work {
    pub(crate) fn add(&mut self, difficulty: u64) {
        // A batch holds at most 2^16 shares of at most 2^64 each.
        self.shares += 1;
        self.work += u128::from(difficulty);
    }
}

/// Counts of rejected shares, by reason.
pub(crate) type Rejects = BTreeMap<i32, u64>;

/// Adds accepted and rejected shares to the running span, closing the previous span first if it has
/// ended.
pub(crate) fn record_work(
    draft: &mut Draft<'_>,
    owner: Owner<'_>,
    running: &mut Option<row::RunningSpan>,
    work: Work,
    rejects: &Rejects,
) -> Result<(), CommandError> {
    let running = running.get_or_insert_default();
    let number = FINEST.number_at(draft.time_ms);
    if running.number != number {
        close(draft, owner, running)?;
        *running = row::RunningSpan { number, span: None };
    }
    let span = running.span.get_or_insert_default();
    span.shares = add(span.shares, work.shares, "shares in an interval")?;
    span.work = encode_u128(add_wide(decode_u128(&span.work)?, work.work, "work in an interval")?);
    count(&mut span.rejects, rejects);
    Ok(())
}

fn close(
    draft: &mut Draft<'_>,
    owner: Owner<'_>,
    running: &row::RunningSpan,
) -> Result<(), CommandError> {
    let Some(span) = &running.span else {
        return Ok(());
    };
    let start_ms = start_of(running);
    for step in Step::ALL {
        let key = key::span(owner, step, step.number_at(start_ms));
        draft.change(key, |stored| merge(stored, span).map_err(CommandError::from))?;
        delete_expired(draft, owner, step)?;
    }
    Ok(())
}

/// Deletes an owner's spans that are past their retention period.
fn delete_expired(draft: &mut Draft<'_>, owner: Owner<'_>, step: Step) -> Result<(), CommandError> {
    let oldest = step.oldest_at(draft.time_ms);
    if oldest == 0 {
        return Ok(());
    }
    draft.delete_all(key::spans_between(owner, step, 0, oldest))?;
    Ok(())
}

/// Returns the start time of a running span.
pub(crate) fn start_of(running: &row::RunningSpan) -> u64 {
    running.number.saturating_mul(FINEST.length_ms())
}

/// Adds one span to another.
pub(crate) fn merge(into: &mut row::Span, span: &row::Span) -> Result<(), StateError> {
    // These sums cannot overflow, because the owner's totals were checked when the work was
    // recorded.
    into.shares = into.shares.saturating_add(span.shares);
    into.work = encode_u128(decode_u128(&into.work)?.saturating_add(decode_u128(&span.work)?));
    count(&mut into.rejects, &span.rejects);
    Ok(())
}

/// Merges per-reason counts.
pub(crate) fn count(into: &mut Rejects, counts: &Rejects) {
    // Saturating is safe: the counts are reported by nodes and do not affect payments.
    for (reason, count) in counts {
        let total = into.entry(*reason).or_default();
        *total = total.saturating_add(*count);
    }
}
