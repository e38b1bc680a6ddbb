//! Stray blocks, which pay the pool's address but are not in the ledger.
//!
//! They arise when a node crashes between the daemon's acceptance and the ledger record, when a
//! ledger is recreated, or when an orphaned block returns after its weights were deleted. The funds
//! are in the wallet but their owners are unknown, so the block is reported. The report is removed
//! when the block is recorded or adopted. Otherwise it stays open until an operator acknowledges
//! it.

pub(crate) mod adoption;
pub(crate) mod ownership;
pub(crate) mod repayment;
pub(crate) mod verify;
pub(crate) mod view;

use std::ops::ControlFlow;

use raftpool_proto::command::{AcknowledgeBlock, ReportBlock};
use raftpool_proto::ledger as row;
use row::block::End;

use crate::accounting::audits::audit;
use crate::accounting::check::{check_hash, check_reason, invalid};
use crate::accounting::draft::Draft;
use crate::storage::arithmetic::{add, subtract};
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::record::{damaged, each};
use crate::storage::state::Direction;
use crate::storage::version::Rule;

/// Maximum number of stored stray blocks. At the limit, the oldest acknowledged one is evicted.
///
/// What a lost block repays depends on all others, so they must fit together.
const STRAY_BLOCKS_MAX: u64 = 100_000;
/// The limit without [`Rule::MoreStrayBlocks`].
const EARLIER_STRAY_BLOCKS_MAX: u64 = 1_000;

pub(crate) fn report(
    draft: &mut Draft<'_>,
    command: &ReportBlock,
) -> Result<Outcome, CommandError> {
    check_hash("hash", &command.hash)?;
    if !(1..=draft.coin.supply_max_atomic).contains(&command.amount_atomic) {
        let problem = "must be above 0 and at most the maximum supply";
        return Err(invalid("amount_atomic", problem).into());
    }
    if is_recorded(draft, &command.hash)? {
        return Ok(Outcome::Done);
    }
    let stray_key = key::stray_block(&command.hash);
    if draft.get(&stray_key)?.is_some() {
        return Ok(Outcome::Done);
    }
    evict_if_full(draft)?;
    let stray = row::StrayBlock {
        hash: command.hash.clone(),
        height: command.height,
        topoheight: command.topoheight,
        amount_atomic: command.amount_atomic,
        reported_index: draft.entry.index,
        reported_at_ms: draft.time_ms,
        acknowledgement: None,
        pays_former_wallet: false,
    };
    draft.put(stray_key, &stray);
    change_head(draft, |head| {
        head.count = add(head.count, 1, "number of stray blocks")?;
        head.unacknowledged = add(head.unacknowledged, 1, "number of stray blocks")?;
        Ok(())
    })?;
    Ok(Outcome::Done)
}

/// Returns whether the block is recorded and not orphaned. An orphaned block that pays anyway
/// counts as stray, like an unknown one.
fn is_recorded(draft: &Draft<'_>, hash: &[u8]) -> Result<bool, CommandError> {
    let Some(reference) = draft.get(&key::block_number(hash))? else {
        return Ok(false);
    };
    let block = draft.get(&key::block(reference.number))?;
    let block = block.ok_or_else(|| damaged("block"))?;
    Ok(!matches!(block.end, Some(End::Orphaned(_))))
}

fn evict_if_full(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    let head = draft.get_or_default(&key::stray_blocks_head())?;
    let limit = draft.view().stray_blocks_max()?;
    if head.count < limit {
        return Ok(());
    }
    let mut oldest: Option<row::StrayBlock> = None;
    each(draft.state(), key::stray_blocks(), Direction::Ascending, |_, stray| {
        let is_older =
            oldest.as_ref().is_none_or(|oldest| stray.reported_index < oldest.reported_index);
        if stray.acknowledgement.is_some() && is_older {
            oldest = Some(stray);
        }
        Ok(ControlFlow::Continue(()))
    })?;
    match oldest {
        Some(stray) => remove(draft, &stray),
        None => Err(Rejection::StrayBlocksFull { limit }.into()),
    }
}

pub(crate) fn acknowledge(
    draft: &mut Draft<'_>,
    command: &AcknowledgeBlock,
) -> Result<Outcome, CommandError> {
    check_hash("hash", &command.hash)?;
    check_reason(&command.reason)?;
    let stray_key = key::stray_block(&command.hash);
    let Some(mut stray) = draft.get(&stray_key)? else {
        return Err(Rejection::UnknownStrayBlock(hex::encode(&command.hash)).into());
    };
    if stray.acknowledgement.is_some() {
        return Ok(Outcome::Done);
    }
    stray.acknowledgement = Some(row::Acknowledgement {
        author: draft.author.to_owned(),
        reason: command.reason.clone(),
        acknowledged_at_ms: draft.time_ms,
    });
    draft.put(stray_key, &stray);
    change_head(draft, |head| {
        head.unacknowledged = subtract(head.unacknowledged, 1, "number of stray blocks")?;
        Ok(())
    })?;
    let acknowledged =
        row::StrayAcknowledged { hash: stray.hash, amount_atomic: stray.amount_atomic };
    let change = row::audit::Change::StrayAcknowledged(acknowledged);
    audit(draft, &command.reason, change)?;
    Ok(Outcome::Done)
}

/// Records that the pool leaves the wallet that all reported blocks pay.
pub(crate) fn record_wallet_move(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    for stray in draft.view().stray_blocks()? {
        draft.change(key::stray_block(&stray.hash), |stray| {
            stray.pays_former_wallet = true;
            Ok(())
        })?;
    }
    store_lost_rewards(draft, None)
}

/// Stores the sum of the lost rewards, or drops one that is outdated.
pub(crate) fn store_lost_rewards(
    draft: &mut Draft<'_>,
    lost: Option<row::LostRewards>,
) -> Result<(), CommandError> {
    if !draft.has_rule(Rule::MoreStrayBlocks)? {
        return Ok(());
    }
    draft.change(key::stray_blocks_head(), |head| {
        head.lost = lost;
        Ok(())
    })
}

/// Removes the stray report, if any, of a block that has now been recorded.
pub(crate) fn remove_by_hash(draft: &mut Draft<'_>, hash: &[u8]) -> Result<(), CommandError> {
    match draft.get(&key::stray_block(hash))? {
        Some(stray) => remove(draft, &stray),
        None => Ok(()),
    }
}

fn remove(draft: &mut Draft<'_>, stray: &row::StrayBlock) -> Result<(), CommandError> {
    draft.delete(key::stray_block(&stray.hash));
    let is_open = stray.acknowledgement.is_none();
    change_head(draft, |head| {
        head.count = subtract(head.count, 1, "number of stray blocks")?;
        let open = u64::from(is_open);
        head.unacknowledged = subtract(head.unacknowledged, open, "number of stray blocks")?;
        Ok(())
    })
}

fn change_head(
    draft: &mut Draft<'_>,
    change: impl FnOnce(&mut row::StrayBlocks) -> Result<(), CommandError>,
) -> Result<(), CommandError> {
    draft.change(key::stray_blocks_head(), |head| {
        head.lost = None;
        change(head)
    })
}
