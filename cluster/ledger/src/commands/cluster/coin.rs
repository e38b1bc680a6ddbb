//! A cluster handle scoped to one coin.

use std::sync::Arc;

use raftpool_proto::command::Command;

use crate::commands::cluster::{
    BoxFuture, BoxStream, Cluster, ClusterEvent, Committed, Leadership, ProposeError, Query,
    ReadError,
};
use crate::storage::coin::CoinId;
use crate::storage::state::coin::CoinState;

/// A handle that proposes commands for one coin and reads that coin's records.
pub struct CoinCluster {
    cluster: Arc<dyn Cluster>,
    coin: CoinId,
}

impl CoinCluster {
    /// Returns the handle for `coin`. `cluster` must be the unscoped handle, which addresses the
    /// default coin.
    pub fn wrap(cluster: Arc<dyn Cluster>, coin: CoinId) -> Arc<dyn Cluster> {
        if coin.is_default() { cluster } else { Arc::new(Self { cluster, coin }) }
    }
}

impl Cluster for CoinCluster {
    fn propose(&self, command: Command) -> BoxFuture<'_, Result<Committed, ProposeError>> {
        let coin = self.coin.field();
        self.cluster.propose(Command { coin, ..command })
    }

    fn read(&self, query: Query<'_>) -> Result<u64, ReadError> {
        self.cluster.read(&mut |state| query(&CoinState::new(state, self.coin)))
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
