//! Caches the miner reward that a daemon last reported.
//!
//! Templates do not include the reward, and a second request would delay every template. The reward
//! falls by only one or two atomic units per block, so a recent value is accurate enough.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

/// The newest reward and the time when it was received.
#[derive(Debug, Default)]
pub(super) struct LastReward {
    latest: Mutex<Option<(u64, Instant)>>,
}

impl LastReward {
    pub(super) fn note(&self, reward_atomic: u64) {
        *self.latest.lock() = Some((reward_atomic, Instant::now()));
    }

    /// Returns the reward in atomic units, if it is not older than `age_max`.
    pub(super) fn get_within(&self, age_max: Duration) -> Option<u64> {
        let latest = *self.latest.lock();
        latest.filter(|(_, at)| at.elapsed() <= age_max).map(|(reward_atomic, _)| reward_atomic)
    }
}

#[cfg(test)]
mod tests {
    use tokio::time;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn newest_reward_is_cached_until_it_is_too_old() {
        let (reward, age_max) = (LastReward::default(), Duration::from_secs(10));
        assert_eq!(reward.get_within(age_max), None);
        reward.note(5);
        reward.note(4);
        time::advance(age_max).await;
        assert_eq!(reward.get_within(age_max), Some(4));
        time::advance(Duration::from_millis(1)).await;
        assert_eq!(reward.get_within(age_max), None);
        assert_eq!(reward.get_within(age_max * 2), Some(4));
    }
}
