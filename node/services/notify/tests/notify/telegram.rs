//! Tests start links: the bot verifies the first chat that sends the link's token.

use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::{AddContact, Channel};
use raftpool_ledger::testing;
use raftpool_ledger::view::{ContactState, NotificationState};
use raftpool_notify::Transport;
use raftpool_secrets::{Purpose, StartToken};
use serde_json::json;
use tokio_util::sync::CancellationToken;

use crate::internet::{Reply, config};
use crate::pool::{Pool, keys, session};

#[tokio::test]
async fn start_link_verifies_only_first_chat_with_valid_token() {
    let pool = Pool::new(config()).await;
    pool.apply(testing::register_user(1, &session(1), &session(1)));
    let (keys, user) = (keys(1), 1_u64.to_be_bytes());
    let [token, wrong] = [1, 2].map(|byte| StartToken::new(1, 9, [byte; 32]));
    let contact = AddContact {
        contact_id: 9,
        channel: Channel::Telegram.into(),
        sealed: keys.seal(Purpose::CONTACT, &user, b"", [0; 32]),
        fingerprint: vec![1; 32],
        code_hash: token.hash(&keys).to_vec(),
        network_hash: vec![2; 32],
        sms_per_day_max: 0,
    };
    pool.change(1, Change::AddContact(contact));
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
