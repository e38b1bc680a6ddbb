//! One node's handle to an in-memory ledger, with hooks that delay or fail its calls.

use std::sync::Arc;

use raftpool_ledger::Cluster;
use raftpool_ledger::cluster::{
    BoxFuture, BoxStream, ClusterEvent, Committed, Leadership, ProposeError, Query, ReadError,
};
use raftpool_ledger::command::Command;
use raftpool_ledger::testing::MemoryCluster;

/// Intercepts the calls that a component makes to a [`MemoryCluster`].
///
/// Override the hooks that the test needs, and give [`ClusterHooks::handle`] to the component. For
/// faults that all nodes see, such as lost responses, use the methods of [`MemoryCluster`].
pub trait ClusterHooks: Send + Sync + Sized + 'static {
    fn ledger(&self) -> &MemoryCluster;

    /// Runs before a command is applied.
    fn before_propose(&self, _command: &Command) -> impl Future<Output = ()> + Send {
        async {}
    }

    /// Runs after a command is applied, before the proposer learns its outcome.
    fn after_propose(&self, _command: &Command) -> impl Future<Output = ()> + Send {
        async {}
    }

    fn before_read(&self) -> Result<(), ReadError> {
        Ok(())
    }

    fn before_linearize(&self) -> Result<(), ReadError> {
        Ok(())
    }

    /// Returns this node's view of the leader, which may be out of date.
    fn known_leadership(&self) -> Leadership {
        self.ledger().leadership()
    }

    /// Returns a cluster whose calls pass through these hooks.
    fn handle(self: &Arc<Self>) -> Arc<dyn Cluster> {
        Arc::new(Hooked(self.clone()))
    }
}

struct Hooked<H>(Arc<H>);

impl<H: ClusterHooks> Cluster for Hooked<H> {
    fn propose(&self, command: Command) -> BoxFuture<'_, Result<Committed, ProposeError>> {
        Box::pin(async move {
            self.0.before_propose(&command).await;
            let result = self.0.ledger().propose_now(command.clone());
            self.0.after_propose(&command).await;
            result
        })
    }

    fn read(&self, query: Query<'_>) -> Result<u64, ReadError> {
        self.0.before_read()?;
        self.0.ledger().read(query)
    }

    fn linearize(&self) -> BoxFuture<'_, Result<u64, ReadError>> {
        Box::pin(async move {
            self.0.before_linearize()?;
            self.0.ledger().linearize().await
        })
    }

    fn leadership(&self) -> Leadership {
        self.0.known_leadership()
    }

    fn watch(&self) -> BoxStream<ClusterEvent> {
        self.0.ledger().watch()
    }
}
