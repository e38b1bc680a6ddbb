//! Remembers the health verdicts for one coin, to know which time counts against its workers.

use raftpool_base::time::{HOUR_MS, MINUTE_MS};
use raftpool_health::Mining;
use raftpool_ledger::view::{self, LedgerView};

use super::series;
use crate::detector::SPAN_MS;

/// Time allowed for miners to reconnect after the pool recovers.
const GRACE_MS: u64 = 10 * MINUTE_MS;
/// A shorter outage, such as a reboot, is not reported.
const OUTAGE_MS_MIN: u64 = 5 * MINUTE_MS;
/// Miners that stay away from a running pool for this long may have a fault of their own.
const LOSS_MS_MAX: u64 = HOUR_MS;
/// If a pause between polls is this many times the previous one, the node was suspended.
const SUSPENSION_FACTOR: u64 = 3;

/// What one node has seen of a coin's availability, whether or not it was the leader.
#[derive(Clone, Copy, Default)]
pub(super) struct Availability {
    polled_at_ms: u64,
    /// The time between the last two polls.
    pause_ms: u64,
    /// Number of consecutive polls at which the pool may have been at fault.
    failed_polls: u32,
    /// When the workers' timers last restarted.
    resumed_at_ms: u64,
    /// Start of the fault that the verdict currently shows.
    fault_since_ms: Option<u64>,
    outage_since_ms: Option<u64>,
}

impl Availability {
    pub(super) fn record(&mut self, mining: Mining, now_ms: u64) {
        let pause_ms = now_ms.saturating_sub(self.polled_at_ms);
        let was_absent = pause_ms > SUSPENSION_FACTOR * self.pause_ms.max(MINUTE_MS);
        let was_rewound = now_ms < self.resumed_at_ms;
        // A single failed poll may have coincided with an election, which disconnects nobody.
        if was_absent || was_rewound || self.failed_polls > 1 {
            self.resumed_at_ms = now_ms;
        }
        (self.polled_at_ms, self.pause_ms) = (now_ms, pause_ms);

        self.fault_since_ms = match mining {
            Mining::Works => None,
            Mining::Unknown => self.fault_since_ms,
            Mining::LosesMiners | Mining::Stopped => self.fault_since_ms.or(Some(now_ms)),
        };
        let fault_ms = self.fault_since_ms.map_or(0, |since_ms| now_ms.saturating_sub(since_ms));
        let has_failed = match mining {
            Mining::Works => false,
            Mining::LosesMiners => fault_ms < LOSS_MS_MAX,
            Mining::Stopped | Mining::Unknown => true,
        };
        self.failed_polls = if has_failed { self.failed_polls.saturating_add(1) } else { 0 };

        if self.healthy_since_ms().is_some() {
            self.outage_since_ms = None;
        } else if fault_ms >= OUTAGE_MS_MIN && self.failed_polls > 1 && mining != Mining::Unknown {
            self.outage_since_ms = self.fault_since_ms;
        }
    }

    /// Returns the start of the period that counts against workers, or `None` while the pool may be
    /// at fault or its miners may still be reconnecting.
    pub(super) fn healthy_since_ms(&self) -> Option<u64> {
        let is_healthy = self.failed_polls == 0 && !self.is_in_grace();
        is_healthy.then_some(self.resumed_at_ms)
    }

    /// Returns the start of the outage that is in progress or has just ended.
    pub(super) fn outage_since_ms(&self, view: &LedgerView<'_>) -> view::Result<Option<u64>> {
        if self.outage_since_ms.is_some() || !self.is_in_grace() {
            return Ok(self.outage_since_ms);
        }
        // There is no verdict for the time in which this node was down or cut off. The whole pool
        // was too if it has spans without any share, which ended when the node returned.
        let mut spans = view.pool_series(series::day(self.polled_at_ms))?;
        spans.retain(|span| span.shares > 0);
        let gap = spans.windows(2).rfind(|pair| pair[1].start_ms > pair[0].start_ms + SPAN_MS);
        Ok(gap
            .filter(|pair| pair[1].start_ms + SPAN_MS + MINUTE_MS >= self.resumed_at_ms)
            .map(|pair| pair[0].start_ms + SPAN_MS))
    }

    fn is_in_grace(&self) -> bool {
        self.polled_at_ms < self.resumed_at_ms + GRACE_MS
    }
}
