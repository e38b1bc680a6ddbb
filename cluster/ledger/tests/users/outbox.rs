//! Tests of the notification outbox: queuing, batching, delivery and expiry.

use prost::Message;
use raftpool_ledger::notices::NOTICES_MAX;

use super::books::*;

fn due(books: &Books) -> Vec<Notice> {
    books.view().due_notices(books.now_ms, 999).unwrap()
}

/// Claims all due notifications, reports `delivery` for each, and returns their kinds.
fn send(books: &mut Books, delivery: Delivery) -> Vec<NoticeKind> {
    books.sweep();
    let due = due(books);
    for notice in &due {
        books.done(claim(notice.id, 7));
        books.done(note(notice.id, 7, delivery));
    }
    due.iter().map(Notice::kind).collect()
}

#[test]
fn a_payout_is_told_once_and_those_of_the_next_hour_together() {
    let mut books = Books::with_contact(Channel::Email);
    for (payout_id, told) in [(1, 1), (2, 0), (3, 0)] {
        books.reserve(payout_id);
        books.done(sign_payout(payout_id));
        let confirm = Body::ConfirmPayout(ConfirmPayout {
            payout_id,
            tx_hash: vec![payout_id as u8; 32],
            block_hash: vec![9; 32],
            topoheight: 9,
        });
        books.done(confirm.clone());
        books.done(confirm);
        assert_eq!(send(&mut books, Delivery::Sent).len(), told);
        books.now_ms += 20 * MINUTE_MS;
    }
    assert_eq!(send(&mut books, Delivery::Sent), [NoticeKind::PayoutSent]);
    let amounts = Vec::from_iter(books.notices().iter().map(|each| each.amount_atomic));
    assert_eq!(amounts, [3_980, 1_990]);
}

#[test]
fn failures_holds_and_thresholds_are_told_when_they_are_news() {
    let mut books = Books::with_contact(Channel::Email);
    let reason = || "test".to_owned();
    let prefer = Body::SetMinerPreferences(SetMinerPreferences {
        miner: "a".into(),
        payout_threshold_atomic: 5_000,
        scheme: 0,
        reason: reason(),
    });
    books.reserve(1);
    let mut signed = books.clone();
    for (body, kind) in [
        (
            Body::RejectPayout(RejectPayout { payout_id: 1, reason: reason() }),
            NoticeKind::PayoutFailed,
        ),
        (hold("a", true), NoticeKind::PayoutHeld),
        (prefer, NoticeKind::ThresholdChanged),
    ] {
        books.done(body.clone());
        assert_eq!(send(&mut books, Delivery::Sent), [kind]);
        books.run(body);
        assert_eq!(books.sweep(), 0);
    }
    signed.done(sign_payout(1));
    signed.done(Body::PausePayouts(PausePayouts { paused: true, ..PausePayouts::default() }));
    signed.done(Body::AbandonPayout(AbandonPayout {
        payout_id: 1,
        reason: reason(),
        keeps_nonce: false,
    }));
    assert_eq!(send(&mut signed, Delivery::Sent), [NoticeKind::PayoutFailed]);
}

#[test]
fn many_followers_are_told_in_steps_and_not_by_the_command_itself() {
    let mut books = Books::with_contact(Channel::Email);
    books.room_for(|books, id| follow_address(&books.join(id), "a"));
    for _ in 0..12 {
        books.done(hold("a", true));
        books.done(hold("a", false));
    }
    assert_eq!(books.notices(), []);
    assert_eq!(books.sweep(), 3);
    assert_eq!(books.notices()[0].more, 2);
}

#[test]
fn silence_and_return_are_each_told_once_whoever_leads() {
    let mut books = Books::with_contact(Channel::Email);
    books.done(switch_notices("s", NoticeKind::WorkerBack, true));
    for (kind, reports) in [(NoticeKind::WorkerSilent, 500), (NoticeKind::WorkerBack, 0)] {
        let findings = Vec::from_iter((0..500).map(|number| finding(kind, &number.to_string())));
        for told in [&[kind][..], &[]] {
            books.done(raise(findings.clone()));
            assert_eq!(send(&mut books, Delivery::Sent), told);
        }
        assert_eq!(books.notices()[0].more, 490);
        assert_eq!(books.view().reports(1).unwrap().len(), reports);
    }
    for deposed in
        [Body::RaiseNotices(RaiseNotices::default()), Body::ClaimNotices(ClaimNotices::default())]
    {
        books.refused(deposed, Rejection::Fenced { proposed: 0, written: 1 });
    }
}

#[test]
fn a_mail_without_a_result_is_due_again_with_the_same_facts() {
    let mut books = Books::with_contact(Channel::Email);
    books.done(silent("w"));
    books.done(claim(1, 7));
    books.done(claim(1, 8));
    books.done(silent("x"));
    assert_eq!(send(&mut books, Delivery::Sent).len(), 1);
    books.now_ms += MINUTE_MS;
    let again = &due(&books)[0];
    assert_eq!((again.id, again.facts.len(), again.tries), (1, 1, 1));
    books.done(claim(1, 8));
    books.done(note(1, 7, Delivery::Sent));
    books.done(note(1, 8, Delivery::Retry));
    assert_eq!(books.view().outbox().unwrap().waiting, 0);
}

