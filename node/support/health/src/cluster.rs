//! One coin's view of the cluster: the members with their reports, and the findings about them.

use raftpool_alarms::AlarmKind;
use raftpool_dto::enums::{
    DrainPhase, DrainPhaseName, EncryptionName, ProtocolName, RoleName, SchemeName,
};
use raftpool_dto::number::Decimal;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::outcomes::PoolOutage;
use crate::{Closing, Fault, HealthFinding, NodeHealth, Severity};

/// Health of the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Health {
    /// Every member is working.
    Healthy,
    /// The pool works, but has at least one problem.
    Degraded,
    /// The responding node finds no quorum, so it acknowledges no share.
    NoQuorum,
}

/// Response of `GET /admin/v1/cluster`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct ClusterStatus {
    /// Cluster ID, in hexadecimal.
    pub cluster_id: String,
    /// ID of the responding node.
    pub node_id: u64,
    /// Whether the responding node is a cluster member; false while it is waiting to be added.
    pub is_member: bool,
    /// What the responding node is waiting for before it can serve miners.
    pub waiting_for: Option<String>,
    /// Health of the cluster.
    pub health: Health,
    /// ID of the leader, if known.
    pub leader_id: Option<u64>,
    /// Current Raft term.
    pub term: u64,
    /// Lowest ID available for a new node.
    pub next_node_id: u64,
    /// Round-trip time above which a link between two nodes counts as missing.
    pub round_trip_max_ms: u64,
    /// The voters before and after an unfinished membership change, as the responding node knows
    /// them; otherwise empty. A quorum then needs a majority of each set.
    #[serde(default)]
    pub joint_voters: Vec<Vec<u64>>,
    /// Highest command version that may be used; null if the responding node has no ledger yet.
    pub finalized_version: Option<u32>,
    /// The coin's closure; null while the pool mines it. A node then counts as serving the coin if it
    /// can commit.
    #[serde(default)]
    pub closure: Option<Closing>,
    /// The findings that affect `health`, as lines. Scripts read them from `cluster status`.
    #[serde(default)]
    pub problems: Vec<String>,
    /// All findings that need an operator's attention, most severe first. `health` is derived from
    /// all but the notes, outcomes and repeated faults.
    pub findings: Vec<HealthFinding>,
    /// The outages of the last day that have ended, newest first; at most 10.
    #[serde(default)]
    pub outages: Vec<PoolOutage>,
    /// Cluster members, ordered by ID.
    pub nodes: Vec<ClusterNode>,
}

/// A cluster member, as reported by the leader and by the member itself.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct ClusterNode {
    /// Node ID.
    pub id: u64,
    /// Peer address at which other nodes connect to this node.
    pub address: String,
    /// Whether the node responded.
    pub reachable: bool,
    /// Whether the node is serving miners.
    pub serving: bool,
    /// Version of the running binary.
    pub version: Option<String>,
    /// Commit that the running binary was built from; null if unknown.
    pub revision: Option<String>,
    /// Highest command version that the node supports; null if it does not respond.
    pub command_version: Option<u32>,
    /// Role of the node in the cluster.
    pub role: RoleName,
    /// Whether the node is a voter.
    pub is_voter: bool,
    /// Whether the node is a learner that is trusted only with its own shares and blocks.
    pub is_mining_only: bool,
    /// Raft term of the node.
    pub term: Option<u64>,
    /// Last log index that the node has applied.
    pub applied_index: Option<u64>,
    /// Number of entries in the leader's log that the node has not stored yet.
    pub lag: Option<u64>,
    /// Round-trip time from the responding node; null for the responding node itself and for nodes
    /// that have not responded to it recently.
    pub round_trip_ms: Option<u64>,
    /// IDs of the running nodes that this node cannot reach, or only too slowly.
    pub unreachable_ids: Vec<u64>,
    /// Prefix of the node's ledger digest at the latest index common to all nodes.
    pub digest: Option<String>,
    /// Log index of `digest`.
    pub digest_index: Option<u64>,
    /// Size of the node's log and ledger, in bytes.
    pub database_bytes: Option<u64>,
    /// Highest block height reported by the node's daemons.
    pub daemon_height: Option<u64>,
    /// Number of open miner connections.
    pub connections: Option<u64>,
    /// Accepted shares per second over the last minute, with three decimal places.
    pub shares_per_second: Option<String>,
    /// Accepted work per second over the last minute, in hashes.
    pub hashrate: Option<Decimal>,
    /// Description of the node's current payout step.
    pub payout_status: Option<String>,
    /// Listen address of the node's API.
    pub api: Option<String>,
    /// Start time of the node's process.
    pub started_at_ms: Option<u64>,
    /// Current drain phase; null if the node is not draining.
    pub drain_phase: Option<DrainPhaseName>,
    /// Public information about the node; null if it does not respond.
    pub public: Option<PublicInfo>,
    /// Types of channel through which the node can send notifications; null if it has no accounts
    /// or does not respond.
    pub notification_channels: Option<Vec<String>>,
    /// Descriptions of the node's errors.
    pub errors: Vec<String>,
    /// State of the node's daemons, alarms, backups and certificates; null if it does not respond.
    pub vitals: Option<NodeHealth>,
}

