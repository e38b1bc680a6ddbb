//! Tests that a recipient's fault is not the pool's, nor the other way round (guarantees P17 and P18).

mod property;
mod providers;

use raftpool_ledger::command::{Channel, CredentialKind};
use raftpool_ledger::testing;
use raftpool_ledger::view::NotificationState;
use raftpool_notify::Transport::{Mail, Sms, Telegram};
use raftpool_secrets::Purpose;
use raftpool_testkit::eventually;
use tokio_util::sync::CancellationToken;

use self::providers::{Fault, Fixture};
use crate::pool::keys;

#[tokio::test]
async fn token_of_another_bot_is_reported_and_disables_nobody() {
    let users = [11, 12, 13];
    let mut fixture = Fixture::new(&users.map(|user| (user, Telegram))).await;
    fixture.providers.lock().pool_faults.insert(Telegram, Fault::Sender);
    for worker in ["rig1", "rig2", "rig3"] {
        users.iter().for_each(|user| fixture.pool.raise(*user, worker));
        fixture.run(10).await;
    }
    assert_eq!(users.map(|user| fixture.is_on(user)), [true; 3]);
    let cause = "the token belongs to the bot @other_bot, not to @pool_bot";
    assert_eq!(fixture.status(), format!("Telegram notifications are failing: {cause}"));
    fixture.providers.lock().pool_faults.clear();
    fixture.run(15).await;
    assert!(users.iter().all(|user| fixture.has_received(*user, "rig3")));
    assert_eq!(fixture.status(), "");
}

#[tokio::test]
async fn disabled_channel_is_announced_on_the_others() {
    let mut fixture = Fixture::new(&[(11, Telegram)]).await;
    let sealed = keys(1).seal(Purpose::CONTACT, &11_u64.to_be_bytes(), b"a@example.org12", [0; 32]);
    fixture.pool.apply(testing::log_in(11, CredentialKind::Session, "fresh"));
    fixture.pool.apply(testing::add_contact("fresh", 12, Channel::Email, &sealed));
    fixture.pool.apply(testing::confirm_contact(11, 12));
    fixture.run(1).await;
    fixture.providers.lock().user_faults.insert(11, Fault::Left);
    fixture.pool.raise(11, "rig");
    fixture.run(2).await;
    assert!(!fixture.is_on(11));
    let (_, mail) = fixture.providers.lock().arrived.pop().unwrap();
    let (_, body) = mail.split_once("\n\n").unwrap();
    let expected = "The Telegram channel ***411 could not be reached, and was disabled on 31 Mar \
                    12:01 UTC.\nOnce it works again, turn it on in Alerts.\n\n\
                    https://pool.test/account/notifications";
    assert_eq!(body.replace("=\n", "").trim_end_matches(['\n', '.']), expected);
}

#[tokio::test]
async fn sms_that_twilio_accepts_and_then_fails_is_reported_and_not_repeated() {
    let mut fixture = Fixture::new(&[(11, Sms)]).await;
    fixture.providers.lock().pool_faults.insert(Sms, Fault::Sender);
    fixture.pool.raise(11, "rig");
    fixture.run(60).await;
    assert_eq!(fixture.status(), "SMS notifications are failing: Twilio error 30002");
    assert_eq!(fixture.pool.newest(11).state(), NotificationState::Failed);
    assert_eq!(fixture.providers.lock().accepted, [(Some(30002), 1)]);
    assert!(fixture.is_on(11));
}

#[tokio::test]
async fn recipient_in_the_us_or_canada_does_not_mark_all_sms_as_failing() {
    for code in [30032, 30034] {
        let mut fixture = Fixture::new(&[(11, Sms)]).await;
        fixture.providers.lock().next_sms_code = Some(code);
        fixture.pool.raise(11, "rig");
        fixture.run(5).await;
        assert_eq!(fixture.pool.newest(11).state(), NotificationState::Failed);
        assert_eq!(fixture.status(), "", "{code}");
    }
}

#[tokio::test]
async fn stop_that_twilio_reports_later_disables_only_that_channel() {
    let mut fixture = Fixture::new(&[(11, Sms), (12, Sms)]).await;
    fixture.providers.lock().user_faults.insert(11, Fault::Left);
    [11, 12].iter().for_each(|user| fixture.pool.raise(*user, "rig"));
    fixture.run(5).await;
    assert_eq!([fixture.is_on(11), fixture.is_on(12)], [false, true]);
    assert_eq!(fixture.pool.newest(12).state(), NotificationState::Sent);
    assert_eq!(fixture.status(), "");
}

#[tokio::test]
async fn leader_that_stops_requests_the_results_of_its_sms() {
    let fixture = Fixture::new(&[(11, Sms)]).await;
    fixture.pool.raise(11, "rig");
    let stop = CancellationToken::new();
    let running = tokio::spawn(fixture.pool.service().run(stop.clone()));
    eventually("the SMS", || fixture.has_received(11, "rig")).await;
    stop.cancel();
    running.await.unwrap();
    assert_eq!(fixture.pool.newest(11).state(), NotificationState::Sent);
}

#[tokio::test]
async fn one_failing_recipient_of_a_quiet_pool_raises_no_alarm_and_stays_on() {
    for fault in [Fault::Deferred, Fault::Rejected] {
        let mut fixture = Fixture::new(&[(11, Mail), (12, Sms)]).await;
        fixture.providers.lock().user_faults.extend([(11, fault), (12, fault)]);
        for worker in ["rig1", "rig2", "rig3", "rig4"] {
            [11, 12].iter().for_each(|user| fixture.pool.raise(*user, worker));
            fixture.run(20).await;
            assert_eq!(fixture.status(), "", "{fault:?}");
        }
        assert!(fixture.is_on(11) && fixture.is_on(12), "{fault:?}");
    }
}

#[tokio::test]
async fn mailboxes_that_fail_while_another_works_are_no_outage() {
    let mut fixture = Fixture::new(&[11, 12, 13, 14].map(|user| (user, Mail))).await;
    for user in [11, 12, 13] {
        fixture.providers.lock().user_faults.insert(user, Fault::Deferred);
        fixture.pool.raise(user, "rig");
    }
    fixture.run(1).await;
    assert!(fixture.status().starts_with("email notifications are failing: 450 4.1.2"));
    fixture.pool.raise(14, "rig");
    fixture.run(60).await;
    assert_eq!(fixture.status(), "");
}

#[tokio::test]
async fn fault_of_the_account_or_the_provider_needs_only_one_recipient() {
    for transport in [Mail, Sms, Telegram] {
        for (fault, alerts) in [(Fault::Credentials, 1), (Fault::Down, 3)] {
            let mut fixture = Fixture::new(&[(11, transport)]).await;
            fixture.providers.lock().pool_faults.insert(transport, fault);
            for number in 0..alerts {
                fixture.pool.raise(11, &format!("rig{number}"));
                fixture.run(2).await;
            }
            assert_ne!(fixture.status(), "", "{transport:?}, {fault:?}");
        }
    }
}
