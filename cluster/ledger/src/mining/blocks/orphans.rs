//! Orphans and reopens blocks.
//!
//! The order of a DAG can change long after a block was found. A block that no daemon reports well
//! past the stable height is orphaned. If the chain orders it anyway, its miners have earned the
//! reward as usual. The weights are therefore kept, and the block is tracked again and settled by
//! the normal rules.

use raftpool_proto::command::{Account, OrphanBlock, ReopenBlock};
use raftpool_proto::ledger as row;
use row::EntryKind;
use row::block::End;

use crate::accounting::audits::audit;
use crate::accounting::check::check_reason;
use crate::accounting::draft::Draft;
use crate::accounting::journal::Subject;
use crate::mining::blocks::settlement::{close, find_block, open_block};
use crate::mining::blocks::weights::{self, BLOCKS_KEPT};
use crate::mining::shares::schemes::is_paid_per_share;
use crate::mining::{luck, reserve, strays};
use crate::storage::arithmetic::subtract;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::state::StateError;

/// Orphans a block that is not part of the stable chain.
pub(crate) fn orphan(
    draft: &mut Draft<'_>,
    command: &OrphanBlock,
) -> Result<Outcome, CommandError> {
    let mut block = open_block(draft, &command.hash)?;
    if command.is_manual {
        check_reason(&command.reason)?;
        let change = row::audit::Change::BlockDiscarded(command.hash.clone());
        audit(draft, &command.reason, change)?;
    }
    let subject = Subject::Block(block.number);
    draft.begin_entry(EntryKind::BlockOrphaned, subject, &command.reason);
    draft.transfer(Account::Immature, Account::Expected, block.expected_atomic)?;
    block.end = Some(End::Orphaned(row::Orphaned {
        reason: command.reason.clone(),
        orphaned_at_ms: draft.time_ms,
        keeps_weights: command.keeps_weights,
    }));
    if !command.keeps_weights {
        weights::delete(draft, block.number)?;
    }
    if is_paid_per_share(block.scheme()) {
        reserve::record_income(draft, &block, 0)?;
    }
    luck::count_orphaned(draft, &block)?;
    close(draft, &block, |totals| &mut totals.blocks_orphaned)?;
    Ok(Outcome::Done)
}

/// Returns an orphaned block to the maturing state.
pub(crate) fn reopen(
    draft: &mut Draft<'_>,
    command: &ReopenBlock,
) -> Result<Outcome, CommandError> {
    check_reason(&command.reason)?;
    let mut block = find_block(draft, &command.hash)?;
    let Some(End::Orphaned(orphaned)) = block.end.take() else {
        return Err(Rejection::BlockNotOrphaned(hex::encode(&command.hash)).into());
    };
    let totals = draft.get_or_default(&key::totals())?;
    if !has_weights(&block, orphaned.keeps_weights, totals.blocks)? {
        return Err(Rejection::BlockWeightsGone(hex::encode(&command.hash)).into());
    }
    let subject = Subject::Block(block.number);
    draft.begin_entry(EntryKind::BlockReopened, subject, &command.reason);
    draft.transfer(Account::Expected, Account::Immature, block.expected_atomic)?;
    block.is_reopened = true;
    luck::count_reopened(draft, &block)?;
    let reference = row::Reference { number: block.number };
    draft.put(key::block(block.number), &block);
    draft.put(key::block_maturing(block.number), &reference);
    draft.change(key::totals(), |totals| {
        totals.blocks_orphaned = subtract(totals.blocks_orphaned, 1, "number of final blocks")?;
        Ok(())
    })?;
    strays::remove_by_hash(draft, &command.hash)?;
    Ok(Outcome::Done)
}

/// Returns whether the weights needed to settle the block are still available.
fn has_weights(block: &row::Block, are_kept: bool, newest: u64) -> Result<bool, StateError> {
    let is_old = block.number.saturating_add(BLOCKS_KEPT) <= newest;
    Ok(weights::total(block)? == 0 || (are_kept && !is_old))
}
