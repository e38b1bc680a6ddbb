//! Statistical tests for low hashrate and high rejection rates. Performs no I/O.
//!
//! Shares arrive randomly, and the baseline is itself estimated from shares. Each test therefore
//! compares two counts and fires only if chance would explain their difference less than once in
//! e^25 (7 × 10^10) trials. A slow or new worker is reported later rather than falsely.

use std::ops::{Add, Sub};

/// Length of each span in a [`History`].
pub const SPAN_MS: u64 = 600_000;
/// Number of spans in the baseline: one day.
pub const USUAL_SPANS: usize = 144;

/// Significance threshold, as the natural logarithm of the odds against chance.
const LOG_ODDS_MIN: f64 = 25.0;
/// Minimum and maximum number of spans evaluated together.
const WINDOW_MIN: usize = 3;
const WINDOW_MAX: usize = 48;
/// Number of rejections that the limit must allow in a window before a low count clears the
/// condition.
const REJECTIONS_TO_CLEAR: f64 = 50.0;

/// Share totals of one or more workers over a period.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct Tally {
    shares: f64,
    rejected: f64,
    work: f64,
    /// Sum of the squared share difficulties, which is the variance of the work.
    squares: f64,
}

impl Tally {
    /// Creates one worker's tally from its accepted shares, their work in expected hashes, and its
    /// rejected shares.
    pub fn new(shares: u64, work: u128, rejected: u64) -> Self {
        let (shares, work) = (shares as f64, work as f64);
        Self { shares, rejected: rejected as f64, work, squares: work * work / shares.max(1.0) }
    }

    /// Returns the difficulty at which uniform shares would have the same variance.
    fn difficulty(self) -> f64 {
        (self.squares / self.work.max(1.0)).max(1.0)
    }
}

/// The result of a test.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Evaluation {
    /// Beyond the limit, with statistical significance.
    Bad {
        /// Number of most recent spans evaluated.
        spans: usize,
        /// Hashes per second, or the number of rejected shares.
        observed: u64,
        /// The baseline hashes per second, or the total number of shares.
        of: u64,
    },
    /// Too close to the limit, or too few shares. The previous result still applies.
    Inconclusive,
    /// Well within the limit.
    Good,
}

/// Consecutive completed spans, starting at the first that has a share.
#[derive(Debug, Clone, Default)]
pub struct History {
    /// Prefix sums of the spans.
    sums: Vec<Tally>,
}

impl History {
    /// Appends the next span.
    pub fn push(&mut self, span: Tally) {
        match self.sums.last() {
            Some(sum) => self.sums.push(*sum + span),
            None if span == Tally::default() => {}
            None => self.sums.push(span),
        }
    }

    /// Returns the number of spans available, up to [`USUAL_SPANS`].
    pub fn spans(&self) -> usize {
        self.sums.len().min(USUAL_SPANS)
    }

    /// Returns the sum of the newest `spans` spans.
    pub fn newest(&self, spans: usize) -> Tally {
        let all = self.sums.last().copied().unwrap_or_default();
        match self.sums.len().checked_sub(spans + 1) {
            Some(before) => all - self.sums[before],
            None => all,
        }
    }

    /// Tests whether work is below `percent` of the baseline, using the shortest window that can be
    /// conclusive. Only the newest `eligible_spans` spans may count against the worker.
    pub fn low_work(&self, percent: u32, eligible_spans: usize) -> Evaluation {
        let limit = f64::from(percent.clamp(1, 99)) / 100.0;
        let (known, all) = (self.spans(), self.newest(self.spans()));
        let shares_per_span = all.work / all.difficulty() / known as f64;
        // 1.5 times the shares that would suffice if the baseline were known exactly.
        let needed = 1.5 * LOG_ODDS_MIN / (limit * limit.ln() + 1.0 - limit);
        let spans = ((needed / shares_per_span).ceil() as usize).clamp(WINDOW_MIN, WINDOW_MAX);
        if spans > eligible_spans || 2 * spans > known {
            return Evaluation::Inconclusive;
        }
        let recent = self.newest(spans);
        let before = all - recent;
        let rate = |of: Tally, spans: usize| of.work * 1_000.0 / (spans as f64 * SPAN_MS as f64);
        let (observed, usual) = (rate(recent, spans), rate(before, known - spans));
        if observed >= usual * (1.0 + limit) / 2.0 {
            return Evaluation::Good;
        }
        let unit = before.difficulty().max(recent.difficulty());
        let fraction = spans as f64 / known as f64;
        if observed < usual * limit && is_significant(recent.work / unit, all.work / unit, fraction)
        {
            Evaluation::Bad { spans, observed: observed as u64, of: usual as u64 }
        } else {
            Evaluation::Inconclusive
        }
    }

    /// Tests whether more than `percent` of the shares are rejected, and significantly more than a
    /// rate of half that would explain.
    pub fn high_rejections(&self, percent: u32, eligible_spans: usize) -> Evaluation {
        let limit = f64::from(percent.clamp(1, 99)) / 100.0;
        let mut is_sustained = true;
        for spans in [1, WINDOW_MIN, 4 * WINDOW_MIN, WINDOW_MAX] {
            if spans > eligible_spans {
                break;
            }
            let Tally { shares, rejected, .. } = self.newest(spans);
            let all = shares + rejected;
            is_sustained &= rejected > all * limit;
            if is_sustained && is_significant(rejected, all, limit / 2.0) {
                return Evaluation::Bad { spans, observed: rejected as u64, of: all as u64 };
            }
            let is_enough = all * limit >= REJECTIONS_TO_CLEAR || spans == WINDOW_MAX;
            if is_enough && rejected <= all * limit / 2.0 {
                return Evaluation::Good;
            }
        }
        Evaluation::Inconclusive
    }
}

/// Returns whether `count` out of `all` deviates significantly from the expected `fraction`, using
/// the Chernoff bound for a binomial distribution.
fn is_significant(count: f64, all: f64, fraction: f64) -> bool {
    deviance(count, all * fraction) + deviance(all - count, all * (1.0 - fraction)) >= LOG_ODDS_MIN
}

fn deviance(observed: f64, expected: f64) -> f64 {
    if observed > 0.0 { observed * (observed / expected).ln() } else { 0.0 }
}

impl Add for Tally {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self {
            shares: self.shares + other.shares,
            rejected: self.rejected + other.rejected,
            work: self.work + other.work,
            squares: self.squares + other.squares,
        }
    }
}

impl Sub for Tally {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        Self {
            shares: self.shares - other.shares,
            rejected: self.rejected - other.rejected,
            work: self.work - other.work,
            squares: self.squares - other.squares,
        }
    }
}
