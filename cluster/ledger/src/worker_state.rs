//! The state of a worker: online, low, offline or banned. The API and the notifier both take it from
//! here, so a page never contradicts a notification. It is derived on reading and never stored.

mod patience;

pub use patience::patience_ms;

use crate::series::Step;
use crate::view::{Ban, LedgerView, Result, Span, Worker};

/// No worker is offline sooner after its last share; a restart takes less.
pub const SILENCE_MIN_MS: u64 = 300_000;
/// A worker is low below this percentage of its usual hashrate.
pub const LOW_PERCENT: u32 = 50;

/// Every worker is offline this long after its last share, however slow it is.
const SILENCE_MAX_MS: u64 = 900_000;
/// Share intervals without a share that chance produces once in 500 million shares.
const SILENT_INTERVALS: u64 = 20;
/// Ten-minute spans with work that are needed to know the usual hashrate.
const USUAL_SPANS_MIN: usize = 6;

/// The limits of the time after which a worker without a share is offline.
#[derive(Debug, Clone, Copy)]
pub struct OfflineAfter {
    min_ms: u64,
}

impl OfflineAfter {
    /// The limits at the pool's longest recent share interval. A worker's history says nothing
    /// about an interval that has just grown.
    pub fn at_interval(share_interval_ms: u64) -> Self {
        let intervals_ms = share_interval_ms.saturating_mul(SILENT_INTERVALS);
        Self { min_ms: intervals_ms.max(SILENCE_MIN_MS) }
    }

    /// The lower limit.
    pub fn min_ms(self) -> u64 {
        self.min_ms
    }

    /// Whether a share is within the upper limit. An online worker always has such a share.
    pub fn is_active(self, last_share_ms: u64, now_ms: u64) -> bool {
        last_share_ms > 0 && now_ms.saturating_sub(last_share_ms) < self.min_ms.max(SILENCE_MAX_MS)
    }
}

/// Whether a worker is mining. [`low_hashrate`] tells whether an online one is low.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Presence {
    /// Its shares arrive as often as expected.
    Online,
    /// It has stopped submitting shares, or has never had one accepted.
    Offline,
    /// The pool rejects its shares.
    Banned(Ban),
}

/// Worker states. Every method fails only when the state cannot be read.
impl LedgerView<'_> {
    /// Whether a worker is mining at `now_ms`. Its history is read only between the two limits.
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
        let silent_ms = now_ms.saturating_sub(worker.last_share_ms);
        let is_online = offline.is_active(worker.last_share_ms, now_ms)
            && (silent_ms < offline.min_ms
                || silent_ms < self.stop_certain_after_ms(address, worker, offline)?);
        Ok(match is_online {
            true => Presence::Online,
            false => Presence::Offline,
        })
    }

    /// The time without a share that bad luck cannot explain. For a slow worker it exceeds the upper
    /// limit, so the worker is shown as offline before its owner is notified.
    pub fn stop_certain_after_ms(
        &self,
        address: &str,
        worker: &Worker,
        offline: OfflineAfter,
    ) -> Result<u64> {
        Ok(patience::of_worker(self, address, worker)?.max(offline.min_ms))
    }
}

/// The usual hashrate of a worker that is low; none if it is not low. The usual hashrate is the
/// median of the completed ten-minute `spans` of the last day that have work.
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
    fn a_worker_is_low_below_half_of_a_known_usual_hashrate() {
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
