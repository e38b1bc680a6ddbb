//! Rewinds the timestamps of miners, workers, the PPLNS window and the time series.

use std::ops::ControlFlow;

use raftpool_proto::ledger as row;

use super::{Now, rewrite, rewrite_one};
use crate::accounting::draft::Draft;
use crate::mining::series::merge;
use crate::storage::error::CommandError;
use crate::storage::key::{self, Key};
use crate::storage::record::each_key;
use crate::storage::state::Direction;
use crate::storage::step::{FINEST, Step};

pub(super) fn rewind(draft: &mut Draft<'_>, now: Now) -> Result<(), CommandError> {
    rewrite_one(draft, key::totals(), |totals| {
        running(&mut totals.running, now);
        meter(&mut totals.meter, now);
    })?;
    rewrite(draft, key::miners_after(None), |miner| {
        now.cap(&mut miner.first_share_ms);
        now.cap(&mut miner.last_share_ms);
        running(&mut miner.running, now);
        miner.earnings = None;
        for position in miner.due.iter_mut().chain(&mut miner.reserved_due) {
            now.cap(&mut position.time_ms);
        }
        if let Some(fees) = &mut miner.open_fees {
            now.cap_day(&mut fees.day);
        }
        if miner.counted_day >= now.day() {
            miner.counted_day = 0;
        }
    })?;
    rewrite_one(draft, key::luck_findings(), |record| {
        for finding in &mut record.findings {
            now.cap(&mut finding.time_ms);
        }
    })?;
    for workers in [key::all_workers_after(None), key::all_retired_workers()] {
        rewrite(draft, workers, |worker| {
            now.cap(&mut worker.last_share_ms);
            running(&mut worker.running, now);
            meter(&mut worker.meter, now);
        })?;
    }
    rewrite(draft, key::window_entries_from(0), |entry| {
        now.cap(&mut entry.time_ms);
    })?;
    spans(draft, now)
}

fn running(span: &mut Option<row::RunningSpan>, now: Now) {
    if let Some(span) = span {
        span.number = span.number.min(FINEST.number_at(now.0));
    }
}

/// Resets a future-dated meter. While the ledger time was stalled, all work accumulated in a single
/// minute.
fn meter(meter: &mut Option<row::Meter>, now: Now) {
    meter.take_if(|meter| meter.newest_minute > now.0 / 60_000);
}

/// Merges future days into today, because the days must sum to the total work. Shorter future spans
/// are dropped.
fn spans(draft: &mut Draft<'_>, now: Now) -> Result<(), CommandError> {
    let mut future = Vec::new();
    each_key(draft.state(), key::spans(), Direction::Ascending, |key| {
        let key = Key::<row::Span>::from_bytes(key.to_vec());
        let position = key.step_and_number().filter(|(step, at)| *at > step.number_at(now.0));
        future.extend(position.map(|(step, _)| (step, key)));
        ControlFlow::Continue(())
    })?;
    for (step, key) in future {
        if step == Step::Day {
            let span = draft.get_or_default(&key)?;
            draft.change(key.with_number(now.day()), |today| Ok(merge(today, &span)?))?;
        }
        draft.delete(key);
    }
    Ok(())
}
