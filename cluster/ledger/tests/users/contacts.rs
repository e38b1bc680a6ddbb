//! Tests of contacts and notification rules.

use raftpool_ledger::notices::switch;

use super::books::*;

fn message(is_reset: bool) -> Body {
    Body::CountMessage(CountMessage {
        user_id: 1,
        contact_id: 1,
        is_reset,
        network_hash: hash("network"),
        sms_per_day_max: 3,
    })
}

#[test]
fn a_contact_hears_nothing_until_it_is_confirmed_in_five_tries_and_a_day() {
    let mut books = Books::new();
    books.done(add_contact("s", 1, Channel::Email, b"first"));
    let on = ChangeContact { contact_id: 1, is_on: true, muted_kinds: Vec::new() };
    books.invalid(change(Change::ChangeContact(on)), "contact");
    books.invalid(message(false), "contact");
    for _ in 0..5 {
        books.done(Body::ConfirmContact(ConfirmContact {
            user_id: 1,
            contact_id: 1,
            ..ConfirmContact::default()
        }));
    }
    books.refused(confirm_contact(1, 1), ConfirmationOver);
    books.done(silent("w"));
    assert_eq!(books.notices(), []);
    assert_eq!(books.view().subscribers(None, 9).unwrap(), []);
    books.done(add_contact("s", 1, Channel::Email, b"first"));
    let mut late = books.clone();
    late.now_ms += DAY_MS;
    late.refused(confirm_contact(1, 1), ConfirmationOver);
    books.done(confirm_contact(1, 1));
    assert_eq!(books.view().subscribers(None, 9).unwrap().len(), 1);
    books.refused(add_contact("s", 2, Channel::Email, b"first"), Exists("contact"));
}

#[test]
fn a_mailbox_is_asked_three_times_a_day_and_once_by_each_further_account() {
    let mut books = Books::new();
    for (id, codes) in [(2, 3), (3, 1)] {
        let session = books.join(id);
        assert_eq!(
            books.room_for(|_, _| add_contact(&session, 1, Channel::Email, b"stranger")),
            codes
        );
    }
    assert_eq!(books.room_for(|_, id| add_contact("s", id, Channel::Email, &id.to_be_bytes())), 5);
}

#[test]
fn resets_and_tests_are_bounded_apart() {
    let mut books = Books::with_contact(Channel::Email);
    assert_eq!(books.room_for(|_, _| message(true)), 3);
    assert_eq!(books.room_for(|_, _| message(false)), 9);
    let mut books = Books::with_contact(Channel::Sms);
    books.refused(message(true), Unknown("contact"));
    assert_eq!(books.room_for(|_, _| message(false)), 2);
}

#[test]
fn after_unsubscribing_not_even_what_waited_goes_out() {
    let mut books = Books::with_contact(Channel::Email);
    books.done(silent("w"));
    books.done(Body::Unsubscribe(Unsubscribe { user_id: 1, contact_id: 1 }));
    books.done(confirm_contact(1, 1));
    books.done(log_in(1, CredentialKind::Session, "t"));
    books.done(claim(1, 7));
    let notices = books.notices();
    assert_eq!(
        (notices.len(), notices[0].state(), notices[0].claim_id),
        (1, NoticeState::Dropped, 0)
    );
}

