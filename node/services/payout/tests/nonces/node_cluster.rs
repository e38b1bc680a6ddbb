//! One node's view of a multi-node cluster.

use std::sync::Arc;

use parking_lot::Mutex;
use raftpool_ledger::Cluster;
use raftpool_ledger::cluster::{Leadership, ReadError};
use raftpool_ledger::testing::MemoryCluster;
use raftpool_testkit::ClusterHooks;

/// A cluster handle whose node may still consider itself the leader after being deposed.
pub(crate) struct NodeCluster {
    ledger: Arc<MemoryCluster>,
    node_id: u64,
    known_leadership: Mutex<Leadership>,
    /// Whether reads confirm leadership, as real ones do. If not, a deposed leader keeps running
    /// and is stopped only by the term in its commands.
    confirms_leadership: bool,
}

impl NodeCluster {
    /// Creates a node that knows the current leader.
    pub(crate) fn new(
        ledger: Arc<MemoryCluster>,
        node_id: u64,
        confirms_leadership: bool,
    ) -> Arc<Self> {
        let cluster =
            Self { ledger, node_id, known_leadership: Mutex::default(), confirms_leadership };
        cluster.refresh_leadership();
        Arc::new(cluster)
    }

    /// Updates the node's view to the current leader.
    pub(crate) fn refresh_leadership(&self) {
        let actual = self.ledger.leadership();
        *self.known_leadership.lock() = Leadership { node_id: self.node_id, ..actual };
    }
}

impl ClusterHooks for NodeCluster {
    fn ledger(&self) -> &MemoryCluster {
        &self.ledger
    }

    fn before_linearize(&self) -> Result<(), ReadError> {
        let is_deposed = self.known_leadership().term != self.ledger.leadership().term;
        if self.confirms_leadership && is_deposed {
            return Err(ReadError::NotCurrent("deposed".into()));
        }
        Ok(())
    }

    fn known_leadership(&self) -> Leadership {
        *self.known_leadership.lock()
    }
}
