//! Records payouts that the chain has executed irreversibly.

use raftpool_proto::ledger as row;
use row::EntryKind;
use row::payout::End;

use crate::arithmetic::{add, share_of, take};
use crate::check::{check_hash, hex};
use crate::command::{Account, ConfirmPayout, Payee};
use crate::draft::Draft;
use crate::invariant::broken;
use crate::journal::Subject;
use crate::notices::events;
use crate::payouts::open::{close, find, open_ids, split_fee, sums};
use crate::payouts::sign::find_variant;
use crate::payouts::{fee_budget, late};
use crate::stop::Stop;
use crate::version::has_corrections;
use crate::{Outcome, Rejection, key};

/// Ends a payout with the variant that executed.
///
/// The command carries no term, because the chain has decided regardless of who reports it. The
/// transfers are recorded as paid. The variant's network fee comes from the pool's budget first, if
/// there is one, and then from the payees' budget. The unused part of each budget is refunded to
/// its source.
pub(crate) fn confirm(books: &mut Draft<'_>, command: &ConfirmPayout) -> Result<Outcome, Stop> {
    check_hash("tx_hash", &command.tx_hash)?;
    check_hash("block_hash", &command.block_hash)?;
    let id = command.payout_id;
    let mut payout = find(books, id)?;
    // The nonce of a former wallet's payout must not become the current wallet's floor.
    let is_of_wallet = id >= books.view().wallet_history()?.first_payout_id;
    let is_abandoned = match &payout.end {
        None => false,
        Some(End::Confirmed(known)) if known.tx_hash == command.tx_hash => {
            return Ok(Outcome::Done);
        }
        Some(End::Abandoned(_)) if is_of_wallet && has_corrections(books)? => true,
        Some(_) => return Err(Rejection::PayoutNotOpen(id).into()),
    };
    let Some(variant) = find_variant(books, &payout, &command.tx_hash)? else {
        return Err(Rejection::UnknownVariant(hex(&command.tx_hash)).into());
    };
    match is_abandoned {
        true => late::charge(books, &mut payout, variant.fee_atomic)?,
        false => book(books, &payout, variant.fee_atomic)?,
    }
    payout.end = Some(End::Confirmed(row::Confirmed {
        tx_hash: command.tx_hash.clone(),
        block_hash: command.block_hash.clone(),
        topoheight: command.topoheight,
        confirmed_at_ms: books.time_ms,
    }));
    match is_abandoned {
        true => books.put(key::payout(id), &payout),
        false => close(books, &payout)?,
    }
    events::payout_sent(books, &payout)?;
    books.change(key::payout_head(), |head| {
        head.nonce_floor = head.nonce_floor.max(add(payout.nonce, 1, "nonce")?);
        head.executable_abandoned_ids.retain(|other| *other != id);
        Ok(())
    })?;
    books.change(key::totals(), |totals| {
        totals.payouts = add(totals.payouts, 1, "number of payouts")?;
        Ok(())
    })?;
    Ok(Outcome::Done)
}

fn book(books: &mut Draft<'_>, payout: &row::Payout, fee_atomic: u64) -> Result<(), Stop> {
    let is_only_one = open_ids(&books.get_or_default(&key::payout_head())?).len() == 1;
    let subject = Subject::Payout(payout.id);
    books.begin_entry(EntryKind::PayoutConfirmed, subject, "");
    for (payee, borne) in payout.payees.iter().zip(fees_of_payees(payout, fee_atomic)?) {
        let back = payee.debit_atomic - payee.transfer_atomic - borne;
        let mut open = books.open_miner(&payee.address)?;
        for (to, amount) in [
            (Account::Paid, payee.transfer_atomic),
            (Account::Mature, back),
            (Account::NetworkFees, borne),
        ] {
            books.transfer_of(&mut open, Account::InFlight, to, amount)?;
        }
        let left = open.miner.in_flight_atomic;
        if left > 0 && is_only_one {
            let detail = format!("{} has {left} in flight twice", payee.address);
            return Err(broken("L5", detail).into());
        }
        books.close_miner(open)?;
    }
    fee_budget::close(books, payout, split_fee(payout, fee_atomic).0)
}

/// Returns each payee's part of the fee, in payee order.
pub(super) fn fees_of_payees(payout: &row::Payout, fee_atomic: u64) -> Result<Vec<u64>, Stop> {
    let budget = sums(payout).payees_fee_budget;
    let (_, of_payees) = split_fee(payout, fee_atomic);
    let unused = take(budget, of_payees, "unused fee budget")?;
    let back = give_back(&payout.payees, budget, unused);
    let borne = |(payee, back): (&Payee, u64)| {
        let part = payee.debit_atomic - payee.transfer_atomic;
        Ok(take(part, back, "payee fee")?)
    };
    payout.payees.iter().zip(back).map(borne).collect()
}

/// Splits an unused fee budget in proportion to the payees' contributions, rounding down. Leftover
/// units go one each to the payees in order, so that nothing remains. There are fewer such units
/// than contributing payees, and no payee gets back more than it contributed.
fn give_back(payees: &[Payee], budget: u64, unused: u64) -> Vec<u64> {
    let parts = payees.iter().map(|p| p.debit_atomic - p.transfer_atomic);
    let mut back: Vec<u64> =
        parts.clone().map(|part| share_of(unused, part.into(), budget.into())).collect();
    let mut left = unused - back.iter().sum::<u64>();
    for (back, part) in back.iter_mut().zip(parts) {
        if left > 0 && *back < part {
            *back += 1;
            left -= 1;
        }
    }
    back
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
    fn an_unused_budget_goes_back_to_the_last_unit_and_nobody_gets_more_than_it_bore() {
        assert_eq!(give_back(&payees(&[100, 50]), 150, 49), [33, 16]);
        assert_eq!(give_back(&payees(&[7, 7, 7]), 21, 20), [7, 7, 6]);
        assert_eq!(give_back(&payees(&[0, 3, 3]), 6, 5), [0, 3, 2]);
        assert_eq!(give_back(&payees(&[0, 0]), 0, 0), [0, 0]);
        for parts in [[1, 1, 1, 1], [5, 0, 1, 900], [3, 1, 2, 8]] {
            let budget = parts.iter().sum();
            for unused in 0..=budget {
                let back = give_back(&payees(&parts), budget, unused);
                assert_eq!(back.iter().sum::<u64>(), unused, "{parts:?}");
                let fits = back.iter().zip(parts).all(|(back, part)| *back <= part);
                assert!(fits, "{unused} of {parts:?} goes back as {back:?}");
            }
        }
    }
}
