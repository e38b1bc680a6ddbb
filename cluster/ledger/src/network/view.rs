//! The network's fees, as they are read.

use std::collections::BTreeSet;

use raftpool_proto::ledger as row;

use crate::reader::{LedgerView, Result};
use crate::{key, network};

/// What is known of the network's fees.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NetworkFees {
    /// The published average of a block, rounded down.
    pub average_fees_atomic: u64,
    /// Samples that are kept.
    pub samples: u64,
    /// Blocks they cover.
    pub blocks: u64,
    /// The first of these blocks in the chain's order.
    pub first_topoheight: u64,
    /// The last of them, up to which the chain was scanned.
    pub last_topoheight: u64,
}

/// Sums over a stretch of the network's stable blocks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NetworkSample {
    /// The first block of the stretch.
    pub first_topoheight: u64,
    /// Its last block.
    pub last_topoheight: u64,
    /// How many blocks it has.
    pub blocks: u64,
    /// Transaction fees their miners got.
    pub fees_atomic: u64,
    /// What their miners got besides.
    pub rewards_atomic: u64,
    /// The largest fees of one block.
    pub fees_max_atomic: u64,
    /// Blocks before it that no daemon could show.
    pub unreadable_blocks: u64,
    /// Ledger time it was published at.
    pub published_at_ms: u64,
    /// Whether it is part of the average; the others are the highest and the lowest tenth.
    pub is_counted: bool,
}

/// The network's fees. Every method fails only when the state cannot be read.
impl LedgerView<'_> {
    /// The network's fees; none before the first sample.
    pub fn network_fees(&self) -> Result<Option<NetworkFees>> {
        let average_fees_atomic = network::average_fees_atomic(self.state)?;
        let fees = self.load(key::network_fees())?;
        Ok(fees.map(|fees| NetworkFees {
            average_fees_atomic,
            samples: fees.samples,
            blocks: fees.blocks,
            first_topoheight: fees.first_topoheight,
            last_topoheight: fees.last_topoheight,
        }))
    }

    /// Every sample that is kept, newest first; [`network::NETWORK_SAMPLES_KEPT`] at most.
    pub fn network_samples(&self) -> Result<Vec<NetworkSample>> {
        let samples = network::all(self.state)?;
        let counted: BTreeSet<u64> =
            network::counted(&samples).into_iter().map(|sample| sample.first_topoheight).collect();
        let read = |sample: &row::NetworkSample| NetworkSample {
            first_topoheight: sample.first_topoheight,
            last_topoheight: sample.last_topoheight,
            blocks: network::blocks_of(sample),
            fees_atomic: sample.fees_atomic,
            rewards_atomic: sample.rewards_atomic,
            fees_max_atomic: sample.fees_max_atomic,
            unreadable_blocks: sample.unreadable_blocks,
            published_at_ms: sample.published_at_ms,
            is_counted: counted.contains(&sample.first_topoheight),
        };
        Ok(samples.iter().rev().map(read).collect())
    }
}
