//! Holds and pauses that the pool places, and those from before `Rule::NamedStops`.

use raftpool_ledger::view::{Change as Audited, Hold};
use raftpool_ledger::{COMMAND_VERSION, Rule, verify};

use super::fixture::*;
use super::moved_funds::{act, with_operators};

fn paused_for(pool: &TestLedger) -> Option<String> {
    pool.view().payouts_paused().unwrap()
}

fn hold_for(reason: &str) -> Body {
    let (miner, reason) = ("b".into(), reason.into());
    Body::HoldAddress(HoldAddress { miner, is_held: true, reason, ..HoldAddress::default() })
}

#[track_caller]
fn assert_not_named(outcome: &Outcome) {
    assert!(matches!(outcome, Outcome::Rejected(Rejection::StopNotNamed { .. })), "{outcome:?}");
}

#[test]
fn script_ends_only_its_own_pause() {
    let theft = PausePayouts { paused: true, reason: "theft".into(), ..PausePayouts::default() };
    let remaining = [Rule::NamedStops.version() - 1, COMMAND_VERSION].map(|version| {
        let mut pool = TestLedger::of_version(version);
        pool.apply_ok(Body::PausePayouts(PausePayouts { unexplained_nonce: 3, ..theft.clone() }));
        pool.apply_ok(set_paused(true, "nightly"));
        let during = paused_for(&pool);
        pool.apply_ok(set_paused(false, "done"));
        let last = pool.view().audits(None, 1).unwrap().remove(0).change;
        pool.run(set_paused(false, "done"));
        (during.unwrap(), last == Audited::Paused(false), paused_for(&pool))
    });
    assert_eq!(remaining[0], ("nightly".into(), true, None));
    assert_eq!(remaining[1], ("theft; nightly".into(), false, Some("theft".into())));
}

#[test]
fn script_ends_nothing_while_its_user_has_another_pause() {
    let mut pool = TestLedger::new();
    for reason in ["suspected theft", "nightly"] {
        pool.apply_ok(set_paused(true, reason));
    }
    assert_not_named(&pool.run(set_paused(false, "done")));
    assert_eq!(paused_for(&pool).unwrap(), "suspected theft; nightly");
}

#[test]
fn pause_of_a_restore_needs_a_reconciliation_and_its_name() {
    let mut pool = TestLedger::new();
    let restore = PausePayouts { paused: true, until_reconciled: true, ..PausePayouts::default() };
    pool.apply_ok(Body::PausePayouts(PausePayouts { reason: "restored".into(), ..restore }));
    let id = pool.index;
    pool.apply_ok(set_paused(true, "nightly"));
    pool.assert_rejected(end_pause(id), Rejection::PayoutsNotReconciled);
    pool.apply_ok(set_paused(false, "done"));
    pool.assert_rejected(set_paused(false, "done"), Rejection::PayoutsNotReconciled);
    let complete =
        ReconcilePayouts { is_complete: true, reason: "test".into(), ..Default::default() };
    pool.apply_ok(Body::ReconcilePayouts(complete));
    assert_not_named(&pool.run(set_paused(false, "done")));
    pool.apply_ok(end_pause(id));
    assert_eq!(paused_for(&pool), None);
}

#[test]
fn one_operator_cannot_keep_the_hold_of_another_out() {
    let mut pool = with_operators(COMMAND_VERSION, sample_settings());
    for number in 0..8 {
        pool.apply_ok(hold_for(&number.to_string()));
    }
    pool.assert_invalid(hold_for("one more"), "reason");
    assert_eq!(act(&mut pool, 10, hold_for("theft")), Outcome::Done);
    assert_eq!(pool.holds("b").len(), 9);
}

#[test]
fn finalization_names_existing_holds_and_pauses() {
    let mut pool = with_operators(Rule::NamedStops.version() - 1, sample_settings());
    pool.apply_ok(create_user(12, "sam", Role::Support));
    assert_eq!(act(&mut pool, 12, hold_for("seed phrase leaked")), Outcome::Done);
    pool.apply_ok(hold_for("tax form missing"));
    pool.apply_ok(hold_for(Hold::FORMER_WALLET_REASON));
    pool.apply_ok(set_paused(true, "it may have replaced the audit's"));
    pool.apply_ok(finalize_at(COMMAND_VERSION, 1));
    assert_eq!(verify(&pool.state).unwrap(), []);

    pool.apply_ok(hold("b", false));
    assert_not_named(&pool.run(hold("b", false)));
    let left = Vec::from_iter(pool.holds("b").iter().map(|it| (it.id, it.kind())));
    assert_eq!(left, [(2, StopKind::Operator), (3, StopKind::WalletMove)]);
    assert_eq!(act(&mut pool, 12, hold("b", false)), Outcome::Done);
    pool.apply_ok(lift_hold("b", 3));
    // The sentence no longer has a meaning.
    pool.apply_ok(hold_for(Hold::FORMER_WALLET_REASON));
    assert_eq!(pool.holds("b")[0].kind(), StopKind::Operator);

    assert_not_named(&pool.run(set_paused(false, "done")));
    pool.apply_ok(end_pause(1));
    assert_eq!(paused_for(&pool), None);
}
