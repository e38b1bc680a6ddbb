//! Keeps the share rate below the node's verification capacity (guarantee P11).
//!
//! The node has one *shortest interval*: no session gets a job whose shares would arrive more
//! often. Slower sessions keep their difficulty. The interval is computed from the sessions rather
//! than from the queue length, so it is correct as soon as workers log in, and does not oscillate
//! with the delay until jobs change. The hashrates of new workers are only guesses; their aggregate
//! error is measured as the ratio of received to expected shares.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

/// Target fraction of the capacity. Losing one node in three increases the load by half.
const UTILIZATION: f64 = 0.5;
/// The interval rises immediately when the required one exceeds it by this factor.
const RISE: f64 = 1.1;
/// The interval falls when the required one has stayed below this fraction of it for
/// [`FALL_AFTER_S`].
const FALL: f64 = 0.75;
const FALL_AFTER_S: f64 = 30.0;
/// Maximum share rate that one session contributes to the measured error. A single fast session is
/// handled by its own vardiff.
const SESSION_PER_S_MAX: f64 = 4.0;
/// Per-second decay factor of the measured error, and the weight in shares of the prior that there
/// is no error.
const ERROR_MEMORY: f64 = 0.6;
const ERROR_PRIOR_SHARES: f64 = 20.0;
/// Per-second decay factor of the measured capacity, and the number of hashes above which it
/// applies.
const CAPACITY_MEMORY: f64 = 0.9;
const CAPACITY_HASHES_MIN: f64 = 200.0;

/// One session's demand for verification.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Demand {
    /// Shares per second without a shortest interval.
    pub(crate) wanted_per_s: f64,
    /// Shares per second at the difficulty of the newest job.
    pub(crate) expected_per_s: f64,
    /// Number of shares since the last query.
    pub(crate) shares: u32,
}

/// The shortest interval in force; zero while the node keeps up.
#[derive(Debug, Default)]
pub(crate) struct ShortestInterval(AtomicU64);

impl ShortestInterval {
    pub(crate) fn get(&self) -> Duration {
        Duration::from_secs_f64(f64::from_bits(self.0.load(Relaxed)))
    }

    pub(crate) fn set(&self, interval: Duration) {
        self.0.store(interval.as_secs_f64().to_bits(), Relaxed);
    }
}

/// Computes the shortest interval.
#[derive(Debug, Default)]
pub(crate) struct Regulator {
    threads: f64,
    /// Upper limit of the interval, which bounds the effect of idle or dishonest sessions on the
    /// others.
    longest_s: f64,
    hashes: f64,
    hashing_s: f64,
    observed: f64,
    expected: f64,
    interval_s: f64,
    /// How long a shorter interval has been sufficient, and the longest interval required in that
    /// time.
    slack: (f64, f64),
}

impl Regulator {
    pub(crate) fn new(threads: usize, longest: Duration) -> Self {
        Self { threads: threads as f64, longest_s: longest.as_secs_f64(), ..Self::default() }
    }

    /// Records hashes and their wall-clock time, which includes waiting for a core.
    pub(crate) fn note_hashes(&mut self, hashes: u64, took_s: f64) {
        if self.hashes > CAPACITY_HASHES_MIN {
            self.hashes *= CAPACITY_MEMORY;
            self.hashing_s *= CAPACITY_MEMORY;
        }
        self.hashes += hashes as f64;
        self.hashing_s += took_s;
    }

    /// Returns the number of shares per second that the node can verify; `None` before the first
    /// hash.
    pub(crate) fn capacity_per_s(&self) -> Option<f64> {
        (self.hashing_s > 0.0).then(|| self.threads * self.hashes / self.hashing_s)
    }

    /// Computes the interval for these sessions. Call it about once per second.
    pub(crate) fn decide(&mut self, sessions: &[Demand], passed_s: f64) -> Duration {
        let error = self.error(sessions, passed_s);
        let budget_per_s = self.capacity_per_s().map(|all| all * UTILIZATION / error);
        let needed_s = budget_per_s.map_or(0.0, |budget| interval_within(budget, sessions));
        let needed_s = needed_s.min(self.longest_s);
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
        Duration::from_secs_f64(self.interval_s)
    }

    /// Returns the ratio of received to expected shares. It is at least 1, so that a shortfall does
    /// not raise the budget.
    fn error(&mut self, sessions: &[Demand], passed_s: f64) -> f64 {
        let most = SESSION_PER_S_MAX * passed_s;
        self.observed *= ERROR_MEMORY;
        self.expected *= ERROR_MEMORY;
        for session in sessions {
            self.observed += f64::from(session.shares).min(most);
            self.expected += (session.expected_per_s * passed_s).min(most);
        }
        ((self.observed + ERROR_PRIOR_SHARES) / (self.expected + ERROR_PRIOR_SHARES)).max(1.0)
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
