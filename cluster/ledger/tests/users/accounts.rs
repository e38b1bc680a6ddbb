//! Tests of registration, addresses, credentials and account deletion.

use raftpool_base::time::{DAY_MS, MINUTE_MS};
use raftpool_ledger::users::{credential_id, normalize_user_name};
use raftpool_ledger::version_needed;

use super::fixture::*;

fn registration(registration: Registration) -> Body {
    change_settings(Settings {
        registration: registration.into(),
        ..raftpool_ledger::testing::sample_settings()
    })
}

#[test]
fn no_user_records_are_written_before_version_3() {
    let mut ledger = TestLedger::before_version_3();
    for body in [
        register_user(1, "farm", "s"),
        create_user(1, "farm", Role::Owner),
        sweep(),
        worker_offline("w"),
    ] {
        assert_eq!(version_needed(&body), 3);
        ledger.assert_rejected(body, NotFinalized);
    }
    ledger.reserve(1);
    ledger.apply_ok(hold("a", true));
    assert!(ledger.state.pairs().keys().all(|key| key[4] < 0x70));
    assert!(!ledger.view().is_sweep_due(u64::MAX).unwrap());
    let two = change_settings(Settings {
        payout_two_approvals: true,
        ..raftpool_ledger::testing::sample_settings()
    });
    let bodies = [registration(Registration::Open), registration(Registration::Closed), two];
    assert_eq!(bodies.each_ref().map(version_needed), [1, 3, 3]);
}

#[test]
fn user_names_are_unique_and_searchable_by_prefix() {
    let mut ledger = TestLedger::new();
    assert_eq!(normalize_user_name(" Farm-2\n").unwrap(), "farm-2");
    for name in ["ab", "Farm", "-farm", "f\u{430}rm", "two words", &"x".repeat(33)] {
        ledger.assert_invalid(register_user(2, name, "t"), "name");
    }
    ledger.apply_ok(register_user(1, "farm", "s"));
    ledger.assert_rejected(register_user(2, "farm", "t"), NameTaken);
    ledger.assert_rejected(register_user(1, "other", "t"), Exists("account"));
    ledger.assert_rejected(register_user(2, "other", "s"), Exists("credential"));
    ledger.register(2);
    ledger.register(3);
    let ids = |prefix, after| {
        Vec::from_iter(ledger.view().users(prefix, after, 9).unwrap().iter().map(|user| user.id))
    };
    assert_eq!(ids("", None), [1, 2, 3]);
    assert_eq!(ids("f", None), [1]);
    assert_eq!(ids("us", Some("a")), [2, 3]);
    assert_eq!(ids("us", Some("user2")), [3]);
}

#[test]
fn registration_can_be_closed_or_require_approval() {
    let mut ledger = TestLedger::new();
    ledger.apply_ok(registration(Registration::Closed));
    ledger.assert_rejected(register_user(2, "late", "t"), RegistrationClosed);
    ledger.apply_ok(create_user(3, "made", Role::None));
    ledger.apply_ok(registration(Registration::Approved));
    ledger.apply_ok(register_user(2, "late", "t"));
    ledger.assert_rejected(log_in(2, CredentialKind::Session, "u"), Pending);
    assert_eq!(ledger.view().pending_users(None, 9).unwrap()[0].id, 2);
    ledger.apply_ok(manage_user(2, Action::Activate(true)));
    assert!(!ledger.authenticates("t"));
    ledger.apply_ok(log_in(2, CredentialKind::Session, "u"));
}

#[test]
fn daily_registrations_are_limited_per_network_and_pool() {
    let mut ledger = TestLedger::new();
    let from = |network: u64, user_id: u64| {
        Body::RegisterUser(RegisterUser {
            user_id,
            name: format!("user{user_id}"),
            sealed_password: vec![1],
            network_hash: hash(&network.to_string()),
            ..RegisterUser::default()
        })
    };
    assert_eq!(ledger.count_until_limit(|_, id| from(0, id)), 10);
    assert_eq!(ledger.count_until_limit(|_, id| from(id, id + 10)), 1_000 - 11);
    ledger.now_ms += DAY_MS;
    ledger.apply_ok(from(0, 2));
}

#[test]
fn follower_limit_does_not_block_the_owner() {
    let mut ledger = TestLedger::new();
    ledger.assert_rejected(follow_address("s", "c"), Rejection::UnknownMiner("c".into()));
    assert_eq!(
        ledger.count_until_limit(|ledger, id| follow_address(&ledger.register(id), "b")),
        20
    );
    ledger.own("s", "b");
    let next = ledger.register(2);
    ledger.own(&next, "b");
    assert_eq!(ledger.view().followers("b").unwrap().len(), 21);
    assert_eq!(ledger.user().addresses.len(), 1);
    let another = |ledger: &mut TestLedger, id: u64| {
        ledger.work(&id.to_string(), &["w"]);
        follow_address("s", &id.to_string())
    };
    assert_eq!(ledger.count_until_limit(another), 99);
}

