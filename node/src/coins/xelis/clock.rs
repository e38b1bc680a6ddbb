//! Uses the XELIS chain as a time source.

use std::sync::Arc;
use std::time::Duration;

use raftpool_chain::Daemon;

use super::daemon_clients;
use crate::clock::ChainTime;
use crate::config::CoinConfig;

/// Reads block timestamps from this node's own daemons.
pub(crate) struct ChainClock(Vec<Arc<dyn Daemon>>);

impl ChainClock {
    /// `config` must be the default coin's.
    pub(crate) fn new(config: &CoinConfig) -> anyhow::Result<Self> {
        daemon_clients(config).map(Self)
    }

    /// Returns the time according to the first daemon that responds within `timeout`.
    pub(crate) async fn time(&self, timeout: Duration) -> Option<ChainTime> {
        for daemon in &self.0 {
            let reading = async {
                let info = daemon.info().await.ok()?;
                let top = daemon.block(info.top_block_hash).await.ok()??;
                let stable = daemon.ordered_blocks(info.stable_topoheight, info.stable_topoheight);
                Some(ChainTime {
                    top_ms: top.timestamp_ms,
                    stable_ms: stable.await.ok()?.first()?.timestamp_ms,
                })
            };
            if let Ok(Some(time)) = tokio::time::timeout(timeout, reading).await {
                return Some(time);
            }
        }
        None
    }
}
