//! Verifies each payout's internal consistency, and the payout totals against the accounts.

use std::collections::{BTreeMap, BTreeSet};

use raftpool_proto::command::Account;
use raftpool_proto::ledger as row;
use row::payout::End;

use crate::accounting::invariant::amount;
use crate::payments::payouts::daily_limit::day_of;
use crate::payments::payouts::end::is_cancelled;
use crate::payments::payouts::open::{open_ids, split_fee};
use crate::storage::key;
use crate::storage::reader::LedgerView;
use crate::storage::scan::Scan;
use crate::storage::state::StateError;

#[derive(Default)]
struct Sums {
    paid: u128,
    network_fees: u128,
    network_fees_pool: u128,
    /// Amount that open payouts have set aside from the pool's fees.
    fee_budget: u64,
    /// Debits by day of reservation. A released payout creates its day's entry but adds no amount.
    days: BTreeMap<u64, u64>,
    abandoned_ids: Vec<u64>,
    in_flight: BTreeMap<String, u64>,
    open: Vec<u64>,
    confirmed: u64,
    last_id: u64,
    nonce_floor: u64,
    /// First payout ID of the current wallet. Earlier payouts used the nonces of a previous wallet.
    wallet_first_id: u64,
}

impl Sums {
    fn resumed(known: &row::PayoutSums, wallet_first_id: u64) -> Self {
        let is_current_wallet = known.last_id >= wallet_first_id;
        Self {
            paid: known.paid_atomic.into(),
            network_fees: known.network_fees_atomic.into(),
            network_fees_pool: known.network_fees_pool_atomic.into(),
            days: [(known.day, known.day_debit_atomic)].into(),
            abandoned_ids: known.abandoned_ids.clone(),
            confirmed: known.confirmed,
            last_id: known.last_id,
            nonce_floor: if is_current_wallet { known.nonce_floor } else { 0 },
            wallet_first_id,
            ..Self::default()
        }
    }

    fn use_nonce(&mut self, payout: &row::Payout) {
        if payout.id >= self.wallet_first_id {
            self.nonce_floor = self.nonce_floor.max(payout.nonce + 1);
        }
    }

    /// Converts the sums to a checkpoint. An overflowing sum yields an invalid checkpoint, which
    /// forces a full verification.
    fn checkpoint(&self, day: u64) -> row::PayoutSums {
        row::PayoutSums {
            last_id: self.last_id,
            confirmed: self.confirmed,
            abandoned_ids: self.abandoned_ids.clone(),
            nonce_floor: self.nonce_floor,
            paid_atomic: self.paid.try_into().unwrap_or(0),
            network_fees_atomic: self.network_fees.try_into().unwrap_or(0),
            network_fees_pool_atomic: self.network_fees_pool.try_into().unwrap_or(0),
            day,
            day_debit_atomic: self.days.get(&day).copied().unwrap_or(0),
        }
    }
}

/// Verifies the payouts after the checkpoint `known`, and advances it over those below `end_id`.
pub(crate) fn check(
    scan: &mut Scan<'_>,
    accounts: &row::Accounts,
    totals: &row::Totals,
    known: &mut row::PayoutSums,
    end_id: u64,
) -> Result<(), StateError> {
    let head = scan.load(key::payout_head())?;
    let mut payouts = Vec::new();
    scan.each(key::payouts_after(known.last_id), |_, payout| {
        payouts.push(payout);
        Ok(())
    })?;
    let wallet = LedgerView::new(scan.state).wallet_history()?;
    let mut sums = Sums::resumed(known, wallet.first_payout_id);
    for payout in &payouts {
        scan.check_equal("L10", || "payout ID".into(), sums.last_id + 1, payout.id);
        sums.last_id = payout.id;
        check_payout(scan, payout, &mut sums)?;
        if payout.id < end_id && sums.open.is_empty() {
            *known = sums.checkpoint(head.day);
        }
    }
    let open = open_ids(&head);
    check_inputs(scan, &head, &payouts, &sums.abandoned_ids);
    let in_flight: u128 = sums.in_flight.values().copied().map(u128::from).sum();
    let found = std::mem::take(&mut sums.open);
    scan.check_equal("L5", || "open payouts".into(), open, found);
    scan.check_equal("L5", || "open debit".into(), head.open_debit_atomic.into(), in_flight);
    for (account, found) in [(Account::Paid, sums.paid), (Account::NetworkFees, sums.network_fees)]
    {
        let stored = amount(accounts, account);
        let found = i128::try_from(found).unwrap_or(i128::MAX);
        scan.check_equal(
            "L1",
            || format!("{account:?} according to payout records"),
            stored,
            found,
        );
    }
    check_rules(scan, accounts, &head, &sums)?;
    scan.check_equal("L6", || "lowest free nonce".into(), head.nonce_floor, sums.nonce_floor);
    scan.check_equal("L10", || "latest payout".into(), head.last_id, sums.last_id);
    scan.check_equal("L10", || "number of payouts".into(), totals.payouts, sums.confirmed);
    for (address, in_flight) in sums.in_flight {
        let miner = scan.load(key::miner(&address))?;
        let label = || format!("in-flight amount of {address}");
        scan.check_equal("L5", label, miner.in_flight_atomic, in_flight);
    }
    Ok(())
}

