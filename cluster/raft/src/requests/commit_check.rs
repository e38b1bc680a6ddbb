//! Checks that this node is current and that its proposals would succeed, without writing to the
//! log.

use openraft::type_config::async_runtime::watch::WatchReceiver;
use raftpool_ledger::cluster::ReadError;
use tokio::time::Instant;

use crate::node::RaftNode;

impl RaftNode {
    /// Checks that this node can commit and is current. The check takes the same route as a
    /// proposal: to the leader, from there to a majority and the leader's state, and back through
    /// replication.
    ///
    /// # Errors
    ///
    /// Describes the step that did not finish within the timeout of a linearizable read.
    pub async fn check_commit(&self) -> Result<(), String> {
        let deadline = Instant::now() + self.config.linearize_timeout;
        self.linearize_anywhere().await.map_err(|error| match error {
            ReadError::NotCurrent(reason) => reason,
            ReadError::State(error) => error.to_string(),
        })?;
        // A majority can acknowledge heartbeats although it cannot store entries.
        let last_index = self.raft.metrics().borrow_watched().last_log_index;
        match last_index {
            Some(index) if !self.wait_applied(index, deadline).await => {
                Err(format!("entry {index} was not committed in time"))
            }
            _ => Ok(()),
        }
    }

    /// Returns the number of entries that a leader has reported as committed, and that this node
    /// has not applied. It includes entries that this node has not received yet.
    pub fn lag(&self) -> u64 {
        let committed = self.raft.metrics().borrow_watched().cluster_committed;
        let applied = *self.reader.applied().borrow();
        committed.map_or(0, |log_id| log_id.index()).saturating_sub(applied.unwrap_or(0))
    }
}
