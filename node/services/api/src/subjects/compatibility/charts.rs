//! Hashrates and share rates over time, computed from the ledger's series.

use raftpool_base::time::DAY_MS;
use raftpool_ledger::series::Step;
use raftpool_ledger::view::{SeriesQuery, Span};

/// Minimum elapsed time of a span. A younger span has too few shares for a meaningful rate.
const ELAPSED_MIN_MS: u64 = 60_000;

/// The time range of a chart, which ends now.
#[derive(Clone, Copy)]
pub(super) struct Chart {
    pub(super) step: Step,
    pub(super) range_ms: u64,
    pub(super) now_ms: u64,
}

/// Mean rates during one step.
pub(super) struct Sample {
    pub(super) start_ms: u64,
    pub(super) hashrate: u64,
    pub(super) shares_per_second: f64,
}

impl Chart {
    /// Returns a chart of the current ten-minute span and the previous one.
    pub(super) fn recent(now_ms: u64) -> Self {
        let step = Step::TenMinutes;
        Self { step, range_ms: step.length_ms() + now_ms % step.length_ms(), now_ms }
    }

    /// Returns a chart of the last 24 hours.
    pub(super) fn day(now_ms: u64) -> Self {
        Self { step: Step::TenMinutes, range_ms: DAY_MS, now_ms }
    }

    pub(super) fn query(self) -> SeriesQuery {
        SeriesQuery {
            step: self.step,
            since_ms: self.now_ms.saturating_sub(self.range_ms),
            before_ms: u64::MAX,
        }
    }

    /// Returns the mean share rate over the whole range.
    pub(super) fn shares_per_second(self, spans: &[Span]) -> f64 {
        let shares: f64 = spans.iter().map(|span| span.shares as f64).fold(0.0, |a, b| a + b);
        shares * 1_000.0 / self.range_ms as f64
    }

    /// Returns one sample per step, starting at the first span. The ledger omits idle spans; they
    /// become zeros here, because clients plot samples at equal intervals.
    pub(super) fn samples(self, spans: &[Span]) -> Vec<Sample> {
        let step_ms = self.step.length_ms();
        let mut start_ms = spans.first().map_or(u64::MAX, |span| span.start_ms);
        let mut spans = spans.iter().peekable();
        let mut samples = Vec::new();
        while self.now_ms.saturating_sub(start_ms) >= ELAPSED_MIN_MS {
            let elapsed_ms = step_ms.min(self.now_ms - start_ms);
            let span = spans.next_if(|span| span.start_ms == start_ms);
            let (work, shares) = span.map_or((0, 0), |span| (span.work, span.shares));
            let hashrate = work.saturating_mul(1_000) / u128::from(elapsed_ms);
            samples.push(Sample {
                start_ms,
                hashrate: u64::try_from(hashrate).unwrap_or(u64::MAX),
                shares_per_second: shares as f64 * 1_000.0 / elapsed_ms as f64,
            });
            start_ms = start_ms.saturating_add(step_ms);
        }
        samples
    }
}
