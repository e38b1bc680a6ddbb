//! Converts the ledger's time series to tallies for the detector.

use raftpool_base::time::DAY_MS;
use raftpool_ledger::command::RejectReason;
use raftpool_ledger::series::Step;
use raftpool_ledger::view::{self, LedgerView, SeriesQuery, Span};

use crate::detector::{SPAN_MS, Tally, USUAL_SPANS};

/// The completed spans of the last day, oldest first.
pub(super) type Day = [Tally; USUAL_SPANS];

/// Returns the query for the last day's completed spans and the current one.
pub(super) fn day(now_ms: u64) -> SeriesQuery {
    SeriesQuery {
        step: Step::TenMinutes,
        since_ms: (now_ms - now_ms % SPAN_MS).saturating_sub(DAY_MS),
        before_ms: now_ms + 1,
    }
}

fn span_index(span: &Span, day: SeriesQuery) -> usize {
    (span.start_ms.saturating_sub(day.since_ms) / SPAN_MS) as usize
}

/// Returns a worker's spans for the last day, including the current one.
pub(super) fn worker_spans(
    view: &LedgerView<'_>,
    miner: &str,
    worker: &str,
    now_ms: u64,
) -> view::Result<Vec<Span>> {
    let spans = view.worker_series(miner, worker, day(now_ms))?;
    Ok(spans.unwrap_or_default())
}

pub(super) fn day_tallies(spans: &[Span], now_ms: u64) -> Day {
    let (query, mut tallies) = (day(now_ms), [Tally::default(); USUAL_SPANS]);
    for span in spans {
        if let Some(slot) = tallies.get_mut(span_index(span, query)) {
            *slot = tally(span);
        }
    }
    tallies
}

fn tally(span: &Span) -> Tally {
    let pool_faults = [RejectReason::Overloaded, RejectReason::NoQuorum].map(i32::from);
    let rejected = span.rejects.iter().filter(|(reason, _)| !pool_faults.contains(reason));
    let rejected = rejected.fold(0, |sum: u64, (_, count)| sum.saturating_add(*count));
    Tally::new(span.shares, span.work, rejected)
}
