//! Reverses the end of a payout whose transaction the chain has dropped (guarantee P3).
//!
//! The payout is reopened with the same payees, amounts, slot and variants. Returning its amounts to
//! the balances would let a payout in another slot pay them while the old transaction can still
//! execute. Several payouts with nonces may therefore be open, and complete in order. One that
//! must be signed again is first reduced by the rewards that were reversed (`payouts/replan.rs`).
//!
//! A transaction that the pool only recorded, such as a theft, must not be sent again. Its record is
//! cancelled, so it is an unknown transaction if it returns.

use std::ops::ControlFlow;

use raftpool_proto::command::{Account, Difference};
use raftpool_proto::ledger as row;
use row::EntryKind;
use row::payout::End;

use crate::accounting::check::invalid;
use crate::accounting::draft::Draft;
use crate::accounting::journal::Subject;
use crate::accounting::journal::net::{NetChange, entries_in, gain};
use crate::accounting::losses::refund_pool;
use crate::payments::funds::debit;
use crate::payments::payouts::confirm::payee_fees;
use crate::payments::payouts::end::{confirmation, has_used_nonce};
use crate::payments::payouts::fee_budget;
use crate::payments::payouts::inputs::share_slot;
use crate::payments::payouts::open::{
    all_open, find, open_ids, refund_payout, refund_unexecutable, set_open_ids, split_fee, sums,
};
use crate::payments::payouts::sign::find_variant;
use crate::storage::arithmetic::{add, subtract};
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::record::{damaged, each};
use crate::storage::state::Direction;
use crate::storage::version::Rule;

pub(crate) fn reverse(
    draft: &mut Draft<'_>,
    lost: &Difference,
    reason: &str,
) -> Result<(), CommandError> {
    let id = lost.number;
    let mut payout = find(draft, id)?;
    if id < draft.view().first_reversible_payout()? {
        return Err(invalid("number", "is archived, or belongs to a former wallet").into());
    }
    let position = match &mut payout.end {
        Some(End::Confirmed(end)) if end.tx_hash == lost.hash => {
            let position = if payout.inputs.is_empty() { payout.nonce } else { end.topoheight };
            reverse_confirmation(draft, payout, &lost.hash, reason)?;
            position
        }
        Some(End::Abandoned(end)) if lost.hash.is_empty() && payout.inputs.is_empty() => {
            end.keeps_nonce = true;
            draft.put(key::payout(id), &payout);
            payout.nonce
        }
        None | Some(End::Confirmed(_) | End::Released(_) | End::Abandoned(_)) => {
            return Err(invalid("hash", format!("has not confirmed payout {id}")).into());
        }
    };
    let nonce_floor = lowest_free_nonce(draft)?;
    draft.change(key::payout_head(), |head| {
        head.nonce_floor = nonce_floor;
        // What an operator accepted on the old branch says nothing about the new one.
        head.unexplained_nonce = head.unexplained_nonce.min(position);
        Ok(())
    })
}

fn reverse_confirmation(
    draft: &mut Draft<'_>,
    mut payout: row::Payout,
    tx_hash: &[u8],
    reason: &str,
) -> Result<(), CommandError> {
    let variant = find_variant(draft, &payout, tx_hash)?.ok_or_else(|| damaged("variant"))?;
    draft.begin_entry(EntryKind::PayoutReversed, Subject::Payout(payout.id), reason);
    return_to_flight(draft, &mut payout, variant.fee_atomic)?;
    let mut recorded = NetChange::default();
    for (index, kind) in entries_in(draft.state(), key::journals_of_payout(payout.id))? {
        if kind == EntryKind::PayoutReconciled {
            recorded.add(draft.state(), index, kind)?;
        }
    }
    let was_owed = payout.is_recovered || recorded.earnings.values().all(|excess| *excess == 0);
    if payout.payees.is_empty() || !was_owed {
        return cancel(draft, payout, tx_hash, &recorded, reason);
    }
    payout.is_reopened = true;
    if draft.has_rule(Rule::ReplannedPayouts)? && is_superseded(draft, &payout)? {
        return refund_unexecutable(draft, payout, "another payout was executed in its slot");
    }
    give_up_shared_inputs(draft, &mut payout)?;
    payout.end = None;
    draft.put(key::payout(payout.id), &payout);
    Ok(())
}

/// When a branch returns, the leader may confirm a payout that was replaced before an operator has
/// reversed its replacement.
fn is_superseded(draft: &Draft<'_>, payout: &row::Payout) -> Result<bool, CommandError> {
    let range = key::payouts_between(draft.view().first_reversible_payout()?, u64::MAX);
    let mut is_found = false;
    each(draft.state(), range, Direction::Descending, |_, other| {
        is_found =
            other.id != payout.id && confirmation(&other).is_some() && share_slot(&other, payout);
        Ok(if is_found { ControlFlow::Break(()) } else { ControlFlow::Continue(()) })
    })?;
    Ok(is_found)
}

