//! Adopts a stray block by recording it as a found block with borrowed weights.
//!
//! No funds move here. The block is then settled like any other, with the amount that the daemons
//! agree on.

use raftpool_proto::command::{AdoptBlock, Scheme, Settings};
use raftpool_proto::ledger as row;
use row::audit::Change;
use row::block::End;

use crate::accounting::audits::audit;
use crate::accounting::check::{check_address, check_hash, check_reason, invalid};
use crate::accounting::draft::Draft;
use crate::accounting::journal::waiting;
use crate::accounting::settings::fee_bps;
use crate::mining::blocks::settlement::find_block;
use crate::mining::blocks::{self, weights};
use crate::mining::score::network_difficulty;
use crate::mining::strays::ownership::borrow_weights;
use crate::storage::arithmetic::{add, subtract};
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::record::encode_u128;
use crate::storage::version::Rule;

pub(crate) fn adopt(
    draft: &mut Draft<'_>,
    settings: &Settings,
    command: &AdoptBlock,
) -> Result<Outcome, CommandError> {
    check(draft, settings, command)?;
    let Some(stray) = draft.get(&key::stray_block(&command.hash))? else {
        return Err(Rejection::UnknownStrayBlock(hex::encode(&command.hash)).into());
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
        Scheme::Pplns => borrow_weights(draft, command, block.number)?,
        _ => 0,
    };
    block.weights_total = encode_u128(total);
    let lost = draft.view().lost_rewards_without(&stray)?;
    blocks::store_maturing(draft, &block)?;
    waiting::track_adoption(draft, block.number, &command.miner)?;
    super::store_lost_rewards(draft, lost)?;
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
