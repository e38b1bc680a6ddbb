//! Uses the Monero chain as a time source.

use raftpool_adapter::clock::{ChainClock, ChainTime};
use raftpool_ledger::cluster::BoxFuture;
use raftpool_monero_chain::{Daemon, TARGET_BLOCK_TIME};

/// The depth from which a timestamp counts as accepted by the network. A deeper block would often
/// be too old to confirm the current time.
const STABLE_DEPTH: u64 = 2;

pub(super) struct MoneroClock(pub(super) Daemon);

impl ChainClock for MoneroClock {
    fn name(&self) -> String {
        self.0.name().to_owned()
    }

    fn time(&self) -> BoxFuture<'_, Option<ChainTime>> {
        Box::pin(read(&self.0))
    }
}

async fn read(daemon: &Daemon) -> Option<ChainTime> {
    let top = daemon.tip().await.ok()?;
    let stable = daemon.header_by_height(top.height.checked_sub(STABLE_DEPTH)?).await.ok()??;
    Some(ChainTime {
        block_time_ms: TARGET_BLOCK_TIME.as_secs() * 1_000,
        top_ms: top.timestamp.saturating_mul(1_000),
        stable_ms: stable.timestamp.saturating_mul(1_000),
    })
}
