//! Tests of guarantee P13: only an address's wallet can redirect its income.

use prost::Message;
use raftpool_ledger::command::Provider::Paypal;
use raftpool_ledger::command::SecurityEvent as Event;
use raftpool_ledger::notices::NOTICES_MAX;
use raftpool_ledger::sales::{NoSale, REVIEWED_MAX, SALES_VERSION, SaleStep, awaits_signature};
use raftpool_ledger::users::DELAY_MS;
use raftpool_ledger::{ACCESS_VERSION, version_needed};

use super::books::*;
use super::sales::credit;

/// Returns a ledger in which account 1 owns `a`, which has 15 coins at 1 USD each. Session `t` has
/// just set destination 7.
fn requested(version: u32) -> Books {
    let mut ledger = Books::established(version);
    ledger.done(change_settings(Settings {
        gateway: Some(sample_gateway().into()),
        ..sample_settings()
    }));
    ledger.done(credit("a", 1_500_000_000));
    ledger.done(sample_price("USD", 1_000_000_000, ledger.now_ms));
    ledger.log_in("t");
    ledger.done(sample_destination("t", "a", Paypal, 7));
    ledger
}

/// Like `requested`, but with the destination in effect and a fresh session `u`.
fn in_effect(version: u32) -> Books {
    let mut ledger = requested(version);
    if version >= ACCESS_VERSION {
        ledger.done(sign_destination("a", 7));
    }
    ledger.pass(DELAY_MS);
    ledger.log_in("u");
    ledger
}

fn obstacle(ledger: &Books) -> Option<NoSale> {
    ledger.view().sale_quote("a", ledger.now_ms).unwrap().err()
}

