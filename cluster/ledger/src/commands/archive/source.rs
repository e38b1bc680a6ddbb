//! The wrappers that attach the archive to a state or a cluster handle.

use std::borrow::Cow;
use std::sync::Arc;

use raftpool_proto::command::Command;

use crate::commands::cluster::{
    BoxFuture, BoxStream, Cluster, ClusterEvent, Committed, Leadership, ProposeError, Query,
    ReadError,
};
use crate::storage::archive::Archive;
use crate::storage::coin::CoinId;
use crate::storage::state::{Direction, ScanVisitor, StateError, StateRead};

/// A state whose views also read from the archive.
pub struct ArchivedState<'a> {
    state: &'a dyn StateRead,
    archive: &'a dyn Archive,
}

impl<'a> ArchivedState<'a> {
    pub fn new(state: &'a dyn StateRead, archive: &'a dyn Archive) -> Self {
        Self { state, archive }
    }
}

impl StateRead for ArchivedState<'_> {
    fn coin(&self) -> CoinId {
        self.state.coin()
    }

    fn archive(&self) -> Option<&dyn Archive> {
        Some(self.archive)
    }

    fn get(&self, key: &[u8]) -> Result<Option<Cow<'_, [u8]>>, StateError> {
        self.state.get(key)
    }

    fn scan(
        &self,
        start: &[u8],
        end: &[u8],
        direction: Direction,
        visit: ScanVisitor<'_>,
    ) -> Result<(), StateError> {
        self.state.scan(start, end, direction, visit)
    }
}

/// A cluster handle whose reads include the archive.
pub struct ArchivedCluster {
    cluster: Arc<dyn Cluster>,
    archive: Arc<dyn Archive>,
}

impl ArchivedCluster {
    pub fn new(cluster: Arc<dyn Cluster>, archive: Arc<dyn Archive>) -> Self {
        Self { cluster, archive }
    }

    /// Like [`Self::new`], but returns a trait object.
    pub fn wrap(cluster: Arc<dyn Cluster>, archive: Arc<dyn Archive>) -> Arc<dyn Cluster> {
        Arc::new(Self::new(cluster, archive))
    }
}

impl Cluster for ArchivedCluster {
    fn propose(&self, command: Command) -> BoxFuture<'_, Result<Committed, ProposeError>> {
        self.cluster.propose(command)
    }

    fn read(&self, query: Query<'_>) -> Result<u64, ReadError> {
        self.cluster.read(&mut |state| query(&ArchivedState::new(state, &*self.archive)))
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