#[test]
fn an_sms_is_due_again_only_when_its_own_claim_says_that_it_did_not_go_out() {
    let mut books = Books::with_contact(Channel::Sms);
    books.done(silent("w"));
    books.done(claim(1, 7));
    books.done(note(1, 7, Delivery::Retry));
    books.done(claim(1, 7));
    assert_eq!(due(&books).len(), 1);
    books.done(claim(1, 8));
    books.now_ms += DAY_MS;
    for late in [
        note(1, 7, Delivery::Retry),
        note(1, 8, Delivery::Postponed),
        claim(1, 9),
        note(1, 8, Delivery::Unknown),
        note(1, 8, Delivery::Retry),
    ] {
        books.done(late);
        assert_eq!(due(&books), []);
    }
    assert_eq!(books.notices()[0].tries, 2);
}

#[test]
fn what_is_put_off_gathers_what_comes_meanwhile() {
    let mut books = Books::with_contact(Channel::Sms);
    books.done(silent("w"));
    let result = NoticeResult {
        notice_id: 1,
        claim_id: 0,
        delivery: Delivery::Postponed.into(),
        retry_at_ms: books.now_ms + HOUR_MS,
        detail: format!("a\nb{}", "ä".repeat(200)),
    };
    books.done(Body::NoteNotices(NoteNotices { results: vec![result] }));
    books.done(silent("x"));
    assert_eq!(due(&books), []);
    books.now_ms += HOUR_MS;
    assert_eq!(due(&books)[0].facts.len(), 2);
    assert_eq!(due(&books)[0].detail, format!("a b{}", "ä".repeat(148)));
}

#[test]
fn beyond_the_days_bound_there_is_one_notice_for_the_rest_and_still_room_for_security() {
    // The confirmation code used one of the pool's four daily SMS.
    for (channel, bound, sent) in [(Channel::Email, 20, 20), (Channel::Sms, 5, 3)] {
        let mut books = Books::with_contact(channel);
        for number in 0..bound + 7 {
            books.done(silent(&number.to_string()));
            assert_eq!(send(&mut books, Delivery::Sent).len(), usize::from(number < bound));
        }
        let notices = books.notices();
        assert_eq!(notices.iter().filter(|each| each.state() == NoticeState::Sent).count(), sent);
        assert_eq!(notices[0].facts.len(), 7);
        books.done(log_in(1, CredentialKind::Session, "t"));
        assert_eq!(send(&mut books, Delivery::Sent), [NoticeKind::NewLogIn]);
        books.now_ms += DAY_MS;
        assert_eq!(send(&mut books, Delivery::Sent), [NoticeKind::Overflow]);
    }
}

#[test]
fn a_full_outbox_forgets_history_first_and_refuses_no_command() {
    let mut books = Books::with_contact(Channel::Email);
    let pretend = |books: &mut Books, notices| {
        let mut outbox = books.view().outbox().unwrap();
        outbox.notices = notices;
        books.state.commit([(vec![0, 0, 0, 1, 0x77], Some(outbox.encode_to_vec()))].into());
    };
    books.done(silent("w"));
    send(&mut books, Delivery::Sent);
    pretend(&mut books, NOTICES_MAX);
    books.done(silent("x"));
    books.done(log_in(1, CredentialKind::Session, "t"));
    assert_eq!(Vec::from_iter(books.notices().iter().map(|each| each.id)), [2]);
    assert_eq!(books.view().outbox().unwrap().dropped, 1);
    pretend(&mut books, 1);
}

#[test]
fn three_refusals_in_a_row_or_a_receiver_that_is_gone_switch_a_contact_off() {
    use Delivery::{Failed, Gone, Refused, Sent};
    for results in [&[Refused, Refused, Sent, Refused, Failed, Refused, Refused][..], &[Gone]] {
        let mut books = Books::with_contact(Channel::Webhook);
        for (number, delivery) in results.iter().enumerate() {
            books.done(silent(&number.to_string()));
            assert_eq!(send(&mut books, *delivery).len(), 1);
        }
        let settings = books.view().notice_settings(1).unwrap();
        assert_eq!(settings.contacts[0].state(), ContactState::Bounced);
    }
}

#[test]
fn notices_are_forgotten_after_a_week_and_reports_after_90_days() {
    let mut books = Books::with_contact(Channel::Email);
    books.done(silent("w"));
    for (day, left) in [(6, (1, 1)), (7, (0, 1)), (89, (0, 1)), (90, (0, 0))] {
        books.now_ms = (1 + day) * DAY_MS;
        books.sweep();
        let outbox = books.view().outbox().unwrap();
        assert_eq!((outbox.notices, outbox.reports), left, "day {day}");
    }
}

#[test]
fn restored_books_send_nothing_that_waited() {
    let mut books = Books::with_contact(Channel::Sms);
    books.done(silent("w"));
    books.done(hold("a", true));
    books.done(begin_anew());
    assert_eq!(send(&mut books, Delivery::Sent), []);
    assert_eq!(books.notices()[0].state(), NoticeState::Dropped);
}
