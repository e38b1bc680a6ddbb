//! Naive model of rebates, commissions and bonuses, as specified in docs/mining/incentives.md.
//!
//! It stores every day's work and every fee, walks the calendar day by day, and performs a whole
//! run at once. `tests/incentives` covers commands between the steps of a run.

use std::collections::{BTreeMap, BTreeSet};

use raftpool_base::time::DAY_MS;
use raftpool_ledger::command::{Account, BonusPeriod, BonusRules, Incentives, Scheme, Settings};
use raftpool_ledger::incentives::Credit;
use raftpool_ledger::view::LedgerView;

use super::users::UserModel;

#[derive(Default)]
pub struct IncentiveModel {
    rules: Option<Incentives>,
    pub people: UserModel,
    pub bonus_pool: u64,
    /// Number of occurrences of each case, for the coverage check.
    pub case_counts: BTreeMap<String, u64>,
    /// Work by address and day.
    work: BTreeMap<String, BTreeMap<u64, u128>>,
    /// Fractional PPS and FPPS fees by address, in 2^-64 atomic units.
    fractions: BTreeMap<String, u128>,
    /// Fees that no run has processed yet.
    fees: Vec<Fee>,
    /// Credits from the latest run.
    credits: BTreeMap<String, Credit>,
    /// The first day that has had no run.
    next_day: u64,
    announced_on: u64,
}

struct Fee {
    miner: String,
    day: u64,
    amount: u64,
    set_aside: u64,
    source: Account,
}

/// The transfers of a run, excluding contributions to the bonus pool.
#[derive(Default)]
pub struct Run {
    pub credited: Vec<(String, u64)>,
    pub returned: Vec<(Account, u64)>,
}

impl IncentiveModel {
    /// Applies new rules, or returns `None` if they are rejected.
    pub fn set_rules(&mut self, settings: &Settings, now_ms: u64) -> Option<()> {
        let rules = settings.incentives.as_deref().cloned();
        let new = rules.clone().unwrap_or_default();
        let is_unreachable =
            |bonus: BonusRules| bonus.period() == BonusPeriod::Week && bonus.days_min > 7;
        if max_incentive_bps(&new) + settings.donation_bps > 10_000
            || new.bonus.is_some_and(is_unreachable)
        {
            self.count_case("rules refused", true);
            return None;
        }
        if self.bonus().map(|bonus| bonus.period) != new.bonus.map(|bonus| bonus.period) {
            self.announced_on = now_ms / DAY_MS;
        }
        self.people.are_referrals_offered = new.referral_bps > 0;
        self.rules = rules;
        Some(())
    }

    pub fn count_case(&mut self, case: &str, is_met: bool) {
        *self.case_counts.entry(case.into()).or_default() += u64::from(is_met);
    }

    pub fn count_fee_case(&mut self, scheme: Scheme, is_met: bool) {
        self.count_case(&format!("fee: {}", scheme.as_str_name()), is_met);
    }

    pub fn is_setting_aside(&self) -> bool {
        self.rules.as_ref().is_some_and(|rules| max_incentive_bps(rules) > 0)
    }

    pub fn bonus(&self) -> Option<BonusRules> {
        self.rules.as_ref()?.bonus
    }

    pub fn set_aside(&self) -> u64 {
        self.fees.iter().map(|fee| fee.set_aside).sum()
    }

    pub fn record_work(&mut self, miner: &str, now_ms: u64, work: u64) {
        self.people.first_share_ms.entry(miner.into()).or_insert(now_ms);
        let days = self.work.entry(miner.into()).or_default();
        *days.entry(now_ms / DAY_MS).or_default() += u128::from(work);
    }

    /// Adds `fee`, in 2^-64 atomic units, to the miner's carried fraction and returns the whole
    /// units.
    pub fn carry(&mut self, miner: &str, fee: u128) -> u64 {
        let sum = self.fractions.entry(miner.into()).or_default();
        let whole = (*sum + fee) >> 64;
        *sum = (*sum + fee) % (1 << 64);
        whole as u64
    }

    /// Records a fee of which `source` retained `kept`, and returns the amount set aside from that.
    pub fn record_fee(
        &mut self,
        miner: &str,
        now_ms: u64,
        amount: u64,
        source: Account,
        kept: u64,
    ) -> u64 {
        let bps = self.rules.as_ref().map_or(0, max_incentive_bps);
        let most = (u128::from(amount) * u128::from(bps)).div_ceil(10_000) as u64;
        let set_aside = most.min(kept);
        self.count_case("fee: too little is kept", kept < most);
        if most > 0 {
            self.fees.push(Fee {
                miner: miner.into(),
                day: now_ms / DAY_MS,
                amount,
                set_aside,
                source,
            });
        }
        set_aside
    }

