//! Account notifications, tested with a sender that records its messages.

mod contacts;
mod settings;

use std::sync::{Mutex, PoisonError};

use anyhow::{Context, Result};
use raftpool_api::{ContactChannel, DirectMessage, DirectSender, Recipient};
use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::command::{
    Finding, NotificationEvent, NotificationKind, RaiseNotifications, command::Body,
};
use raftpool_ledger::view::LedgerView;
use serde_json::{Value, json};

use crate::browser::{Browser, Reply};
use crate::groups::propose;
use crate::support::TestPool;

const CONTACTS: &str = "/api/v1/account/contacts";
const NOTIFICATIONS: &str = "/api/v1/account/notices";

/// Supports every transport except Discord. Sending fails if the recipient contains `full`.
#[derive(Default)]
pub struct TestSender {
    sent: Mutex<Vec<(Recipient, DirectMessage)>>,
}

impl TestSender {
    pub fn sent(&self) -> Vec<(Recipient, DirectMessage)> {
        self.sent.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn last_code(&self) -> Result<String> {
        let (_, message) = self.sent().pop().context("nothing was sent")?;
        Ok(message.text.split(' ').take(1).collect())
    }
}

impl DirectSender for TestSender {
    fn transports(&self) -> Vec<ContactChannel> {
        vec![
            ContactChannel::Mail,
            ContactChannel::Sms,
            ContactChannel::Webhook,
            ContactChannel::Telegram,
            ContactChannel::Ntfy,
        ]
    }

    fn telegram_bot(&self) -> Option<String> {
        Some("test_pool_bot".into())
    }

    /// One of them is reserved for alarms.
    fn sms_daily_max(&self) -> u64 {
        3
    }

    fn check(&self, transport: ContactChannel, input: &str) -> Result<String, String> {
        if transport == ContactChannel::Mail && !input.contains('@') {
            Err("a mailbox has an @".into())
        } else {
            Ok(input.into())
        }
    }

    fn send(
        &self,
        receiver: Recipient,
        message: DirectMessage,
    ) -> BoxFuture<'_, Result<(), String>> {
        let result = if receiver.to.contains("full") {
            Err("552 5.2.2 mailbox\nfull".into())
        } else {
            Ok(())
        };
        let mut sent = self.sent.lock().unwrap_or_else(PoisonError::into_inner);
        sent.push((receiver, message));
        Box::pin(std::future::ready(result))
    }
}

/// Adds a contact, confirms it with its code, and returns its ID.
pub async fn add_confirmed(
    pool: &TestPool,
    browser: &Browser,
    transport: &str,
    to: &str,
) -> Result<u64> {
    let id = added(browser, transport, to).await?;
    confirm(browser, id, &pool.sender.last_code()?).await?.expect(204)?;
    Ok(id)
}

async fn add(browser: &Browser, transport: &str, to: &str) -> Result<Reply> {
    browser.post(CONTACTS, json!({ "way": transport, "to": to })).await
}

async fn added(browser: &Browser, transport: &str, to: &str) -> Result<u64> {
    let added = add(browser, transport, to).await?.expect(201)?;
    added["id"].as_u64().context("no id")
}

async fn confirm(browser: &Browser, id: u64, code: &str) -> Result<Reply> {
    let path = format!("{CONTACTS}/{id}/confirmation");
    browser.put(&path, json!({ "code": code })).await
}

fn farm_user_id(pool: &TestPool) -> Result<u64> {
    let user = LedgerView::new(&pool.cluster.state()).user_by_name("farm")?;
    Ok(user.context("no account")?.id)
}

/// Proposes the command that a leader proposes when it detects an offline worker.
fn report_offline(pool: &TestPool, miner: &str, worker: &str, group_id: u64) -> Result<()> {
    let event = NotificationEvent {
        kind: NotificationKind::WorkerSilent.into(),
        miner: miner.into(),
        worker: Some(worker.into()),
        group_id,
        ..NotificationEvent::default()
    };
    let findings = vec![Finding {
        user_id: farm_user_id(pool)?,
        key: pool.cluster.proposal_count().to_be_bytes().to_vec(),
        fact: Some(event),
        ..Finding::default()
    }];
    propose(pool, Body::RaiseNotifications(RaiseNotifications { term: 1, findings }))
}

/// Returns the newest notification about offline workers, or null if there is none.
async fn latest_offline_notification(browser: &Browser) -> Result<Value> {
    let history = browser.get(NOTIFICATIONS).await?.expect(200)?;
    let mut notifications = history["items"].as_array().into_iter().flatten();
    let found = notifications.find(|notification| notification["kind"] == "worker_silent");
    Ok(found.cloned().unwrap_or_default())
}
