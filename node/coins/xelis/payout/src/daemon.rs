//! Adapts a XELIS daemon to the payout service's `Daemon` trait.

use std::sync::Arc;

use raftpool_coin_traits::payout::{
    ChainBlock, ChainInfo, Daemon, DaemonError, Execution, OrderedBlock, Tip,
};
use raftpool_xelis_chain::{
    BoxFuture, Hash, ORDERED_BLOCKS_MAX, PayoutDaemon, miner_reward_max_atomic,
};

use crate::errors::daemon_error;

struct XelisDaemon(Arc<dyn PayoutDaemon>);

pub(crate) fn adapt(daemon: Arc<dyn PayoutDaemon>) -> Arc<dyn Daemon> {
    Arc::new(XelisDaemon(daemon))
}

impl Daemon for XelisDaemon {
    fn name(&self) -> String {
        self.0.name()
    }

    fn info(&self) -> BoxFuture<'_, Result<ChainInfo, DaemonError>> {
        Box::pin(async move {
            let info = self.0.info().await.map_err(daemon_error)?;
            Ok(ChainInfo {
                network: info.network.to_string(),
                tip: Tip {
                    topoheight: info.topoheight,
                    stable_height: info.stable_height,
                    stable_topoheight: info.stable_topoheight,
                    pruned_topoheight: info.pruned_topoheight,
                    reward_max_atomic: miner_reward_max_atomic(info.block_time_target_ms),
                },
            })
        })
    }

    fn block(&self, hash: [u8; 32]) -> BoxFuture<'_, Result<Option<ChainBlock>, DaemonError>> {
        Box::pin(async move {
            let found = self.0.block(Hash(hash)).await.map_err(daemon_error)?;
            Ok(found.map(convert))
        })
    }

    fn ordered_blocks(
        &self,
        mut first: u64,
        last: u64,
    ) -> BoxFuture<'_, Result<Vec<ChainBlock>, DaemonError>> {
        Box::pin(async move {
            let mut blocks = Vec::new();
            while first <= last {
                let end = last.min(first.saturating_add(ORDERED_BLOCKS_MAX - 1));
                let page = self.0.ordered_blocks(first, end).await;
                blocks.extend(page.map_err(daemon_error)?.into_iter().map(convert));
                first = end.saturating_add(1);
            }
            Ok(blocks)
        })
    }

    fn execution(&self, tx: [u8; 32]) -> BoxFuture<'_, Result<Option<Execution>, DaemonError>> {
        Box::pin(async move {
            let found = self.0.execution(Hash(tx)).await.map_err(daemon_error)?;
            Ok(found.map(|found| Execution {
                block_hash: found.block_hash.0,
                topoheight: found.topoheight,
            }))
        })
    }

    fn is_pending(&self, tx: [u8; 32]) -> BoxFuture<'_, Result<bool, DaemonError>> {
        Box::pin(async move { self.0.is_pending(Hash(tx)).await.map_err(daemon_error) })
    }
}

fn convert(block: raftpool_xelis_chain::ChainBlock) -> ChainBlock {
    ChainBlock {
        hash: block.hash.0,
        height: block.height,
        miner: block.miner,
        difficulty: block.difficulty.to_be_bytes_trimmed(),
        timestamp_ms: block.timestamp_ms,
        ordered: block.ordered.map(|ordered| OrderedBlock {
            topoheight: ordered.topoheight,
            miner_reward_atomic: ordered.miner_reward_atomic,
            total_fees_atomic: ordered.total_fees_atomic,
        }),
    }
}
