//! Recomputes rebates, commissions and bonuses from the documented formulas, independently of the
//! ledger's code, and compares them with the journal, which precedes them in an export.

mod daily_work;

use std::collections::BTreeMap;

use raftpool_api::dto::enums::EntryKindName;
use raftpool_api::dto::open_enum::OpenEnum;
use raftpool_api::ledger::export::incentives::{BonusPartRow, BonusRow, CreditRow, RulesRow};
use raftpool_api::ledger::export::{Amounts, ExportRow};
use raftpool_client::pool_coin::PoolCoin;
use raftpool_ledger::command::Account;
use raftpool_ledger::incentives::day_of;
use raftpool_ledger::view::EntryKind::{self, BonusPaid, CommissionsPaid, RebatesPaid};
use raftpool_ledger::view::{account_name, entry_kind_name};
use ruint::aliases::U256;

/// State accumulated from the rows read so far.
#[derive(Default)]
pub(super) struct IncentiveCheck {
    pub(super) coin: PoolCoin,
    unfinished_day: Option<u64>,
    rules: Vec<RulesRow>,
    /// The day of the current entry: the day that it credits, or else the day of its timestamp.
    day: u64,
    miners: BTreeMap<String, Unmatched>,
    days: BTreeMap<u64, DailyTotals>,
    bonuses: BTreeMap<u64, BonusTotals>,
    work: daily_work::DailyWork,
    credits: u64,
    problems: Vec<String>,
}

/// A miner's fees and payments from the journal, by day, that no credit or bonus part has accounted
/// for yet.
#[derive(Default)]
struct Unmatched {
    fees: BTreeMap<u64, u128>,
    paid: BTreeMap<(u64, EntryKind), u128>,
}

/// The amounts that a day's credits allocate to referrers and the bonus pool, and the amounts that
/// these received.
#[derive(Default)]
struct DailyTotals {
    to_referrers: u128,
    commissions: u128,
    bonus_pool_due: u128,
    bonus_pool_received: u128,
}

/// A bonus with the sums of its parts.
struct BonusTotals {
    bonus: BonusRow,
    work: u128,
    paid: u128,
}

impl IncentiveCheck {
    pub(super) fn add(&mut self, row: &ExportRow) {
        match row {
            ExportRow::Head { unfinished_day, .. } => self.unfinished_day = *unfinished_day,
            ExportRow::Rules(rules) => self.rules.push(rules.clone()),
            ExportRow::Entry { kind, time_ms, day, amounts, .. } => {
                self.day = day.unwrap_or(day_of(*time_ms));
                if kind == entry_kind_name(RebatesPaid) {
                    let sums = self.days.entry(self.day).or_default();
                    accumulate(&mut sums.bonus_pool_received, gain(amounts, Account::Bonus));
                }
            }
            ExportRow::Line { kind, miner, amounts, fee_atomic, .. } => {
                if let Some(fee) = fee_atomic {
                    let fees = &mut self.miners.entry(miner.clone()).or_default().fees;
                    accumulate(fees.entry(self.day).or_default(), fee.0);
                }
                let kind = EntryKindName::from(kind.as_str());
                if let OpenEnum::Known(kind @ (RebatesPaid | CommissionsPaid | BonusPaid)) = kind {
                    let paid = &mut self.miners.entry(miner.clone()).or_default().paid;
                    let sum = paid.entry((self.day, kind)).or_default();
                    accumulate(sum, gain(amounts, Account::Mature));
                }
            }
            ExportRow::Bonus(bonus) => {
                let (bonus, work, paid) = (bonus.clone(), 0, 0);
                self.bonuses.insert(bonus.day, BonusTotals { bonus, work, paid });
            }
            ExportRow::BonusPart(part) => self.part(part),
            ExportRow::Work(work) => self.work.add(work),
            ExportRow::Credit(credit) => self.credit(credit),
            ExportRow::Accounts { .. } | ExportRow::Miner { .. } => {}
        }
    }

    /// Returns all discrepancies.
    pub(super) fn finish(mut self) -> Vec<String> {
        if !self.rules.is_empty() {
            let (credits, bonuses) = (self.credits, self.bonuses.len());
            println!("recomputed {credits} credits, {bonuses} bonuses");
        }
        for (miner, unmatched) in std::mem::take(&mut self.miners) {
            for ((day, kind), paid) in unmatched.paid {
                self.compare(&miner, day, entry_kind_name(kind), paid, 0);
            }
        }
        for (day, sums) in std::mem::take(&mut self.days) {
            self.compare(
                "the bonus pool",
                day,
                "income",
                sums.bonus_pool_received,
                sums.bonus_pool_due,
            );
            let (paid, owed) = (sums.commissions, sums.to_referrers);
            if paid > owed || self.unfinished_day != Some(day) {
                self.compare("all referrers", day, "commission", paid, owed);
            }
        }
        for (day, BonusTotals { bonus, work, paid }) in std::mem::take(&mut self.bonuses) {
            let found = bonus.shared_work.0;
            if found != work {
                let problem =
                    format!("the bonus, day {day}: shared_work is {found}, expected {work}");
                self.problems.push(problem);
            }
            self.compare("the bonus", day, "amount paid", bonus.paid_atomic.0, paid);
        }
        self.problems
    }

