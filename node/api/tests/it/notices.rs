//! Account notifications, tested with a sender that records its messages.

mod contacts;
mod settings;

use std::sync::{Mutex, PoisonError};

use anyhow::{Context, Result};
use raftpool_api::notices::{Courier, Letter, Receiver, Way};
use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::command::{Fact, Finding, NoticeKind, RaiseNotices, command::Body};
use raftpool_ledger::view::LedgerView;
use serde_json::{Value, json};

use crate::browser::{Browser, Reply};
use crate::groups::propose;
use crate::support::TestPool;

const CONTACTS: &str = "/api/v1/account/contacts";
const NOTICES: &str = "/api/v1/account/notices";

/// Supports every transport except Discord. Sending fails if the recipient contains `full`.
#[derive(Default)]
pub struct TestCourier {
    sent: Mutex<Vec<(Receiver, Letter)>>,
}

impl TestCourier {
    pub fn sent(&self) -> Vec<(Receiver, Letter)> {
        self.sent.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn last_code(&self) -> Result<String> {
        let (_, letter) = self.sent().pop().context("nothing was sent")?;
        Ok(letter.text.split(' ').take(1).collect())
    }
}

impl Courier for TestCourier {
    fn ways(&self) -> Vec<Way> {
        vec![Way::Mail, Way::Sms, Way::Webhook, Way::Telegram, Way::Ntfy]
    }

    fn telegram_bot(&self) -> Option<String> {
        Some("test_pool_bot".into())
    }

    fn sms_daily_max(&self) -> u64 {
        2
    }

    fn check(&self, way: Way, typed: &str) -> Result<String, String> {
        match way == Way::Mail && !typed.contains('@') {
            true => Err("a mailbox has an @".into()),
            false => Ok(typed.into()),
        }
    }

    fn send(&self, receiver: Receiver, letter: Letter) -> BoxFuture<'_, Result<(), String>> {
        let answer = match receiver.to.contains("full") {
            true => Err("552 5.2.2 mailbox\nfull".into()),
            false => Ok(()),
        };
        let mut sent = self.sent.lock().unwrap_or_else(PoisonError::into_inner);
        sent.push((receiver, letter));
        Box::pin(std::future::ready(answer))
    }
}

/// Adds a contact, confirms it with its code, and returns its ID.
pub async fn confirmed(pool: &TestPool, who: &Browser, way: &str, to: &str) -> Result<u64> {
    let id = added(who, way, to).await?;
    confirm(who, id, &pool.courier.last_code()?).await?.expect(204)?;
    Ok(id)
}

async fn add(who: &Browser, way: &str, to: &str) -> Result<Reply> {
    who.post(CONTACTS, json!({ "way": way, "to": to })).await
}

async fn added(who: &Browser, way: &str, to: &str) -> Result<u64> {
    let added = add(who, way, to).await?.expect(201)?;
    added["id"].as_u64().context("no id")
}

async fn confirm(who: &Browser, id: u64, code: &str) -> Result<Reply> {
    let path = format!("{CONTACTS}/{id}/confirmation");
    who.put(&path, json!({ "code": code })).await
}

fn farms_id(pool: &TestPool) -> Result<u64> {
    let user = LedgerView::new(&pool.cluster.state()).user_by_name("farm")?;
    Ok(user.context("no account")?.id)
}

/// Proposes the command that a leader proposes when it detects an offline worker.
fn miss(pool: &TestPool, miner: &str, worker: &str, group_id: u64) -> Result<()> {
    let fact = Fact {
        kind: NoticeKind::WorkerSilent.into(),
        miner: miner.into(),
        worker: Some(worker.into()),
        group_id,
        ..Fact::default()
    };
    let findings = vec![Finding {
        user_id: farms_id(pool)?,
        key: pool.cluster.proposal_count().to_be_bytes().to_vec(),
        fact: Some(fact),
        ..Finding::default()
    }];
    propose(pool, Body::RaiseNotices(RaiseNotices { term: 1, findings }))
}

/// Returns the newest notification about offline workers, or null if there is none.
async fn silence(who: &Browser) -> Result<Value> {
    let history = who.get(NOTICES).await?.expect(200)?;
    let mut notices = history["items"].as_array().into_iter().flatten();
    let found = notices.find(|notice| notice["kind"] == "worker_silent");
    Ok(found.cloned().unwrap_or_default())
}
