//! Looks up the on-chain payment of a maturing block, for an operator who confirms it manually.
//!
//! The checks are the block settler's, except that fees too high to accept from a single daemon are
//! returned, because the operator has verified them elsewhere. Disagreement between daemons is
//! still an error.

use raftpool_ledger::view::BlockStatus;

use super::findings::alarm_for;
use crate::chain::blocks::{BlockObservation, BlockRules};
use crate::context::Context;
use crate::wait_reason::WaitReason;

/// The chain's payment for a block.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Payment {
    /// Reward and fees, in atomic units.
    pub amount_atomic: u64,
    /// The part of the amount that is transaction fees.
    pub fees_atomic: u64,
    pub topoheight: u64,
}

pub(crate) async fn payment(ctx: &Context, hash: [u8; 32]) -> Result<Payment, WaitReason> {
    let unknown = |problem: &str| WaitReason::PaymentUnknown(problem.to_owned());
    let block = ctx.read(|view| view.block(&hash))?;
    let block = block.ok_or_else(|| unknown("the block is not in the ledger"))?;
    if block.status != BlockStatus::Maturing {
        return Err(unknown("the block is already settled or orphaned"));
    }
    let before = ctx.chain.trusted_tip().await?;
    let seen = ctx.chain.block(hash).await?;
    let after = ctx.chain.trusted_tip().await?;
    let rules = BlockRules::between(ctx, &before, &after)?;
    let outcome = match rules.evaluate(&*ctx.chain.daemons, &block, seen.as_ref()).await? {
        outcome @ BlockObservation::Settle { .. } => {
            ctx.chain.cross_check_settlement(&block, outcome, &rules).await
        }
        outcome => outcome,
    };
    match outcome {
        BlockObservation::Settle { amount_atomic, fees_atomic, topoheight }
        | BlockObservation::ImplausibleFees { amount_atomic, fees_atomic, topoheight } => {
            Ok(Payment { amount_atomic, fees_atomic, topoheight })
        }
        BlockObservation::Wait => Err(unknown("the block is not final on the chain yet")),
        BlockObservation::Orphan { reason } => Err(unknown(&format!("the block is {reason}"))),
        outcome => {
            let message = alarm_for(&block, &outcome, ctx.chain.currency).map(|(_, detail)| detail);
            Err(unknown(&message.unwrap_or_default()))
        }
    }
}
