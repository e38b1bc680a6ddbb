//! Counters and histograms of the emulated miners, kept in shards for concurrent updates.

use std::collections::BTreeMap;
use std::time::Duration;

use hdrhistogram::Histogram;

use super::report::WorkReport;
use super::share::{ShareKind, ShareResult};

/// Maximum number of distinct reasons. Further ones share one entry. Real pools use few messages,
/// so only a misbehaving pool reaches this.
const REASONS_MAX: usize = 64;
const OTHER_REASONS: &str = "other reasons";

/// Maximum recorded duration, which bounds a histogram's memory.
const MICROS_MAX: u64 = 3_600_000_000;

/// An auto-resizing histogram of durations in microseconds, with three significant digits.
pub(super) struct DurationHistogram(pub(super) Histogram<u64>);

impl Default for DurationHistogram {
    fn default() -> Self {
        Self(Histogram::new(3).expect("three digits are within what the library can do"))
    }
}

impl DurationHistogram {
    /// Records a duration, capped at one hour.
    pub(super) fn record(&mut self, time: Duration) {
        let micros = u64::try_from(time.as_micros()).unwrap_or(u64::MAX);
        // An auto-resizing histogram accepts every value up to the cap.
        let _ = self.0.record(micros.min(MICROS_MAX));
    }
}

#[derive(Default)]
pub(super) struct Tally {
    /// Time from a connection's scheduled start to its first job.
    pub(super) connects: DurationHistogram,
    /// Like `connects`, for miners that had been connected before.
    pub(super) reconnects: DurationHistogram,
    /// Failed connection attempts by reason.
    pub(super) connect_failures: BTreeMap<String, u64>,
    /// Connections lost during the test, by reason.
    pub(super) disconnects: BTreeMap<String, u64>,
    pub(super) sent: BTreeMap<ShareKind, u64>,
    pub(super) results: BTreeMap<(ShareKind, ShareResult), u64>,
    /// Shares that had no response when the connection or the test ended.
    pub(super) unanswered: BTreeMap<ShareKind, u64>,
    /// Shares that were due but never sent, because too many were in flight.
    pub(super) overdue: u64,
    /// Time from an accepted share's scheduled submission to its response.
    pub(super) accepted: DurationHistogram,
    /// Time from a rejected share's scheduled submission to its response.
    pub(super) rejected: DurationHistogram,
    /// Time from a share's scheduled to its actual submission, for shares that only the generator
    /// delayed.
    pub(super) lag: DurationHistogram,
    /// Indexed by the second, since the start, in which a share was due.
    pub(super) work: Vec<WorkReport>,
    pub(super) messages_in: u64,
    pub(super) messages_out: u64,
    pub(super) jobs_in: u64,
}

impl Tally {
    pub(super) fn record_response(
        &mut self,
        kind: ShareKind,
        result: ShareResult,
        latency: Duration,
    ) {
        let times = match result {
            ShareResult::Accepted => &mut self.accepted,
            ShareResult::Rejected { .. } => &mut self.rejected,
        };
        times.record(latency);
        let has_room = self.results.len() < REASONS_MAX;
        let mut key = (kind, result);
        let is_counted_apart = has_room || self.results.contains_key(&key);
        if !is_counted_apart && let ShareResult::Rejected { message, .. } = &mut key.1 {
            *message = OTHER_REASONS.into();
        }
        *self.results.entry(key).or_default() += 1;
    }

    /// Counts the work of a valid share. All work after the first hour goes into one bucket.
    pub(super) fn count_work(&mut self, second: u64, work: u64, is_accepted: bool) {
        let second = second.min(3_600) as usize;
        if self.work.len() <= second {
            self.work.resize(second + 1, WorkReport::default());
        }
        let sum =
            if is_accepted { &mut self.work[second].accepted } else { &mut self.work[second].lost };
        *sum = sum.saturating_add(work);
    }

    pub(super) fn merge(&mut self, other: &Self) {
        for (second, work) in (0..).zip(&other.work) {
            self.count_work(second, work.accepted, true);
            self.count_work(second, work.lost, false);
        }
        for (mine, theirs) in [
            (&mut self.connects, &other.connects),
            (&mut self.reconnects, &other.reconnects),
            (&mut self.accepted, &other.accepted),
            (&mut self.rejected, &other.rejected),
            (&mut self.lag, &other.lag),
        ] {
            // Both histograms auto-resize, so no value is out of range.
            let _ = mine.0.add(&theirs.0);
        }
        sum(&mut self.connect_failures, &other.connect_failures);
        sum(&mut self.disconnects, &other.disconnects);
        sum(&mut self.sent, &other.sent);
        sum(&mut self.results, &other.results);
        sum(&mut self.unanswered, &other.unanswered);
        self.overdue += other.overdue;
        self.messages_in += other.messages_in;
        self.messages_out += other.messages_out;
        self.jobs_in += other.jobs_in;
    }
}

/// Increments the count of `reason`, or of the shared entry if there are too many reasons.
pub(super) fn count(reasons: &mut BTreeMap<String, u64>, reason: &str) {
    let has_room = reasons.len() < REASONS_MAX || reasons.contains_key(reason);
    let reason = if has_room { reason } else { OTHER_REASONS };
    *reasons.entry(reason.to_owned()).or_default() += 1;
}

fn sum<K: Ord + Clone>(mine: &mut BTreeMap<K, u64>, theirs: &BTreeMap<K, u64>) {
    for (key, count) in theirs {
        *mine.entry(key.clone()).or_default() += count;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn distinct_reasons_are_bounded() {
        let mut tally = Tally::default();
        for number in 0..1_000 {
            count(&mut tally.disconnects, &format!("{number:x}"));
            // The code is part of the key, so each code has its own overflow entry.
            let result = ShareResult::Rejected { code: Some(21), message: format!("{number:x}") };
            tally.record_response(ShareKind::Stale, result, Duration::from_micros(5));
        }
        assert_eq!(tally.disconnects.len(), REASONS_MAX + 1);
        assert_eq!(tally.results.len(), REASONS_MAX + 1);
        let mut sums = Tally::default();
        sums.merge(&tally);
        sums.merge(&tally);
        assert_eq!(sums.results.values().sum::<u64>(), 2_000);
        assert_eq!((sums.rejected.0.len(), sums.rejected.0.max()), (2_000, 5));
    }

    #[test]
    fn histogram_resolves_microseconds_to_one_hour() {
        let (mut tally, mut sums) = (Tally::default(), Tally::default());
        for micros in [3, 6_000, 2_000_000, u64::MAX] {
            let latency = Duration::from_micros(micros);
            tally.record_response(ShareKind::Valid, ShareResult::Accepted, latency);
        }
        sums.merge(&tally);
        for (quantile, micros) in [(0.25, 3), (0.5, 6_000), (0.75, 2_000_000), (1.0, MICROS_MAX)] {
            let value = sums.accepted.0.value_at_quantile(quantile);
            assert!(value.abs_diff(micros) <= micros / 1_000, "{quantile}: {value}");
        }
    }
}
