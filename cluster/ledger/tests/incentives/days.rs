//! Day counting for fee tiers, referrals, and weekly and monthly bonuses.

use raftpool_base::time::DAY_MS;
use raftpool_ledger::command::BonusPeriod::{Month, Week};
use raftpool_ledger::incentives::Period;

use super::pool::*;

/// First and last day of each period, computed as `date -ud 2028-02-01 +%s` divided by 86,400.
const PERIODS: [(&str, BonusPeriod, u64, u64); 9] = [
    ("28 December 2026 to 3 January", Week, 20_815, 20_821),
    ("28 February 2028 to 5 March", Week, 21_242, 21_248),
    ("December 2026", Month, 20_788, 20_818),
    ("January 2027", Month, 20_819, 20_849),
    ("February 2027", Month, 20_850, 20_877),
    ("April 2027", Month, 20_909, 20_938),
    ("February 2028, of a leap year", Month, 21_215, 21_243),
    ("February 2000, of a leap year", Month, 10_988, 11_016),
    ("February 2100, of no leap year", Month, 47_513, 47_540),
];

#[test]
fn bonus_covers_calendar_period_and_is_paid_after_it() {
    for (label, kind, first_day, last_day) in PERIODS {
        let period = Period { first_day, last_day };
        let mut ledger = TestLedger::on(first_day - 1, only_bonus(kind, 0, 0));
        ledger.now_ms += DAY_MS - 1;
        ledger.mine("before", 1);
        ledger.end_day();
        ledger.mine("first", 1);
        ledger.apply_ok(fund_bonus_pool(1_000));
        for day in first_day..=last_day {
            ledger.run_on(day);
            let next = ledger.view().next_bonus(ledger.now_ms).unwrap().unwrap();
            assert_eq!((next.period, next.bonus_pool_atomic), (period, 1_000), "{label}");
        }
        ledger.now_ms += DAY_MS - 1;
        ledger.mine("last", 2);
        ledger.now_ms += 1;
        ledger.mine("after", 1);
        ledger.finish_run();
        let received =
            ["before", "first", "last", "after"].map(|miner| ledger.incentive_totals(miner)[2]);
        assert_eq!(received, [0, 333, 666, 0], "{label}");
        assert_eq!(ledger.view().bonus(last_day).unwrap().unwrap().period, period);
        assert_eq!(ledger.accounts().bonus_atomic, 1);
    }
}

#[test]
fn rule_change_pays_no_bonus_for_a_finished_period() {
    // Sunday, 31 January 2027 ends a week and a month.
    let mut ledger = TestLedger::on(MONDAY + 27, only_bonus(Week, 0, 0));
    ledger.mine("a", 1);
    ledger.apply_ok(fund_bonus_pool(1_000));
    ledger.end_day();
    ledger.apply_ok(fund_bonus_pool(500));
    for kind in [Some(Month), Some(Week), None, Some(Week)] {
        ledger.apply_ok(set_incentives(kind.map(|kind| only_bonus(kind, 0, 0))));
        ledger.end_day();
        assert_eq!(ledger.incentive_totals("a")[2], 1_000);
    }
}

#[test]
fn bonus_thresholds_are_inclusive() {
    let mut rules = only_bonus(Week, 1_400, 2);
    rules.bonus.as_mut().unwrap().pot_min_atomic = 720;
    // The total is 100. Half of the average day of a miner with 14 is 1.
    let work = [("enough", [13, 1]), ("small", [12, 1]), ("uneven", [14, 1]), ("large", [29, 29])];
    for (bonus_pool, expected) in [(719, [0; 4]), (720, [140, 0, 0, 580])] {
        let mut ledger = TestLedger::on(MONDAY, rules.clone());
        ledger.run_on(SUNDAY - 1);
        ledger.apply_ok(fund_bonus_pool(bonus_pool));
        for day in 0..2 {
            work.iter().for_each(|(miner, days)| ledger.mine(miner, days[day]));
            ledger.end_day();
        }
        assert_eq!(work.map(|(miner, _)| ledger.incentive_totals(miner)[2]), expected);
    }
}

#[test]
fn hashrate_covers_30_days_and_loyalty_90_days() {
    let tiers = [tier(30, 0, 1_000), tier(30, 90, 2_000)];
    let mut ledger = TestLedger::on(MONDAY, only_tiers(&tiers));
    for days in 1..=92 {
        ledger.mine("a", 30);
        ledger.end_day();
        let credit = ledger.credits("a")[0];
        assert_eq!((credit.hashrate, credit.loyal_days), (days.min(30).into(), days.min(90)));
        let rebate = match days {
            ..30 => 0,
            30..90 => 3_000,
            90.. => 6_000,
        };
        assert_eq!(credit.rebate_atomic, rebate, "after {days} days");
    }
    for (hashrate, loyal_days) in [(30_000, 90), (30_001, 1)] {
        let mut ledger = ledger.clone();
        ledger.mine("a", hashrate);
        ledger.end_day();
        assert_eq!(ledger.credits("a")[0].loyal_days, loyal_days);
    }
}

