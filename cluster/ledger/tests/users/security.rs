//! Tests of the policy for sensitive changes. Each weakness is also demonstrated under the earlier
//! rules.

use raftpool_ledger::users::{DELAY_MS, password_locked_until_ms};
use reset_password::By;

use super::books::*;

#[test]
fn an_intruders_wallet_does_not_reset_the_password_that_the_owner_has_changed() {
    is_fixed(|version| {
        let mut books = Books::established(version);
        books.log_in("intruder");
        books.own("intruder", "b");
        books.done(set_payee("intruder", "b"));
        books.log_in("owner");
        books.done(as_user("owner", Change::SetPassword(b"changed".into())));
        books.pass(DELAY_MS);
        books.payee() == "b" || books.reset_by_wallet("b") == Outcome::Done
    });
}

#[test]
fn a_new_wallet_and_payee_count_after_the_delay_and_not_before() {
    let mut books = Books::established(6);
    books.log_in("owner");
    books.own("owner", "b");
    books.done(set_payee("owner", "b"));
    let until_ms = books.now_ms + DELAY_MS;
    books.done(as_user("owner", Change::SetPassword(b"changed".into())));
    books.pass(DELAY_MS - 1);
    let too_early = Outcome::Rejected(NewRecoveryMethod { until_ms }.into());
    assert_eq!((books.reset_by_wallet("b"), books.payee()), (too_early, "a".into()));
    books.pass(1);
    assert_eq!((books.reset_by_wallet("b"), books.payee()), (Outcome::Done, "b".into()));
}

#[test]
fn a_removed_address_is_no_payee_any_more() {
    is_fixed(|version| {
        let mut books = Books::established(version);
        books.log_in("owner");
        books.done(as_user("owner", Change::UnfollowAddress("a".into())));
        books.payee() == "a"
    });
}

#[test]
fn an_old_session_neither_silences_a_contact_nor_changes_the_terms() {
    for body in [switch_off("s", 1), Body::ChangeByOwner(change_terms("s", "a"))] {
        is_fixed(|version| Books::established(version).is_done(body.clone()));
    }
}

#[test]
fn every_sensitive_change_reaches_a_contact_also_once_it_is_off_or_removed() {
    use SecurityEvent as E;
    let mut books = Books::established(6);
    let since_ms = books.now_ms;
    books.log_in("new");
    books.done(switch_off("new", 1));
    books.done(as_user("new", Change::RemoveContact(1)));
    books.own("new", "b");
    books.done(set_payee("new", "b"));
    books.done(Body::ChangeByOwner(change_terms("new", "a")));
    let token = sample_credential(CredentialKind::ApiToken, "token");
    books.done(as_user("new", Change::MakeCredential(token)));
    let told = [
        E::ContactDisabled,
        E::ContactRemoved,
        E::OwnershipGained,
        E::PayeeChanged,
        E::TermsChanged,
        E::TokenCreated,
    ];
    assert_eq!(books.warnings(1, since_ms), told);
    let is_security = |it: &Notice| it.kind() == NoticeKind::Security;
    let id = books.notices().into_iter().find(is_security).unwrap().id;
    books.done(claim(id, 1));
    assert!(books.view().notice(id).unwrap().unwrap().is_claimed);

    books.done(as_user("new", Change::DeleteUser(true)));
    assert_eq!(books.warnings(1, 0), [E::Deleted]);
    let id = books.notices()[0].id;
    books.done(claim(id, 2));
    assert_eq!(books.notices()[0].sealed_contact, b"first");
    books.done(note(id, 2, Delivery::Sent));
    assert!(books.notices()[0].sealed_contact.is_empty());
}

#[test]
fn a_reset_ends_read_only_links_too() {
    is_fixed(|version| {
        let mut books = Books::established(version);
        books.log_in("new");
        let link = sample_credential(CredentialKind::ReadLink, "link");
        books.done(as_user("new", Change::MakeCredential(link)));
        assert_eq!(books.reset_by_wallet("a"), Outcome::Done);
        books.is_open("link")
    });
}

#[test]
fn only_the_wallet_evicts_the_owning_account() {
    let mut books = Books::established(6);
    books.log_in("new");
    let evict = |session_hash| {
        let miner = "a".into();
        Body::ChangeByOwner(ChangeByOwner {
            miner,
            session_hash,
            evicts_account: true,
            ..ChangeByOwner::default()
        })
    };
    books.refused(evict(hash("new")), Rejection::OwnerSessionOver);
    let signed = books.sign("a");
    books.done(evict(signed.owner_session_hash));
    assert_eq!(books.warnings(1, books.now_ms), [SecurityEvent::Evicted]);
    books.done(as_user("new", Change::SecureAccount(b"secured".into())));
    assert_eq!(books.view().owning_user("a").unwrap(), None);
}

