//! Whether a node rejects or delays honest work.
//!
//! Either alert needs more than half of the node's accepted work as evidence, which an outsider would
//! have to mine. Counts of rejected shares, which anyone can inflate, never suffice.

use std::collections::{BTreeMap, VecDeque};

use raftpool_base::time::MINUTE_MS;
use raftpool_ledger::command::RejectReason;
use raftpool_ledger::view::reject_reason_name;

use super::statistics::{HEALTHY_LOSS, percent, ratio, surprise};
use super::types::{Loss, Outcomes};

/// A busy node has enough evidence in the shortest period, and a single rig in a longer one.
const PERIODS_MINUTES: [u64; 7] = [1, 2, 4, 8, 16, 32, 64];
const HISTORY_MS: u64 = 64 * MINUTE_MS;
const SHOWN_MS: u64 = 5 * MINUTE_MS;
const LOST_PART_MAX: f64 = 0.05;
const SURPRISE_MIN: f64 = 10.0;
/// Number of shares that show that the rejections have ended.
const RECOVERY_SHARES: u64 = 200;
/// Number of shares among which a minority does not pass for a majority by chance.
const DELAY_TRIALS_MIN: f64 = 60.0;

/// The results of a node's shares in a few seconds. Work is in hashes.
#[derive(Debug, Clone, Default)]
pub struct ShareSample {
    pub accepted: u64,
    pub work: f64,
    /// The sum of the accepted shares' squared difficulties.
    pub work_squares: f64,
    /// The rejected work, up to a tenth of each connection's accepted work.
    pub lost_work: f64,
    /// Accepted work whose response was slow.
    pub slow_work: f64,
    /// The sum of the accepted shares' response times.
    pub response_ms: u64,
    /// The rejected shares of connections that have had one accepted.
    pub rejected: BTreeMap<RejectReason, u64>,
}

#[derive(Default)]
pub(super) struct Shares {
    /// Oldest first, with their times.
    samples: VecDeque<(u64, ShareSample)>,
    /// Rejections up to this time belong to an alert that has ended.
    recovered_at_ms: u64,
    reason: Option<RejectReason>,
    rejected: Option<Loss>,
    delayed: Option<f64>,
}

impl Shares {
    pub(super) fn record(&mut self, now_ms: u64, sample: ShareSample) {
        if sample.accepted > 0 || !sample.rejected.is_empty() {
            self.samples.push_back((now_ms, sample));
        }
        while self.samples.front().is_some_and(|(at_ms, _)| at_ms + HISTORY_MS <= now_ms) {
            self.samples.pop_front();
        }
    }

    /// `usual_hashrate` stands for the node's miners while few of their shares are accepted.
    pub(super) fn evaluate(&mut self, now_ms: u64, usual_hashrate: u64) -> Outcomes {
        let (shown, minute) = (self.sum(now_ms, SHOWN_MS), self.sum(now_ms, MINUTE_MS));
        let hashrate = usual_hashrate.max((minute.work / 60.0) as u64);
        let most_common = shown.rejected.iter().max_by_key(|(_, count)| **count);
        self.reason = most_common.map(|(reason, _)| *reason).or(self.reason);
        self.update_rejected(now_ms, hashrate);
        self.delayed = self.delayed_part(now_ms);
        Outcomes {
            accepted_shares: shown.accepted,
            rejected_shares: shown.rejections(),
            response_ms: shown.response_ms.checked_div(shown.accepted).unwrap_or(0),
            reject_reason: self.reason.map(|reason| reject_reason_name(reason).to_owned()),
            rejected: self.rejected,
            delayed: self.delayed.map(|part| Loss { percent: percent(part), hashrate }),
            ..Outcomes::default()
        }
    }

    fn update_rejected(&mut self, now_ms: u64, hashrate: u64) {
        let hashrate = hashrate.max(self.rejected.map_or(0, |loss| loss.hashrate));
        if let Some(part) = self.proven_rejections(now_ms) {
            self.rejected = Some(Loss { percent: percent(part), hashrate });
        }
        if self.rejected.is_some() && self.has_recovered(now_ms) {
            self.rejected = None;
            self.recovered_at_ms = now_ms;
        }
    }

