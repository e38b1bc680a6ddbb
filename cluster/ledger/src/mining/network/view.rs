//! Queries for the network's transaction fees.

use std::collections::BTreeSet;

use raftpool_proto::ledger as row;
use raftpool_proto::ledger::NetworkFees;

use crate::mining::network;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};

/// Sums over a range of the network's stable blocks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NetworkSample {
    pub first_topoheight: u64,
    /// Inclusive.
    pub last_topoheight: u64,
    pub blocks: u64,
    /// Transaction fees paid to the blocks' miners.
    pub fees_atomic: u64,
    /// Rewards paid to the blocks' miners, excluding fees.
    pub rewards_atomic: u64,
    /// Highest fees of any single block.
    pub fees_max_atomic: u64,
    /// Number of blocks directly before the range that no daemon could provide.
    pub unreadable_blocks: u64,
    /// Ledger time of publication.
    pub published_at_ms: u64,
    /// Whether the sample is included in the average. The highest and lowest tenth are not.
    pub is_counted: bool,
}

impl LedgerView<'_> {
    /// Returns the summary, or `None` before the first sample.
    pub fn network_fees(&self) -> Result<Option<NetworkFees>> {
        self.load(key::network_fees())
    }

    /// Returns all stored samples, newest first; at most [`network::NETWORK_SAMPLES_KEPT`].
    pub fn network_samples(&self) -> Result<Vec<NetworkSample>> {
        let samples = network::all(self.state)?;
        let counted: BTreeSet<u64> =
            network::counted(&samples).into_iter().map(|sample| sample.first_topoheight).collect();
        let read = |sample: &row::NetworkSample| NetworkSample {
            first_topoheight: sample.first_topoheight,
            last_topoheight: sample.last_topoheight,
            blocks: network::block_count(sample),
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
