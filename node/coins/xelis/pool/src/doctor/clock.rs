//! Checks the host's clock against the timestamps of blocks.
//!
//! A block is stamped after its parent was found, and before it arrives. Some miners keep their job's
//! timestamp and others update it, so only a timestamp outside that interval is evidence of an error.
//!
//! A daemon rejects a block that is more than 2 s ahead, and requests it again once a second. One that
//! shares a slow clock therefore gets every block 1 to 2 s early, however slow the clock is.

use std::time::Duration;

use raftpool_adapter::finding::Finding;
use raftpool_ledger::text::duration;
use tokio::time::{sleep, timeout};

/// XELIS rejects blocks from the future, and templates are stamped with this host's time.
const AHEAD_MAX_MS: u64 = 2_000;
/// A block that arrives more than this long before its timestamp is early.
const EARLY_MS: u64 = 500;
/// Blocks arrive every few seconds, so the newest one approximates the current time.
const BLOCK_AGE_MAX_MS: u64 = 120_000;
/// Number of blocks that a verdict needs. One alone may have a miner's wrong clock.
const BLOCKS_MIN: usize = 3;
const WATCH_TIMEOUT: Duration = Duration::from_secs(45);
const POLL_INTERVAL: Duration = Duration::from_millis(200);
const ADVICE: &str = "synchronize the system clock (systemd-timesyncd or chrony)";

/// Checks the clock against the timestamp of the newest block, which reveals only a large error.
pub(super) fn check_newest(block_ms: u64, now_ms: u64) -> Option<Finding> {
    let (ahead_ms, age_ms) = (block_ms.saturating_sub(now_ms), now_ms.saturating_sub(block_ms));
    if ahead_ms > AHEAD_MAX_MS {
        let ahead = duration(ahead_ms);
        let summary = format!("the latest block's timestamp is {ahead} ahead of this host's clock");
        return Some(Finding::problem("clock", summary, ADVICE));
    }
    let summary = format!("the latest block is {} old", duration(age_ms));
    let advice =
        "either the system clock is ahead or the chain has stalled; check the clock with `date`";
    (age_ms > BLOCK_AGE_MAX_MS).then(|| Finding::warning("clock", summary, advice))
}

pub(super) fn unmeasured() -> Finding {
    Finding::note("clock", "not measured: too few blocks of other miners; check `timedatectl`")
}

/// Watches the blocks after the one stamped `block_ms`, until they allow a verdict.
///
/// `newest_ms` returns the newest block's timestamp, or `None` if it is no evidence.
pub(super) async fn watch<F: Future<Output = Option<u64>>>(
    mut block_ms: u64,
    newest_ms: impl Fn() -> F,
    now_ms: impl Fn() -> u64,
) -> Finding {
    let measure = async move {
        let mut blocks = Vec::<Arrival>::new();
        loop {
            sleep(POLL_INTERVAL).await;
            let Some(stamped_ms) = newest_ms().await.filter(|ms| *ms > block_ms) else {
                continue;
            };
            block_ms = stamped_ms;
            let previous_ms = blocks.last().map_or(0, |block| block.arrived_ms);
            blocks.push(Arrival { previous_ms, stamped_ms, arrived_ms: now_ms() });
            if let Some(finding) = verdict(&blocks) {
                return finding;
            }
        }
    };
    timeout(WATCH_TIMEOUT, measure).await.unwrap_or_else(|_| unmeasured())
}

/// A block's timestamp, between two readings of this host's clock.
struct Arrival {
    /// When the previous block arrived, or 0 if that was not observed.
    previous_ms: u64,
    stamped_ms: u64,
    arrived_ms: u64,
}

fn verdict(blocks: &[Arrival]) -> Option<Finding> {
    let count = |matches: fn(&&Arrival) -> bool| blocks.iter().filter(matches).count();
    let early = count(|block| block.stamped_ms.saturating_sub(block.arrived_ms) > EARLY_MS);
    let late = count(|block| block.previous_ms.saturating_sub(block.stamped_ms) > AHEAD_MAX_MS);
    let is_majority = |count: usize| count >= BLOCKS_MIN && 2 * count > blocks.len();
    if is_majority(early) {
        let summary = "this host's clock is behind the network's: new blocks keep arriving from \
                       the future, so the daemon accepts them late and the pool's blocks earn less";
        return Some(Finding::warning("clock", summary, ADVICE));
    }
    if is_majority(late) {
        let summary = "this host's clock is ahead of the network's, unless the daemon lags: other \
                       daemons accept the pool's blocks late, so they earn less";
        return Some(Finding::warning("clock", summary, ADVICE));
    }
    // A timestamp near each end of its interval limits the error in one direction.
    let is_not_ahead =
        count(|block| block.arrived_ms.abs_diff(block.stamped_ms) <= AHEAD_MAX_MS) > 0;
    let is_not_behind =
        count(|block| block.previous_ms.abs_diff(block.stamped_ms) <= AHEAD_MAX_MS) > 0;
    let are_outliers_rare = blocks.len() >= BLOCKS_MIN * (1 + early + late);
    (is_not_ahead && is_not_behind && are_outliers_rare).then(|| {
        Finding::fine("clock", format!("agrees with the timestamps of {} new blocks", blocks.len()))
    })
}

