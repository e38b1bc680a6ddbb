//! Reward weights: a snapshot of the PPLNS window, frozen when a block is found.
//!
//! Weights are keyed by miner number and packed many to a record, because a window may hold 100,000
//! miners and is frozen in one command.

use std::ops::ControlFlow;

use raftpool_proto::ledger as row;

use crate::accounting::draft::Draft;
use crate::accounting::invariant::broken;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::record::{damaged, decode_u128, each, keys, page};
use crate::storage::state::{Direction, StateError, StateRead};
use crate::storage::version::Rule;

/// Number of newer blocks for which an orphaned block's weights are kept. Before command version 10
/// this also applies to settled blocks; from then on, their weights are kept until archived.
pub const BLOCKS_KEPT: u64 = 10_000;

/// Number of miners per weight record, and therefore per distribution step.
pub const MINERS_PER_STEP: usize = 1_024;

const SCORE_BYTES: usize = 16;

/// A miner's number and weight.
pub(crate) type Weight = (u64, u128);

/// Copies the window's sums to the block's weights and returns their total.
///
/// If the window is empty, because all work so far was too small to count, the finder gets the only
/// weight.
pub(crate) fn freeze(
    draft: &mut Draft<'_>,
    number: u64,
    finder: &str,
) -> Result<u128, CommandError> {
    let mut sums: Vec<Weight> = Vec::new();
    let mut total: u128 = 0;
    each(draft.state(), key::window_sums_after(None), Direction::Ascending, |key, sum| {
        let score = decode_u128(&sum.score)?;
        total = total.saturating_add(score);
        let miner = key::number_after_kind(key).ok_or_else(|| damaged("window sum"))?;
        sums.push((miner, score));
        Ok(ControlFlow::Continue(()))
    })?;
    let window = draft.get_or_default(&key::window())?;
    let window_total = decode_u128(&window.total_score)?;
    if total != window_total {
        let detail = format!("miner scores sum to {total}, but the window total is {window_total}");
        return Err(broken("L8", detail).into());
    }
    if total == 0 {
        total = 1;
        let finder = draft.get_or_default(&key::miner(finder))?;
        sums.push((finder.number, 1));
    }
    store(draft, number, &sums);
    Ok(total)
}

/// Copies the weights of block `from` to block `to`. Returns their total, which is 0 if `from` has
/// none.
pub(crate) fn copy(draft: &mut Draft<'_>, from: u64, to: u64) -> Result<u128, CommandError> {
    let weights = read(draft.state(), from, 0, usize::MAX)?.concat();
    store(draft, to, &weights);
    Ok(weights.iter().map(|(_, weight)| weight).sum())
}

fn store(draft: &mut Draft<'_>, number: u64, weights: &[Weight]) {
    for part in weights.chunks(MINERS_PER_STEP) {
        let first = part.first().map_or(0, |(miner, _)| *miner);
        draft.put(key::block_weights(number, first), &encode(part));
    }
}

fn encode(part: &[Weight]) -> row::Weights {
    let mut weights = row::Weights::default();
    for (miner, score) in part {
        weights.miners.push(*miner);
        weights.scores.extend_from_slice(&score.to_be_bytes());
    }
    weights
}

fn decode(weights: &row::Weights) -> Result<Vec<Weight>, StateError> {
    let (scores, rest) = weights.scores.as_chunks::<SCORE_BYTES>();
    if scores.len() != weights.miners.len() || !rest.is_empty() {
        return Err(damaged("weights"));
    }
    let scores = scores.iter().map(|score| u128::from_be_bytes(*score));
    Ok(weights.miners.iter().copied().zip(scores).collect())
}

/// Reads up to `records` weight records of a block that start at or after miner number `first`, in
/// order of miner number.
pub(crate) fn read(
    state: &dyn StateRead,
    number: u64,
    first: u64,
    records: usize,
) -> Result<Vec<Vec<Weight>>, StateError> {
    let range = key::block_weights_from(number, first);
    page(state, range, Direction::Ascending, records, |_, weights| decode(&weights))
}

