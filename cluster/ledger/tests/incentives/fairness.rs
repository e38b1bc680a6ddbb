//! Routine events cost no miner an incentive. Each loss is also shown under the earlier rules.

use raftpool_base::time::{DAY_MS, HOUR_MS};
use raftpool_ledger::Rule;
use raftpool_ledger::command::BonusPeriod::{Month, Week};
use raftpool_ledger::users::UNMINED_PER_USER_MAX;

use super::pool::*;

const XEL: i64 = 100_000_000;

fn before_and_after<T>(rule: Rule, scenario: impl Fn(u32) -> T) -> [T; 2] {
    [rule.version() - 1, rule.version()].map(scenario)
}

#[test]
fn hold_delays_a_bonus_without_forfeiting_it() {
    let outcomes = before_and_after(Rule::HeldBonuses, |version| {
        let mut ledger = TestLedger::finalized_on(MONDAY, only_bonus(Week, 100, 5), version);
        ledger.apply_ok(fund_bonus_pool(50 * XEL as u64));
        for day in MONDAY..=SUNDAY {
            ledger.run_on(day);
            ledger.mine("held", 10_000);
            ledger.mine("free", 10_000);
        }
        ledger.apply_ok(hold("held", true));
        let period = ledger.view().next_bonus(ledger.now_ms).unwrap().unwrap().period;
        let days = ledger.view().bonus_progress("held", period).unwrap().days;
        ledger.end_day();
        let payee = Payee { address: "held".into(), debit_atomic: 2_000, transfer_atomic: 1_990 };
        ledger
            .assert_rejected(reserve_payout(1, vec![payee]), Rejection::AddressHeld("held".into()));
        (days, ["held", "free"].map(|miner| ledger.incentive_totals(miner)[2]))
    });
    assert_eq!(outcomes, [(0, [0, 50 * XEL]), (7, [25 * XEL; 2])]);
}

/// Announces 50 XEL at noon of `day`, when a miner with 90% of the hashrate joins. Returns the last
/// day of the advertised period, and that miner's bonus.
fn launch(version: u32, rules: Incentives, day: u64) -> (u64, i64) {
    let mut ledger = TestLedger::finalized_on(MONDAY - 3, Incentives::default(), version);
    while ledger.now_ms < day * DAY_MS {
        ledger.mine("early", 1_000);
        ledger.end_day();
    }
    ledger.now_ms += 12 * HOUR_MS;
    ledger.apply_ok(set_incentives(rules));
    ledger.apply_ok(fund_bonus_pool(50 * XEL as u64));
    let last_day = ledger.view().next_bonus(ledger.now_ms).unwrap().unwrap().period.last_day;
    for _ in day..=last_day {
        assert_eq!(ledger.view().bonuses(None, 1).unwrap(), []);
        ledger.mine("early", 1_000);
        ledger.mine("attracted", 9_000);
        ledger.end_day();
    }
    (last_day, ledger.incentive_totals("attracted")[2])
}

#[test]
fn miner_who_joins_at_the_announcement_shares_the_first_bonus() {
    let version = Rule::FirstBonus.version();
    assert_eq!(launch(version - 1, only_bonus(Week, 100, 5), MONDAY + 3), (SUNDAY, 0));
    for (day, weeks) in (MONDAY..).zip([0, 0, 1, 1, 1, 1, 1]) {
        assert_eq!(launch(version, only_bonus(Week, 100, 5), day), (SUNDAY + 7 * weeks, 45 * XEL));
    }
    assert_eq!(launch(version, only_bonus(Week, 100, 0), SUNDAY), (SUNDAY + 7, 45 * XEL));
    // 11 and 12 January 2027, and the ends of January and February.
    for (day, last_day) in [(20_829, 20_849), (20_830, 20_877)] {
        assert_eq!(launch(version, only_bonus(Month, 100, 20), day), (last_day, 45 * XEL));
    }
}

#[test]
fn growing_farm_keeps_its_active_days_and_its_rebate() {
    for factor in [3, 20, 1_000] {
        let [before, after] = before_and_after(Rule::LastingLoyalty, |version| {
            let rules = only_tiers(&[tier(0, 60, 1_000)]);
            let mut ledger = TestLedger::finalized_on(MONDAY, rules, version);
            for day in 0..110 {
                ledger.mine("farm", if day < 62 { 1_000 } else { 1_000 * factor });
                ledger.end_day();
            }
            let credits = ledger.credits("farm");
            let shown = ledger.view().tier_metrics("farm", credits[0].day).unwrap();
            assert_eq!(shown.loyal_days, credits[0].loyal_days);
            Vec::from_iter(credits.iter().rev().map(|it| (it.loyal_days, it.rebate_bps > 0)))
        });
        assert_eq!(before[77], (16, false));
        assert_eq!(after, Vec::from_iter((1..=110).map(|days| (days.min(90), days >= 60))));
    }
}

#[test]
fn promoter_who_never_mines_earns_at_a_proved_address_and_is_not_idle() {
    let mut earlier = TestLedger::finalized_on(MONDAY, rules(), Rule::Promoters.version() - 1);
    let signature = open_owner_session("blog", &[1; 32], earlier.now_ms + 1);
    earlier.assert_rejected(signature, Rejection::UnknownMiner("blog".into()));

    let mut ledger = TestLedger::on(MONDAY, rules());
    let session = ledger.session(1);
    assert!(!ledger.try_apply(follow_address(&session, "blog")));
    ledger.own(&session, "blog");
    ledger.apply_ok(set_referrer(&session, &name(1), "blog"));
    for (day, reader) in [(0, "a"), (300, "b"), (370, "c"), (380, "d")] {
        ledger.run_on(MONDAY + day);
        ledger.sweep();
        ledger.mine(reader, 1);
        ledger.bind(reader, 1);
        ledger.end_day();
    }
    assert_eq!(ledger.incentive_totals("blog"), [0, 400, 0]);
}

#[test]
fn account_proves_a_limited_number_of_unmined_addresses_even_if_it_removes_them() {
    let mut ledger = TestLedger::on(MONDAY, rules());
    let session = ledger.session(1);
    let proved = ledger.count_until_limit(|ledger, number| {
        ledger.run(as_user(&session, Change::UnfollowAddress(format!("blog{}", number - 1))));
        as_user(&session, Change::OwnAddress(ledger.sign(&format!("blog{number}"))))
    });
    assert_eq!(proved, UNMINED_PER_USER_MAX);
    assert_eq!(ledger.view().totals().unwrap().miners, proved);
    ledger.mine("rig", 1);
    ledger.own(&session, "rig");
    ledger.own_all(2, &["another blog"]);
}

#[test]
fn signature_of_an_unmined_address_is_remembered_only_if_an_account_accepted_it() {
    let mut ledger = TestLedger::on(MONDAY, rules());
    let (session, session_hash) = (ledger.session(1), vec![1; 32]);
    let opening = open_owner_session("blog", &session_hash, ledger.now_ms + HOUR_MS);
    ledger.apply_ok(opening.clone());
    let closing = CloseOwnerSession { miner: "blog".into(), session_hash: session_hash.clone() };
    ledger.apply_ok(Body::CloseOwnerSession(closing));
    ledger.apply_ok(opening.clone());
    let proof = AddressProof { miner: "blog".into(), owner_session_hash: session_hash };
    ledger.apply_ok(as_user(&session, Change::OwnAddress(proof)));
    ledger.assert_rejected(opening, Rejection::ChallengeUsed);
}
