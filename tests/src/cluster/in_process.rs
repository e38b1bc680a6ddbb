//! Runs a member's Raft node inside the test process, to propose commands that the CLI cannot send,
//! or not fast enough.

use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use raftpool_ledger::testing::change_settings;
use raftpool_ledger::{Cluster, compose};
use raftpool_raft::{PeerSettings, RaftNode, RaftNodeConfig};
use raftpool_server::config::Config;
use raftpool_store::stored_identity;

use super::{ClusterPool, Member};
use crate::processes::DEADLINE;
use crate::wait;

impl ClusterPool {
    /// Stops all members of a cluster without proxies, and leaves them an empty pool that has
    /// finalized only `version`.
    pub async fn replace_ledger(&self, version: u32) -> Result<()> {
        let members = self.members();
        // A running member would tell the empty ones that their IDs are used.
        for member in &members {
            member.process.kill().await;
        }
        let mut nodes = Vec::new();
        for member in &members {
            nodes.push(member.start_raft_node(true).await?);
        }
        let first = &nodes[0];
        first.bootstrap_cluster().await?;
        for member in &members[1..] {
            let address = member.address().to_string();
            let add = || async { Ok(first.add_learner(member.id, &address).await?) };
            wait::until_ok("the node is added", add).await?;
        }
        let ids = Vec::from_iter(members.iter().map(|member| member.id));
        wait::until_ok("all are voters", || async { Ok(first.promote(&ids, false).await?) })
            .await?;
        first.finalize(version, "test", "an old ledger").await?;
        let settings =
            Config::load(&members[0].process.config_file(), [])?.raw.ledger_settings()?;
        first.propose(compose("test", 0, change_settings(settings))).await?;
        for node in &nodes {
            node.linearize().await?;
        }
        for node in nodes {
            node.shutdown().await;
        }
        Ok(())
    }
}

impl Member {
    /// Stops a member of a cluster without proxies, runs its Raft node in this process for the
    /// duration of `work`, and restarts the member.
    pub async fn run_in_process(
        &self,
        work: impl AsyncFnOnce(Arc<dyn Cluster>) -> Result<()>,
    ) -> Result<()> {
        self.run_raft_node(false, work).await
    }

    /// Like [`Member::run_in_process`] for a cluster's only member, but on a new, empty ledger
    /// whose time can start in the past.
    pub async fn run_on_new_ledger(
        &self,
        work: impl AsyncFnOnce(Arc<dyn Cluster>) -> Result<()>,
    ) -> Result<()> {
        self.run_raft_node(true, work).await
    }

    /// Starts the Raft node of the stopped member in this process.
    async fn start_raft_node(&self, is_new_ledger: bool) -> Result<Arc<RaftNode>> {
        let file = Config::load(&self.process.config_file(), [])?;
        let section = file.raw.cluster.context("it runs alone")?;
        let directory = self.data_directory();
        let identity = stored_identity(&directory)?.context("it has no data")?;
        if is_new_ledger {
            std::fs::remove_dir_all(&directory)?;
        }
        let on_fatal = Arc::new(|reason: &str| panic!("the node stopped: {reason}"));
        let node = RaftNode::start(RaftNodeConfig {
            instance: rand::random(),
            timing: section.timing(),
            peers: Some(PeerSettings {
                listen: section.listen,
                address: section.address,
                certificates: section.certificates,
                seeds: section.peers,
                authority: section.ca_directory,
                connect_from: section.connect_from,
            }),
            ..RaftNodeConfig::new(directory, identity, on_fatal)
        })
        .await?;
        Ok(node)
    }

    async fn run_raft_node(
        &self,
        is_new_ledger: bool,
        work: impl AsyncFnOnce(Arc<dyn Cluster>) -> Result<()>,
    ) -> Result<()> {
        ensure!(self.process.stop().await, "node {} did not stop cleanly", self.id);
        let node = self.start_raft_node(is_new_ledger).await?;
        if is_new_ledger {
            node.bootstrap_cluster().await?;
        }
        let is_current = || async { Ok(Some(node.linearize().await?)) };
        wait::until("the stand-in has caught up", DEADLINE, is_current).await?;
        if is_new_ledger {
            node.finalize(raftpool_ledger::COMMAND_VERSION, "test", "a new ledger").await?;
        }
        let result = work(node.clone()).await;
        node.shutdown().await;
        drop(node);
        result?;
        self.process.start(&[]).await
    }
}