    /// Asserts that the ledger's latest run matches the model.
    pub fn compare(&self, view: &LedgerView<'_>) {
        for miner in self.work.keys() {
            let newest = view.credits(miner, None, 1).unwrap().pop();
            let actual = newest.filter(|credit| credit.day + 1 == self.next_day);
            assert_eq!(actual.as_ref(), self.credits.get(miner), "{miner}");
            let open = self.fees.iter().filter(|fee| fee.miner == *miner);
            let open: u64 = open.map(|fee| fee.amount).sum();
            assert_eq!(view.open_fees_atomic(miner).unwrap(), open, "{miner}");
        }
        self.people.compare(view);
    }

    /// Credits the day before `today`, unless it was already credited.
    pub fn run(&mut self, today: u64, held: &BTreeSet<String>) -> Run {
        let mut run = Run::default();
        let days = self.next_day..today;
        if days.is_empty() || self.rules.is_none() && self.set_aside() == 0 {
            return run;
        }
        self.next_day = today;
        self.credits.clear();
        for miner in self.work.keys().cloned().collect::<Vec<_>>() {
            self.credit(&miner, today - 1, &mut run);
        }
        if let Some(bonus) = self.bonus() {
            let begins = |day: u64| begins_period(bonus.period(), day);
            let last = days.rev().find(|day| begins(day + 1));
            if let Some(last) = last.filter(|last| *last >= self.announced_on) {
                let first = (0..=last).rev().find(|day| begins(*day)).unwrap();
                self.distribute_bonus_pool(bonus, last, last + 1 - first, held, &mut run);
            }
        }
        run
    }

    fn credit(&mut self, miner: &str, day: u64, run: &mut Run) {
        let is_due = |fee: &mut Fee| fee.miner == miner && fee.day <= day;
        let fees: Vec<Fee> = self.fees.extract_if(.., is_due).collect();
        if fees.is_empty() {
            return;
        }
        let rules = self.rules.clone().unwrap_or_default();
        let mut credit = self.tier_credit(&rules, miner, day);
        credit.fee_atomic = fees.iter().map(|fee| fee.amount).sum();
        credit.set_aside_atomic = fees.iter().map(|fee| fee.set_aside).sum();
        let mut remaining = credit.set_aside_atomic;

        let rebate =
            self.take("rebate", part(credit.fee_atomic, credit.rebate_bps), &mut remaining);
        credit.rebate_atomic = rebate;
        run.credited.push((miner.into(), rebate));
        let rest = credit.fee_atomic - rebate;
        match self.people.payee_for(miner, day) {
            Ok(payee) => {
                let commission =
                    self.take("commission", part(rest, rules.referral_bps), &mut remaining);
                credit.to_referrer_atomic = commission;
                self.people.record_commission(miner, commission);
                if commission > 0 {
                    let payee_credit = self.credits.entry(payee.clone()).or_default();
                    payee_credit.day = day;
                    payee_credit.commission_atomic += commission;
                }
                run.credited.push((payee, commission));
            }
            Err(reason) => self.count_case(reason, part(rest, rules.referral_bps) > 0),
        }
        let bonus_pool_bps = rules.bonus.map_or(0, |bonus| bonus.fee_part_bps);
        credit.to_pot_atomic =
            self.take("into the pot", part(rest, bonus_pool_bps), &mut remaining);
        self.bonus_pool += credit.to_pot_atomic;

        self.count_case("rebate: of a missed day", rebate > 0 && fees[0].day < day);
        self.count_case("returned: switched off", self.rules.is_none());
        let mut sources = BTreeMap::<Account, u128>::new();
        for fee in fees.iter().filter(|fee| fee.set_aside > 0) {
            *sources.entry(fee.source).or_default() += u128::from(fee.set_aside);
        }
        while let Some((source, own)) = sources.pop_first() {
            let back =
                (u128::from(remaining) * own / (own + sources.values().sum::<u128>())) as u64;
            remaining -= back;
            run.returned.push((source, back));
        }
        self.credits.insert(miner.into(), credit);
    }

    /// Returns a miner's credit for `day`, with the rebate rate and the metrics that determine it.
    fn tier_credit(&mut self, rules: &Incentives, miner: &str, day: u64) -> Credit {
        let together = self.people.counted_with(miner);
        let month: u128 = self.days(&together, day, 30).iter().sum();
        let hashrate = (month / (30 * 86_400)) as u64;
        let loyal_days = active_days(&self.days(&together, day, 90), month, 30);
        let tiers = rules.tiers.iter().copied();
        let reached =
            tiers.filter(|tier| hashrate >= tier.hashrate_min && loyal_days >= tier.days_min);
        let best = reached.max_by_key(|tier| tier.rebate_bps).unwrap_or_default();
        let manual_bps = rules.address_rebates_bps.get(miner).copied().unwrap_or(0);
        let is_by_tier = best.rebate_bps > manual_bps;
        self.count_case("rebate: by hand", manual_bps > best.rebate_bps);
        self.count_case("rebate: by hashrate", is_by_tier && best.hashrate_min > 0);
        self.count_case("rebate: by loyalty", is_by_tier && best.days_min > 0);
        self.count_case("rebate: counted together", is_by_tier && together.len() > 1);
        Credit {
            day,
            addresses: together.len() as u32,
            hashrate,
            loyal_days,
            rebate_bps: best.rebate_bps.max(manual_bps),
            ..self.credits.remove(miner).unwrap_or_default()
        }
    }

