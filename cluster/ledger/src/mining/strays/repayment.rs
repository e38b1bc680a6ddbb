//! Makes adopted blocks repay what recovered payouts have already paid for them (guarantee P4).
//!
//! Each miner's part is first offset against that miner's own prepaid amount. But the weights of a
//! PPLNS block are borrowed, and seldom those that the lost ledger paid. The part of the advance
//! that those offsets will not repay is therefore taken from the rest of all parts, in proportion.

use std::ops::ControlFlow;

use raftpool_proto::command::Scheme;
use raftpool_proto::ledger as row;

use crate::mining::blocks::rewards::after_fee;
use crate::mining::blocks::weights;
use crate::mining::strays::view::StrayBlock;
use crate::storage::arithmetic::share_of;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::each;
use crate::storage::state::Direction;

/// One miner's part of an adopted block.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AdoptedPart {
    pub miner: String,
    /// The whole part, including the two amounts below, which the miner does not keep.
    pub amount_atomic: u64,
    /// The amount that recovered payouts paid to this miner.
    pub prepaid_atomic: u64,
    /// The amount that repays what recovered payouts paid to other addresses.
    pub repaid_atomic: u64,
}

/// Returns what the next miner repays from the `unpaid_atomic` left of its part. The division
/// rounds down, and later miners repay the remainder.
pub(crate) fn take(repayment: &mut row::Repayment, unpaid_atomic: u64) -> u64 {
    // Another credit may have lowered the miner's prepaid amount between two distribution steps.
    let unpaid_atomic = unpaid_atomic.min(repayment.unpaid_atomic);
    let amount_atomic =
        share_of(repayment.amount_atomic, unpaid_atomic.into(), repayment.unpaid_atomic.into());
    repayment.amount_atomic -= amount_atomic;
    repayment.unpaid_atomic -= unpaid_atomic;
    amount_atomic
}

/// Returns what a stray block contributes to `lost`.
pub(super) fn lost_atomic(lost: &row::LostRewards, stray: &row::StrayBlock) -> u64 {
    // An operator who repeats a lost move acknowledges blocks to distribute them after it.
    let awaits_distribution = stray
        .acknowledgement
        .as_ref()
        .is_none_or(|it| stray.pays_former_wallet && it.acknowledged_at_ms >= lost.restored_at_ms);
    if awaits_distribution && stray.topoheight < lost.below_topoheight {
        stray.amount_atomic
    } else {
        0
    }
}

/// Returns the topoheight below which stray blocks may have been paid. They have no time to compare
/// with a sale's, and counting too many only makes unpaid miners repay less.
fn paid_below(advance: &row::Advance) -> u64 {
    if advance.sold_at_ms > 0 { u64::MAX } else { advance.topoheight }
}

