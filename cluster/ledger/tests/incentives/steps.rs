//! Tests of multi-step incentive runs, with other commands interleaved between the steps.

use std::collections::BTreeSet;

use raftpool_base::time::{DAY_MS, HOUR_MS};
use raftpool_ledger::incentives::MINERS_PER_STEP;
use raftpool_ledger::view::{EntryKind, JournalQuery};
use raftpool_ledger::{verify, weights};

use super::pool::*;

const MINERS: u64 = 3 * MINERS_PER_STEP as u64 + 4;
const REFERRERS: u64 = MINERS_PER_STEP as u64 + 2;

fn miner(number: u64) -> String {
    format!("m{number}")
}

/// Returns the address that `user` referred. The user's own payee is `miner(user)`.
fn referred_by(user: u64) -> String {
    miner(REFERRERS + user)
}

/// Returns a ledger at the end of a Sunday on which every miner paid a fee of 30,000.
fn crowded_ledger() -> TestLedger {
    let mut ledger = TestLedger::on(SUNDAY, rules());
    (1..=MINERS).for_each(|number| ledger.mine(&miner(number), 30));
    for user in 1..=REFERRERS {
        ledger.refer(user, &miner(user));
        ledger.bind(&referred_by(user), user);
    }
    ledger.now_ms += DAY_MS;
    ledger
}

/// Returns a copy of the ledger after each step of its run except the last.
fn intermediate_states(mut ledger: TestLedger) -> Vec<TestLedger> {
    let mut intermediate_states = Vec::new();
    for _ in 1..ledger.clone().finish_run() {
        ledger.apply_ok(STEP);
        intermediate_states.push(ledger.clone());
    }
    for expected in [CreditPhase::Rebates, CreditPhase::Commissions, CreditPhase::Bonus] {
        let count = intermediate_states.iter().filter(|ledger| phase(ledger) == expected).count();
        assert!(count >= 2, "{expected:?} is never interrupted");
    }
    intermediate_states
}

fn phase(ledger: &TestLedger) -> CreditPhase {
    ledger.view().credit_run().unwrap().phase
}

/// Checks for a rebate of 20% of 30,000, and a commission and a bonus of 10% each of the remaining
/// 24,000.
fn check_undisturbed(ledger: &TestLedger) {
    for number in 1..=MINERS {
        let commission = if number <= REFERRERS { 2_400 } else { 0 };
        assert_eq!(
            ledger.incentive_totals(&miner(number)),
            [6_000, commission, 2_400],
            "miner {number}"
        );
    }
}

fn assert_credits_unaffected(disturb: impl Fn(&mut TestLedger)) {
    for mut ledger in intermediate_states(crowded_ledger()) {
        disturb(&mut ledger);
        assert_eq!(verify(&ledger.state).unwrap(), []);
        ledger.finish_run();
        check_undisturbed(&ledger);
    }
}

#[test]
fn repeated_or_early_steps_change_nothing() {
    let mut ledger = crowded_ledger();
    ledger.now_ms -= 1;
    ledger.finish_run();
    assert_eq!(ledger.incentive_totals("m1"), [0; 3]);
    ledger.now_ms += 1;
    ledger.finish_run();
    ledger.mine("m1", 30);
    let before = ledger.state.clone();
    for now_ms in [ledger.now_ms, ledger.now_ms - DAY_MS, ledger.now_ms + DAY_MS - 1] {
        ledger.now_ms = now_ms;
        (0..20).for_each(|_| ledger.apply_ok(STEP));
    }
    let pairs = ledger.state.pairs().iter();
    let changed = pairs.filter(|(key, value)| before.pairs().get(*key) != Some(value));
    assert_eq!(changed.count(), 1, "the head alone");
    check_undisturbed(&ledger);
}

#[test]
fn run_keeps_its_initial_rules() {
    assert_credits_unaffected(|ledger| {
        ledger.apply_ok(set_incentives(only_tiers(&[tier(0, 0, 10_000)])))
    });
    assert_credits_unaffected(|ledger| {
        ledger.apply_ok(set_incentives(only_bonus(BonusPeriod::Month, 10_000, 28)))
    });
}

