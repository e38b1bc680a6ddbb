//! Reads ranges of blocks in chain order.

use raftpool_coin_traits::payout::{ChainBlock, Daemon, DaemonError};

use crate::chain::{Chain, Tip};
use crate::wait_reason::WaitReason;

/// An inclusive range of topoheights.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct BlockRange {
    pub(super) first: u64,
    pub(super) last: u64,
    /// Number of preceding blocks that no daemon can provide. Always 0 for the very first range.
    pub(super) unreadable: u64,
    is_first: bool,
}

impl BlockRange {
    pub(super) fn new(first: u64, blocks: u64, is_first: bool) -> Self {
        Self {
            first,
            last: first.saturating_add(blocks.saturating_sub(1)),
            unreadable: 0,
            is_first,
        }
    }

    /// Returns the range starting at `first` that replaces this unreadable one.
    pub(super) fn skip_to(self, first: u64, blocks: u64) -> Self {
        let skipped = first.saturating_sub(self.first);
        Self {
            unreadable: if self.is_first { 0 } else { skipped },
            ..Self::new(first, blocks, self.is_first)
        }
    }

    pub(super) fn blocks(self) -> u64 {
        self.last - self.first + 1
    }
}

/// The reason a range could not be read.
pub(super) enum RangeError {
    /// The daemon has pruned everything below this topoheight, and no other daemon responded.
    Pruned(u64),
    /// A failure that may be transient.
    Failed(WaitReason),
}

/// Reads all blocks of a range. `tip` must have been read from the daemon beforehand.
pub(super) async fn read(
    daemon: &dyn Daemon,
    range: BlockRange,
    tip: &Tip,
) -> Result<Vec<ChainBlock>, RangeError> {
    let pruned = tip.pruned_topoheight;
    match daemon.ordered_blocks(range.first, range.last).await {
        Ok(blocks) => Ok(blocks),
        // A daemon rejects requests for pruned blocks. Its tip gives the first block that it still
        // has.
        Err(error) if error.is_rejection => {
            Err(match pruned.filter(|pruned| *pruned > range.first) {
                Some(pruned) => RangeError::Pruned(pruned),
                None => failed(error),
            })
        }
        Err(error) => Err(failed(error)),
    }
}

/// Reads a range from another daemon. Returns `None` if the request fails.
pub(super) async fn read_for_cross_check(
    daemon: &dyn Daemon,
    range: BlockRange,
) -> Option<Vec<ChainBlock>> {
    match daemon.ordered_blocks(range.first, range.last).await {
        Ok(blocks) => Some(blocks),
        Err(error) => {
            let daemon = daemon.name();
            tracing::debug!(daemon, %error, "cannot cross-check a block range with a daemon");
            None
        }
    }
}

/// Describes the first difference between two daemons' versions of a range.
pub(super) fn first_difference(
    ours: &[ChainBlock],
    others: &[ChainBlock],
    chain: &Chain,
) -> Option<String> {
    let currency = chain.currency;
    let position = chain.coin.position_name();
    let key = |block: &ChainBlock| (block.hash, block.height, block.miner.clone(), block.ordered);
    let mut pairs = ours.iter().zip(others);
    let (one, other) = pairs.find(|(one, other)| key(one) != key(other))?;
    Some(match (one.ordered, other.ordered) {
        (Some(ordered), _) if one.hash != other.hash => format!(
            "the block at {position} {} is {}, not {}",
            ordered.topoheight,
            hex::encode(other.hash),
            hex::encode(one.hash)
        ),
        (Some(ordered), Some(others)) => format!(
            "block {} has a reward of {} and fees of {}, not {} and {}",
            hex::encode(one.hash),
            currency.amount(others.miner_reward_atomic),
            currency.amount(others.total_fees_atomic),
            currency.amount(ordered.miner_reward_atomic),
            currency.amount(ordered.total_fees_atomic),
        ),
        _ => format!("block {} differs", hex::encode(one.hash)),
    })
}

fn failed(error: DaemonError) -> RangeError {
    RangeError::Failed(WaitReason::daemon("ordered blocks")(error))
}
