//! Interface for cluster status and membership changes, implemented by the node.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use raftpool_coin_traits::TemplateInfo;
use raftpool_health::ClusterStatus;
use raftpool_ledger::bans::IpNetwork;
use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::command::Settings;

use crate::foundation::node::types::{MemberChange, NodeBan, NodeRejection, WorkerSource};

/// The API's source of information about other nodes, and its only way to change the membership.
pub trait ClusterControl: Send + Sync + 'static {
    /// Returns the status of every member. Public endpoints call this, so the result of querying
    /// the other nodes is cached for about a second.
    fn status(&self) -> BoxFuture<'_, ClusterStatus>;

    /// Makes the next status show whether this node's files have changed by now. For operators only,
    /// because it reads them.
    fn compare_files(&self) -> BoxFuture<'_, ()> {
        Box::pin(async {})
    }

    /// Returns the open connections of some miners' workers. For operators only, because it queries
    /// every node and the result contains IP addresses.
    fn connections(&self, query: ConnectionsQuery) -> BoxFuture<'_, Connections>;

    /// Returns what each node alone knows about some miners. For operators only, like
    /// [`Self::connections`].
    fn look_up(&self, subject: LookupSubject) -> BoxFuture<'_, Lookup>;

    /// Returns the longest recent share interval of any node, which determines when a worker counts
    /// as offline.
    fn share_interval_ms(&self) -> u64 {
        0
    }

    /// Returns how `settings` would limit shares, or `None` while this node has no jobs.
    fn share_cap(&self, _settings: &Settings) -> Option<ShareCap> {
        None
    }

    /// Returns this node's newest block template, or `None` while it has none.
    fn template(&self) -> Option<TemplateInfo> {
        None
    }

    /// Returns whether this node is mining-only, and so serves nothing but public data.
    fn is_mining_only(&self) -> bool {
        false
    }

    /// Applies a membership change, or reports that it has already been applied.
    fn change(
        &self,
        change: MemberChange,
        author: String,
    ) -> BoxFuture<'_, Result<MemberChangeStatus, MemberChangeError>>;
}

/// The largest share on the current network.
#[derive(Debug, Clone, Copy)]
pub struct ShareCap {
    pub difficulty: u64,
    /// In hashes per second.
    pub network_hashrate: u128,
}

/// Selects a page of some miners' connected workers, ordered by miner and name.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ConnectionsQuery {
    /// The first miner's canonical address.
    pub address: String,
    /// The addresses of the other miners.
    pub more_addresses: Vec<String>,
    /// Return only workers whose name sorts after this one.
    pub after: Option<String>,
    /// Maximum number of workers from each node. With `usize::MAX`, a node that does not report all
    /// counts as unavailable.
    pub workers_max: usize,
    /// Return only workers whose name in lower case contains this text.
    pub worker_text: String,
}

/// The open connections of some miners' workers on all nodes.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Connections {
    /// Keyed by the miner's position in the query, and the worker's name.
    pub by_worker: BTreeMap<(u64, String), Vec<WorkerSource>>,
    /// Nodes that are unreachable or too old to report their connections.
    pub unavailable_node_ids: Vec<u64>,
}

/// Selects the miners of a [`Lookup`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LookupSubject {
    /// No miner, and all local bans.
    Bans,
    /// A canonical address.
    Miner(String),
    /// Everyone who connects from a network.
    Network(IpNetwork),
    /// The rejected workers whose address or name in lower case contains this text.
    Text(String),
}

/// What the nodes hold in memory about some miners. Each node reports at most 200 rows of each kind.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Lookup {
    /// Each miner, with an IP address from which it is connected or was rejected in the last day.
    pub sources: BTreeSet<(String, IpAddr)>,
    /// Newest first.
    pub rejections: Vec<NodeRejection>,
    /// The local bans of these miners, each with its node's ID.
    pub bans: Vec<(u64, NodeBan)>,
    /// Nodes that are unreachable or too old to report.
    pub unavailable_node_ids: Vec<u64>,
}

/// Progress of a membership change, with a description for the operator.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum MemberChangeStatus {
    Done(String),
    /// The requested state already held.
    Unchanged(String),
    /// The first step is complete and the next one is waiting. Repeat the request to continue.
    InProgress(String),
}

impl MemberChangeStatus {
    /// Describes a change that is complete.
    pub fn finished(is_changed: bool, text: String) -> Self {
        if is_changed { Self::Done(text) } else { Self::Unchanged(text) }
    }
}

/// A membership change that failed or whose outcome is unknown.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum MemberChangeError {
    /// The change was rejected for the given reason.
    Rejected(String),
    /// No leader handled the change. It is safe to retry.
    NoLeader(String),
    /// The change may still take effect. Check the cluster status.
    Unknown(String),
}
