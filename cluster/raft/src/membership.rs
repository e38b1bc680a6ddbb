//! The public API for listing and changing cluster members.

pub(crate) mod change;
pub(crate) mod discovery;
pub(crate) mod duplicate_node;
pub(crate) mod joining;
pub(crate) mod member_registry;
pub(crate) mod mining_only;
pub(crate) mod version;

use openraft::Instant;
use openraft::type_config::async_runtime::watch::WatchReceiver;

use crate::network::{PeerClient, member_of, peer};
use crate::node::RaftNode;
use crate::requests::leader::ChangeError;

/// A membership change as it is forwarded to the leader. `peer.proto` documents the variants.
pub(crate) type Change = peer::change_members_request::Change;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Member {
    pub node_id: u64,
    /// Host and port of the member's peer listener.
    pub address: String,
    /// `false` for a learner.
    pub is_voter: bool,
    /// A learner that can never vote, and is trusted only with its own shares and blocks.
    pub is_mining_only: bool,
    pub is_leader: bool,
    /// Highest index known to be on the member's disk. Only the leader knows this.
    pub matched_index: Option<u64>,
    /// Number of the leader's entries not known to be on the member's disk. Only the leader knows
    /// this.
    pub lag: Option<u64>,
    /// Milliseconds since the member last responded. Only the leader knows this.
    pub since_contact_ms: Option<u64>,
    /// Whether the member lacks entries and is not storing them. Only the leader knows this.
    pub is_stalled: bool,
}

/// A learner with more lag is not promoted, because the cluster would have to wait for it.
const PROMOTE_LAG_MAX: u64 = 1_000;
/// Maximum lag of a transfer target, in entries. This many replicate almost immediately.
const SUCCESSOR_LAG_MAX: u64 = 100;
/// A member that has not responded for this long is considered unresponsive.
const UNRESPONSIVE_AFTER_MS: u64 = 1_000;

impl Member {
    /// Returns whether the member has recently responded to the leader.
    pub fn is_responsive(&self) -> bool {
        self.since_contact_ms
            .is_some_and(|since_contact_ms| since_contact_ms <= UNRESPONSIVE_AFTER_MS)
    }

    /// Returns whether this member prevents a new node from using `address`. An unresponsive member
    /// yields its address to the node that replaces it.
    pub fn holds_address(&self, address: &str, replaced_node_id: u64) -> bool {
        self.address == address && (self.node_id != replaced_node_id || self.is_responsive())
    }

    /// Returns whether the member's lag is small enough for promotion.
    pub fn has_caught_up(&self) -> bool {
        self.lag.is_some_and(|lag| lag <= PROMOTE_LAG_MAX)
    }

    /// Returns whether the member's lag is small enough for a leadership transfer.
    pub(crate) fn can_take_over(&self) -> bool {
        self.lag.is_some_and(|lag| lag <= SUCCESSOR_LAG_MAX)
    }
}

/// Membership changes. Any node accepts them and forwards them to the leader.
///
/// Each is idempotent, and fails with [`ChangeError::Rejected`] if it would cost the cluster its
/// majority.
#[allow(clippy::missing_errors_doc)]
impl RaftNode {
    /// Adds a learner, which receives the log but does not vote.
    ///
    /// The node must be running with an empty data directory. IDs are never reused, so `node_id`
    /// must exceed every ID that the cluster has used.
    pub async fn add_learner(&self, node_id: u64, address: &str) -> Result<(), ChangeError> {
        let address = address.to_owned();
        let add = peer::AddLearner { node_id, address, ..peer::AddLearner::default() };
        self.change(Change::AddLearner(add)).await
    }

    /// Adds a learner that has redeemed an invitation and is not running yet, so that no node that
    /// starts sooner can make its ID unusable. [`add_learner`](Self::add_learner) admits it once it
    /// runs. It may take the address of the unresponsive voter `replaces_node_id`, which is 0 for
    /// none.
    pub async fn add_invited(
        &self,
        node_id: u64,
        address: &str,
        replaces_node_id: u64,
        is_mining_only: bool,
    ) -> Result<(), ChangeError> {
        let address = address.to_owned();
        let add = peer::AddLearner {
            node_id,
            address,
            is_invited: true,
            replaces_node_id,
            is_mining_only,
        };
        self.change(Change::AddLearner(add)).await
    }

