//! The people who use the site: accounts that receive notifications, and open pages.

use std::sync::{Arc, Mutex};

use anyhow::{Context, Result};
use raftpool_tests::account::TestBrowser;
use raftpool_tests::pages::Visitors;
use raftpool_tests::wait;
use serde_json::Value;
use tokio::task::JoinSet;

use super::journal::lock;
use super::plan::Step;
use super::stage::{SURVIVOR, Stage, XELIS};
use crate::fixtures::mail::MailServer;

const OPERATOR: &str = "operator@mail.example";
const MINER: &str = "miner@mail.example";

pub struct Users {
    /// Until a background task takes it over.
    server: Option<MailServer>,
    mails: Arc<Mutex<Vec<Value>>>,
    visitors: Visitors,
}

impl Users {
    pub async fn start() -> Result<Self> {
        let server = Some(MailServer::start().await?);
        Ok(Self { server, mails: Arc::default(), visitors: Visitors::default() })
    }

    pub fn mail_sections(&self) -> String {
        self.server.as_ref().map(MailServer::sections).unwrap_or_default()
    }

    /// Registers an operator and a miner who tracks a PPS address, and opens the pages.
    pub async fn arrive(&mut self, stage: &Arc<Stage>, tasks: &mut JoinSet<()>) -> Result<()> {
        let mut server = self.server.take().context("the users have arrived already")?;
        let (first, api) = (stage.pool.member(SURVIVOR)?, stage.listeners(SURVIVOR).api);
        let mut operator = TestBrowser::register(api, "otto").await?;
        server.confirm(&mut operator, OPERATOR).await?;
        stage.run(&first, "account role", "otto owner").await?;
        let mut miner = TestBrowser::register(api, "miner").await?;
        server.confirm(&mut miner, MINER).await?;
        wait::until_true("every rig has a page", || async {
            Ok(stage.rigs(XELIS).all(|rig| stage.receipts.of(rig).accepted > 0))
        })
        .await?;
        let tracked = stage.rigs(XELIS).find(|rig| rig.scheme == "pps").context("no PPS rig")?;
        let path = format!("/addresses/{}", tracked.address);
        miner.send("PUT", &path, Value::Null).await?.expect(204)?;

        let mails = self.mails.clone();
        stage.spawn(tasks, |_| async move {
            loop {
                let mail = server.next().await?;
                lock(&mails).push(mail);
            }
        });
        let addresses = Vec::from_iter(stage.rigs(XELIS).map(|rig| rig.address.clone()));
        let mut addresses = addresses.into_iter().cycle();
        for member in stage.pool.members() {
            let own = addresses.by_ref().take(stage.plan.pages).collect();
            self.visitors.open_pages(&member, own, tasks).await?;
        }
        Ok(())
    }

    /// Counts the pages' requests during a step. None may fail while every node runs.
    pub fn count_visits(&self, stage: &Stage, step: Step) {
        let (journal, visits) = (&stage.journal, self.visitors.take());
        journal.count("Requests of open pages", visits.requests);
        if matches!(step, Step::Upgrade | Step::Rough(..)) {
            journal.count("Requests that failed during restarts and faults", visits.failures);
        } else {
            let failures = visits.failures;
            journal.require(failures == 0, format!("{failures} requests of open pages failed"));
        }
    }

    /// Checks that the miner was told of a payout that the chain has executed.
    pub fn judge(&self, stage: &Stage) {
        let mails = lock(&self.mails);
        let to = |receiver| mails.iter().filter(move |mail| mail["to"] == receiver);
        let (to_miner, to_operator) = (to(MINER).count(), to(OPERATOR).count());
        stage
            .journal
            .summarize(format!("Mails: {to_miner} to a miner, {to_operator} to the operator"));
        let is_notified = to(MINER).any(|mail| mail["text"].to_string().contains(" XEL"));
        stage.journal.require(is_notified, "the miner was not notified of a payout");
    }
}