impl ClusterStatus {
    /// Returns the members whose reports may affect other nodes: all but the mining-only ones.
    pub fn trusted_nodes(&self) -> impl Iterator<Item = &ClusterNode> {
        self.nodes.iter().filter(|node| !node.is_mining_only)
    }

    /// Returns the keys that await a restart of the responding node, if it can tell.
    pub fn own_changed_keys(&self) -> Option<&[String]> {
        self.node(self.node_id)?.vitals.as_ref()?.gauges.changed_keys.as_deref()
    }

    /// Returns whether there are backups, and no node has tried to copy one off its host. A missing
    /// backup and a failing copy are findings instead.
    pub fn lacks_backup_copy(&self) -> bool {
        let gauges = || self.trusted_nodes().map(|node| Some(&node.vitals.as_ref()?.gauges));
        // A node without a report may be the one that copies.
        gauges().all(|it| {
            it.is_some_and(|it| it.backup_copied_at_ms.is_none() && it.backup_copy_failures == 0)
        }) && gauges().flatten().any(|it| it.backup_at_ms.is_some())
    }

    /// Returns the findings that affect the cluster's health, each as one line.
    pub fn problem_lines(&self) -> Vec<String> {
        self.findings
            .iter()
            .filter(|finding| finding.severity < Severity::Info && !finding.is_retrospective())
            .map(HealthFinding::line)
            .collect()
    }
}

impl ClusterNode {
    /// Returns whether a miner can log in. A draining node is still `serving` after it has closed.
    pub fn admits_miners(&self) -> bool {
        self.reachable && self.serving && self.drain_phase.as_ref().is_none_or(is_open_phase)
    }

    /// Returns whether the node's report has arrived. If not, it may or may not be serving.
    pub fn has_reported(&self) -> bool {
        self.reachable && self.connections.is_some()
    }

    /// Returns the first fault of this kind that the node reports.
    pub fn fault(&self, kind: AlarmKind) -> Option<&Fault> {
        self.vitals.as_ref()?.faults.iter().find(|fault| fault.kind == kind.as_str())
    }

    /// Returns the version and commit as one string, such as `0.3.0+1a2b3c4d5`.
    pub fn build(&self) -> Option<String> {
        let version = self.version.as_ref()?;
        Some(match &self.revision {
            Some(revision) => format!("{version}+{revision}"),
            None => version.clone(),
        })
    }
}

/// Returns whether a node still admits miners in this phase of a drain.
pub fn is_open_phase(phase: &DrainPhaseName) -> bool {
    *phase == DrainPhase::Asking || *phase == DrainPhase::Waiting
}

/// Information about a node that its operator publishes.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize, ToSchema)]
#[schema(as = PublicFacts)]
pub struct PublicInfo {
    /// Name of the node; null if not configured.
    pub name: Option<String>,
    /// Region of the node; null if not configured.
    pub region: Option<String>,
    /// Base URL of the node's API for browsers; null if not configured.
    pub api_url: Option<String>,
    /// The node's mining endpoints.
    pub endpoints: Vec<Endpoint>,
}

/// An endpoint that miners connect to.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Endpoint {
    /// Mining protocol. A "stratum" port also accepts Xatum.
    pub protocol: ProtocolName,
    /// Host name or IP address to connect to; null if the node does not know its public host, in
    /// which case try the host of its API.
    pub host: Option<String>,
    /// Port number.
    pub port: u16,
    /// "plain", "tls", or "both" if the port accepts either.
    pub encryption: EncryptionName,
    /// Initial difficulty for a new worker.
    pub starting_difficulty: Decimal,
    /// Reward scheme for a miner that neither specifies one nor has a saved preference; null means
    /// the pool's default.
    pub default_scheme: Option<SchemeName>,
}
