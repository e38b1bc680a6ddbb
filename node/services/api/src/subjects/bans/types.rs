//! Types for listing, imposing and lifting bans.

use std::net::IpAddr;

use raftpool_ledger::bans::BanTarget;
use raftpool_ledger::view;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::foundation::admin::{Changed, Source};
use crate::foundation::node::types::{NodeBan, NodeRejection};

/// Response of `GET /admin/v1/bans`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Bans {
    /// The responding node and the current leader.
    #[serde(flatten)]
    pub source: Source,
    /// Number of active cluster-wide bans.
    pub in_force: u64,
    /// All active bans of addresses and networks; the same on every page.
    #[schema(required = true)]
    pub broad: Vec<BroadBan>,
    /// Active cluster-wide worker bans, grouped by miner. At most 500 are returned; see
    /// `next_after_miner`.
    pub bans: Vec<Ban>,
    /// Cursor for the next page: pass it as `after_miner`, and `next_after_worker` as
    /// `after_worker`. Null on the last page.
    pub next_after_miner: Option<String>,
    /// See `next_after_miner`.
    pub next_after_worker: Option<String>,
    /// Local bans, which apply only on the responding node.
    pub of_this_node: Vec<NodeBan>,
}

/// A cluster-wide ban of a worker.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Ban {
    /// The miner's address.
    pub miner: String,
    /// The worker's name.
    pub worker: String,
    /// Reason for the ban.
    pub reason: String,
    /// Start time of the ban.
    pub since_ms: u64,
    /// Expiry time of the ban.
    pub until_ms: u64,
    /// Author of the ban, usually a node.
    pub author: String,
}

/// A cluster-wide ban of every worker of an address, or of every miner in a network.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct BroadBan {
    /// The miner's address; null for a network.
    pub miner: Option<String>,
    /// The network in CIDR notation; null for an address.
    pub network: Option<String>,
    /// Reason for the ban.
    pub reason: String,
    /// Start time of the ban.
    pub since_ms: u64,
    /// Expiry time of the ban.
    pub until_ms: u64,
    /// Author of the ban.
    pub author: String,
}

/// Response of `GET /admin/v1/rejections`: what keeps some miners from mining, on all nodes.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Blockers {
    /// ID of the responding node, which can lift only its own local bans.
    pub node_id: u64,
    /// The bans that apply, including those of the networks from which the miners connect.
    pub bans: Vec<ActiveBan>,
    /// The rejections of the last day that the ledger does not record, newest first; at most 50.
    pub rejections: Vec<NodeRejection>,
    /// Nodes that are missing, because they are unreachable.
    pub unavailable_node_ids: Vec<u64>,
}

/// A ban of any kind. Its target's fields are those of the request that lifts it.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct ActiveBan {
    /// The miner's address; null for a network or an IP address.
    pub miner: Option<String>,
    /// The worker's name; null if all workers are banned.
    pub worker: Option<String>,
    /// The network in CIDR notation, if one is banned on all nodes.
    pub network: Option<String>,
    /// The IP address, if a node of 0.11.0 has blocked it.
    pub ip: Option<String>,
    /// The only node on which the ban applies; null if it applies on all.
    pub node_id: Option<u64>,
    /// Reason for the ban.
    pub reason: String,
    /// Expiry time of the ban.
    pub until_ms: u64,
}

/// Request body for `POST /admin/v1/bans`: `address` with or without `worker`, or `network`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct BanRequest {
    /// Author of the change. The panel uses the logged-in account.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Reason for the ban. It is shown to the miner.
    pub reason: String,
    /// The miner's address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address: Option<String>,
    /// The worker's name; omit it or pass `*` to ban every worker of the address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub worker: Option<String>,
    /// An IP address, or a network from /16 to /32 (IPv4) or from /32 to /64 (IPv6). An IPv6 address
    /// stands for its /64.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub network: Option<String>,
    /// Duration of the ban from now; at most one year.
    pub duration_ms: u64,
}

/// Response of `POST /admin/v1/bans`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct BanImposed {
    /// The change.
    #[serde(flatten)]
    pub changed: Changed,
    /// What is banned, in canonical form: `ADDRESS.WORKER`, an address or a network.
    pub target: String,
    /// Why the ban may not have the intended effect; null if nothing suggests that.
    pub warning: Option<String>,
}

/// Request body for `POST /admin/v1/bans/lift`: `miner` with or without `worker`, or `network`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LiftRequest {
    /// Author of the change. The panel uses the logged-in account.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Reason for lifting the ban.
    pub reason: String,
    /// The miner's address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub miner: Option<String>,
    /// The worker's name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub worker: Option<String>,
    /// A network that is banned on all nodes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub network: Option<String>,
    /// An IP address that a node of 0.11.0 has blocked. Later versions block none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub ip: Option<IpAddr>,
}

impl From<view::Ban> for Ban {
    fn from(ban: view::Ban) -> Self {
        Self {
            miner: ban.miner,
            worker: ban.worker,
            reason: ban.reason,
            since_ms: ban.since_ms,
            until_ms: ban.until_ms,
            author: ban.author,
        }
    }
}

impl From<view::BroadBan> for BroadBan {
    fn from(ban: view::BroadBan) -> Self {
        let (miner, network) = match ban.target {
            BanTarget::Address(address) => (Some(address), None),
            BanTarget::Network(network) => (None, Some(network.to_string())),
        };
        Self {
            miner,
            network,
            reason: ban.reason,
            since_ms: ban.since_ms,
            until_ms: ban.until_ms,
            author: ban.author,
        }
    }
}
