//! The base fee, which follows a moving average of block sizes.

use raftpool_chain::{BlockHeader, Hash};
use rand::Rng;

use super::Chain;
use crate::fees::{BLOCK_BYTES_MAX, base_fee_atomic, next_average_bytes};

/// Other people's transactions, which only take up space.
#[derive(Debug, Clone, Copy, Default)]
pub struct Traffic {
    /// Bytes in the next block alone.
    pub once_bytes: u64,
    /// Every block carries a random number of bytes up to this.
    pub random_bytes_max: u64,
}

impl Chain {
    /// What the next block asks for each KiB of a transaction, in atomic units.
    #[must_use]
    pub fn next_base_fee_atomic(&self) -> u64 {
        self.base_fee_on(&self.mergeable_tips())
    }

    pub(super) fn base_fee_on(&self, tips: &[Hash]) -> u64 {
        base_fee_atomic(self.average_bytes_on(tips)).max(self.rules.fee_per_kib_atomic)
    }

    /// The average size after a new block, which takes its part of the traffic.
    pub(super) fn average_bytes_after(&mut self, header: &BlockHeader) -> u64 {
        let carried = header.transactions.iter();
        let carried = carried.filter_map(|hash| self.transactions.get(hash));
        let own = header.encode().len() + carried.map(|tx| tx.bytes.len()).sum::<usize>();
        let mut foreign = std::mem::take(&mut self.traffic.once_bytes);
        if self.traffic.random_bytes_max > 0 {
            let random = self.random.random_range(0..=self.traffic.random_bytes_max);
            foreign = foreign.saturating_add(random);
        }
        let bytes = foreign.saturating_add(own as u64).min(BLOCK_BYTES_MAX);
        next_average_bytes(self.average_bytes_on(&header.tips), bytes)
    }

    /// The tips' averages, weighted by their cumulative difficulty.
    fn average_bytes_on(&self, tips: &[Hash]) -> u64 {
        let (mut sum, mut total) = (0_u128, 0_u128);
        for block in tips.iter().filter_map(|tip| self.blocks.get(tip)) {
            let weight = block.cumulative_difficulty;
            sum = sum.saturating_add(weight.saturating_mul(block.average_bytes.into()));
            total = total.saturating_add(weight);
        }
        let average = sum.checked_div(total).unwrap_or(0);
        u64::try_from(average).unwrap_or(BLOCK_BYTES_MAX)
    }
}
