//! Membership changes and long outages.

use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};

use super::Nemesis;
use crate::chaos::fault::Who;
use crate::cluster::{HEALING_DEADLINE, Member};
use crate::wait;

/// Maximum time that a node is kept offline for the others to purge the entries it lacks.
const ABSENCE_DEADLINE: Duration = Duration::from_secs(120);
/// The same deadline when concurrent faults may keep the log from growing.
const ABSENCE_PATIENCE: Duration = Duration::from_secs(30);

impl Nemesis {
    pub(super) async fn transfer(&self, number: usize) -> Result<()> {
        let heir = self.resolve(Who::Follower(number)).await?;
        self.pool.insist(&["transfer"], &[&heir.id.to_string()]).await
    }

    pub(super) async fn add_and_remove(&self, leaves: Who) -> Result<()> {
        // Resolved before the new node joins, so that the new node is not the one removed.
        let leaver = self.resolve(leaves).await?;
        let newcomer = self.pool.start_newcomer().await?;
        let (id, address) = (newcomer.id.to_string(), newcomer.address().to_string());
        self.timeline.note(format_args!("add node {id}"));
        self.pool.insist(&["add"], &[&id, &address]).await?;
        self.pool.insist(&["promote"], &[&id]).await?;
        self.timeline.note(format_args!("node {id} has a vote"));
        let leaver_id = leaver.id.to_string();
        self.pool.insist(&["remove"], &[&leaver_id]).await?;
        self.timeline.note(format_args!("node {leaver_id} is removed"));
        self.pool.forget(leaver.id);
        leaver.process.stop().await;
        self.expect_members(&newcomer, leaver.id).await
    }

    pub(super) async fn replace_wiped(&self, who: Who) -> Result<()> {
        let lost = self.resolve(who).await?;
        self.expect_all_running().await;
        lost.process.kill().await;
        lost.wipe()?;
        self.timeline.note(format_args!("node {} has lost its disk", lost.id));
        if self.is_alone {
            // The wiped node only detects this if it can reach the other nodes.
            self.pool.write_configuration(&lost)?;
            let refusal = lost.process.start_in_vain().await?;
            ensure!(
                refusal.contains("cluster replace"),
                "a wiped node does not say what to do: {refusal}"
            );
        }
        self.replace(&lost).await
    }

    /// Replaces a permanently stopped node with a new one.
    pub(super) async fn replace(&self, lost: &Member) -> Result<()> {
        let newcomer = self.pool.start_newcomer().await?;
        let (old, new) = (lost.id.to_string(), newcomer.id.to_string());
        let address = newcomer.address().to_string();
        self.pool.insist(&["replace"], &[&old, &new, &address]).await?;
        self.timeline.note(format_args!("node {new} is in the place of node {old}"));
        self.pool.forget(lost.id);
        self.expect_members(&newcomer, lost.id).await
    }

    /// Keeps a node offline until the other nodes have purged the log entries it needs.
    pub(super) async fn keep_away(&self, who: Who) -> Result<()> {
        let member = self.resolve(who).await?;
        self.expect_all_running().await;
        member.process.kill().await;
        let first = self.applied_index().await.unwrap_or_default();
        let wanted = first + self.pool.entries_until_purged();
        let deadline = match self.is_alone {
            true => ABSENCE_DEADLINE,
            false => ABSENCE_PATIENCE,
        };
        let grown = wait::until("the log is purged", deadline, || async {
            Ok((self.applied_index().await? >= wanted).then_some(()))
        });
        // Without a quorum the log does not grow, and this is an ordinary outage.
        let has_grown = grown.await.is_ok();
        ensure!(has_grown || !self.is_alone, "the log does not grow");
        self.timeline.note(format_args!(
            "node {} was away for {} entries",
            member.id,
            if has_grown { wanted - first } else { 0 }
        ));
        self.start_if_ended(&member).await
    }

    async fn applied_index(&self) -> Result<u64> {
        let mut newest = None;
        for member in self.pool.running().await {
            if let Ok(answer) = member.process.api("/api/v1/pool").await {
                newest = newest.max(answer["index"].as_u64());
            }
        }
        newest.context("no node answers")
    }

    /// Waits until the status lists the new member as a voter and no longer lists the old one.
    async fn expect_members(&self, new: &Member, old_id: u64) -> Result<()> {
        wait::until("the membership is as asked for", HEALING_DEADLINE, || async {
            let health = self.pool.health().await?;
            let is_done = health.voters().contains(&new.id) && !health.ids().contains(&old_id);
            if !is_done {
                bail!("{}", health.status);
            }
            Ok(Some(()))
        })
        .await
    }
}
