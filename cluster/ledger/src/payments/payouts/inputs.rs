//! Payouts on a chain without nonces, which are bound to wallet outputs (guarantee P3).
//!
//! The chain spends an output only once, and every variant of a payout spends its first input, the
//! anchor. Open payouts share no input, so they are independent, and a miner may be in several.
//!
//! A forcibly abandoned payout can execute while its anchor is unspent. Until the leader has seen
//! the anchor spent, its payees and inputs are therefore available only to a payout with the same
//! anchor, so that at most one of the two executes.
//!
//! A wallet can hide an anchor, so the leader's word alone does not end this. The ledger must also have
//! recorded a transaction that spends the anchor, or an operator's repair since the reservation, because
//! a reorganization may then have removed the anchor. Until then, the abandoned payout is *bound*.

use std::collections::BTreeSet;

use raftpool_proto::command::{ExecutedSpend, ReservePayout};
use raftpool_proto::ledger as row;

use crate::accounting::check::{check_hash, invalid};
use crate::accounting::draft::Draft;
use crate::payments::payouts::open::{all_open, find, refund_unexecutable};
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Rejection;
use crate::storage::version::Rule;

/// Maximum number of inputs per transaction.
const INPUTS_MAX: usize = 256;

pub(crate) fn reservation_uses_outputs(command: &ReservePayout) -> bool {
    !command.inputs.is_empty()
        || command.reserved_height > 0
        || command.continues_round
        || !command.defunct_payout_ids.is_empty()
}

pub(crate) fn spend_uses_outputs(spend: &ExecutedSpend) -> bool {
    !spend.inputs.is_empty() || spend.amount_atomic > 0 || spend.is_written_off
}

/// Returns whether two payouts share a nonce or anchor, so that at most one can execute.
pub(crate) fn share_slot(one: &row::Payout, other: &row::Payout) -> bool {
    match (one.inputs.first(), other.inputs.first()) {
        (None, None) => one.nonce == other.nonce,
        (anchor, others) => anchor == others,
    }
}

/// Checks the inputs of a reservation, and stops tracking the abandoned payouts that it declares
/// defunct.
pub(super) fn bind(
    draft: &Draft<'_>,
    head: &mut row::PayoutHead,
    command: &ReservePayout,
) -> Result<(), CommandError> {
    if let Some(id) =
        head.bound_abandoned_ids.iter().find(|id| command.defunct_payout_ids.contains(id))
    {
        let problem = format!("must not include {id}: the ledger records its anchor as unspent");
        return Err(invalid("defunct_payout_ids", problem).into());
    }
    let executable = &mut head.executable_abandoned_ids;
    executable.retain(|id| !command.defunct_payout_ids.contains(id));
    if !command.inputs.is_empty() {
        check_inputs(draft, &command.inputs)?;
        if command.nonce != command.payout_id {
            return Err(invalid("nonce", "must equal the ID of a payout with inputs").into());
        }
    }
    for open in all_open(draft)? {
        if open.inputs.is_empty() {
            return Err(Rejection::PayoutOpen(open.id).into());
        }
        check_disjoint(command, &open)?;
    }
    for id in executable {
        let abandoned = find(draft, *id)?;
        if abandoned.inputs.first() == command.inputs.first() {
            continue;
        }
        check_disjoint(command, &abandoned)?;
        let is_payee =
            |address: &&String| abandoned.payees.iter().any(|it| it.address == **address);
        if let Some(address) = command.payees.iter().map(|it| &it.address).find(is_payee) {
            let problem = format!(
                "{address} may still be paid by abandoned payout {id}, so the anchor must be the same"
            );
            return Err(invalid("payees", problem).into());
        }
    }
    Ok(())
}

/// Starts tracking a payout that was abandoned while its anchor may be unspent.
pub(super) fn track_abandoned(draft: &mut Draft<'_>, id: u64) -> Result<(), CommandError> {
    let binds = draft.has_rule(Rule::BoundAnchors)?;
    draft.change(key::payout_head(), |head| {
        head.executable_abandoned_ids.push(id);
        if binds && id > head.repaired_id {
            head.bound_abandoned_ids.push(id);
        }
        Ok(())
    })
}