fn guess(books: &mut Books, id: u64, is_panel: bool, times: usize) {
    for _ in 0..times {
        let source = Some(GuessSource { id, is_panel });
        books.run(Body::NoteFailedLogIn(NoteFailedLogIn { user_id: 1, is_code: false, source }));
    }
}

#[test]
fn wrong_passwords_delay_their_source_and_a_flood_spares_known_ones_and_the_panel() {
    let mut books = Books::established(6);
    let is_locked = |books: &Books, id, is_panel| {
        let source = Some(GuessSource { id, is_panel });
        password_locked_until_ms(&books.user(), source, books.now_ms).is_some()
    };
    guess(&mut books, 100, false, 6);
    assert!(is_locked(&books, 100, false) && !is_locked(&books, 7, false));
    let source = Some(GuessSource { id: 7, is_panel: false });
    books.done(Body::LogIn(LogIn {
        user_id: 1,
        proof: Some(Proof { source, ..books.password() }),
        session: Some(sample_credential(CredentialKind::Session, "home")),
    }));
    (101..300).for_each(|id| guess(&mut books, id, false, 2));
    assert_eq!(books.user().password_locks.len(), 33);
    assert!(is_locked(&books, 8, false));
    let session_id = books.user().credentials[0].id;
    for (id, is_panel) in [(7, false), (session_id, false), (8, true)] {
        assert!(!is_locked(&books, id, is_panel), "{id}");
    }
}

#[test]
fn strangers_use_up_neither_resets_nor_confirmations() {
    let ask = |network: u8| {
        let network_hash = vec![network; 32];
        Body::CountMessage(CountMessage {
            user_id: 1,
            contact_id: 1,
            is_reset: true,
            network_hash,
            sms_per_day_max: 0,
        })
    };
    is_fixed(|version| {
        let mut books = Books::established(version);
        assert_eq!(books.room_for(|_, _| ask(1)), 3);
        books.pass(20 * MINUTE_MS);
        !books.is_done(ask(2))
    });
    is_fixed(|version| {
        let mut books = Books::of_version(version);
        let stranger = books.join(2);
        assert_eq!(books.room_for(|_, _| add_contact(&stranger, 1, Channel::Email, b"first")), 3);
        !books.is_done(add_contact("s", 1, Channel::Email, b"first"))
    });
}

#[test]
fn the_public_pages_neither_reset_nor_delete_an_operator() {
    let operator = |version| {
        let mut books = Books::established(version);
        books.done(manage_user(1, Action::SetRole(Role::Cashier.into())));
        books.log_in("new");
        books
    };
    is_fixed(|version| operator(version).reset_by_wallet("a") == Outcome::Done);
    is_fixed(|version| operator(version).reset(0, By::ContactId(1)) == Outcome::Done);
    is_fixed(|version| operator(version).is_done(as_user("new", Change::DeleteUser(true))));
}

#[test]
fn each_change_of_one_command_is_in_the_audit_log_with_its_author() {
    is_fixed(|version| {
        let mut books = Books::established(version);
        books.log_in("new");
        books.done(Body::ChangeByOwner(change_terms("new", "a")));
        let audit = books.view().audits(None, 1).unwrap().remove(0);
        (audit.more.len(), audit.author_id) != (1, Some(1))
    });
}

#[test]
fn a_suspended_account_is_not_deleted_as_idle() {
    is_fixed(|version| {
        let mut books = Books::of_version(version);
        books.join(2);
        books.done(manage_user(2, Action::Suspend(true)));
        (0..4).for_each(|_| books.pass(31 * DAY_MS));
        books.view().user(2).unwrap().is_none()
    });
}

#[test]
fn ending_quiet_hours_frees_what_has_waited_for_them() {
    is_fixed(|version| {
        let mut books = Books::established(version);
        books.done(silent("w"));
        let notice_id = books.notices()[0].id;
        let result = NoticeResult {
            notice_id,
            delivery: Delivery::Postponed.into(),
            retry_at_ms: books.now_ms + HOUR_MS,
            detail: "quiet hours".into(),
            claim_id: 0,
        };
        books.done(Body::NoteNotices(NoteNotices { results: vec![result] }));
        books.done(change(Change::SetQuietHours(QuietHours::default())));
        books.notices()[0].due_at_ms > books.now_ms
    });
}
