//! Day counting for fee tiers, referrals, and weekly and monthly bonuses.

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
fn a_bonus_is_for_the_days_of_the_calendar_and_paid_after_the_last() {
    for (what, kind, first_day, last_day) in PERIODS {
        let period = Period { first_day, last_day };
        let mut books = Books::on(first_day - 1, only_bonus(kind, 0, 0));
        books.now_ms += DAY_MS - 1;
        books.mine("before", 1);
        books.end_day();
        books.mine("first", 1);
        books.done(fill_pot(1_000));
        for day in first_day..=last_day {
            books.run_on(day);
            let next = books.view().next_bonus(books.now_ms).unwrap().unwrap();
            assert_eq!((next.period, next.pot_atomic), (period, 1_000), "{what}");
        }
        books.now_ms += DAY_MS - 1;
        books.mine("last", 2);
        books.now_ms += 1;
        books.mine("after", 1);
        books.finish_run();
        let got = ["before", "first", "last", "after"].map(|miner| books.got(miner)[2]);
        assert_eq!(got, [0, 333, 666, 0], "{what}");
        assert_eq!(books.view().bonus(last_day).unwrap().unwrap().period, period);
        assert_eq!(books.accounts().bonus_atomic, 1);
    }
}

#[test]
fn a_period_that_is_over_gets_no_bonus_by_a_new_announcement() {
    // Sunday, 31 January 2027 ends a week and a month.
    let mut books = Books::on(MONDAY + 27, only_bonus(Week, 0, 0));
    books.mine("a", 1);
    books.done(fill_pot(1_000));
    books.end_day();
    books.done(fill_pot(500));
    for kind in [Some(Month), Some(Week), None, Some(Week)] {
        books.done(set(kind.map(|kind| only_bonus(kind, 0, 0))));
        books.end_day();
        assert_eq!(books.got("a")[2], 1_000);
    }
}

#[test]
fn mark_days_and_least_pot_are_reached_exactly() {
    let mut rules = only_bonus(Week, 1_400, 2);
    rules.bonus.as_mut().unwrap().pot_min_atomic = 720;
    // The total is 100. Half of the average day of a miner with 14 is 1.
    let work = [("enough", [13, 1]), ("small", [12, 1]), ("uneven", [14, 1]), ("large", [29, 29])];
    for (pot, wanted) in [(719, [0; 4]), (720, [140, 0, 0, 580])] {
        let mut books = Books::on(SUNDAY - 1, rules.clone());
        books.done(fill_pot(pot));
        for day in 0..2 {
            work.iter().for_each(|(miner, days)| books.mine(miner, days[day]));
            books.end_day();
        }
        assert_eq!(work.map(|(miner, _)| books.got(miner)[2]), wanted);
    }
}

#[test]
fn hashrate_is_of_30_days_and_loyalty_of_90() {
    let tiers = [tier(30, 0, 1_000), tier(30, 90, 2_000)];
    let mut books = Books::on(MONDAY, only_tiers(&tiers));
    for days in 1..=92 {
        books.mine("a", 30);
        books.end_day();
        let credit = books.credits("a")[0];
        assert_eq!((credit.hashrate, credit.loyal_days), (days.min(30).into(), days.min(90)));
        let rebate = match days {
            ..30 => 0,
            30..90 => 3_000,
            90.. => 6_000,
        };
        assert_eq!(credit.rebate_atomic, rebate, "after {days} days");
    }
    // 29 days at 30 and one day at 930 average 60.
    for (hashrate, loyal_days) in [(930, 90), (931, 1)] {
        let mut books = books.clone();
        books.mine("a", hashrate);
        books.end_day();
        assert_eq!(books.credits("a")[0].loyal_days, loyal_days);
    }
}

#[test]
fn a_referral_brings_commissions_for_365_days_from_that_of_the_binding() {
    let mut books = Books::on(MONDAY - 1, rules());
    books.mine("payee", 1);
    books.mine("a", 1);
    books.now_ms += DAY_MS;
    books.refer(1, "payee");
    books.bind("a", 1);
    for (day, sum) in [(0, 100), (364, 200), (365, 200)] {
        books.run_on(MONDAY + day);
        books.bind("a", 1);
        books.mine("a", 1);
        books.end_day();
        assert_eq!(books.got("payee")[1], sum, "day {day}");
    }
}

#[test]
fn days_without_a_run_are_credited_with_the_next_one_and_so_is_their_bonus() {
    let mut books = Books::on(SUNDAY - 1, rules());
    for _ in 0..4 {
        books.mine("a", 10);
        books.now_ms += DAY_MS;
    }
    books.mine("a", 500);
    books.finish_run();
    let [credit] = books.credits("a")[..] else { panic!("one credit for all of them") };
    assert_eq!((credit.day, credit.fee_atomic), (SUNDAY + 2, 40_000));
    assert_eq!(books.got("a"), [8_000, 0, 3_200]);
    assert_eq!(books.view().open_fees_atomic("a").unwrap(), 500_000);
}

#[test]
fn fees_beside_a_run_that_stands_still_for_days_are_credited_once() {
    let mut books = Books::on(MONDAY, only_tiers(&[tier(0, 0, 1_000)]));
    let miners: Vec<_> = (0..100).map(|number| format!("m{number}")).collect();
    for _ in 0..3 {
        miners.iter().for_each(|miner| books.mine(miner, 1));
        books.now_ms += DAY_MS;
        books.done(STEP);
    }
    assert_eq!(books.view().credit_run().unwrap().day, MONDAY);
    books.finish_run();
    assert!(miners.iter().all(|miner| books.got(miner) == [300, 0, 0]));
    assert_eq!(books.accounts().incentives_atomic, 0);
}

#[test]
fn what_was_set_aside_returns_when_incentives_are_off_and_then_no_run_is_due() {
    let mut books = Books::on(MONDAY, rules());
    let before = books.accounts().reserve_atomic;
    books.mine("a", 30);
    assert_eq!(books.accounts().incentives_atomic, 15_600);
    books.done(set(None));
    books.end_day();
    assert_eq!(books.accounts().reserve_atomic, before - 30 * 49_000);
    books.mine("a", 30);
    books.now_ms += DAY_MS;
    assert!(!books.is_due());
}

#[test]
fn no_time_of_a_wrong_clock_stops_the_ledger() {
    for kind in [Week, Month] {
        let mut books = Books::on(0, only_bonus(kind, 0, 0));
        books.done(fill_pot(1_000));
        // Day 2,932,896 is the last day of the year 9999.
        for day in [0, 1, 4, 31, 2_932_896, 2_932_897, 2_932_930, 1 << 31, u64::MAX / DAY_MS] {
            books.run_on(day);
            books.mine("a", 1);
        }
        assert_eq!(books.got("a")[2], 1_000);
    }
}
