//! Obtains one certificate for all nodes through ACME (RFC 8555). The leader orders and renews it,
//! and every node responds to challenges and serves it. Start reading at [`renewal`].
//!
//! The account, the certificate and the [`schedule`] are exchanged only between nodes ([`members`]).
//! A deposed leader cannot order, because a leader first confirms its leadership with a majority.

mod account;
mod challenge;
mod inventory;
mod members;
mod order;
mod pem;
mod plan;
mod renewal;
mod request;
mod schedule;
mod store;
mod transport;

use std::sync::Arc;
use std::time::Duration;

use raftpool_leader::Next;
use raftpool_raft::RaftNode;
use tokio::sync::Notify;
use tokio::task::JoinHandle;

use renewal::RenewalTask;

pub(super) use challenge::router;
pub(crate) use store::AcmeStore;

/// Interval at which the leader synchronizes the members and checks whether renewal is due. A
/// node that joins or returns lacks the current certificate until the next round.
const ROUND_INTERVAL: Duration = Duration::from_secs(1);

/// Obtains and renews the certificate until dropped.
pub(crate) struct AcmeManager {
    task: JoinHandle<()>,
    listening: Arc<Notify>,
}

impl AcmeManager {
    /// Spawns the renewal task, which waits for [`AcmeManager::begin`].
    ///
    /// # Errors
    /// Fails if no trusted CA certificates can be loaded, or the external account's key is invalid.
    pub(super) fn start(store: Arc<AcmeStore>, raft: Arc<RaftNode>) -> anyhow::Result<Self> {
        let mut renewal = RenewalTask::new(store, raft)?;
        let listening = Arc::new(Notify::new());
        let begun = listening.clone();
        let task = tokio::spawn(async move {
            begun.notified().await;
            raftpool_leader::run(&mut renewal, |()| Next::Every(ROUND_INTERVAL)).await;
        });
        Ok(Self { task, listening })
    }

    /// Allows orders. Call this once the API and name server are listening: the CA validates
    /// immediately, and a failed order costs minutes.
    pub(crate) fn begin(&self) {
        self.listening.notify_one();
    }
}

impl Drop for AcmeManager {
    fn drop(&mut self) {
        self.task.abort();
    }
}