    /// Deducts `requested` from the remaining set-aside, capped at that remainder, and returns the
    /// amount deducted.
    fn take(&mut self, case: &str, requested: u64, remaining: &mut u64) -> u64 {
        let taken = requested.min(*remaining);
        *remaining -= taken;
        self.count_case(case, taken > 0);
        self.count_case(&format!("{case}: capped"), taken < requested);
        taken
    }

    fn distribute_bonus_pool(
        &mut self,
        rules: BonusRules,
        last: u64,
        length: u64,
        held: &BTreeSet<String>,
        run: &mut Run,
    ) {
        let counts = |miner: &String| miner != "pool" && !held.contains(miner);
        let all: Vec<String> = self.work.keys().cloned().collect();
        let mut sharing = Vec::new();
        for miner in &all {
            let work = |miners: &[String]| self.days(miners, last, length).iter().sum::<u128>();
            let mut together = self.people.counted_with(miner);
            together.retain(counts);
            let days = active_days(&self.days(&together, last, length), work(&together), length);
            let has_mark = work(&together) * 10_000 >= work(&all) * u128::from(rules.mark_bps);
            let own = work(std::slice::from_ref(miner));
            if own == 0 || !counts(miner) {
                self.count_case("no bonus: held", own > 0 && held.contains(miner));
            } else if has_mark && days >= rules.days_min {
                sharing.push((miner.clone(), own));
            } else {
                self.count_case("no bonus: below the mark", days >= rules.days_min);
                self.count_case("no bonus: too few days", has_mark);
            }
        }
        let bonus_pool = self.bonus_pool;
        if bonus_pool < rules.pot_min_atomic {
            return self.count_case("no bonus: small pot", bonus_pool > 0 && !sharing.is_empty());
        }
        let total: u128 = sharing.iter().map(|(_, own)| own).sum();
        for (miner, own) in sharing {
            let bonus = (u128::from(bonus_pool) * own / total) as u64;
            self.bonus_pool -= bonus;
            self.count_case(&format!("bonus: {}", rules.period().as_str_name()), bonus > 0);
            run.credited.push((miner, bonus));
        }
    }

    /// Returns the combined work of `miners` for each of the `count` days up to and including
    /// `last`.
    fn days(&self, miners: &[String], last: u64, count: u64) -> Vec<u128> {
        let known: Vec<_> = miners.iter().filter_map(|miner| self.work.get(miner)).collect();
        let on = |day| known.iter().filter_map(|days| days.get(&day)).sum();
        (0..=last).rev().take(count as usize).map(on).collect()
    }
}

/// Returns the largest part of a fee that `rules` can pay out, in basis points, rounded up.
fn max_incentive_bps(rules: &Incentives) -> u32 {
    let tiers = rules.tiers.iter().map(|tier| &tier.rebate_bps);
    let rebates = tiers.chain(rules.address_rebates_bps.values()).chain(&[0]);
    let remainder_bps = rules.referral_bps + rules.bonus.map_or(0, |bonus| bonus.fee_part_bps);
    let totals = rebates.map(|rebate| rebate * 10_000 + (10_000 - rebate) * remainder_bps);
    totals.max().unwrap().div_ceil(10_000)
}

fn part(amount: u64, bps: u32) -> u64 {
    (u128::from(amount) * u128::from(bps) / 10_000) as u64
}

/// Counts the days whose work is nonzero and at least half of the daily average, `sum / length`.
fn active_days(days: &[u128], sum: u128, length: u64) -> u32 {
    let is_active = |work: &&u128| **work > 0 && **work * 2 * u128::from(length) >= sum;
    days.iter().filter(is_active).count() as u32
}

fn begins_period(period: BonusPeriod, day: u64) -> bool {
    if period == BonusPeriod::Week {
        // 5 January 1970 was a Monday.
        return day % 7 == 4;
    }
    let mut first = 0;
    for year in 1970..2100 {
        let february = if year % 4 == 0 { 29 } else { 28 };
        for length in [31, february, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31] {
            if first >= day {
                return first == day;
            }
            first += length;
        }
    }
    unreachable!("no story lasts until 2100")
}
