//! Reverses the settlement of a block that the chain has dropped (guarantee P4).
//!
//! Everyone returns what the journal shows that the block gave them; a miner who has been paid it
//! owes it. The block becomes an orphan that keeps its weights, so it is settled again if its
//! branch returns.

use raftpool_proto::command::Account;
use raftpool_proto::ledger as row;
use row::EntryKind;
use row::block::End;

use crate::accounting::check::invalid;
use crate::accounting::draft::Draft;
use crate::accounting::journal::Subject;
use crate::accounting::journal::net::{NetChange, entries_in, gain};
use crate::accounting::recovery;
use crate::mining::blocks::settlement::{close, find_block};
use crate::mining::{luck, reserve};
use crate::payments::funds::debit;
use crate::storage::arithmetic::subtract;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Rejection;

/// The pool's accounts that return their part. The part that was set aside for incentives is
/// already promised to miners, so the pool bears it.
const POOL_ACCOUNTS: [Account; 5] = [
    Account::FeesPplns,
    Account::FeesSolo,
    Account::Reserve,
    Account::Donations,
    Account::Rounding,
];

pub(crate) fn reverse(
    draft: &mut Draft<'_>,
    hash: &[u8],
    reason: &str,
) -> Result<(), CommandError> {
    let mut block = find_block(draft, hash)?;
    let settled = match block.end.take() {
        Some(End::Settled(settled)) if settled.next_miner == 0 => settled,
        _ => return Err(Rejection::BlockNotSettled(hex::encode(hash)).into()),
    };
    if block.number < draft.view().first_reversible_block()? {
        return Err(invalid("hash", "belongs to an archived block").into());
    }
    draft.begin_entry(EntryKind::BlockReversed, Subject::Block(block.number), reason);
    take_back(draft, &block, settled.amount_atomic)?;
    if settled.reserve_atomic > 0 {
        reserve::reverse_income(draft, &block, settled.amount_atomic)?;
    }
    luck::count_orphaned(draft, &block)?;
    block.reversed_index = draft.entry.index;
    block.awaits_archive = false;
    block.end = Some(End::Orphaned(row::Orphaned {
        reason: "dropped by the chain after it was settled".to_owned(),
        orphaned_at_ms: draft.time_ms,
        keeps_weights: true,
    }));
    draft.change(key::totals(), |totals| {
        totals.blocks_settled = subtract(totals.blocks_settled, 1, "number of final blocks")?;
        Ok(())
    })?;
    close(draft, &block, |totals| &mut totals.blocks_orphaned)
}

fn take_back(
    draft: &mut Draft<'_>,
    block: &row::Block,
    amount_atomic: u64,
) -> Result<(), CommandError> {
    let mut credits = NetChange::default();
    let mut offsets = NetChange::default();
    for (index, kind) in entries_in(draft.state(), key::journals_of_block(block.number))? {
        let is_credit = matches!(kind, EntryKind::BlockSettled | EntryKind::BlockDistributed);
        if is_credit && index > block.reversed_index {
            credits.add(draft.state(), index, kind)?;
            credits.add(draft.state(), index, EntryKind::CreditOffset)?;
            offsets.add(draft.state(), index, EntryKind::CreditOffset)?;
        }
    }
    let mut left_atomic = amount_atomic;
    for (number, credit) in &credits.earnings {
        let mut open = draft.open_miner_by_number(*number)?;
        // The same amount must be offset again if the block returns.
        let offset_atomic = offsets.earnings.get(number).map_or(0, |it| it.unsigned_abs());
        recovery::undo_offset(draft, &mut open, offset_atomic)?;
        // An operator may already have taken these earnings back.
        let part_atomic = gain(*credit).min(open.miner.earned_atomic);
        left_atomic = subtract(left_atomic, part_atomic, "reversed block reward")?;
        debit(draft, open, Account::Income, part_atomic)?;
    }
    for account in POOL_ACCOUNTS {
        let part_atomic =
            credits.received_atomic(account).min(draft.account(account)?).min(left_atomic);
        left_atomic -= part_atomic;
        draft.transfer(account, Account::Income, part_atomic)?;
    }
    draft.transfer(Account::Reconciled, Account::Income, left_atomic)
}
