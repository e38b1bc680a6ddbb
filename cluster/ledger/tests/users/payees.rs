//! Tests of guarantee P13: a password alone cannot redirect referral commissions.

use raftpool_base::time::DAY_MS;
use raftpool_ledger::users::DELAY_MS;
use raftpool_ledger::{COMMAND_VERSION, Rule, version_needed};

use super::fixture::*;

const RELEASED: u32 = Rule::PayeeSignatures.version() - 1;

/// Applies `change` in a new session, as anyone with the password could.
fn as_holder(ledger: &mut TestLedger, change: Change) {
    let session = ledger.index.to_string();
    ledger.log_in(&session);
    ledger.apply_ok(as_user(&session, change));
}

fn choose(ledger: &mut TestLedger, payee: &str) {
    let session = ledger.index.to_string();
    ledger.log_in(&session);
    ledger.apply_ok(follow_address(&session, payee));
    ledger.apply_ok(set_payee(&session, payee));
}

fn remove(ledger: &mut TestLedger, payee: &str) {
    as_holder(ledger, Change::UnfollowAddress(payee.into()));
}

fn secure(ledger: &mut TestLedger) {
    as_holder(ledger, Change::SecureAccount(b"\0\0\0\x01new".to_vec()));
}

fn confirm(payee: &str) -> Body {
    manage_user(1, Action::ConfirmPayee(payee.into()))
}

fn payee_after_delay(ledger: &mut TestLedger) -> String {
    ledger.advance(DELAY_MS);
    ledger.payee()
}

/// Returns a ledger whose account follows `a` and has no referral code yet.
fn without_code(version: u32) -> TestLedger {
    let mut ledger = TestLedger::of_version(version);
    let incentives = Incentives { referral_bps: 1_000, ..Incentives::default() };
    ledger.apply_ok(change_settings(Settings {
        incentives: Some(incentives.into()),
        ..sample_settings()
    }));
    ledger
}

/// Settles a block found by a referred miner, and returns the address that receives the commission.
fn earn(ledger: &mut TestLedger) -> String {
    let share = Share {
        scheme: Scheme::Solo.into(),
        referral_code: "farmcode".into(),
        ..sample_share("referred", 1, 100)
    };
    ledger.apply_ok(record_block([1; 32], 1, share));
    ledger.apply_ok(settle_block([1; 32], 100_000_000, 1));
    ledger.advance(DAY_MS);
    while ledger.view().is_credit_due(ledger.now_ms).unwrap() {
        ledger.apply_ok(Body::CreditMiners(CreditMiners {}));
    }
    let commissions = ledger.view().commissions(1, None, 1).unwrap();
    commissions[0].payee.clone()
}

#[test]
fn a_password_alone_redirects_commissions_only_before_the_upgrade() {
    let paid = [RELEASED, Rule::PayeeSignatures.version(), COMMAND_VERSION].map(|version| {
        let mut ledger = TestLedger::established(version);
        ledger.log_in("intruder");
        ledger.own("intruder", "b");
        // The attacker's wallet can now reset the password, which ends the payee's delay.
        ledger.advance(DELAY_MS);
        choose(&mut ledger, "b");
        ledger.advance(30 * DAY_MS);
        earn(&mut ledger)
    });
    assert_eq!(paid, ["b", "a", "a"]);
}

#[test]
fn removing_the_payee_or_securing_a_new_one_does_not_avoid_its_signature() {
    let routes: [fn(&mut TestLedger); 2] = [|ledger| remove(ledger, "a"), secure];
    for route in routes {
        for (version, expected) in [(RELEASED, "b"), (RELEASED + 1, ""), (COMMAND_VERSION, "")] {
            let mut ledger = without_code(version);
            ledger.advance(DAY_MS);
            choose(&mut ledger, "a");
            route(&mut ledger);
            secure(&mut ledger);
            choose(&mut ledger, "b");
            assert_eq!(payee_after_delay(&mut ledger), expected);
            if version > RELEASED {
                ledger.apply_ok(sign_payee(1, "a", "b"));
                assert_eq!(ledger.payee(), "b");
            }
        }
    }
}

#[test]
fn an_unmined_address_needs_the_previous_payees_signature_too() {
    let mut ledger = TestLedger::established(COMMAND_VERSION);
    ledger.log_in("intruder");
    ledger.own("intruder", "unmined");
    ledger.advance(DELAY_MS);
    choose(&mut ledger, "unmined");
    ledger.advance(30 * DAY_MS);
    assert_eq!(earn(&mut ledger), "a");
}

#[test]
fn a_new_account_needs_the_signature_too() {
    for (version, expected) in [(RELEASED, "b"), (Rule::PayeeSignatures.version(), "a")] {
        let mut ledger = without_code(version);
        ledger.apply_ok(follow_address("s", "b"));
        ledger.apply_ok(set_payee("s", "a"));
        ledger.apply_ok(set_payee("s", "b"));
        assert_eq!(payee_after_delay(&mut ledger), expected);
    }
}

