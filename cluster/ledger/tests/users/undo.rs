//! What reversals, debits and holds stop, and who may lift a hold (guarantees P12 and P13).

use raftpool_base::time::DAY_MS;
use raftpool_ledger::command::Account::{Deposits, FeesPplns, Mature};
use raftpool_ledger::view::{EntryKind, OperatorAction};
use raftpool_ledger::{COMMAND_VERSION, Rule};

use super::fixture::*;
use super::moved_funds::{COIN, LIMIT, act, by_owner, reserve, two_approvals, with_operators};
use super::sales::credit;

const TYPO: u64 = 150 * COIN;
const SUPPORT: u64 = 12;

/// Returns a pool in which `a` has earned `COIN`, and the log index at which the owner credited
/// `TYPO` more.
fn with_typo(version: u32) -> (TestLedger, u64) {
    let mut pool = with_operators(version, two_approvals());
    pool.apply_ok(credit("a", COIN));
    pool.apply_ok(move_miner_funds(Mature, FeesPplns, "b", 160 * COIN));
    by_owner(&mut pool, move_miner_funds(FeesPplns, Mature, "a", TYPO));
    let index = pool.index;
    if Rule::WaitingMoves.applies_at(version) {
        pool.apply_ok(confirm_move(index));
    }
    (pool, index)
}

/// Returns what the latest command stopped, and what it came too late for.
fn undone(pool: &TestLedger) -> (u64, u64) {
    let undone = pool.view().undone_at(pool.index).unwrap().unwrap_or_default();
    (undone.stopped_atomic, undone.too_late_atomic)
}

fn approve_twice(pool: &mut TestLedger, payout_id: u64) {
    for author in ["first", "second"] {
        pool.author = author.into();
        pool.apply_ok(super::moved_funds::approve(payout_id));
    }
}

fn release(pool: &mut TestLedger, payout_id: u64) {
    let release = ReleasePayout { payout_id, term: 1, reason: "test".into(), is_manual: false };
    pool.apply_ok(Body::ReleasePayout(release));
}

fn moved_atomic(pool: &TestLedger) -> u64 {
    let moves = pool.view().moves_in([("a", u64::MAX)]).unwrap();
    moves.iter().map(|it| it.amount_atomic).sum()
}

#[test]
fn a_payout_with_a_reversed_credit_is_not_signed() {
    let outcomes = [Rule::UndonePayments.version() - 1, COMMAND_VERSION].map(|version| {
        let (mut pool, index) = with_typo(version);
        reserve(&mut pool, "a", COIN + TYPO);
        by_owner(&mut pool, reverse_move(index));
        let undone = undone(&pool);
        approve_twice(&mut pool, 1);
        (undone, pool.run(sign_payout(1)))
    });
    let stopped = ((TYPO, 0), Outcome::Rejected(Rejection::PayoutDebited(1)));
    assert_eq!(outcomes, [((0, 0), Outcome::Done), stopped]);
}

#[test]
fn a_credit_that_is_reversed_before_it_is_paid_repays_no_debt() {
    let outcomes = [Rule::RefundsSettleDebits.version() - 1, COMMAND_VERSION].map(|version| {
        let (mut pool, index) = with_typo(version);
        reserve(&mut pool, "a", COIN + TYPO);
        by_owner(&mut pool, reverse_move(index));
        release(&mut pool, 1);
        let (view, miner) = (pool.view(), pool.view().miner("a").unwrap().unwrap());
        assert_eq!((miner.balance_atomic, miner.debt_atomic), (COIN, 0));
        let lines = view.statement("a", None, 10).unwrap();
        let actions = lines.iter().filter_map(|(entry, _)| view.action_of(entry, "a").unwrap());
        assert!(actions.take(2).eq([OperatorAction::CreditReversed, OperatorAction::Credit]));
        lines.iter().any(|(entry, _)| entry.kind == EntryKind::DebtRepaid)
    });
    assert_eq!(outcomes, [true, false]);
}

#[test]
fn a_debit_says_how_much_has_left_and_needs_no_debt_for_the_rest() {
    let (mut pool, _) = with_typo(COMMAND_VERSION);
    reserve(&mut pool, "a", 100 * COIN);
    let debit = move_miner_funds(Mature, FeesPplns, "a", TYPO);
    let mut in_time = pool.clone();
    in_time.apply_ok(debit.clone());
    assert_eq!(undone(&in_time), (99 * COIN, 0));
    in_time.assert_invalid(move_miner_funds(Mature, FeesPplns, "a", COIN + 1), "amount_atomic");

    approve_twice(&mut pool, 1);
    pool.apply_ok(sign_payout(1));
    let problem = "must be at most 51 XEL: the other 99 XEL has already been signed or sent, and can \
                   only become debt";
    let rejection = Rejection::Invalid { field: "amount_atomic", problem: problem.into() };
    pool.assert_rejected(debit, rejection);
    pool.apply_ok(debit_with_debt("a", FeesPplns, TYPO));
    assert_eq!(undone(&pool), (0, 99 * COIN));
}

#[test]
fn an_abandoned_payout_that_may_execute_counts_as_sent() {
    let (mut pool, index) = with_typo(COMMAND_VERSION);
    reserve(&mut pool, "a", COIN + TYPO);
    approve_twice(&mut pool, 1);
    pool.apply_ok(sign_payout(1));
    pool.apply_ok(set_paused(true, "test"));
    pool.apply_ok(abandon_payout(1, "test", true));
    pool.apply_ok(hold("a", true));
    assert_eq!(undone(&pool), (0, COIN + TYPO));
    pool.apply_ok(reverse_move(index));
    assert_eq!(undone(&pool), (0, TYPO));
}

