//! Tests of the policy for sensitive changes. Each weakness is also demonstrated under the earlier
//! rules.

use raftpool_base::time::{DAY_MS, HOUR_MS, MINUTE_MS};
use raftpool_ledger::users::{DELAY_MS, password_locked_until_ms};
use reset_password::By;

use super::fixture::*;

#[test]
fn attackers_wallet_cannot_reset_a_password_the_owner_changed() {
    assert_fixed_in_v6(|version| {
        let mut ledger = TestLedger::established(version);
        ledger.log_in("intruder");
        ledger.own("intruder", "b");
        ledger.apply_ok(set_payee("intruder", "b"));
        ledger.log_in("owner");
        ledger.apply_ok(as_user("owner", Change::SetPassword(b"changed".into())));
        ledger.advance(DELAY_MS);
        ledger.payee() == "b" || ledger.reset_by_wallet("b") == Outcome::Done
    });
}

#[test]
fn new_wallet_and_payee_take_effect_only_after_the_delay() {
    let mut ledger = TestLedger::established(6);
    ledger.log_in("owner");
    ledger.own("owner", "b");
    ledger.apply_ok(set_payee("owner", "b"));
    let until_ms = ledger.now_ms + DELAY_MS;
    ledger.apply_ok(as_user("owner", Change::SetPassword(b"changed".into())));
    ledger.advance(DELAY_MS - 1);
    let too_early = Outcome::Rejected(NewRecoveryMethod { until_ms }.into());
    assert_eq!((ledger.reset_by_wallet("b"), ledger.payee()), (too_early, "a".into()));
    ledger.advance(1);
    assert_eq!((ledger.reset_by_wallet("b"), ledger.payee()), (Outcome::Done, "b".into()));
}

#[test]
fn removed_address_is_no_longer_the_payee() {
    assert_fixed_in_v6(|version| {
        let mut ledger = TestLedger::established(version);
        ledger.log_in("owner");
        ledger.apply_ok(as_user("owner", Change::UnfollowAddress("a".into())));
        ledger.payee() == "a"
    });
}

#[test]
fn old_session_cannot_disable_a_contact_or_change_payout_settings() {
    for body in [disable_contact("s", 1), Body::ChangeByOwner(change_terms("s", "a"))] {
        assert_fixed_in_v6(|version| TestLedger::established(version).try_apply(body.clone()));
    }
}

#[test]
fn sensitive_changes_notify_even_disabled_or_removed_contacts() {
    use SecurityEvent as E;
    let mut ledger = TestLedger::established(6);
    let since_ms = ledger.now_ms;
    ledger.log_in("new");
    ledger.apply_ok(disable_contact("new", 1));
    ledger.apply_ok(as_user("new", Change::RemoveContact(1)));
    ledger.own("new", "b");
    ledger.apply_ok(set_payee("new", "b"));
    ledger.apply_ok(Body::ChangeByOwner(change_terms("new", "a")));
    let token = sample_credential(CredentialKind::ApiToken, "token");
    ledger.apply_ok(as_user("new", Change::CreateCredential(token)));
    let expected = [
        E::ContactDisabled,
        E::ContactRemoved,
        E::OwnershipGained,
        E::PayeeChanged,
        E::TermsChanged,
        E::TokenCreated,
    ];
    assert_eq!(ledger.security_events(1, since_ms), expected);
    let is_security = |it: &Notification| it.kind() == NotificationKind::Security;
    let id = ledger.notifications().into_iter().find(is_security).unwrap().id;
    ledger.apply_ok(claim(id, 1));
    assert!(ledger.view().notification(id).unwrap().unwrap().is_claimed);

    ledger.apply_ok(as_user("new", Change::DeleteUser(true)));
    assert_eq!(ledger.security_events(1, 0), [E::Deleted]);
    let id = ledger.notifications()[0].id;
    ledger.apply_ok(claim(id, 2));
    assert_eq!(ledger.notifications()[0].sealed_contact, b"first");
    ledger.apply_ok(note_delivery(id, 2, Delivery::Sent));
    assert!(ledger.notifications()[0].sealed_contact.is_empty());
}

#[test]
fn reset_revokes_read_only_links() {
    assert_fixed_in_v6(|version| {
        let mut ledger = TestLedger::established(version);
        ledger.log_in("new");
        let link = sample_credential(CredentialKind::ReadLink, "link");
        ledger.apply_ok(as_user("new", Change::CreateCredential(link)));
        assert_eq!(ledger.reset_by_wallet("a"), Outcome::Done);
        ledger.authenticates("link")
    });
}

#[test]
fn only_the_wallet_evicts_the_owning_account() {
    let mut ledger = TestLedger::established(6);
    ledger.log_in("new");
    let evict = |session_hash| {
        let miner = "a".into();
        Body::ChangeByOwner(ChangeByOwner {
            miner,
            session_hash,
            evicts_account: true,
            ..ChangeByOwner::default()
        })
    };
    ledger.assert_rejected(evict(hash("new")), Rejection::OwnerSessionExpired);
    let signed = ledger.sign("a");
    ledger.apply_ok(evict(signed.owner_session_hash));
    assert_eq!(ledger.security_events(1, ledger.now_ms), [SecurityEvent::Evicted]);
    ledger.apply_ok(as_user("new", Change::SecureAccount(b"secured".into())));
    assert_eq!(ledger.view().owning_user("a").unwrap(), None);
}

