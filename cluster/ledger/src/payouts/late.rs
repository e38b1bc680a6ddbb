//! Records a transaction of an abandoned payout that executed after all (guarantee P3).
//!
//! The payees were refunded when the payout was abandoned, so they are charged now. A payee who has
//! since been paid that balance again owes the difference.

use raftpool_proto::ledger as row;
use row::EntryKind;

use crate::command::Account;
use crate::draft::Draft;
use crate::journal::Subject;
use crate::key;
use crate::payouts::confirm::fees_of_payees;
use crate::payouts::fee_budget;
use crate::payouts::inputs::share_slot;
use crate::payouts::open::{all_open, split_fee, withdraw};
use crate::stop::Stop;

/// Charges an abandoned payout to its payees and the pool, as its confirmation would have.
pub(super) fn charge(
    books: &mut Draft<'_>,
    payout: &mut row::Payout,
    fee_atomic: u64,
) -> Result<(), Stop> {
    withdraw_successor(books, payout)?;
    let reason = "executed after it was abandoned";
    books.begin_entry(EntryKind::PayoutConfirmed, Subject::Payout(payout.id), reason);
    for (payee, fee_atomic) in payout.payees.iter().zip(fees_of_payees(payout, fee_atomic)?) {
        let mut open = books.open_miner(&payee.address)?;
        books.lend_up_to(&mut open, payee.transfer_atomic + fee_atomic)?;
        for (to, amount_atomic) in
            [(Account::Paid, payee.transfer_atomic), (Account::NetworkFees, fee_atomic)]
        {
            books.transfer_of(&mut open, Account::Mature, to, amount_atomic)?;
        }
        books.close_miner(open)?;
    }
    let (of_pool, _) = split_fee(payout, fee_atomic);
    // The pool may have spent the fees that were refunded to it.
    let covered = of_pool.min(fee_budget::available_atomic(books)?);
    payout.pool_fee_budget_from = fee_budget::set_aside(books, covered)?;
    fee_budget::close(books, payout, covered)?;
    books.transfer(Account::Reconciled, Account::NetworkFeesPool, of_pool - covered)?;
    books.delete(key::abandoned(payout.id));
    Ok(())
}

/// Ends the open payout, which may hold the same balances, unless it can still execute.
fn withdraw_successor(books: &mut Draft<'_>, executed: &row::Payout) -> Result<(), Stop> {
    // With inputs, only a payout with the same anchor can hold the same balances.
    let is_successor = |open: &row::Payout| {
        share_slot(open, executed) || (open.variants == 0 && open.inputs.is_empty())
    };
    let Some(successor) = all_open(books)?.into_iter().find(is_successor) else {
        return Ok(());
    };
    let reason = format!("abandoned payout {} was executed", executed.id);
    withdraw(books, successor, &reason)
}
