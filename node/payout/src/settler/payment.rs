//! Looks up the on-chain payment of a maturing block, for an operator who confirms it manually.
//!
//! The checks are the block settler's, except that fees too high to accept from a single daemon are
//! returned, because the operator has verified them elsewhere. Disagreement between daemons is
//! still an error.

use raftpool_ledger::view::BlockStatus;

use super::look::alarm_of;
use crate::chain::blocks::{BlockFate, Rules};
use crate::context::Context;
use crate::obstacle::Obstacle;

/// The chain's payment for a block.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Payment {
    /// Reward and fees, in atomic units.
    pub amount_atomic: u64,
    /// The part of the amount that is transaction fees.
    pub fees_atomic: u64,
    pub topoheight: u64,
}

pub(crate) async fn payment(ctx: &Context, hash: [u8; 32]) -> Result<Payment, Obstacle> {
    let unknown = |problem: &str| Obstacle::PaymentUnknown(problem.to_owned());
    let block = ctx.read(|view| view.block(&hash))?;
    let block = block.ok_or_else(|| unknown("the block is not in the ledger"))?;
    if block.status != BlockStatus::Maturing {
        return Err(unknown("the block is already settled or orphaned"));
    }
    let before = ctx.chain.believed_tip().await?;
    let seen = ctx.chain.block(hash).await?;
    let after = ctx.chain.believed_tip().await?;
    let rules = Rules::between(ctx, &before, &after)?;
    let fate = match rules.fate_of(&block, seen.as_ref()) {
        fate @ BlockFate::Settle { .. } => {
            ctx.chain.opinions_on_settling(&block, fate, &rules).await
        }
        fate => fate,
    };
    match fate {
        BlockFate::Settle { amount_atomic, fees_atomic, topoheight }
        | BlockFate::ImplausibleFees { amount_atomic, fees_atomic, topoheight } => {
            Ok(Payment { amount_atomic, fees_atomic, topoheight })
        }
        BlockFate::Wait => Err(unknown("the block is not final on the chain yet")),
        BlockFate::Orphan { reason } => Err(unknown(&format!("the block is {reason}"))),
        fate => {
            let told = alarm_of(&block, &fate, ctx.chain.currency).map(|(_, detail)| detail);
            Err(unknown(&told.unwrap_or_default()))
        }
    }
}