/// Checks that open payouts share no input, and that only abandoned payouts are listed as still
/// executable.
fn check_inputs(
    scan: &mut Scan<'_>,
    head: &row::PayoutHead,
    payouts: &[row::Payout],
    abandoned_ids: &[u64],
) {
    let mut seen = BTreeSet::new();
    for payout in payouts.iter().filter(|payout| payout.end.is_none()) {
        if !payout.inputs.iter().all(|input| seen.insert(input)) {
            scan.report("L6", format!("open payout {} shares an input", payout.id));
        }
    }
    for id in head.executable_abandoned_ids.iter().chain(&head.bound_abandoned_ids) {
        if !abandoned_ids.contains(id) {
            scan.report("L10", format!("payout {id} is listed as abandoned, but is not"));
        }
    }
}

/// Checks the pool's share of network fees, the daily debit total and the index of abandoned
/// payouts.
fn check_rules(
    scan: &mut Scan<'_>,
    accounts: &row::Accounts,
    head: &row::PayoutHead,
    sums: &Sums,
) -> Result<(), StateError> {
    let pool_paid = i128::try_from(sums.network_fees_pool).unwrap_or(i128::MAX);
    let label = || "network fees paid by the pool".into();
    let stored = amount(accounts, Account::NetworkFeesPool);
    scan.check_equal("L1", label, stored, pool_paid);
    scan.check_equal(
        "L5",
        || "open fee budget".into(),
        head.open_fee_budget_atomic,
        sums.fee_budget,
    );
    // `head.day` is the latest day with a reservation, even if that reservation was later released.
    let debits = sums.days.get(&head.day).copied().unwrap_or(0);
    let label = || format!("debits of day {}", head.day);
    scan.check_equal("L10", label, head.day_debit_atomic, debits);
    let index = scan.keys(key::all_abandoned())?;
    let label = || "abandoned payouts".into();
    let abandoned = sums.abandoned_ids.iter();
    let abandoned = abandoned.map(|id| key::abandoned(*id).into_bytes());
    scan.check_equal("L10", label, index, abandoned.collect());
    Ok(())
}

fn check_payout(
    scan: &mut Scan<'_>,
    payout: &row::Payout,
    sums: &mut Sums,
) -> Result<(), StateError> {
    let mut variants = Vec::new();
    scan.each(key::variants(payout.id), |_, variant| {
        variants.push(variant);
        Ok(())
    })?;
    let id = payout.id;
    let stored = payout.variants as usize;
    scan.check_equal("L10", || format!("variants of payout {id}"), stored, variants.len());
    for variant in &variants {
        let owner = scan.load(key::variant_owner(&variant.tx_hash))?;
        scan.check_equal("L6", || "payout of a transaction".into(), owner.number, id);
    }
    for payee in &payout.payees {
        let index = scan.load(key::miner_payout(&payee.address, id))?;
        scan.check_equal("L10", || format!("payouts of {}", payee.address), index.number, id);
    }
    check_end(scan, payout, &variants, sums);
    Ok(())
}

fn check_end(
    scan: &mut Scan<'_>,
    payout: &row::Payout,
    variants: &[row::Variant],
    sums: &mut Sums,
) {
    let id = payout.id;
    let stored = variants.len();
    let pruned = payout.pruned.unwrap_or_default();
    let debits: u64 = payout.payees.iter().map(|payee| payee.debit_atomic).sum();
    let day_debits = sums.days.entry(day_of(payout.reserved_at_ms)).or_default();
    if !is_cancelled(payout) {
        *day_debits += debits + pruned.debit_atomic;
    }
    match &payout.end {
        None => {
            sums.open.push(id);
            sums.fee_budget += payout.pool_fee_budget_atomic;
            for payee in &payout.payees {
                *sums.in_flight.entry(payee.address.clone()).or_default() += payee.debit_atomic;
            }
        }
        Some(End::Released(_)) => {
            scan.check_equal("L6", || format!("variants of cancelled payout {id}"), 0, stored);
        }
        Some(End::Abandoned(end)) => {
            if !end.keeps_nonce {
                sums.use_nonce(payout);
            }
            sums.abandoned_ids.push(id);
        }
        Some(End::Confirmed(end)) => {
            sums.confirmed += 1;
            sums.use_nonce(payout);
            sums.paid += u128::from(pruned.transfer_atomic);
            sums.paid += payout.payees.iter().map(|p| u128::from(p.transfer_atomic)).sum::<u128>();
            match variants.iter().find(|variant| variant.tx_hash == end.tx_hash) {
                Some(variant) => {
                    let (pool_part, payee_part) = split_fee(payout, variant.fee_atomic);
                    sums.network_fees += u128::from(payee_part);
                    sums.network_fees_pool += u128::from(pool_part);
                }
                None => scan.report("L6", format!("payout {id} has no confirmed variant")),
            }
        }
    }
}
