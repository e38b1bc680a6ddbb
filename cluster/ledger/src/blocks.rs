//! Records found blocks, together with the miners' weights at that moment.

mod effort;
mod given_up;
mod lateness;
pub(crate) mod parts;
pub mod settlement;
pub(crate) mod verify;
pub(crate) mod view;
pub mod weights;

pub use effort::RecentEffort;
pub(crate) use given_up::{orphan, reopen};
pub use lateness::{Fate, LATENESS_BLOCKS_MAX, LATENESS_CLASSES, Lateness, lateness_class};
pub(crate) use settlement::{distribute, settle};

use raftpool_proto::ledger as row;
use row::EntryKind;

use crate::arithmetic::add;
use crate::blocks::weights::BLOCKS_KEPT;
use crate::check::{check_hash, invalid};
use crate::command::{Account, RecordBlock, Scheme, Settings};
use crate::draft::Draft;
use crate::journal::Subject;
use crate::notices::events;
use crate::record::wide_bytes;
use crate::settings::fee_bps;
use crate::shares::schemes::{Booked, Desk};
use crate::shares::{self, score};
use crate::stop::Stop;
use crate::{Outcome, key, strays};

/// Records a found block and the share that found it.
///
/// A block is too valuable to be subject to the rules for new work, so it is recorded even if its
/// scheme is no longer offered.
pub(crate) fn record(
    books: &mut Draft<'_>,
    settings: &Settings,
    command: &RecordBlock,
) -> Result<Outcome, Stop> {
    check_hash("hash", &command.hash)?;
    if books.get(&key::block_number(&command.hash))?.is_some() {
        return Ok(Outcome::Done);
    }
    let Some(share) = &command.share else {
        return Err(invalid("share", "is missing").into());
    };
    let mut desk = Desk::new(settings);
    let work = score::check(books, share)?;
    let booked = desk.admit_finder(books, work)?;
    desk.close(books);
    shares::book(books, settings, &[booked])?;

    let (number, effort_score) = books.change(key::totals(), |totals| {
        totals.blocks = add(totals.blocks, 1, "number of blocks")?;
        Ok((totals.blocks, std::mem::take(&mut totals.round_score)))
    })?;
    let weights_total = match booked.scheme {
        Scheme::Solo | Scheme::Pps | Scheme::Fpps => 0,
        Scheme::Unspecified | Scheme::Pplns => weights::freeze(books, number, booked.work.miner)?,
    };
    let block = row::Block {
        number,
        effort_score,
        weights_total: wide_bytes(weights_total),
        found_at_ms: books.time_ms,
        fee_bps: fee_bps(settings, booked.scheme),
        donation_bps: settings.donation_bps,
        ..new_row(command, booked)
    };
    store_maturing(books, &block)?;
    events::block_found(books, &block)?;
    Ok(Outcome::Done)
}

/// Stores a block that awaits settlement.
pub(crate) fn store_maturing(books: &mut Draft<'_>, block: &row::Block) -> Result<(), Stop> {
    let number = block.number;
    let reference = row::Reference { number };
    books.put(key::block(number), block);
    books.put(key::block_number(&block.hash), &reference);
    books.put(key::block_maturing(number), &reference);
    expect(books, block)?;
    forget_old_weights(books, number)?;
    strays::forget(books, &block.hash)
}

fn new_row(command: &RecordBlock, booked: Booked<'_>) -> row::Block {
    let Booked { work, scheme, .. } = booked;
    row::Block {
        hash: command.hash.clone(),
        height: command.height,
        miner: work.miner.to_owned(),
        worker: work.worker.to_owned(),
        scheme: scheme.into(),
        network_difficulty: wide_bytes(work.network_difficulty),
        heights_late: command.heights_late,
        node_id: command.node_id,
        expected_atomic: work.expected_reward_atomic,
        ..row::Block::default()
    }
}

/// Records the block's expected reward, which stays immature until the block is final.
fn expect(books: &mut Draft<'_>, block: &row::Block) -> Result<(), Stop> {
    books.begin_entry(EntryKind::BlockFound, Subject::Block(block.number), "");
    books.transfer(Account::Expected, Account::Immature, block.expected_atomic)
}

/// Expires the weights of the block that now has enough newer blocks. If that block is not final
/// yet, its weights expire when it becomes final.
fn forget_old_weights(books: &mut Draft<'_>, newest: u64) -> Result<(), Stop> {
    let Some(old) = newest.checked_sub(BLOCKS_KEPT) else {
        return Ok(());
    };
    match books.get(&key::block(old))? {
        Some(block) if is_done(&block) => weights::expire(books, &block),
        _ => Ok(()),
    }
}

/// Returns whether the block is orphaned, or settled and fully distributed.
pub(crate) fn is_done(block: &row::Block) -> bool {
    match &block.end {
        None => false,
        Some(row::block::End::Settled(settled)) => settled.next_miner == 0,
        Some(row::block::End::Orphaned(_)) => true,
    }
}
