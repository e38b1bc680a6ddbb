//! Tests of the notification outbox: queuing, batching, delivery and expiry.

use prost::Message;
use raftpool_base::time::{DAY_MS, HOUR_MS, MINUTE_MS};
use raftpool_ledger::Rule;
use raftpool_ledger::notifications::NOTIFICATIONS_MAX;
use raftpool_ledger::testing::{abandon_payout, set_paused};

use super::fixture::*;

fn before_pacing(channel: Channel) -> TestLedger {
    let mut ledger = TestLedger::of_version(Rule::NotificationPacing.version() - 1);
    ledger.apply_ok(add_contact("s", 1, channel, b"first"));
    ledger.apply_ok(confirm_contact(1, 1));
    ledger
}

fn due(ledger: &TestLedger) -> Vec<Notification> {
    ledger.view().due_notifications(ledger.now_ms, 999).unwrap()
}

/// Claims all due notifications, reports `delivery` for each, and returns their kinds.
fn send(ledger: &mut TestLedger, delivery: Delivery) -> Vec<NotificationKind> {
    ledger.sweep();
    let due = due(ledger);
    for notification in &due {
        ledger.apply_ok(claim(notification.id, 7));
        ledger.apply_ok(note_delivery(notification.id, 7, delivery));
    }
    due.iter().map(Notification::kind).collect()
}

#[test]
fn payout_is_notified_once_and_later_ones_are_batched() {
    check_payout_batches(before_pacing(Channel::Email), HOUR_MS);
    check_payout_batches(TestLedger::with_contact(Channel::Email), DAY_MS);
}

fn check_payout_batches(mut ledger: TestLedger, interval_ms: u64) {
    for (payout_id, expected) in [(1, 1), (2, 0), (3, 0)] {
        ledger.reserve(payout_id);
        ledger.apply_ok(sign_payout(payout_id));
        let confirm = Body::ConfirmPayout(ConfirmPayout {
            payout_id,
            tx_hash: vec![payout_id as u8; 32],
            block_hash: vec![9; 32],
            topoheight: 9,
        });
        ledger.apply_ok(confirm.clone());
        ledger.apply_ok(confirm);
        assert_eq!(send(&mut ledger, Delivery::Sent).len(), expected);
        ledger.now_ms += interval_ms / 3;
    }
    assert_eq!(send(&mut ledger, Delivery::Sent), [NotificationKind::PayoutSent]);
    let amounts = Vec::from_iter(ledger.notifications().iter().map(|each| each.amount_atomic));
    assert_eq!(amounts, [3_980, 1_990]);
}

#[test]
fn failures_holds_and_thresholds_are_notified_only_on_change() {
    let mut ledger = TestLedger::with_contact(Channel::Email);
    let reason = || "test".to_owned();
    let prefer = Body::SetMinerPreferences(SetMinerPreferences {
        miner: "a".into(),
        payout_threshold_atomic: 5_000,
        scheme: 0,
        reason: reason(),
        ..SetMinerPreferences::default()
    });
    ledger.reserve(1);
    let mut signed = ledger.clone();
    for (body, kind) in [
        (
            Body::RejectPayout(RejectPayout { payout_id: 1, reason: reason() }),
            NotificationKind::PayoutFailed,
        ),
        (hold("a", true), NotificationKind::PayoutHeld),
        (prefer, NotificationKind::ThresholdChanged),
    ] {
        ledger.apply_ok(body.clone());
        assert_eq!(send(&mut ledger, Delivery::Sent), [kind]);
        ledger.run(body);
        assert_eq!(ledger.sweep(), 0);
    }
    signed.apply_ok(sign_payout(1));
    signed.apply_ok(set_paused(true, ""));
    signed.apply_ok(abandon_payout(1, &reason(), false));
    assert_eq!(send(&mut signed, Delivery::Sent), [NotificationKind::PayoutFailed]);
}

#[test]
fn operator_is_notified_of_untracked_blocks_only_with_the_rule() {
    let ledgers =
        [(before_pacing(Channel::Email), 0), (TestLedger::with_contact(Channel::Email), 1)];
    for (mut ledger, expected) in ledgers {
        ledger.apply_ok(set_notifications("s", NotificationKind::BlockFound, true));
        ledger.apply_ok(manage_user(1, Action::SetRole(Role::Viewer.into())));
        ledger.apply_ok(record_block([1; 32], 1, sample_share("b", 1, 100)));
        assert_eq!(send(&mut ledger, Delivery::Sent), vec![NotificationKind::BlockFound; expected]);
    }
}