#[test]
fn the_removed_payee_can_be_selected_again_without_a_signature() {
    let mut ledger = TestLedger::established(Rule::PayeeSignatures.version());
    remove(&mut ledger, "a");
    choose(&mut ledger, "a");
    assert_eq!(payee_after_delay(&mut ledger), "a");
}

#[test]
fn a_new_payee_needs_both_the_previous_ones_signature_and_the_delay() {
    let mut ledger = TestLedger::established(Rule::PayeeSignatures.version());
    let since_ms = ledger.now_ms;
    ledger.work("c", &["w"]);
    choose(&mut ledger, "b");
    ledger.assert_invalid(sign_payee(1, "b", "b"), "signer");
    ledger.assert_invalid(sign_payee(1, "a", "c"), "payee");
    ledger.assert_invalid(sign_payee(1, "a", ""), "payee");
    // Naming the current payee confirms nothing.
    ledger.apply_ok(sign_payee(1, "b", "a"));
    assert_eq!(ledger.view().awaited_payees(1).unwrap().len(), 1);
    ledger.apply_ok(sign_payee(1, "a", "b"));
    ledger.apply_ok(sign_payee(1, "a", "b"));
    let reported = [SecurityEvent::PayeeAwaited, SecurityEvent::PayeeChanged];
    assert_eq!(ledger.security_events(1, since_ms), reported);
    ledger.advance(DELAY_MS - 1);
    assert_eq!(ledger.payee(), "a");
    ledger.advance(1);
    assert_eq!(earn(&mut ledger), "b");

    choose(&mut ledger, "c");
    ledger.assert_invalid(sign_payee(1, "a", "c"), "signer");
}

#[test]
fn signature_confirms_one_payee_change_once() {
    let mut ledger = TestLedger::established(Rule::PayeeSignatures.version());
    ledger.work("c", &["w"]);
    choose(&mut ledger, "b");
    ledger.apply_ok(sign_payee(1, "a", "b"));
    choose(&mut ledger, "c");
    assert_eq!(payee_after_delay(&mut ledger.clone()), "a");
    choose(&mut ledger, "b");
    ledger.assert_rejected(sign_payee(1, "a", "b"), Rejection::ChallengeUsed);
    assert_eq!(payee_after_delay(&mut ledger), "a");
}

#[test]
fn securing_cancels_an_unsigned_payee_of_any_age() {
    let mut ledger = TestLedger::established(Rule::PayeeSignatures.version());
    choose(&mut ledger, "b");
    ledger.advance(30 * DAY_MS);
    secure(&mut ledger);
    ledger.assert_invalid(sign_payee(1, "a", "b"), "payee");
    ledger.assert_invalid(confirm("b"), "payee");
    assert_eq!(ledger.payee(), "a");
}

#[test]
fn only_the_admin_socket_replaces_the_signature() {
    let mut ledger = TestLedger::established(Rule::PayeeSignatures.version());
    choose(&mut ledger, "b");
    let owner = ledger.register(2);
    ledger.apply_ok(manage_user(2, Action::SetRole(Role::Owner.into())));
    ledger.apply_ok(log_in(2, CredentialKind::PanelSession, "panel"));
    ledger.author = owner;
    for body in [confirm("b"), sign_payee(1, "a", "b")] {
        assert_eq!(version_needed(&body), Rule::PayeeSignatures.version());
        ledger.assert_rejected(as_operator("panel", body), SocketOnly);
    }
    ledger.assert_invalid(confirm("c"), "payee");
    ledger.apply_ok(confirm("b"));
    assert_eq!(ledger.payee(), "a");
    assert_eq!(payee_after_delay(&mut ledger), "b");
}

#[test]
fn the_upgrade_covers_pending_changes_and_payees_that_were_removed_before() {
    for is_removed in [false, true] {
        let mut ledger = TestLedger::established(RELEASED);
        assert_eq!(earn(&mut ledger), "a");
        if is_removed {
            remove(&mut ledger, "a");
        }
        choose(&mut ledger, "b");
        let mut upgraded_later = ledger.clone();
        upgraded_later.advance(DELAY_MS);
        upgraded_later.apply_ok(finalize_version(1));
        assert_eq!(upgraded_later.payee(), "b");

        ledger.apply_ok(finalize_version(1));
        let last = ledger.security_events(1, 0).pop();
        assert_eq!(last, Some(SecurityEvent::PayeeAwaited));
        assert_ne!(payee_after_delay(&mut ledger), "b");
        ledger.apply_ok(sign_payee(1, "a", "b"));
        assert_eq!(ledger.payee(), "b");
    }
}
