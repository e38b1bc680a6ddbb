//! Records payouts that the chain has executed irreversibly.

use raftpool_proto::command::{Account, ConfirmPayout, Payee};
use raftpool_proto::ledger as row;
use row::EntryKind;
use row::payout::End;

use super::announce;
use crate::accounting::check::check_hash;
use crate::accounting::draft::Draft;
use crate::accounting::invariant::broken;
use crate::accounting::journal::Subject;
use crate::payments::payouts::open::{find, open_ids, split_fee, store_ended, sums};
use crate::payments::payouts::sign::find_variant;
use crate::payments::payouts::{fee_budget, inputs, late, request};
use crate::storage::arithmetic::{add, share_of, subtract};
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::version::Rule;

/// Ends a payout with the variant that executed.
///
/// The command carries no term, because the chain has decided regardless of who reports it. The
/// transfers are recorded as paid. The variant's network fee comes from the pool's budget first, if
/// there is one, and then from the payees' budget. The unused part of each budget is refunded to
/// its source.
pub(crate) fn confirm(
    draft: &mut Draft<'_>,
    command: &ConfirmPayout,
) -> Result<Outcome, CommandError> {
    check_hash("tx_hash", &command.tx_hash)?;
    check_hash("block_hash", &command.block_hash)?;
    let id = command.payout_id;
    let mut payout = find(draft, id)?;
    // The nonce of a former wallet's payout must not become the current wallet's floor.
    let is_current_wallet = id >= draft.view().wallet_history()?.first_payout_id;
    let is_abandoned = match &payout.end {
        None => false,
        Some(End::Confirmed(known)) if known.tx_hash == command.tx_hash => {
            return Ok(Outcome::Done);
        }
        Some(End::Abandoned(_)) if is_current_wallet && draft.has_rule(Rule::LatePayouts)? => true,
        Some(End::Confirmed(_) | End::Released(_) | End::Abandoned(_)) => {
            return Err(Rejection::PayoutNotOpen(id).into());
        }
    };
    let Some(variant) = find_variant(draft, &payout, &command.tx_hash)? else {
        return Err(Rejection::UnknownVariant(hex::encode(&command.tx_hash)).into());
    };
    if is_abandoned {
        late::charge(draft, &mut payout, variant.fee_atomic)?
    } else {
        record_transfers(draft, &payout, variant.fee_atomic)?
    }
    payout.end = Some(End::Confirmed(row::Confirmed {
        tx_hash: command.tx_hash.clone(),
        block_hash: command.block_hash.clone(),
        topoheight: command.topoheight,
        confirmed_at_ms: draft.time_ms,
    }));
    if is_abandoned {
        draft.put(key::payout(id), &payout)
    } else {
        store_ended(draft, &payout)?
    }
    // A variant need not spend the other inputs.
    inputs::record_spent(draft, payout.inputs.get(..1).unwrap_or_default())?;
    request::fulfil(draft, &payout)?;
    announce::payout_sent(draft, &payout)?;
    draft.change(key::payout_head(), |head| {
        head.nonce_floor = head.nonce_floor.max(add(payout.nonce, 1, "nonce")?);
        head.executable_abandoned_ids.retain(|other| *other != id);
        Ok(())
    })?;
    draft.change(key::totals(), |totals| {
        totals.payouts = add(totals.payouts, 1, "number of payouts")?;
        Ok(())
    })?;
    Ok(Outcome::Done)
}

fn record_transfers(
    draft: &mut Draft<'_>,
    payout: &row::Payout,
    fee_atomic: u64,
) -> Result<(), CommandError> {
    let is_only_one = open_ids(&draft.get_or_default(&key::payout_head())?).len() == 1;
    let subject = Subject::Payout(payout.id);
    draft.begin_entry(EntryKind::PayoutConfirmed, subject, "");
    for (payee, payee_fee) in payout.payees.iter().zip(payee_fees(payout, fee_atomic)?) {
        let refund = payee.debit_atomic - payee.transfer_atomic - payee_fee;
        let mut open = draft.open_miner(&payee.address)?;
        for (to, amount) in [
            (Account::Paid, payee.transfer_atomic),
            (Account::Mature, refund),
            (Account::NetworkFees, payee_fee),
        ] {
            draft.transfer_for(&mut open, Account::InFlight, to, amount)?;
        }
        let remaining = open.miner.in_flight_atomic;
        if remaining > 0 && is_only_one {
            let detail = format!("{} has {remaining} in flight twice", payee.address);
            return Err(broken("L5", detail).into());
        }
        draft.close_miner(open)?;
    }
    fee_budget::close(draft, payout, split_fee(payout, fee_atomic).0)
}

/// Returns each payee's part of the fee, in payee order.
pub(crate) fn payee_fees(payout: &row::Payout, fee_atomic: u64) -> Result<Vec<u64>, CommandError> {
    let budget = sums(payout).payees_fee_budget;
    let (_, payees_part) = split_fee(payout, fee_atomic);
    let unused = subtract(budget, payees_part, "unused fee budget")?;
    let refund = split_refund(&payout.payees, budget, unused);
    let payee_fee = |(payee, refund): (&Payee, u64)| {
        let part = payee.debit_atomic - payee.transfer_atomic;
        Ok(subtract(part, refund, "payee fee")?)
    };
    payout.payees.iter().zip(refund).map(payee_fee).collect()
}

/// Splits an unused fee budget in proportion to the payees' contributions, rounding down. Leftover
/// units go one each to the payees in order, so that nothing remains. There are fewer such units
/// than contributing payees, and no payee gets back more than it contributed.
fn split_refund(payees: &[Payee], budget: u64, unused: u64) -> Vec<u64> {
    let parts = payees.iter().map(|p| p.debit_atomic - p.transfer_atomic);
    let mut refund: Vec<u64> =
        parts.clone().map(|part| share_of(unused, part.into(), budget.into())).collect();
    let mut remaining = unused - refund.iter().sum::<u64>();
    for (refund, part) in refund.iter_mut().zip(parts) {
        if remaining > 0 && *refund < part {
            *refund += 1;
            remaining -= 1;
        }
    }
    refund
}

#[cfg(test)]
mod tests {
    use super::*;

    fn payees(parts: &[u64]) -> Vec<Payee> {
        let payee = |part: &u64| Payee {
            address: String::new(),
            debit_atomic: 100 + part,
            transfer_atomic: 100,
        };
        parts.iter().map(payee).collect()
    }

    #[test]
    fn unused_budget_is_fully_refunded_within_each_contribution() {
        assert_eq!(split_refund(&payees(&[100, 50]), 150, 49), [33, 16]);
        assert_eq!(split_refund(&payees(&[7, 7, 7]), 21, 20), [7, 7, 6]);
        assert_eq!(split_refund(&payees(&[0, 3, 3]), 6, 5), [0, 3, 2]);
        assert_eq!(split_refund(&payees(&[0, 0]), 0, 0), [0, 0]);
        for parts in [[1, 1, 1, 1], [5, 0, 1, 900], [3, 1, 2, 8]] {
            let budget = parts.iter().sum();
            for unused in 0..=budget {
                let refund = split_refund(&payees(&parts), budget, unused);
                assert_eq!(refund.iter().sum::<u64>(), unused, "{parts:?}");
                let fits = refund.iter().zip(parts).all(|(refund, part)| *refund <= part);
                assert!(fits, "{unused} of {parts:?} goes back as {refund:?}");
            }
        }
    }
}
