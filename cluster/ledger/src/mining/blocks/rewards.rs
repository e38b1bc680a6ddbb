//! Actual and projected rewards per miner and block.

use std::collections::BTreeMap;
use std::ops::{ControlFlow, Range};

use raftpool_proto::command::{Account, Scheme};
use raftpool_proto::ledger as row;
use row::EntryKind;
use row::block::End;

use super::weights::Weight;
use crate::accounting::history::rows::{Cells, number_at};
use crate::mining::blocks::view::Block;
use crate::mining::blocks::weights::{self, FrozenWeights};
use crate::storage::archive::Value::Unsigned;
use crate::storage::archive::{Projection, Row, Table};
use crate::storage::arithmetic::{basis_points, share_of};
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::{damaged, decode_u128, each, keys};
use crate::storage::state::Direction;

/// One miner's part of a block reward.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BlockPart {
    /// Parts are ordered by this number.
    pub miner_number: u64,
    pub miner: String,
    /// The miner's score when the block was found; 0 if the scheme has no weights.
    pub weight: u128,
    pub amount_atomic: u64,
}

impl LedgerView<'_> {
    /// Splits a reward of `amount_atomic` by the block's frozen weights. The result is ordered by
    /// address and omits zero amounts.
    ///
    /// Empty for an orphaned block, a PPS or FPPS block, and an old settled block whose weights
    /// were dropped before archiving was introduced ([`weights::BLOCKS_KEPT`]).
    pub fn block_shares(&self, hash: &[u8; 32], amount_atomic: u64) -> Result<Vec<(String, u64)>> {
        let parts = self.block_parts(hash, amount_atomic, None, usize::MAX)?;
        let parts = parts.into_iter().filter(|part| part.amount_atomic > 0);
        let mut parts: Vec<_> = parts.map(|part| (part.miner, part.amount_atomic)).collect();
        parts.sort();
        Ok(parts)
    }

    /// Like [`Self::block_shares`], but includes the weights and is ordered by miner number,
    /// starting after `after`.
    pub fn block_parts(
        &self,
        hash: &[u8; 32],
        amount_atomic: u64,
        after: Option<u64>,
        limit: usize,
    ) -> Result<Vec<BlockPart>> {
        let block = match self.block_row(hash)? {
            Some(block) if !matches!(block.end, Some(End::Orphaned(_))) => block,
            _ => return Ok(Vec::new()),
        };
        let fee_atomic = basis_points(amount_atomic, block.fee_bps);
        let shared = amount_atomic.saturating_sub(fee_atomic);
        let first = after.map_or(0, |after| after.saturating_add(1));
        match block.scheme() {
            Scheme::Pps | Scheme::Fpps => Ok(Vec::new()),
            Scheme::Solo => {
                let finder = self.load(key::miner(&block.miner))?;
                let part = finder.map(|finder| BlockPart {
                    miner_number: finder.number,
                    miner: block.miner,
                    weight: 0,
                    amount_atomic: shared,
                });
                Ok(part
                    .into_iter()
                    .filter(|part| part.miner_number >= first && limit > 0)
                    .collect())
            }
            Scheme::Unspecified | Scheme::Pplns => {
                self.weighted_parts(&block, shared, first, limit)
            }
        }
    }

    /// Returns the pruned weights of a block, starting at miner number `first`.
    pub(crate) fn archived_weights(
        &self,
        block: &row::Block,
        first: u64,
        limit: usize,
    ) -> Result<Vec<Weight>> {
        let segment = self.archived_segment(block.weights_segment)?;
        let start = [block.number, first].map(Unsigned);
        let weights = Projection::without_address(Table::Weights);
        let found = self.archived_rows(&segment, weights, (&start, 1), limit)?;
        let weight = |row: Row| (number_at(&row, 1), Cells::after(row, 2).wide());
        Ok(found.into_iter().map(weight).collect())
    }

    fn weighted_parts(
        &self,
        block: &row::Block,
        shared: u64,
        first: u64,
        limit: usize,
    ) -> Result<Vec<BlockPart>> {
        let total = weights::total(block)?;
        let weights = if block.weights_segment == 0 {
            weights::from_miner(self.state, block.number, first, limit)?
        } else {
            self.archived_weights(block, first, limit)?
        };
        let part = |(miner_number, weight)| {
            Ok(BlockPart {
                miner_number,
                miner: self.address_of(miner_number)?,
                weight,
                amount_atomic: share_of(shared, weight, total),
            })
        };
        weights.into_iter().filter(|(miner, _)| *miner >= first).take(limit).map(part).collect()
    }

    /// Returns the total weight of the window and each miner's part of a PPLNS block of
    /// `amount_atomic` found now. Parts are ordered by miner number, starting after `after`.
    pub fn window_parts(
        &self,
        amount_atomic: u64,
        after: Option<u64>,
        limit: usize,
    ) -> Result<(u128, Vec<BlockPart>)> {
        let fee_bps = self.settings()?.map_or(0, |settings| settings.pplns_fee_bps);
        let shared = amount_atomic.saturating_sub(basis_points(amount_atomic, fee_bps));
        let window = self.load(key::window())?.unwrap_or_default();
        let total = decode_u128(&window.total_score)?;
        let range = key::window_sums_after(after);
        let parts = self.page(range, limit, |key, sum| {
            let number = key::number_after_kind(key);
            let miner_number = number.ok_or_else(|| damaged("window sum"))?;
            let weight = decode_u128(&sum.score)?;
            Ok(BlockPart {
                miner_number,
                miner: self.address_of(miner_number)?,
                weight,
                amount_atomic: share_of(shared, weight, total),
            })
        })?;
        Ok((total, parts))
    }

    /// Returns a miner's expected earnings from blocks that are not final, based on each block's
    /// expected reward when it was found. Excludes PPS and FPPS blocks, whose work is already paid.
    pub fn immature_atomic(&self, address: &str) -> Result<u64> {
        let Some(miner) = self.load(key::miner(address))? else {
            return Ok(0);
        };
        let mut sum = 0_u64;
        each(self.state, key::blocks_maturing(), Direction::Ascending, |_, reference| {
            let block = self.load(key::block(reference.number))?;
            let block = block.ok_or_else(|| damaged("maturing block"))?;
            let part = self.part_of(&block, block.expected_atomic, address, miner.number)?;
            sum = sum.saturating_add(part);
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(sum)
    }

    /// Returns the record of a block's frozen weights that would contain a miner's weight, if any.
    /// Miners before the first record, or between the returned record's last miner and
    /// `miner_number`, are in no record. For pruned weights, use [`Self::archived_parts`].
    pub fn weights_around(&self, block: u64, miner_number: u64) -> Result<Option<FrozenWeights>> {
        weights::around(self.state, block, miner_number)
    }

    /// Returns a miner's part, in atomic units, of each of the blocks `numbers` whose weights were
    /// pruned.
    ///
    /// The parts come from the miner's statement, because the archive orders weights by block, and
    /// finding one in each block would decode those of all miners.
    pub fn archived_parts(&self, miner: u64, numbers: Range<u64>) -> Result<BTreeMap<u64, u64>> {
        let first = numbers.start;
        let end = numbers.end.min(self.boundary()?.end_block);
        let pruned = self.page(key::blocks_between(first, end), usize::MAX, |_, block| {
            Ok((block.weights_segment > 0).then_some((block.number, 0_u64)))
        })?;
        let mut parts = BTreeMap::from_iter(pruned.into_iter().flatten());
        let mut blocks_by_entry = BTreeMap::new();
        for mark in keys(self.state, key::journals_of_blocks_between(first, end), usize::MAX)? {
            let mark = mark.as_bytes();
            let found = key::number_after_kind(mark).zip(key::entry_at_end(mark));
            let (block, id) = found.ok_or_else(|| damaged("journal entry key"))?;
            let is_credit = matches!(id.1, EntryKind::BlockSettled | EntryKind::BlockDistributed);
            if is_credit && parts.contains_key(&block) {
                blocks_by_entry.insert(id, block);
            }
        }
        let mut indexes = blocks_by_entry.keys().map(|(index, _)| *index);
        let Some(first_index) = indexes.next() else {
            return Ok(parts);
        };
        let last_index = indexes.next_back().unwrap_or(first_index);
        self.each_line(miner, first_index..last_index + 1, |id, line| {
            let credited = line.amounts.get(&i32::from(Account::Mature));
            if let Some((block, credited)) = blocks_by_entry.get(&id).zip(credited) {
                parts.insert(*block, credited.unsigned_abs());
            }
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(parts)
    }

    /// Returns one miner's part of a PPLNS block of `amount_atomic` found now.
    pub fn window_part_of(&self, amount_atomic: u64, address: &str) -> Result<u64> {
        let Some(miner) = self.load(key::miner(address))? else {
            return Ok(0);
        };
        let before = miner.number.checked_sub(1);
        let (_, parts) = self.window_parts(amount_atomic, before, 1)?;
        let part = parts.into_iter().find(|part| part.miner == address);
        Ok(part.map_or(0, |part| part.amount_atomic))
    }

    fn part_of(
        &self,
        block: &row::Block,
        amount_atomic: u64,
        address: &str,
        miner_number: u64,
    ) -> Result<u64> {
        let shared = after_fee(amount_atomic, block.fee_bps);
        let weight = || weights::miner_weight(self.state, block.number, miner_number);
        let is_finder = block.miner == address;
        part(block.scheme(), shared, is_finder, weights::total(block)?, weight)
    }
}

impl Block {
    /// Returns one miner's part if this block paid `amount_atomic`; 0 for a PPS or FPPS block.
    /// `weight` looks up the miner's frozen weight. Not meant for orphaned blocks.
    pub fn part_of(
        &self,
        amount_atomic: u64,
        address: &str,
        weight: impl FnOnce() -> Result<u128>,
    ) -> Result<u64> {
        let shared = after_fee(amount_atomic, self.fee_bps);
        let is_finder = self.miner == address;
        part(self.scheme, shared, is_finder, self.weights_total, weight)
    }
}

/// Returns the amount that miners share after the pool fee.
pub(crate) fn after_fee(amount_atomic: u64, fee_bps: u32) -> u64 {
    amount_atomic.saturating_sub(basis_points(amount_atomic, fee_bps))
}

fn part(
    scheme: Scheme,
    shared: u64,
    is_finder: bool,
    total: u128,
    weight: impl FnOnce() -> Result<u128>,
) -> Result<u64> {
    Ok(match scheme {
        Scheme::Solo if is_finder => shared,
        Scheme::Pps | Scheme::Fpps | Scheme::Solo => 0,
        Scheme::Unspecified | Scheme::Pplns => share_of(shared, weight()?, total),
    })
}
