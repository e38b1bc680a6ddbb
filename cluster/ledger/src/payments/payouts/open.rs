//! Shared helpers for open payouts.

use raftpool_proto::command::Account;
use raftpool_proto::ledger as row;
use row::EntryKind;
use row::payout::End;

use crate::accounting::draft::Draft;
use crate::accounting::journal::Subject;
use crate::accounting::recovery;
use crate::payments::payouts::end::{is_cancelled, may_execute_late};
use crate::payments::payouts::{daily_limit, fee_budget, inputs};
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Rejection;

/// Ends a payout and refunds the payees' balances and the pool's fee budget.
pub(crate) fn refund_payout(
    draft: &mut Draft<'_>,
    mut payout: row::Payout,
    end: End,
    reason: &str,
) -> Result<(), CommandError> {
    let debits = sums(&payout).debits;
    let kind = match end {
        End::Released(_) => EntryKind::PayoutReleased,
        // No caller passes a confirmation.
        End::Abandoned(_) | End::Confirmed(_) => EntryKind::PayoutAbandoned,
    };
    draft.begin_entry(kind, Subject::Payout(payout.id), reason);
    let is_offset = recovery::may_be_prepaid(draft, &payout)?;
    for payee in &payout.payees {
        let mut open = draft.open_miner(&payee.address)?;
        let debit = payee.debit_atomic;
        draft.transfer_for(&mut open, Account::InFlight, Account::Mature, debit)?;
        if is_offset {
            recovery::offset(draft, &mut open, debit)?;
        }
        draft.close_miner(open)?;
    }
    fee_budget::close(draft, &payout, 0)?;
    payout.end = Some(end);
    if !payout.inputs.is_empty() && may_execute_late(&payout) {
        inputs::track_abandoned(draft, payout.id)?;
    }
    store_ended(draft, &payout)?;
    if !is_cancelled(&payout) {
        return Ok(());
    }
    draft.change(key::payout_head(), |head| {
        daily_limit::refund(head, &payout, debits);
        Ok(())
    })
}

/// Ends an open payout that cannot execute, because it is unsigned or another transaction has used
/// its nonce.
pub(crate) fn refund_unexecutable(
    draft: &mut Draft<'_>,
    payout: row::Payout,
    reason: &str,
) -> Result<(), CommandError> {
    let end = match payout.variants {
        0 => End::Released(row::Released {
            reason: reason.to_owned(),
            released_at_ms: draft.time_ms,
        }),
        _ => {
            let number = payout.id;
            draft.put(key::abandoned(number), &row::Reference { number });
            End::Abandoned(row::Abandoned {
                author: draft.author.to_owned(),
                reason: reason.to_owned(),
                abandoned_at_ms: draft.time_ms,
                keeps_nonce: true,
                executed_tx_hash: Vec::new(),
            })
        }
    };
    refund_payout(draft, payout, end, reason)
}

/// Rejects a command proposed by a deposed leader.
pub(crate) fn check_term(draft: &Draft<'_>, proposed: u64) -> Result<(), Rejection> {
    let written = draft.entry.term;
    if proposed == written { Ok(()) } else { Err(Rejection::Fenced { proposed, written }) }
}

pub(crate) fn find(draft: &Draft<'_>, id: u64) -> Result<row::Payout, CommandError> {
    draft.get(&key::payout(id))?.ok_or_else(|| Rejection::PayoutNotOpen(id).into())
}

/// Returns the IDs of the open payouts, oldest first.
pub(crate) fn open_ids(head: &row::PayoutHead) -> Vec<u64> {
    let oldest = (head.open_id > 0).then_some(head.open_id);
    oldest.into_iter().chain(head.later_open_ids.clone()).collect()
}

pub(crate) fn set_open_ids(head: &mut row::PayoutHead, ids: Vec<u64>) {
    let mut ids = ids.into_iter();
    head.open_id = ids.next().unwrap_or(0);
    head.later_open_ids = ids.collect();
}

/// Returns the open payouts, oldest first.
pub(crate) fn all_open(draft: &Draft<'_>) -> Result<Vec<row::Payout>, CommandError> {
    let head = draft.get_or_default(&key::payout_head())?;
    open_ids(&head).into_iter().map(|id| find(draft, id)).collect()
}

/// Returns a payout, or rejects the command if the payout is not open.
pub(super) fn find_open(draft: &Draft<'_>, id: u64) -> Result<row::Payout, CommandError> {
    let head = draft.get_or_default(&key::payout_head())?;
    if !open_ids(&head).contains(&id) {
        return Err(Rejection::PayoutNotOpen(id).into());
    }
    find(draft, id)
}

/// Stores a payout that has ended.
pub(super) fn store_ended(draft: &mut Draft<'_>, payout: &row::Payout) -> Result<(), CommandError> {
    draft.put(key::payout(payout.id), payout);
    draft.change(key::payout_head(), |head| {
        let mut ids = open_ids(head);
        ids.retain(|id| *id != payout.id);
        set_open_ids(head, ids);
        // L5 compares both totals with the accounts after the command.
        head.open_debit_atomic = head.open_debit_atomic.saturating_sub(sums(payout).debits);
        let budget_atomic = payout.pool_fee_budget_atomic;
        head.open_fee_budget_atomic = head.open_fee_budget_atomic.saturating_sub(budget_atomic);
        Ok(())
    })
}

/// The totals of a payout. The reservation has checked that they do not overflow.
pub(crate) struct Sums {
    pub(crate) debits: u64,
    /// Maximum network fee paid by the payees.
    pub(super) payees_fee_budget: u64,
    /// Maximum network fee paid by the payees and the pool together.
    pub(super) fee_budget: u64,
}

pub(crate) fn sums(payout: &row::Payout) -> Sums {
    let payees = &payout.payees;
    let debits: u64 = payees.iter().map(|payee| payee.debit_atomic).sum();
    let transfers: u64 = payees.iter().map(|payee| payee.transfer_atomic).sum();
    let payees_fee_budget = debits - transfers;
    Sums {
        debits,
        payees_fee_budget,
        fee_budget: payees_fee_budget.saturating_add(payout.pool_fee_budget_atomic),
    }
}

/// Splits a fee into the pool's part and the payees' part. The pool's budget is used first.
pub(crate) fn split_fee(payout: &row::Payout, fee_atomic: u64) -> (u64, u64) {
    let pool_part = fee_atomic.min(payout.pool_fee_budget_atomic);
    (pool_part, fee_atomic - pool_part)
}