#[test]
fn only_the_latest_owners_session_changes_payout_preferences() {
    let mut ledger = TestLedger::with_contact(Channel::Email);
    let by = |session| {
        Body::ChangeByOwner(ChangeByOwner {
            miner: "a".into(),
            session_hash: hash(session),
            payout_threshold_atomic: Some(5_000),
            is_hidden: Some(true),
            ..ChangeByOwner::default()
        })
    };
    ledger.assert_rejected(by("s"), Rejection::OwnerSessionExpired);
    let proof = Change::OwnAddress(ledger.sign("a"));
    ledger.apply_ok(change(proof.clone()));
    let other = ledger.register(2);
    ledger.assert_rejected(as_user(&other, proof), Rejection::OwnerSessionExpired);
    ledger.apply_ok(create_credential(CredentialKind::ApiToken, "token"));
    ledger.assert_rejected(by("token"), Rejection::OwnerSessionExpired);
    ledger.assert_rejected(as_user("token", Change::UnfollowAddress("a".into())), SessionNeeded);
    assert_eq!(ledger.count_until_limit(|_, _| by("s")), 200);
    assert!(ledger.view().is_hidden("a").unwrap());
    ledger.own(&other, "a");
    ledger.assert_rejected(by("s"), Rejection::OwnerSessionExpired);
    ledger.apply_ok(by(&other));
    assert_eq!(ledger.security_events(1, 0).last(), Some(&SecurityEvent::OwnershipLost));
}

#[test]
fn security_changes_require_a_recently_authenticated_session() {
    let mut ledger = TestLedger::new();
    ledger.apply_ok(create_credential(CredentialKind::ApiToken, "token"));
    ledger.apply_ok(create_credential(CredentialKind::ReadLink, "link"));
    ledger.assert_invalid(create_credential(CredentialKind::PanelSession, "panel"), "kind");
    ledger.now_ms += 5 * MINUTE_MS + 1;
    for guarded in [
        Change::SetPassword(vec![1]),
        Change::SetTotp(SetTotp::default()),
        Change::RemoveTotp(true),
        Change::SetRecoveryCodes(RecoveryCodes::default()),
        Change::AddPasskey(AddPasskey::default()),
        Change::RemovePasskey(vec![1]),
        Change::CreateCredential(NewCredential::default()),
        Change::OwnAddress(AddressProof::default()),
        Change::AddContact(AddContact::default()),
        Change::RemoveContact(1),
        Change::DeleteUser(true),
    ] {
        ledger.assert_rejected(as_user("token", guarded.clone()), SessionNeeded);
        ledger.assert_rejected(change(guarded), StepUpNeeded);
    }
    ledger.assert_rejected(as_user("token", Change::StepUp(ledger.password())), SessionNeeded);
    ledger.assert_rejected(follow_address("link", "b"), SessionNeeded);
    // A token that has reached the daily limit can still be revoked.
    assert_eq!(ledger.count_until_limit(|_, _| follow_address("token", "b")), 1_999);
    ledger.apply_ok(change(Change::EndCredential(credential_id(&hash("token")))));
    ledger.assert_rejected(follow_address("token", "b"), SessionExpired);
    ledger.apply_ok(change(Change::StepUp(ledger.password())));
    assert_eq!(
        ledger.count_until_limit(|_, id| create_credential(
            CredentialKind::ApiToken,
            &id.to_string()
        )),
        16
    );
}

#[test]
fn suspended_user_cannot_authenticate_but_is_still_paid() {
    let mut ledger = TestLedger::new();
    ledger.apply_ok(create_credential(CredentialKind::ApiToken, "token"));
    ledger.apply_ok(manage_user(1, Action::Suspend(true)));
    assert!(!ledger.authenticates("s") && !ledger.authenticates("token"));
    ledger.assert_rejected(log_in(1, CredentialKind::Session, "t"), Suspended);
    ledger.reserve(1);
    ledger.apply_ok(sign_payout(1));
    ledger.apply_ok(manage_user(1, Action::Activate(true)));
    assert!(!ledger.authenticates("s") && ledger.authenticates("token"));
}

#[test]
fn deleting_a_user_leaves_only_totals() {
    let mut ledger = TestLedger::with_contact(Channel::Email);
    ledger.own("s", "a");
    ledger.apply_ok(create_group("s", 1, "hall", &[]));
    ledger.apply_ok(assign_workers("s", 1, "a", &["w"]));
    ledger.apply_ok(worker_offline("w"));
    ledger.apply_ok(manage_user(1, Action::Unlock(true)));
    assert_eq!(ledger.view().user_totals().unwrap().sealing_keys[&1], 1);
    ledger.apply_ok(change(Change::DeleteUser(true)));
    // Wait until the user's last notification expires.
    ledger.now_ms += raftpool_ledger::notifications::RETENTION_MS;
    ledger.sweep();
    let pairs = ledger.state.pairs();
    let kinds = pairs.keys().map(|key| key[4]).filter(|kind| (0x70..0xd0).contains(kind));
    assert_eq!(Vec::from_iter(kinds), [0x70, 0x77]);
    assert!(!pairs.values().any(|value| value.windows(4).any(|part| part == b"farm")));
    let mut totals = ledger.view().user_totals().unwrap();
    totals.generation -= super::RESTORES;
    assert_eq!(totals, Default::default());
}

#[test]
fn inactive_users_without_a_role_expire() {
    let mut ledger = TestLedger::new();
    ledger.register(2);
    let stopped = ledger.register(3);
    ledger.apply_ok(follow_address(&stopped, "b"));
    ledger.apply_ok(create_user(4, "viewer", Role::Viewer));
    for (day, left) in [
        (29, &[1, 2, 3, 4][..]),
        (30, &[1, 2, 3, 4]),
        (37, &[1, 3, 4]),
        (364, &[1, 3, 4]),
        (365, &[1, 3, 4]),
        (372, &[1, 4]),
    ] {
        ledger.now_ms = (1 + day) * DAY_MS;
        ledger.work("a", &["w"]);
        ledger.sweep();
        let users = ledger.view().users("", None, 9).unwrap();
        assert_eq!(Vec::from_iter(users.iter().map(|user| user.id)), left, "day {day}");
    }
}
