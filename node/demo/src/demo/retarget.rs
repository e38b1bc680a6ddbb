//! Keeps the simulated network's difficulty in proportion to the demo's miners, whose hashrate
//! differs a hundredfold between an idle workstation and a busy virtual machine.
//!
//! A pool with history does this only until it finds a block, so that a new user soon sees one. It
//! then returns to the history's difficulty, so that estimated earnings match those of the last day.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

/// The intended average time between the pool's blocks.
const BLOCK_INTERVAL: Duration = Duration::from_secs(20);
/// The shortest and the longest period over which the hashrate is measured.
const PERIOD_MIN: Duration = Duration::from_secs(10);
const PERIOD_MAX: Duration = Duration::from_secs(60);
/// The miners' starting difficulty; below it, every first share would be a block.
const DIFFICULTY_MIN: u64 = 300;

/// The pool's accepted work over time.
#[derive(Default)]
pub(super) struct Retarget {
    samples: VecDeque<(Instant, u128)>,
    history_difficulty: Option<u64>,
    /// The number of blocks at the first observation.
    initial_blocks: Option<u64>,
    /// The difficulty that was last set; 0 before the first.
    pub(super) difficulty: u64,
}

impl Retarget {
    pub(super) fn new(history_difficulty: Option<u64>) -> Self {
        Self { history_difficulty, ..Self::default() }
    }

    /// Records the pool's totals, and returns a new difficulty if the current one is off by
    /// more than a factor of 1.5.
    pub(super) fn observe(&mut self, now: Instant, work: u128, blocks: u64) -> Option<u64> {
        let has_found_block = blocks > *self.initial_blocks.get_or_insert(blocks);
        if has_found_block && let Some(difficulty) = self.history_difficulty {
            return (difficulty != self.difficulty).then_some(difficulty);
        }
        self.samples.retain(|(time, _)| now - *time <= PERIOD_MAX);
        self.samples.push_back((now, work));
        let (since, earlier_work) = *self.samples.front()?;
        let period = Some(now - since).filter(|period| *period >= PERIOD_MIN)?;
        let work = work.saturating_sub(earlier_work);
        let target = work.saturating_mul(BLOCK_INTERVAL.as_millis()) / period.as_millis();
        let target = u64::try_from(target).ok()?.max(DIFFICULTY_MIN);
        let (low, high) = (target.min(self.difficulty), target.max(self.difficulty));
        (high - low > low / 2).then_some(target)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the difficulty after each phase, given as a hashrate and a duration in seconds.
    fn difficulties(phases: &[(u128, u64)]) -> Vec<u64> {
        let (mut retarget, mut now) = (Retarget::default(), Instant::now());
        let mut work = 0;
        let after_phase = |&(hashrate, seconds): &(u128, u64)| {
            for _ in 0..seconds {
                now += Duration::from_secs(1);
                work += hashrate;
                let target = retarget.observe(now, work, 0);
                retarget.difficulty = target.unwrap_or(retarget.difficulty);
            }
            retarget.difficulty
        };
        phases.iter().map(after_phase).collect()
    }

    #[test]
    fn difficulty_targets_twenty_second_blocks() {
        assert_eq!(difficulties(&[(30, 10), (30, 1)]), [0, 600]);
        assert_eq!(difficulties(&[(3_000, 11)]), [60_000]);
        assert_eq!(difficulties(&[(300, 20), (350, 100)]), [6_000; 2]);
        assert_eq!(difficulties(&[(0, 11)]), [DIFFICULTY_MIN]);
    }

    #[test]
    fn pool_with_history_has_easy_blocks_until_it_finds_one() {
        let mut retarget = Retarget::new(Some(60_000));
        let start = Instant::now();
        assert_eq!(retarget.observe(start, 0, 400), None);
        assert_eq!(retarget.observe(start + PERIOD_MIN, 1_000, 400), Some(2_000));
        assert_eq!(retarget.observe(start + PERIOD_MIN * 2, 2_000, 401), Some(60_000));
        retarget.difficulty = 60_000;
        assert_eq!(retarget.observe(start + PERIOD_MIN * 3, 3_000, 401), None);
    }

    #[test]
    fn difficulty_follows_hashrate_drop() {
        let after = difficulties(&[(300, 100), (30, 61)])[1];
        assert!((600..=900).contains(&after), "{after}");
    }
}