fn is_paid_on_chain(ledger: &Books) -> bool {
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

fn create_link(ledger: &mut Books, number: u32) {
    let link = sample_credential(CredentialKind::ReadLink, &format!("link {number}"));
    ledger.done(as_user("u", Change::MakeCredential(link)));
    let id = ledger.user().credentials.last().unwrap().id;
    ledger.done(as_user("u", Change::EndCredential(id)));
}

fn claim_all(ledger: &mut Books, sms_per_day_max: u64) {
    let due = ledger.view().due_notices(ledger.now_ms, 100).unwrap();
    ledger.done(Body::ClaimNotices(ClaimNotices {
        term: 1,
        claim_id: ledger.index,
        notice_ids: due.iter().map(|it| it.id).collect(),
        lease_ms: MINUTE_MS,
        sms_per_day_max,
    }));
}

/// Returns the notifications that contain `event`, newest first.
fn notifications(ledger: &Books, event: Event) -> Vec<Notice> {
    let mut all = ledger.notices();
    all.retain(|it| it.facts.iter().any(|fact| fact.security() == event));
    all
}

#[test]
fn a_password_alone_redirects_income_only_before_the_upgrade() {
    let mut released = requested(SALES_VERSION);
    released.pass(DELAY_MS);
    released.done(reserve_sale(1, "a"));

    let mut ledger = requested(ACCESS_VERSION);
    let told = ledger.warnings(1, ledger.now_ms);
    assert_eq!(told, [Event::DestinationAwaited]);
    ledger.done(confirm_destination("a", 7));
    ledger.pass(10 * DELAY_MS);
    assert_eq!(obstacle(&ledger), Some(NoSale::Unsigned));
    ledger.invalid(reserve_sale(1, "a"), "miner");
    assert!(is_paid_on_chain(&ledger));

    ledger.done(sign_destination("a", 7));
    let told = ledger.warnings(1, ledger.now_ms);
    assert_eq!(told, [Event::DestinationSigned]);
    assert!(!is_paid_on_chain(&ledger));
    ledger.done(reserve_sale(1, "a"));
}

#[test]
fn a_signature_confirms_one_destination_once_and_does_not_end_the_wait() {
    let mut ledger = requested(ACCESS_VERSION);
    assert_eq!(version_needed(&signature(1)), ACCESS_VERSION);
    ledger.invalid(sign_destination("a", 8), "destination_id");
    ledger.invalid(sign_destination("b", 7), "destination_id");
    ledger.done(signature(1));
    ledger.done(signature(1));
    assert_eq!(notifications(&ledger, Event::DestinationSigned).len(), 1);
    assert_eq!(obstacle(&ledger), Some(NoSale::Pending));
    let open = ledger.view().open_owner_sessions("a", ledger.now_ms);
    assert!(open.unwrap().is_empty());

    ledger.done(sample_destination("t", "a", Paypal, 8));
    ledger.invalid(signature(2), "destination_id");
    ledger.pass(DELAY_MS);
    assert_eq!(obstacle(&ledger), Some(NoSale::Unsigned));
}

#[test]
fn securing_a_reset_and_suspension_stop_sales_until_the_wallet_signs_again() {
    let stops: [fn(&mut Books); 5] = [
        |ledger| ledger.done(secure("u")),
        |ledger| assert_eq!(ledger.reset_by_wallet("a"), Outcome::Done),
        |ledger| {
            let by = reset_password::By::ContactId(1);
            let version = ledger.user().secrets_version;
            assert_eq!(ledger.reset(version, by), Outcome::Done);
        },
        |ledger| ledger.done(manage_user(1, Action::SetPassword(b"new password".to_vec()))),
        |ledger| {
            ledger.done(manage_user(1, Action::Suspend(true)));
            ledger.done(manage_user(1, Action::Activate(true)));
        },
    ];
    for stop in stops {
        let mut released = in_effect(SALES_VERSION);
        stop(&mut released);
        assert_eq!(obstacle(&released), None);

        let mut inherited = in_effect(SALES_VERSION);
        inherited.done(finalize_version(1));
        for mut ledger in [inherited, in_effect(ACCESS_VERSION)] {
            ledger.done(reserve_sale(1, "a"));
            stop(&mut ledger);
            assert_eq!(notifications(&ledger, Event::DestinationStopped).len(), 1);
            let sale = ledger.view().sale(1).unwrap().unwrap();
            let step = ledger.view().sale_step(&sale, ledger.now_ms).unwrap();
            assert!(matches!(step, SaleStep::Cancel(_)), "{step:?}");
            ledger.invalid(attempt_sale(1, 1), "attempt");
            ledger.done(note_sale(1, SaleResult::Cancelled));
            ledger.pass(DAY_MS);
            assert_eq!(obstacle(&ledger), Some(NoSale::Unsigned));
            assert!(is_paid_on_chain(&ledger));
            ledger.done(signature(2));
            assert_eq!(obstacle(&ledger), None);
        }
    }
}

#[test]
fn a_signature_from_before_securing_cannot_be_replayed() {
    let mut ledger = in_effect(ACCESS_VERSION);
    ledger.done(signature(1));
    ledger.done(secure("u"));
    ledger.refused(signature(1), Rejection::ChallengeUsed);
}

#[test]
fn securing_removes_a_destination_for_which_the_wallet_never_signed() {
    let mut ledger = requested(ACCESS_VERSION);
    ledger.pass(DELAY_MS);
    ledger.log_in("u");
    ledger.done(secure("u"));
    assert_eq!(obstacle(&ledger), Some(NoSale::NoDestination));
}

#[test]
fn a_suspended_account_is_told_that_its_sales_stopped_and_cannot_resume_them() {
    let mut ledger = in_effect(ACCESS_VERSION);
    ledger.done(manage_user(1, Action::Suspend(true)));
    ledger.refused(signature(1), Suspended);
    claim_all(&mut ledger, 0);
    assert!(notifications(&ledger, Event::DestinationStopped)[0].is_claimed);
}

#[test]
fn the_wallet_removes_a_destination_and_the_account_keeps_the_address() {
    let mut ledger = in_effect(ACCESS_VERSION);
    let removal = |session_hash| {
        Body::ChangeByOwner(ChangeByOwner {
            miner: "a".into(),
            session_hash,
            removes_destination: true,
            ..ChangeByOwner::default()
        })
    };
    let stranger = hash(&ledger.join(2));
    ledger.refused(removal(stranger), Rejection::OwnerSessionOver);
    let removal = removal(ledger.sign("a").owner_session_hash);
    assert_eq!(version_needed(&removal), ACCESS_VERSION);
    ledger.done(removal);
    assert!(is_paid_on_chain(&ledger));
    assert_eq!(notifications(&ledger, Event::DestinationRemoved).len(), 1);
    assert!(ledger.user().addresses[0].is_owned);
}

#[test]
fn finalizing_keeps_only_the_destinations_that_are_in_effect() {
    let mut kept = in_effect(SALES_VERSION);
    kept.done(finalize_version(1));
    kept.done(finalize_version(1));
    assert_eq!(notifications(&kept, Event::DestinationKept).len(), 1);
    assert_eq!(obstacle(&kept), None);

    let mut suspended = in_effect(SALES_VERSION);
    suspended.done(manage_user(1, Action::Suspend(true)));
    for mut ledger in [requested(SALES_VERSION), suspended] {
        ledger.done(finalize_version(1));
        assert_eq!(notifications(&ledger, Event::DestinationStopped).len(), 1);
        ledger.pass(DELAY_MS);
        assert_eq!(obstacle(&ledger), Some(NoSale::Unsigned));
    }
}

#[test]
fn many_inherited_destinations_are_reviewed_in_steps_and_each_once() {
    let mut ledger = requested(SALES_VERSION);
    let count = 2 * REVIEWED_MAX + 1;
    for number in 1..count {
        let miner = format!("m{number}");
        ledger.work(&miner, &["w"]);
        ledger.own("t", &miner);
        ledger.done(sample_destination("t", &miner, Paypal, 7));
    }
    ledger.pass(DELAY_MS);
    ledger.sweep();
    ledger.done(finalize_version(1));
    let kept = |ledger: &Books| notifications(ledger, Event::DestinationKept).len();
    assert_eq!(kept(&ledger), REVIEWED_MAX);
    // Replace the last destination before the review reaches it.
    ledger.log_in("u");
    ledger.done(sample_destination("u", "m9", Paypal, 8));
    assert_eq!(ledger.sweep(), 2);
    assert_eq!(kept(&ledger), count - 1);
    let replaced = ledger.view().destination("m9").unwrap().unwrap();
    assert!(awaits_signature(&replaced.1));
}

#[test]
fn other_notifications_hide_that_of_a_destination_only_before_the_upgrade() {
    for (version, event, wanted) in [
        (SALES_VERSION, Event::DestinationChanged, vec![]),
        (ACCESS_VERSION, Event::DestinationAwaited, vec![1]),
    ] {
        let mut ledger = in_effect(version);
        for number in 0..34 {
            claim_all(&mut ledger, 0);
            create_link(&mut ledger, number);
        }
        let before = ledger.view().outbox().unwrap().last_id;
        ledger.done(sample_destination("u", "a", Paypal, 8));
        create_link(&mut ledger, 34);
        let mut found = ledger.notices();
        found.retain(|it| it.id > before && it.facts[0].security() == event);
        assert!(found.iter().all(|it| it.due_at_ms == ledger.now_ms));
        let sizes = found.iter().map(|it| it.facts.len() as u64 + it.more);
        assert_eq!(Vec::from_iter(sizes), wanted);
    }
}

#[test]
fn changes_of_destinations_are_limited_instead_of_their_notifications() {
    let mut ledger = in_effect(ACCESS_VERSION);
    let accepted = ledger.room_for(|_, id| sample_destination("u", "a", Paypal, id));
    assert_eq!(accepted, 20);
    assert_eq!(notifications(&ledger, Event::DestinationAwaited).len(), 21);
    ledger.done(sign_destination("a", 119));
}

#[test]
fn a_full_outbox_rejects_a_new_destination_and_still_reports_a_removal() {
    let mut ledger = in_effect(ACCESS_VERSION);
    let shift = |ledger: &mut Books, by: i64| {
        let mut outbox = ledger.view().outbox().unwrap();
        outbox.notices = outbox.notices.strict_add_signed(by);
        outbox.waiting = outbox.waiting.strict_add_signed(by);
        let change = (vec![0, 0, 0, 1, 0x77], Some(outbox.encode_to_vec()));
        ledger.state.commit([change].into());
    };
    shift(&mut ledger, NOTICES_MAX.cast_signed());
    ledger.invalid(sample_destination("u", "a", Paypal, 8), "destination");
    ledger.done(as_user("u", Change::RemoveDestination("a".into())));
    assert_eq!(notifications(&ledger, Event::DestinationRemoved).len(), 1);
    shift(&mut ledger, -NOTICES_MAX.cast_signed());
}

#[test]
fn an_sms_about_a_destination_waits_for_the_next_day_of_the_pools_limit() {
    let mut ledger = in_effect(ACCESS_VERSION);
    ledger.done(add_contact("u", 2, Channel::Sms, b"phone"));
    ledger.done(confirm_contact(1, 2));
    ledger.done(sample_destination("u", "a", Paypal, 8));
    let sms = |ledger: &Books| {
        let mut all = notifications(ledger, Event::DestinationAwaited).into_iter();
        let sms = all.find(|it| it.contact_id == 2).unwrap();
        (sms.state(), sms.is_claimed)
    };
    claim_all(&mut ledger, 0);
    assert_eq!(sms(&ledger), (NoticeState::Waiting, false));
    ledger.pass(DAY_MS);
    claim_all(&mut ledger, 1);
    assert_eq!(sms(&ledger), (NoticeState::Unknown, true));
}
