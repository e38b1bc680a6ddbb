//! Payouts that the chain has dropped, and their replacements (guarantees P3 and P4).

use raftpool_ledger::command::DifferenceKind::{LostBlock, LostPayout};

use super::*;

/// Pays 4,000 to `a` and 2,000 to `b`, with a fee budget of 101. Returns the reversals of that
/// payout and of all that `a` has earned above `kept_atomic`.
fn pay_on_a_branch(ledger: &mut TestLedger, payout_id: u64, kept_atomic: u64) -> [Body; 2] {
    earn(ledger, "a", kept_atomic);
    earn(ledger, "b", 2_000);
    let block = earn(ledger, "a", 4_000 - kept_atomic);
    let payees = vec![sample_payee("a", 4_000, 3_950), sample_payee("b", 2_000, 1_949)];
    ledger.apply_ok(reserve_payout(payout_id, payees));
    sign_and_confirm(ledger, payout_id);
    [reversal(LostPayout, payout_id), reversal(LostBlock, block)]
}

fn with_reopened_payout(kept_atomic: u64) -> TestLedger {
    let mut ledger = with_nonces();
    let reversals = pay_on_a_branch(&mut ledger, 1, kept_atomic);
    while_paused(&mut ledger, reversals);
    ledger
}

/// Returns the payees of the replacement.
fn replan(ledger: &mut TestLedger, payout_id: u64) -> Vec<Payee> {
    ledger.apply_ok(Body::ReplanPayout(ReplanPayout { payout_id, term: 1 }));
    ledger.view().open_payouts().unwrap().pop().unwrap().payees
}

fn pay(ledger: &mut TestLedger, payout_id: u64) {
    reserve(ledger, payout_id, "c", &[]);
    sign_and_confirm(ledger, payout_id);
}

fn spend_of_nonce(nonce: u64) -> Body {
    reconciliation(ExecutedSpend { nonce, ..unknown_spend("stranger") })
}

#[test]
fn replacement_omits_a_payee_on_hold() {
    let mut ledger = with_reopened_payout(1_000);
    ledger.apply_ok(hold("b", true));
    assert_eq!(replan(&mut ledger, 1), [sample_payee("a", 1_000, 899)]);
}

#[test]
fn replacement_debits_nobody_more_than_the_old_payout_and_keeps_its_fee_budget() {
    let mut ledger = with_reopened_payout(1_000);
    earn(&mut ledger, "b", 50_000);
    let expected = [sample_payee("a", 1_000, 949), sample_payee("b", 2_000, 1_949)];
    assert_eq!(replan(&mut ledger, 1), expected);
}

#[test]
fn replacement_omits_a_payee_who_could_only_pay_the_fee() {
    let mut ledger = with_reopened_payout(51);
    assert_eq!(replan(&mut ledger, 1), [sample_payee("b", 2_000, 1_899)]);
}

#[test]
fn late_execution_leaves_a_replacement_with_another_nonce_open() {
    let mut ledger = with_nonces();
    reserve(&mut ledger, 1, "c", &[]);
    sign_and_abandon(&mut ledger, 1);
    let reversals = pay_on_a_branch(&mut ledger, 2, 1_000);
    while_paused(&mut ledger, reversals);
    replan(&mut ledger, 2);
    ledger.apply_ok(confirmation(1));
    assert_eq!(open_ids(&ledger), [3]);
}

/// Payout 3 is open with nonce 1, and payout 2 with nonce 2.
fn with_replacement_below_an_older_payout() -> TestLedger {
    let mut ledger = with_nonces();
    let reversals = pay_on_a_branch(&mut ledger, 1, 1_000);
    pay(&mut ledger, 2);
    while_paused(&mut ledger, [reversal(LostPayout, 2)]);
    while_paused(&mut ledger, reversals);
    replan(&mut ledger, 1);
    ledger
}

#[test]
fn open_payouts_are_reconciled_in_the_order_of_their_nonces() {
    let mut ledger = with_replacement_below_an_older_payout();
    while_paused(&mut ledger, [spend_of_nonce(1)]);
    assert_eq!(open_ids(&ledger), [2]);
}

#[test]
fn reversal_frees_no_nonce_of_a_payout_that_is_older_than_a_replacement() {
    let mut ledger = with_replacement_below_an_older_payout();
    sign_and_confirm(&mut ledger, 3);
    ledger.apply_ok(confirmation(2));
    pay(&mut ledger, 4);
    while_paused(&mut ledger, [reversal(LostPayout, 4)]);
    assert_eq!(ledger.view().payout_nonce_floor().unwrap(), 3);
}

#[test]
fn reopened_payout_can_end_below_a_confirmed_one_without_freeing_its_nonce() {
    for end in [abandon_payout(1, "test", false), spend_of_nonce(1)] {
        let mut ledger = with_nonces();
        pay(&mut ledger, 1);
        pay(&mut ledger, 2);
        while_paused(&mut ledger, [reversal(LostPayout, 1), end]);
        assert!(open_ids(&ledger).is_empty());
        assert_eq!(ledger.view().payout_nonce_floor().unwrap(), 3);
    }
}

#[test]
fn transaction_below_a_reopened_payout_is_recorded_and_leaves_it_open() {
    let mut ledger = with_reopened_payout(1_000);
    while_paused(&mut ledger, [spend_of_nonce(0)]);
    assert_eq!(open_ids(&ledger), [1]);
}

#[test]
fn transactions_that_were_accepted_on_a_dropped_branch_excuse_none_on_the_new_one() {
    let mut ledger = with_nonces();
    pay(&mut ledger, 1);
    ledger.apply_ok(Body::PausePayouts(PausePayouts {
        paused: true,
        reason: "test".into(),
        unexplained_nonce: 5,
        ..PausePayouts::default()
    }));
    ledger.apply_ok(reversal(LostPayout, 1));
    assert_eq!(ledger.view().payout_unexplained_nonce().unwrap(), 1);
}
