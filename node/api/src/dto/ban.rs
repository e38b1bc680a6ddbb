//! Bans, as operators see and lift them.

use std::net::IpAddr;

use raftpool_ledger::view;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::admin::Source;
use super::names::{BanKind, BanKindName};

/// The answer of `GET /admin/v1/bans`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Bans {
    /// The node that answers and who leads.
    #[serde(flatten)]
    pub source: Source,
    /// Bans of all nodes that are in force.
    pub in_force: u64,
    /// Those bans, one miner's after the other; 500 at most, see `next_after_miner`.
    pub bans: Vec<Ban>,
    /// With `next_after_worker`: what to ask for as `after_miner` and `after_worker` to see more;
    /// null when there is no more.
    pub next_after_miner: Option<String>,
    /// See `next_after_miner`.
    pub next_after_worker: Option<String>,
    /// What the node that answers refuses, and no other one.
    pub of_this_node: Vec<NodeBan>,
}

/// A worker all nodes refuse.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Ban {
    /// The miner's address.
    pub miner: String,
    /// The worker's name.
    pub worker: String,
    /// Why.
    pub reason: String,
    /// Since when.
    pub since_ms: u64,
    /// Until when.
    pub until_ms: u64,
    /// Who asked for it: a node, mostly.
    pub author: String,
}

/// Somebody one node refuses: a worker whose ban could not be stored, or an IP address.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NodeBan {
    /// What is refused.
    pub kind: BanKindName,
    /// The miner's address; null for an IP address.
    pub miner: Option<String>,
    /// The worker's name; null for an IP address.
    pub worker: Option<String>,
    /// The IP address, or the first one of a /64; null for a worker.
    #[schema(value_type = Option<String>)]
    pub ip: Option<IpAddr>,
    /// Why.
    pub reason: String,
    /// Until when.
    pub until_ms: u64,
}

/// The body of `POST /admin/v1/bans`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct BanRequest {
    /// Who asks; the panel takes it from the session.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Why; the miner is told.
    pub reason: String,
    /// The miner's address.
    pub address: String,
    /// The worker's name.
    pub worker: String,
    /// For how long from now; a year at most.
    pub duration_ms: u64,
}

/// The body of `POST /admin/v1/bans/lift`: either `miner` and `worker`, or `ip`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LiftRequest {
    /// Who asks; the panel takes it from the session.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Why.
    pub reason: String,
    /// The miner's address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub miner: Option<String>,
    /// The worker's name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub worker: Option<String>,
    /// An IP address that the node that is asked refuses.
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

impl NodeBan {
    /// A worker whose ban could not be stored.
    pub fn of_worker(miner: String, worker: String, reason: String, until_ms: u64) -> Self {
        Self {
            kind: BanKind::Worker.into(),
            miner: Some(miner),
            worker: Some(worker),
            ip: None,
            reason,
            until_ms,
        }
    }

    /// An IP address, or a /64 by its first one.
    pub fn of_ip(ip: IpAddr, reason: String, until_ms: u64) -> Self {
        Self {
            kind: BanKind::Ip.into(),
            miner: None,
            worker: None,
            ip: Some(ip),
            reason,
            until_ms,
        }
    }
}
