//! Locates the start of a pruned or fast-synced daemon's history.

use raftpool_coin_traits::payout::{ChainBlock, Daemon};

use crate::wait_reason::WaitReason;

/// Returns the block at a daemon's pruning point, which gives that point a height and a time.
pub(crate) async fn oldest_block(
    daemon: &dyn Daemon,
    pruned_topoheight: u64,
) -> Result<ChainBlock, WaitReason> {
    let blocks = daemon.ordered_blocks(pruned_topoheight, pruned_topoheight).await;
    blocks.map_err(WaitReason::daemon("ordered blocks"))?.pop().ok_or_else(|| {
        WaitReason::Inconsistent(format!("there is no block at topoheight {pruned_topoheight}"))
    })
}

/// Returns whether a block starts the chain, so that a daemon which has it lacks no history.
pub(crate) fn is_genesis(block: &ChainBlock) -> bool {
    block.height == 0
}
