//! Verifies set-aside funds against the incentives account, and credits and bonuses against their
//! rules and the journal.

use std::collections::{BTreeMap, BTreeSet};

use raftpool_proto::command::Account;
use raftpool_proto::ledger as row;
use raftpool_proto::ledger::EntryKind;

use crate::accounting::fees::open_fees;
use crate::accounting::invariant::amount;
use crate::storage::arithmetic::{basis_points, share_of};
use crate::storage::key;
use crate::storage::reader::LedgerView;
use crate::storage::record::{count, decode_u128};
use crate::storage::scan::Scan;
use crate::storage::state::StateError;

/// Amounts credited to miners, by day and entry kind.
#[derive(Debug, Default, PartialEq)]
struct Paid(BTreeMap<(u64, EntryKind), i128>);

impl Paid {
    fn add(&mut self, day: u64, kind: EntryKind, amount_atomic: impl Into<i128>) {
        let amount_atomic = amount_atomic.into();
        if amount_atomic != 0 {
            *self.0.entry((day, kind)).or_default() += amount_atomic;
        }
    }
}

/// Checks the days that `known` does not cover, and extends `known` with those before `end_day`.
pub(crate) fn check(
    scan: &mut Scan<'_>,
    accounts: &row::Accounts,
    unassigned_fee_atomic: i128,
    known: &mut row::IncentiveSums,
    mut end_day: u64,
) -> Result<(), StateError> {
    let mut due = 0;
    scan.each(key::commissions_due(), |_, commission| {
        due += i128::from(commission.amount_atomic);
        Ok(())
    })?;
    let stored = amount(accounts, Account::Incentives);
    let found = set_aside(scan)?;
    scan.check_equal(
        "L13",
        || "funds set aside for incentives".into(),
        stored,
        found + unassigned_fee_atomic + due,
    );

    let mut journaled = Paid::default();
    let mut paid = Paid::default();
    // The summary of a day is complete only once all of its entries are pruned.
    if let Some(running) = scan.load(key::credit_head())?.bonus {
        end_day = end_day.min(running.last_day);
    }
    scan.each(key::journal_entries_from(0), |_, entry| {
        let amount = entry.amounts.get(&Account::Mature.into());
        if let Some(amount) = amount.filter(|_| entry.day > 0) {
            journaled.add(entry.day, entry.kind(), *amount);
            end_day = end_day.min(entry.day);
        }
        Ok(())
    })?;
    let after_day = known.last_day;
    known.last_day = after_day.max(end_day.saturating_sub(1));
    let mut pruned_due = i128::from(known.commissions_due_atomic);
    scan.each(key::credit_summaries_after(after_day), |key, summary| {
        let day = key::number_after_kind(key).unwrap_or_default();
        for (kind, amount) in summary.entries_atomic {
            journaled.add(day, EntryKind::try_from(kind).unwrap_or_default(), amount);
        }
        paid.add(day, EntryKind::RebatesPaid, summary.rebates_atomic);
        paid.add(day, EntryKind::CommissionsPaid, summary.commissions_atomic);
        pruned_due += i128::from(summary.to_referrers_atomic);
        pruned_due -= i128::from(summary.commissions_atomic);
        if day <= known.last_day {
            known.commissions_due_atomic = pruned_due.try_into().unwrap_or(0);
        }
        Ok(())
    })?;
    check_credits(scan, due - pruned_due, &mut paid)?;
    check_bonuses(scan, after_day, &mut paid)?;
    scan.check_equal("L14", || "credits by day".into(), journaled, paid);
    check_referrers(scan, after_day, known)
}

fn set_aside(scan: &Scan<'_>) -> Result<i128, StateError> {
    let remainders = scan.load(key::credit_head())?.rest_atomic.into_values();
    let mut sum: i128 = remainders.map(i128::from).sum();
    scan.each(key::miners_after(None), |_, miner| {
        let amounts = open_fees(&miner).flat_map(|fees| fees.set_aside_atomic.values());
        sum += amounts.copied().map(i128::from).sum::<i128>();
        Ok(())
    })?;
    Ok(sum)
}

