//! Cluster status for operators and the public, and membership changes.

use raftpool_health::{Offer, Service, public_health};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::foundation::dto::Decimal;
use crate::foundation::dto::enums::{DrainPhaseName, PaymentMethodName, RoleName};

pub use raftpool_health::{ClusterNode, ClusterStatus, Endpoint, Health, PublicInfo};

/// Response of `GET /api/v1/nodes`: public information about the nodes.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Nodes {
    /// Health of the cluster as it affects miner connections and shares.
    pub health: Health,
    /// Whether no node accepts this coin's shares, for any reason.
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
        let offer = Offer::of(&status);
        Self {
            health: public_health(&status, is_mining_stopped || is_cut_off),
            is_mining_stopped,
            is_cut_off,
            are_payouts_delayed,
            delayed_methods: delayed_methods.names(),
            leader_id: status.leader_id,
            items: status.nodes.into_iter().map(|node| PublicNode::new(node, &offer)).collect(),
        }
    }
}

impl PublicNode {
    fn new(node: ClusterNode, offer: &Offer) -> Self {
        let serving = node.admits_miners();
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
            is_offered: offer.includes(node.id),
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

/// A membership change or other cluster-wide operation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case", deny_unknown_fields)]
pub enum MemberChange {
    /// Bootstraps a cluster on the receiving node, which must be waiting with an empty data
    /// directory.
    Init,
    /// Adds a node that is waiting with an empty data directory, as a learner.
    Add {
        /// Must match the ID in the node's certificate.
        node_id: u64,
        /// The node's peer address.
        address: String,
    },
    /// Records an invitation with which one node can join.
    Invite {
        /// BLAKE3 hash of the invitation's secret, in hexadecimal.
        hash: String,
        lifetime_ms: u64,
        /// The voter that the new node replaces.
        #[serde(default)]
        replaces_node_id: Option<u64>,
        #[serde(default)]
        is_mining_only: bool,
        /// One line, recorded in the ledger.
        reason: String,
    },
    /// Makes an unused invitation unusable.
    CancelInvitation {
        /// See [`NodeInvitation::id`].
        id: String,
        /// One line, recorded in the ledger.
        reason: String,
    },
    /// Replaces the CA and every member's certificate, and cancels all invitations.
    RotateCa {
        /// The current CA's key, for a node that does not hold it. It is not stored.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        ca_key: Option<PrivateKey>,
    },
    /// Gives the receiving node's consent to one rotation without the CA key.
    AllowRotation {
        /// The voter that may coordinate it.
        node_id: u64,
    },
    /// Reports how far the receiving node has joined, and changes nothing.
    JoinStatus,
    /// Promotes learners to voters.
    Promote {
        node_ids: Vec<u64>,
        /// Proceed even if the result is two voters.
        #[serde(default)]
        is_forced: bool,
    },
    /// Replaces a member with a node that is waiting with an empty data directory.
    Replace {
        old_node_id: u64,
        new_node_id: u64,
        /// The new node's peer address.
        address: String,
    },
    /// Removes a node permanently.
    Remove {
        node_id: u64,
        /// Proceed even if two voters remain.
        #[serde(default)]
        is_forced: bool,
    },
    /// Makes a learner a mining-only node, permanently.
    Restrict {
        node_id: u64,
        /// One line, recorded in the ledger.
        reason: String,
    },
    /// Transfers leadership to another node.
    Transfer { node_id: u64 },
    /// Revokes all of a member's certificates that are older than its current one.
    Revoke { node_id: u64 },
    /// Enables commands up to the highest version that the receiving node supports, provided that
    /// every member supports it.
    Finalize {
        /// Only check whether finalizing is possible.
        #[serde(default)]
        is_check: bool,
        /// One line, recorded in the ledger unless `is_check` is set.
        #[serde(default)]
        reason: String,
    },
    /// Rewinds the ledger time to the receiving node's clock.
    SetTime {
        /// One line, recorded in the ledger.
        reason: String,
        /// Trust that clock even if neither the chain nor the other nodes confirm it.
        #[serde(default)]
        is_forced: bool,
    },
}

impl MemberChange {
    /// Returns the last segment of the endpoint's path under `/admin/v1/cluster/`.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Init => "init",
            Self::Add { .. } => "add",
            Self::Invite { .. } => "invite",
            Self::CancelInvitation { .. } => "cancel-invitation",
            Self::RotateCa { .. } => "rotate-ca",
            Self::AllowRotation { .. } => "allow-rotation",
            Self::JoinStatus => "join-status",
            Self::Promote { .. } => "promote",
            Self::Replace { .. } => "replace",
            Self::Remove { .. } => "remove",
            Self::Restrict { .. } => "restrict",
            Self::Transfer { .. } => "transfer",
            Self::Revoke { .. } => "revoke",
            Self::Finalize { .. } => "finalize",
            Self::SetTime { .. } => "set-time",
        }
    }
}

/// A private key as PEM. Changes are logged, so its `Debug` output omits it.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PrivateKey(pub String);

impl std::fmt::Debug for PrivateKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("PrivateKey")
    }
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
    /// Description for the operator.
    pub detail: String,
}
