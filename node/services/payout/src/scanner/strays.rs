//! Handles blocks that pay the pool but are missing from the ledger or marked as orphaned. They are
//! reopened, or reported as stray if the ledger cannot attribute them to miners.

use raftpool_coin_traits::payout::ChainBlock;
use raftpool_ledger::command::{ReopenBlock, ReportBlock, command::Body};
use raftpool_ledger::view::{BlockStatus, LedgerView};
use raftpool_ledger::{Rejection, StateError};

use super::Scanner;
use crate::CrashPoint;
use crate::alarm::AlarmKind;
use crate::chain::Tip;
use crate::chain::pruning::is_genesis;
use crate::context::{Context, Proposal};
use crate::status::ScanStep;
use crate::wait_reason::WaitReason;

/// A block that pays the pool.
pub(crate) struct PoolBlock {
    pub(super) hash: [u8; 32],
    height: u64,
    pub(super) topoheight: u64,
    pub(super) amount_atomic: u64,
    pub(super) mined_at_ms: u64,
}

impl Scanner {
    pub(super) fn pool_blocks(&self, blocks: &[ChainBlock]) -> Vec<PoolBlock> {
        let pool = self.ctx.chain.pool();
        let ours = blocks.iter().filter(|block| block.miner == pool);
        ours.filter_map(PoolBlock::from_block).collect()
    }

    /// Handles all pool blocks of a range, so that it is not read again for each. Returns the last
    /// action, if any.
    pub(super) async fn handle_pool_blocks(
        &self,
        blocks: &[ChainBlock],
    ) -> Result<Option<ScanStep>, WaitReason> {
        let mut step = None;
        for paid in self.pool_blocks(blocks) {
            step = self.handle_pool_block(&paid).await?.or(step);
        }
        Ok(step)
    }

    /// Reopens or reports a stable block that pays the pool. Returns `None` if no action is needed.
    pub(super) async fn handle_pool_block(
        &self,
        paid: &PoolBlock,
    ) -> Result<Option<ScanStep>, WaitReason> {
        let status = self.ctx.read(|view| ledger_status(view, paid.hash))?;
        match status {
            LedgerStatus::Recorded | LedgerStatus::Reported => Ok(None),
            LedgerStatus::Unknown if predates_pool(&self.ctx, paid.mined_at_ms)? => Ok(None),
            LedgerStatus::Unknown => self.report(paid).await,
            LedgerStatus::Orphaned => match self.reopen(paid).await {
                Err(WaitReason::Rejected { rejection: Rejection::BlockWeightsGone(_), .. }) => {
                    self.report(paid).await
                }
                result => result,
            },
        }
    }

    /// Reopens an orphaned block. The block settler then decides whether to settle it, after
    /// querying every daemon.
    async fn reopen(&self, paid: &PoolBlock) -> Result<Option<ScanStep>, WaitReason> {
        let hash = hex::encode(paid.hash);
        let topoheight = paid.topoheight;
        let position = self.ctx.chain.coin.position_name();
        let body = Body::ReopenBlock(ReopenBlock {
            hash: paid.hash.to_vec(),
            reason: format!("ordered at {position} {topoheight} after being orphaned"),
        });
        let (before, after) = (CrashPoint::BeforeReopen, CrashPoint::AfterReopen);
        self.propose(Proposal { step: "reopen_block", before, after, body }).await?;
        tracing::warn!(
            block = hash,
            height = paid.height,
            topoheight,
            "an orphaned block is part of the chain again and was reopened"
        );
        Ok(Some(ScanStep::Reopened { hash }))
    }

    /// Reports a block that the ledger cannot distribute.
    async fn report(&self, paid: &PoolBlock) -> Result<Option<ScanStep>, WaitReason> {
        let hash = hex::encode(paid.hash);
        let body = Body::ReportBlock(ReportBlock {
            hash: paid.hash.to_vec(),
            height: paid.height,
            topoheight: paid.topoheight,
            amount_atomic: paid.amount_atomic,
        });
        let (before, after) = (CrashPoint::BeforeReport, CrashPoint::AfterReport);
        // A full list stops the scan, because the reward of a skipped block would pass for a surplus.
        self.propose(Proposal { step: "report_block", before, after, body }).await?;
        let amount_atomic = paid.amount_atomic;
        tracing::error!(
            block = hash,
            height = paid.height,
            topoheight = paid.topoheight,
            amount_atomic,
            "stray block found: it pays the pool but is not in the ledger"
        );
        Ok(Some(ScanStep::Reported { hash, amount_atomic, currency: self.ctx.chain.currency }))
    }

    pub(super) fn update_stray_alarm(&self, unacknowledged: u64) -> Result<(), WaitReason> {
        if unacknowledged == 0 {
            self.alarms.clear(AlarmKind::StrayBlocks);
            return Ok(());
        }
        let advice = if self.ctx.read(|view| view.awaits_recovery())? {
            "run `raftpool payout recover`"
        } else {
            "list them with `raftpool block list-stray`, and credit each with `raftpool block \
             distribute`"
        };
        let detail =
            format!("{unacknowledged} blocks pay the pool but are not in the ledger: {advice}");
        self.alarms.raise(AlarmKind::StrayBlocks, detail, self.ctx.now_ms());
        Ok(())
    }
}

/// Returns whether a block was mined before the pool was created, and so belongs to the wallet's
/// previous user, typically another pool. A creation time in the future comes from a wrong clock
/// and is ignored, so that it cannot hide blocks.
pub(super) fn predates_pool(ctx: &Context, mined_at_ms: u64) -> Result<bool, WaitReason> {
    let created_at_ms = ctx.read(|view| view.created_at_ms())?;
    let created_at_ms = created_at_ms.filter(|at_ms| *at_ms <= ctx.now_ms());
    Ok(created_at_ms.is_some_and(|at_ms| mined_at_ms < at_ms))
}

/// Returns whether the blocks from `oldest` onwards include every block that the pool can have mined.
pub(super) fn covers_pool(ctx: &Context, oldest: &ChainBlock) -> Result<bool, WaitReason> {
    Ok(is_genesis(oldest) || predates_pool(ctx, oldest.timestamp_ms)?)
}

impl PoolBlock {
    pub(super) fn is_stable(&self, tip: &Tip) -> bool {
        self.height <= tip.stable_height && self.topoheight <= tip.stable_topoheight
    }

    /// Returns `None` if the block is not ordered, or its total payment is zero or overflows.
    pub(super) fn from_block(block: &ChainBlock) -> Option<Self> {
        let ordered = block.ordered?;
        let amount = ordered.miner_reward_atomic.checked_add(ordered.total_fees_atomic);
        Some(Self {
            hash: block.hash,
            height: block.height,
            topoheight: ordered.topoheight,
            amount_atomic: amount.filter(|amount| *amount > 0)?,
            mined_at_ms: block.timestamp_ms,
        })
    }
}

/// The ledger's knowledge of a block.
enum LedgerStatus {
    Unknown,
    Recorded,
    Orphaned,
    Reported,
}

fn ledger_status(view: &LedgerView<'_>, hash: [u8; 32]) -> Result<LedgerStatus, StateError> {
    if view.stray_block(&hash)?.is_some() {
        return Ok(LedgerStatus::Reported);
    }
    Ok(match view.block(&hash)?.map(|block| block.status) {
        None => LedgerStatus::Unknown,
        Some(BlockStatus::Orphaned { .. }) => LedgerStatus::Orphaned,
        Some(_) => LedgerStatus::Recorded,
    })
}