#[test]
fn run_completes_with_its_bonus_pool_when_incentives_are_disabled() {
    assert_credits_unaffected(|ledger| {
        ledger.apply_ok(set_incentives(None));
        ledger.assert_invalid(move_funds(Account::Bonus, Account::Reserve, 1), "from");
    });
}

#[test]
fn run_does_not_depend_on_funds_the_operator_can_move() {
    assert_credits_unaffected(TestLedger::drain);
}

#[test]
fn run_resumes_after_clock_skew_long_delay_or_restore() {
    assert_credits_unaffected(|ledger| ledger.now_ms -= HOUR_MS);
    assert_credits_unaffected(|ledger| ledger.now_ms += 9 * DAY_MS);
    assert_credits_unaffected(|ledger| ledger.apply_ok(record_restore()));
}

#[test]
fn work_during_a_run_is_credited_in_the_next_run() {
    for mut ledger in intermediate_states(crowded_ledger()) {
        let miners = ["m1", &miner(MINERS), "new"];
        miners.iter().for_each(|miner| ledger.mine(miner, 100));
        ledger.finish_run();
        check_undisturbed(&ledger);
        assert_eq!(ledger.incentive_totals("new"), [0; 3]);
        ledger.end_day();
        assert_eq!(miners.map(|miner| ledger.incentive_totals(miner)[0]), [46_000, 46_000, 40_000]);
        assert_eq!(ledger.accounts().incentives_atomic, 0);
    }
}

#[test]
fn bonus_pool_deposit_during_a_run_affects_all_miners_equally() {
    for mut ledger in intermediate_states(crowded_ledger()) {
        let is_in_time = ledger.incentive_totals("m1")[2] == 0;
        ledger.apply_ok(fund_bonus_pool(100 * MINERS));
        ledger.finish_run();
        let bonus = if is_in_time { 2_500 } else { 2_400 };
        assert!((1..=MINERS).all(|number| ledger.incentive_totals(&miner(number))[2] == bonus));
        assert_eq!(ledger.accounts().bonus_atomic == 0, is_in_time);
    }
}

#[test]
fn address_that_changes_account_during_a_run_is_counted_once() {
    let mover = miner(MINERS - 1);
    let middle = miner(MINERS / 2);
    let last = miner(MINERS);
    let mut observed = BTreeSet::new();
    for (old, new) in [("m1", last.as_str()), (&middle, &last), (&last, "m1")] {
        let mut ledger = crowded_ledger();
        ledger.own_all(1_001, &[old, &mover]);
        ledger.own_all(1_002, &[new]);
        for mut ledger in intermediate_states(ledger) {
            ledger.own_all(1_002, &[&mover]);
            ledger.finish_run();
            let rebates = [old, &mover, new].map(|miner| ledger.incentive_totals(miner)[0]);
            observed.insert(rebates);
            let bonus = ledger.view().bonus(SUNDAY).unwrap().unwrap();
            assert_eq!((bonus.addresses, bonus.shared_work), (MINERS, bonus.pool_work));
            assert_eq!(ledger.incentive_totals(&mover)[2], ledger.incentive_totals("m2")[2]);
        }
    }
    // An address that moves to an account that was already processed counts on its own for that
    // day.
    let possible = [[12_000, 12_000, 6_000], [6_000, 12_000, 12_000], [6_000; 3]];
    assert_eq!(observed, possible.into());
}

#[test]
fn referrer_removed_during_a_run_keeps_only_accrued_commissions() {
    let mut undisturbed = crowded_ledger();
    undisturbed.finish_run();
    for action in [Action::Delete(true), Action::Suspend(true)] {
        let mut cases = BTreeSet::new();
        for mut ledger in intermediate_states(crowded_ledger()) {
            let is_counted = !ledger.credits(&referred_by(REFERRERS)).is_empty();
            cases.insert(is_counted);
            ledger.apply_ok(manage_user(REFERRERS, action.clone()));
            assert_eq!(verify(&ledger.state).unwrap(), []);
            ledger.finish_run();
            let kept = ledger.accounts().reserve_atomic - undisturbed.accounts().reserve_atomic;
            let expected = if is_counted { (2_400, 0) } else { (0, 2_400) };
            assert_eq!((ledger.incentive_totals(&miner(REFERRERS))[1], kept), expected);
            assert_eq!(ledger.accounts().incentives_atomic, 0);
        }
        assert_eq!(cases.len(), 2);
    }
}

