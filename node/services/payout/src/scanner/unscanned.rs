//! Finds the rewards that have reached the wallet before the ledger. They belong to miners, so they
//! must not be recorded as a deposit and then be credited as well (guarantee P4).

use raftpool_ledger::StateError;
use raftpool_ledger::view::{BlockStatus, LedgerView};

use super::orphans::returned_orphans;
use super::strays::{PoolBlock, covers_pool, predates_pool};
use crate::chain::WalletBalance;
use crate::context::Context;
use crate::driver::snapshot::LedgerSnapshot;
use crate::wait_reason::WaitReason;

/// Maximum number of blocks that are read. It exceeds a sample plus any chain's unstable blocks.
const UNSCANNED_MAX: u64 = 300;

/// Returns the rewards in `holdings` from blocks that `snapshot` does not account for.
///
/// # Errors
///
/// Fails while the scanner is too far behind to tell.
pub(crate) async fn unrecorded_rewards_atomic(
    ctx: &Context,
    snapshot: &LedgerSnapshot,
    holdings: &WalletBalance,
) -> Result<i128, WaitReason> {
    // Read after the balance, so that it is not below any block in it.
    let tip = ctx.chain.trusted_tip().await?;
    let unscanned = snapshot.first_unscanned.ok_or(WaitReason::NotScanned)?;
    let unscanned = unscanned.min(tip.stable_topoheight + 1);
    let lowest = tip.topoheight.saturating_sub(UNSCANNED_MAX);
    let first = unscanned.max(lowest).max(tip.pruned_topoheight.unwrap_or(0));
    let blocks = ctx.chain.daemons.ordered_blocks(first, tip.topoheight).await;
    let blocks = blocks.map_err(WaitReason::daemon("ordered blocks"))?;
    if let Some(oldest) = blocks.first().filter(|_| first > unscanned)
        && !covers_pool(ctx, oldest)?
    {
        return Err(WaitReason::NotScanned);
    }
    let mut paid = returned_orphans(ctx, &tip).await?;
    paid.retain(|block| block.topoheight < first);
    let ours = blocks.iter().filter(|block| block.miner == ctx.chain.pool());
    paid.extend(ours.filter_map(PoolBlock::from_block));
    let mut rewards_atomic = 0;
    for block in paid {
        if !ctx.read(|view| is_accounted_for(view, snapshot, &block.hash))?
            && !predates_pool(ctx, block.mined_at_ms)?
            && holdings.includes(block.topoheight)?
        {
            rewards_atomic += i128::from(block.amount_atomic);
        }
    }
    Ok(rewards_atomic)
}

/// A block that was recorded or reported after the snapshot is still missing from it.
fn is_accounted_for(
    view: &LedgerView<'_>,
    snapshot: &LedgerSnapshot,
    hash: &[u8; 32],
) -> Result<bool, StateError> {
    Ok(snapshot.maturing.contains(hash)
        || snapshot.strays.iter().any(|stray| stray.hash == *hash)
        || view.stray_block(hash)?.is_some_and(|stray| stray.acknowledgement.is_some())
        || view.block(hash)?.is_some_and(|it| matches!(it.status, BlockStatus::Settled { .. })))
}