#[test]
fn the_narrowest_switch_counts() {
    let mut books = Books::new();
    books.done(make_group("s", 1, "hall", &[]));
    let kind = NoticeKind::LowWork;
    let rule = |miner: &str, group_id, worker: Option<&str>, is_on, percent| NoticeRule {
        kind: kind.into(),
        miner: miner.into(),
        worker: worker.map(Into::into),
        group_id,
        is_on,
        percent,
    };
    let rules = |set, remove| {
        change(Change::SetNoticeRules(SetNoticeRules { set, remove, replaces_all: false }))
    };
    let asked = |books: &Books, miner, group_id, worker| {
        let found =
            switch(&books.view().notice_settings(1).unwrap(), kind, miner, group_id, Some(worker));
        (found.is_on, found.percent)
    };
    assert_eq!(asked(&books, "a", None, "w"), (false, 50));
    let of_worker = rule("a", 0, Some("w"), false, 0);
    let set = vec![
        of_worker.clone(),
        rule("", 1, None, true, 30),
        rule("a", 0, None, false, 0),
        rule("", 0, None, true, 70),
    ];
    books.done(rules(set, vec![]));
    assert_eq!(asked(&books, "b", None, "w"), (true, 70));
    assert_eq!(asked(&books, "a", None, "x"), (false, 70));
    assert_eq!(asked(&books, "a", Some(1), "x"), (true, 30));
    assert_eq!(asked(&books, "a", Some(1), "w"), (false, 30));
    books.done(rules(vec![], vec![of_worker]));
    assert_eq!(asked(&books, "a", Some(1), "w"), (true, 30));
    books.done(change(Change::DeleteGroup(1)));
    books.done(change(Change::UnfollowAddress("a".into())));
    let left = books.view().notice_settings(1).unwrap().rules;
    assert_eq!(left.iter().filter(|rule| rule.kind() == kind).count(), 1);
    books.refused(rules(vec![rule("", 1, None, true, 0)], vec![]), Unknown("group"));
    books.invalid(
        change(Change::SetQuietHours(QuietHours { from_minute: 0, until_minute: 1_440 })),
        "quiet_hours",
    );
}

#[test]
fn the_first_contact_hears_of_log_ins_whatever_is_switched_off() {
    let mut books = Books::with_contact(Channel::Email);
    books.done(add_contact("s", 2, Channel::Ntfy, b"second"));
    books.done(confirm_contact(1, 2));
    books.done(switch_notices("s", NoticeKind::NewLogIn, false));
    let muted_kinds = vec![NoticeKind::NewLogIn.into(), NoticeKind::WorkerSilent.into()];
    books.done(change(Change::ChangeContact(ChangeContact {
        contact_id: 1,
        is_on: true,
        muted_kinds,
    })));
    books.done(log_in(1, CredentialKind::Session, "t"));
    books.done(silent("w"));
    let told = Vec::from_iter(books.notices().iter().map(|each| (each.kind(), each.contact_id)));
    assert_eq!(
        told,
        [(NoticeKind::WorkerSilent, 2), (NoticeKind::NewLogIn, 1), (NoticeKind::Security, 1)]
    );
}

#[test]
fn alarms_reach_operators_only() {
    let mut books = Books::with_contact(Channel::Email);
    books.done(raise(vec![finding(NoticeKind::Alarm, "one")]));
    assert_eq!(books.notices(), []);
    books.done(manage_user(1, Action::SetRole(Role::Viewer.into())));
    books.done(raise(vec![finding(NoticeKind::Alarm, "two")]));
    books.done(manage_user(1, Action::SetRole(Role::None.into())));
    books.done(claim(1, 7));
    assert_eq!(books.notices()[0].state(), NoticeState::Dropped);
}

#[test]
fn blocks_of_a_hidden_address_are_told_to_its_owner_only() {
    let mut books = Books::with_contact(Channel::Email);
    books.done(switch_notices("s", NoticeKind::BlockFound, true));
    let session_hash = books.sign("a").owner_session_hash;
    books.done(Body::ChangeByOwner(ChangeByOwner {
        miner: "a".into(),
        session_hash,
        is_hidden: Some(true),
        ..ChangeByOwner::default()
    }));
    for told in [0, 1] {
        books.done(record_block([told; 32], 1, sample_share("a", 1, 100)));
        books.sweep();
        let blocks = books.notices().into_iter().filter(|it| it.kind() == NoticeKind::BlockFound);
        assert_eq!(blocks.count(), usize::from(told));
        books.own("s", "a");
    }
}
