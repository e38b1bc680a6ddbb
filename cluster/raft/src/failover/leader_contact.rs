//! Tracks contact with the leader and the current members. A node checks both before it accepts
//! requests from peers.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use openraft::Instant as _;
use openraft::type_config::async_runtime::watch::WatchReceiver;
use parking_lot::Mutex;
use raftpool_store::Vote;
use tokio::sync::Notify;
use tokio::time::Instant;

use crate::membership::member_registry::MemberStatus;
use crate::network::ANY_NODE;
use crate::node::RaftNode;
use crate::repair::divergence::MembershipView;

/// Timeout for asking the seeds whether a peer may add this node. It also delays that peer's
/// request.
const SEEDS_TIMEOUT: Duration = Duration::from_secs(2);

/// The leader that last contacted this node, and the time of that contact.
#[derive(Debug)]
pub(crate) struct LeaderContact {
    last: Mutex<(Option<u64>, Instant)>,
    /// The vote whose leader last refused a connection, and the time of that refusal.
    refusal: Mutex<Option<(Vote, Instant)>>,
    /// Notified when a connection from the leader closes.
    pub(crate) broken: Arc<Notify>,
}

impl LeaderContact {
    /// Creates a tracker that treats the current time as the last contact.
    pub(crate) fn new() -> Self {
        let last = Mutex::new((None, Instant::now()));
        Self { last, refusal: Mutex::default(), broken: Arc::default() }
    }
}

impl RaftNode {
    /// Updates the known members from the Raft metrics.
    pub(crate) fn refresh_members(&self) {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let committed = &metrics.committed_membership_config;
        self.registry.update(&metrics.membership_config, committed);
    }

    /// Records contact from a leader that Raft has accepted.
    pub(crate) fn record_leader_contact(&self, leader: u64) {
        *self.leader_contact.last.lock() = (Some(leader), Instant::now());
    }

    pub(crate) fn record_leader_exit(&self, vote: Vote) {
        *self.leader_contact.refusal.lock() = Some((vote, Instant::now()));
    }

    /// Returns whether the leader of `vote` has recently refused a connection. Later contact does not
    /// disprove that, because its last requests may still have been on their way.
    pub(crate) fn has_leader_exited(&self, vote: Vote) -> bool {
        let refusal = *self.leader_contact.refusal.lock();
        refusal
            .is_some_and(|(refused, at)| refused == vote && at.elapsed() < self.silence_max(vote))
    }

    /// Records a leader's contact with its majority, which openraft forgets when the leader steps down.
    pub(crate) fn record_own_leadership(&self) {
        if self.is_leader() {
            let time = Instant::now() - self.time_since_leader_contact();
            *self.leader_contact.last.lock() = (Some(self.config.identity.node_id), time);
        }
    }

    /// Returns the time since the last contact with a leader. On the leader, an acknowledgement by
    /// a majority counts as contact, and a sole voter is its own majority.
    pub(crate) fn time_since_leader_contact(&self) -> Duration {
        let acked = {
            let metrics = self.raft.metrics();
            let metrics = metrics.borrow_watched();
            if metrics.state.is_leader() && metrics.membership_config.voter_ids().eq([metrics.id]) {
                return Duration::ZERO;
            }
            metrics.last_quorum_acked.map(|acked| acked.elapsed())
        };
        let since_contact = self.leader_contact.last.lock().1.elapsed();
        acked.map_or(since_contact, |acked| acked.min(since_contact))
    }

    /// Returns the leader if it is a member and there was recent contact. It may be this node.
    pub(crate) fn known_leader(&self) -> Option<u64> {
        let own_id = self.config.identity.node_id;
        let leader = if self.is_leader() { own_id } else { self.leader_contact.last.lock().0? };
        let is_recent = self.time_since_leader_contact() <= self.timeouts().leader_loss;
        let is_member = self.registry.status(leader) == MemberStatus::Member;
        (is_recent && is_member).then_some(leader)
    }

    /// Checks with the seeds that `by` is a member, so that a non-member cannot add a node that has
    /// no membership yet. Succeeds if no seed responds, because there is no way to check.
    pub(crate) async fn check_admission(&self, by: u64) -> Result<(), String> {
        let request = self.config.seeds().iter().map(|seed| async move {
            let request = self.query_status((ANY_NODE, seed));
            let response = tokio::time::timeout(SEEDS_TIMEOUT, request).await.ok()?;
            response.ok().filter(|status| !status.members.is_empty())
        });
        let responses = join_all(request).await;
        let newest = responses.into_iter().flatten();
        let Some(newest) = newest.max_by_key(|status| status.members_index) else {
            return Ok(());
        };
        let own_id = self.config.identity.node_id;
        let is_member = newest.members.iter().any(|it| it.node_id == by && !it.is_mining_only);
        let is_removed = MembershipView::from_status(&newest).removal_of(by).is_some();
        if is_removed || !is_member {
            return Err(format!(
                "node {by} is trying to add node {own_id}, but node {} reports that it is not a \
                 member",
                newest.node_id
            ));
        }
        let members = newest.members.iter().map(|it| (it.node_id, it.is_mining_only));
        self.registry.adopt_reported_members(members, newest.ids_up_to);
        Ok(())
    }
}
