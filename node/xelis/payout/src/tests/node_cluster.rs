//! One node's view of a multi-node cluster.

use std::sync::Arc;

use parking_lot::Mutex;
use raftpool_ledger::Cluster;
use raftpool_ledger::cluster::{
    BoxFuture, BoxStream, ClusterEvent, Committed, Leadership, ProposeError, Query, ReadError,
};
use raftpool_ledger::command::Command;
use raftpool_ledger::testing::MemoryCluster;

/// A cluster handle whose node may still consider itself the leader after being deposed.
pub(crate) struct NodeCluster {
    ledger: Arc<MemoryCluster>,
    node_id: u64,
    believed: Mutex<Leadership>,
    /// Whether reads confirm leadership, as real ones do. If not, a deposed leader keeps running
    /// and is stopped only by the term in its commands.
    is_confirmed: bool,
}

impl NodeCluster {
    /// Creates a node that knows the current leader.
    pub(crate) fn new(ledger: Arc<MemoryCluster>, node_id: u64, is_confirmed: bool) -> Arc<Self> {
        let cluster = Self { ledger, node_id, believed: Mutex::default(), is_confirmed };
        cluster.learn();
        Arc::new(cluster)
    }

    /// Updates the node's view to the current leader.
    pub(crate) fn learn(&self) {
        let truth = self.ledger.leadership();
        *self.believed.lock() = Leadership { node_id: self.node_id, ..truth };
    }
}

impl Cluster for NodeCluster {
    fn propose(&self, command: Command) -> BoxFuture<'_, Result<Committed, ProposeError>> {
        self.ledger.propose(command)
    }

    fn read(&self, query: Query<'_>) -> Result<u64, ReadError> {
        self.ledger.read(query)
    }

    fn linearize(&self) -> BoxFuture<'_, Result<u64, ReadError>> {
        let truth = self.ledger.leadership();
        Box::pin(async move {
            if self.is_confirmed && self.believed.lock().term != truth.term {
                return Err(ReadError::NotCurrent("deposed".into()));
            }
            self.ledger.linearize().await
        })
    }

    fn leadership(&self) -> Leadership {
        *self.believed.lock()
    }

    fn watch(&self) -> BoxStream<ClusterEvent> {
        self.ledger.watch()
    }
}