#[test]
fn referral_earns_commissions_for_365_days_from_binding() {
    let mut ledger = TestLedger::on(MONDAY - 1, rules());
    ledger.mine("payee", 1);
    ledger.mine("a", 1);
    ledger.now_ms += DAY_MS;
    ledger.refer(1, "payee");
    ledger.bind("a", 1);
    for (day, sum) in [(0, 100), (364, 200), (365, 200)] {
        ledger.run_on(MONDAY + day);
        ledger.bind("a", 1);
        ledger.mine("a", 1);
        ledger.end_day();
        assert_eq!(ledger.incentive_totals("payee")[1], sum, "day {day}");
    }
}

#[test]
fn next_run_credits_skipped_days_and_their_bonus() {
    let mut ledger = TestLedger::on(SUNDAY - 1, rules());
    for _ in 0..4 {
        ledger.mine("a", 10);
        ledger.now_ms += DAY_MS;
    }
    ledger.mine("a", 500);
    ledger.finish_run();
    let [credit] = ledger.credits("a")[..] else { panic!("one credit for all of them") };
    assert_eq!((credit.day, credit.fee_atomic), (SUNDAY + 2, 40_000));
    assert_eq!(ledger.incentive_totals("a"), [8_000, 0, 3_200]);
    assert_eq!(ledger.view().open_fees_atomic("a").unwrap(), 500_000);
}

#[test]
fn fees_during_a_stalled_run_are_credited_once() {
    let mut ledger = TestLedger::on(MONDAY, only_tiers(&[tier(0, 0, 1_000)]));
    let miners: Vec<_> = (0..100).map(|number| format!("m{number}")).collect();
    for _ in 0..3 {
        miners.iter().for_each(|miner| ledger.mine(miner, 1));
        ledger.now_ms += DAY_MS;
        ledger.apply_ok(STEP);
    }
    assert_eq!(ledger.view().credit_run().unwrap().day, MONDAY);
    ledger.finish_run();
    assert!(miners.iter().all(|miner| ledger.incentive_totals(miner) == [300, 0, 0]));
    assert_eq!(ledger.accounts().incentives_atomic, 0);
}

#[test]
fn disabling_incentives_returns_set_aside_funds_and_stops_runs() {
    let mut ledger = TestLedger::on(MONDAY, rules());
    let before = ledger.accounts().reserve_atomic;
    ledger.mine("a", 30);
    assert_eq!(ledger.accounts().incentives_atomic, 15_600);
    ledger.apply_ok(set_incentives(None));
    ledger.end_day();
    assert_eq!(ledger.accounts().reserve_atomic, before - 30 * 49_000);
    ledger.mine("a", 30);
    ledger.now_ms += DAY_MS;
    assert!(!ledger.is_due());
}

#[test]
fn extreme_clock_values_do_not_stop_the_ledger() {
    for kind in [Week, Month] {
        let mut ledger = TestLedger::on(0, only_bonus(kind, 0, 0));
        ledger.apply_ok(fund_bonus_pool(1_000));
        // Day 2,932,896 is the last day of the year 9999.
        for day in [0, 1, 4, 31, 2_932_896, 2_932_897, 2_932_930, 1 << 31, u64::MAX / DAY_MS] {
            ledger.run_on(day);
            ledger.mine("a", 1);
        }
        assert_eq!(ledger.incentive_totals("a")[2], 1_000);
    }
}

#[test]
fn income_separates_rebates_commissions_and_bonuses() {
    let mut ledger = TestLedger::on(SUNDAY, rules());
    ledger.own_all(1, &["payee"]);
    ledger.refer(1, "payee");
    ledger.mine("a", 30);
    ledger.bind("a", 1);
    ledger.apply_ok(fund_bonus_pool(500));
    ledger.end_day();
    let income = ledger.view().income(0, 0, 100).unwrap().days[&(SUNDAY + 1)];
    // 20% of a fee of 30,000, and 10% of the rest each.
    let parts = [income.rebates_atomic(), income.commissions_atomic, income.bonuses_atomic];
    assert_eq!(parts, [6_000, 2_400, 2_900]);
}
