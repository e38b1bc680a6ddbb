//! The test in the place of a member, to propose what no command line can, or not as fast.

use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use raftpool::config::Config;
use raftpool_ledger::Cluster;
use raftpool_raft::{PeerSettings, RaftNode, RaftNodeConfig};
use raftpool_store::stored_identity;

use super::Member;
use crate::processes::DEADLINE;
use crate::wait;

impl Member {
    /// Stops a member of a plain cluster, runs its log in this process while `work` lasts, and starts
    /// the member again.
    ///
    /// # Errors
    /// When it does not end or come up, or `work` fails.
    pub async fn stand_in(
        &self,
        work: impl AsyncFnOnce(Arc<dyn Cluster>) -> Result<()>,
    ) -> Result<()> {
        self.run_inside(false, work).await
    }

    /// The same for the only member, but on a new and empty ledger, whose time can begin in the past.
    ///
    /// # Errors
    /// As [`Member::stand_in`].
    pub async fn start_over(
        &self,
        work: impl AsyncFnOnce(Arc<dyn Cluster>) -> Result<()>,
    ) -> Result<()> {
        self.run_inside(true, work).await
    }

    async fn run_inside(
        &self,
        is_anew: bool,
        work: impl AsyncFnOnce(Arc<dyn Cluster>) -> Result<()>,
    ) -> Result<()> {
        ensure!(self.process.stop().await, "node {} ended badly", self.id);
        let file = Config::load(&self.process.config_file(), [])?;
        let section = file.raw.cluster.context("it runs alone")?;
        let directory = self.data_directory();
        let identity = stored_identity(&directory)?.context("it has no data")?;
        if is_anew {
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
                authority: section.authority,
                connect_from: section.connect_from,
            }),
            ..RaftNodeConfig::new(directory, identity, on_fatal)
        })
        .await?;
        if is_anew {
            node.found_cluster().await?;
        }
        let is_current = || async { Ok(Some(node.linearize().await?)) };
        wait::until("the stand-in has caught up", DEADLINE, is_current).await?;
        if is_anew {
            node.finalize(raftpool_ledger::COMMAND_VERSION, "test", "a new ledger").await?;
        }
        let done = work(node.clone()).await;
        node.shutdown().await;
        drop(node);
        done?;
        self.process.start(&[]).await
    }
}
