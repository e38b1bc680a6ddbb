//! Tracks funds that a single operator has moved while two approvals are required (guarantee P13).
//!
//! Funds that a panel command credits to a balance are marked, and stay marked until paid. The same
//! applies to the fee accounts and the bonus pool, whose daily credits inherit the mark. The
//! reserve needs no mark, because it pays only for work and never more than the work is worth.
//!
//! Payouts and sales spend marked funds first, except those that still [wait](super::waiting).

use raftpool_proto::command::{Account, Settings};
use raftpool_proto::ledger::{EntryKind, Miner, MovedFunds};

use super::waiting::Place;
use crate::accounting::accounts::SOURCES;
use crate::accounting::draft::Draft;
use crate::storage::arithmetic::share_of;
use crate::storage::error::CommandError;
use crate::storage::key;

/// Returns whether payments above the approval limit need two operators.
pub(crate) fn requires_two_approvals(settings: &Settings) -> bool {
    settings.payout_two_approvals && settings.payout_approval_above_atomic.is_some()
}

pub(crate) fn mark(miner: &mut Miner, amount_atomic: u64) {
    miner.moved_atomic = miner.moved_atomic.saturating_add(amount_atomic);
}

/// Returns the marked part of a payment. The marks of waiting funds stay with them, or earnings would
/// need approval in their place.
pub(crate) fn payable_part(miner: &Miner, amount_atomic: u64) -> u64 {
    amount_atomic.min(miner.moved_atomic.saturating_sub(miner.waiting_atomic))
}

/// Takes the part of a debit that the marks of the balance do not cover from those of the open
/// payments. The latter stay until a payment is refunded, so that its approvers still see them.
pub(crate) fn debit_reserved(miner: &mut Miner, amount_atomic: u64) {
    let rest_atomic = amount_atomic.saturating_sub(miner.moved_atomic);
    miner.moved_debited_atomic =
        miner.moved_debited_atomic.saturating_add(rest_atomic).min(miner.moved_reserved_atomic);
}

/// Updates the marks of a miner whose accounts a transfer has just changed.
///
/// Repaying a debt keeps the mark, which then applies to the earnings that would have repaid it.
pub(crate) fn track_miner(
    miner: &mut Miner,
    (from, to): (Account, Account),
    amount_atomic: u64,
    entry: EntryKind,
    is_marking: bool,
) {
    use Account::{Debt, InFlight, Mature, Selling};
    match (from, to) {
        (Mature, InFlight | Selling) => {
            let part_atomic = payable_part(miner, amount_atomic);
            miner.moved_atomic -= part_atomic;
            miner.moved_reserved_atomic = miner.moved_reserved_atomic.saturating_add(part_atomic);
        }
        (from, Mature) if is_marking && from != Debt => mark(miner, amount_atomic),
        // The unused network fee of a confirmed payout has been approved or counted with it.
        (InFlight | Selling, Mature) if entry != EntryKind::PayoutConfirmed => {
            let part_atomic = amount_atomic.min(miner.moved_reserved_atomic);
            miner.moved_reserved_atomic -= part_atomic;
            let debited_atomic = part_atomic.min(miner.moved_debited_atomic);
            miner.moved_debited_atomic -= debited_atomic;
            mark(miner, part_atomic - debited_atomic);
        }
        _ => {}
    }
    // With several open payments, those that end last are assumed to hold the marked funds.
    let open_atomic = miner.in_flight_atomic.saturating_add(miner.selling_atomic);
    miner.moved_reserved_atomic = miner.moved_reserved_atomic.min(open_atomic);
    miner.moved_debited_atomic = miner.moved_debited_atomic.min(miner.moved_reserved_atomic);
}

/// Updates the marks of the pool's accounts for a transfer that an operator has caused.
pub(crate) fn track_pool(
    draft: &mut Draft<'_>,
    (from, to): (Account, Account),
    amount_atomic: u64,
) -> Result<(), CommandError> {
    change(draft, |funds| {
        if let Some(marked_atomic) = marked_in(funds, from) {
            *marked_atomic = marked_atomic.saturating_sub(amount_atomic);
        }
        if let Some(marked_atomic) = marked_in(funds, to) {
            *marked_atomic = marked_atomic.saturating_add(amount_atomic);
        }
    })
}

/// Removes the marked part of a credit from a fee account or the bonus pool, and returns it.
///
/// `undistributed_atomic` includes this credit. The part is rounded up, so that no mark is left
/// over.
pub(crate) fn take_share(
    draft: &mut Draft<'_>,
    from: Account,
    credit_atomic: u64,
    undistributed_atomic: u64,
) -> Result<u64, CommandError> {
    change(draft, |funds| {
        let waiting_atomic = Place::of_pool(from).map_or(0, |it| it.sum_atomic(&funds.waiting));
        let Some(marked_atomic) = marked_in(funds, from) else {
            return 0;
        };
        let distributed_atomic = marked_atomic.saturating_sub(waiting_atomic);
        let unmarked = undistributed_atomic.saturating_sub(distributed_atomic).into();
        let unmarked_atomic = share_of(credit_atomic, unmarked, undistributed_atomic.into());
        let part_atomic = credit_atomic.saturating_sub(unmarked_atomic);
        *marked_atomic = marked_atomic.saturating_sub(part_atomic);
        part_atomic
    })
}

fn marked_in(funds: &mut MovedFunds, account: Account) -> Option<&mut u64> {
    match account {
        Account::Bonus => Some(&mut funds.bonus_atomic),
        _ if SOURCES.contains(&account) => Some(&mut funds.fees_atomic),
        _ => None,
    }
}

/// Writes the record only if it changed, so that a ledger without marks has no record.
pub(crate) fn change<T>(
    draft: &mut Draft<'_>,
    edit: impl FnOnce(&mut MovedFunds) -> T,
) -> Result<T, CommandError> {
    let before = draft.get_or_default(&key::moved_funds())?;
    let mut funds = before.clone();
    let result = edit(&mut funds);
    if funds != before {
        draft.put(key::moved_funds(), &funds);
    }
    Ok(result)
}
