//! Tests the sender with the real ledger: when notifications are sent and which results are
//! recorded.

use std::time::Duration;

use raftpool_base::time::MINUTE_MS;
use raftpool_ledger::command::QuietHours;
use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{CredentialKind, NotificationKind, SetBranding};
use raftpool_ledger::testing;
use raftpool_ledger::view::{ContactState, NotificationState};
use raftpool_notify::{Sender, Service, Transport};
use serde_json::json;
use tokio_util::sync::CancellationToken;

use crate::internet::{Reply, START_MS, config, contact, contact_at};
use crate::pool::{DAY_MINUTES, Pool, keys, send, share};

async fn with_notification(transport: Transport) -> Pool {
    let pool = Pool::with_account(transport).await;
    pool.raise(1, "rig");
    pool
}

fn contact_state(pool: &Pool) -> ContactState {
    pool.read(|view| view.notification_settings(1)).contacts[0].state()
}

#[tokio::test]
async fn branding_name_overrides_configured_name() {
    let pool = with_notification(Transport::Webhook).await;
    pool.apply(Body::SetBranding(SetBranding {
        reason: "test".into(),
        name: Some("Acme Hash".into()),
        ..SetBranding::default()
    }));
    pool.send().await;
    let sent = pool.internet.take().remove(0).fields();
    assert_eq!(sent["data"]["pool"], "Acme Hash");
}

#[tokio::test]
async fn webhook_retries_back_off_for_a_day_and_stop_on_410() {
    let pool = with_notification(Transport::Webhook).await;
    let mut pauses = Vec::new();
    loop {
        pool.internet.reply(Reply::Header(503, "retry-after", "180"));
        assert_eq!(pool.deliver_webhooks().await.len(), 1);
        let notification = pool.newest(1);
        if notification.state() != NotificationState::Waiting {
            break;
        }
        pauses.push((notification.due_at_ms - pool.now_ms()) / MINUTE_MS);
        pool.advance_minutes(*pauses.last().unwrap());
    }
    assert_eq!(pauses, [3, 3, 4, 8, 16, 32, 64, 128, 240, 240, 240, 240, 240]);
    assert_eq!(contact_state(&pool), ContactState::On);
    pool.raise(1, "rig");
    pool.internet.reply(Reply::Json(410, json!({})));
    pool.send().await;
    assert_eq!(contact_state(&pool), ContactState::Bounced);
}

#[tokio::test]
async fn sms_is_retried_only_if_definitely_unsent() {
    let pool = with_notification(Transport::Sms).await;
    pool.internet.reply(Reply::Json(200, json!({ "messages": [{ "status": "1" }] })));
    pool.internet.reply(Reply::Drop);
    for expected in [
        (1, NotificationState::Waiting),
        (1, NotificationState::Unknown),
        (0, NotificationState::Unknown),
    ] {
        pool.send().await;
        assert_eq!(pool.delivery_outcome(1), expected);
        pool.advance_minutes(60);
    }
}

#[tokio::test]
async fn sms_beyond_the_pools_budget_are_not_sent() {
    let mut config = config();
    config.sms.as_mut().unwrap().daily_max = 4;
    let pool = Pool::new(config).await;
    (1..=5).for_each(|user| pool.account(user, &contact(Transport::Sms)));
    pool.advance_minutes(DAY_MINUTES);
    (1..=5).for_each(|user| pool.raise(user, "rig"));
    pool.send().await;
    assert_eq!(pool.delivery_outcome(5), (3, NotificationState::Dropped));
}

#[tokio::test]
async fn quiet_hours_follow_dst_and_exempt_login_alerts() {
    let pool = Pool::with_account(Transport::Webhook).await;
    pool.change(1, Change::SetTimeZone("Europe/Berlin".into()));
    // Daylight saving time skips 02:30 on this night.
    let hours = QuietHours { from_minute: 22 * 60, until_minute: 150 };
    pool.change(1, Change::SetQuietHours(hours));
    pool.advance_minutes(9 * 60);
    pool.raise(1, "a");
    pool.apply(testing::log_in(1, CredentialKind::Session, "another"));
    let log_in = "New login as user1 | Login on 30 Mar 22:00 CET with test. If this was not you, \
                  secure your account.";
    assert_eq!(pool.deliver_webhooks().await, [log_in]);
    pool.advance_minutes(4 * 60 - 1);
    pool.raise(1, "b");
    assert!(pool.deliver_webhooks().await.is_empty());
    pool.advance_minutes(1);
    let both = "Offline: a and 1 more | Worker a (...miner1) has not submitted a share since 30 \
                Mar 22:00 CET.\nWorker b (...miner1) has not submitted a share since 31 Mar 01:59 \
                CET.";
    assert_eq!(pool.deliver_webhooks().await, [both]);
}

#[tokio::test]
async fn notification_stays_queued_on_follower_or_without_key() {
    let pool = with_notification(Transport::Sms).await;
    pool.elect(2);
    pool.send().await;
    pool.elect(1);
    pool.advance_minutes(2);
    send(Service { keys: keys(2), ..pool.service() }).await;
    assert!(pool.internet.take().is_empty());
    pool.assert_metric("oldest_due_seconds 120");
    pool.assert_metric("waiting 1");
    pool.advance_minutes(10);
    pool.send().await;
    assert_eq!(pool.newest(1).state(), NotificationState::Sent);
}

