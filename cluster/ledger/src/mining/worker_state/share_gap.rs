//! The longest gap between a worker's shares that chance can explain.
//!
//! The probability that n shares fall into a time T, and none into the following time t, is (T /
//! (T + t))^n. It drops to e^-25 (1 in 7 × 10^10) at t = T × (e^(25 / n) - 1).

use super::OFFLINE_AFTER_MIN_MS;
use crate::mining::series::view::{SeriesQuery, Span};
use crate::mining::workers::Worker;
use crate::storage::reader::{LedgerView, Result};
use crate::storage::step::Step;

/// Natural logarithm of the odds against a gap occurring by chance.
const LOG_ODDS: u128 = 25;
/// 1.0 in fixed point.
const ONE: u128 = 1 << 32;
/// Minimum observation time. The shares of a batch have one timestamp, so a shorter time gives a
/// poor rate estimate.
const OBSERVED_MIN_MS: u64 = 60_000;

/// Returns the gap after which a worker is considered stopped, given that it submitted the shares
/// of `spans` within `observed_ms` and now mines at `difficulty`. Returns `u64::MAX` if there are
/// too few shares.
pub fn max_gap_ms(spans: &[Span], observed_ms: u64, difficulty: u64) -> u64 {
    let works = spans.iter().map(|span| span.work);
    let work = works.fold(0, u128::saturating_add).max(1);
    // Shares of mixed difficulty vary as much as equal shares of their work-weighted mean difficulty.
    let weighted = spans
        .iter()
        .map(|span| mean_difficulty(span).saturating_mul(span.work.saturating_mul(ONE) / work));
    let mean = weighted.fold(0, u128::saturating_add) / ONE;
    let exponent = mean.max(difficulty.into()).max(1);
    let exponent = exponent.saturating_mul(LOG_ODDS * ONE) / work;
    if exponent >= LOG_ODDS * ONE {
        return u64::MAX;
    }
    let gap_ms = exp_m1(exponent).saturating_mul(observed_ms.max(OBSERVED_MIN_MS).into()) / ONE;
    u64::try_from(gap_ms).map_or(u64::MAX, |gap_ms| gap_ms.max(OFFLINE_AFTER_MIN_MS))
}

/// Computes the maximum gap from the day before the worker's last share. Uses hourly spans, because
/// they are retained for longer than a day.
pub(super) fn worker_max_gap_ms(
    view: &LedgerView<'_>,
    address: &str,
    worker: &Worker,
) -> Result<u64> {
    let series = |step, since_ms, before_ms| -> Result<Vec<Span>> {
        let query = SeriesQuery { step, since_ms, before_ms };
        let spans = view.worker_series(address, &worker.name, query)?;
        let spans = spans.into_iter().flatten();
        Ok(spans.filter(|span| span.shares > 0).collect())
    };
    let last_ms = worker.last_share_ms;
    let since_ms = last_ms.saturating_sub(Step::Day.length_ms());
    let mut hours = series(Step::Hour, since_ms, last_ms.saturating_add(1))?;
    // The reported difficulty may predate the shares, or have been lowered because of the gap.
    let newest = hours.last().map_or(0, mean_difficulty);
    let difficulty = u64::try_from(newest).map_or(u64::MAX, |it| it.max(worker.difficulty));
    let Some(first) = hours.first_mut() else {
        return Ok(u64::MAX);
    };
    // Measuring from the start of the hour would make a new worker look slow.
    let end_ms = first.start_ms.saturating_add(Step::Hour.length_ms());
    let spans = series(Step::TenMinutes, first.start_ms, end_ms)?;
    let is_complete = spans.iter().map(|span| span.shares).sum::<u64>() == first.shares;
    let first_span = spans.first().filter(|_| is_complete);
    let mut began_ms = first_span.map_or(first.start_ms, |span| span.start_ms);
    // A run starts only after more than ten idle minutes, so a run that began in this span includes
    // the span's first share.
    let into_span_ms = worker.run_since_ms.checked_sub(began_ms);
    if into_span_ms.is_some_and(|ms| ms < Step::TenMinutes.length_ms()) {
        began_ms = worker.run_since_ms;
        // Exclude that share, which only marks the start of the observation.
        first.work -= mean_difficulty(first);
        first.shares -= 1;
    }
    let observed_ms = last_ms.saturating_sub(began_ms);
    Ok(max_gap_ms(&hours, observed_ms, difficulty))
}

fn mean_difficulty(span: &Span) -> u128 {
    span.work / u128::from(span.shares.max(1))
}

/// Computes e^x - 1 in fixed point from its Taylor series. For x below 25, no product exceeds
/// 2^106.
fn exp_m1(x: u128) -> u128 {
    let mut sum = 0;
    let mut term = x;
    let mut order = 1;
    while term > 0 {
        sum += term;
        order += 1;
        term = term * x / (ONE * order);
    }
    sum
}

#[cfg(test)]
mod tests {
    use raftpool_base::time::HOUR_MS;

    use super::*;

    fn span(shares: u64, difficulty: u64) -> Span {
        Span { shares, work: u128::from(shares) * u128::from(difficulty), ..Span::default() }
    }

    #[test]
    fn gap_matches_formula() {
        // One hour multiplied by e - 1, and by e^5 - 1.
        assert_eq!(max_gap_ms(&[span(25, 7)], HOUR_MS, 0), 6_185_814);
        assert_eq!(max_gap_ms(&[span(5, 7)], HOUR_MS, 0) / 1_000, 530_687);
        assert_eq!(max_gap_ms(&[span(720, 7)], HOUR_MS, 0), OFFLINE_AFTER_MIN_MS);
    }

    #[test]
    fn a_higher_difficulty_counts_as_fewer_shares() {
        assert_eq!(max_gap_ms(&[span(250, 7)], HOUR_MS, 70), 6_185_814);
    }

    #[test]
    fn gap_saturates_for_few_shares_and_extreme_values() {
        assert_eq!(max_gap_ms(&[], 0, 0), u64::MAX);
        assert_eq!(max_gap_ms(&[span(1, 7)], 0, 0), u64::MAX);
        assert!(max_gap_ms(&[span(5, 7)], 0, 0) > HOUR_MS);
        assert_eq!(max_gap_ms(&[span(2, u64::MAX)], u64::MAX, 0), u64::MAX);
    }
}
