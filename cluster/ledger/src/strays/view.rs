//! Stray blocks, as they are read.

use std::cmp::Reverse;
use std::ops::ControlFlow;

use raftpool_proto::ledger as row;

use crate::key;
use crate::reader::{LedgerView, Result};
use crate::record::{each, hash};
use crate::state::Direction;

/// How many stray blocks there are.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct StrayCounts {
    /// Records that are kept.
    pub kept: u64,
    /// Of these, those that nobody has looked at.
    pub unacknowledged: u64,
}

/// A block that pays the pool's address and that the books do not have, or gave up.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StrayBlock {
    /// Its hash.
    pub hash: [u8; 32],
    /// Its height.
    pub height: u64,
    /// Its place in the chain's order.
    pub topoheight: u64,
    /// What the chain paid for it.
    pub amount_atomic: u64,
    /// Ledger time it was reported at.
    pub reported_at_ms: u64,
    /// Who has looked at it; none while nobody has.
    pub acknowledgement: Option<Acknowledgement>,
}

/// Somebody has looked.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Acknowledgement {
    /// Who.
    pub author: String,
    /// What came of it.
    pub reason: String,
    /// Ledger time.
    pub acknowledged_at_ms: u64,
}

/// Stray blocks. Every method fails only when the state cannot be read.
impl LedgerView<'_> {
    /// How many stray blocks there are.
    pub fn stray_counts(&self) -> Result<StrayCounts> {
        let head = self.load(key::stray_blocks_head())?.unwrap_or_default();
        Ok(StrayCounts { kept: head.count, unacknowledged: head.unacknowledged })
    }

    /// One stray block.
    pub fn stray_block(&self, hash: &[u8; 32]) -> Result<Option<StrayBlock>> {
        let stray = self.load(key::stray_block(hash))?;
        stray.map(read_stray).transpose()
    }

    /// Every stray block, the last in the chain's order first;
    /// [`crate::strays::STRAY_BLOCKS_MAX`] at most.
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
        acknowledgement: stray.acknowledgement.map(|by| Acknowledgement {
            author: by.author,
            reason: by.reason,
            acknowledged_at_ms: by.acknowledged_at_ms,
        }),
    })
}
