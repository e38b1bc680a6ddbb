//! Found blocks, as they are read.

use raftpool_proto::ledger as row;
use row::block::End;

use crate::command::Scheme;
use crate::key::{self, Range};
use crate::reader::{LedgerView, Result};
use crate::record::{damaged, hash, wide};

/// Where a found block stands.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum BlockStatus {
    /// Recorded; the chain has not settled it yet.
    Maturing,
    /// The chain paid it for good.
    Settled {
        /// What it paid.
        amount_atomic: u64,
        /// The pool's part, the donation included.
        fee_atomic: u64,
        /// The part of it that is given away.
        donation_atomic: u64,
        /// What went to the reserve of PPS and FPPS.
        reserve_atomic: u64,
        /// What no division could give to anyone.
        rounding_atomic: u64,
        /// What miners got so far.
        distributed_atomic: u64,
        /// Whether every miner has theirs; a block of very many is handed out in steps.
        is_distributed: bool,
        /// Where the chain ordered it.
        topoheight: u64,
        /// Ledger time of the settlement.
        settled_at_ms: u64,
    },
    /// Not part of the stable chain.
    Orphaned {
        /// Why it was given up.
        reason: String,
    },
}

/// A found block.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Block {
    /// Its hash.
    pub hash: [u8; 32],
    /// Order of recording, from 1.
    pub number: u64,
    /// Its height.
    pub height: u64,
    /// Who found it.
    pub miner: String,
    /// With which worker.
    pub worker: String,
    /// How its reward is shared.
    pub scheme: Scheme,
    /// Network difficulty it met.
    pub network_difficulty: u128,
    /// Ledger time it was recorded at.
    pub found_at_ms: u64,
    /// How many heights late the share was.
    pub heights_late: u32,
    /// Work of the pool since the previous found block, in 2^-64 of a block's expected work.
    pub effort_score: u128,
    /// What it was expected to pay when it was found, without fees; 0 when that was unknown.
    pub expected_atomic: u64,
    /// The pool's fee in force when it was found.
    pub fee_bps: u32,
    /// Sum of the frozen weights, in 2^-64 of the expected work of a block; 0 unless it is PPLNS.
    pub weights_total: u128,
    /// Whether it was given up once, and is followed or was settled because the chain ordered it
    /// after all.
    pub is_reopened: bool,
    /// Where it stands.
    pub status: BlockStatus,
}

/// Blocks. Every method fails only when the state cannot be read.
impl LedgerView<'_> {
    /// One block by its hash.
    pub fn block(&self, hash: &[u8; 32]) -> Result<Option<Block>> {
        self.block_row(hash)?.map(read_block).transpose()
    }

    /// Newest first, below the block number `before`.
    pub fn blocks(&self, before: Option<u64>, limit: usize) -> Result<Vec<Block>> {
        let range = key::blocks_below(before);
        self.page_back(range, limit, |_, block| read_block(block))
    }

    /// Every block that is neither settled nor orphaned, oldest first.
    pub fn blocks_maturing(&self) -> Result<Vec<Block>> {
        self.blocks_of(key::blocks_maturing())
    }

    /// Settled blocks whose amount is not handed out to all miners yet, oldest first.
    pub fn blocks_undistributed(&self) -> Result<Vec<Block>> {
        self.blocks_of(key::blocks_undistributed())
    }

    /// The blocks that an index points at.
    fn blocks_of(&self, index: Range<row::Reference>) -> Result<Vec<Block>> {
        self.page(index, usize::MAX, |_, reference| {
            let block = self.load(key::block(reference.number))?;
            read_block(block.ok_or_else(|| damaged("indexed block"))?)
        })
    }

    pub(super) fn block_row(&self, hash: &[u8; 32]) -> Result<Option<row::Block>> {
        match self.load(key::block_number(hash))? {
            Some(reference) => self.load(key::block(reference.number)),
            None => Ok(None),
        }
    }
}

fn read_block(block: row::Block) -> Result<Block> {
    let scheme = block.scheme();
    Ok(Block {
        hash: hash(&block.hash)?,
        number: block.number,
        height: block.height,
        miner: block.miner,
        worker: block.worker,
        scheme,
        network_difficulty: wide(&block.network_difficulty)?,
        found_at_ms: block.found_at_ms,
        heights_late: block.heights_late,
        effort_score: wide(&block.effort_score)?,
        expected_atomic: block.expected_atomic,
        fee_bps: block.fee_bps,
        weights_total: wide(&block.weights_total)?,
        is_reopened: block.is_reopened,
        status: match block.end {
            None => BlockStatus::Maturing,
            Some(End::Settled(settled)) => BlockStatus::Settled {
                amount_atomic: settled.amount_atomic,
                fee_atomic: settled.fee_atomic,
                donation_atomic: settled.donation_atomic,
                reserve_atomic: settled.reserve_atomic,
                rounding_atomic: settled.rounding_atomic,
                distributed_atomic: settled.distributed_atomic,
                is_distributed: settled.next_miner == 0,
                topoheight: settled.topoheight,
                settled_at_ms: settled.settled_at_ms,
            },
            Some(End::Orphaned(orphaned)) => BlockStatus::Orphaned { reason: orphaned.reason },
        },
    })
}