#[test]
fn earnings_do_not_count_as_moved_after_the_credit_is_reversed() {
    let (mut pool, index) = with_typo(COMMAND_VERSION);
    reserve(&mut pool, "a", COIN + TYPO);
    by_owner(&mut pool, reverse_move(index));
    release(&mut pool, 1);
    pool.apply_ok(credit("a", 2 * LIMIT));
    reserve(&mut pool, "a", COIN + 2 * LIMIT);
    assert_eq!(moved_atomic(&pool), 0);
}

#[test]
fn reversing_and_repeating_a_credit_hides_nothing_from_the_approvers() {
    let (mut pool, index) = with_typo(COMMAND_VERSION);
    reserve(&mut pool, "a", COIN + TYPO);
    by_owner(&mut pool, reverse_move(index));
    by_owner(&mut pool, move_miner_funds(FeesPplns, Mature, "a", TYPO));
    pool.apply_ok(confirm_move(pool.index));
    assert_eq!(moved_atomic(&pool), TYPO);
    release(&mut pool, 1);
    reserve(&mut pool, "a", COIN + TYPO);
    assert_eq!(moved_atomic(&pool), TYPO);
}

#[test]
fn only_a_reversal_that_changes_a_balance_makes_payouts_count_together() {
    for (to, miner, is_cumulative) in [(Mature, "a", true), (Account::Reserve, "", false)] {
        let mut pool = with_operators(COMMAND_VERSION, two_approvals());
        pool.apply_ok(move_miner_funds(Deposits, to, miner, COIN));
        let reversal = reverse_move(pool.index);
        pool.advance(DAY_MS);
        assert_eq!(pool.view().starts_cumulative_period(&reversal).unwrap(), is_cumulative);
    }
}

#[test]
fn support_lifts_only_the_holds_that_support_placed() {
    let lifted = [Rule::SupportHolds.version() - 1, Rule::SingleHold.version()].map(|version| {
        let mut pool = with_operators(version, sample_settings());
        pool.apply_ok(create_user(SUPPORT, "sam", Role::Support));
        // The authors of the successive holds, with 0 for the admin socket.
        let histories: [&[u64]; 6] =
            [&[SUPPORT], &[0], &[10], &[11], &[10, SUPPORT], &[SUPPORT, 11]];
        histories.map(|authors| {
            let mut pool = pool.clone();
            for &author in authors {
                match author {
                    0 => pool.run(hold("a", true)),
                    id => act(&mut pool, id, hold("a", true)),
                };
            }
            let outcome = act(&mut pool, SUPPORT, hold("a", false));
            if outcome != Outcome::Done {
                assert_eq!(outcome, Outcome::Rejected(RoleNeeded(Role::Cashier).into()));
                assert_ne!(pool.holds("a")[0].author, "sam");
                assert_eq!(act(&mut pool, 11, hold("a", false)), Outcome::Done);
            }
            outcome == Outcome::Done
        })
    });
    assert_eq!(lifted, [[true; 6], [true, false, false, false, false, false]]);
}

#[test]
fn a_second_hold_is_rejected_or_both_stay() {
    let reasons = [Rule::SingleHold.version() - 1, Rule::SingleHold.version()].map(|version| {
        [(11, SUPPORT), (10, 11), (SUPPORT, 11)].map(|(first, second)| {
            let mut pool = with_operators(version, sample_settings());
            pool.apply_ok(create_user(SUPPORT, "sam", Role::Support));
            let outcomes = [(first, "paperwork"), (second, "theft")].map(|(id, reason)| {
                let hold = HoldAddress {
                    miner: "a".into(),
                    is_held: true,
                    reason: reason.into(),
                    ..HoldAddress::default()
                };
                act(&mut pool, id, Body::HoldAddress(hold))
            });
            let mut lifted = Vec::new();
            while let Some(current) = pool.holds("a").into_iter().next() {
                lifted.push(current.reason);
                pool.apply_ok(hold("a", false));
            }
            match &outcomes[1] {
                Outcome::Rejected(rejection) => rejection.to_string(),
                _ => lifted.join(", "),
            }
        })
    });
    let rejected = |author| {
        format!(
            "this hold was not placed, because {author} has already put the address on hold: \
             paperwork"
        )
    };
    assert_eq!(reasons[0], ["paperwork", "theft", "theft"]);
    assert_eq!(reasons[1], [rejected("bob"), rejected("ann"), "theft, paperwork".into()]);
}

#[test]
fn a_numbered_move_applies_once_and_a_rejected_one_keeps_its_number() {
    let mut pool = TestLedger::new();
    let numbered = |number, amount_atomic| {
        Body::MoveFunds(MoveFunds {
            from: Deposits.into(),
            to: Mature.into(),
            miner: "a".into(),
            amount_atomic,
            reason: "test".into(),
            allows_debt: false,
            number,
        })
    };
    let number = pool.view().next_move_number().unwrap().unwrap();
    pool.assert_invalid(numbered(number, 0), "amount_atomic");
    pool.apply_ok(credit("b", COIN));
    pool.apply_ok(numbered(number, COIN));
    pool.assert_invalid(numbered(number, COIN), "number");
    pool.apply_ok(numbered(number + 1, COIN));
    assert_eq!(pool.view().miner("a").unwrap().unwrap().balance_atomic, 2 * COIN);
    let older = TestLedger::of_version(Rule::NumberedMoves.version() - 1);
    assert_eq!(older.view().next_move_number().unwrap(), None);
}
