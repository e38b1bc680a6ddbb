//! Determines the outcome of a pool block from a daemon's view of it. The decision is a pure
//! function, so that every case can be tested.

mod cross_check;

use raftpool_coin_traits::payout::{ChainBlock, Daemon, OrderedBlock};
use raftpool_ledger::view::Block;

use super::Tip;
use super::pruning::{is_genesis, oldest_block};
use crate::context::Context;
use crate::wait_reason::WaitReason;

/// How much higher a block can be than one that is ordered after it. A side block is merged within
/// the stable depth, which is 24 on XELIS.
const DISORDER_HEIGHTS_MAX: u64 = 48;

/// The range of the chain that is final and not pruned.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct StableRange {
    height: u64,
    topoheight: u64,
    /// Blocks below this position may have been pruned.
    pruned_topoheight: u64,
}

impl StableRange {
    fn from_tip(tip: &Tip) -> Self {
        Self {
            height: tip.stable_height,
            topoheight: tip.stable_topoheight,
            pruned_topoheight: tip.pruned_topoheight.unwrap_or(0),
        }
    }

    fn intersection(one: &Tip, other: &Tip) -> Self {
        let one = Self::from_tip(one);
        let other = Self::from_tip(other);
        Self {
            height: one.height.min(other.height),
            topoheight: one.topoheight.min(other.topoheight),
            pruned_topoheight: one.pruned_topoheight.max(other.pruned_topoheight),
        }
    }
}

/// The parameters for evaluating a block.
#[derive(Debug, Clone, Copy)]
pub(crate) struct BlockRules<'a> {
    /// The range in which the daemon's view is final.
    tip: StableRange,
    /// The address that pool blocks pay.
    pool_address: &'a str,
    /// Earlier blocks pay a former wallet, which a coin may be unable to recognize.
    first_block_number: u64,
    /// Heights past stability before a missing block may be orphaned.
    margin_heights: u64,
    /// Maximum emission that a block pays its miner.
    reward_max_atomic: u64,
}

impl<'a> BlockRules<'a> {
    /// Creates the rules from the daemon's tip before and after the block query. If the daemon set
    /// failed over in between, the less advanced tip applies.
    pub(crate) fn between(ctx: &'a Context, before: &Tip, after: &Tip) -> Result<Self, WaitReason> {
        let chain = &ctx.chain;
        let wallet = ctx.read(|view| view.wallet_history())?;
        Ok(Self {
            tip: StableRange::intersection(before, after),
            pool_address: chain.pool(),
            first_block_number: wallet.first_block_number,
            margin_heights: chain.config.orphan_margin_heights,
            reward_max_atomic: after.reward_max_atomic,
        })
    }

    /// Evaluates a recorded block against a synced daemon's view of it. `seen` is `None` if the
    /// daemon does not know the block, which includes blocks that it rejected on submission.
    ///
    /// `daemon` is queried only if the block is unknown, and may be older than the pruning point.
    pub(crate) async fn evaluate(
        &self,
        daemon: &dyn Daemon,
        block: &Block,
        seen: Option<&ChainBlock>,
    ) -> Result<BlockObservation, WaitReason> {
        let pruned_topoheight = self.tip.pruned_topoheight;
        // A block's topoheight is at least its height, so a block whose height reaches the pruning
        // point cannot have been pruned. The reverse does not hold: on XELIS's mainnet, the two are
        // more than a million apart.
        if seen.is_none()
            && block.height < pruned_topoheight
            && may_precede(block.height, &oldest_block(daemon, pruned_topoheight).await?)
        {
            return Ok(BlockObservation::Pruned { pruned_topoheight });
        }
        Ok(self.decide(block, seen))
    }

    /// Decides on a block that the daemon cannot have pruned.
    fn decide(&self, block: &Block, seen: Option<&ChainBlock>) -> BlockObservation {
        let stable = self.tip;
        if let Some(seen) = seen
            && seen.miner != self.pool_address
            && block.number >= self.first_block_number
            && !block.pays_former_wallet
        {
            return BlockObservation::ForeignMiner { miner: seen.miner.clone() };
        }
        let height = seen.map_or(block.height, |seen| seen.height.max(block.height));
        match seen.and_then(|seen| seen.ordered) {
            Some(ordered) if height <= stable.height && ordered.topoheight <= stable.topoheight => {
                settle(ordered, self.reward_max_atomic)
            }
            Some(_) => BlockObservation::Wait,
            None if height.saturating_add(self.margin_heights) <= stable.height => {
                let state = if seen.is_some() { "not ordered" } else { "unknown to the daemon" };
                let past = stable.height - height;
                BlockObservation::Orphan {
                    reason: format!("{state} {past} heights past stability"),
                }
            }
            None => BlockObservation::Wait,
        }
    }
}

/// The observed outcome of a recorded block, or the reason it cannot be determined.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum BlockObservation {
    /// Too early to decide, or inconclusive.
    Wait,
    /// The chain has paid the block irreversibly. The amount includes the fees.
    Settle { amount_atomic: u64, fees_atomic: u64, topoheight: u64 },
    /// Missing well past stability, according to this single observation.
    Orphan { reason: String },
    /// The block exists but pays another address.
    ForeignMiner { miner: String },
    /// Another trusted daemon disagrees.
    Disagreement { daemon: String, detail: String },
    /// The reward exceeds the chain's maximum, so the response cannot be trusted.
    Implausible { reward_atomic: u64, max_atomic: u64 },
    /// The fees are too high to accept from a single daemon. The amount includes the fees.
    ImplausibleFees { amount_atomic: u64, fees_atomic: u64, topoheight: u64 },
    /// A configured daemon cannot be queried to confirm that the block is missing.
    DaemonUnavailable { daemon: String, problem: String },
    /// Missing, but the daemon has pruned blocks of that age.
    Pruned { pruned_topoheight: u64 },
}

