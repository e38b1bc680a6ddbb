//! Replaces a leader that has exited or is silent, without waiting for openraft's long timeouts.
//!
//! Missed heartbeats cannot distinguish a dead leader from a slow one, but a refused connection
//! can: the host is up and nothing is listening. A follower that misses a heartbeat, or loses a
//! connection from the leader, therefore connects to it.
//!
//! The leader is *gone* for a node if that connection is refused, or after a silence that follows the
//! measured round trips. The node then ends the leader's lease and requests pre-votes, which succeed
//! once it is gone for a majority. openraft restores a lease only when the vote changes, so a node
//! that hears the leader again rejects pre-votes by itself. Safety does not depend on leases, because
//! reads are confirmed by a majority.

use std::sync::Weak;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use openraft::raft::TransferLeaderRequest;
use openraft::type_config::async_runtime::watch::WatchReceiver;
use raftpool_store::Vote;
use tokio::time::{Instant, sleep, timeout};

use crate::network::Channels;
use crate::node::RaftNode;

/// Number of rounds with short turns, which last until the leader is gone for a more distant voter
/// too. Later rounds take an election timeout each.
const QUICK_ROUNDS: u32 = 8;
/// When the leader's port is tried after a connection has closed. A dying process closes its sockets
/// one by one, so its listener may accept for a little longer.
const ATTEMPTS_AT_MS: &[u64] = &[0, 2, 5, 10, 20, 40, 80];

/// Monitors the leader until the node is dropped.
pub(crate) async fn watch_leader(node: Weak<RaftNode>) {
    let mut watcher = Watcher { vote: None, voted_at: Instant::now(), rounds: 0 };
    let mut is_broken = false;
    while let Some(node) = node.upgrade() {
        node.record_own_leadership();
        let pause = watcher.check(&node, is_broken).await;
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

struct Watcher {
    /// This node's vote at the last check.
    vote: Option<Vote>,
    /// When that vote was first seen. Its candidate gets as much time as a silent leader.
    voted_at: Instant,
    /// The rounds of turns since the leader has gone.
    rounds: u32,
}

impl Watcher {
    /// Takes one round of turns if the leader is gone. Returns the delay until the next check.
    async fn check(&mut self, node: &RaftNode, is_broken: bool) -> Duration {
        let vote = node.vote();
        if self.vote != Some(vote) {
            *self = Self { vote: Some(vote), voted_at: Instant::now(), rounds: 0 };
        }
        let heartbeat = Duration::from_millis(node.config.timing.heartbeat_ms);
        if node.is_leader() {
            return heartbeat;
        }
        let silence = node.time_since_leader_contact().min(self.voted_at.elapsed());
        let remaining = node.silence_max(vote).saturating_sub(silence);
        if remaining.is_zero() || node.has_leader_exited(vote) {
            let is_voter = node.take_turns(vote, self.rounds).await;
            self.rounds = self.rounds.saturating_add(1);
            return if is_voter { Duration::ZERO } else { heartbeat };
        }
        self.rounds = 0;
        let overdue = heartbeat * 5 / 4 + node.timeouts().round_trip;
        if silence < overdue && !is_broken {
            return (overdue - silence).min(remaining);
        }
        let started_at = Instant::now();
        match timeout(remaining, node.is_refused_by_leader(is_broken)).await {
            Ok(false) => heartbeat.min(remaining.saturating_sub(started_at.elapsed())),
            Ok(true) => {
                node.record_leader_exit(vote);
                Duration::ZERO
            }
            Err(_) => Duration::ZERO,
        }
    }
}

impl RaftNode {
    pub(crate) fn vote(&self) -> Vote {
        self.raft.metrics().borrow_watched().vote
    }

    /// Returns whether this node follows a leader that is not gone, and so supports no candidate.
    pub(crate) fn follows_live_leader(&self) -> bool {
        let vote = self.vote();
        self.is_another_leader(vote)
            && !self.has_leader_exited(vote)
            && self.time_since_leader_contact() < self.silence_max(vote)
    }

    fn is_another_leader(&self, vote: Vote) -> bool {
        vote.committed && vote.leader_id.node_id != self.config.identity.node_id
    }

    async fn is_refused_by_leader(&self, is_broken: bool) -> bool {
        let (Some(channels), Some((leader, address))) = (&self.channels, self.remote_leader())
        else {
            return false;
        };
        let since_contact = self.time_since_leader_contact();
        let attempts_at_ms = if is_broken { ATTEMPTS_AT_MS } else { &[0] };
        let is_refused = is_any_refused(channels, &address, attempts_at_ms).await
            && (is_broken || self.time_since_leader_contact() >= since_contact);
        if is_refused {
            tracing::info!(leader, "connection refused by the leader's address");
        }
        is_refused
    }

    /// Ends the leader's lease and stands for election. Voters take turns, the highest ID first:
    /// it wins if several stand in the same term, as happens when a turn is shorter than a round trip.
    /// Returns `false` at once on a node that does not vote.
    async fn take_turns(&self, vote: Vote, round: u32) -> bool {
        let mut voters = Vec::from_iter(self.raft.voter_ids());
        if self.is_another_leader(vote) {
            let leader = vote.leader_id.node_id;
            voters.retain(|id| *id != leader);
            // openraft's only response to a transfer to another node is to end the local lease. It
            // changes neither the vote nor the log. An error means that Raft has stopped.
            let end_lease = TransferLeaderRequest::new(vote, leader, None);
            let _ = self.raft.handle_transfer_leader(end_lease).await;
        }
        let own_id = self.config.identity.node_id;
        if !voters.contains(&own_id) {
            return false;
        }
        let is_quick = round < QUICK_ROUNDS;
        let turns = if is_quick { 8 } else { u32::try_from(voters.len()).unwrap_or(u32::MAX) };
        let is_after_exit = is_quick && self.has_leader_exited(vote);
        for voter in voters.into_iter().rev() {
            sleep(self.config.timing.election_timeout() / turns).await;
            if self.vote() != vote || self.follows_live_leader() {
                break;
            }
            let decision = self.peers.decision();
            let waits = if is_after_exit { decision.skips_turn } else { decision.abstains };
            if voter == own_id && self.may_campaign() && !waits {
                // Fails only if Raft has stopped, which is reported elsewhere.
                let _ = self.raft.trigger().elect(true).await;
            }
        }
        true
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