impl LedgerView<'_> {
    /// Returns the parts that settling an adopted block would credit now, without empty ones.
    pub fn adopted_parts(&self, stray: &StrayBlock) -> Result<Vec<AdoptedPart>> {
        let Some(block) = self.block_row(&stray.hash)? else {
            return Ok(Vec::new());
        };
        let shared_atomic = after_fee(stray.amount_atomic, block.fee_bps);
        let credits = if block.scheme() == Scheme::Solo {
            // The finder may have no record yet.
            vec![(block.miner.clone(), shared_atomic)]
        } else {
            let parts = self.block_parts(&stray.hash, stray.amount_atomic, None, usize::MAX)?;
            parts.into_iter().map(|part| (part.miner, part.amount_atomic)).collect()
        };
        let is_offset = self.may_be_paid(&block)?;
        let repayment = self.repayment(&block, shared_atomic)?;
        let mut offset_max_atomic = self.offset_max_atomic(repayment)?;
        let mut repayment = repayment.unwrap_or_default();
        let mut parts = Vec::new();
        for (miner, amount_atomic) in credits.into_iter().filter(|(_, amount)| *amount > 0) {
            let prepaid_atomic =
                if is_offset { self.prepaid_atomic(&miner)?.min(amount_atomic) } else { 0 };
            let repaid_atomic = take(&mut repayment, amount_atomic - prepaid_atomic);
            let prepaid_atomic = prepaid_atomic.min(offset_max_atomic);
            offset_max_atomic -= prepaid_atomic;
            parts.push(AdoptedPart { miner, amount_atomic, prepaid_atomic, repaid_atomic });
        }
        Ok(parts)
    }

    /// Returns whether the block was adopted, and is old enough that the lost ledger may have paid it.
    pub(crate) fn may_be_paid(&self, block: &row::Block) -> Result<bool> {
        Ok(block.mined_at_ms > 0
            && self.last_restore()?.is_some_and(|restore| block.mined_at_ms <= restore.time_ms)
            && self.advance()?.is_none_or(|advance| {
                block.adopted_topoheight < advance.topoheight
                    || block.mined_at_ms <= advance.sold_at_ms
            }))
    }

    /// Returns what a block's miners repay beyond their own prepaid amounts.
    ///
    /// Their parts of the other lost blocks will be offset too. Ignoring that would make an unpaid
    /// miner repay in this block what a paid one repays again in the next.
    pub(crate) fn repayment(
        &self,
        block: &row::Block,
        shared_atomic: u64,
    ) -> Result<Option<row::Repayment>> {
        if block.scheme() != Scheme::Pplns || !self.may_be_paid(block)? {
            return Ok(None);
        }
        let Some(advance) = self.advance()? else {
            return Ok(None);
        };
        let others_atomic = self.other_lost_blocks_atomic(block, paid_below(&advance))?;
        let lost_atomic = shared_atomic.saturating_add(after_fee(others_atomic, block.fee_bps));
        let mut owed_atomic = advance.amount_atomic.saturating_sub(advance.reserve_income_atomic);
        // Fee recipients repay from the fees of these blocks.
        let recipients = self.settings()?.unwrap_or_default().fee_recipients_bps;
        for address in recipients.keys() {
            owed_atomic = owed_atomic.saturating_sub(self.prepaid_atomic(address)?);
        }
        let total = weights::total(block)?;
        let mut unpaid_atomic = 0_u64;
        weights::each_weight(self.state, block.number, |(number, weight)| -> Result<()> {
            let address = self.address_of(number)?;
            let prepaid_atomic = self.prepaid_atomic(&address)?;
            if !recipients.contains_key(&address) {
                let offset_atomic = prepaid_atomic.min(share_of(lost_atomic, weight, total));
                owed_atomic = owed_atomic.saturating_sub(offset_atomic);
            }
            let part_atomic = share_of(shared_atomic, weight, total);
            unpaid_atomic =
                unpaid_atomic.saturating_add(part_atomic.saturating_sub(prepaid_atomic));
            Ok(())
        })?;
        Ok(Some(row::Repayment { amount_atomic: owed_atomic.min(unpaid_atomic), unpaid_atomic }))
    }

    /// Returns the most that a block may still offset against its miners' own prepaid amounts. The
    /// miners of a block with other weights may have repaid those already.
    pub(crate) fn offset_max_atomic(&self, repayment: Option<row::Repayment>) -> Result<u64> {
        Ok(self.advance()?.zip(repayment).map_or(u64::MAX, |(advance, repayment)| {
            advance.amount_atomic.saturating_sub(repayment.amount_atomic)
        }))
    }

    /// Sums the other blocks below `topoheight` that are stray, or adopted but not settled.
    fn other_lost_blocks_atomic(&self, block: &row::Block, topoheight: u64) -> Result<u64> {
        let mut sum_atomic = self.lost_rewards(topoheight)?.amount_atomic;
        for number in self.maturing_numbers()? {
            let other = self.load(key::block(number))?.unwrap_or_default();
            if other.number != block.number
                && other.scheme() == Scheme::Pplns
                && self.may_be_paid(&other)?
            {
                sum_atomic = sum_atomic.saturating_add(other.expected_atomic);
            }
        }
        Ok(sum_atomic)
    }

    /// Returns the sum that remains once `stray` is adopted, or `None` if no payout was recovered.
    pub(super) fn lost_rewards_without(
        &self,
        stray: &row::StrayBlock,
    ) -> Result<Option<row::LostRewards>> {
        let Some(advance) = self.advance()? else {
            return Ok(None);
        };
        let mut lost = self.lost_rewards(paid_below(&advance))?;
        lost.amount_atomic = lost.amount_atomic.saturating_sub(lost_atomic(&lost, stray));
        Ok(Some(lost))
    }

    /// Uses the stored sum if it is valid, or each lost block would read all others.
    fn lost_rewards(&self, below_topoheight: u64) -> Result<row::LostRewards> {
        let restored_at_ms = self.last_restore()?.map_or(0, |restore| restore.time_ms);
        if let Some(stored) = self.load(key::stray_blocks_head())?.and_then(|head| head.lost)
            && stored.below_topoheight == below_topoheight
            && stored.restored_at_ms == restored_at_ms
        {
            return Ok(stored);
        }
        let mut lost = row::LostRewards { amount_atomic: 0, below_topoheight, restored_at_ms };
        each(self.state, key::stray_blocks(), Direction::Ascending, |_, stray| {
            lost.amount_atomic = lost.amount_atomic.saturating_add(lost_atomic(&lost, &stray));
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(lost)
    }

    fn advance(&self) -> Result<Option<row::Advance>> {
        Ok(self.load(key::recovery())?.and_then(|recovery| recovery.advance))
    }

    fn prepaid_atomic(&self, address: &str) -> Result<u64> {
        Ok(self.load(key::miner(address))?.map_or(0, |miner| miner.prepaid_atomic))
    }
}
