//! Reward and fee totals for a block range.

use raftpool_coin_traits::payout::ChainBlock;
use raftpool_ledger::coin::Currency;

use crate::wait_reason::WaitReason;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(super) struct RangeTotals {
    pub(super) fees_atomic: u64,
    pub(super) rewards_atomic: u64,
    pub(super) fees_max_atomic: u64,
}

impl RangeTotals {
    /// Sums ordered blocks. Fails if a reward exceeds the maximum block reward or a total
    /// overflows.
    pub(super) fn from_blocks(
        blocks: &[ChainBlock],
        reward_max_atomic: u64,
        currency: Currency,
    ) -> Result<Self, WaitReason> {
        let mut totals = Self::default();
        for block in blocks {
            let hash = hex::encode(block.hash);
            let ordered = block.ordered;
            let ordered = ordered
                .ok_or_else(|| WaitReason::Inconsistent(format!("block {hash} is not ordered")))?;
            if ordered.miner_reward_atomic > reward_max_atomic {
                return Err(WaitReason::ImplausibleReward {
                    block: hash,
                    currency,
                    reward_atomic: ordered.miner_reward_atomic,
                    max_atomic: reward_max_atomic,
                });
            }
            let fees = totals.fees_atomic.checked_add(ordered.total_fees_atomic);
            let rewards = totals.rewards_atomic.checked_add(ordered.miner_reward_atomic);
            let (Some(fees_atomic), Some(rewards_atomic)) = (fees, rewards) else {
                let detail =
                    format!("the amounts reported up to block {hash} are impossibly large");
                return Err(WaitReason::Inconsistent(detail));
            };
            totals = Self {
                fees_atomic,
                rewards_atomic,
                fees_max_atomic: totals.fees_max_atomic.max(ordered.total_fees_atomic),
            };
        }
        Ok(totals)
    }
}
