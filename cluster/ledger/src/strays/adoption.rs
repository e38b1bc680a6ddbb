//! Adopts a stray block by recording it as a found block with borrowed weights.
//!
//! No funds move here. The block is then settled like any other, with the amount that the daemons
//! agree on.

use std::ops::ControlFlow;

use raftpool_proto::ledger as row;
use row::audit::Change;
use row::block::End;

use crate::arithmetic::{add, subtract};
use crate::audits::audit;
use crate::blocks::settlement::find_block;
use crate::blocks::weights::{self, BLOCKS_KEPT};
use crate::check::{check_address, check_hash, check_reason, hex, invalid};
use crate::command::{AdoptBlock, Scheme, Settings};
use crate::draft::Draft;
use crate::error::CommandError;
use crate::reader::{LedgerView, Result as ViewResult};
use crate::record::{each, encode_u128};
use crate::settings::fee_bps;
use crate::shares::score::network_difficulty;
use crate::state::Direction;
use crate::{Outcome, Rejection, Rule, blocks, key};

/// PPLNS weights that a stray block can borrow.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WeightsSource {
    /// The block for which the weights were frozen, or 0 for the current window.
    pub block_number: u64,
    /// Ledger time at which the window had these weights.
    pub time_ms: u64,
}

pub(crate) fn adopt(
    draft: &mut Draft<'_>,
    settings: &Settings,
    command: &AdoptBlock,
) -> Result<Outcome, CommandError> {
    check(draft, settings, command)?;
    let Some(stray) = draft.get(&key::stray_block(&command.hash))? else {
        return Err(Rejection::UnknownStrayBlock(hex(&command.hash)).into());
    };
    let mut block = row::Block {
        hash: stray.hash.clone(),
        height: stray.height,
        miner: command.miner.clone(),
        scheme: command.scheme,
        network_difficulty: encode_u128(network_difficulty(&command.network_difficulty)?),
        expected_atomic: stray.amount_atomic,
        fee_bps: fee_bps(settings, command.scheme()),
        donation_bps: settings.donation_bps,
        mined_at_ms: command.mined_at_ms,
        pays_former_wallet: stray.pays_former_wallet,
        is_moved: draft.journal.is_marking,
        ..allocate_row(draft, &stray.hash)?
    };
    if draft.has_rule(Rule::LostBlocks)? {
        block.adopted_topoheight = stray.topoheight;
    }
    let total = match command.scheme() {
        Scheme::Pplns => borrow_weights(draft, command.weights_block_number, block.number)?,
        _ => 0,
    };
    block.weights_total = encode_u128(total);
    blocks::store_maturing(draft, &block)?;
    let adopted = row::BlockConfirmed { hash: stray.hash, amount_atomic: stray.amount_atomic };
    audit(draft, &command.reason, Change::BlockAdopted(adopted))?;
    Ok(Outcome::Done)
}

fn check(draft: &Draft<'_>, settings: &Settings, command: &AdoptBlock) -> Result<(), CommandError> {
    check_hash("hash", &command.hash)?;
    check_reason(&command.reason)?;
    if command.mined_at_ms == 0 {
        return Err(invalid("mined_at_ms", "must be above 0").into());
    }
    match command.scheme() {
        Scheme::Unspecified => Err(invalid("scheme", "is required").into()),
        Scheme::Solo if command.miner == settings.pool_address => {
            Err(invalid("miner", "must not be the pool's own address").into())
        }
        Scheme::Solo => check_address(draft, "miner", &command.miner),
        _ if command.miner.is_empty() => Ok(()),
        _ => Err(invalid("miner", "must be empty unless the scheme is solo").into()),
    }
}

/// Returns a row with a new block number, or the existing row of an orphaned block that has lost
/// its weights.
fn allocate_row(draft: &mut Draft<'_>, hash: &[u8]) -> Result<row::Block, CommandError> {
    let mut block = match draft.get(&key::block_number(hash))? {
        Some(_) => find_block(draft, hash)?,
        None => row::Block::default(),
    };
    let now_ms = draft.time_ms;
    draft.change(key::totals(), |totals| {
        if let Some(End::Orphaned(_)) = block.end.take() {
            totals.blocks_orphaned = subtract(totals.blocks_orphaned, 1, "number of final blocks")?;
            block.is_reopened = true;
        } else {
            totals.blocks = add(totals.blocks, 1, "number of blocks")?;
            block.number = totals.blocks;
            block.found_at_ms = now_ms;
        }
        Ok(())
    })?;
    weights::delete(draft, block.number)?;
    Ok(block)
}

fn borrow_weights(draft: &mut Draft<'_>, from: u64, to: u64) -> Result<u128, CommandError> {
    let total = match from {
        0 if draft.view().window_time_ms()?.is_none() => 0,
        0 => weights::freeze(draft, to, "")?,
        from => weights::copy(draft, from, to)?,
    };
    match total {
        0 => {
            Err(invalid("weights_block_number", "does not refer to a block with PPLNS weights")
                .into())
        }
        total => Ok(total),
    }
}

impl LedgerView<'_> {
    /// Returns the PPLNS weights closest in time to `time_ms`, from the current window or a block
    /// that still has its weights. Returns `None` if the pool has no PPLNS work.
    pub fn weights_nearest(&self, time_ms: u64) -> ViewResult<Option<WeightsSource>> {
        let source = |block_number, time_ms| WeightsSource { block_number, time_ms };
        let mut sources = Vec::from_iter(self.window_time_ms()?.map(|at| source(0, at)));
        let mut remaining = BLOCKS_KEPT;
        let blocks = key::blocks_below(None);
        each(self.state, blocks, Direction::Descending, |_, block| {
            // Skip adopted blocks, whose weights date from a different time than their row.
            let has_weights = block.mined_at_ms == 0
                && block.weights_segment == 0
                && match &block.end {
                    Some(End::Orphaned(orphaned)) => orphaned.keeps_weights,
                    _ => true,
                }
                && weights::total(&block)? > 0;
            sources.extend(has_weights.then(|| source(block.number, block.found_at_ms)));
            remaining -= 1;
            Ok(if remaining == 0 || has_weights && block.found_at_ms <= time_ms {
                ControlFlow::Break(())
            } else {
                ControlFlow::Continue(())
            })
        })?;
        let distance = |source: &WeightsSource| source.time_ms.abs_diff(time_ms);
        Ok(sources.into_iter().min_by_key(distance))
    }

    /// Returns the time of the newest window entry, or `None` if the window is empty.
    fn window_time_ms(&self) -> ViewResult<Option<u64>> {
        let window = self.load(key::window())?.unwrap_or_default();
        let newest = self.load(key::window_entry(window.next_entry.saturating_sub(1)))?;
        Ok(newest.map(|entry| entry.time_ms))
    }
}
