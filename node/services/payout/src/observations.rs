//! Counts repeated observations, for decisions that must not rest on a single poll.

use std::collections::HashMap;
use std::hash::Hash;
use std::time::Duration;

use raftpool_leader::time;

/// Counts consecutive observations per key. Observations less than `gap` apart count once.
///
/// This is derived state: a new leader starts from zero.
#[derive(Debug)]
pub(crate) struct ObservationCounter<K> {
    seen: HashMap<K, (u32, time::Instant)>,
    gap: Duration,
}

impl<K: Eq + Hash + Clone> ObservationCounter<K> {
    pub(crate) fn new(gap: Duration) -> Self {
        Self { seen: HashMap::new(), gap }
    }

    /// Records an observation and returns the consecutive count.
    pub(crate) fn add(&mut self, key: &K) -> u32 {
        let now = time::now();
        match self.seen.get_mut(key) {
            Some((count, last)) => {
                if now - *last >= self.gap {
                    *count = count.saturating_add(1);
                    *last = now;
                }
                *count
            }
            None => {
                self.seen.insert(key.clone(), (1, now));
                1
            }
        }
    }

    pub(crate) fn count(&self, key: &K) -> u32 {
        self.seen.get(key).map_or(0, |(count, _)| *count)
    }

    /// Resets the count after a contradicting observation.
    pub(crate) fn forget(&mut self, key: &K) {
        self.seen.remove(key);
    }

    pub(crate) fn clear(&mut self) {
        self.seen.clear();
    }

    pub(crate) fn retain(&mut self, mut keep: impl FnMut(&K) -> bool) {
        self.seen.retain(|key, _| keep(key));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn observations_within_gap_count_once() {
        let mut counter = ObservationCounter::new(Duration::from_secs(3600));
        assert_eq!(counter.add(&1), 1);
        assert_eq!(counter.add(&1), 1);
    }

    #[test]
    fn consecutive_observations_count_until_reset() {
        let mut counter = ObservationCounter::new(Duration::ZERO);
        assert_eq!(counter.add(&1), 1);
        assert_eq!(counter.add(&1), 2);
        assert_eq!(counter.add(&2), 1);
        counter.forget(&1);
        assert_eq!(counter.add(&1), 1);
    }
}
