//! Distributes the remainder of settled blocks to their miners.
//!
//! The settlement credits as many miners as one command allows. The remainder is proposed step by
//! step, and any leader can continue from the ledger's record. A pass over all miners is costly,
//! so the blocks that become stable soon after one are settled together and share the next.

use std::time::Duration;

use raftpool_leader::time;
use raftpool_ledger::command::{DistributeBlock, DistributeBlocks, command::Body};
use raftpool_ledger::distribution::PASS_BLOCKS_MAX;
use raftpool_ledger::view::Block;

use super::BlockSettler;
use crate::CrashPoint;
use crate::context::Proposal;
use crate::status::BlockStep;
use crate::wait_reason::WaitReason;

/// The pause after a pass grows with its cost, so that only large pools wait noticeably.
const PAUSE_PER_MINER: Duration = Duration::from_millis(5);
const PAUSE_MAX: Duration = Duration::from_secs(120);

impl BlockSettler {
    /// Proposes the next step for the oldest undistributed blocks. Returns `None` if there are none.
    pub(super) async fn distribute(&mut self) -> Result<Option<BlockStep>, WaitReason> {
        let (waiting, pass) =
            self.ctx.read(|view| Ok((view.blocks_undistributed()?, view.next_pass()?)))?;
        let Some(Block { hash, .. }) = waiting.first() else {
            return Ok(None);
        };
        let body = if pass.blocks > 1 {
            let blocks_max = if pass.has_indexes { pass.blocks } else { 0 };
            Body::DistributeBlocks(DistributeBlocks { blocks_max })
        } else {
            Body::DistributeBlock(DistributeBlock { hash: hash.to_vec() })
        };
        let (before, after) = (CrashPoint::BeforeDistribute, CrashPoint::AfterDistribute);
        self.ctx.propose(Proposal { step: "distribute_block", before, after, body }).await?;
        if pass.blocks > 0 {
            let miners = self.ctx.read(|view| view.totals())?.miners;
            let pause = PAUSE_PER_MINER * u32::try_from(miners).unwrap_or(u32::MAX);
            self.next_pass_at = Some(time::now() + pause.min(PAUSE_MAX));
        }
        let hash = hex::encode(hash);
        tracing::debug!(block = hash, "distributed part of a block reward");
        Ok(Some(BlockStep::Distributed { hash }))
    }

    /// Returns whether the stable blocks should wait for others to share their pass.
    pub(super) fn awaits_pass(&mut self, stable_blocks: usize) -> Result<bool, WaitReason> {
        let is_full = stable_blocks >= PASS_BLOCKS_MAX as usize;
        self.next_pass_at.take_if(|at| is_full || *at <= time::now());
        // A paused pool may need a reconciliation, which requires every stable block to be settled.
        Ok(self.next_pass_at.is_some() && self.ctx.read(|view| view.payouts_paused())?.is_none())
    }
}