#[tokio::test]
async fn unresponsive_recipient_does_not_block_others() {
    let pool = Pool::new(config()).await;
    pool.account(1, &contact_at(Transport::Webhook, "https://slow.test/"));
    pool.account(2, &contact(Transport::Webhook));
    let mut sender = Sender::new(pool.service().into());
    for user in [1, 1, 2] {
        pool.raise(user, "rig");
        sender.send_due(Duration::ZERO).await.unwrap();
    }
    pool.internet.wait_for(|seen| seen.header("host") == "hook.test").await;
    let slow = pool.read(|view| view.user_notifications(1, None, 9));
    let claims: Vec<_> =
        slow.iter().map(|notification| (notification.tries, notification.is_claimed)).collect();
    assert_eq!(claims, [(0, false), (1, true)]);
}

#[tokio::test]
async fn backlog_on_one_transport_does_not_starve_others() {
    let pool = Pool::new(config()).await;
    let last = 1_100;
    for user in 1..last {
        // Registrations per day are limited.
        pool.advance_minutes(2);
        pool.account(user, &contact_at(Transport::Discord, "https://slow.test/api/webhooks/1/a"));
        pool.raise(user, "rig");
    }
    pool.account(last, &contact(Transport::Webhook));
    pool.raise(last, "rig");
    let mut sender = Sender::new(pool.service().into());
    for tries in [0, 1] {
        sender.send_due(Duration::ZERO).await.unwrap();
        assert_eq!(pool.newest(last).tries, tries);
        pool.advance_minutes(1);
    }
}

#[tokio::test]
async fn sweep_prunes_old_notifications_and_idle_accounts_when_due() {
    let pool = with_notification(Transport::Webhook).await;
    pool.send().await;
    let before = pool.cluster.proposal_count();
    pool.service().sweep().await.unwrap();
    pool.send().await;
    assert_eq!(pool.cluster.proposal_count(), before);
    for (days, is_kept) in [(8, true), (800, true), (8, false)] {
        pool.advance_minutes(days * DAY_MINUTES);
        pool.service().sweep().await.unwrap();
        let left = pool.read(|view| Ok((view.outbox()?.notices, view.user(1)?.is_some())));
        assert_eq!(left, (0, is_kept));
    }
}

#[tokio::test]
async fn new_leader_replies_to_chat_and_reports_block() {
    let pool = Pool::with_account(Transport::Webhook).await;
    pool.switch_on(1, NotificationKind::BlockFound);
    let start = json!({ "update_id": 41, "message": { "chat": { "id": -77 }, "text": "/start" } });
    pool.internet.reply(Reply::Json(200, json!({ "ok": true, "result": [start] })));
    pool.elect(2);
    let stop = CancellationToken::new();
    let running = tokio::spawn(pool.service().run(stop.clone()));
    tokio::task::yield_now().await;
    pool.elect(1);
    pool.internet.wait_for(|seen| seen.body.contains("chat ID is -77")).await;
    pool.apply(testing::record_block([1; 32], 9, share(1, "rig")));
    pool.internet.wait_for(|seen| seen.fields()["offset"] == 42).await;
    pool.internet.wait_for(|seen| seen.fields()["type"] == "block_found").await;
    stop.cancel();
    running.await.unwrap();
    let hook = pool.internet.take().into_iter().find(|seen| seen.header("host") == "hook.test");
    let data = hook.unwrap().fields()["data"].take();
    assert_eq!(
        data["text"],
        "Worker rig (...miner1) found a block at height 9 on 30 Mar 12:00 UTC."
    );
    assert_eq!(data["facts"][0]["time_ms"], START_MS);
}

mod external {
    use super::*;
    use crate::relay::Relay;

    #[tokio::test]
    #[ignore = "needs aiosmtpd"]
    async fn unacknowledged_email_is_resent_with_same_id() {
        let mut relay = Relay::start("starttls").await;
        let pool = Pool::new(relay.config()).await;
        pool.account(1, &contact_at(Transport::Mail, "dropped@example.org"));
        pool.raise(1, "rig");
        pool.send().await;
        let first = relay.one().await;
        assert_eq!(first["headers"]["list-unsubscribe"], "<https://pool.test/off/1/1>");
        assert_eq!(first["headers"]["list-unsubscribe-post"], "List-Unsubscribe=One-Click");
        pool.advance_minutes(1);
        pool.send().await;
        assert_eq!(relay.one().await["headers"]["message-id"], first["headers"]["message-id"]);
        assert_eq!(pool.newest(1).state(), NotificationState::Sent);
        pool.assert_metric(r#"total{result="retry",way="mail"} 1"#);
        pool.assert_metric(r#"total{result="sent",way="mail"} 1"#);
    }

    #[tokio::test]
    #[ignore = "needs aiosmtpd"]
    async fn three_rejections_disable_mailbox_without_logging_address() {
        let relay = Relay::start("starttls").await;
        let pool = Pool::new(relay.config()).await;
        pool.account(1, &contact_at(Transport::Mail, "nobody@example.org"));
        pool.account(2, &contact(Transport::Mail));
        // The first rejection does not count, because nothing shows yet that the relay works.
        for state in [ContactState::On, ContactState::On, ContactState::On, ContactState::Bounced] {
            pool.advance_minutes(60);
            pool.raise(1, "rig");
            pool.send().await;
            assert_eq!(contact_state(&pool), state);
            pool.raise(2, "rig");
            pool.send().await;
        }
        let log = format!("{:?}", pool.cluster.proposals()).to_lowercase();
        assert!(log.contains("recipient address rejected") && !log.contains("nobody"));
    }
}
