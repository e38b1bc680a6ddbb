//! Stray blocks, which pay the pool's address but are not in the ledger.
//!
//! They arise when a node crashes between the daemon's acceptance and the ledger record, when a
//! ledger is recreated, or when an orphaned block returns after its weights were deleted. The funds
//! are in the wallet but their owners are unknown, so the block is reported. The report is removed
//! when the block is recorded or adopted. Otherwise it stays open until an operator acknowledges
//! it.

pub(crate) mod adoption;
pub(crate) mod verify;
pub(crate) mod view;

use std::ops::ControlFlow;

use raftpool_proto::ledger as row;
use row::block::End;

use crate::arithmetic::{add, take};
use crate::audits::audit;
use crate::check::{check_hash, check_reason, hex, invalid};
use crate::command::{AcknowledgeBlock, ReportBlock};
use crate::draft::Draft;
use crate::record::{damaged, each};
use crate::state::Direction;
use crate::stop::Stop;
use crate::{Outcome, Rejection, key};

/// Maximum number of stored stray blocks. At the limit, the oldest acknowledged one is evicted.
pub const STRAY_BLOCKS_MAX: u64 = 1_000;

pub(crate) fn report(books: &mut Draft<'_>, command: &ReportBlock) -> Result<Outcome, Stop> {
    check_hash("hash", &command.hash)?;
    if !(1..=books.coin.supply_max_atomic).contains(&command.amount_atomic) {
        let problem = "must be above 0 and at most the maximum supply";
        return Err(invalid("amount_atomic", problem).into());
    }
    if is_in_the_books(books, &command.hash)? {
        return Ok(Outcome::Done);
    }
    let own = key::stray_block(&command.hash);
    if books.get(&own)?.is_some() {
        return Ok(Outcome::Done);
    }
    make_room(books)?;
    let stray = row::StrayBlock {
        hash: command.hash.clone(),
        height: command.height,
        topoheight: command.topoheight,
        amount_atomic: command.amount_atomic,
        reported_index: books.entry.index,
        reported_at_ms: books.time_ms,
        acknowledgement: None,
    };
    books.put(own, &stray);
    change_head(books, |head| {
        head.count = add(head.count, 1, "number of stray blocks")?;
        head.unacknowledged = add(head.unacknowledged, 1, "number of stray blocks")?;
        Ok(())
    })?;
    Ok(Outcome::Done)
}

/// Returns whether the block is recorded and not orphaned. An orphaned block that pays anyway
/// counts as stray, like an unknown one.
fn is_in_the_books(books: &Draft<'_>, hash: &[u8]) -> Result<bool, Stop> {
    let Some(reference) = books.get(&key::block_number(hash))? else {
        return Ok(false);
    };
    let block = books.get(&key::block(reference.number))?;
    let block = block.ok_or_else(|| damaged("block"))?;
    Ok(!matches!(block.end, Some(End::Orphaned(_))))
}

fn make_room(books: &mut Draft<'_>) -> Result<(), Stop> {
    let head = books.get_or_default(&key::stray_blocks_head())?;
    if head.count < STRAY_BLOCKS_MAX {
        return Ok(());
    }
    let mut oldest: Option<row::StrayBlock> = None;
    each(books.state(), key::stray_blocks(), Direction::Ascending, |_, stray| {
        let is_older =
            oldest.as_ref().is_none_or(|oldest| stray.reported_index < oldest.reported_index);
        if stray.acknowledgement.is_some() && is_older {
            oldest = Some(stray);
        }
        Ok(ControlFlow::Continue(()))
    })?;
    match oldest {
        Some(stray) => remove(books, &stray),
        None => Err(Rejection::StrayBlocksFull { places: STRAY_BLOCKS_MAX }.into()),
    }
}

pub(crate) fn acknowledge(
    books: &mut Draft<'_>,
    command: &AcknowledgeBlock,
) -> Result<Outcome, Stop> {
    check_hash("hash", &command.hash)?;
    check_reason(&command.reason)?;
    let own = key::stray_block(&command.hash);
    let Some(mut stray) = books.get(&own)? else {
        return Err(Rejection::UnknownStrayBlock(hex(&command.hash)).into());
    };
    if stray.acknowledgement.is_some() {
        return Ok(Outcome::Done);
    }
    stray.acknowledgement = Some(row::Acknowledgement {
        author: books.author.to_owned(),
        reason: command.reason.clone(),
        acknowledged_at_ms: books.time_ms,
    });
    books.put(own, &stray);
    change_head(books, |head| {
        head.unacknowledged = take(head.unacknowledged, 1, "number of stray blocks")?;
        Ok(())
    })?;
    let acknowledged =
        row::StrayAcknowledged { hash: stray.hash, amount_atomic: stray.amount_atomic };
    let change = row::audit::Change::StrayAcknowledged(acknowledged);
    audit(books, &command.reason, change)?;
    Ok(Outcome::Done)
}

/// Removes the stray report, if any, of a block that has now been recorded.
pub(crate) fn forget(books: &mut Draft<'_>, hash: &[u8]) -> Result<(), Stop> {
    match books.get(&key::stray_block(hash))? {
        Some(stray) => remove(books, &stray),
        None => Ok(()),
    }
}

fn remove(books: &mut Draft<'_>, stray: &row::StrayBlock) -> Result<(), Stop> {
    books.delete(key::stray_block(&stray.hash));
    let is_open = stray.acknowledgement.is_none();
    change_head(books, |head| {
        head.count = take(head.count, 1, "number of stray blocks")?;
        let open = u64::from(is_open);
        head.unacknowledged = take(head.unacknowledged, open, "number of stray blocks")?;
        Ok(())
    })
}

fn change_head(
    books: &mut Draft<'_>,
    change: impl FnOnce(&mut row::StrayBlocks) -> Result<(), Stop>,
) -> Result<(), Stop> {
    books.change(key::stray_blocks_head(), change)
}
