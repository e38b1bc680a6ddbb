//! Queries for found blocks.

use raftpool_proto::command::Scheme;
use raftpool_proto::ledger as row;
use row::block::End;

use crate::mining::password_names::has_hash_suffix;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::{damaged, decode_u128, hash};

/// Number of final blocks that the search for recent maturing ones allows between them.
const RECENT_FINAL_BLOCKS: u64 = 64;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum BlockStatus {
    /// Recorded, but not settled yet.
    Maturing,
    /// Paid irreversibly by the chain.
    Settled {
        /// Reward paid by the chain.
        amount_atomic: u64,
        /// Pool fee, including the donation.
        fee_atomic: u64,
        /// Donated part of the fee.
        donation_atomic: u64,
        /// Amount credited to the PPS and FPPS reserve.
        reserve_atomic: u64,
        /// Remainder after rounding down the miners' parts.
        rounding_atomic: u64,
        /// Amount distributed to miners so far.
        distributed_atomic: u64,
        /// Whether distribution is complete. A block with many miners is distributed in steps.
        is_distributed: bool,
        topoheight: u64,
        /// Ledger time of the settlement.
        settled_at_ms: u64,
    },
    /// Not part of the stable chain.
    Orphaned { reason: String },
}

/// A found block.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Block {
    pub hash: [u8; 32],
    /// Sequence number in recording order, starting at 1.
    pub number: u64,
    pub height: u64,
    /// Address of the finder.
    pub miner: String,
    pub worker: String,
    pub scheme: Scheme,
    pub network_difficulty: u128,
    /// Ledger time at which the block was recorded.
    pub found_at_ms: u64,
    /// Number of heights by which the share was late.
    pub heights_late: u32,
    /// The pool's work since the previous found block, in units of 2^-64 of a block's expected
    /// work.
    pub effort_score: u128,
    /// Expected reward when the block was found, excluding fees; 0 if unknown.
    pub expected_atomic: u64,
    /// Pool fee in effect when the block was found.
    pub fee_bps: u32,
    /// Sum of the frozen weights, in units of 2^-64 of a block's expected work; 0 unless the scheme
    /// is PPLNS.
    pub weights_total: u128,
    /// Whether the block was orphaned and later reopened because the chain ordered it.
    pub is_reopened: bool,
    /// Whether the block was adopted after the pool left the wallet that it pays.
    pub pays_former_wallet: bool,
    pub status: BlockStatus,
}

impl LedgerView<'_> {
    pub fn block(&self, hash: &[u8; 32]) -> Result<Option<Block>> {
        self.block_row(hash)?.map(|block| self.read_block(block, self.is_monero()?)).transpose()
    }

    /// Returns the PPLNS window in effect when a block was found. Searches the audit log unless the
    /// block recorded it.
    pub fn window_milli_of(&self, block: &Block) -> Result<u32> {
        match self.load(key::block(block.number))?.unwrap_or_default().window_milli {
            0 => Ok(self.settings_at(block.found_at_ms)?.unwrap_or_default().pplns_window_milli),
            recorded => Ok(recorded),
        }
    }

    /// Returns blocks numbered below `before`, newest first.
    pub fn blocks(&self, before: Option<u64>, limit: usize) -> Result<Vec<Block>> {
        let (range, is_monero) = (key::blocks_below(before), self.is_monero()?);
        self.page_rev(range, limit, |_, block| self.read_block(block, is_monero))
    }

    /// Returns all blocks that are neither settled nor orphaned, oldest first.
    pub fn blocks_maturing(&self) -> Result<Vec<Block>> {
        self.maturing_numbers()?.into_iter().map(|number| self.indexed_block(number)).collect()
    }

    /// Returns the settled blocks that are not fully distributed, oldest first.
    pub fn blocks_undistributed(&self) -> Result<Vec<Block>> {
        self.page(key::blocks_undistributed(), usize::MAX, |_, it| self.indexed_block(it.number))
    }

    /// Returns the numbers of the maturing blocks in ascending order.
    ///
    /// Each final block leaves a deletion marker in the index, which a scan must step over until the
    /// store is compacted. A recovery leaves thousands between the blocks that miners found before
    /// it and those that it has just adopted. The search therefore reads the recent blocks first,
    /// and then the oldest ones until it has found all.
    pub(crate) fn maturing_numbers(&self) -> Result<Vec<u64>> {
        let totals = self.load(key::totals())?.unwrap_or_default();
        let final_count = totals.blocks_settled.saturating_add(totals.blocks_orphaned);
        let first_recent = final_count.saturating_sub(RECENT_FINAL_BLOCKS);
        let range = key::blocks_maturing_between(first_recent, None);
        let recent = self.page(range, usize::MAX, |_, reference| Ok(reference.number))?;
        let missing = totals.blocks.checked_sub(final_count.saturating_add(recent.len() as u64));
        if missing == Some(0) {
            return Ok(recent);
        }
        let limit = missing.and_then(|count| usize::try_from(count).ok()).unwrap_or(usize::MAX);
        let range = key::blocks_maturing_between(0, Some(first_recent));
        let mut numbers = self.page(range, limit, |_, reference| Ok(reference.number))?;
        numbers.extend(recent);
        Ok(numbers)
    }

    fn indexed_block(&self, number: u64) -> Result<Block> {
        let block = self.load(key::block(number))?;
        self.read_block(block.ok_or_else(|| damaged("indexed block"))?, self.is_monero()?)
    }

    /// The caller passes `is_monero`, so that a page reads the coin only once.
    fn read_block(&self, mut block: row::Block, is_monero: bool) -> Result<Block> {
        if (is_monero && !block.worker.is_empty()) || has_hash_suffix(&block.worker) {
            self.shorten_name(&block.miner, &mut block.worker)?;
        }
        from_row(block)
    }

    pub(crate) fn block_row(&self, hash: &[u8; 32]) -> Result<Option<row::Block>> {
        match self.load(key::block_number(hash))? {
            Some(reference) => self.load(key::block(reference.number)),
            None => Ok(None),
        }
    }
}

fn from_row(block: row::Block) -> Result<Block> {
    let scheme = block.scheme();
    Ok(Block {
        hash: hash(&block.hash)?,
        number: block.number,
        height: block.height,
        miner: block.miner,
        worker: block.worker,
        scheme,
        network_difficulty: decode_u128(&block.network_difficulty)?,
        found_at_ms: block.found_at_ms,
        heights_late: block.heights_late,
        pays_former_wallet: block.pays_former_wallet,
        effort_score: decode_u128(&block.effort_score)?,
        expected_atomic: block.expected_atomic,
        fee_bps: block.fee_bps,
        weights_total: decode_u128(&block.weights_total)?,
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
