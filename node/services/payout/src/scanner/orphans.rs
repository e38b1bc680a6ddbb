//! Finds orphaned blocks that are on the stable chain after all, below the scanner's position.
//!
//! The newest orphans are checked once per sample. A returning branch can bring back any number of
//! them, so all are checked when a stable block was replaced, and by a new leader, which cannot know.

use raftpool_ledger::StateError;
use raftpool_ledger::view::{BlockStatus, LedgerView};
use raftpool_ledger::weights::BLOCKS_KEPT;

use super::Scanner;
use super::strays::PoolBlock;
use crate::chain::Tip;
use crate::context::Context;
use crate::status::ScanStep;
use crate::wait_reason::WaitReason;

/// Number of recent blocks searched for orphans after a sample.
const RECENT_BLOCKS: usize = 200;
/// Maximum number of orphans checked after a sample.
const RECENT_ORPHANS_MAX: usize = 20;

/// The scanner's memory of earlier checks.
#[derive(Default)]
pub(super) struct OrphanChecks {
    /// The end of the newest sample at the last check.
    sampled: Option<u64>,
    /// The newest stable block of the branch that was checked.
    stable: Option<StableBlock>,
    /// Blocks that were found, and are not handled yet.
    returned: Vec<PoolBlock>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
struct StableBlock {
    topoheight: u64,
    hash: Option<[u8; 32]>,
}

impl Scanner {
    /// Reopens or reports the next orphan that the chain has paid.
    pub(super) async fn recheck_orphans(
        &mut self,
        tip: &Tip,
        sampled: Option<u64>,
    ) -> Result<Option<ScanStep>, WaitReason> {
        self.follow_branch(tip).await?;
        if self.orphans.sampled != sampled {
            let mut hashes = self.ctx.read(|view| orphaned_hashes(view, RECENT_BLOCKS))?;
            hashes.truncate(RECENT_ORPHANS_MAX);
            self.orphans.returned.extend(paid_among(&self.ctx, hashes, tip).await?);
            self.orphans.sampled = sampled;
        }
        while let Some(paid) = self.orphans.returned.last() {
            let step = self.handle_pool_block(paid).await?;
            self.orphans.returned.pop();
            if step.is_some() {
                return Ok(step);
            }
        }
        Ok(None)
    }

    async fn follow_branch(&mut self, tip: &Tip) -> Result<(), WaitReason> {
        let known = self.orphans.stable;
        if known.is_some_and(|known| known.topoheight >= tip.stable_topoheight) {
            return Ok(());
        }
        // Read first, so that a reorganization during this step is noticed by the next.
        let newest = self.stable_block(tip.stable_topoheight).await?;
        let is_same_branch = match known {
            Some(known) => self.stable_block(known.topoheight).await == Ok(known),
            None => false,
        };
        if !is_same_branch {
            self.orphans.returned = returned_orphans(&self.ctx, tip).await?;
            self.scanned_ahead = None;
        }
        self.orphans.stable = Some(newest);
        Ok(())
    }

    async fn stable_block(&self, topoheight: u64) -> Result<StableBlock, WaitReason> {
        let blocks = self.ctx.chain.daemons.ordered_blocks(topoheight, topoheight).await;
        let blocks = blocks.map_err(WaitReason::daemon("ordered blocks"))?;
        Ok(StableBlock { topoheight, hash: blocks.first().map(|block| block.hash) })
    }
}

/// Returns the orphans that the stable chain has paid, among the blocks that keep their weights.
pub(crate) async fn returned_orphans(
    ctx: &Context,
    tip: &Tip,
) -> Result<Vec<PoolBlock>, WaitReason> {
    let depth = usize::try_from(BLOCKS_KEPT).unwrap_or(usize::MAX);
    paid_among(ctx, ctx.read(|view| orphaned_hashes(view, depth))?, tip).await
}

async fn paid_among(
    ctx: &Context,
    hashes: Vec<[u8; 32]>,
    tip: &Tip,
) -> Result<Vec<PoolBlock>, WaitReason> {
    let mut paid = Vec::new();
    for hash in hashes {
        let block = ctx.chain.block(hash).await?.filter(|block| block.miner == ctx.chain.pool());
        paid.extend(block.as_ref().and_then(PoolBlock::from_block).filter(|it| it.is_stable(tip)));
    }
    Ok(paid)
}

/// Returns the orphans among the newest `depth` blocks that are not reported as stray, newest first.
fn orphaned_hashes(view: &LedgerView<'_>, depth: usize) -> Result<Vec<[u8; 32]>, StateError> {
    let mut hashes = Vec::new();
    for block in view.blocks(None, depth)? {
        let is_orphaned = matches!(block.status, BlockStatus::Orphaned { .. });
        if is_orphaned && view.stray_block(&block.hash)?.is_none() {
            hashes.push(block.hash);
        }
    }
    Ok(hashes)
}
