//! Hooks with which tests inject faults between a node's components.
//!
//! The released binary installs none and cannot: the fault implementations are part of the tests.

use std::sync::Arc;

use raftpool_ledger::Cluster;
use raftpool_payout::StepHook;
use raftpool_store::Fault;

/// Wraps the cluster handle.
pub type WrapCluster = Arc<dyn Fn(Arc<dyn Cluster>) -> Arc<dyn Cluster> + Send + Sync>;

/// Fault injection hooks. The default has none.
#[derive(Clone, Default)]
pub struct TestHooks {
    /// Disk faults for the store.
    pub fault: Option<Arc<dyn Fault>>,
    /// Called at each step of a payout.
    pub step_hook: Option<StepHook>,
    /// Wraps the cluster handle of the mining server and the payout service.
    pub wrap_cluster: Option<WrapCluster>,
    /// Prevents the leader from using other nodes' wallets.
    pub hides_peer_wallets: bool,
}

impl TestHooks {
    /// Returns no hooks, as in the released binary. Never fails.
    pub fn none() -> anyhow::Result<Self> {
        Ok(Self::default())
    }

    pub(super) fn wrap(&self, cluster: Arc<dyn Cluster>) -> Arc<dyn Cluster> {
        match &self.wrap_cluster {
            Some(wrap) => wrap(cluster),
            None => cluster,
        }
    }
}
