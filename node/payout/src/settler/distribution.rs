//! Distributes the remainder of settled blocks to their miners.
//!
//! The settlement credits as many miners as one command allows. The remainder is proposed step by
//! step, and any leader can continue from the ledger's record.

use raftpool_ledger::command::{DistributeBlock, command::Body};
use raftpool_ledger::view::Block;

use super::BlockSettler;
use crate::PayoutPoint;
use crate::context::Proposal;
use crate::status::BlockStep;
use crate::wait_reason::WaitReason;

impl BlockSettler {
    /// Proposes the next step for the oldest undistributed block. Returns `None` if there is none.
    pub(super) async fn distribute(&mut self) -> Result<Option<BlockStep>, WaitReason> {
        let waiting = self.ctx.read(|view| view.blocks_undistributed())?;
        let Some(Block { hash, .. }) = waiting.first() else {
            return Ok(None);
        };
        let body = Body::DistributeBlock(DistributeBlock { hash: hash.to_vec() });
        let (before, after) = (PayoutPoint::BeforeDistribute, PayoutPoint::AfterDistribute);
        self.ctx.propose(Proposal { step: "distribute_block", before, after, body }).await?;
        let hash = hex::encode(hash);
        tracing::debug!(block = hash, "distributed part of a block reward");
        Ok(Some(BlockStep::Distributed { hash }))
    }
}
