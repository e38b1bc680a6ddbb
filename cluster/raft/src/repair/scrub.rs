//! Paces the verification of the stored data (guarantee P15).

use std::sync::Weak;
use std::time::Duration;

use raftpool_store::ScrubStep;
use tokio::task::spawn_blocking;
use tokio::time::{sleep, timeout};

use crate::error::chain;
use crate::node::RaftNode;

/// A pass reads at this rate, unless it would then take less than the configured interval or more
/// than [`PASS_MAX`].
const BYTES_PER_SECOND: u64 = 64 << 10;
const PASS_MAX: Duration = Duration::from_secs(7 * 24 * 3_600);
/// Time until the first step, and the pause after a failure or a requested scrub.
const PAUSE: Duration = Duration::from_secs(600);

/// Verifies the stored data step by step, and all of it on request, until damage is found.
pub(crate) async fn scrub(node: Weak<RaftNode>) {
    let Some((fail_stop, interval)) =
        node.upgrade().map(|node| (node.fail_stop.clone(), node.config.scrub_interval))
    else {
        return;
    };
    let pause = PAUSE.min(interval);
    let mut wait = pause;
    loop {
        let is_requested = timeout(wait, fail_stop.scrub_requested()).await.is_ok();
        let intact = node.upgrade().filter(|_| fail_stop.damage().is_none());
        let Some(scrub) = intact.and_then(|node| node.prepare_scrub()) else {
            return;
        };
        let verify =
            move || if is_requested { scrub.run().map(|()| None) } else { scrub.step().map(Some) };
        match spawn_blocking(verify).await {
            Ok(Ok(Some(step))) => {
                wait = time_for(step, interval);
                continue;
            }
            Ok(Err(error)) => {
                tracing::warn!(error = chain(&error), "cannot verify the stored data");
            }
            Ok(Ok(None)) | Err(_) => {}
        }
        sleep(pause).await;
        wait = Duration::ZERO;
    }
}

/// Returns a step's share of the time that its pass takes.
fn time_for(ScrubStep { bytes, pass_bytes }: ScrubStep, interval: Duration) -> Duration {
    let pass = Duration::from_secs(pass_bytes / BYTES_PER_SECOND).min(PASS_MAX).max(interval);
    if pass_bytes == 0 { pass } else { pass.mul_f64(bytes as f64 / pass_bytes as f64) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pass_takes_a_week_for_a_large_state_and_the_interval_for_a_small_one() {
        let interval = Duration::from_secs(6 * 3_600);
        for (megabytes, hours) in [(130, 6), (8_000, 34), (40_000, 168), (400_000, 168)] {
            let step = ScrubStep { bytes: 10_000_000, pass_bytes: megabytes * 1_000_000 };
            let pass = time_for(step, interval) * (megabytes / 10) as u32;
            assert_eq!((pass.as_secs() + 1_800) / 3_600, hours, "{megabytes} MB");
        }
        assert_eq!(time_for(ScrubStep { bytes: 0, pass_bytes: 0 }, interval), interval);
    }
}
