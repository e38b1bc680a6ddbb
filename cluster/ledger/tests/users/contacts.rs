//! Tests of contacts and notification rules.

use raftpool_base::time::DAY_MS;
use raftpool_ledger::notifications::switch;

use super::fixture::*;

fn message(is_reset: bool) -> Body {
    Body::CountMessage(CountMessage {
        user_id: 1,
        contact_id: 1,
        is_reset,
        network_hash: hash("network"),
        sms_per_day_max: 30,
    })
}

#[test]
fn contact_must_be_confirmed_within_five_tries_and_one_day() {
    let mut ledger = TestLedger::new();
    ledger.apply_ok(add_contact("s", 1, Channel::Email, b"first"));
    let on = ChangeContact { contact_id: 1, is_on: true, muted_kinds: Vec::new() };
    ledger.assert_invalid(change(Change::ChangeContact(on)), "contact");
    ledger.assert_invalid(message(false), "contact");
    for _ in 0..5 {
        ledger.apply_ok(Body::ConfirmContact(ConfirmContact {
            user_id: 1,
            contact_id: 1,
            ..ConfirmContact::default()
        }));
    }
    ledger.assert_rejected(confirm_contact(1, 1), ConfirmationExpired);
    ledger.apply_ok(worker_offline("w"));
    assert_eq!(ledger.notifications(), []);
    assert_eq!(ledger.view().subscribers(None, 9).unwrap(), []);
    ledger.apply_ok(add_contact("s", 1, Channel::Email, b"first"));
    let mut late = ledger.clone();
    late.now_ms += DAY_MS;
    late.assert_rejected(confirm_contact(1, 1), ConfirmationExpired);
    ledger.apply_ok(confirm_contact(1, 1));
    assert_eq!(ledger.view().subscribers(None, 9).unwrap().len(), 1);
    ledger.assert_rejected(add_contact("s", 2, Channel::Email, b"first"), Exists("contact"));
}

#[test]
fn mailbox_gets_three_codes_a_day_plus_one_per_further_account() {
    let mut ledger = TestLedger::new();
    for (id, codes) in [(2, 3), (3, 1)] {
        let session = ledger.register(id);
        assert_eq!(
            ledger.count_until_limit(|_, _| add_contact(&session, 1, Channel::Email, b"stranger")),
            codes
        );
    }
    assert_eq!(
        ledger.count_until_limit(|_, id| add_contact("s", id, Channel::Email, &id.to_be_bytes())),
        5
    );
}

#[test]
fn reset_and_test_messages_have_separate_limits() {
    let mut ledger = TestLedger::with_contact(Channel::Email);
    assert_eq!(ledger.count_until_limit(|_, _| message(true)), 3);
    assert_eq!(ledger.count_until_limit(|_, _| message(false)), 9);
    let mut ledger = TestLedger::with_contact(Channel::Sms);
    ledger.assert_rejected(message(true), Unknown("contact"));
    assert_eq!(ledger.count_until_limit(|_, _| message(false)), 2);
}

#[test]
fn unsubscribing_drops_queued_notifications() {
    let mut ledger = TestLedger::with_contact(Channel::Email);
    ledger.apply_ok(worker_offline("w"));
    ledger.apply_ok(Body::Unsubscribe(Unsubscribe { user_id: 1, contact_id: 1 }));
    ledger.apply_ok(confirm_contact(1, 1));
    ledger.apply_ok(log_in(1, CredentialKind::Session, "t"));
    ledger.apply_ok(claim(1, 7));
    let notifications = ledger.notifications();
    assert_eq!(
        (notifications.len(), notifications[0].state(), notifications[0].claim_id),
        (1, NotificationState::Dropped, 0)
    );
}

