//! Where a miner should connect now (guarantee P6). The name server, the site, `/api/v1/nodes` and
//! `raftpool status` all read this one result.

use raftpool_alarms::LAG_ENTRIES_MAX;
use raftpool_dto::enums::{DrainPhase, Encryption};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::{ClusterNode, ClusterStatus, Endpoint, Service};

/// What a node reports about its mining listeners for one coin.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MinerAccess {
    /// Whether the node meets the conditions of `/readyz?for=stratum`.
    pub is_ready: bool,
    /// Whether the node has room only for known workers.
    pub is_full: bool,
    /// Whether every public mining port accepts IPv4.
    pub accepts_ipv4: bool,
    /// Whether every public mining port accepts IPv6.
    pub accepts_ipv6: bool,
    /// Whether the node's TLS certificate covers its own host name.
    pub is_certified: bool,
    /// The pool's address as this node serves it; null if it knows of none.
    pub pool: Option<PoolAddress>,
}

/// The address that leads to all nodes: a DNS name or a load balancer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PoolAddress {
    /// Whether the nodes' TLS certificates cover its host name.
    pub is_certified: bool,
    /// The mining endpoints that every node serves at this address.
    pub endpoints: Vec<Endpoint>,
}

/// The nodes to which one coin's miners are sent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Offer {
    /// The nodes that pass their readiness probe.
    pub ready_ids: Vec<u64>,
    /// Those among them that new miners are sent to. A full node is offered only if all are full,
    /// because it still admits known workers. A mining-only node never is.
    pub offered_ids: Vec<u64>,
}

impl Offer {
    /// Derives the offer from the evaluated status of one coin.
    pub fn of(cluster: &ClusterStatus) -> Self {
        let serving_ids = Service::of(cluster).serving_node_ids(cluster);
        let ready_ids: Vec<_> = cluster
            .nodes
            .iter()
            .filter(|node| serving_ids.contains(&node.id) && is_ready(node))
            .map(|node| node.id)
            .collect();
        let (full, open): (Vec<_>, Vec<_>) = cluster
            .trusted_nodes()
            .filter(|node| ready_ids.contains(&node.id))
            .partition(|node| node.miner_access().is_some_and(|access| access.is_full));
        let offered = if open.is_empty() { full } else { open };
        Self { ready_ids, offered_ids: offered.iter().map(|node| node.id).collect() }
    }

    /// Returns whether new miners are sent to this node.
    pub fn includes(&self, node_id: u64) -> bool {
        self.offered_ids.contains(&node_id)
    }

    /// Returns a node's place in a miner's list of servers. Lower ranks come first.
    pub fn rank(&self, node: &ClusterNode) -> u8 {
        match (self.includes(node.id), self.ready_ids.contains(&node.id)) {
            (true, _) if node.is_voter => 0,
            (true, _) => 1,
            (false, true) => 2,
            (false, false) => 3,
        }
    }
}

impl ClusterNode {
    /// Returns `None` if the node has not reported or has no mining listeners.
    pub fn miner_access(&self) -> Option<&MinerAccess> {
        self.vitals.as_ref()?.miner_access.as_ref()
    }
}

impl PoolAddress {
    /// Returns what works at the pool's address whichever node a miner reaches, if anything does.
    pub fn of(cluster: &ClusterStatus) -> Option<Self> {
        cluster
            .trusted_nodes()
            .filter_map(|node| node.miner_access()?.pool.clone())
            .reduce(|one, other| Self {
                is_certified: one.is_certified && other.is_certified,
                endpoints: one
                    .endpoints
                    .iter()
                    .filter_map(|own| other.endpoints.iter().find_map(|it| common_part(own, it)))
                    .collect(),
            })
            .filter(|pool| !pool.endpoints.is_empty())
    }
}

/// A node reports its readiness only while it has listeners, and the leader knows its lag best.
fn is_ready(node: &ClusterNode) -> bool {
    node.miner_access().is_none_or(|access| access.is_ready)
        && node.drain_phase.as_ref().is_none_or(|phase| *phase == DrainPhase::Asking)
        && node.lag.is_none_or(|lag| lag <= LAG_ENTRIES_MAX)
}

/// Returns `one` with the encryption that both accept, if they are the same port.
fn common_part(one: &Endpoint, other: &Endpoint) -> Option<Endpoint> {
    let is_same =
        one.protocol == other.protocol && one.host == other.host && one.port == other.port;
    let (narrow, wide) =
        if one.encryption == Encryption::Both { (other, one) } else { (one, other) };
    let is_compatible = wide.encryption == Encryption::Both || wide.encryption == narrow.encryption;
    (is_same && is_compatible)
        .then(|| Endpoint { encryption: narrow.encryption.clone(), ..one.clone() })
}