#[test]
fn followers_are_notified_in_sweep_steps() {
    let mut ledger = TestLedger::with_contact(Channel::Email);
    ledger.count_until_limit(|ledger, id| follow_address(&ledger.register(id), "a"));
    for _ in 0..12 {
        ledger.apply_ok(hold("a", true));
        ledger.apply_ok(hold("a", false));
    }
    assert_eq!(ledger.notifications(), []);
    assert_eq!(ledger.sweep(), 3);
    assert_eq!(ledger.notifications()[0].more, 2);
}

#[test]
fn offline_and_online_events_are_notified_once_across_leaders() {
    let mut ledger = TestLedger::with_contact(Channel::Email);
    ledger.apply_ok(set_notifications("s", NotificationKind::WorkerBack, true));
    for (kind, reports) in
        [(NotificationKind::WorkerSilent, 500), (NotificationKind::WorkerBack, 0)]
    {
        let findings = Vec::from_iter((0..500).map(|number| finding(kind, &number.to_string())));
        for expected in [&[kind][..], &[]] {
            ledger.apply_ok(raise(findings.clone()));
            assert_eq!(send(&mut ledger, Delivery::Sent), expected);
        }
        assert_eq!(ledger.notifications()[0].more, 490);
        assert_eq!(ledger.view().reports(1).unwrap().expose().len(), reports);
    }
    for deposed in [
        Body::RaiseNotifications(RaiseNotifications::default()),
        Body::ClaimNotifications(ClaimNotifications::default()),
    ] {
        ledger.assert_rejected(deposed, Rejection::Fenced { proposed: 0, written: 1 });
    }
}

#[test]
fn email_without_a_result_is_retried_with_the_same_content() {
    let mut ledger = TestLedger::with_contact(Channel::Email);
    ledger.apply_ok(worker_offline("w"));
    ledger.apply_ok(claim(1, 7));
    ledger.apply_ok(claim(1, 8));
    ledger.apply_ok(worker_offline("x"));
    assert_eq!(send(&mut ledger, Delivery::Sent).len(), 1);
    ledger.now_ms += MINUTE_MS;
    let again = &due(&ledger)[0];
    assert_eq!((again.id, again.facts.len(), again.tries), (1, 1, 1));
    ledger.apply_ok(claim(1, 8));
    ledger.apply_ok(note_delivery(1, 7, Delivery::Sent));
    ledger.apply_ok(note_delivery(1, 8, Delivery::Retry));
    assert_eq!(ledger.view().outbox().unwrap().waiting, 0);
}

#[test]
fn sms_is_retried_only_if_its_claim_reports_it_unsent() {
    let mut ledger = TestLedger::with_contact(Channel::Sms);
    ledger.apply_ok(worker_offline("w"));
    ledger.apply_ok(claim(1, 7));
    ledger.apply_ok(note_delivery(1, 7, Delivery::Retry));
    ledger.apply_ok(claim(1, 7));
    assert_eq!(due(&ledger).len(), 1);
    ledger.apply_ok(claim(1, 8));
    ledger.now_ms += DAY_MS;
    for late in [
        note_delivery(1, 7, Delivery::Retry),
        note_delivery(1, 8, Delivery::Postponed),
        claim(1, 9),
        note_delivery(1, 8, Delivery::Unknown),
        note_delivery(1, 8, Delivery::Retry),
    ] {
        ledger.apply_ok(late);
        assert_eq!(due(&ledger), []);
    }
    assert_eq!(ledger.notifications()[0].tries, 2);
}

#[test]
fn postponed_notification_accumulates_later_events() {
    let mut ledger = TestLedger::with_contact(Channel::Sms);
    ledger.apply_ok(worker_offline("w"));
    let result = NotificationResult {
        notice_id: 1,
        claim_id: 0,
        delivery: Delivery::Postponed.into(),
        retry_at_ms: ledger.now_ms + HOUR_MS,
        detail: format!("a\nb{}", "ä".repeat(200)),
    };
    ledger.apply_ok(Body::RecordDeliveries(RecordDeliveries { results: vec![result] }));
    ledger.apply_ok(worker_offline("x"));
    assert_eq!(due(&ledger), []);
    ledger.now_ms += HOUR_MS;
    assert_eq!(due(&ledger)[0].facts.len(), 2);
    assert_eq!(due(&ledger)[0].detail, format!("a b{}", "ä".repeat(148)));
}

