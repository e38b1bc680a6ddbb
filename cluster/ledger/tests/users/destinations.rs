//! Tests of guarantee P13: only an address's wallet can redirect its income.

use prost::Message;
use raftpool_base::time::{DAY_MS, MINUTE_MS};
use raftpool_ledger::command::Provider::Paypal;
use raftpool_ledger::command::SecurityEvent as Event;
use raftpool_ledger::notifications::NOTIFICATIONS_MAX;
use raftpool_ledger::sales::{REVIEW_BATCH_MAX, SaleStep, awaits_signature};
use raftpool_ledger::schedule::Blocker;
use raftpool_ledger::users::DELAY_MS;
use raftpool_ledger::{COMMAND_VERSION, Rule, version_needed};

use super::fixture::*;
use super::sales::pending_in;

/// Returns a ledger in which account 1 owns `a`, which has 15 coins at 1 USD each. Session `t` has
/// just set destination 7.
fn requested(version: u32) -> TestLedger {
    pending_in(version, sample_settings())
}

/// Like `requested`, but with the destination in effect and a fresh session `u`.
fn in_effect(version: u32) -> TestLedger {
    let mut ledger = requested(version);
    if Rule::DestinationSignatures.applies_at(version) {
        ledger.apply_ok(sign_destination("a", 7));
    }
    ledger.advance(DELAY_MS);
    ledger.log_in("u");
    ledger
}

fn sale_blocker(ledger: &TestLedger) -> Option<Blocker> {
    ledger.view().sale_quote("a", ledger.now_ms).unwrap().err()
}

fn is_paid_on_chain(ledger: &TestLedger) -> bool {
    let payable = ledger.view().payable(1, 10).unwrap();
    payable.iter().any(|it| it.0 == "a")
}

/// Returns a signature for destination 7 over the given challenge.
fn signature(challenge: u8) -> Body {
    Body::SignDestination(SignDestination {
        miner: "a".into(),
        destination_id: 7,
        challenge: vec![challenge; 16],
    })
}

fn secure(session: &str) -> Body {
    as_user(session, Change::SecureAccount(b"\0\0\0\x01new".to_vec()))
}

fn create_link(ledger: &mut TestLedger, number: u32) {
    let link = sample_credential(CredentialKind::ReadLink, &format!("link {number}"));
    ledger.apply_ok(as_user("u", Change::CreateCredential(link)));
    let id = ledger.user().credentials.last().unwrap().id;
    ledger.apply_ok(as_user("u", Change::EndCredential(id)));
}

fn claim_all(ledger: &mut TestLedger, sms_per_day_max: u64) {
    let due = ledger.view().due_notifications(ledger.now_ms, 100).unwrap();
    ledger.apply_ok(Body::ClaimNotifications(ClaimNotifications {
        term: 1,
        claim_id: ledger.index,
        notice_ids: due.iter().map(|it| it.id).collect(),
        lease_ms: MINUTE_MS,
        sms_per_day_max,
        ntfy_sh_ids: Vec::new(),
    }));
}

/// Returns the notifications that contain `event`, newest first.
fn notifications(ledger: &TestLedger, event: Event) -> Vec<Notification> {
    let mut all = ledger.notifications();
    all.retain(|it| it.facts.iter().any(|entry| entry.security() == event));
    all
}

#[test]
fn a_password_alone_redirects_income_only_before_the_upgrade() {
    let mut released = requested(Rule::Sales.version());
    released.advance(DELAY_MS);
    released.apply_ok(reserve_sale(1, "a"));

    let mut ledger = requested(Rule::DestinationSignatures.version());
    let events = ledger.security_events(1, ledger.now_ms);
    assert_eq!(events, [Event::DestinationAwaited]);
    ledger.apply_ok(confirm_destination("a", 7));
    ledger.advance(10 * DELAY_MS);
    assert_eq!(sale_blocker(&ledger), Some(Blocker::Unsigned));
    ledger.assert_invalid(reserve_sale(1, "a"), "miner");
    assert!(is_paid_on_chain(&ledger));

    ledger.apply_ok(sign_destination("a", 7));
    let events = ledger.security_events(1, ledger.now_ms);
    assert_eq!(events, [Event::DestinationSigned]);
    assert!(!is_paid_on_chain(&ledger));
    ledger.apply_ok(reserve_sale(1, "a"));
}

