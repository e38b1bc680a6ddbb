//! Detects pool-wide hashrate slumps. Detection uses only the pool's time series, so every leader
//! finds the same slump, including one during which no node was running.

use raftpool_ledger::view::{self, LedgerView, Span};

use super::series;
use crate::detector::{SPAN_MS, USUAL_SPANS, is_slump};

/// With fewer addresses, a slump is a single miner's problem, and that miner should be notified.
const MINERS_MIN: u64 = 5;
/// The baseline is the median of this many spans, so a lasting drop stops counting as a slump after
/// an hour.
const MEDIAN_SPANS: usize = 12;
/// Minimum number of normal spans between two distinct slumps.
const SLUMP_GAP_SPANS: usize = 3;
/// Minimum elapsed time before the current span is evaluated.
const RUNNING_MIN_MS: u64 = 60_000;

#[derive(Default)]
pub(super) struct SlumpStatus {
    pub(super) is_in_slump: bool,
    /// Start of the most recent slump within about the last day.
    pub(super) slump_ms: Option<u64>,
}

pub(super) fn examine(view: &LedgerView<'_>, now_ms: u64) -> view::Result<SlumpStatus> {
    if view.totals()?.miners < MINERS_MIN {
        return Ok(SlumpStatus::default());
    }
    let day = series::day(now_ms);
    let mut spans = vec![Span::default(); USUAL_SPANS + 1];
    for span in view.pool_series(day)? {
        if let Some(slot) = spans.get_mut(series::span_index(&span, day)) {
            *slot = span;
        }
    }
    let is_low = |index: usize, fraction: f64| {
        let median = |of: fn(&Span) -> u128| {
            let mut before: Vec<_> = spans[index - MEDIAN_SPANS..index].iter().map(of).collect();
            *before.select_nth_unstable(MEDIAN_SPANS / 2).1 as f64 * fraction
        };
        // Require both: shares alone fall when difficulties rise, and work alone when one large
        // miner leaves.
        is_slump(spans[index].shares as f64, median(|span| span.shares.into()))
            && is_slump(spans[index].work as f64, median(|span| span.work))
    };
    let begins = |index: &usize| {
        is_low(*index, 1.0) && !(index - SLUMP_GAP_SPANS..*index).any(|before| is_low(before, 1.0))
    };
    let newest = (MEDIAN_SPANS + SLUMP_GAP_SPANS..USUAL_SPANS).rfind(begins);
    let running_ms = now_ms % SPAN_MS;
    let is_low_now =
        running_ms >= RUNNING_MIN_MS && is_low(USUAL_SPANS, running_ms as f64 / SPAN_MS as f64);
    Ok(SlumpStatus {
        is_in_slump: is_low_now || is_low(USUAL_SPANS - 1, 1.0),
        slump_ms: newest.map(|index| day.since_ms + index as u64 * SPAN_MS),
    })
}
