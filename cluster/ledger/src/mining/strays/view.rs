//! Stray block queries.

use std::cmp::Reverse;
use std::ops::ControlFlow;

use raftpool_proto::ledger as row;
use raftpool_proto::ledger::Acknowledgement;

use super::{EARLIER_STRAY_BLOCKS_MAX, STRAY_BLOCKS_MAX};
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::{each, hash};
use crate::storage::state::Direction;
use crate::storage::version::Rule;

/// Counts of stray blocks.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct StrayCounts {
    /// Number of stored stray blocks.
    pub total: u64,
    /// Number of those that no operator has acknowledged.
    pub unacknowledged: u64,
}

/// A block that pays the pool's address but is unknown to the ledger or marked as orphaned.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StrayBlock {
    pub hash: [u8; 32],
    pub height: u64,
    /// Position in the chain's total order.
    pub topoheight: u64,
    /// Amount that the chain paid for the block.
    pub amount_atomic: u64,
    /// Ledger time of the report.
    pub reported_at_ms: u64,
    pub acknowledgement: Option<Acknowledgement>,
    /// Whether the pool has left the wallet that the block pays.
    pub pays_former_wallet: bool,
}

/// Stray block queries.
impl LedgerView<'_> {
    pub fn stray_counts(&self) -> Result<StrayCounts> {
        let head = self.load(key::stray_blocks_head())?.unwrap_or_default();
        Ok(StrayCounts { total: head.count, unacknowledged: head.unacknowledged })
    }

    /// Returns the maximum number of stored stray blocks.
    pub fn stray_blocks_max(&self) -> Result<u64> {
        let is_raised = self.has_rule(Rule::MoreStrayBlocks)?;
        Ok(if is_raised { STRAY_BLOCKS_MAX } else { EARLIER_STRAY_BLOCKS_MAX })
    }

    pub fn stray_block(&self, hash: &[u8; 32]) -> Result<Option<StrayBlock>> {
        let stray = self.load(key::stray_block(hash))?;
        stray.map(read_stray).transpose()
    }

    /// Returns all stray blocks, highest topoheight first. There are at most
    /// [`Self::stray_blocks_max`].
    pub fn stray_blocks(&self) -> Result<Vec<StrayBlock>> {
        let mut strays = Vec::new();
        let range = key::stray_blocks();
        each(self.state, range, Direction::Ascending, |_, stray| {
            strays.push(read_stray(stray)?);
            Ok(ControlFlow::Continue(()))
        })?;
        strays.sort_by_key(|stray| Reverse((stray.topoheight, stray.hash)));
        Ok(strays)
    }
}

fn read_stray(stray: row::StrayBlock) -> Result<StrayBlock> {
    Ok(StrayBlock {
        hash: hash(&stray.hash)?,
        height: stray.height,
        topoheight: stray.topoheight,
        amount_atomic: stray.amount_atomic,
        reported_at_ms: stray.reported_at_ms,
        pays_former_wallet: stray.pays_former_wallet,
        acknowledgement: stray.acknowledgement,
    })
}