/// Returns up to `limit` of a block's weights, from miner number `first` on.
pub(crate) fn from_miner(
    state: &dyn StateRead,
    number: u64,
    first: u64,
    limit: usize,
) -> Result<Vec<Weight>, StateError> {
    let start = around(state, number, first)?.map_or(first, |record| record.first_miner());
    // The first record may end before `first`.
    let records = limit.div_ceil(MINERS_PER_STEP) + 1;
    let weights = read(state, number, start, records)?.into_iter().flatten();
    Ok(weights.filter(|(miner, _)| *miner >= first).take(limit).collect())
}

pub(crate) fn each_weight(
    state: &dyn StateRead,
    number: u64,
    mut visit: impl FnMut(Weight) -> Result<(), StateError>,
) -> Result<(), StateError> {
    let range = key::block_weights_from(number, 0);
    each(state, range, Direction::Ascending, |_, weights| {
        decode(&weights)?.into_iter().try_for_each(&mut visit)?;
        Ok(ControlFlow::Continue(()))
    })
}

/// An immutable record with a block's frozen weights for up to [`MINERS_PER_STEP`] miners.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FrozenWeights {
    /// Miner numbers, sorted.
    miners: Vec<u64>,
    /// One score per miner, in the same order.
    scores: Vec<u8>,
}

impl FrozenWeights {
    fn read(row: row::Weights) -> Result<Self, StateError> {
        if row.scores.len() == row.miners.len() * SCORE_BYTES && row.miners.is_sorted() {
            Ok(Self { miners: row.miners, scores: row.scores })
        } else {
            Err(damaged("weights"))
        }
    }

    /// Returns the lowest miner number.
    pub fn first_miner(&self) -> u64 {
        self.miners.first().copied().unwrap_or_default()
    }

    /// Returns the highest miner number.
    pub fn last_miner(&self) -> u64 {
        self.miners.last().copied().unwrap_or_default()
    }

    /// Returns a miner's weight, or 0 if it has none.
    pub fn weight(&self, miner_number: u64) -> u128 {
        let (scores, _) = self.scores.as_chunks::<SCORE_BYTES>();
        let position = self.miners.binary_search(&miner_number).ok();
        let score = position.and_then(|position| scores.get(position));
        score.map_or(0, |score| u128::from_be_bytes(*score))
    }
}

/// Returns the only record that can contain a miner's weight: the last one that starts at or below
/// its number.
pub(crate) fn around(
    state: &dyn StateRead,
    number: u64,
    miner: u64,
) -> Result<Option<FrozenWeights>, StateError> {
    let range = key::block_weights_up_to(number, miner);
    let found =
        page(state, range, Direction::Descending, 1, |_, weights| FrozenWeights::read(weights))?;
    Ok(found.into_iter().next())
}

/// Returns a miner's weight, or 0 if it has none.
pub(crate) fn miner_weight(
    state: &dyn StateRead,
    number: u64,
    miner: u64,
) -> Result<u128, StateError> {
    let found = around(state, number, miner)?;
    Ok(found.map_or(0, |weights| weights.weight(miner)))
}

/// Deletes all weights of a block.
pub(crate) fn delete(draft: &mut Draft<'_>, number: u64) -> Result<(), CommandError> {
    draft.delete_all(key::block_weights_from(number, 0))?;
    Ok(())
}

/// Deletes the weights of a final block that has [`BLOCKS_KEPT`] newer blocks, unless they prove a
/// payment and will be archived.
pub(crate) fn expire(draft: &mut Draft<'_>, block: &row::Block) -> Result<(), CommandError> {
    let is_settled = matches!(block.end, Some(row::block::End::Settled(_)));
    if !is_settled || !draft.has_rule(Rule::Archive)? {
        return delete(draft, block.number);
    }
    if !keys(draft.state(), key::block_weights_from(block.number, 0), 1)?.is_empty() {
        let block = row::Block { awaits_archive: true, ..block.clone() };
        draft.put(key::block(block.number), &block);
    }
    Ok(())
}

/// Returns the total weight stored in the block's record.
pub(crate) fn total(block: &row::Block) -> Result<u128, StateError> {
    decode_u128(&block.weights_total)
}
