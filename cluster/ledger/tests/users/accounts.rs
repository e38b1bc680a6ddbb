//! Tests of registration, addresses, credentials and account deletion.

use raftpool_ledger::users::{credential_id, user_name};
use raftpool_ledger::version_needed;

use super::books::*;

fn registration(registration: Registration) -> Body {
    change_settings(Settings { registration: registration.into(), ..sample_settings() })
}

#[test]
fn nothing_about_users_is_written_before_version_3_is_finalized() {
    let mut books = Books::before_version_3();
    for body in
        [register_user(1, "farm", "s"), create_user(1, "farm", Role::Owner), sweep(), silent("w")]
    {
        assert_eq!(version_needed(&body), 3);
        books.refused(body, NotFinalized);
    }
    books.reserve(1);
    books.done(hold("a", true));
    assert!(books.state.pairs().keys().all(|key| key[4] < 0x70));
    assert!(!books.view().is_sweep_due(u64::MAX).unwrap());
    let two = change_settings(Settings { payout_two_approvals: true, ..sample_settings() });
    let bodies = [registration(Registration::Open), registration(Registration::Closed), two];
    assert_eq!(bodies.each_ref().map(version_needed), [1, 3, 3]);
}

#[test]
fn a_name_belongs_to_one_user_and_is_found_by_its_beginning() {
    let mut books = Books::new();
    assert_eq!(user_name(" Farm-2\n").unwrap(), "farm-2");
    for name in ["ab", "Farm", "-farm", "f\u{430}rm", "two words", &"x".repeat(33)] {
        books.invalid(register_user(2, name, "t"), "name");
    }
    books.done(register_user(1, "farm", "s"));
    books.refused(register_user(2, "farm", "t"), NameTaken);
    books.refused(register_user(1, "other", "t"), Exists("account"));
    books.refused(register_user(2, "other", "s"), Exists("credential"));
    books.join(2);
    books.join(3);
    let ids = |prefix, after| {
        Vec::from_iter(books.view().users(prefix, after, 9).unwrap().iter().map(|user| user.id))
    };
    assert_eq!(ids("", None), [1, 2, 3]);
    assert_eq!(ids("f", None), [1]);
    assert_eq!(ids("us", Some("a")), [2, 3]);
    assert_eq!(ids("us", Some("user2")), [3]);
}

#[test]
fn the_settings_close_registration_or_make_it_wait_for_an_operator() {
    let mut books = Books::new();
    books.done(registration(Registration::Closed));
    books.refused(register_user(2, "late", "t"), RegistrationClosed);
    books.done(create_user(3, "made", Role::None));
    books.done(registration(Registration::Approved));
    books.done(register_user(2, "late", "t"));
    books.refused(log_in(2, CredentialKind::Session, "u"), Pending);
    assert_eq!(books.view().pending_users(None, 9).unwrap()[0].id, 2);
    books.done(manage_user(2, Action::Activate(true)));
    assert!(!books.is_open("t"));
    books.done(log_in(2, CredentialKind::Session, "u"));
}

#[test]
fn new_users_are_bounded_by_network_and_pool_for_a_day() {
    let mut books = Books::new();
    let from = |network: u64, user_id: u64| {
        Body::RegisterUser(RegisterUser {
            user_id,
            name: format!("user{user_id}"),
            sealed_password: vec![1],
            network_hash: hash(&network.to_string()),
            ..RegisterUser::default()
        })
    };
    assert_eq!(books.room_for(|_, id| from(0, id)), 10);
    assert_eq!(books.room_for(|_, id| from(id, id + 10)), 1_000 - 11);
    books.now_ms += DAY_MS;
    books.done(from(0, 2));
}

#[test]
fn followers_are_bounded_and_never_keep_the_owner_out() {
    let mut books = Books::new();
    books.refused(follow_address("s", "c"), Rejection::UnknownMiner("c".into()));
    assert_eq!(books.room_for(|books, id| follow_address(&books.join(id), "b")), 20);
    books.own("s", "b");
    let next = books.join(2);
    books.own(&next, "b");
    assert_eq!(books.view().followers("b").unwrap().len(), 21);
    assert_eq!(books.user().addresses.len(), 1);
    let another = |books: &mut Books, id: u64| {
        books.work(&id.to_string(), &["w"]);
        follow_address("s", &id.to_string())
    };
    assert_eq!(books.room_for(another), 99);
}

