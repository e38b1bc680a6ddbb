//! Process and disk faults.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures_util::future::{join_all, try_join_all};

use super::Nemesis;
use crate::chaos::fault::NodeRole;
use crate::cluster::{HEALING_DEADLINE, Member};
use crate::wait;

/// Time within which a node under load must detect that its disk is failing.
const EXIT_DEADLINE: Duration = Duration::from_secs(90);

/// Minimum duration of a disk fault when concurrent faults may keep the node from writing.
const CONCURRENT_EXIT_DEADLINE: Duration = Duration::from_secs(5);

impl Nemesis {
    pub(super) async fn kill(&self, who: NodeRole, hold: Duration) -> Result<()> {
        let member = self.resolve(who).await?;
        self.expect_all_running().await;
        member.process.kill().await;
        self.timeline.note(format_args!("node {} is dead", member.id));
        tokio::time::sleep(hold).await;
        self.note_leader().await;
        self.start_if_ended(&member).await
    }

    pub(super) async fn kill_all(&self, hold: Duration) -> Result<()> {
        self.expect_all_running().await;
        let members = self.pool.members();
        join_all(members.iter().map(|member| member.process.kill())).await;
        self.timeline.note("all nodes are dead");
        tokio::time::sleep(hold).await;
        try_join_all(members.iter().map(|member| self.start_if_ended(member))).await?;
        Ok(())
    }

    pub(super) async fn freeze(&self, who: NodeRole, hold: Duration) -> Result<()> {
        let member = self.resolve(who).await?;
        self.expect_all_running().await;
        member.process.freeze().await?;
        tokio::time::sleep(hold).await;
        member.process.thaw().await?;
        self.note_leader().await;
        self.timeline.note(format_args!("node {} goes on after {hold:?}", member.id));
        Ok(())
    }

    pub(super) async fn restart_each(&self) -> Result<()> {
        let leader = self.pool.leader().await.unwrap_or_default();
        let mut members = self.pool.members();
        members.sort_by_key(|member| member.id == leader);
        for member in members {
            self.expect_all_running().await;
            self.timeline.note(format_args!("restart node {}", member.id));
            if !member.process.stop().await {
                self.timeline.violation(format_args!("node {} did not stop cleanly", member.id));
            }
            member.process.start(&[]).await?;
            self.pool.wait_healthy(HEALING_DEADLINE).await?;
        }
        Ok(())
    }

    /// Fills the size-limited disk, or injects write failures if no node has one.
    pub(super) async fn fill_disk(&self, hold: Duration) -> Result<()> {
        self.expect_all_running().await;
        let members = self.pool.members();
        let Some(member) = members.iter().find(|member| member.disk.is_some()) else {
            let member = self.resolve(NodeRole::Follower(0)).await?;
            self.timeline.note(format_args!(
                "no small disk is mounted: writes of node {} fail by order instead",
                member.id
            ));
            return self.fail_by_injection(&member, "log_write_fails", hold).await;
        };
        let disk = member.disk.as_ref().context("a disk")?;
        disk.fill()?;
        self.timeline.note(format_args!("the disk of node {} is full", member.id));
        self.wait_for_exit(member, hold, || Ok(disk.fill()?)).await?;
        disk.free_space()?;
        self.restart_dead(member).await
    }

    pub(super) async fn fail_syncs(&self, who: NodeRole, hold: Duration) -> Result<()> {
        let member = self.resolve(who).await?;
        self.expect_all_running().await;
        self.fail_by_injection(&member, "log_sync_fails", hold).await
    }

    pub(super) async fn slow_syncs(&self, who: NodeRole, ms: u64, hold: Duration) -> Result<()> {
        let member = self.resolve(who).await?;
        member.set_faults(&format!("log_sync_ms={ms}\n"))?;
        tokio::time::sleep(hold).await;
        member.set_faults("")
    }

    pub(super) async fn corrupt_ledger(&self, who: NodeRole, hold: Duration) -> Result<()> {
        let member = self.resolve(who).await?;
        self.expect_all_running().await;
        member.set_faults("spoil_state\n")?;
        self.wait_for_exit(&member, hold, || Ok(())).await?;
        let log = member.process.log();
        // Other threads can still log between this message and process exit.
        let (_, exit_message) = log
            .rsplit_once("raftpool: the node has stopped: ")
            .context("the node does not say why it stopped")?;
        ensure!(
            exit_message.contains("cluster replace"),
            "a node with other books does not say what to do: {exit_message}"
        );
        member.set_faults("")?;
        self.replace(&member).await
    }

    async fn fail_by_injection(&self, member: &Member, fault: &str, hold: Duration) -> Result<()> {
        member.set_faults(&format!("{fault}\n"))?;
        self.wait_for_exit(member, hold, || Ok(())).await?;
        member.set_faults("")?;
        self.restart_dead(member).await
    }

    /// Restarts a node after a disk fault. It may be about to exit, so it is killed without
    /// checking.
    pub(super) async fn restart_dead(&self, member: &Member) -> Result<()> {
        member.process.kill().await;
        self.start_if_ended(member).await
    }

    /// Waits for a node with a failing disk to exit. A partitioned node writes nothing, so the exit
    /// is only required when there are no concurrent faults.
    async fn wait_for_exit(
        &self,
        member: &Member,
        hold: Duration,
        keep_failing: impl Fn() -> Result<()>,
    ) -> Result<()> {
        let keep_failing = &keep_failing;
        let deadline = match self.is_sequential {
            true => EXIT_DEADLINE,
            false => hold.max(CONCURRENT_EXIT_DEADLINE),
        };
        let ended = wait::until("the node ends", deadline, || async move {
            keep_failing()?;
            Ok((!member.process.is_running().await).then_some(()))
        });
        let has_ended = ended.await.is_ok();
        ensure!(
            has_ended || !self.is_sequential,
            "node {} runs on although its disk fails",
            member.id
        );
        let status = if has_ended { "has ended" } else { "runs on" };
        self.timeline.note(format_args!("node {} {status}", member.id));
        Ok(())
    }
}
