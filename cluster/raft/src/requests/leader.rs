//! Runs an operation on the local or remote leader, classifies the result, and retries when that is
//! safe.
//!
//! An operation that no leader accepted has certainly not happened, and is retried until the
//! deadline. One that may have happened is not retried, because only the caller knows whether
//! repeating it is safe.

use std::time::Duration;

use openraft::errors::{ClientWriteError, ForwardReason, ForwardToLeader, RaftError};
use openraft::type_config::async_runtime::watch::WatchReceiver;
use raftpool_ledger::Cluster;
use raftpool_store::TypeConfig;
use tokio::time::Instant;

use crate::network::PeerRpcError;
use crate::node::RaftNode;

/// Maximum number of times that a request is forwarded: once to the leader, and once from a former
/// leader to its successor.
pub(crate) const HOPS_MAX: u32 = 2;
/// Delay between attempts, unless leadership changes sooner.
const RETRY_DELAY: Duration = Duration::from_millis(30);

/// An operation on the leader failed, or its outcome is unknown.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ChangeError {
    /// No leader accepted the operation. It is safe to retry.
    #[error("no leader accepted the change: {0}")]
    NotLeader(String),
    #[error("rejected: {0}")]
    Rejected(String),
    /// The operation may still take effect. Check the state before retrying.
    #[error("outcome unknown: {0}")]
    Unknown(String),
}

impl ChangeError {
    pub(crate) fn into_reason(self) -> String {
        match self {
            Self::NotLeader(reason) | Self::Rejected(reason) | Self::Unknown(reason) => reason,
        }
    }

    /// Classifies the error of an openraft write.
    pub(crate) fn from_write(error: RaftError<TypeConfig, ClientWriteError<TypeConfig>>) -> Self {
        match error {
            RaftError::APIError(ClientWriteError::ForwardToLeader(forward)) => {
                Self::NotLeader(reason_of(&forward))
            }
            RaftError::APIError(ClientWriteError::LogEntryDiscarded(forward)) => {
                let reason = reason_of(&forward);
                Self::Unknown(format!("the leader changed after the entry was written: {reason}"))
            }
            RaftError::APIError(ClientWriteError::PreconditionFailed(_)) => {
                Self::NotLeader("the membership was changed concurrently".to_owned())
            }
            RaftError::APIError(error @ ClientWriteError::ChangeMembershipError(_)) => {
                Self::Rejected(error.to_string())
            }
            RaftError::Fatal(fatal) => Self::Unknown(format!("the node has stopped: {fatal}")),
        }
    }
}

pub(crate) fn rejected<T>(reason: impl Into<String>) -> Result<T, ChangeError> {
    Err(ChangeError::Rejected(reason.into()))
}

impl From<PeerRpcError> for ChangeError {
    fn from(error: PeerRpcError) -> Self {
        match error {
            PeerRpcError::NotSent(reason) => Self::NotLeader(reason),
            PeerRpcError::Rejected(reason) => Self::Rejected(reason),
            PeerRpcError::NoResponse(reason) => Self::Unknown(reason),
        }
    }
}

/// The forwarding history of a proposal or membership change.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Route {
    /// The node where the request originated.
    pub(crate) origin: u64,
    /// Number of times that the request was forwarded.
    pub(crate) hops: u32,
}

impl Route {
    /// Returns the route of a request that originates on this node.
    pub(crate) fn begin(own_id: u64) -> Self {
        Self { origin: own_id, hops: 0 }
    }

    /// Returns the route of a request that `caller` sent.
    ///
    /// A request that may travel further has come straight from its origin, whatever it claims. The
    /// leader therefore learns who sent it, even through a node that trusts the sender.
    pub(crate) fn from_peer(hops: u32, origin: u64, caller: u64) -> Self {
        let origin = if hops < HOPS_MAX { caller } else { origin };
        Self { origin, hops: hops.max(1) }
    }

    /// Returns the route after one more hop.
    pub(crate) fn next(self) -> Self {
        Self { hops: self.hops + 1, ..self }
    }
}

impl RaftNode {
    /// Returns whether this node believes that it is the leader.
    pub(crate) fn is_leader(&self) -> bool {
        self.leadership().is_leader()
    }

    /// Returns the leader's ID and address, if another node is the leader.
    pub(crate) fn remote_leader(&self) -> Option<(u64, String)> {
        let leader = self.leadership().leader_id?;
        if leader == self.config.identity.node_id {
            return None;
        }
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let node = metrics.membership_config.membership().get_node(&leader)?;
        Some((leader, self.registry.dial_address(leader, &node.peer_address)))
    }

    /// Retries an operation while no leader accepts it, until `deadline`.
    pub(crate) async fn retry_until_accepted<T, F>(
        &self,
        deadline: Instant,
        attempt: impl Fn() -> F,
    ) -> Result<T, ChangeError>
    where
        F: Future<Output = Result<T, ChangeError>>,
    {
        loop {
            match attempt().await {
                Err(ChangeError::NotLeader(_)) if Instant::now() + RETRY_DELAY < deadline => {
                    self.pause().await;
                }
                result => return result,
            }
        }
    }

    /// Waits for `RETRY_DELAY` or a leadership change, whichever comes first.
    async fn pause(&self) {
        let mut leadership = self.leadership.clone();
        leadership.mark_unchanged();
        let _ = tokio::time::timeout(RETRY_DELAY, leadership.changed()).await;
    }

    /// Waits for a response from `leader`, but only until another node becomes the leader. The
    /// former leader may have died silently, and its successor knows whether it wrote anything.
    pub(crate) async fn await_while_leader<T>(
        &self,
        leader: u64,
        response: impl Future<Output = Result<T, PeerRpcError>>,
    ) -> Result<T, ChangeError> {
        let mut leadership = self.leadership.clone();
        let other = leadership.wait_for(|known| known.leader_id.is_some_and(|id| id != leader));
        tokio::select! {
            biased;
            response = response => Ok(response?),
            Ok(_) = other => {
                let reason = format!("node {leader} did not respond and is no longer the leader");
                Err(ChangeError::Unknown(reason))
            }
        }
    }
}

pub(crate) fn reason_of(forward: &ForwardToLeader<TypeConfig>) -> String {
    let leader = match forward.leader_id {
        Some(leader) => format!("node {leader} is the leader"),
        None => "no leader is known".to_owned(),
    };
    match forward.reason {
        ForwardReason::NotLeader => leader,
        ForwardReason::LeadershipTransfer => format!("leadership is being transferred; {leader}"),
        ForwardReason::LeaseExpired => {
            format!("this node is the leader but cannot reach a majority; {leader}")
        }
    }
}