#[cfg(test)]
mod tests {
    use raftpool_adapter::finding::Severity;
    use tokio::time::Instant;

    use super::*;

    const START_MS: u64 = 1_000_000;
    /// The intervals between blocks, which repeat. Their mean is XELIS's block time.
    const GAPS_MS: [u64; 8] = [3_100, 950, 8_950, 6_900, 1_500, 12_300, 2_200, 4_100];

    #[test]
    fn newest_block_reveals_only_a_large_error() {
        let severity = |block_ms| check_newest(block_ms, START_MS).map(|it| it.severity);
        assert_eq!(severity(START_MS - 5_000), None);
        assert_eq!(severity(START_MS + 1_000), None);
        assert_eq!(severity(START_MS - 200_000), Some(Severity::Warning));
        assert_eq!(severity(START_MS + 3_000), Some(Severity::Problem));
    }

    /// Returns when each block is found, and its timestamp. They begin long before the watch.
    fn chain(phase: usize, keeps_job_time: bool) -> Vec<(u64, u64)> {
        let mut found_ms = START_MS - 200_000;
        let block = |gap_ms: &u64| {
            found_ms += gap_ms;
            (found_ms, if keeps_job_time { found_ms - gap_ms } else { found_ms })
        };
        GAPS_MS.iter().cycle().skip(phase).take(60).map(block).collect()
    }

    /// Watches on a host whose daemon shares its clock, and retries early blocks once a second.
    async fn measure(ahead_ms: i64, blocks: &[(u64, u64)]) -> Finding {
        let started = Instant::now();
        let true_ms = || START_MS + u64::try_from(started.elapsed().as_millis()).unwrap();
        let is_accepted = |(found_ms, stamped_ms): &&(u64, u64)| {
            true_ms().checked_sub(*found_ms).is_some_and(|since_ms| {
                let tried_ms = (true_ms() - since_ms % 1_000).saturating_add_signed(ahead_ms);
                *stamped_ms <= tried_ms + AHEAD_MAX_MS
            })
        };
        let newest_ms = || blocks.iter().filter(is_accepted).map(|block| block.1).max();
        let now_ms = || true_ms().saturating_add_signed(ahead_ms);
        watch(newest_ms().unwrap_or(0), || std::future::ready(newest_ms()), now_ms).await
    }

    #[tokio::test(start_paused = true)]
    async fn wrong_clock_is_reported_in_both_directions() {
        let cases = [
            (-60_000, "is behind"),
            (-10_000, "is behind"),
            (-300, "agrees"),
            (0, "agrees"),
            (300, "agrees"),
            (10_000, "is ahead"),
            (100_000, "is ahead"),
        ];
        for (phase, keeps_job_time) in (0..GAPS_MS.len()).flat_map(|it| [(it, false), (it, true)]) {
            let blocks = chain(phase, keeps_job_time);
            for (ahead_ms, expected) in cases {
                let seen = measure(ahead_ms, &blocks).await.seen;
                assert!(seen.contains(expected), "{phase}, {keeps_job_time}, {ahead_ms}: {seen}");
            }
            for ahead_ms in [-4_000, 3_000] {
                let seen = measure(ahead_ms, &blocks).await.seen;
                assert!(!seen.contains("agrees"), "{phase}, {keeps_job_time}, {ahead_ms}");
            }
        }
    }

    #[tokio::test(start_paused = true)]
    async fn another_miners_fast_clock_is_no_warning() {
        let mut blocks = chain(0, false);
        blocks.iter_mut().step_by(3).for_each(|block| block.1 += 1_900);
        assert_eq!(measure(0, &blocks).await.severity, Severity::Fine);
    }

    #[tokio::test(start_paused = true)]
    async fn clock_is_not_measured_without_new_blocks() {
        assert!(measure(10_000, &[]).await.is_note);
    }
}
