//! Plans a reopened payout again, so that it does not pay rewards that were reversed with other
//! miners' coins (guarantees P3 and P4).
//!
//! The payout is abandoned, and its refund repays the payees' debts. A replacement sends the rest
//! in the same slot, so at most one of the two executes. If that is the old one, the payees are in
//! debt again (`late.rs`).

use raftpool_proto::command::{Account, Payee, ReplanPayout};
use raftpool_proto::ledger as row;
use row::EntryKind;

use super::open::{all_open, check_term, find, open_ids, refund_unexecutable, sums};
use super::pause::check_not_paused;
use super::reservation::add_open;
use super::{daily_limit, fee_budget};
use crate::accounting::draft::Draft;
use crate::accounting::journal::Subject;
use crate::storage::arithmetic::add;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Outcome;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::version::Rule;

/// The transfer of a payout that only uses its nonce, so that later ones can execute.
const FILLER_ATOMIC: u64 = 1;

/// Idempotent: only an open payout with a payee in debt is changed.
pub(crate) fn replan(
    draft: &mut Draft<'_>,
    command: &ReplanPayout,
) -> Result<Outcome, CommandError> {
    check_term(draft, command.term)?;
    let old = find(draft, command.payout_id)?;
    check_not_paused(draft)?;
    let Some(debtor) = draft.view().debtor_of(&old)? else {
        return Ok(Outcome::Done);
    };
    refund_unexecutable(
        draft,
        old.clone(),
        "planned again without the rewards that were reversed",
    )?;
    let mut payees = remaining_payees(draft, &old)?;
    let is_below_another =
        old.inputs.is_empty() && all_open(draft)?.iter().any(|other| other.nonce > old.nonce);
    if payees.is_empty() && is_below_another {
        let debit_atomic = add(FILLER_ATOMIC, sums(&old).payees_fee_budget, "debit")?;
        payees.push(Payee { address: debtor, debit_atomic, transfer_atomic: FILLER_ATOMIC });
    }
    if !payees.is_empty() {
        reserve_replacement(draft, old, payees)?;
    }
    Ok(Outcome::Done)
}

/// Returns the payees that still have something to receive. They share the old fee budget equally,
/// rounded up, because the fee hardly falls with their number.
fn remaining_payees(draft: &Draft<'_>, old: &row::Payout) -> Result<Vec<Payee>, CommandError> {
    let mut debits = Vec::new();
    for Payee { address, debit_atomic, .. } in &old.payees {
        if draft.view().miner_settings(address)?.hold.is_none() {
            let balance_atomic = draft.view().payable_balance(address)?;
            debits.push((address, balance_atomic.min(*debit_atomic)));
        }
    }
    let budget_atomic = sums(old).payees_fee_budget;
    loop {
        let count = debits.len();
        let part_atomic = budget_atomic.div_ceil(count.max(1) as u64);
        debits.retain(|(_, debit_atomic)| *debit_atomic > part_atomic);
        if debits.len() == count {
            let payee = |(address, debit_atomic): (&String, u64)| Payee {
                address: address.clone(),
                debit_atomic,
                transfer_atomic: debit_atomic - part_atomic,
            };
            return Ok(debits.into_iter().map(payee).collect());
        }
    }
}

/// The replacement debits nobody more than the old payout did, so it needs no approval and is not
/// subject to the daily limit.
fn reserve_replacement(
    draft: &mut Draft<'_>,
    old: row::Payout,
    payees: Vec<Payee>,
) -> Result<(), CommandError> {
    let mut head = draft.get_or_default(&key::payout_head())?;
    let id = add(head.last_id, 1, "payout id")?;
    draft.begin_entry(EntryKind::PayoutReserved, Subject::Payout(id), "");
    for payee in &payees {
        let mut open = draft.open_miner(&payee.address)?;
        draft.lend_up_to(&mut open, payee.debit_atomic)?;
        draft.transfer_for(&mut open, Account::Mature, Account::InFlight, payee.debit_atomic)?;
        draft.close_miner(open)?;
        draft.put(key::miner_payout(&payee.address, id), &row::Reference { number: id });
    }
    let payout = row::Payout {
        id,
        nonce: if old.inputs.is_empty() { old.nonce } else { id },
        payees,
        reserved_at_ms: draft.time_ms,
        term: draft.entry.term,
        pool_fee_budget_atomic: old.pool_fee_budget_atomic,
        pool_fee_budget_from: fee_budget::set_aside(draft, old.pool_fee_budget_atomic)?,
        inputs: old.inputs,
        reserved_height: old.reserved_height,
        is_reopened: true,
        ..row::Payout::default()
    };
    let debits = sums(&payout).debits;
    daily_limit::count(&mut head, draft.time_ms, debits)?;
    add_open(&mut head, &payout, debits)?;
    draft.put(key::payout(id), &payout);
    draft.put(key::payout_head(), &head);
    Ok(())
}

impl LedgerView<'_> {
    /// Returns the payout that must be planned again before open payout `id` is signed.
    ///
    /// Payouts with nonces are planned again from the last, so that those with nothing left to send
    /// leave no gap.
    pub fn payout_to_replan(&self, id: u64) -> ViewResult<Option<u64>> {
        if !self.has_rule(Rule::ReplannedPayouts)? {
            return Ok(None);
        }
        let mut last = None;
        for other in open_ids(&self.load(key::payout_head())?.unwrap_or_default()) {
            let payout = self.load(key::payout(other))?.unwrap_or_default();
            if (other == id || payout.inputs.is_empty()) && self.debtor_of(&payout)?.is_some() {
                last = last.max(Some((payout.nonce, other)));
            }
        }
        Ok(last.map(|(_, id)| id))
    }

    /// Returns a payee of a reopened payout whose debt would reduce it.
    pub(super) fn debtor_of(&self, payout: &row::Payout) -> ViewResult<Option<String>> {
        if !payout.is_reopened || payout.end.is_some() {
            return Ok(None);
        }
        for payee in payout.payees.iter().filter(|payee| payee.transfer_atomic > FILLER_ATOMIC) {
            if self.load(key::miner(&payee.address))?.is_some_and(|miner| miner.debt_atomic > 0) {
                return Ok(Some(payee.address.clone()));
            }
        }
        Ok(None)
    }
}