#[test]
fn payee_change_during_a_run_does_not_split_the_commission() {
    let mut ledger = crowded_ledger();
    ledger.now_ms -= 1;
    ledger.bind(&miner(MINERS), 1);
    ledger.now_ms += 1;
    for mut ledger in intermediate_states(ledger) {
        ledger.refer(1, &miner(MINERS - 1));
        ledger.apply_ok(sign_payee(1, &miner(1), &miner(MINERS - 1)));
        ledger.finish_run();
        let mut received = [1, MINERS - 1].map(|number| ledger.incentive_totals(&miner(number))[1]);
        received.sort_unstable();
        assert_eq!(received, [0, 4_800]);
    }
}

#[test]
fn public_rebate_entries_do_not_reveal_referrals() {
    let entries = |action| {
        let mut ledger = crowded_ledger();
        ledger.apply_ok(manage_user(1, action));
        ledger.finish_run();
        let mut entries = ledger.view().journal(JournalQuery::After(None), 1_000).unwrap();
        entries.retain(|entry| entry.kind == EntryKind::RebatesPaid);
        assert_eq!(entries.len(), 4);
        entries
    };
    assert_eq!(entries(Action::Activate(true)), entries(Action::Suspend(true)));
}

const BLOCK_MINERS: u64 = weights::MINERS_PER_STEP as u64 + 6;

/// Returns a ledger at midnight in which the last six miners of a block are not yet credited. Each
/// miner's fee is 1,000.
fn partly_distributed(rules: Incentives) -> TestLedger {
    let mut ledger = TestLedger::on(MONDAY, rules);
    let share = |number| sample_share(&miner(number), 1, 1 << 20);
    ledger.credit_all((1..BLOCK_MINERS).map(share).collect());
    ledger.apply_ok(record_block([1; 32], 1, share(BLOCK_MINERS)));
    ledger.now_ms += DAY_MS - 1;
    ledger.apply_ok(settle_block([1; 32], BLOCK_MINERS * 100_000, 1));
    assert_eq!(ledger.accounts().undistributed_atomic, 6 * 99_000);
    ledger.now_ms += 1;
    ledger
}

#[test]
fn block_distributed_across_midnight_credits_each_part_on_its_day() {
    let before = partly_distributed(only_tiers(&[tier(0, 0, 4_000)]));
    let all = before.clone().finish_run();
    for steps in [0, 1, all - 2, all - 1, all] {
        let mut ledger = before.clone();
        (0..steps).for_each(|_| ledger.apply_ok(STEP));
        ledger.drain();
        assert_eq!(verify(&ledger.state).unwrap(), []);
        ledger.apply_ok(distribute_block([1; 32]));
        ledger.apply_ok(distribute_block([1; 32]));
        ledger.drain();
        ledger.finish_run();
        ledger.end_day();
        for number in 1..=BLOCK_MINERS {
            let credits = ledger.credits(&miner(number));
            let credits: Vec<_> = credits.iter().map(|it| (it.day, it.rebate_atomic)).collect();
            assert_eq!(credits, [(MONDAY + u64::from(number > BLOCK_MINERS - 6), 400)]);
        }
        let accounts = ledger.accounts();
        assert_eq!(accounts.incentives_atomic, 0);
        assert_eq!(
            accounts.fees_pplns_atomic + accounts.donations_atomic,
            u128::from(BLOCK_MINERS) * 600
        );
    }
}

#[test]
fn rule_change_during_distribution_pays_at_most_the_set_aside() {
    let flat = |rebate_bps| only_tiers(&[tier(0, 0, rebate_bps)]);
    for (before, after, rebates) in [
        (flat(4_000), Some(flat(10_000)), [400, 1_000]),
        (flat(4_000), None, [0, 0]),
        (flat(0), Some(flat(10_000)), [0, 0]),
    ] {
        let mut ledger = partly_distributed(before);
        ledger.drain();
        ledger.apply_ok(set_incentives(after));
        ledger.apply_ok(distribute_block([1; 32]));
        ledger.end_day();
        assert_eq!(
            [1, BLOCK_MINERS].map(|number| ledger.incentive_totals(&miner(number))[0]),
            rebates
        );
        assert_eq!(ledger.accounts().incentives_atomic, 0);
    }
}
