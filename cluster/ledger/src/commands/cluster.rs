//! The handle through which all other crates access the cluster.

pub(crate) mod coin;

use std::future::Future;
use std::pin::Pin;

use futures_core::Stream;
use raftpool_proto::command::Command;

use crate::storage::outcome::Outcome;
use crate::storage::state::{StateError, StateRead};

/// A boxed future, so that the handle can be a trait object.
pub type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// A boxed stream, so that the handle can be a trait object.
pub type BoxStream<T> = Pin<Box<dyn Stream<Item = T> + Send>>;

/// A wall clock. Only the binary and tests create one.
pub trait Clock: Send + Sync + 'static {
    /// Returns the milliseconds since the Unix epoch.
    fn now_ms(&self) -> u64;
}

/// The log position and outcome of a committed command.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Committed {
    pub index: u64,
    pub term: u64,
    pub outcome: Outcome,
}

/// A proposal failed, or its outcome is unknown.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ProposeError {
    /// The command is not in the log and never will be, so it is safe to propose again.
    #[error("not accepted by the cluster: {0}")]
    NotAccepted(String),
    /// The command may or may not be applied. Retry the same command with the same IDs.
    #[error("outcome unknown: {0}")]
    Unknown(String),
    /// This node's storage or consensus has stopped permanently, and the process must exit.
    #[error("the node has stopped: {0}")]
    Stopped(String),
}

#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    #[error(transparent)]
    State(#[from] StateError),
    /// Leadership could not be confirmed, or the required index was not reached in time.
    #[error("cannot read up-to-date state: {0}")]
    NotCurrent(String),
}

/// A node's view of the current leader.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Leadership {
    /// ID of this node.
    pub node_id: u64,
    pub term: u64,
    /// ID of the leader, if known.
    pub leader_id: Option<u64>,
}

impl Leadership {
    /// Returns whether this node believes that it is the leader.
    pub fn is_leader(&self) -> bool {
        self.leader_id == Some(self.node_id)
    }
}

/// An event from [`Cluster::watch`]. Events are hints: a slow watcher may miss some.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ClusterEvent {
    /// All entries up to `index` have been applied.
    Applied { index: u64 },
    /// The leader or term changed.
    Leadership(Leadership),
}

/// A query over a consistent view of the state.
pub type Query<'q> = &'q mut (dyn FnMut(&dyn StateRead) -> Result<(), StateError> + Send);

/// The cluster interface used by mining, payouts and the API.
pub trait Cluster: Send + Sync + 'static {
    /// Proposes a command and waits until it is committed and applied on this node's side.
    ///
    /// A share batch that was already applied returns its original outcome, or
    /// [`Outcome::AlreadyCredited`] if this node no longer knows which of its shares were rejected.
    /// A rejection by the ledger is not an error but an [`Outcome::Rejected`].
    fn propose(&self, command: Command) -> BoxFuture<'_, Result<Committed, ProposeError>>;

    /// Runs `query` on a snapshot of this node's applied state and returns the snapshot's log
    /// index.
    fn read(&self, query: Query<'_>) -> Result<u64, ReadError>;

    /// Waits until this node's state contains everything committed before the call.
    ///
    /// # Errors
    ///
    /// Fails if no leader confirms this in time.
    fn linearize(&self) -> BoxFuture<'_, Result<u64, ReadError>>;

    /// Returns this node's view of the current leader.
    fn leadership(&self) -> Leadership;

    /// Streams applied indexes and leadership changes, starting with the current value of both.
    fn watch(&self) -> BoxStream<ClusterEvent>;
}

/// Runs a query and returns its result.
pub fn read<T: Send>(
    cluster: &dyn Cluster,
    query: impl FnOnce(&dyn StateRead) -> Result<T, StateError> + Send,
) -> Result<T, ReadError> {
    let mut query = Some(query);
    let mut result = None;
    cluster.read(&mut |state| {
        if let Some(query) = query.take() {
            result = Some(query(state)?);
        }
        Ok(())
    })?;
    result.ok_or_else(|| ReadError::NotCurrent("the query was not run".into()))
}
