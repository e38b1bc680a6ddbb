//! Replaces a leader whose process has exited, without waiting for its lease to expire.
//!
//! Missed heartbeats cannot distinguish a dead leader from a slow one, but a refused connection
//! can: the host is up and nothing is listening. A follower that misses a heartbeat, or loses a
//! connection from the leader, therefore connects to it.
//! If the connection is refused, it ends the lease and requests pre-votes.
//! These succeed only once a majority has ended the lease. openraft restores it when the vote
//! changes, and not on a heartbeat, so refusals at different times within a term add up, and can
//! replace a healthy leader. That costs an election, but not safety, which does not depend on
//! leases, because reads are confirmed by a majority.

use std::sync::Weak;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use openraft::raft::TransferLeaderRequest;
use openraft::type_config::async_runtime::watch::WatchReceiver;
use tokio::time::{sleep, timeout};

use crate::network::Channels;
use crate::node::RaftNode;

/// Number of turns per voter before the election timer takes over.
const ROUNDS: usize = 2;
/// When the leader's port is tried after a connection has closed. A dying process closes its sockets
/// one by one, so its listener may accept for a little longer.
const ATTEMPTS_AT_MS: &[u64] = &[0, 2, 5, 10, 20, 40, 80];

/// Monitors the leader until the node is dropped.
pub(crate) async fn watch_leader(node: Weak<RaftNode>) {
    let mut ended_term = 0;
    let mut is_broken = false;
    while let Some(node) = node.upgrade() {
        node.record_own_leadership();
        let pause = node.check_leader(&mut ended_term, is_broken).await;
        let broken = node.leader_contact.broken.clone();
        drop(node);
        is_broken = timeout(pause, broken.notified()).await.is_ok();
    }
}

/// Is dropped with a peer's connection, and then starts a check if that peer is the leader.
///
/// The stream of entries cannot tell: an idle leader may have none open, and openraft stops reading
/// one as soon as its responses cannot be sent.
pub(crate) struct CloseSignal {
    pub(crate) node: Weak<RaftNode>,
    pub(crate) peer_id: u64,
}

impl Drop for CloseSignal {
    fn drop(&mut self) {
        if let Some(node) = self.node.upgrade()
            && node.leadership.borrow().leader_id == Some(self.peer_id)
        {
            node.leader_contact.broken.notify_one();
        }
    }
}

impl RaftNode {
    /// Starts a succession if the leader has exited, at most once per term. Returns the delay until
    /// the next check.
    async fn check_leader(&self, ended_term: &mut u64, is_broken: bool) -> Duration {
        let timing = self.config.timing;
        let heartbeat = Duration::from_millis(timing.heartbeat_ms);
        let overdue = heartbeat + heartbeat / 4;
        let since_contact = self.time_since_leader_contact();
        if since_contact < overdue && !is_broken {
            return overdue.saturating_sub(since_contact);
        }
        let term = self.leadership.borrow().term;
        let attempts_at_ms = if is_broken { ATTEMPTS_AT_MS } else { &[0] };
        if let (Some(channels), Some((leader, address))) = (&self.channels, self.remote_leader())
            && term > *ended_term
            && since_contact < timing.leader_loss_timeout()
            && is_any_refused(channels, &address, attempts_at_ms).await
            && (is_broken || self.time_since_leader_contact() >= since_contact)
        {
            tracing::info!(leader, "connection refused by the leader's address");
            *ended_term = term;
            self.start_succession(leader).await;
        }
        heartbeat
    }

    /// Ends the leader's lease and stands for election. Voters take turns, the highest ID first:
    /// it wins if several stand in the same term, as happens when a turn is shorter than a round trip.
    async fn start_succession(&self, leader: u64) {
        let metrics = self.raft.metrics();
        let (vote, voters): (_, Vec<u64>) = {
            let metrics = metrics.borrow_watched();
            if metrics.current_leader != Some(leader) {
                return;
            }
            let voters = metrics.membership_config.voter_ids();
            (metrics.vote, voters.filter(|id| *id != leader).collect())
        };
        // openraft's only response to a transfer to another node is to end the local lease. It
        // changes neither the vote nor the log.
        let end_lease = TransferLeaderRequest::new(vote, leader, None);
        if self.raft.handle_transfer_leader(end_lease).await.is_err() {
            return;
        }
        let turn = Duration::from_millis(self.config.timing.election_timeout_ms / 8);
        for voter in voters.iter().rev().cycle().take(ROUNDS * voters.len()) {
            sleep(turn).await;
            if metrics.borrow_watched().vote != vote {
                return;
            }
            let is_own_turn = *voter == self.config.identity.node_id;
            if is_own_turn && self.may_campaign() && !self.peers.decision().skips_turn {
                // Fails only if Raft has stopped, which is reported elsewhere.
                let _ = self.raft.trigger().elect(true).await;
            }
        }
    }
}

/// The attempts overlap, so that one without a response delays no other.
async fn is_any_refused(channels: &Channels, address: &str, attempts_at_ms: &[u64]) -> bool {
    let attempts = FuturesUnordered::new();
    for &at_ms in attempts_at_ms {
        attempts.push(async move {
            sleep(Duration::from_millis(at_ms)).await;
            channels.is_connection_refused(address).await
        });
    }
    attempts.any(std::future::ready).await
}
