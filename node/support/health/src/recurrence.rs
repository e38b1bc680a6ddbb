//! The one definition of a fault that comes and goes (guarantee P17).
//!
//! A fault's episodes form a [`Series`] until a quiet hour has passed, and the fault recurs once its
//! series reaches a [`Threshold`].

use raftpool_alarms::Subject;
use raftpool_base::time::{HOUR_MS, MINUTE_MS};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The quiet time that ends a series.
pub const QUIET_MS: u64 = HOUR_MS;

/// The size of a series.
#[derive(Debug, Clone, Copy, Default)]
pub struct Series {
    pub(crate) count: u64,
    pub(crate) total_ms: u64,
    pub(crate) longest_ms: u64,
}

/// A series recurs if it has enough episodes, or if they are long enough.
#[derive(Debug, Clone, Copy)]
pub struct Threshold {
    count: u64,
    /// The length of all episodes but the longest, so that a lasting fault that flickers at its
    /// start or end does not recur.
    repeated_ms: u64,
    /// The length that all episodes must also exceed.
    total_ms: u64,
}

/// A series of episodes of one fault, each within an hour of the one before.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Episodes {
    /// Number of episodes.
    pub count: u64,
    /// Time of the latest episode.
    pub last_at_ms: u64,
}

/// Returns whether the time between two moments ends a series. A clock that was set back must not
/// prolong one.
pub fn is_quiet(from_ms: u64, until_ms: u64) -> bool {
    from_ms.abs_diff(until_ms) >= QUIET_MS
}

impl Series {
    /// Returns the series with one more episode.
    #[must_use]
    pub fn with(self, length_ms: u64) -> Self {
        Self {
            count: self.count + 1,
            total_ms: self.total_ms + length_ms,
            longest_ms: self.longest_ms.max(length_ms),
        }
    }

    pub fn recurs(self, threshold: Threshold) -> bool {
        let repeated_ms = self.total_ms - self.longest_ms;
        self.count >= threshold.count
            || repeated_ms >= threshold.repeated_ms && self.total_ms > threshold.total_ms
    }
}

impl Threshold {
    pub(crate) const INTERRUPTIONS: Self = Self::of_count(3);
    /// Resetting each of three hosts in turn causes one less.
    pub(crate) const ELECTIONS: Self = Self::of_count(4);
    /// Two outages of mining suffice if they cost over 5 % of an hour. Each must last a minute, so
    /// that a glitch after a repair does not reopen the alarm.
    pub(crate) const MINING: Self =
        Self { count: 3, repeated_ms: MINUTE_MS, total_ms: 3 * MINUTE_MS };

    /// Returns the threshold of any other problem, which is the delay of its alarm.
    pub fn of(subject: Subject) -> Self {
        Self { count: u64::MAX, repeated_ms: subject.delay_ms(), total_ms: 0 }
    }

    const fn of_count(count: u64) -> Self {
        Self { count, repeated_ms: u64::MAX, total_ms: 0 }
    }
}

impl Episodes {
    /// Counts an episode that begins now.
    pub fn add(&mut self, now_ms: u64) {
        *self = Self { count: self.count_at(now_ms).saturating_add(1), last_at_ms: now_ms };
    }

    /// Returns 0 once the series has ended.
    pub fn count_at(self, now_ms: u64) -> u64 {
        if is_quiet(self.last_at_ms, now_ms) { 0 } else { self.count }
    }

    pub(crate) fn recur(self, threshold: Threshold, now_ms: u64) -> bool {
        Series { count: self.count_at(now_ms), ..Series::default() }.recurs(threshold)
    }
}