impl BlockObservation {
    /// Applies the fee limit for an observation that no second daemon confirms.
    fn unconfirmed(self, fees_max_atomic: u64) -> Self {
        match self {
            Self::Settle { amount_atomic, fees_atomic, topoheight }
                if fees_atomic > fees_max_atomic =>
            {
                Self::ImplausibleFees { amount_atomic, fees_atomic, topoheight }
            }
            observe => observe,
        }
    }
}

/// Returns whether a block of this height may be ordered before `other`.
fn may_precede(height: u64, other: &ChainBlock) -> bool {
    !is_genesis(other) && height <= other.height.saturating_add(DISORDER_HEIGHTS_MAX)
}

fn settle(ordered: OrderedBlock, max_atomic: u64) -> BlockObservation {
    let reward_atomic = ordered.miner_reward_atomic;
    match reward_atomic.checked_add(ordered.total_fees_atomic) {
        Some(amount_atomic) if reward_atomic <= max_atomic => BlockObservation::Settle {
            amount_atomic,
            fees_atomic: ordered.total_fees_atomic,
            topoheight: ordered.topoheight,
        },
        _ => BlockObservation::Implausible { reward_atomic, max_atomic },
    }
}

#[cfg(test)]
mod tests {
    use raftpool_ledger::command::Scheme;
    use raftpool_ledger::view::BlockStatus;

    use super::*;

    const STABLE: StableRange = StableRange { height: 100, topoheight: 150, pruned_topoheight: 20 };

    fn block(height: u64) -> Block {
        Block {
            hash: [7; 32],
            number: 1,
            height,
            miner: "finder".into(),
            worker: "rig".into(),
            scheme: Scheme::Pplns,
            network_difficulty: 1000,
            found_at_ms: 0,
            heights_late: 0,
            effort_score: 0,
            expected_atomic: 0,
            fee_bps: 0,
            weights_total: 0,
            is_reopened: false,
            pays_former_wallet: false,
            status: BlockStatus::Maturing,
        }
    }

    fn seen(height: u64, topoheight: Option<u64>) -> ChainBlock {
        let ordered = topoheight.map(|topoheight| OrderedBlock {
            topoheight,
            miner_reward_atomic: 40,
            total_fees_atomic: 2,
        });
        ChainBlock {
            hash: [7; 32],
            height,
            miner: "pool".into(),
            difficulty: vec![1],
            timestamp_ms: 0,
            ordered,
        }
    }

    fn observe(height: u64, seen: Option<ChainBlock>) -> BlockObservation {
        let rules = BlockRules {
            tip: STABLE,
            pool_address: "pool",
            first_block_number: 1,
            margin_heights: 24,
            reward_max_atomic: 40,
        };
        rules.decide(&block(height), seen.as_ref())
    }

    #[test]
    fn a_block_stable_in_height_and_order_is_settled_with_reward_and_fees() {
        let settle =
            BlockObservation::Settle { amount_atomic: 42, fees_atomic: 2, topoheight: 150 };
        assert_eq!(observe(100, Some(seen(100, Some(150)))), settle);
    }

    #[test]
    fn a_block_stable_in_only_one_of_height_and_order_waits() {
        assert_eq!(observe(101, Some(seen(101, Some(150)))), BlockObservation::Wait);
        assert_eq!(observe(100, Some(seen(100, Some(151)))), BlockObservation::Wait);
    }

    #[test]
    fn a_missing_block_is_orphaned_only_past_the_margin() {
        assert_eq!(observe(77, None), BlockObservation::Wait);
        assert_eq!(observe(77, Some(seen(77, None))), BlockObservation::Wait);
        assert!(matches!(observe(76, None), BlockObservation::Orphan { .. }));
        assert!(matches!(observe(76, Some(seen(76, None))), BlockObservation::Orphan { .. }));
    }

    #[test]
    fn a_block_ordered_above_stability_is_never_orphaned() {
        assert_eq!(observe(10, Some(seen(10, Some(200)))), BlockObservation::Wait);
    }

    #[test]
    fn a_block_of_another_miner_is_neither_settled_nor_orphaned() {
        let foreign = ChainBlock { miner: "thief".into(), ..seen(10, Some(10)) };
        let expected = BlockObservation::ForeignMiner { miner: "thief".into() };
        assert_eq!(observe(10, Some(foreign)), expected);
    }

    #[test]
    fn reward_above_chain_maximum_is_implausible() {
        for (reward_atomic, fees_atomic) in [(41, 0), (u64::MAX, 0), (40, u64::MAX)] {
            let mut block = seen(10, Some(10));
            block.ordered = block.ordered.map(|o| OrderedBlock {
                miner_reward_atomic: reward_atomic,
                total_fees_atomic: fees_atomic,
                ..o
            });
            let expected = BlockObservation::Implausible { reward_atomic, max_atomic: 40 };
            assert_eq!(observe(10, Some(block)), expected);
        }
    }

    #[test]
    fn only_blocks_up_to_the_height_of_the_pruning_point_and_a_margin_may_be_pruned() {
        let oldest = seen(6_909_000, Some(8_253_610));
        assert!(may_precede(6_909_048, &oldest));
        assert!(!may_precede(6_909_049, &oldest));
        assert!(!may_precede(1, &seen(0, Some(1_344_610))));
    }
}