#[test]
fn logins_do_not_displace_a_hold_or_a_security_event() {
    let mut ledger = TestLedger::with_contact(Channel::Sms);
    for number in 0..6 {
        ledger.apply_ok(log_in(1, CredentialKind::Session, &number.to_string()));
        assert_eq!(send(&mut ledger, Delivery::Sent).len(), usize::from(number < 5));
    }
    ledger.apply_ok(hold("a", true));
    assert_eq!(send(&mut ledger, Delivery::Sent), [NotificationKind::PayoutHeld]);
    ledger.own("s", "a");
    assert_eq!(send(&mut ledger, Delivery::Sent), [NotificationKind::Security]);
}

#[test]
fn former_daily_limit_merges_the_overflow_and_exempts_security_events() {
    // The confirmation code used one of the pool's four daily SMS.
    for (channel, bound, sent) in [(Channel::Email, 20, 20), (Channel::Sms, 5, 3)] {
        let mut ledger = before_pacing(channel);
        for number in 0..bound + 7 {
            ledger.apply_ok(worker_offline(&number.to_string()));
            assert_eq!(send(&mut ledger, Delivery::Sent).len(), usize::from(number < bound));
        }
        let notifications = ledger.notifications();
        assert_eq!(
            notifications.iter().filter(|each| each.state() == NotificationState::Sent).count(),
            sent
        );
        assert_eq!(notifications[0].facts.len(), 7);
        ledger.apply_ok(log_in(1, CredentialKind::Session, "t"));
        assert_eq!(send(&mut ledger, Delivery::Sent), [NotificationKind::NewLogIn]);
        ledger.now_ms += DAY_MS;
        assert_eq!(send(&mut ledger, Delivery::Sent), [NotificationKind::Overflow]);
    }
}

#[test]
fn full_outbox_evicts_history_first_and_rejects_no_command() {
    let mut ledger = TestLedger::with_contact(Channel::Email);
    let set_outbox_size = |ledger: &mut TestLedger, notifications| {
        let mut outbox = ledger.view().outbox().unwrap();
        outbox.notices = notifications;
        ledger.state.commit([(vec![0, 0, 0, 1, 0x77], Some(outbox.encode_to_vec()))].into());
    };
    ledger.apply_ok(worker_offline("w"));
    send(&mut ledger, Delivery::Sent);
    set_outbox_size(&mut ledger, NOTIFICATIONS_MAX);
    ledger.apply_ok(worker_offline("x"));
    ledger.apply_ok(log_in(1, CredentialKind::Session, "t"));
    assert_eq!(Vec::from_iter(ledger.notifications().iter().map(|each| each.id)), [2]);
    assert_eq!(ledger.view().outbox().unwrap().dropped, 1);
    set_outbox_size(&mut ledger, 1);
}

#[test]
fn alarm_has_room_when_notifications_and_reports_are_full() {
    let since = raftpool_ledger::Rule::AlarmBudgets.version();
    for (version, queued) in [(since - 1, 0), (since, 1)] {
        let mut ledger = TestLedger::of_version(version);
        ledger.apply_ok(manage_user(1, Action::SetRole(Role::Viewer.into())));
        ledger.apply_ok(add_contact("s", 1, Channel::Email, b"first"));
        ledger.apply_ok(confirm_contact(1, 1));
        let fill = |ledger: &mut TestLedger, sign: i64| {
            let mut outbox = ledger.view().outbox().unwrap();
            outbox.notices = outbox.notices.strict_add_signed(sign * 250_000);
            outbox.waiting = outbox.waiting.strict_add_signed(sign * 250_000);
            outbox.reports = outbox.reports.strict_add_signed(sign * 1_000_000);
            ledger.state.commit([(vec![0, 0, 0, 1, 0x77], Some(outbox.encode_to_vec()))].into());
        };
        fill(&mut ledger, 1);
        ledger.apply_ok(worker_offline("w"));
        ledger.apply_ok(raise(vec![finding(NotificationKind::Alarm, "node")]));
        assert_eq!(ledger.notifications().len(), queued);
        assert_eq!(ledger.view().exhausted_limits(200, ledger.now_ms).unwrap().len(), 2 * queued);
        fill(&mut ledger, -1);
    }
}