#[test]
fn signature_confirms_one_destination_once_and_keeps_the_delay() {
    let mut ledger = requested(Rule::DestinationSignatures.version());
    assert_eq!(version_needed(&signature(1)), Rule::DestinationSignatures.version());
    ledger.assert_invalid(sign_destination("a", 8), "destination_id");
    ledger.assert_invalid(sign_destination("b", 7), "destination_id");
    ledger.apply_ok(signature(1));
    ledger.apply_ok(signature(1));
    assert_eq!(notifications(&ledger, Event::DestinationSigned).len(), 1);
    assert_eq!(sale_blocker(&ledger), Some(Blocker::Pending));
    let open = ledger.view().open_owner_sessions("a", ledger.now_ms);
    assert!(open.unwrap().is_empty());

    ledger.apply_ok(sample_destination("t", "a", Paypal, 8));
    ledger.assert_invalid(signature(2), "destination_id");
    ledger.advance(DELAY_MS);
    assert_eq!(sale_blocker(&ledger), Some(Blocker::Unsigned));
}

#[test]
fn securing_reset_or_suspension_stops_sales_until_signed_again() {
    let stops: [fn(&mut TestLedger); 5] = [
        |ledger| ledger.apply_ok(secure("u")),
        |ledger| assert_eq!(ledger.reset_by_wallet("a"), Outcome::Done),
        |ledger| {
            let by = reset_password::By::ContactId(1);
            let version = ledger.user().secrets_version;
            assert_eq!(ledger.reset(version, by), Outcome::Done);
        },
        |ledger| ledger.apply_ok(manage_user(1, Action::SetPassword(b"new password".to_vec()))),
        |ledger| {
            ledger.apply_ok(manage_user(1, Action::Suspend(true)));
            ledger.apply_ok(manage_user(1, Action::Activate(true)));
        },
    ];
    for stop in stops {
        let mut released = in_effect(Rule::Sales.version());
        stop(&mut released);
        assert_eq!(sale_blocker(&released), None);

        let mut inherited = in_effect(Rule::Sales.version());
        inherited.apply_ok(finalize_version(1));
        for mut ledger in [inherited, in_effect(Rule::DestinationSignatures.version())] {
            ledger.apply_ok(reserve_sale(1, "a"));
            stop(&mut ledger);
            assert_eq!(notifications(&ledger, Event::DestinationStopped).len(), 1);
            let sale = ledger.view().sale(1).unwrap().unwrap();
            let step = ledger.view().sale_step(&sale, ledger.now_ms).unwrap();
            assert!(matches!(step, SaleStep::Cancel(_)), "{step:?}");
            ledger.assert_invalid(attempt_sale(1, 1), "attempt");
            ledger.apply_ok(record_sale_result(1, SaleResult::Cancelled));
            ledger.advance(DAY_MS);
            assert_eq!(sale_blocker(&ledger), Some(Blocker::Unsigned));
            ledger.apply_ok(signature(2));
            assert_eq!(sale_blocker(&ledger), None);
        }
    }
}

#[test]
fn balance_waits_a_week_after_a_reset_before_it_is_paid_to_the_wallet() {
    let reset = |mut ledger: TestLedger| {
        let version = ledger.user().secrets_version;
        assert_eq!(ledger.reset(version, reset_password::By::ContactId(1)), Outcome::Done);
        ledger
    };
    assert!(is_paid_on_chain(&reset(in_effect(Rule::DestinationSignatures.version()))));
    assert!(is_paid_on_chain(&reset(requested(COMMAND_VERSION))));

    let mut ledger = reset(in_effect(COMMAND_VERSION));
    let end_ms = ledger.now_ms + 7 * DAY_MS;
    let facts = notifications(&ledger, Event::DestinationStopped).remove(0).facts;
    assert!(facts.iter().any(|fact| fact.effective_at_ms == end_ms), "{facts:?}");
    ledger.assert_invalid(request_payout("a"), "miner");
    // Neither another reset nor another destination moves the end, or gets the balance.
    ledger.advance(DAY_MS);
    let mut ledger = reset(ledger);
    ledger.log_in("v");
    ledger.apply_ok(sample_destination("v", "a", Paypal, 8));
    ledger.advance(6 * DAY_MS - MINUTE_MS);
    ledger.work("a", &["w"]);
    assert!(!is_paid_on_chain(&ledger));
    ledger.assert_invalid(reserve_sale(1, "a"), "miner");
    ledger.advance(MINUTE_MS);
    ledger.work("a", &["w"]);
    assert!(is_paid_on_chain(&ledger));

    let mut signed = reset(in_effect(COMMAND_VERSION));
    signed.apply_ok(signature(2));
    assert_eq!(signed.view().wallet_payouts_from_ms("a").unwrap(), None);

    let mut switched = reset(in_effect(COMMAND_VERSION));
    switched.log_in("v");
    switched.apply_ok(as_user("v", Change::RemoveDestination("a".into())));
    assert!(is_paid_on_chain(&switched));
}