    /// Returns the rejected part of the shares in the shortest period that proves a lasting loss.
    fn proven_rejections(&self, now_ms: u64) -> Option<f64> {
        PERIODS_MINUTES.iter().find_map(|minutes| {
            let period_ms = (minutes * MINUTE_MS).min(now_ms.saturating_sub(self.recovered_at_ms));
            let sum = self.sum(now_ms, period_ms);
            let is_proven = period_ms >= MINUTE_MS
                && sum.lost_part() > LOST_PART_MAX
                && surprise(sum.lost_part(), sum.trials()) > SURPRISE_MIN
                && self.holds_throughout(now_ms, period_ms, |it| it.rejected_part() > HEALTHY_LOSS);
            is_proven.then(|| sum.rejected_part())
        })
    }

    fn has_recovered(&self, now_ms: u64) -> bool {
        let latest = PERIODS_MINUTES[1..]
            .iter()
            .map(|minutes| self.sum(now_ms, minutes * MINUTE_MS))
            .find(|sum| sum.accepted >= RECOVERY_SHARES);
        latest.is_some_and(|sum| sum.rejected_part().min(sum.lost_part()) <= HEALTHY_LOSS)
            || self.sum(now_ms, SHOWN_MS).rejected.is_empty()
    }

    /// Returns the slow part of the work, in the shortest period with enough shares, if it is too large.
    fn delayed_part(&self, now_ms: u64) -> Option<f64> {
        let (period_ms, sum) = PERIODS_MINUTES
            .iter()
            .map(|minutes| (minutes * MINUTE_MS, self.sum(now_ms, minutes * MINUTE_MS)))
            .find(|(_, sum)| sum.trials() >= DELAY_TRIALS_MIN)?;
        let is_delayed = match self.delayed {
            Some(_) => self.sum(now_ms, period_ms.min(SHOWN_MS)).slow_part() > 0.25,
            None => {
                self.holds_throughout(now_ms, period_ms, |third| third.slow_part() > 0.5)
                    && self.sum(now_ms, MINUTE_MS).slow_part() > 0.5
            }
        };
        is_delayed.then(|| sum.slow_part())
    }

    /// Checks each third of a period, so that one burst, as in a failover, does not count.
    fn holds_throughout(
        &self,
        now_ms: u64,
        period_ms: u64,
        holds: fn(&ShareSample) -> bool,
    ) -> bool {
        let third_ms = period_ms / 3;
        (0..3).all(|index| holds(&self.sum(now_ms.saturating_sub(index * third_ms), third_ms)))
    }

    fn sum(&self, end_ms: u64, period_ms: u64) -> ShareSample {
        let index_after = |time_ms| self.samples.partition_point(|(at_ms, _)| *at_ms <= time_ms);
        let range = index_after(end_ms.saturating_sub(period_ms))..index_after(end_ms);
        let mut sum = ShareSample::default();
        for (_, sample) in self.samples.range(range) {
            sum.add(sample);
        }
        sum
    }
}

impl ShareSample {
    fn add(&mut self, other: &Self) {
        self.accepted += other.accepted;
        self.work += other.work;
        self.work_squares += other.work_squares;
        self.lost_work += other.lost_work;
        self.slow_work += other.slow_work;
        self.response_ms += other.response_ms;
        for (reason, count) in &other.rejected {
            *self.rejected.entry(*reason).or_default() += count;
        }
    }

    /// Returns the number of shares of equal difficulty whose work would vary as much.
    fn trials(&self) -> f64 {
        ratio(self.work * self.work, self.work_squares)
    }

    fn rejections(&self) -> u64 {
        self.rejected.values().sum()
    }

    fn rejected_part(&self) -> f64 {
        ratio(self.rejections() as f64, (self.accepted + self.rejections()) as f64)
    }

    fn lost_part(&self) -> f64 {
        ratio(self.lost_work, self.work)
    }

    fn slow_part(&self) -> f64 {
        ratio(self.slow_work, self.work)
    }
}
