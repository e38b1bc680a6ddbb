//! Keeps the share rate below the node's verification capacity (guarantee P11).
//!
//! Too high a difficulty costs a miner nothing, whereas too low a one can cost work. The regulator
//! therefore errs upward, with one limit for each kind of session:
//!
//! - *Measured* sessions have sent enough valid shares to estimate their hashrate. They get the
//!   *shortest interval*: no job whose shares would arrive more often. It is computed from the
//!   sessions rather than from the queue, so it does not oscillate with the delay until jobs change.
//! - The others get the *floor*: the difficulty at which their combined hashrate fits their part of
//!   the capacity. Their shares reveal that sum long before any single hashrate.
//!
//! Only valid shares are evidence, so a sender without hashrate changes nobody's difficulty
//! (guarantee P9).

use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering::Relaxed};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::Notify;

use crate::difficulty::vardiff::Vardiff;

/// Fractions of the capacity for measured sessions, and for all others.
const MEASURED_PART: f64 = 0.5;
const UNMEASURED_PART: f64 = 0.25;
/// The interval rises immediately when the required one exceeds it by this factor.
const RISE: f64 = 1.1;
/// The interval falls when the required one has stayed below this fraction of it for
/// [`FALL_AFTER_S`].
const FALL: f64 = 0.75;
const FALL_AFTER_S: f64 = 30.0;
/// Maximum share rate that one session contributes to the measured error. A single fast session is
/// handled by its own vardiff and by the floor.
const SESSION_PER_S_MAX: f64 = 4.0;
/// Per-second decay factor of the measured error, and the weight in shares of the prior that there
/// is no error.
const ERROR_MEMORY: f64 = 0.6;
const ERROR_PRIOR_SHARES: f64 = 20.0;
/// Per-second decay factor of the measured capacity, and the number of hashes above which it
/// applies.
const CAPACITY_MEMORY: f64 = 0.9;
const CAPACITY_HASHES_MIN: f64 = 200.0;
/// Per-second decay factor of the floor, and of the evidence that waiting shares are valid.
const FLOOR_MEMORY: f64 = 0.5;
/// Waiting shares are presumed valid while the verified ones have this many valid per invalid one.
const VALID_PER_INVALID_MIN: f64 = 4.0;
/// A queue is a backlog if it takes this long to verify, and has at least this many shares.
const BACKLOG_S: f64 = 0.25;
const BACKLOG_SHARES_MIN: usize = 8;

/// One measured session's demand for verification.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Demand {
    /// Shares per second without a shortest interval.
    pub(crate) wanted_per_s: f64,
    /// Shares per second at the difficulty of the newest job.
    pub(crate) expected_per_s: f64,
    /// Number of shares since the last query.
    pub(crate) shares: u32,
}

/// What the verifiers have seen since the last decision.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Sample {
    pub(crate) hashes: u32,
    /// Wall-clock time of the hashes, which includes waiting for a core.
    pub(crate) hashing: Duration,
    pub(crate) valid_shares: u32,
    /// The valid shares of unmeasured sessions, and their work in hashes.
    pub(crate) unmeasured_shares: u32,
    pub(crate) unmeasured_work: f64,
    /// The part of that work whose difficulty was a floor.
    pub(crate) floor_work: f64,
    /// Invalid shares of connections that were not suspects yet.
    pub(crate) unexpected_invalid_shares: u32,
    /// Number of queued shares at the end, except those of suspects.
    pub(crate) waiting: usize,
}

impl Sample {
    pub(crate) fn add_valid(&mut self, difficulty: u64, session: &Vardiff) {
        self.valid_shares += 1;
        if session.is_measured() {
            return;
        }
        self.unmeasured_shares += 1;
        self.unmeasured_work += difficulty as f64;
        if session.is_at_floor() {
            self.floor_work += difficulty as f64;
        }
    }
}

/// The limits that apply until the next decision.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Decision {
    pub(crate) shortest_interval: Duration,
    pub(crate) floor: u64,
    /// For how long a session's own floor may have fallen since the last decision; zero during a
    /// backlog.
    pub(crate) relief: Duration,
    /// Whether a higher difficulty cannot wait for the next template.
    pub(crate) is_busy: bool,
}

