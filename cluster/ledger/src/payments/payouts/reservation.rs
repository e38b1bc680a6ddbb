//! Payout reservation, which moves balances to the in-flight account.

use std::collections::BTreeSet;

use raftpool_proto::command::{Account, Payee, ReservePayout, Settings};
use raftpool_proto::ledger as row;
use row::EntryKind;

use crate::accounting::check::{check_address, invalid};
use crate::accounting::draft::Draft;
use crate::accounting::journal::Subject;
use crate::accounting::settings::pool_pays_network_fee;
use crate::payments::miner_settings::check_not_held;
use crate::payments::payouts::open::{check_term, find, open_ids, set_open_ids};
use crate::payments::payouts::pause::check_not_paused;
use crate::payments::payouts::{approval, daily_limit, fee_budget, inputs};
use crate::storage::arithmetic::add;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::{Outcome, Rejection};

/// Opens a payout.
///
/// Idempotent while the payout is open, so the proposer can retry after a lost response.
pub(crate) fn reserve_payout(
    draft: &mut Draft<'_>,
    settings: &Settings,
    command: &ReservePayout,
) -> Result<Outcome, CommandError> {
    check_term(draft, command.term)?;
    let mut head = draft.get_or_default(&key::payout_head())?;
    let open = open_ids(&head);
    if open.contains(&command.payout_id) && is_repeated(draft, command)? {
        return Ok(Outcome::Done);
    }
    let open_max = if command.inputs.is_empty() { 1 } else { draft.view().open_payouts_max()? };
    if open.len() >= open_max {
        return Err(Rejection::PayoutOpen(head.open_id).into());
    }
    check_not_paused(draft)?;
    let id = add(head.last_id, 1, "payout id")?;
    check_sequence(command, id, head.nonce_floor)?;
    for payee in &command.payees {
        check_address(draft, "address", &payee.address)?;
    }
    let debits = check_payees(settings, &command.payees)?;
    inputs::bind(draft, &mut head, command)?;
    daily_limit::consume(&mut head, settings, draft.time_ms, debits, draft.coin.currency)?;
    check_fee_budget(draft, settings, command)?;
    let payment = row::UnapprovedPayment {
        payout_id: id,
        sale_id: 0,
        moved_atomic: draft.view().moved_part_of_payees(&command.payees)?,
    };
    let needs_approval =
        draft.view().payout_needs_approval(settings, &command.payees, draft.time_ms)?
            || approval::decide(draft, settings, debits, payment)?;
    draft.begin_entry(EntryKind::PayoutReserved, Subject::Payout(id), "");
    for payee in &command.payees {
        move_to_in_flight(draft, payee)?;
        draft.put(key::miner_payout(&payee.address, id), &row::Reference { number: id });
    }
    let pool_fee_budget_atomic = command.pool_fee_budget_atomic;
    let pool_fee_budget_from = fee_budget::set_aside(draft, pool_fee_budget_atomic)?;
    let payout = row::Payout {
        id,
        nonce: command.nonce,
        payees: command.payees.clone(),
        reserved_at_ms: draft.time_ms,
        term: command.term,
        needs_approval,
        needs_two_approvals: needs_approval && settings.payout_two_approvals,
        pool_fee_budget_atomic,
        pool_fee_budget_from,
        inputs: command.inputs.clone(),
        reserved_height: command.reserved_height,
        ..row::Payout::default()
    };
    draft.put(key::payout(id), &payout);
    add_open(&mut head, &payout, debits)?;
    head.is_round_unfinished = command.continues_round;
    draft.put(key::payout_head(), &head);
    Ok(Outcome::Done)
}

pub(super) fn add_open(
    head: &mut row::PayoutHead,
    payout: &row::Payout,
    debits: u64,
) -> Result<(), CommandError> {
    let mut open = open_ids(head);
    open.push(payout.id);
    set_open_ids(head, open);
    head.last_id = payout.id;
    head.last_reserved_ms = payout.reserved_at_ms;
    head.open_debit_atomic = add(head.open_debit_atomic, debits, "open debits")?;
    let budget_atomic = payout.pool_fee_budget_atomic;
    head.open_fee_budget_atomic = add(head.open_fee_budget_atomic, budget_atomic, "fee budgets")?;
    Ok(())
}

