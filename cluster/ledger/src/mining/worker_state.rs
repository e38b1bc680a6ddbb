//! A worker's state: online, low, offline or banned.
//!
//! The state is derived on read and never stored. The API and the notifier both use this module, so
//! a page never contradicts a notification.

mod share_gap;

pub use share_gap::max_gap_ms;

use raftpool_proto::ledger::Ban;

use crate::mining::series::view::Span;
use crate::mining::workers::Worker;
use crate::storage::reader::{LedgerView, Result};
use crate::storage::step::Step;

/// Minimum time without a share before a worker is offline. A restart takes less.
pub const OFFLINE_AFTER_MIN_MS: u64 = 300_000;
/// A worker is low below this percentage of its usual hashrate.
pub const LOW_PERCENT: u32 = 50;

/// Time without a share after which even a slow worker is offline.
const OFFLINE_AFTER_MAX_MS: u64 = 900_000;
/// Number of share intervals without a share that occurs by chance once in 500 million shares.
const MISSED_INTERVALS: u64 = 20;
/// Minimum number of non-empty ten-minute spans needed to determine the usual hashrate.
const USUAL_SPANS_MIN: usize = 6;

/// Lower and upper limits on the time without a share after which a worker is offline.
#[derive(Debug, Clone, Copy)]
pub struct OfflineAfter {
    min_ms: u64,
}

impl OfflineAfter {
    /// Returns the limits for the pool's longest recent share interval. A worker's history does not
    /// yet reflect an interval that has just grown.
    pub fn at_interval(share_interval_ms: u64) -> Self {
        let intervals_ms = share_interval_ms.saturating_mul(MISSED_INTERVALS);
        Self { min_ms: intervals_ms.max(OFFLINE_AFTER_MIN_MS) }
    }

    /// Returns the lower limit.
    pub fn min_ms(self) -> u64 {
        self.min_ms
    }

    /// Returns whether the last share is within the upper limit, which is always true for an online
    /// worker.
    pub fn is_active(self, last_share_ms: u64, now_ms: u64) -> bool {
        last_share_ms > 0
            && now_ms.saturating_sub(last_share_ms) < self.min_ms.max(OFFLINE_AFTER_MAX_MS)
    }
}

/// Whether a worker is mining. Use [`low_hashrate`] to check whether an online worker is low.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Presence {
    /// Shares arrive as often as expected.
    Online,
    /// The worker has stopped submitting shares, or has never had one accepted.
    Offline,
    /// The pool rejects the worker's shares.
    Banned(Ban),
}

/// Worker state queries.
impl LedgerView<'_> {
    /// Returns whether a worker is mining at `now_ms`. Reads its history only if its idle time is
    /// between the two limits.
    pub fn presence(
        &self,
        address: &str,
        worker: &Worker,
        now_ms: u64,
        offline: OfflineAfter,
    ) -> Result<Presence> {
        if let Some(ban) = self.ban(address, &worker.name, now_ms)? {
            return Ok(Presence::Banned(ban));
        }
        let idle_ms = now_ms.saturating_sub(worker.last_share_ms);
        let is_online = offline.is_active(worker.last_share_ms, now_ms)
            && (idle_ms < offline.min_ms
                || idle_ms < self.offline_alert_after_ms(address, worker, offline)?);
        Ok(if is_online { Presence::Online } else { Presence::Offline })
    }

    /// Returns the time without a share that bad luck cannot explain.
    ///
    /// For a slow worker this exceeds the upper limit, so it is displayed as offline before its
    /// owner is notified.
    pub fn offline_alert_after_ms(
        &self,
        address: &str,
        worker: &Worker,
        offline: OfflineAfter,
    ) -> Result<u64> {
        Ok(share_gap::worker_max_gap_ms(self, address, worker)?.max(offline.min_ms))
    }
}

/// Returns a worker's usual hashrate if its current one is low, and otherwise `None`.
///
/// The usual hashrate is the median of the last day's completed, non-empty ten-minute `spans`.
pub fn low_hashrate(worker: &Worker, spans: &[Span], now_ms: u64) -> Option<u128> {
    let step_ms = Step::TenMinutes.length_ms();
    let completed = spans
        .iter()
        .filter(|span| span.start_ms.saturating_add(step_ms) <= now_ms && span.work > 0);
    let mut works: Vec<u128> = completed.map(|span| span.work).collect();
    if works.len() < USUAL_SPANS_MIN {
        return None;
    }
    works.sort_unstable();
    let usual = works[works.len() / 2] / u128::from(step_ms / 1_000);
    let limit = usual * u128::from(LOW_PERCENT) / 100;
    (u128::from(worker.hashrate) < limit).then_some(usual)
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW_MS: u64 = 1_800_000_000_000;

    #[test]
    fn hashrate_is_low_below_half_of_the_usual_rate() {
        let span = |back: u64| Span {
            start_ms: NOW_MS - back * 600_000,
            work: 600_000,
            ..Span::default()
        };
        let spans: Vec<_> = (1..=6).rev().map(span).collect();
        let worker = |hashrate| Worker { hashrate, ..Worker::default() };
        assert_eq!(low_hashrate(&worker(500), &spans, NOW_MS), None);
        assert_eq!(low_hashrate(&worker(499), &spans, NOW_MS), Some(1_000));
        assert_eq!(low_hashrate(&worker(499), &spans[1..], NOW_MS), None);
    }

    #[test]
    fn both_limits_grow_with_the_share_interval() {
        let [usual, loaded] = [5_000, 60_000].map(OfflineAfter::at_interval);
        assert_eq!((usual.min_ms(), loaded.min_ms()), (300_000, 1_200_000));
        assert!(usual.is_active(NOW_MS - 899_999, NOW_MS));
        assert!(!usual.is_active(NOW_MS - 900_000, NOW_MS));
        assert!(loaded.is_active(NOW_MS - 900_000, NOW_MS));
        assert!(!usual.is_active(0, 1));
    }
}