/// How busy the verifiers are.
#[derive(Debug, Clone, Copy, Default)]
pub struct LoadReport {
    /// The shares per second that they can verify, or `None` before the first share.
    pub capacity_per_s: Option<f64>,
    /// The part of their time that they spend hashing.
    pub utilization: f64,
    /// The target time between a worker's shares at this load.
    pub share_interval_s: f64,
}

/// Connects the regulator to the verifiers and the sessions.
#[derive(Debug, Default)]
pub(crate) struct Load {
    sample: Mutex<Sample>,
    /// Signalled when a backlog needs a decision before its usual time.
    pub(crate) backlog: Notify,
    backlog_shares: AtomicUsize,
    shortest_interval_ms: AtomicU64,
    floor: AtomicU64,
    pub(crate) report: Mutex<LoadReport>,
}

impl Load {
    pub(crate) fn shortest_interval(&self) -> Duration {
        Duration::from_millis(self.shortest_interval_ms.load(Relaxed))
    }

    pub(crate) fn floor(&self) -> u64 {
        self.floor.load(Relaxed)
    }

    pub(crate) fn observe(&self, change: impl FnOnce(&mut Sample)) {
        change(&mut self.sample.lock());
    }

    pub(crate) fn note_waiting(&self, waiting: usize) {
        self.sample.lock().waiting = waiting;
        if waiting > self.backlog_shares.load(Relaxed).max(BACKLOG_SHARES_MIN) {
            self.backlog.notify_one();
        }
    }

    pub(crate) fn take_sample(&self) -> Sample {
        let mut sample = self.sample.lock();
        let next = Sample { waiting: sample.waiting, ..Sample::default() };
        std::mem::replace(&mut sample, next)
    }

    pub(crate) fn publish(&self, decision: &Decision, backlog_shares: usize) {
        let interval_ms = u64::try_from(decision.shortest_interval.as_millis());
        self.shortest_interval_ms.store(interval_ms.unwrap_or(u64::MAX), Relaxed);
        self.floor.store(decision.floor, Relaxed);
        self.backlog_shares.store(backlog_shares, Relaxed);
    }
}

/// Computes the shortest interval and the floor.
#[derive(Debug, Default)]
pub(crate) struct Regulator {
    threads: f64,
    /// Upper limit of the actual interval between a measured session's shares. Zero disables the
    /// regulator.
    longest_s: f64,
    hashes: f64,
    hashing_s: f64,
    observed: f64,
    expected: f64,
    interval_s: f64,
    /// How long a shorter interval has been sufficient, and the longest interval required in that
    /// time.
    slack: (f64, f64),
    floor: f64,
    /// Recent valid shares of unmeasured sessions, less what the invalid ones outweigh.
    credibility: f64,
    waiting: usize,
}

impl Regulator {
    pub(crate) fn new(threads: usize, longest: Duration) -> Self {
        Self { threads: threads as f64, longest_s: longest.as_secs_f64(), ..Self::default() }
    }

    /// Returns the number of shares per second that the node can verify; `None` before the first
    /// hash.
    pub(crate) fn capacity_per_s(&self) -> Option<f64> {
        (self.hashing_s > 0.0).then(|| self.threads * self.hashes / self.hashing_s)
    }

    /// Returns the queue length above which there is a backlog.
    pub(crate) fn backlog_shares(&self) -> usize {
        ((self.capacity_per_s().unwrap_or(0.0) * BACKLOG_S) as usize).max(BACKLOG_SHARES_MIN)
    }

    /// Returns the time between the shares of a session that has the shortest interval. It is
    /// shorter than that while the hashrates are underestimated.
    pub(crate) fn actual_interval_s(&self) -> f64 {
        self.interval_s / self.error()
    }

