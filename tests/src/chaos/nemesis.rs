//! Injects faults and undoes them.

mod links;
mod members;
mod nodes;
mod partial;
mod shares;

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};

use super::fault::{Fault, NodeRole};
use super::schedule::Step;
use super::timeline::Timeline;
use crate::cluster::{ClusterPool, Member};

/// Injects faults into one cluster.
#[derive(Clone)]
pub struct Nemesis {
    pool: Arc<ClusterPool>,
    timeline: Timeline,
    /// Whether faults occur one at a time, in which case each must have an observable effect.
    is_sequential: bool,
}

impl Nemesis {
    /// Creates a nemesis that logs its faults to `timeline`. Set `is_sequential` if nothing else
    /// disturbs the cluster.
    pub fn new(pool: &Arc<ClusterPool>, timeline: &Timeline, is_sequential: bool) -> Self {
        Self { pool: pool.clone(), timeline: timeline.clone(), is_sequential }
    }

    /// Executes the steps of one lane. Fails if the cluster misbehaves or a process cannot be
    /// started.
    pub async fn run(&self, steps: &[Step]) -> Result<()> {
        for step in steps {
            // The timing of the fault is part of the test, so this sleeps instead of waiting for a
            // condition.
            tokio::time::sleep(step.pause).await;
            self.inject(&step.fault, step.hold).await.with_context(|| step.fault.to_string())?;
        }
        Ok(())
    }

    /// Injects a fault, waits for `hold`, and undoes it. Fails if the cluster misbehaves or a
    /// process cannot be started.
    pub async fn inject(&self, fault: &Fault, hold: Duration) -> Result<()> {
        self.timeline.note(fault);
        match fault {
            Fault::Kill(who) => self.kill(*who, hold).await,
            Fault::KillAll => self.kill_all(hold).await,
            Fault::Freeze(who) => self.freeze(*who, hold).await,
            Fault::RollingRestart => self.restart_each().await,
            Fault::CutOff(who, passage) => self.cut_off(*who, *passage, hold).await,
            Fault::CutAll(passage) => self.cut_all(*passage, hold).await,
            Fault::OneWay { from, to } => self.cut_one_way(*from, *to, hold).await,
            Fault::Bridge(who) => self.leave_bridge(*who, hold).await,
            Fault::SlowLinks(link) => self.slow_links(*link, hold).await,
            Fault::FullDisk => self.fill_disk(hold).await,
            Fault::FailingSync(who) => self.fail_syncs(*who, hold).await,
            Fault::SlowSync(who, ms) => self.slow_syncs(*who, *ms, hold).await,
            Fault::CorruptLedger(who) => self.corrupt_ledger(*who, hold).await,
            Fault::Transfer(number) => self.transfer(*number).await,
            Fault::NewMember(who) => self.add_and_remove(*who).await,
            Fault::ReplaceWiped(who) => self.replace_wiped(*who).await,
            Fault::LongAbsence(who) => self.keep_offline(*who).await,
        }
    }

    /// Undoes all reversible faults. A node that exited without being killed is a violation.
    pub async fn heal(&self) -> Result<()> {
        self.timeline.note("everything is mended");
        self.pool.links.heal();
        for member in self.pool.members() {
            member.set_faults("")?;
            if let Some(disk) = &member.disk {
                disk.free_space()?;
            }
            // Fails if the node is not running, which is checked next.
            let _ = member.process.thaw().await;
        }
        self.expect_all_running().await;
        for member in self.pool.members() {
            self.start_if_ended(&member).await?;
        }
        Ok(())
    }

    /// Records a violation for every node that exited unexpectedly.
    async fn expect_all_running(&self) {
        for member in self.pool.members() {
            if !member.process.is_running().await {
                let end = crate::processes::tail(&member.process.log(), 12);
                self.timeline.violation(format_args!("node {} ended by itself:\n{end}", member.id));
            }
        }
    }

    async fn start_if_ended(&self, member: &Member) -> Result<()> {
        if member.process.is_running().await {
            return Ok(());
        }
        self.timeline.note(format_args!("start node {}", member.id));
        member.process.start(&[]).await
    }

    async fn note_leader(&self) {
        match self.pool.leader_now().await {
            Some(leader) => self.timeline.note(format_args!("node {leader} leads")),
            None => self.timeline.note("nobody is known to lead"),
        }
    }

    /// Returns the node that currently has the given role, or any node if there is no leader.
    async fn resolve(&self, who: NodeRole) -> Result<Arc<Member>> {
        let members = self.pool.members();
        let leader = self.pool.leader().await.unwrap_or_default();
        let found = match who {
            NodeRole::Leader => members.iter().find(|member| member.id == leader),
            NodeRole::Follower(number) => {
                let followers = members.iter().filter(|member| member.id != leader);
                let followers: Vec<_> = followers.collect();
                followers.get(number % followers.len().max(1)).copied()
            }
        };
        let member = found.or(members.first()).context("there is no node")?;
        self.timeline.note(format_args!("{who} is node {}", member.id));
        Ok(member.clone())
    }
}