    /// Promotes caught-up learners to voters in a single change.
    ///
    /// A result of exactly two voters is rejected unless forced, because losing either would stop
    /// the cluster.
    pub async fn promote(&self, node_ids: &[u64], is_forced: bool) -> Result<(), ChangeError> {
        let promote = peer::Promote { node_ids: node_ids.to_vec(), is_forced };
        self.change(Change::Promote(promote)).await
    }

    /// Removes a node permanently. A leader transfers leadership first. Leaving exactly two voters
    /// is rejected unless forced.
    pub async fn remove(&self, node_id: u64, is_forced: bool) -> Result<(), ChangeError> {
        let remove = peer::Remove { node_id, is_forced };
        self.change(Change::Remove(remove)).await
    }

    /// Promotes the caught-up learner `new` and permanently removes the voter `old` in a single
    /// change, so the number of voters stays the same. This is how a node that lost its disk is
    /// replaced.
    pub async fn swap(&self, old: u64, new: u64) -> Result<(), ChangeError> {
        let swap = peer::Swap { old_node_id: old, new_node_id: new };
        self.change(Change::Swap(swap)).await
    }

    /// Transfers leadership to a voter.
    pub async fn transfer(&self, node_id: u64) -> Result<(), ChangeError> {
        let transfer = peer::Transfer { node_id };
        self.change(Change::Transfer(transfer)).await
    }

    /// Revokes all of a member's certificates that are older than its current one, and those that
    /// were renewed from them. Every node then rejects them, on both incoming and outgoing calls.
    ///
    /// Certificates of removed nodes are rejected without revocation.
    pub async fn revoke(&self, node_id: u64) -> Result<(), ChangeError> {
        self.change(Change::Revoke(peer::Revoke { node_id })).await
    }

    /// Returns the members as the leader sees them, or this node's view if the leader is
    /// unreachable.
    pub async fn members(&self) -> Vec<Member> {
        let Some((leader, address)) = self.remote_leader() else {
            return self.members_here();
        };
        let timeout = self.config.linearize_timeout;
        let message = peer::StatusRequest {};
        let call = self.forward((leader, &address), timeout, message, PeerClient::status);
        match call.await {
            Ok(status) => status.members.into_iter().map(member_of).collect(),
            Err(_) => self.members_here(),
        }
    }

    pub(crate) fn members_here(&self) -> Vec<Member> {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let membership = metrics.membership_config.membership();
        let last = metrics.last_log_index;
        let own_id = self.config.identity.node_id;
        let member = |(node_id, node): (&u64, &raftpool_store::PoolNode)| {
            let matched = metrics.replication.as_ref().and_then(|all| *all.get(node_id)?);
            let last_contact = metrics.heartbeat.as_ref().and_then(|all| *all.get(node_id)?);
            let is_leading_self = *node_id == own_id && metrics.replication.is_some();
            let matched_index =
                if is_leading_self { last } else { matched.map(|matched| matched.index()) };
            let since_contact_ms = if is_leading_self {
                Some(0)
            } else {
                last_contact.map(|last_contact| {
                    // openraft keeps the time of the request.
                    let round_trip = self.registry.round_trip(*node_id).unwrap_or_default();
                    let elapsed = last_contact.elapsed().saturating_sub(round_trip);
                    u64::try_from(elapsed.as_millis()).unwrap_or(u64::MAX)
                })
            };
            let next = |index: Option<u64>| index.map_or(0, |index| index + 1);
            let is_leading = metrics.replication.is_some();
            let is_lag_known = is_leading && !self.replicas.is_reverted(*node_id, metrics.vote);
            Member {
                node_id: *node_id,
                address: node.peer_address.clone(),
                is_voter: membership.voter_ids().any(|voter| voter == *node_id),
                is_mining_only: node.is_mining_only,
                is_leader: metrics.current_leader == Some(*node_id),
                matched_index,
                lag: is_lag_known.then(|| next(last).saturating_sub(next(matched_index))),
                since_contact_ms,
                is_stalled: is_leading && self.replicas.is_stalled(*node_id, metrics.vote),
            }
        };
        membership.nodes().map(member).collect()
    }
}