#[test]
fn only_a_session_of_who_signed_last_changes_how_an_address_is_paid() {
    let mut books = Books::with_contact(Channel::Email);
    let by = |session| {
        Body::ChangeByOwner(ChangeByOwner {
            miner: "a".into(),
            session_hash: hash(session),
            payout_threshold_atomic: Some(5_000),
            is_hidden: Some(true),
            ..ChangeByOwner::default()
        })
    };
    books.refused(by("s"), Rejection::OwnerSessionOver);
    let proof = Change::OwnAddress(books.sign("a"));
    books.done(change(proof.clone()));
    let other = books.join(2);
    books.refused(as_user(&other, proof), Rejection::OwnerSessionOver);
    books.done(make_credential(CredentialKind::ApiToken, "token"));
    books.refused(by("token"), Rejection::OwnerSessionOver);
    books.refused(as_user("token", Change::UnfollowAddress("a".into())), SessionNeeded);
    assert_eq!(books.room_for(|_, _| by("s")), 200);
    assert!(books.view().is_hidden("a").unwrap());
    books.own(&other, "a");
    books.refused(by("s"), Rejection::OwnerSessionOver);
    books.done(by(&other));
    assert_eq!(books.warnings(1, 0).last(), Some(&SecurityEvent::OwnershipLost));
}

#[test]
fn what_guards_an_account_takes_a_session_with_a_recent_proof() {
    let mut books = Books::new();
    books.done(make_credential(CredentialKind::ApiToken, "token"));
    books.done(make_credential(CredentialKind::ReadLink, "link"));
    books.invalid(make_credential(CredentialKind::PanelSession, "panel"), "kind");
    books.now_ms += 5 * MINUTE_MS + 1;
    for guarded in [
        Change::SetPassword(vec![1]),
        Change::SetTotp(SetTotp::default()),
        Change::RemoveTotp(true),
        Change::SetRecoveryCodes(RecoveryCodes::default()),
        Change::AddPasskey(AddPasskey::default()),
        Change::RemovePasskey(vec![1]),
        Change::MakeCredential(NewCredential::default()),
        Change::OwnAddress(AddressProof::default()),
        Change::AddContact(AddContact::default()),
        Change::RemoveContact(1),
        Change::DeleteUser(true),
    ] {
        books.refused(as_user("token", guarded.clone()), SessionNeeded);
        books.refused(change(guarded), StepUpNeeded);
    }
    books.refused(as_user("token", Change::StepUp(books.password())), SessionNeeded);
    books.refused(follow_address("link", "b"), SessionNeeded);
    // A token that has reached the daily limit can still be revoked.
    assert_eq!(books.room_for(|_, _| follow_address("token", "b")), 1_999);
    books.done(change(Change::EndCredential(credential_id(&hash("token")))));
    books.refused(follow_address("token", "b"), SessionOver);
    books.done(change(Change::StepUp(books.password())));
    assert_eq!(
        books.room_for(|_, id| make_credential(CredentialKind::ApiToken, &id.to_string())),
        16
    );
}

#[test]
fn a_suspended_user_gets_in_by_nothing_and_its_address_is_paid() {
    let mut books = Books::new();
    books.done(make_credential(CredentialKind::ApiToken, "token"));
    books.done(manage_user(1, Action::Suspend(true)));
    assert!(!books.is_open("s") && !books.is_open("token"));
    books.refused(log_in(1, CredentialKind::Session, "t"), Suspended);
    books.reserve(1);
    books.done(sign_payout(1));
    books.done(manage_user(1, Action::Activate(true)));
    assert!(!books.is_open("s") && books.is_open("token"));
}

#[test]
fn a_deleted_user_leaves_nothing_but_totals() {
    let mut books = Books::with_contact(Channel::Email);
    books.own("s", "a");
    books.done(make_group("s", 1, "hall", &[]));
    books.done(place_workers("s", 1, "a", &["w"]));
    books.done(silent("w"));
    books.done(manage_user(1, Action::Unlock(true)));
    assert_eq!(books.view().user_totals().unwrap().sealing_keys[&1], 1);
    books.done(change(Change::DeleteUser(true)));
    // Wait until the user's last notification expires.
    books.now_ms += raftpool_ledger::notices::KEPT_MS;
    books.sweep();
    let pairs = books.state.pairs();
    let kinds = pairs.keys().map(|key| key[4]).filter(|kind| *kind >= 0x70);
    assert_eq!(Vec::from_iter(kinds), [0x70, 0x77]);
    assert!(!pairs.values().any(|value| value.windows(4).any(|part| part == b"farm")));
    assert_eq!(books.view().user_totals().unwrap(), Default::default());
}

#[test]
fn users_expire_who_neither_work_nor_log_in_and_have_no_role() {
    let mut books = Books::new();
    books.join(2);
    let stopped = books.join(3);
    books.done(follow_address(&stopped, "b"));
    books.done(create_user(4, "viewer", Role::Viewer));
    for (day, left) in [
        (29, &[1, 2, 3, 4][..]),
        (30, &[1, 2, 3, 4]),
        (37, &[1, 3, 4]),
        (364, &[1, 3, 4]),
        (365, &[1, 3, 4]),
        (372, &[1, 4]),
    ] {
        books.now_ms = (1 + day) * DAY_MS;
        books.work("a", &["w"]);
        books.sweep();
        let users = books.view().users("", None, 9).unwrap();
        assert_eq!(Vec::from_iter(users.iter().map(|user| user.id)), left, "day {day}");
    }
}
