//! Membership changes and long outages.

use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};

use super::Nemesis;
use crate::chaos::fault::NodeRole;
use crate::cluster::{HEALING_DEADLINE, Member};
use crate::wait;

/// Maximum time that a node is kept offline for the others to purge the entries it lacks.
const ABSENCE_DEADLINE: Duration = Duration::from_secs(120);
/// The same deadline when concurrent faults may keep the log from growing.
const CONCURRENT_ABSENCE_DEADLINE: Duration = Duration::from_secs(30);

impl Nemesis {
    pub(super) async fn transfer(&self, number: usize) -> Result<()> {
        let successor = self.resolve(NodeRole::Follower(number)).await?;
        self.pool.retry_command(&["transfer"], &[&successor.id.to_string()]).await
    }

    pub(super) async fn add_and_remove(&self, role: NodeRole) -> Result<()> {
        // Resolved before the new node joins, so that the new node is not the one removed.
        let leaving = self.resolve(role).await?;
        let new_node = self.pool.start_new_node().await?;
        let (id, address) = (new_node.id.to_string(), new_node.address().to_string());
        self.timeline.note(format_args!("add node {id}"));
        self.pool.retry_command(&["add"], &[&id, &address]).await?;
        self.pool.retry_command(&["promote"], &[&id]).await?;
        self.timeline.note(format_args!("node {id} has a vote"));
        let leaving_id = leaving.id.to_string();
        self.pool.retry_command(&["remove"], &[&leaving_id]).await?;
        self.timeline.note(format_args!("node {leaving_id} is removed"));
        self.pool.forget(leaving.id);
        leaving.process.stop().await;
        self.expect_members(&new_node, leaving.id).await
    }

    pub(super) async fn replace_wiped(&self, who: NodeRole) -> Result<()> {
        let lost = self.resolve(who).await?;
        self.expect_all_running().await;
        lost.process.kill().await;
        lost.wipe()?;
        self.timeline.note(format_args!("node {} has lost its disk", lost.id));
        if self.is_sequential {
            // The wiped node only detects this if it can reach the other nodes.
            self.pool.write_configuration(&lost)?;
            let error = lost.process.start_expecting_failure().await?;
            ensure!(
                error.contains("cluster replace"),
                "a wiped node does not say what to do: {error}"
            );
        }
        self.replace(&lost).await
    }

    /// Replaces a permanently stopped node with a new one.
    pub(super) async fn replace(&self, lost: &Member) -> Result<()> {
        let new_node = self.pool.start_new_node().await?;
        let (old, new) = (lost.id.to_string(), new_node.id.to_string());
        let address = new_node.address().to_string();
        self.pool.retry_command(&["replace"], &[&old, &new, &address]).await?;
        self.timeline.note(format_args!("node {new} is in the place of node {old}"));
        self.pool.forget(lost.id);
        self.expect_members(&new_node, lost.id).await
    }

    /// Keeps a node offline until the other nodes have purged the log entries it needs.
    pub(super) async fn keep_offline(&self, who: NodeRole) -> Result<()> {
        let member = self.resolve(who).await?;
        self.expect_all_running().await;
        member.process.kill().await;
        let first = self.applied_index().await.unwrap_or_default();
        let wanted = first + self.pool.entries_until_purged();
        let deadline = match self.is_sequential {
            true => ABSENCE_DEADLINE,
            false => CONCURRENT_ABSENCE_DEADLINE,
        };
        let grown = wait::until("the log is purged", deadline, || async {
            Ok((self.applied_index().await? >= wanted).then_some(()))
        });
        // Without a quorum the log does not grow, and this is an ordinary outage.
        let has_grown = grown.await.is_ok();
        ensure!(has_grown || !self.is_sequential, "the log does not grow");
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
            if let Ok(response) = member.process.api("/api/v1/pool").await {
                newest = newest.max(response["index"].as_u64());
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
