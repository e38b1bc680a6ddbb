//! Keeps the rate of shares below what the node can verify (promise P11).
//!
//! The node has one *shortest interval*: no session gets a job at which its shares would come more often.
//! Sessions that are slower anyway keep their difficulty. The interval is computed from the sessions and
//! not from the length of the queue, so it is right as soon as workers log in, and does not oscillate
//! with the delay until jobs change. New workers' speeds are only guesses; how far off these are on the
//! whole is measured, as the shares that come over the shares that are expected.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

/// The part of the capacity to fill. The death of one node in three adds half again.
const UTILIZATION: f64 = 0.5;
/// The interval rises at once when this much more is needed.
const RISE: f64 = 1.1;
/// It falls when no more than this part was needed for [`FALL_AFTER_S`].
const FALL: f64 = 0.75;
const FALL_AFTER_S: f64 = 30.0;
/// Most that one session adds to the measured error. A single fast one is raised by its own rule.
const SESSION_PER_S_MAX: f64 = 4.0;
/// What remains of the measured error after a second, and the shares that speak for none.
const ERROR_MEMORY: f64 = 0.6;
const ERROR_PRIOR_SHARES: f64 = 20.0;
/// What remains of the measured capacity after a second, while it rests on so many hashes.
const CAPACITY_MEMORY: f64 = 0.9;
const CAPACITY_HASHES_MIN: f64 = 200.0;

/// What one session asks of the verifiers.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Demand {
    /// Shares a second without a shortest interval.
    pub(crate) wanted_per_s: f64,
    /// Shares a second at the difficulty of its newest job.
    pub(crate) expected_per_s: f64,
    /// Shares since it was last asked.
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

/// Decides the shortest interval.
#[derive(Debug, Default)]
pub(crate) struct Regulator {
    threads: f64,
    /// Bounds what idle or lying sessions can do to the others.
    longest_s: f64,
    hashes: f64,
    hashing_s: f64,
    observed: f64,
    expected: f64,
    interval_s: f64,
    /// For how long a shorter interval would have done, and the longest of those.
    slack: (f64, f64),
}

impl Regulator {
    pub(crate) fn new(threads: usize, longest: Duration) -> Self {
        Self { threads: threads as f64, longest_s: longest.as_secs_f64(), ..Self::default() }
    }

    /// Notes hashes and the time that they took by the clock, which includes waiting for a core.
    pub(crate) fn note_hashes(&mut self, hashes: u64, took_s: f64) {
        if self.hashes > CAPACITY_HASHES_MIN {
            self.hashes *= CAPACITY_MEMORY;
            self.hashing_s *= CAPACITY_MEMORY;
        }
        self.hashes += hashes as f64;
        self.hashing_s += took_s;
    }

    /// Shares a second that the node can verify; `None` before the first.
    pub(crate) fn capacity_per_s(&self) -> Option<f64> {
        (self.hashing_s > 0.0).then(|| self.threads * self.hashes / self.hashing_s)
    }

    /// The interval for these sessions, about a second after the last call.
    pub(crate) fn decide(&mut self, sessions: &[Demand], passed_s: f64) -> Duration {
        let error = self.error(sessions, passed_s);
        let budget_per_s = self.capacity_per_s().map(|all| all * UTILIZATION / error);
        let needed_s = budget_per_s.map_or(0.0, |budget| interval_within(budget, sessions));
        let needed_s = needed_s.min(self.longest_s);
        let (slack_s, longest_s) = (self.slack.0 + passed_s, self.slack.1.max(needed_s));
        self.slack = (0.0, 0.0);
        if needed_s > self.interval_s * RISE {
            self.interval_s = needed_s;
        } else if needed_s < self.interval_s * FALL {
            match slack_s < FALL_AFTER_S {
                true => self.slack = (slack_s, longest_s),
                false => self.interval_s = longest_s,
            }
        }
        Duration::from_secs_f64(self.interval_s)
    }

    /// Shares that come over shares that are expected. Fewer than expected are no reason for more.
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

/// The shortest interval at which the sessions together stay within the budget; zero when they do anyway.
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