/// Unbinds the abandoned payouts whose anchor is among the inputs of an executed transaction.
pub(super) fn record_spent(draft: &mut Draft<'_>, inputs: &[Vec<u8>]) -> Result<(), CommandError> {
    for id in draft.view().bound_abandoned_ids()? {
        if find(draft, id)?.inputs.first().is_some_and(|anchor| inputs.contains(anchor)) {
            draft.change(key::payout_head(), |head| {
                head.bound_abandoned_ids.retain(|other| *other != id);
                Ok(())
            })?;
        }
    }
    Ok(())
}

/// Unbinds every payout that exists, also for a later abandonment.
pub(crate) fn record_repair(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    if !draft.coin.is_implicit()
        && draft.has_rule(Rule::BoundAnchors)?
        && let Some(mut head) = draft.get(&key::payout_head())?
    {
        head.repaired_id = head.last_id;
        head.bound_abandoned_ids.clear();
        draft.put(key::payout_head(), &head);
    }
    Ok(())
}

fn check_inputs(draft: &Draft<'_>, inputs: &[Vec<u8>]) -> Result<(), Rejection> {
    if draft.coin.is_implicit() {
        return Err(invalid("inputs", "must be empty: this coin has nonces"));
    }
    if inputs.len() > INPUTS_MAX || BTreeSet::from_iter(inputs).len() < inputs.len() {
        let problem = format!("must be at most {INPUTS_MAX} different outputs");
        return Err(invalid("inputs", problem));
    }
    inputs.iter().try_for_each(|input| check_hash("inputs", input))
}

fn check_disjoint(command: &ReservePayout, other: &row::Payout) -> Result<(), Rejection> {
    match command.inputs.iter().find(|it| other.inputs.contains(it)) {
        Some(input) => {
            let problem = format!("{} belongs to payout {}", hex::encode(input), other.id);
            Err(invalid("inputs", problem))
        }
        None => Ok(()),
    }
}

/// Checks the inputs and payee amounts of an executed transaction.
pub(super) fn check_spend(draft: &Draft<'_>, spend: &ExecutedSpend) -> Result<(), Rejection> {
    if spend.inputs.is_empty() {
        return Err(invalid("inputs", "must not be empty"));
    }
    check_inputs(draft, &spend.inputs)?;
    let amounts = spend.payees.iter().map(|it| u128::from(it.amount_atomic));
    let expected = if spend.is_written_off { 0 } else { spend.amount_atomic };
    if amounts.sum::<u128>() != u128::from(expected) {
        let problem = format!("must add up to {}", draft.coin.currency.amount(expected));
        return Err(invalid("payees", problem));
    }
    Ok(())
}

/// Ends the open payout whose anchor was spent by a transaction that is not in the ledger, so that
/// the transaction's payees are charged from the amounts that were in flight.
pub(super) fn end_conflicting_payout(
    draft: &mut Draft<'_>,
    spend: &ExecutedSpend,
) -> Result<(), CommandError> {
    let is_spent = |it: &row::Payout| it.inputs.first().is_some_and(|it| spend.inputs.contains(it));
    let (mut spent, others): (Vec<_>, Vec<_>) = all_open(draft)?.into_iter().partition(is_spent);
    // The journal has one entry per command and kind.
    if let [first, second, ..] = &spent[..] {
        let (first, second) = (first.id, second.id);
        let problem = format!(
            "include the anchors of payouts {first} and {second}: cancel or abandon them first"
        );
        return Err(invalid("inputs", problem).into());
    }
    if let Some(payout) = spent.pop() {
        let reason = format!("transaction {} has spent its anchor", hex::encode(&spend.tx_hash));
        refund_unexecutable(draft, payout, &reason)?;
    }
    record_spent(draft, &spend.inputs)?;
    // An unsigned payout may have been cancelled in the lost history, and its amounts paid by this
    // transaction.
    for paid in &spend.payees {
        let miner = draft.get_or_default(&key::miner(&paid.address))?;
        let holds_amount = |payout: &&row::Payout| {
            payout.variants == 0 && payout.payees.iter().any(|it| it.address == paid.address)
        };
        if miner.balance_atomic < paid.amount_atomic
            && let Some(payout) = others.iter().find(holds_amount)
        {
            let address = &paid.address;
            let id = payout.id;
            let problem = format!("{address} is also in unsigned payout {id}: cancel it first");
            return Err(invalid("payees", problem).into());
        }
    }
    Ok(())
}
