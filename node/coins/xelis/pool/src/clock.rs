//! Uses the XELIS chain as a time source.

use std::sync::Arc;

use raftpool_adapter::clock::{ChainClock, ChainTime};
use raftpool_ledger::cluster::BoxFuture;
use raftpool_xelis_chain::{BLOCK_TIME_MS, Daemon};

pub(super) struct XelisClock(pub(super) Arc<dyn Daemon>);

impl ChainClock for XelisClock {
    fn name(&self) -> String {
        self.0.name()
    }

    fn time(&self) -> BoxFuture<'_, Option<ChainTime>> {
        Box::pin(read(&*self.0))
    }
}

async fn read(daemon: &dyn Daemon) -> Option<ChainTime> {
    let info = daemon.info().await.ok()?;
    let top = daemon.block(info.top_block_hash).await.ok()??;
    let stable = daemon.ordered_blocks(info.stable_topoheight, info.stable_topoheight);
    Some(ChainTime {
        block_time_ms: BLOCK_TIME_MS,
        top_ms: top.timestamp_ms,
        stable_ms: stable.await.ok()?.first()?.timestamp_ms,
    })
}