#[test]
fn most_specific_notification_rule_wins() {
    let mut ledger = TestLedger::new();
    ledger.apply_ok(create_group("s", 1, "hall", &[]));
    let kind = NotificationKind::LowWork;
    let rule = |miner: &str, group_id, worker: Option<&str>, is_on, percent| NotificationRule {
        kind: kind.into(),
        miner: miner.into(),
        worker: worker.map(Into::into),
        group_id,
        is_on,
        percent,
    };
    let rules = |set, remove| {
        change(Change::SetNotificationRules(SetNotificationRules {
            set,
            remove,
            replaces_all: false,
        }))
    };
    let effective = |ledger: &TestLedger, miner, group_id, worker| {
        let found = switch(
            &ledger.view().notification_settings(1).unwrap(),
            kind,
            miner,
            group_id,
            Some(worker),
        );
        (found.is_on, found.percent)
    };
    assert_eq!(effective(&ledger, "a", None, "w"), (false, 50));
    let of_worker = rule("a", 0, Some("w"), false, 0);
    let set = vec![
        of_worker.clone(),
        rule("", 1, None, true, 30),
        rule("a", 0, None, false, 0),
        rule("", 0, None, true, 70),
    ];
    ledger.apply_ok(rules(set, vec![]));
    assert_eq!(effective(&ledger, "b", None, "w"), (true, 70));
    assert_eq!(effective(&ledger, "a", None, "x"), (false, 70));
    assert_eq!(effective(&ledger, "a", Some(1), "x"), (true, 30));
    assert_eq!(effective(&ledger, "a", Some(1), "w"), (false, 30));
    ledger.apply_ok(rules(vec![], vec![of_worker]));
    assert_eq!(effective(&ledger, "a", Some(1), "w"), (true, 30));
    ledger.apply_ok(change(Change::DeleteGroup(1)));
    ledger.apply_ok(change(Change::UnfollowAddress("a".into())));
    let left = ledger.view().notification_settings(1).unwrap().rules;
    assert_eq!(left.iter().filter(|rule| rule.kind() == kind).count(), 1);
    ledger.assert_rejected(rules(vec![rule("", 1, None, true, 0)], vec![]), Unknown("group"));
    ledger.assert_invalid(
        change(Change::SetQuietHours(QuietHours { from_minute: 0, until_minute: 1_440 })),
        "quiet_hours",
    );
}

#[test]
fn first_contact_is_notified_of_logins_even_when_muted() {
    let mut ledger = TestLedger::with_contact(Channel::Email);
    ledger.apply_ok(add_contact("s", 2, Channel::Ntfy, b"second"));
    ledger.apply_ok(confirm_contact(1, 2));
    ledger.apply_ok(set_notifications("s", NotificationKind::NewLogIn, false));
    let muted_kinds =
        vec![NotificationKind::NewLogIn.into(), NotificationKind::WorkerSilent.into()];
    ledger.apply_ok(change(Change::ChangeContact(ChangeContact {
        contact_id: 1,
        is_on: true,
        muted_kinds,
    })));
    ledger.apply_ok(log_in(1, CredentialKind::Session, "t"));
    ledger.apply_ok(worker_offline("w"));
    let notified =
        Vec::from_iter(ledger.notifications().iter().map(|each| (each.kind(), each.contact_id)));
    assert_eq!(
        notified,
        [
            (NotificationKind::WorkerSilent, 2),
            (NotificationKind::NewLogIn, 1),
            (NotificationKind::Security, 1)
        ]
    );
}

#[test]
fn alarms_reach_operators_only() {
    let mut ledger = TestLedger::with_contact(Channel::Email);
    ledger.apply_ok(raise(vec![finding(NotificationKind::Alarm, "one")]));
    assert_eq!(ledger.notifications(), []);
    ledger.apply_ok(manage_user(1, Action::SetRole(Role::Viewer.into())));
    ledger.apply_ok(raise(vec![finding(NotificationKind::Alarm, "two")]));
    ledger.apply_ok(manage_user(1, Action::SetRole(Role::None.into())));
    ledger.apply_ok(claim(1, 7));
    assert_eq!(ledger.notifications()[0].state(), NotificationState::Dropped);
}

#[test]
fn blocks_of_a_hidden_address_are_reported_only_to_its_owner() {
    let mut ledger = TestLedger::with_contact(Channel::Email);
    ledger.apply_ok(set_notifications("s", NotificationKind::BlockFound, true));
    let session_hash = ledger.sign("a").owner_session_hash;
    ledger.apply_ok(Body::ChangeByOwner(ChangeByOwner {
        miner: "a".into(),
        session_hash,
        is_hidden: Some(true),
        ..ChangeByOwner::default()
    }));
    for notified in [0, 1] {
        ledger.apply_ok(record_block([notified; 32], 1, sample_share("a", 1, 100)));
        ledger.sweep();
        let blocks = ledger
            .notifications()
            .into_iter()
            .filter(|it| it.kind() == NotificationKind::BlockFound);
        assert_eq!(blocks.count(), usize::from(notified));
        ledger.own("s", "a");
    }
}
