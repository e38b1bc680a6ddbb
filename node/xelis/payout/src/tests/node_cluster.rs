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

impl Cluster for NodeCluster {
    fn propose(&self, command: Command) -> BoxFuture<'_, Result<Committed, ProposeError>> {
        self.ledger.propose(command)
    }

    fn read(&self, query: Query<'_>) -> Result<u64, ReadError> {
        self.ledger.read(query)
    }

    fn linearize(&self) -> BoxFuture<'_, Result<u64, ReadError>> {
        let actual = self.ledger.leadership();
        Box::pin(async move {
            if self.confirms_leadership && self.known_leadership.lock().term != actual.term {
                return Err(ReadError::NotCurrent("deposed".into()));
            }
            self.ledger.linearize().await
        })
    }

    fn leadership(&self) -> Leadership {
        *self.known_leadership.lock()
    }

    fn watch(&self) -> BoxStream<ClusterEvent> {
        self.ledger.watch()
    }
}