#[test]
fn three_consecutive_rejections_or_a_gone_receiver_disable_a_contact() {
    use Delivery::{Failed, Gone, Refused, Sent};
    for results in [&[Refused, Refused, Sent, Refused, Failed, Refused, Refused][..], &[Gone]] {
        let mut ledger = TestLedger::with_contact(Channel::Webhook);
        for (number, delivery) in results.iter().enumerate() {
            ledger.apply_ok(worker_offline(&number.to_string()));
            assert_eq!(send(&mut ledger, *delivery).len(), 1);
        }
        let settings = ledger.view().notification_settings(1).unwrap();
        assert_eq!(settings.contacts[0].state(), ContactState::Bounced);
    }
}

#[test]
fn bounced_contact_is_announced_once_from_version_19() {
    for (version, expected) in [(18, &[][..]), (19, &[(2, SecurityEvent::ContactBounced, 1)])] {
        let mut ledger = TestLedger::of_version(version);
        ledger.apply_ok(add_contact("s", 1, Channel::Webhook, b"first"));
        ledger.apply_ok(confirm_contact(1, 1));
        ledger.apply_ok(add_contact("s", 2, Channel::Email, b"second"));
        // The first contact is notified about the second.
        ledger.apply_ok(confirm_contact(1, 2));
        ledger.apply_ok(claim(1, 7));
        ledger.apply_ok(note_delivery(1, 7, Delivery::Gone));
        ledger.apply_ok(note_delivery(1, 7, Delivery::Gone));
        let notifications = ledger.notifications();
        let events = notifications.iter().filter(|it| it.id > 1).flat_map(|it| {
            it.facts.iter().map(|event| (it.contact_id, event.security(), event.contact_id))
        });
        assert_eq!(Vec::from_iter(events), expected);
    }
}

#[test]
fn reconnecting_needs_the_code_and_can_be_repeated() {
    let reconnect = |code: &str| {
        Body::ConfirmContact(ConfirmContact {
            user_id: 1,
            contact_id: 2,
            code_hash: hash(code),
            existing_contact_id: 1,
            ..ConfirmContact::default()
        })
    };
    let mut ledger = TestLedger::with_contact(Channel::Telegram);
    ledger.apply_ok(worker_offline("w"));
    send(&mut ledger, Delivery::Gone);
    ledger.apply_ok(add_contact("s", 2, Channel::Telegram, b"link"));
    ledger.assert_rejected(reconnect("wrong"), ConfirmationExpired);
    for _ in 0..2 {
        ledger.apply_ok(reconnect("code"));
        let contacts = ledger.view().notification_settings(1).unwrap().contacts;
        let contacts = contacts.iter().map(|it| (it.id, it.state(), &it.sealed[..]));
        assert_eq!(Vec::from_iter(contacts), [(1, ContactState::On, &b"first"[..])]);
    }
}

#[test]
fn notifications_expire_after_a_week_and_reports_after_90_days() {
    let mut ledger = TestLedger::with_contact(Channel::Email);
    ledger.apply_ok(worker_offline("w"));
    for (day, left) in [(6, (1, 1)), (7, (0, 1)), (89, (0, 1)), (90, (0, 0))] {
        ledger.now_ms = (1 + day) * DAY_MS;
        ledger.sweep();
        let outbox = ledger.view().outbox().unwrap();
        assert_eq!((outbox.notices, outbox.reports), left, "day {day}");
    }
}

#[test]
fn restore_drops_queued_notifications() {
    let mut ledger = TestLedger::with_contact(Channel::Sms);
    ledger.apply_ok(worker_offline("w"));
    ledger.apply_ok(hold("a", true));
    ledger.apply_ok(record_restore());
    assert_eq!(send(&mut ledger, Delivery::Sent), []);
    assert_eq!(ledger.notifications()[0].state(), NotificationState::Dropped);
}
