//! Linearizable reads on any node.
//!
//! The leader confirms its leadership and returns a read index. A node may read once it has applied
//! that index.

use openraft::ReadPolicy;
use openraft::errors::{LinearizableReadError, RaftError};
use raftpool_ledger::cluster::ReadError;
use tokio::time::Instant;

use crate::network::{PeerClient, peer};
use crate::node::RaftNode;
use crate::requests::leader::{ChangeError, reason_of};

impl RaftNode {
    pub(crate) async fn linearize_anywhere(&self) -> Result<u64, ReadError> {
        let timeout = self.config.linearize_timeout;
        let deadline = Instant::now() + timeout;
        let confirmed = self.retry_until_accepted(deadline, || self.read_index(deadline));
        let reason = match tokio::time::timeout_at(deadline, confirmed).await {
            Ok(Ok(index)) if self.wait_applied(index, deadline).await => return Ok(index),
            Ok(Ok(index)) => format!("entry {index} was not applied on this node in time"),
            Ok(Err(error)) => error.into_reason(),
            Err(_) => format!("not confirmed within {} ms", timeout.as_millis()),
        };
        Err(ReadError::NotCurrent(reason))
    }

    /// Confirms that this node is the leader and returns an index that covers all committed
    /// entries.
    pub(crate) async fn read_index_here(&self) -> Result<u64, ChangeError> {
        let confirmed = self.raft.get_read_linearizer(ReadPolicy::ReadIndex);
        let reason = match tokio::time::timeout(self.config.linearize_timeout, confirmed).await {
            Ok(Ok(linearizer)) => return Ok(linearizer.read_log_id().index()),
            Ok(Err(RaftError::APIError(LinearizableReadError::ForwardToLeader(forward)))) => {
                reason_of(&forward)
            }
            Ok(Err(error)) => error.to_string(),
            Err(_) => "not confirmed by a majority in time".to_owned(),
        };
        Err(ChangeError::NotLeader(reason))
    }

    /// Like [`Self::read_index_here`], but waits until this node has applied the index, as it does for
    /// a forwarded proposal. Otherwise a peer's commit check could pass while its proposals fail.
    pub(crate) async fn read_index_for_peer(&self) -> Result<u64, ChangeError> {
        let deadline = Instant::now() + self.config.linearize_timeout;
        let index = self.read_index_here().await?;
        if self.wait_applied(index, deadline).await {
            return Ok(index);
        }
        Err(ChangeError::NotLeader(format!("the leader did not apply entry {index} in time")))
    }

    async fn read_index(&self, deadline: Instant) -> Result<u64, ChangeError> {
        use peer::read_index_response::Result as Read;
        if let Some(reason) = self.stop_reason() {
            let reason = format!("the node has stopped: {reason}");
            return Err(ChangeError::Rejected(reason));
        }
        let Some((leader, address)) = self.remote_leader() else {
            return self.read_index_here().await;
        };
        let timeout = deadline.saturating_duration_since(Instant::now());
        let message = peer::ReadIndexRequest {};
        let call = self.forward((leader, &address), timeout, message, PeerClient::read_index);
        // The request has no side effects, so every failure can be retried.
        let retry = |reason| Err(ChangeError::NotLeader(reason));
        match self.await_while_leader(leader, call).await {
            Ok(response) => match response.result {
                Some(Read::Index(index)) => Ok(index),
                Some(Read::Refused(reason)) => retry(reason),
                None => retry("the response has no result".to_owned()),
            },
            Err(error) => retry(error.into_reason()),
        }
    }
}