fn guess(ledger: &mut TestLedger, id: u64, is_panel: bool, times: usize) {
    for _ in 0..times {
        let source = Some(GuessSource { id, is_panel });
        ledger.run(Body::RecordFailedLogin(RecordFailedLogin {
            is_former_app: false,
            user_id: 1,
            is_code: false,
            source,
        }));
    }
}

#[test]
fn password_locks_are_per_source_and_spare_known_sources_and_panel() {
    let mut ledger = TestLedger::established(6);
    let is_locked = |ledger: &TestLedger, id, is_panel| {
        let source = Some(GuessSource { id, is_panel });
        password_locked_until_ms(&ledger.user(), source, ledger.now_ms).is_some()
    };
    guess(&mut ledger, 100, false, 6);
    assert!(is_locked(&ledger, 100, false) && !is_locked(&ledger, 7, false));
    let source = Some(GuessSource { id: 7, is_panel: false });
    ledger.apply_ok(Body::LogIn(LogIn {
        user_id: 1,
        proof: Some(Proof { source, ..ledger.password() }),
        session: Some(sample_credential(CredentialKind::Session, "home")),
    }));
    (101..300).for_each(|id| guess(&mut ledger, id, false, 2));
    assert_eq!(ledger.user().password_locks.len(), 33);
    assert!(is_locked(&ledger, 8, false));
    let session_id = ledger.user().credentials[0].id;
    for (id, is_panel) in [(7, false), (session_id, false), (8, true)] {
        assert!(!is_locked(&ledger, id, is_panel), "{id}");
    }
}

#[test]
fn third_parties_cannot_exhaust_reset_or_confirmation_quotas() {
    let request_reset = |network: u8| {
        let network_hash = vec![network; 32];
        Body::CountMessage(CountMessage {
            user_id: 1,
            contact_id: 1,
            is_reset: true,
            network_hash,
            sms_per_day_max: 0,
        })
    };
    assert_fixed_in_v6(|version| {
        let mut ledger = TestLedger::established(version);
        assert_eq!(ledger.count_until_limit(|_, _| request_reset(1)), 3);
        ledger.advance(20 * MINUTE_MS);
        !ledger.try_apply(request_reset(2))
    });
    assert_fixed_in_v6(|version| {
        let mut ledger = TestLedger::of_version(version);
        let other_user = ledger.register(2);
        assert_eq!(
            ledger.count_until_limit(|_, _| add_contact(&other_user, 1, Channel::Email, b"first")),
            3
        );
        !ledger.try_apply(add_contact("s", 1, Channel::Email, b"first"))
    });
}

#[test]
fn public_site_cannot_reset_or_delete_an_operator() {
    let operator = |version| {
        let mut ledger = TestLedger::established(version);
        ledger.apply_ok(manage_user(1, Action::SetRole(Role::Cashier.into())));
        ledger.log_in("new");
        ledger
    };
    assert_fixed_in_v6(|version| operator(version).reset_by_wallet("a") == Outcome::Done);
    assert_fixed_in_v6(|version| operator(version).reset(0, By::ContactId(1)) == Outcome::Done);
    assert_fixed_in_v6(|version| {
        operator(version).try_apply(as_user("new", Change::DeleteUser(true)))
    });
}

#[test]
fn every_change_in_a_command_is_audited_with_its_author() {
    assert_fixed_in_v6(|version| {
        let mut ledger = TestLedger::established(version);
        ledger.log_in("new");
        ledger.apply_ok(Body::ChangeByOwner(change_terms("new", "a")));
        let audit = ledger.view().audits(None, 1).unwrap().remove(0);
        (audit.more.len(), audit.author_id) != (1, Some(1))
    });
}

#[test]
fn a_suspended_account_is_not_deleted_as_idle() {
    assert_fixed_in_v6(|version| {
        let mut ledger = TestLedger::of_version(version);
        ledger.register(2);
        ledger.apply_ok(manage_user(2, Action::Suspend(true)));
        (0..4).for_each(|_| ledger.advance(31 * DAY_MS));
        ledger.view().user(2).unwrap().is_none()
    });
}

#[test]
fn ending_quiet_hours_releases_postponed_notifications() {
    assert_fixed_in_v6(|version| {
        let mut ledger = TestLedger::established(version);
        ledger.apply_ok(worker_offline("w"));
        let notification_id = ledger.notifications()[0].id;
        let result = NotificationResult {
            notice_id: notification_id,
            delivery: Delivery::Postponed.into(),
            retry_at_ms: ledger.now_ms + HOUR_MS,
            detail: "quiet hours".into(),
            claim_id: 0,
        };
        ledger.apply_ok(Body::RecordDeliveries(RecordDeliveries { results: vec![result] }));
        ledger.apply_ok(change(Change::SetQuietHours(QuietHours::default())));
        ledger.notifications()[0].due_at_ms > ledger.now_ms
    });
}

#[test]
fn restore_casts_doubt_only_on_what_was_created_before_it() {
    let mut ledger = TestLedger::new();
    let created_at_ms = ledger.now_ms;
    ledger.now_ms += 1_000;
    ledger.apply_ok(record_restore());
    let restore = ledger.view().last_restore().unwrap().unwrap();
    assert!(restore.is_after(created_at_ms));
    assert!(!restore.is_after(ledger.now_ms + 1));
}
