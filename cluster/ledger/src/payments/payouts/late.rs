//! Records a transaction of an abandoned payout that executed after all (guarantee P3).
//!
//! The payees were refunded when the payout was abandoned, so they are charged now. A payee who has
//! since been paid that balance again owes the difference.

use raftpool_proto::command::Account;
use raftpool_proto::ledger as row;
use row::EntryKind;

use crate::accounting::draft::Draft;
use crate::accounting::journal::Subject;
use crate::payments::payouts::confirm::payee_fees;
use crate::payments::payouts::fee_budget;
use crate::payments::payouts::inputs::share_slot;
use crate::payments::payouts::open::{all_open, refund_unexecutable, split_fee};
use crate::storage::error::CommandError;
use crate::storage::key;

/// Charges an abandoned payout to its payees and the pool, as its confirmation would have.
pub(super) fn charge(
    draft: &mut Draft<'_>,
    payout: &mut row::Payout,
    fee_atomic: u64,
) -> Result<(), CommandError> {
    withdraw_successor(draft, payout)?;
    let reason = "executed after it was abandoned";
    draft.begin_entry(EntryKind::PayoutConfirmed, Subject::Payout(payout.id), reason);
    for (payee, fee_atomic) in payout.payees.iter().zip(payee_fees(payout, fee_atomic)?) {
        let mut open = draft.open_miner(&payee.address)?;
        draft.lend_up_to(&mut open, payee.transfer_atomic + fee_atomic)?;
        for (to, amount_atomic) in
            [(Account::Paid, payee.transfer_atomic), (Account::NetworkFees, fee_atomic)]
        {
            draft.transfer_for(&mut open, Account::Mature, to, amount_atomic)?;
        }
        draft.close_miner(open)?;
    }
    let (pool_part, _) = split_fee(payout, fee_atomic);
    // The pool may have spent the fees that were refunded to it.
    let covered = pool_part.min(fee_budget::available_atomic(draft)?);
    payout.pool_fee_budget_from = fee_budget::set_aside(draft, covered)?;
    fee_budget::close(draft, payout, covered)?;
    draft.transfer(Account::Reconciled, Account::NetworkFeesPool, pool_part - covered)?;
    draft.delete(key::abandoned(payout.id));
    Ok(())
}

/// Ends the open payout, which may hold the same balances, unless it can still execute.
fn withdraw_successor(draft: &mut Draft<'_>, executed: &row::Payout) -> Result<(), CommandError> {
    // A payout with inputs, or a replacement, holds the same balances only in the same slot.
    let is_successor = |open: &row::Payout| {
        share_slot(open, executed)
            || (open.variants == 0 && open.inputs.is_empty() && !open.is_reopened)
    };
    let Some(successor) = all_open(draft)?.into_iter().find(is_successor) else {
        return Ok(());
    };
    let reason = format!("abandoned payout {} was executed", executed.id);
    refund_unexecutable(draft, successor, &reason)
}
