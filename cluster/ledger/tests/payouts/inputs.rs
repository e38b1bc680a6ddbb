//! Payouts that are bound to wallet outputs. The first input of each is its anchor.

use raftpool_ledger::command::DifferenceKind::{LostBlock, LostPayout};

use super::*;
use crate::users::moved_funds::by_owner;

fn spend_of(inputs: &[u8], miner: &str) -> Body {
    let inputs = outputs(inputs);
    reconciliation(ExecutedSpend { inputs, amount_atomic: 1_000, ..unknown_spend(miner) })
}

#[test]
fn inputs_of_an_abandoned_payout_are_available_only_with_its_anchor() {
    let mut ledger = with_outputs();
    reserve(&mut ledger, 1, "a", &[1, 2]);
    sign_and_abandon(&mut ledger, 1);
    earn(&mut ledger, "b", 1_000);
    for inputs in [[2, 3], [3, 1]] {
        ledger.assert_invalid(reservation(2, "b", &inputs), "inputs");
    }
    ledger.apply_ok(reservation(2, "b", &[1, 2]));
}

#[test]
fn repair_unbinds_a_payout_that_is_abandoned_afterwards() {
    let mut ledger = with_outputs();
    let block = earn(&mut ledger, "c", 1_000);
    reserve(&mut ledger, 1, "a", &[1]);
    while_paused(&mut ledger, [reversal(LostBlock, block)]);
    reserve(&mut ledger, 2, "b", &[2]);
    sign_and_abandon(&mut ledger, 1);
    sign_and_abandon(&mut ledger, 2);
    assert_eq!(ledger.view().bound_abandoned_ids().unwrap(), [2]);
}

#[test]
fn confirmation_proves_only_that_the_anchor_is_spent() {
    let mut ledger = with_outputs();
    reserve(&mut ledger, 1, "a", &[1, 2]);
    ledger.apply_ok(sign_payout(1));
    while_paused(&mut ledger, [abandon_payout(1, "test", false)]);
    reserve(&mut ledger, 2, "b", &[2]);
    sign_and_abandon(&mut ledger, 2);
    ledger.apply_ok(confirmation(1));
    assert_eq!(ledger.view().bound_abandoned_ids().unwrap(), [2]);
}

#[test]
fn late_execution_ends_only_the_payout_with_the_same_anchor() {
    let mut ledger = with_outputs();
    reserve(&mut ledger, 1, "a", &[1]);
    sign_and_abandon(&mut ledger, 1);
    reserve(&mut ledger, 2, "b", &[2]);
    ledger.apply_ok(reservation(3, "a", &[1]));
    ledger.apply_ok(confirmation(1));
    assert_eq!(open_ids(&ledger), [2]);
}

#[test]
fn unknown_transaction_ends_at_most_one_payout() {
    let mut ledger = with_outputs();
    reserve(&mut ledger, 1, "a", &[1]);
    reserve(&mut ledger, 2, "b", &[2]);
    ledger.apply_ok(set_paused(true, "test"));
    ledger.assert_invalid(spend_of(&[1, 2], "b"), "inputs");
    ledger.apply_ok(cancellation(1));
    ledger.apply_ok(spend_of(&[1, 2], "b"));
    assert!(open_ids(&ledger).is_empty());
}

#[test]
fn unknown_transaction_is_not_recorded_while_an_unsigned_payout_holds_its_amount() {
    let mut ledger = with_outputs();
    reserve(&mut ledger, 1, "a", &[1]);
    ledger.apply_ok(set_paused(true, "test"));
    ledger.assert_invalid(spend_of(&[2], "a"), "payees");
    ledger.apply_ok(cancellation(1));
    ledger.apply_ok(spend_of(&[2], "a"));
    let miner = ledger.view().miner("a").unwrap().unwrap();
    assert_eq!((miner.paid_atomic, miner.balance_atomic), (1_000, 0));
}

#[test]
fn reopened_payout_gives_up_the_inputs_of_later_ones_but_never_its_anchor() {
    let mut ledger = with_outputs();
    reserve(&mut ledger, 1, "a", &[1, 2, 3]);
    sign_and_confirm(&mut ledger, 1);
    reserve(&mut ledger, 2, "b", &[2]);
    reserve(&mut ledger, 3, "c", &[4, 1]);
    ledger.apply_ok(set_paused(true, "test"));
    ledger.assert_invalid(reversal(LostPayout, 1), "number");
    ledger.apply_ok(cancellation(3));
    ledger.apply_ok(reversal(LostPayout, 1));
    assert_eq!(ledger.view().payout(1).unwrap().unwrap().inputs, [[1; 32], [3; 32]]);
}

#[test]
fn a_debit_clears_only_its_own_amount_of_the_moved_funds_in_two_payouts() {
    use Account::{Deposits, FeesPplns, Mature};
    let mut ledger = with_outputs();
    ledger.apply_ok(change_settings(Settings {
        payout_approval_above_atomic: Some(100),
        payout_two_approvals: true,
        operator_second_factor: SecondFactorRule::Optional.into(),
        ..settings()
    }));
    ledger.apply_ok(create_user(10, "ann", Role::Owner));
    ledger.apply_ok(move_miner_funds(Deposits, Mature, "b", 2_000));
    ledger.apply_ok(move_miner_funds(Mature, FeesPplns, "b", 2_000));
    by_owner(&mut ledger, move_miner_funds(FeesPplns, Mature, "a", 2_000));
    ledger.apply_ok(confirm_move(ledger.index));
    ledger.apply_ok(reservation(1, "a", &[1]));
    ledger.apply_ok(reservation(2, "a", &[2]));

    by_owner(&mut ledger, move_miner_funds(Mature, FeesPplns, "a", 1_000));
    ledger.apply_ok(cancellation(1));
    ledger.apply_ok(cancellation(2));
    ledger.apply_ok(reservation(3, "a", &[3]));
    let moves = ledger.view().moves_in([("a", u64::MAX)]).unwrap();
    assert_eq!(moves.iter().map(|it| it.amount_atomic).sum::<u64>(), 1_000);
}