#[test]
fn a_signature_from_before_securing_cannot_be_replayed() {
    let mut ledger = in_effect(Rule::DestinationSignatures.version());
    ledger.apply_ok(signature(1));
    ledger.apply_ok(secure("u"));
    ledger.assert_rejected(signature(1), Rejection::ChallengeUsed);
}

#[test]
fn securing_removes_a_destination_for_which_the_wallet_never_signed() {
    let mut ledger = requested(Rule::DestinationSignatures.version());
    ledger.advance(DELAY_MS);
    ledger.log_in("u");
    ledger.apply_ok(secure("u"));
    assert_eq!(sale_blocker(&ledger), Some(Blocker::NoDestination));
}

#[test]
fn suspended_account_is_notified_and_cannot_resume_sales() {
    let mut ledger = in_effect(Rule::DestinationSignatures.version());
    ledger.apply_ok(manage_user(1, Action::Suspend(true)));
    ledger.assert_rejected(signature(1), Suspended);
    claim_all(&mut ledger, 0);
    assert!(notifications(&ledger, Event::DestinationStopped)[0].is_claimed);
}

#[test]
fn the_wallet_removes_a_destination_and_the_account_keeps_the_address() {
    let mut ledger = in_effect(Rule::DestinationSignatures.version());
    let removal = |session_hash| {
        Body::ChangeByOwner(ChangeByOwner {
            miner: "a".into(),
            session_hash,
            removes_destination: true,
            ..ChangeByOwner::default()
        })
    };
    let other_session = hash(&ledger.register(2));
    ledger.assert_rejected(removal(other_session), Rejection::OwnerSessionExpired);
    let removal = removal(ledger.sign("a").owner_session_hash);
    assert_eq!(version_needed(&removal), Rule::DestinationSignatures.version());
    ledger.apply_ok(removal);
    assert!(is_paid_on_chain(&ledger));
    assert_eq!(notifications(&ledger, Event::DestinationRemoved).len(), 1);
    assert!(ledger.user().addresses[0].is_owned);
}

#[test]
fn finalizing_keeps_only_the_destinations_that_are_in_effect() {
    let mut kept = in_effect(Rule::Sales.version());
    kept.apply_ok(finalize_version(1));
    kept.apply_ok(finalize_version(1));
    assert_eq!(notifications(&kept, Event::DestinationKept).len(), 1);
    assert_eq!(sale_blocker(&kept), None);

    let mut suspended = in_effect(Rule::Sales.version());
    suspended.apply_ok(manage_user(1, Action::Suspend(true)));
    for mut ledger in [requested(Rule::Sales.version()), suspended] {
        ledger.apply_ok(finalize_version(1));
        assert_eq!(notifications(&ledger, Event::DestinationStopped).len(), 1);
        ledger.advance(DELAY_MS);
        assert_eq!(sale_blocker(&ledger), Some(Blocker::Unsigned));
    }
}

