//! Whether less work than usual is more than bad luck. Nothing here reads or waits.
//!
//! Shares come by chance, and what is usual is only known from shares too. So each rule compares two
//! counts, and speaks when luck would explain their difference once in e^25 (7 × 10^10) times: a
//! weak or new worker is told later, not wrongly.

use std::ops::{Add, Sub};

/// The length of the spans of a [`History`].
pub const SPAN_MS: u64 = 600_000;
/// Spans that say what is usual: a day.
pub const USUAL_SPANS: usize = 144;

/// The logarithm of the odds against luck.
const EVIDENCE: f64 = 25.0;
/// Fewest and most spans that are judged together.
const WINDOW_MIN: usize = 3;
const WINDOW_MAX: usize = 48;
/// Refusals that the limit must allow in a window before few of them mean that all is well.
const REFUSALS_TO_CLEAR: f64 = 50.0;

/// What was done in some time, by one worker or by many.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct Tally {
    shares: f64,
    refused: f64,
    work: f64,
    /// Of the shares' difficulties: the variance of the work.
    squares: f64,
}

impl Tally {
    /// Of one worker: accepted shares, their work in expected hashes, and refused shares.
    pub fn new(shares: u64, work: u128, refused: u64) -> Self {
        let (shares, work) = (shares as f64, work as f64);
        Self { shares, refused: refused as f64, work, squares: work * work / shares.max(1.0) }
    }

    /// The difficulty at which equal shares would scatter as these do.
    fn difficulty(self) -> f64 {
        (self.squares / self.work.max(1.0)).max(1.0)
    }
}

/// What a rule says.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Verdict {
    /// Beyond the limit, and not by luck.
    Bad {
        /// Over how many of the newest spans.
        spans: usize,
        /// Hashes per second, or refused shares.
        observed: u64,
        /// The usual hashes per second, or all shares.
        of: u64,
    },
    /// Too near the limit or too few shares: what was said last stands.
    Unclear,
    /// Well within the limit.
    Good,
}

/// Spans that are over, without gaps, from the first with any share.
#[derive(Debug, Clone, Default)]
pub struct History {
    /// Each with all before it.
    sums: Vec<Tally>,
}

impl History {
    /// Adds the next span.
    pub fn push(&mut self, span: Tally) {
        match self.sums.last() {
            Some(sum) => self.sums.push(*sum + span),
            None if span == Tally::default() => {}
            None => self.sums.push(span),
        }
    }

    /// How many spans count.
    pub fn spans(&self) -> usize {
        self.sums.len().min(USUAL_SPANS)
    }

    /// So many of the newest spans together.
    pub fn newest(&self, spans: usize) -> Tally {
        let all = self.sums.last().copied().unwrap_or_default();
        match self.sums.len().checked_sub(spans + 1) {
            Some(before) => all - self.sums[before],
            None => all,
        }
    }

    /// Whether work is below `percent` of the usual, over as short a time as can tell. Only the
    /// newest `fair_spans` may be held against it.
    pub fn low_work(&self, percent: u32, fair_spans: usize) -> Verdict {
        let limit = f64::from(percent.clamp(1, 99)) / 100.0;
        let (known, all) = (self.spans(), self.newest(self.spans()));
        let shares_per_span = all.work / all.difficulty() / known as f64;
        // Half as many again as would do if the usual were known exactly.
        let needed = 1.5 * EVIDENCE / (limit * limit.ln() + 1.0 - limit);
        let spans = ((needed / shares_per_span).ceil() as usize).clamp(WINDOW_MIN, WINDOW_MAX);
        if spans > fair_spans || 2 * spans > known {
            return Verdict::Unclear;
        }
        let recent = self.newest(spans);
        let before = all - recent;
        let rate = |of: Tally, spans: usize| of.work * 1_000.0 / (spans as f64 * SPAN_MS as f64);
        let (observed, usual) = (rate(recent, spans), rate(before, known - spans));
        if observed >= usual * (1.0 + limit) / 2.0 {
            return Verdict::Good;
        }
        let unit = before.difficulty().max(recent.difficulty());
        let part = spans as f64 / known as f64;
        match observed < usual * limit && is_no_luck(recent.work / unit, all.work / unit, part) {
            true => Verdict::Bad { spans, observed: observed as u64, of: usual as u64 },
            false => Verdict::Unclear,
        }
    }

    /// Whether more than `percent` of the shares are refused, and too many for somebody who stays
    /// at half of that.
    pub fn refusals(&self, percent: u32, fair_spans: usize) -> Verdict {
        let limit = f64::from(percent.clamp(1, 99)) / 100.0;
        let mut goes_on = true;
        for spans in [1, WINDOW_MIN, 4 * WINDOW_MIN, WINDOW_MAX] {
            if spans > fair_spans {
                break;
            }
            let Tally { shares, refused, .. } = self.newest(spans);
            let all = shares + refused;
            goes_on &= refused > all * limit;
            if goes_on && is_no_luck(refused, all, limit / 2.0) {
                return Verdict::Bad { spans, observed: refused as u64, of: all as u64 };
            }
            let is_enough = all * limit >= REFUSALS_TO_CLEAR || spans == WINDOW_MAX;
            if is_enough && refused <= all * limit / 2.0 {
                return Verdict::Good;
            }
        }
        Verdict::Unclear
    }
}

/// Whether a third or more of the `expected` shares are missing, and not by luck.
pub(crate) fn is_slump(shares: f64, expected: f64) -> bool {
    shares < expected * 2.0 / 3.0 && deviance(shares, expected) + expected - shares >= EVIDENCE
}

/// Whether `some` of `all` are too far from the `part` expected: Chernoff's bound for a binomial.
fn is_no_luck(some: f64, all: f64, part: f64) -> bool {
    deviance(some, all * part) + deviance(all - some, all * (1.0 - part)) >= EVIDENCE
}

fn deviance(seen: f64, expected: f64) -> f64 {
    if seen > 0.0 { seen * (seen / expected).ln() } else { 0.0 }
}

impl Add for Tally {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self {
            shares: self.shares + other.shares,
            refused: self.refused + other.refused,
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
            refused: self.refused - other.refused,
            work: self.work - other.work,
            squares: self.squares - other.squares,
        }
    }
}
