//! Runtime state of the node process, which the node provides to the API.

use std::net::IpAddr;

use raftpool_alarms::{Alarm, AlarmKind};
use raftpool_coin_traits::{Condition, TemplateInfo};
use raftpool_health::Daemon;

use crate::foundation::node::types::{IpRejection, RejectedWorker, Session};

/// Provides information about this node that is not in the ledger.
///
/// Methods are called on the network runtime, so they must respond from memory and never block.
pub trait NodeInfoSource: Send + Sync + 'static {
    /// Reports whether the process's main loop is running. Queries neither the cluster nor a
    /// daemon, because a restart would fix neither.
    fn liveness(&self) -> Condition;

    /// Returns the readiness conditions beyond those that the API checks itself (a readable ledger
    /// and a known leader).
    fn conditions(&self) -> Vec<Condition>;

    /// Returns whether commits have recently been so slow that the node may release its miners.
    fn is_slow_to_commit(&self) -> bool;

    /// Returns the current state of this node and its daemons.
    fn node(&self) -> NodeInfo;

    /// Returns all open sessions of a worker on this node, in order of connection.
    fn sessions(&self, address: &str, worker: &str) -> Vec<Session>;

    /// Returns this node's rejections of a miner's workers that the ledger does not record:
    /// rejected logins, and rejected shares of workers with no accepted share. The worker names are
    /// untrusted.
    fn rejected_workers(&self, address: &str) -> Vec<RejectedWorker>;

    /// Returns this node's rejections of an IP address. They cover every coin, because a rig may use
    /// another coin's port.
    fn ip_rejections(&self, ip: IpAddr) -> Vec<IpRejection>;
}

/// Operator-configured pool details and chain constants. Fixed for the lifetime of the process.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct PoolMetadata {
    pub pool_name: Option<String>,
    /// URL for contacting the operator.
    pub contact_url: Option<String>,
    /// Where a mining-only node sends visitors for accounts and settings.
    pub main_site_url: Option<String>,
    /// Explorer URL template for a block, with a `{hash}` placeholder.
    pub explorer_block_url: Option<String>,
    /// Explorer URL template for a transaction, with a `{hash}` placeholder.
    pub explorer_transaction_url: Option<String>,
    /// Explorer URL template for an address, with an `{address}` placeholder.
    pub explorer_address_url: Option<String>,
    /// Address prefix of the network, without the colon; empty if addresses have no prefix.
    pub address_prefix: &'static str,
    /// Target time between blocks.
    pub block_time_ms: u64,
    /// Miningcore's name for the proof of work, such as "RandomX".
    pub algorithm: &'static str,
    /// Miningcore's name for the coin's family, such as "cryptonote".
    pub family: &'static str,
    /// Pool IDs for the Miningcore-compatible API. If empty, the coin's name is used.
    pub miningcore_pool_ids: Vec<String>,
    /// The lowest and the highest share difficulty; `None` if this node does not configure the coin.
    pub difficulty_range: Option<(u64, u64)>,
}

/// The current state of a node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeInfo {
    pub build: BuildInfo,
    /// Process start time, in milliseconds since the Unix epoch.
    pub started_at_ms: u64,
    /// Number of open miner connections.
    pub miner_connections: u64,
    /// The configured daemons, in order of preference.
    pub daemons: Vec<Daemon>,
    /// The active alarms about the coin's network.
    pub warnings: Vec<Alarm>,
    pub template: Option<TemplateInfo>,
    /// Number of heights after which a block's position in the chain is final.
    pub stability_heights: u64,
    pub payout: PayoutInfo,
}

/// Version of the running binary.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BuildInfo {
    pub version: String,
    /// Source revision, if it was known at build time.
    pub revision: Option<String>,
}

/// State of the payout task on this node, for visitors. It has no room for the text of an error,
/// which can name a host.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct PayoutInfo {
    /// The kind of the current step.
    pub status: &'static str,
    /// Problems that need an operator's attention.
    pub alarms: Vec<AlarmKind>,
}