#[test]
fn many_inherited_destinations_are_reviewed_in_steps_and_each_once() {
    let mut ledger = requested(Rule::Sales.version());
    let count = 2 * REVIEW_BATCH_MAX + 1;
    for number in 1..count {
        let miner = format!("m{number}");
        ledger.work(&miner, &["w"]);
        ledger.own("t", &miner);
        ledger.apply_ok(sample_destination("t", &miner, Paypal, 7));
    }
    ledger.advance(DELAY_MS);
    ledger.sweep();
    ledger.apply_ok(finalize_version(1));
    let kept = |ledger: &TestLedger| notifications(ledger, Event::DestinationKept).len();
    assert_eq!(kept(&ledger), REVIEW_BATCH_MAX);
    // Replace the last destination before the review reaches it.
    ledger.log_in("u");
    ledger.apply_ok(sample_destination("u", "m9", Paypal, 8));
    assert_eq!(ledger.sweep(), 2);
    assert_eq!(kept(&ledger), count - 1);
    let replaced = ledger.view().destination("m9").unwrap().unwrap();
    assert!(awaits_signature(&replaced.1));
}

#[test]
fn destination_notification_is_crowded_out_only_before_the_upgrade() {
    for (version, event, expected) in [
        (Rule::Sales.version(), Event::DestinationChanged, vec![]),
        (Rule::DestinationSignatures.version(), Event::DestinationAwaited, vec![1]),
    ] {
        let mut ledger = in_effect(version);
        for number in 0..34 {
            claim_all(&mut ledger, 0);
            create_link(&mut ledger, number);
        }
        let before = ledger.view().outbox().unwrap().last_id;
        ledger.apply_ok(sample_destination("u", "a", Paypal, 8));
        create_link(&mut ledger, 34);
        let mut found = ledger.notifications();
        found.retain(|it| it.id > before && it.facts[0].security() == event);
        assert!(found.iter().all(|it| it.due_at_ms == ledger.now_ms));
        let sizes = found.iter().map(|it| it.facts.len() as u64 + it.more);
        assert_eq!(Vec::from_iter(sizes), expected);
    }
}

#[test]
fn destination_changes_are_rate_limited_and_always_notified() {
    let mut ledger = in_effect(Rule::DestinationSignatures.version());
    let accepted = ledger.count_until_limit(|_, id| sample_destination("u", "a", Paypal, id));
    assert_eq!(accepted, 20);
    assert_eq!(notifications(&ledger, Event::DestinationAwaited).len(), 21);
    ledger.apply_ok(sign_destination("a", 119));
}

#[test]
fn a_full_outbox_rejects_a_new_destination_and_still_reports_a_removal() {
    let mut ledger = in_effect(Rule::DestinationSignatures.version());
    let shift = |ledger: &mut TestLedger, by: i64| {
        let mut outbox = ledger.view().outbox().unwrap();
        outbox.notices = outbox.notices.strict_add_signed(by);
        outbox.waiting = outbox.waiting.strict_add_signed(by);
        let change = (vec![0, 0, 0, 1, 0x77], Some(outbox.encode_to_vec()));
        ledger.state.commit([change].into());
    };
    shift(&mut ledger, NOTIFICATIONS_MAX.cast_signed());
    ledger.assert_invalid(sample_destination("u", "a", Paypal, 8), "destination");
    ledger.apply_ok(as_user("u", Change::RemoveDestination("a".into())));
    assert_eq!(notifications(&ledger, Event::DestinationRemoved).len(), 1);
    shift(&mut ledger, -NOTIFICATIONS_MAX.cast_signed());
}

#[test]
fn destination_sms_over_the_pool_limit_is_deferred_to_the_next_day() {
    let mut ledger = in_effect(Rule::DestinationSignatures.version());
    ledger.apply_ok(add_contact("u", 2, Channel::Sms, b"phone"));
    ledger.apply_ok(confirm_contact(1, 2));
    ledger.apply_ok(sample_destination("u", "a", Paypal, 8));
    let sms = |ledger: &TestLedger| {
        let mut all = notifications(ledger, Event::DestinationAwaited).into_iter();
        let sms = all.find(|it| it.contact_id == 2).unwrap();
        (sms.state(), sms.is_claimed)
    };
    claim_all(&mut ledger, 0);
    assert_eq!(sms(&ledger), (NotificationState::Waiting, false));
    ledger.advance(DAY_MS);
    claim_all(&mut ledger, 2);
    assert_eq!(sms(&ledger), (NotificationState::Unknown, true));
}
