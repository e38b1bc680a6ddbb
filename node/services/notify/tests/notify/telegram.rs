//! Tests the bot: it verifies the first chat that sends a start link's token, and its faults are
//! reported.

use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::{AddContact, Channel};
use raftpool_ledger::testing;
use raftpool_ledger::view::{ContactState, NotificationState};
use raftpool_notify::{Suspect, Transport};
use raftpool_secrets::{Purpose, StartToken};
use raftpool_testkit::eventually;
use serde_json::json;
use tokio_util::sync::CancellationToken;

use crate::internet::{Reply, config, contact};
use crate::pool::{Pool, keys, session};

/// Creates a start link for contact 9 of account 1.
fn create_link(pool: &Pool) -> StartToken {
    let (keys, token) = (keys(1), StartToken::new(1, 9, [1; 32]));
    let contact = AddContact {
        contact_id: 9,
        channel: Channel::Telegram.into(),
        sealed: keys.seal(Purpose::CONTACT, &1_u64.to_be_bytes(), b"", [0; 32]),
        fingerprint: vec![1; 32],
        code_hash: token.hash(&keys).to_vec(),
        network_hash: vec![2; 32],
        sms_per_day_max: 0,
    };
    pool.change(1, Change::AddContact(contact));
    token
}

#[tokio::test]
async fn start_link_verifies_only_first_chat_with_valid_token() {
    let pool = Pool::new(config()).await;
    pool.apply(testing::register_user(1, &session(1), &session(1)));
    let (keys, user) = (keys(1), 1_u64.to_be_bytes());
    let (token, wrong) = (create_link(&pool), StartToken::new(1, 9, [2; 32]));
    let updates = [(11, &wrong), (22, &token), (33, &token)].map(|(chat, token)| {
        let text = format!("/start {}", token.text());
        json!({ "update_id": chat, "message": { "chat": { "id": chat }, "text": text } })
    });
    let updates = json!({ "ok": true, "result": updates });
    pool.internet.reply(Reply::Json(200, updates));
    let stop = CancellationToken::new();
    let running = tokio::spawn(pool.service().run(stop.clone()));
    for (chat, reply) in [("11", "expired"), ("22", "Alerts are on"), ("33", "expired")] {
        pool.internet
            .wait_for(|seen| seen.fields()["chat_id"] == chat && seen.body.contains(reply))
            .await;
    }
    stop.cancel();
    running.await.unwrap();
    let contact = pool.read(|view| view.notification_settings(1)).contacts.remove(0);
    assert_eq!((contact.state(), contact.wrong_codes), (ContactState::On, 0));
    let chat = keys.open(Purpose::CONTACT, &user, &contact.sealed).unwrap();
    assert_eq!(chat, b"22");
}

#[tokio::test]
async fn chat_that_blocked_the_bot_gets_alerts_after_connecting_again() {
    let pool = Pool::new(config()).await;
    pool.account(1, &contact(Transport::Telegram));
    pool.internet.reply(Reply::Json(403, json!({ "ok": false })));
    pool.raise(1, "rig");
    pool.send().await;
    pool.internet.take();
    let text = format!("/start {}", create_link(&pool).text());
    let start = json!({ "message": { "chat": { "id": -1_001_234 }, "text": text } });
    pool.internet.reply(Reply::Json(200, json!({ "ok": true, "result": [start] })));
    let stop = CancellationToken::new();
    let running = tokio::spawn(pool.service().run(stop.clone()));
    pool.internet.wait_for(|seen| seen.path.ends_with("/sendMessage")).await;
    stop.cancel();
    running.await.unwrap();
    let contacts = pool.read(|view| view.notification_settings(1)).contacts;
    assert_eq!(
        Vec::from_iter(contacts.iter().map(|it| (it.id, it.state()))),
        [(1, ContactState::On)]
    );
    assert!(pool.internet.take().iter().any(|seen| seen.body.contains("Alerts are on")));
    pool.raise(1, "rig");
    pool.send().await;
    let seen = pool.internet.take();
    assert_eq!(seen.iter().filter(|seen| seen.body.contains("Offline")).count(), 1);
}

#[tokio::test]
async fn bot_that_cannot_connect_chats_is_reported_by_the_leader_and_by_the_check() {
    const CONFLICT: &str = "Conflict: can't use getUpdates method while webhook is active";
    const OTHER: &str = "the token belongs to the bot @other_bot, not to @pool_bot";
    for (name, status, checked) in [
        ("pool_bot", &*format!("HTTP 409 {CONFLICT}"), "the bot has a webhook"),
        ("other_bot", OTHER, OTHER),
    ] {
        let pool = Pool::new(config()).await;
        let service = pool.service();
        service.transports.check_telegram().await.unwrap();
        pool.internet.respond_with(move |seen| {
            let result = json!({ "username": name, "url": "https://hook.test/" });
            Some(if seen.path.ends_with("/getUpdates") {
                Reply::Json(409, json!({ "ok": false, "description": CONFLICT }))
            } else {
                Reply::Json(200, json!({ "ok": true, "result": result }))
            })
        });
        let failure = service.transports.check_telegram().await.unwrap_err();
        assert!(failure.suspect == Suspect::Account && failure.detail.starts_with(checked));
        let stop = CancellationToken::new();
        let running = tokio::spawn(pool.service().run(stop.clone()));
        let failing = || service.metrics.failing(pool.now_ms());
        eventually("a problem", || failing().is_some()).await;
        assert_eq!(failing().unwrap(), format!("cannot connect Telegram chats: {status}"));
        stop.cancel();
        running.await.unwrap();
    }
}

#[tokio::test]
async fn group_that_becomes_a_supergroup_keeps_receiving_messages() {
    let pool = Pool::with_account(Transport::Telegram).await;
    for _ in 0..4 {
        let parameters = json!({ "migrate_to_chat_id": -1_009_876_543_210_i64 });
        pool.internet.reply(Reply::Json(400, json!({ "ok": false, "parameters": parameters })));
        pool.raise(1, "rig");
        pool.send().await;
        let chats = pool.internet.take().into_iter().map(|seen| seen.fields()["chat_id"].take());
        assert_eq!(Vec::from_iter(chats), ["-1001234", "-1009876543210"]);
        assert_eq!(pool.newest(1).state(), NotificationState::Sent);
    }
}
