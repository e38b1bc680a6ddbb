//! Verifies miners against the accounts, and workers against their miners.
//!
//! A failed check reports the ID of its invariant, which means here:
//!
//! - L1: each of the pool's accounts equals the sum of the miners' parts of it.
//! - L7: a miner's earnings and debt equal what it holds, is being paid and was paid, with fees.
//! - L10: each counter and index agrees with the records from which it is derived.

use std::collections::BTreeSet;

use raftpool_proto::command::Account;
use raftpool_proto::ledger as row;

use crate::accounting::invariant::amount;
use crate::accounting::journal::waiting::Place;
use crate::storage::key::{self, Key};
use crate::storage::reader::LedgerView;
use crate::storage::record::{decode_u128, text};
use crate::storage::scan::Scan;
use crate::storage::state::StateError;

/// Totals recomputed from the miners' records.
#[derive(Default)]
struct Sums {
    balances: u128,
    in_flight: u128,
    paid: u128,
    network_fees: u128,
    shares: u64,
    work: u128,
    miners: u64,
}

pub(crate) fn check(
    scan: &mut Scan<'_>,
    accounts: &row::Accounts,
    totals: &row::Totals,
) -> Result<(), StateError> {
    let mut sums = Sums::default();
    let mut miners = Vec::new();
    scan.each(key::miners_after(None), |key, miner| {
        sums.balances += u128::from(miner.balance_atomic);
        sums.in_flight += u128::from(miner.in_flight_atomic);
        sums.paid += u128::from(miner.paid_atomic);
        sums.network_fees += u128::from(miner.network_fees_atomic);
        sums.shares += miner.shares;
        sums.work += decode_u128(&miner.work)?;
        sums.miners += 1;
        miners.push((text(key::text_after_kind(key))?, miner));
        Ok(())
    })?;
    check_sums(scan, &sums, accounts, totals)?;
    let mut numbers = BTreeSet::new();
    let moves = LedgerView::new(scan.state).waiting_moves()?;
    for (address, miner) in &miners {
        check_miner(scan, address, miner)?;
        let label = || format!("waiting funds of {address}");
        let waiting_atomic = Place::Balance(address).sum_atomic(&moves);
        scan.check_equal("L10", label, miner.waiting_atomic, waiting_atomic);
        numbers.insert(key::miner_number(miner.number).into_bytes());
        let known = scan.load(key::miner_number(miner.number))?;
        let label = || format!("miner number {}", miner.number);
        scan.check_equal("L10", label, known.address.as_str(), address.as_str());
    }
    let known = scan.keys(key::miner_numbers())?;
    scan.check_equal("L10", || "miner numbers".into(), known, numbers);
    check_payee_index(scan, &miners)
}

/// Checks that the index from which payouts select miners has exactly the expected entries.
fn check_payee_index(
    scan: &mut Scan<'_>,
    miners: &[(String, row::Miner)],
) -> Result<(), StateError> {
    let view = LedgerView::new(scan.state);
    let order = view.payout_order()?;
    let review = view.load(key::queue_review())?;
    let mut balances = BTreeSet::new();
    for (address, miner) in miners {
        balances.extend(order.index_key(address, miner).map(Key::into_bytes));
        // A review updates the queue in steps, so the miners that it has not reached may be stale.
        if review.is_none_or(|last| miner.number <= last.number) {
            let label = || format!("whether the balance of {address} is due");
            scan.check_equal("L10", label, miner.due.is_some(), order.is_queued(miner));
        }
    }
    let mut index = scan.keys(key::payout_queue())?;
    // The first review deletes the indexes that the queue replaces.
    if review.is_none() {
        index.extend(scan.keys(key::balances_from(0))?);
        index.extend(scan.keys(key::own_balances_from(0))?);
    }
    if index != balances {
        scan.report("L10", "the balance index does not match the miners' balances".into());
    }
    Ok(())
}

fn check_sums(
    scan: &mut Scan<'_>,
    sums: &Sums,
    accounts: &row::Accounts,
    totals: &row::Totals,
) -> Result<(), StateError> {
    for (account, found) in [
        (Account::Mature, sums.balances),
        (Account::InFlight, sums.in_flight),
        (Account::Paid, sums.paid),
        (Account::NetworkFees, sums.network_fees),
    ] {
        let stored = amount(accounts, account);
        let found = i128::try_from(found).unwrap_or(i128::MAX);
        scan.check_equal("L1", || format!("sum of {account:?}"), stored, found);
    }
    scan.check_equal("L10", || "number of miners".into(), totals.miners, sums.miners);
    scan.check_equal("L10", || "number of shares".into(), totals.shares, sums.shares);
    scan.check_equal("L10", || "work".into(), decode_u128(&totals.work)?, sums.work);
    Ok(())
}

/// Checks that a miner's earnings are accounted for, and that its counters sum up its workers.
fn check_miner(scan: &mut Scan<'_>, address: &str, miner: &row::Miner) -> Result<(), StateError> {
    let stored = u128::from(miner.balance_atomic)
        + u128::from(miner.in_flight_atomic)
        + u128::from(miner.paid_atomic)
        + u128::from(miner.selling_atomic)
        + u128::from(miner.sold_atomic)
        + u128::from(miner.network_fees_atomic);
    let earned = u128::from(miner.earned_atomic) + u128::from(miner.debt_atomic);
    scan.check_equal("L7", || format!("earnings of {address}"), earned, stored);
    let mut workers = 0;
    let mut shares = 0;
    let mut work = 0;
    let rows = LedgerView::new(scan.state).worker_rows(address, None, usize::MAX)?;
    for (_, worker) in &rows {
        workers += u64::from(worker.retired_at_ms.is_none());
        shares += worker.shares;
        work += decode_u128(&worker.work)?;
    }
    crate::mining::retirement::verify::check(scan, address, &rows)?;
    crate::mining::password_names::verify::check(scan, address, &rows)?;
    scan.check_equal("L10", || format!("workers of {address}"), miner.workers, workers);
    scan.check_equal("L10", || format!("shares of {address}"), miner.shares, shares);
    scan.check_equal("L10", || format!("work of {address}"), decode_u128(&miner.work)?, work);
    Ok(())
}