/// Restores the accounts and totals of the reservation.
fn return_to_flight(
    draft: &mut Draft<'_>,
    payout: &mut row::Payout,
    fee_atomic: u64,
) -> Result<(), CommandError> {
    for (payee, payee_fee) in payout.payees.iter().zip(payee_fees(payout, fee_atomic)?) {
        let refund = payee.debit_atomic - payee.transfer_atomic - payee_fee;
        let mut open = draft.open_miner(&payee.address)?;
        draft.lend_up_to(&mut open, refund)?;
        for (from, amount) in [
            (Account::Paid, payee.transfer_atomic),
            (Account::Mature, refund),
            (Account::NetworkFees, payee_fee),
        ] {
            draft.transfer_for(&mut open, from, Account::InFlight, amount)?;
        }
        draft.close_miner(open)?;
    }
    let (pool_part, _) = split_fee(payout, fee_atomic);
    draft.transfer(Account::NetworkFeesPool, Account::FeesPplns, pool_part)?;
    // The stored variants may need the whole budget, even if the pool has spent the unused part.
    let budget_atomic = payout.pool_fee_budget_atomic;
    let spent_atomic = budget_atomic.saturating_sub(fee_budget::available_atomic(draft)?);
    draft.transfer(Account::Reconciled, Account::FeesPplns, spent_atomic)?;
    payout.pool_fee_budget_from = fee_budget::set_aside(draft, budget_atomic)?;
    draft.change(key::payout_head(), |head| {
        let mut ids = open_ids(head);
        ids.push(payout.id);
        ids.sort_unstable();
        set_open_ids(head, ids);
        head.open_debit_atomic = add(head.open_debit_atomic, sums(payout).debits, "open debits")?;
        head.open_fee_budget_atomic =
            add(head.open_fee_budget_atomic, budget_atomic, "fee budgets")?;
        Ok(())
    })?;
    draft.change(key::totals(), |totals| {
        totals.payouts = subtract(totals.payouts, 1, "number of payouts")?;
        Ok(())
    })
}

/// Cancels the record of a foreign transaction, and refunds what it cost the pool.
fn cancel(
    draft: &mut Draft<'_>,
    mut payout: row::Payout,
    tx_hash: &[u8],
    recorded: &NetChange,
    reason: &str,
) -> Result<(), CommandError> {
    let id = payout.id;
    draft.delete(key::variant(id, 0));
    draft.delete(key::variant_owner(tx_hash));
    payout.variants = 0;
    let end = End::Released(row::Released {
        reason: "the chain dropped the recorded transaction".to_owned(),
        released_at_ms: draft.time_ms,
    });
    refund_payout(draft, payout, end, reason)?;
    draft.begin_entry(EntryKind::PayoutReversed, Subject::Payout(id), reason);
    for (number, excess) in &recorded.earnings {
        let open = draft.open_miner_by_number(*number)?;
        let excess_atomic = gain(*excess).min(open.miner.earned_atomic);
        debit(draft, open, Account::Reserve, excess_atomic)?;
    }
    refund_pool(draft, Account::Losses, recorded.received_atomic(Account::Losses))
}

/// Keeps invariant L6. A later payout may have reserved an input that this one left unspent.
fn give_up_shared_inputs(draft: &Draft<'_>, payout: &mut row::Payout) -> Result<(), CommandError> {
    for other in all_open(draft)?.iter().filter(|other| other.id != payout.id) {
        if payout.inputs.first().is_some_and(|anchor| other.inputs.contains(anchor)) {
            let problem = format!(
                "shares its first input with payout {}: let that finish, or cancel or abandon it",
                other.id
            );
            return Err(invalid("number", problem).into());
        }
        payout.inputs.retain(|input| !other.inputs.contains(input));
    }
    Ok(())
}

/// Reads all of the wallet's payouts, because their IDs need not be in the order of their nonces.
fn lowest_free_nonce(draft: &Draft<'_>) -> Result<u64, CommandError> {
    let range = key::payouts_between(draft.view().wallet_history()?.first_payout_id, u64::MAX);
    let mut floor = 0;
    each(draft.state(), range, Direction::Ascending, |_, payout| {
        if has_used_nonce(&payout) {
            floor = payout.nonce.saturating_add(1).max(floor);
        }
        Ok(ControlFlow::Continue(()))
    })?;
    Ok(floor)
}