fn check_credits(scan: &mut Scan<'_>, due: i128, paid: &mut Paid) -> Result<(), StateError> {
    let mut unpaid = 0;
    let mut wrong = 0_u64;
    scan.each(key::credits(), |_, credit| {
        let day = credit.day;
        let cap = credit.set_aside_atomic;
        paid.add(day, EntryKind::RebatesPaid, credit.rebate_atomic);
        paid.add(day, EntryKind::CommissionsPaid, credit.commission_atomic);
        unpaid += i128::from(credit.to_referrer_atomic) - i128::from(credit.commission_atomic);
        let rebate = basis_points(credit.fee_atomic, credit.rebate_bps).min(cap);
        let passed_on = u128::from(credit.to_referrer_atomic) + u128::from(credit.to_pot_atomic);
        let is_covered = passed_on <= u128::from(cap - rebate) && cap <= credit.fee_atomic;
        wrong += u64::from(credit.rebate_atomic != rebate || !is_covered);
        Ok(())
    })?;
    scan.check_equal("L14", || "commissions due".into(), due, unpaid);
    scan.check_equal("L14", || "credits that violate their rule".into(), 0, wrong);
    Ok(())
}

fn check_bonuses(scan: &mut Scan<'_>, after_day: u64, paid: &mut Paid) -> Result<(), StateError> {
    let mut bonuses = Vec::from_iter(scan.load(key::credit_head())?.bonus);
    scan.each(key::bonuses_after(after_day), |_, bonus| {
        bonuses.push(bonus);
        Ok(())
    })?;
    let mut parts = 0;
    for bonus in bonuses {
        let day = bonus.last_day;
        let shared_work = decode_u128(&bonus.shared_work)?;
        let mut addresses = 0;
        let mut work = 0_u128;
        let mut amount = 0;
        scan.each(key::bonus_parts_after(day, None), |_, part| {
            addresses += 1;
            work = work.saturating_add(decode_u128(&part.work)?);
            paid.add(day, EntryKind::BonusPaid, part.amount_atomic);
            if part.amount_atomic > 0 {
                amount +=
                    u128::from(share_of(bonus.pot_atomic, decode_u128(&part.work)?, shared_work));
            }
            Ok(())
        })?;
        let stored = (bonus.addresses, shared_work, bonus.paid_atomic.into());
        let label = || format!("addresses, work and amount of the bonus for day {day}");
        scan.check_equal("L14", label, stored, (addresses, work, amount));
        parts += addresses;
    }
    let found = count(scan.state, key::parts_of_bonuses_after(after_day))?;
    scan.check_equal("L10", || "bonus allocations".into(), parts, found);
    Ok(())
}

fn check_referrers(
    scan: &mut Scan<'_>,
    after_day: u64,
    known: &mut row::IncentiveSums,
) -> Result<(), StateError> {
    let mut wrong = Vec::new();
    let before = std::mem::take(&mut known.earned_atomic);
    scan.each(key::referrers(), |key, referrer| {
        let user_id = key::number_after_kind(key).unwrap_or_default();
        let mut archived = before.get(&user_id).copied().unwrap_or(0);
        let mut earned = u128::from(archived);
        scan.each(key::commissions_after(user_id, after_day), |key, commission| {
            earned += u128::from(commission.amount_atomic);
            if key::number_at_end(key).is_some_and(|day| day <= known.last_day) {
                archived = archived.saturating_add(commission.amount_atomic);
            }
            Ok(())
        })?;
        known.earned_atomic.insert(user_id, archived);
        wrong.extend((earned != u128::from(referrer.earned_atomic)).then_some(user_id));
        Ok(())
    })?;
    let label = || "users with inconsistent commission totals".into();
    scan.check_equal("L10", label, Vec::new(), wrong);
    Ok(())
}

/// Checks the global index of referral codes against the referrers of all coins.
pub(crate) fn check_codes(scan: &mut Scan<'_>) -> Result<(), StateError> {
    let view = LedgerView::new(scan.state);
    let mut codes = BTreeSet::new();
    for coin in view.coins()? {
        codes.extend(view.in_coin(coin.params.id, |view| {
            view.page(key::referrers(), usize::MAX, |key, referrer| {
                let user_id = key::number_after_kind(key).unwrap_or_default();
                Ok((referrer.code, user_id))
            })
        })?);
    }
    let indexed = |(code, user_id): (String, u64)| (key::referral_code(&code), user_id);
    let wanted = codes.into_iter().map(indexed).collect();
    scan.check_indexes([key::referral_codes()], wanted)
}