fn is_repeated(draft: &Draft<'_>, command: &ReservePayout) -> Result<bool, CommandError> {
    let payout = find(draft, command.payout_id)?;
    Ok(command.inputs == payout.inputs
        && command.nonce == payout.nonce
        && command.payees == payout.payees
        && command.pool_fee_budget_atomic == payout.pool_fee_budget_atomic)
}

fn check_sequence(command: &ReservePayout, id: u64, nonce_floor: u64) -> Result<(), CommandError> {
    check_order(command.payout_id, command.payout_id == id, id)?;
    check_order(command.nonce, command.nonce >= nonce_floor, nonce_floor)?;
    if command.nonce == u64::MAX {
        return Err(invalid("nonce", "must be below the maximum 64-bit value").into());
    }
    Ok(())
}

fn check_order(actual: u64, is_next: bool, expected: u64) -> Result<(), Rejection> {
    if is_next { Ok(()) } else { Err(Rejection::PayoutOutOfOrder { provided: actual, expected }) }
}

/// Returns the sum of the debits.
fn check_payees(settings: &Settings, payees: &[Payee]) -> Result<u64, Rejection> {
    let payees_max = settings.payout_payees_max;
    if payees.is_empty() || payees.len() as u64 > u64::from(payees_max) {
        return Err(invalid("payees", format!("must have 1 to {payees_max} entries")));
    }
    let mut debits = 0_u64;
    let mut seen = BTreeSet::new();
    for payee in payees {
        check_payee(settings, payee)?;
        if !seen.insert(&payee.address) {
            return Err(invalid("payees", format!("{} is listed twice", payee.address)));
        }
        debits = debits
            .checked_add(payee.debit_atomic)
            .ok_or_else(|| invalid("payees", "total exceeds the maximum supply"))?;
    }
    Ok(debits)
}

/// Checks the fee budget against the settings, which determine who pays the network fee.
///
/// Rejects a pool budget if the payees pay the fee, and a payee contribution if the pool pays it,
/// unless the payee's owner has requested the payout.
fn check_fee_budget(
    draft: &Draft<'_>,
    settings: &Settings,
    command: &ReservePayout,
) -> Result<(), CommandError> {
    let requested_atomic = command.pool_fee_budget_atomic;
    if !pool_pays_network_fee(settings) {
        return match requested_atomic {
            0 => Ok(()),
            _ => {
                Err(invalid("pool_fee_budget_atomic", "must be 0: the payees pay the network fee")
                    .into())
            }
        };
    }
    let pays_fee = |payee: &&Payee| payee.debit_atomic != payee.transfer_atomic;
    for Payee { address, .. } in command.payees.iter().filter(pays_fee) {
        if !draft.view().has_owner_request(address)? {
            let problem =
                format!("must equal the debit for {address}: the pool pays the network fee");
            return Err(invalid("transfer_atomic", problem).into());
        }
    }
    let pool_fees_atomic = draft.view().fee_budget_max_atomic()?;
    if requested_atomic > pool_fees_atomic {
        return Err(Rejection::PoolFeesTooLow {
            requested_atomic,
            pool_fees_atomic,
            currency: draft.coin.currency,
        }
        .into());
    }
    Ok(())
}

fn check_payee(settings: &Settings, payee: &Payee) -> Result<(), Rejection> {
    if payee.address == settings.pool_address {
        return Err(invalid(
            "address",
            "must not be the pool's own address: the chain rejects such transfers",
        ));
    }
    if payee.transfer_atomic == 0 {
        return Err(invalid("transfer_atomic", "must be above 0"));
    }
    if payee.transfer_atomic > payee.debit_atomic {
        return Err(invalid("transfer_atomic", "must not exceed the debit"));
    }
    Ok(())
}

fn move_to_in_flight(draft: &mut Draft<'_>, payee: &Payee) -> Result<(), CommandError> {
    let debit_atomic = payee.debit_atomic;
    check_not_held(draft, &payee.address)?;
    if draft.view().payable_balance(&payee.address)? < debit_atomic {
        let address = payee.address.clone();
        return Err(Rejection::InsufficientBalance {
            address,
            debit_atomic,
            currency: draft.coin.currency,
        }
        .into());
    }
    let mut open = draft.open_miner(&payee.address)?;
    draft.transfer_for(&mut open, Account::Mature, Account::InFlight, debit_atomic)?;
    draft.close_miner(open)
}
