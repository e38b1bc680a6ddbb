//! Tests of multi-step incentive runs, with other commands interleaved between the steps.

use std::collections::BTreeSet;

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
fn crowd() -> Books {
    let mut books = Books::on(SUNDAY, rules());
    (1..=MINERS).for_each(|number| books.mine(&miner(number), 30));
    for user in 1..=REFERRERS {
        books.refer(user, &miner(user));
        books.bind(&referred_by(user), user);
    }
    books.now_ms += DAY_MS;
    books
}

/// Returns a copy of the ledger after each step of its run except the last.
fn gaps(mut books: Books) -> Vec<Books> {
    let mut gaps = Vec::new();
    for _ in 1..books.clone().finish_run() {
        books.done(STEP);
        gaps.push(books.clone());
    }
    for wanted in [CreditPhase::Rebates, CreditPhase::Commissions, CreditPhase::Bonus] {
        let count = gaps.iter().filter(|books| phase(books) == wanted).count();
        assert!(count >= 2, "{wanted:?} is never interrupted");
    }
    gaps
}

fn phase(books: &Books) -> CreditPhase {
    books.view().credit_run().unwrap().phase
}

/// Checks for a rebate of 20% of 30,000, and a commission and a bonus of 10% each of the remaining
/// 24,000.
fn check_undisturbed(books: &Books) {
    for number in 1..=MINERS {
        let commission = if number <= REFERRERS { 2_400 } else { 0 };
        assert_eq!(books.got(&miner(number)), [6_000, commission, 2_400], "miner {number}");
    }
}

fn changes_no_credit(disturb: impl Fn(&mut Books)) {
    for mut books in gaps(crowd()) {
        disturb(&mut books);
        assert_eq!(verify(&books.state).unwrap(), []);
        books.finish_run();
        check_undisturbed(&books);
    }
}

#[test]
fn steps_that_are_proposed_again_or_early_change_nothing() {
    let mut books = crowd();
    books.now_ms -= 1;
    books.finish_run();
    assert_eq!(books.got("m1"), [0; 3]);
    books.now_ms += 1;
    books.finish_run();
    books.mine("m1", 30);
    let before = books.state.clone();
    for now_ms in [books.now_ms, books.now_ms - DAY_MS, books.now_ms + DAY_MS - 1] {
        books.now_ms = now_ms;
        (0..20).for_each(|_| books.done(STEP));
    }
    let pairs = books.state.pairs().iter();
    let changed = pairs.filter(|(key, value)| before.pairs().get(*key) != Some(value));
    assert_eq!(changed.count(), 1, "the head alone");
    check_undisturbed(&books);
}

#[test]
fn a_run_keeps_the_rules_that_it_began_with() {
    changes_no_credit(|books| books.done(set(only_tiers(&[tier(0, 0, 10_000)]))));
    changes_no_credit(|books| books.done(set(only_bonus(BonusPeriod::Month, 10_000, 28))));
}

#[test]
fn a_run_ends_and_keeps_its_pot_when_incentives_are_switched_off() {
    changes_no_credit(|books| {
        books.done(set(None));
        books.invalid(move_funds(Account::Bonus, Account::Reserve, 1), "from");
    });
}

#[test]
fn a_run_needs_nothing_that_the_operator_can_move_away() {
    changes_no_credit(Books::drain);
}

#[test]
fn a_run_goes_on_under_a_leader_whose_clock_is_behind_or_days_later_or_after_a_restore() {
    changes_no_credit(|books| books.now_ms -= HOUR_MS);
    changes_no_credit(|books| books.now_ms += 9 * DAY_MS);
    changes_no_credit(|books| books.done(begin_anew()));
}

#[test]
fn work_during_a_run_belongs_to_the_next_one() {
    for mut books in gaps(crowd()) {
        let miners = ["m1", &miner(MINERS), "new"];
        miners.iter().for_each(|miner| books.mine(miner, 100));
        books.finish_run();
        check_undisturbed(&books);
        assert_eq!(books.got("new"), [0; 3]);
        books.end_day();
        assert_eq!(miners.map(|miner| books.got(miner)[0]), [46_000, 46_000, 40_000]);
        assert_eq!(books.accounts().incentives_atomic, 0);
    }
}

#[test]
fn a_pot_that_is_filled_during_a_run_is_the_same_for_everybody() {
    for mut books in gaps(crowd()) {
        let is_in_time = books.got("m1")[2] == 0;
        books.done(fill_pot(100 * MINERS));
        books.finish_run();
        let bonus = if is_in_time { 2_500 } else { 2_400 };
        assert!((1..=MINERS).all(|number| books.got(&miner(number))[2] == bonus));
        assert_eq!(books.accounts().bonus_atomic == 0, is_in_time);
    }
}

#[test]
fn an_address_that_changes_its_account_during_a_run_lifts_one_account_and_is_paid_once() {
    let (mover, middle, last) = (miner(MINERS - 1), miner(MINERS / 2), miner(MINERS));
    let mut lifted = BTreeSet::new();
    for (old, new) in [("m1", last.as_str()), (&middle, &last), (&last, "m1")] {
        let mut books = crowd();
        books.own_all(1_001, &[old, &mover]);
        books.own_all(1_002, &[new]);
        for mut books in gaps(books) {
            books.own_all(1_002, &[&mover]);
            books.finish_run();
            let rebates = [old, &mover, new].map(|miner| books.got(miner)[0]);
            lifted.insert(rebates);
            let bonus = books.view().bonus(SUNDAY).unwrap().unwrap();
            assert_eq!((bonus.addresses, bonus.shared_work), (MINERS, bonus.pool_work));
            assert_eq!(books.got(&mover)[2], books.got("m2")[2]);
        }
    }
    // An address that moves to an account that was already processed counts on its own for that
    // day.
    let possible = [[12_000, 12_000, 6_000], [6_000, 12_000, 12_000], [6_000; 3]];
    assert_eq!(lifted, possible.into());
}

