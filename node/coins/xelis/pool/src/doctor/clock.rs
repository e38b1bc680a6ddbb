//! Checks the host's clock against the timestamps of blocks.
//!
//! A daemon holds a block back until its timestamp is at most 2 s ahead. One that shares a slow clock
//! therefore never has a block from further in the future, but gets every block that far ahead.

use std::time::Duration;

use raftpool_adapter::finding::Finding;
use raftpool_ledger::text::duration;
use tokio::time::{sleep, timeout};

/// XELIS rejects blocks from the future, and templates are stamped with this host's time.
const AHEAD_MAX_MS: u64 = 2_000;
/// A block that arrives this far ahead of the clock was probably held back.
const EARLY_MS: u64 = AHEAD_MAX_MS / 2;
/// Blocks arrive every few seconds, so the newest one approximates the current time.
const BLOCK_AGE_MAX_MS: u64 = 120_000;
/// Number of early blocks in a row that show a slow clock. One alone may have a miner's fast clock.
const EARLY_BLOCKS: u32 = 3;
const WATCH_TIMEOUT: Duration = Duration::from_secs(45);
const POLL_INTERVAL: Duration = Duration::from_millis(200);
const ADVICE: &str = "synchronize the system clock (systemd-timesyncd or chrony)";

/// Checks the clock against the timestamp of the newest block.
pub(super) fn check_newest(block_ms: u64, now_ms: u64) -> Finding {
    let (ahead_ms, age_ms) = (block_ms.saturating_sub(now_ms), now_ms.saturating_sub(block_ms));
    if ahead_ms > AHEAD_MAX_MS {
        let ahead = duration(ahead_ms);
        let summary = format!("the latest block's timestamp is {ahead} ahead of this host's clock");
        return Finding::problem("clock", summary, ADVICE);
    }
    let summary = format!("the latest block is {} old", duration(age_ms));
    if age_ms > BLOCK_AGE_MAX_MS {
        let advice = "either the system clock is ahead or the chain has stalled; check the clock \
                      with `date`";
        return Finding::warning("clock", summary, advice);
    }
    Finding::fine("clock", summary)
}

/// Watches the blocks after the one stamped `block_ms`, and returns a warning if they keep arriving
/// early. Ends at the first that does not.
///
/// `newest_ms` returns the newest block's timestamp, or `None` if it is no evidence.
pub(super) async fn watch<F: Future<Output = Option<u64>>>(
    mut block_ms: u64,
    newest_ms: impl Fn() -> F,
    now_ms: impl Fn() -> u64,
) -> Option<Finding> {
    let keep_arriving_early = async move {
        let mut early_blocks = 0;
        while early_blocks < EARLY_BLOCKS {
            sleep(POLL_INTERVAL).await;
            let Some(arrived_ms) = newest_ms().await.filter(|ms| *ms > block_ms) else {
                continue;
            };
            if arrived_ms.saturating_sub(now_ms()) < EARLY_MS {
                return false;
            }
            block_ms = arrived_ms;
            early_blocks += 1;
        }
        true
    };
    let is_behind = timeout(WATCH_TIMEOUT, keep_arriving_early).await.unwrap_or(false);
    let summary = "this host's clock is behind the network's: new blocks keep arriving from the \
                   future, so the daemon accepts them late and the pool's blocks earn less";
    is_behind.then(|| Finding::warning("clock", summary, ADVICE))
}

#[cfg(test)]
mod tests {
    use raftpool_adapter::finding::Severity;
    use tokio::time::Instant;

    use super::*;

    #[test]
    fn clock_is_checked_against_newest_block() {
        let now = 1_000_000;
        assert_eq!(check_newest(now - 5_000, now).severity, Severity::Fine);
        assert_eq!(check_newest(now + 1_000, now).severity, Severity::Fine);
        assert_eq!(check_newest(now - 200_000, now).severity, Severity::Warning);
        assert_eq!(check_newest(now + 3_000, now).severity, Severity::Problem);
    }

    /// Returns whether the watch warns on a host whose daemon shares its clock. Each block is found
    /// at the first time, after the start, and stamped with the second.
    async fn warns(behind_ms: u64, blocks: &[(u64, u64)]) -> bool {
        const START_MS: u64 = 1_000_000;
        let started = Instant::now();
        let elapsed_ms = || u64::try_from(started.elapsed().as_millis()).unwrap();
        let now_ms = || START_MS + elapsed_ms() - behind_ms;
        let newest_ms = || {
            let found = blocks.iter().filter(|(found_ms, _)| *found_ms <= elapsed_ms());
            let stamps = found.map(|(_, stamp_ms)| START_MS + stamp_ms);
            std::future::ready(stamps.filter(|ms| *ms <= now_ms() + AHEAD_MAX_MS).max())
        };
        let block_ms = now_ms() - 1_000;
        assert_eq!(check_newest(block_ms, now_ms()).severity, Severity::Fine);
        watch(block_ms, newest_ms, now_ms).await.is_some()
    }

    #[tokio::test(start_paused = true)]
    async fn slow_clock_that_the_daemon_shares_is_reported() {
        let blocks = [3_100, 4_050, 13_000, 19_900].map(|ms| (ms, ms));
        for (behind_ms, is_reported) in [(0, false), (500, false), (2_000, true), (10_000, true)] {
            assert_eq!(warns(behind_ms, &blocks).await, is_reported, "{behind_ms} ms");
        }
        let fast_miner = [(1_000, 2_900), (6_000, 7_900), (11_000, 11_000), (16_000, 17_900)];
        assert!(!warns(0, &fast_miner).await);
        assert!(!warns(10_000, &[]).await);
    }
}