    fn credit(&mut self, credit: &CreditRow) {
        let (miner, day, fee) = (credit.miner.as_str(), credit.day, credit.fee_atomic.0);
        self.credits += 1;
        self.problems.extend(self.work.check(credit));
        for (kind, due) in
            [(RebatesPaid, credit.rebate_atomic.0), (CommissionsPaid, credit.commission_atomic.0)]
        {
            let paid = self.take_paid(miner, day, kind);
            self.compare(miner, day, entry_kind_name(kind), paid, due);
        }
        let unmatched = self.miners.get_mut(miner);
        let line_fees = unmatched.map_or(0, |unmatched| unmatched.take_fees(day, fee));
        self.compare(miner, day, "fee", fee, line_fees);
        let rules = self.rules_on(day.saturating_add(1));
        if !rules.iter().any(|rules| matches_rules(credit, rules)) {
            let problem = format!("{miner}, day {day}: the credit does not match the rules");
            self.problems.push(problem);
        }
        let sums = self.days.entry(day).or_default();
        accumulate(&mut sums.to_referrers, credit.to_referrer_atomic.0);
        accumulate(&mut sums.commissions, credit.commission_atomic.0);
        accumulate(&mut sums.bonus_pool_due, credit.to_pot_atomic.0);
    }

    fn part(&mut self, BonusPartRow { day, miner, work }: &BonusPartRow) {
        let paid = self.take_paid(miner, *day, BonusPaid);
        let mut due = 0;
        if let Some(shared) = self.bonuses.get_mut(day) {
            accumulate(&mut shared.work, work.0);
            accumulate(&mut shared.paid, paid);
            let bonus = &shared.bonus;
            if bonus.pot_atomic.0 >= bonus.pot_min_atomic.0 && (bonus.is_done || paid > 0) {
                due = mul_div(bonus.pot_atomic.0, work.0, bonus.shared_work.0);
            }
        }
        self.compare(miner, *day, entry_kind_name(BonusPaid), paid, due);
    }

    /// Returns all rules that were in force at some time on a day. The ledger does not record the
    /// time of day at which a run began.
    fn rules_on(&self, day: u64) -> &[RulesRow] {
        let until = self.rules.partition_point(|each| day_of(each.time_ms) <= day);
        let rules = &self.rules[..until];
        let earlier = rules.partition_point(|each| day_of(each.time_ms) < day);
        &rules[earlier.saturating_sub(1)..]
    }

    fn take_paid(&mut self, miner: &str, day: u64, kind: EntryKind) -> u128 {
        let unmatched = self.miners.get_mut(miner);
        let paid = unmatched.and_then(|unmatched| unmatched.paid.remove(&(day, kind)));
        paid.unwrap_or(0)
    }

    fn compare(&mut self, subject: &str, day: u64, field: &str, found: u128, computed: u128) {
        if found != computed {
            let (found, computed) = (self.coin.amount(found), self.coin.amount(computed));
            let problem = format!("{subject}, day {day}: {field} is {found}, expected {computed}");
            self.problems.push(problem);
        }
    }
}

impl Unmatched {
    /// Removes and sums the fees up to `day`. Also takes whole later days as long as the sum stays
    /// within `credited`, because a run that lasts past the next midnight includes them.
    fn take_fees(&mut self, day: u64, credited: u128) -> u128 {
        let mut sum = 0_u128;
        while let Some(first) = self.fees.first_entry()
            && (*first.key() <= day || sum.saturating_add(*first.get()) <= credited)
        {
            accumulate(&mut sum, first.remove());
        }
        sum
    }
}

/// Returns whether the credit's rebate, commission and bonus pool contribution match these rules.
/// An export does not identify referred miners, so the commission may be either correct or absent.
fn matches_rules(credit: &CreditRow, rules: &RulesRow) -> bool {
    let (fee, mut left) = (credit.fee_atomic.0, credit.set_aside_atomic.0);
    if left > fee {
        return false;
    }
    let reached = rules.tiers.iter().filter(|tier| {
        credit.hashrate.0 >= tier.hashrate_min.0 && credit.loyal_days >= tier.days_min
    });
    let manual_bps = rules.address_rebates_bps.get(&credit.miner).copied();
    let best = reached.map(|tier| tier.rebate_bps).chain(manual_bps).max();
    let rebate_bps = best.filter(|_| fee > 0).unwrap_or(0);
    let mut take = |amount: u128, bps: u32| {
        let part = mul_div(amount, bps.into(), 10_000).min(left);
        left -= part;
        part
    };
    let rebate = take(fee, rebate_bps);
    let to_referrer = match credit.to_referrer_atomic.0 {
        0 => 0,
        _ => take(fee - rebate, rules.referral_bps),
    };
    credit.rebate_bps == rebate_bps
        && credit.rebate_atomic.0 == rebate
        && credit.to_referrer_atomic.0 == to_referrer
        && credit.to_pot_atomic.0 == take(fee - rebate, rules.pot_bps)
}

/// Returns `floor(amount * part / whole)`, or 0 if `whole` is 0.
fn mul_div(amount: u128, part: u128, whole: u128) -> u128 {
    let share = (U256::from(amount) * U256::from(part)).checked_div(U256::from(whole));
    share.map_or(0, |share| share.saturating_to())
}

/// Returns the amount credited to an account. Credits are never negative, so a negative amount
/// yields `u128::MAX`, which never matches the amount due.
fn gain(amounts: &Amounts, account: Account) -> u128 {
    let amount = amounts.get(account_name(account));
    amount.map_or(0, |amount| amount.parse().unwrap_or(u128::MAX))
}

fn accumulate(sum: &mut u128, amount: u128) {
    *sum = sum.saturating_add(amount);
}

#[cfg(test)]
mod tests;