#[test]
fn a_referrer_that_goes_during_a_run_gets_what_was_counted_and_the_pool_the_rest() {
    let mut undisturbed = crowd();
    undisturbed.finish_run();
    for action in [Action::Delete(true), Action::Suspend(true)] {
        let mut cases = BTreeSet::new();
        for mut books in gaps(crowd()) {
            let is_counted = !books.credits(&referred_by(REFERRERS)).is_empty();
            cases.insert(is_counted);
            books.done(manage_user(REFERRERS, action.clone()));
            assert_eq!(verify(&books.state).unwrap(), []);
            books.finish_run();
            let kept = books.accounts().reserve_atomic - undisturbed.accounts().reserve_atomic;
            let wanted = if is_counted { (2_400, 0) } else { (0, 2_400) };
            assert_eq!((books.got(&miner(REFERRERS))[1], kept), wanted);
            assert_eq!(books.accounts().incentives_atomic, 0);
        }
        assert_eq!(cases.len(), 2);
    }
}

#[test]
fn a_referrer_that_names_another_payee_during_a_run_is_paid_one_sum() {
    let mut books = crowd();
    books.now_ms -= 1;
    books.bind(&miner(MINERS), 1);
    books.now_ms += 1;
    for mut books in gaps(books) {
        books.refer(1, &miner(MINERS - 1));
        books.done(sign_payee(1, &miner(1), &miner(MINERS - 1)));
        books.finish_run();
        let mut got = [1, MINERS - 1].map(|number| books.got(&miner(number))[1]);
        got.sort_unstable();
        assert_eq!(got, [0, 4_800]);
    }
}

#[test]
fn the_public_entries_of_rebates_do_not_tell_whose_fees_bring_a_commission() {
    let entries = |action| {
        let mut books = crowd();
        books.done(manage_user(1, action));
        books.finish_run();
        let mut entries = books.view().journal(JournalQuery::After(None), 1_000).unwrap();
        entries.retain(|entry| entry.kind == EntryKind::RebatesPaid);
        assert_eq!(entries.len(), 4);
        entries
    };
    assert_eq!(entries(Action::Activate(true)), entries(Action::Suspend(true)));
}

const SHARERS: u64 = weights::MINERS_PER_STEP as u64 + 6;

/// Returns a ledger at midnight in which the last six miners of a block are not yet credited. Each
/// miner's fee is 1,000.
fn half_handed_out(rules: Incentives) -> Books {
    let mut books = Books::on(MONDAY, rules);
    let share = |number| sample_share(&miner(number), 1, 1 << 20);
    books.credit_all((1..SHARERS).map(share).collect());
    books.done(record_block([1; 32], 1, share(SHARERS)));
    books.now_ms += DAY_MS - 1;
    books.done(settle_block([1; 32], SHARERS * 100_000, 1));
    assert_eq!(books.accounts().undistributed_atomic, 6 * 99_000);
    books.now_ms += 1;
    books
}

#[test]
fn a_block_that_is_handed_out_across_midnight_is_credited_on_the_day_of_each_part() {
    let before = half_handed_out(only_tiers(&[tier(0, 0, 4_000)]));
    let all = before.clone().finish_run();
    for steps in [0, 1, all - 2, all - 1, all] {
        let mut books = before.clone();
        (0..steps).for_each(|_| books.done(STEP));
        books.drain();
        assert_eq!(verify(&books.state).unwrap(), []);
        books.done(distribute_block([1; 32]));
        books.done(distribute_block([1; 32]));
        books.drain();
        books.finish_run();
        books.end_day();
        for number in 1..=SHARERS {
            let credits = books.credits(&miner(number));
            let credits: Vec<_> = credits.iter().map(|it| (it.day, it.rebate_atomic)).collect();
            assert_eq!(credits, [(MONDAY + u64::from(number > SHARERS - 6), 400)]);
        }
        let accounts = books.accounts();
        assert_eq!(accounts.incentives_atomic, 0);
        assert_eq!(
            accounts.fees_pplns_atomic + accounts.donations_atomic,
            u128::from(SHARERS) * 600
        );
    }
}

#[test]
fn rules_that_change_while_a_block_is_handed_out_give_no_more_than_was_kept_for_them() {
    let flat = |rebate_bps| only_tiers(&[tier(0, 0, rebate_bps)]);
    for (before, after, rebates) in [
        (flat(4_000), Some(flat(10_000)), [400, 1_000]),
        (flat(4_000), None, [0, 0]),
        (flat(0), Some(flat(10_000)), [0, 0]),
    ] {
        let mut books = half_handed_out(before);
        books.drain();
        books.done(set(after));
        books.done(distribute_block([1; 32]));
        books.end_day();
        assert_eq!([1, SHARERS].map(|number| books.got(&miner(number))[0]), rebates);
        assert_eq!(books.accounts().incentives_atomic, 0);
    }
}
