//! Tracks contact with the leader and the current members. A node checks both before it accepts
//! requests from peers.

use std::time::Duration;

use futures_util::future::join_all;
use openraft::Instant as _;
use openraft::type_config::async_runtime::watch::WatchReceiver;
use parking_lot::Mutex;
use tokio::time::Instant;

use crate::divergence::MembersKnown;
use crate::network::ANYBODY;
use crate::node::RaftNode;
use crate::roster::Standing;

/// Timeout for asking the seeds whether a peer may add this node. It also delays that peer's
/// request.
const SEEDS_TIMEOUT: Duration = Duration::from_millis(1_500);

/// The leader that last contacted this node, and the time of that contact.
#[derive(Debug)]
pub(crate) struct Hearing {
    last: Mutex<(Option<u64>, Instant)>,
}

impl Hearing {
    /// Creates a tracker that treats the current time as the last contact.
    pub(crate) fn new() -> Self {
        Self { last: Mutex::new((None, Instant::now())) }
    }
}

impl RaftNode {
    /// Updates the known members from the Raft metrics.
    pub(crate) fn learn_members(&self) {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let committed = &metrics.committed_membership_config;
        self.roster.learn(&metrics.membership_config, committed);
    }

    /// Records contact from a leader that Raft has accepted.
    pub(crate) fn hear_leader(&self, leader: u64) {
        *self.hearing.last.lock() = (Some(leader), Instant::now());
    }

    /// Returns the time since the last contact with a leader. On the leader, an acknowledgement by
    /// a majority counts as contact.
    pub(crate) fn silence(&self) -> Duration {
        let acked = {
            let metrics = self.raft.metrics();
            let metrics = metrics.borrow_watched();
            metrics.last_quorum_acked.map(|acked| acked.elapsed())
        };
        let heard = self.hearing.last.lock().1.elapsed();
        acked.map_or(heard, |acked| acked.min(heard))
    }

    /// Returns the leader if it is a member and there was recent contact. It may be this node.
    pub(crate) fn known_leader(&self) -> Option<u64> {
        let own_id = self.config.identity.node_id;
        let leader = match self.leads() {
            true => own_id,
            false => self.hearing.last.lock().0?,
        };
        // A sole voter needs no acknowledgements.
        let is_alone = leader == own_id && self.raft.voter_ids().eq([own_id]);
        let is_heard = is_alone || self.silence() <= self.config.timing.patience();
        let is_member = self.roster.standing(leader) == Standing::Member;
        (is_heard && is_member).then_some(leader)
    }

    /// Checks with the seeds that `by` is a member, so that a non-member cannot add a node that has
    /// no membership yet. Succeeds if no seed responds, because there is no way to check.
    pub(crate) async fn check_admission(&self, by: u64) -> Result<(), String> {
        let asked = self.config.seeds().iter().map(|seed| async move {
            let asked = self.ask_node((ANYBODY, seed));
            let answer = tokio::time::timeout(SEEDS_TIMEOUT, asked).await.ok()?;
            answer.ok().filter(|status| !status.members.is_empty())
        });
        let answers = join_all(asked).await;
        let newest = answers.into_iter().flatten();
        let Some(newest) = newest.max_by_key(|status| status.members_index) else {
            return Ok(());
        };
        let own_id = self.config.identity.node_id;
        let ids: Vec<_> = newest.members.iter().map(|member| member.node_id).collect();
        let is_gone = MembersKnown::told(&newest).removal_of(by).is_some();
        if is_gone || !ids.contains(&by) {
            return Err(format!(
                "node {by} is trying to add node {own_id}, but node {} reports that it is not a \
                 member",
                newest.node_id
            ));
        }
        self.roster.hear(ids.into_iter(), newest.ids_up_to);
        Ok(())
    }
}
