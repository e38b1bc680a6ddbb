//! The tasks of a node that nobody calls: looking at its own health, and sending notices.

use std::sync::Arc;

use anyhow::Context;
use prometheus::Registry;
use raftpool_api::ClusterControl;
use raftpool_notify::Metrics;
use raftpool_raft::RaftNode;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use super::accounts::{NodeAccounts, Notifier};
use super::vitals::{Lookout, Seen};

pub(super) struct Background {
    tasks: JoinSet<()>,
    stop: CancellationToken,
}

impl Background {
    pub(super) fn start(
        raft: &Arc<RaftNode>,
        registry: &Registry,
        control: Arc<dyn ClusterControl>,
        accounts: Option<NodeAccounts>,
        seen: Arc<Seen>,
    ) -> anyhow::Result<Self> {
        // Also without accounts, so that the same alert rules serve every pool.
        let metrics = Metrics::new(registry).context("register the metrics of notices")?;
        let keys = accounts.as_ref().map(|accounts| accounts.keys.clone());
        let fit = seen.fit.subscribe();
        let lookout = Lookout::new(raft.clone(), keys, registry.clone(), seen)
            .context("register the metric of the keys")?;
        let (mut tasks, stop) = (JoinSet::new(), CancellationToken::new());
        tasks.spawn(lookout.run(stop.clone()));
        if let Some(accounts) = accounts {
            let notifier = Notifier {
                accounts,
                cluster: raft.clone(),
                control,
                metrics,
            };
            tasks.spawn(notifier.run(fit, stop.clone()));
        }
        Ok(Self { tasks, stop })
    }

    pub(super) async fn shutdown(mut self) {
        self.stop.cancel();
        while self.tasks.join_next().await.is_some() {}
    }
}