    /// Decides for the measured `sessions`, `passed` after the last decision.
    pub(crate) fn decide(
        &mut self,
        sample: &Sample,
        sessions: &[Demand],
        passed: Duration,
    ) -> Decision {
        let passed_s = passed.as_secs_f64();
        self.measure_capacity(sample, passed_s);
        let Some(capacity_per_s) = self.capacity_per_s().filter(|_| self.longest_s > 0.0) else {
            return Decision { relief: passed, ..Decision::default() };
        };
        let memory = FLOOR_MEMORY.powf(passed_s);
        self.credibility = self.credibility * memory + f64::from(sample.unmeasured_shares)
            - VALID_PER_INVALID_MIN * f64::from(sample.unexpected_invalid_shares);
        let is_credible = self.credibility >= 0.0;
        let has_backlog = is_credible && sample.waiting > self.backlog_shares();
        let waiting_before = std::mem::replace(&mut self.waiting, sample.waiting);
        let valid_shares = f64::from(sample.valid_shares);
        // An overloaded node verifies only a part of what arrives. The shares that it verified
        // before the backlog say nothing about those in it.
        let is_representative = has_backlog && waiting_before > self.backlog_shares();
        let growth =
            if is_representative { sample.waiting.saturating_sub(waiting_before) } else { 0 };
        let arrived_per_verified = 1.0 + growth as f64 / valid_shares.max(1.0);

        // The number of verified shares that stands for the whole budget of unmeasured sessions.
        let budget = capacity_per_s * UNMEASURED_PART * passed_s / arrived_per_verified;
        let is_busy = has_backlog || valid_shares > capacity_per_s * MEASURED_PART * passed_s;
        // While all fit, a session at its own difficulty is no reason to raise others.
        let is_exceeded = is_busy && f64::from(sample.unmeasured_shares) > budget;
        let work = if is_exceeded { sample.unmeasured_work } else { sample.floor_work };
        // The shares of a backlog are old, so they cannot show that a lower floor would do.
        let kept = if has_backlog { self.floor } else { self.floor * memory };
        self.floor = kept.max(work / budget);

        self.measure_error(sessions, arrived_per_verified, passed_s);
        let needed_s = interval_within(capacity_per_s * MEASURED_PART / self.error(), sessions);
        self.move_interval(needed_s.min(self.longest_s * self.error()), passed_s);
        Decision {
            shortest_interval: Duration::from_secs_f64(self.interval_s),
            floor: self.floor as u64,
            relief: if has_backlog { Duration::ZERO } else { passed },
            is_busy,
        }
    }

    fn measure_capacity(&mut self, sample: &Sample, passed_s: f64) {
        if self.hashes > CAPACITY_HASHES_MIN {
            let memory = CAPACITY_MEMORY.powf(passed_s);
            self.hashes *= memory;
            self.hashing_s *= memory;
        }
        self.hashes += f64::from(sample.hashes);
        self.hashing_s += sample.hashing.as_secs_f64();
    }

    fn measure_error(&mut self, sessions: &[Demand], arrived_per_verified: f64, passed_s: f64) {
        // A single share in a short time is no flood.
        let most = (SESSION_PER_S_MAX * passed_s).max(1.0);
        let memory = ERROR_MEMORY.powf(passed_s);
        self.observed *= memory;
        self.expected *= memory;
        for session in sessions {
            self.observed += f64::from(session.shares).min(most) * arrived_per_verified;
            self.expected += (session.expected_per_s * passed_s).min(most);
        }
    }

    /// Returns the ratio of received to expected shares. It is at least 1, so that a shortfall does
    /// not raise the budget.
    fn error(&self) -> f64 {
        ((self.observed + ERROR_PRIOR_SHARES) / (self.expected + ERROR_PRIOR_SHARES)).max(1.0)
    }

    fn move_interval(&mut self, needed_s: f64, passed_s: f64) {
        let slack_s = self.slack.0 + passed_s;
        let longest_s = self.slack.1.max(needed_s);
        self.slack = (0.0, 0.0);
        if needed_s > self.interval_s * RISE {
            self.interval_s = needed_s;
        } else if needed_s < self.interval_s * FALL {
            if slack_s < FALL_AFTER_S {
                self.slack = (slack_s, longest_s)
            } else {
                self.interval_s = longest_s
            }
        }
    }
}

/// Returns the shortest interval that keeps the sessions within the budget; zero if they already
/// are.
fn interval_within(budget_per_s: f64, sessions: &[Demand]) -> f64 {
    let mut rates: Vec<f64> = sessions.iter().map(|it| it.wanted_per_s).collect();
    rates.sort_unstable_by(f64::total_cmp);
    let mut left_per_s = budget_per_s;
    for (slower, rate) in rates.iter().enumerate() {
        let fair_per_s = left_per_s / (rates.len() - slower) as f64;
        if *rate > fair_per_s {
            return 1.0 / fair_per_s;
        }
        left_per_s -= rate;
    }
    0.0
}

#[cfg(test)]
mod tests;
