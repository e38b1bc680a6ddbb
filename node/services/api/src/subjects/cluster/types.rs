//! Cluster status for operators and the public, and membership changes.

use raftpool_health::outcomes::PoolOutage;
use raftpool_health::{Offer, Service, public_health};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::foundation::dto::Decimal;
use crate::foundation::dto::enums::{DrainPhaseName, PaymentMethodName, RoleName};
use crate::foundation::node::types::MemberChange;

pub use raftpool_health::{ClusterNode, ClusterStatus, Endpoint, Health, PublicInfo};

/// Response of `GET /api/v1/nodes`: public information about the nodes.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Nodes {
    /// Health of the cluster as it affects miner connections and shares.
    pub health: Health,
    /// Whether no node accepts this coin's shares, for any reason other than its closure.
    pub is_mining_stopped: bool,
    /// Whether the responding node lacks contact with the pool, which may be working. Use another
    /// node.
    pub is_cut_off: bool,
    /// Whether payouts by any method are paused, waiting for an operator, or stuck. Balances are not
    /// affected.
    pub are_payouts_delayed: bool,
    /// The methods whose payouts are delayed; without a quorum, all of them.
    pub delayed_methods: Vec<PaymentMethodName>,
    /// ID of the leader, if known.
    pub leader_id: Option<u64>,
    /// The outages of the last day that have ended, newest first; at most 10.
    #[serde(default)]
    pub outages: Vec<PoolOutage>,
    /// The nodes, ordered by ID.
    pub items: Vec<PublicNode>,
}

/// Public information about one node.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct PublicNode {
    /// Node ID.
    pub id: u64,
    /// Role of the node in the cluster.
    pub role: RoleName,
    /// Whether the node is a voter.
    pub is_voter: bool,
    /// Whether the node is serving miners.
    pub serving: bool,
    /// Whether new miners are sent to the node: it is ready, is not mining-only, and is not full
    /// unless all are.
    pub is_offered: bool,
    /// Current drain phase, during a temporary drain or a shutdown; null if the node is not
    /// draining.
    pub drain_phase: Option<DrainPhaseName>,
    /// Whether the node responded.
    pub reachable: bool,
    /// Name of the node; null if not configured.
    pub name: Option<String>,
    /// Region of the node; null if not configured.
    pub region: Option<String>,
    /// Base URL of the node's API for browsers; null if not configured.
    pub api_url: Option<String>,
    /// Start time of the node's process.
    pub started_at_ms: Option<u64>,
    /// Version of the running binary.
    pub version: Option<String>,
    /// Last log index that the node has applied.
    pub applied_index: Option<u64>,
    /// Number of entries in the leader's log that the node has not stored yet.
    pub lag: Option<u64>,
    /// Highest block height reported by the node's daemons.
    pub daemon_height: Option<u64>,
    /// Number of open miner connections.
    pub connections: Option<u64>,
    /// Accepted shares per second over the last minute, with three decimal places.
    pub shares_per_second: Option<String>,
    /// Accepted work per second over the last minute, in hashes.
    pub hashrate: Option<Decimal>,
}

impl From<ClusterStatus> for Nodes {
    fn from(status: ClusterStatus) -> Self {
        let Service { is_mining_stopped, is_cut_off, are_payouts_delayed, delayed_methods } =
            Service::of(&status);
        let (offer, is_open) = (Offer::of(&status), status.closure.is_none());
        let describe = |node| PublicNode::new(node, &offer, is_open);
        Self {
            health: public_health(&status, is_mining_stopped || is_cut_off),
            is_mining_stopped: is_mining_stopped && is_open,
            is_cut_off,
            are_payouts_delayed,
            delayed_methods: delayed_methods.names(),
            leader_id: status.leader_id,
            outages: status.outages,
            items: status.nodes.into_iter().map(describe).collect(),
        }
    }
}

impl PublicNode {
    fn new(node: ClusterNode, offer: &Offer, is_open: bool) -> Self {
        let serving = is_open && node.admits_miners();
        let public = node.public.unwrap_or_default();
        Self {
            reachable: node.reachable,
            name: public.name,
            region: public.region,
            api_url: public.api_url,
            started_at_ms: node.started_at_ms,
            id: node.id,
            role: node.role,
            is_voter: node.is_voter,
            serving,
            is_offered: is_open && offer.includes(node.id),
            drain_phase: node.drain_phase,
            version: node.version,
            applied_index: node.applied_index,
            lag: node.lag,
            daemon_height: node.daemon_height,
            connections: node.connections,
            shares_per_second: node.shares_per_second,
            hashrate: node.hashrate,
        }
    }
}

/// Response of `GET /admin/v1/node-invitations`.
#[derive(Debug, Serialize, Deserialize)]
pub struct NodeInvitations {
    /// The invitations with which a node can still join, oldest first.
    pub items: Vec<NodeInvitation>,
}

#[derive(Debug, Serialize, Deserialize)]
pub struct NodeInvitation {
    /// Identifies the invitation without revealing it, as in the audit log.
    pub id: String,
    pub created_at_ms: u64,
    pub expires_at_ms: u64,
    /// The voter that the new node replaces.
    pub replaces_node_id: Option<u64>,
    pub is_mining_only: bool,
}

/// Request body for `POST /admin/v1/cluster/...`.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct MemberRequest {
    pub author: String,
    /// Its kind must match the last segment of the path.
    pub change: MemberChange,
}

/// Response to a [`MemberRequest`].
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct MemberChangeResponse {
    /// If false, the change is still in progress and the request must be repeated.
    pub is_done: bool,
    /// Present if the requested state already held.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_unchanged: bool,
    /// Description for the operator.
    pub detail: String,
}
