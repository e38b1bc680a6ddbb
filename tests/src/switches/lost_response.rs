//! A cluster that commits the first batch of shares and reports its outcome as unknown.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use raftpool_ledger::Cluster;
use raftpool_ledger::cluster::{
    BoxFuture, BoxStream, ClusterEvent, Committed, Leadership, ProposeError, Query, ReadError,
};
use raftpool_ledger::command::Command;
use raftpool_ledger::command::command::Body;

pub(super) struct LostResponse {
    cluster: Arc<dyn Cluster>,
    is_lost: AtomicBool,
}

impl LostResponse {
    pub(super) fn new(cluster: Arc<dyn Cluster>) -> Self {
        Self { cluster, is_lost: AtomicBool::new(false) }
    }
}

impl Cluster for LostResponse {
    fn propose(&self, command: Command) -> BoxFuture<'_, Result<Committed, ProposeError>> {
        let has_shares =
            matches!(&command.body, Some(Body::CreditShares(batch)) if !batch.shares.is_empty());
        Box::pin(async move {
            let committed = self.cluster.propose(command).await?;
            if has_shares && !self.is_lost.swap(true, Ordering::Relaxed) {
                return Err(ProposeError::Unknown("a test dropped the response".into()));
            }
            Ok(committed)
        })
    }

    fn read(&self, query: Query<'_>) -> Result<u64, ReadError> {
        self.cluster.read(query)
    }

    fn linearize(&self) -> BoxFuture<'_, Result<u64, ReadError>> {
        self.cluster.linearize()
    }

    fn leadership(&self) -> Leadership {
        self.cluster.leadership()
    }

    fn watch(&self) -> BoxStream<ClusterEvent> {
        self.cluster.watch()
    }
}
