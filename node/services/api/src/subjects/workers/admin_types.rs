//! A miner's workers for operators. The public API never serves these types, because they contain
//! IP addresses.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::foundation::dto::Page;
use crate::foundation::dto::enums::WorkerStateName;
use crate::foundation::node::types::WorkerSource;

/// Response of `GET /admin/v1/miners/{address}/workers`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct MinerWorkers {
    /// The workers in order of name, including connected workers without an accepted share.
    pub items: Vec<MinerWorker>,
    /// The totals of all pages; null except on the first.
    pub summary: Option<WorkerSummary>,
    /// Pass this as `after` to get the next page; null on the last page.
    pub next_after: Option<String>,
    /// Nodes whose connections are missing, because they are unreachable.
    pub unavailable_node_ids: Vec<u64>,
}

/// The totals of the workers that match a filter.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct WorkerSummary {
    /// Number of workers.
    pub workers: u64,
    /// Their estimated hashrate over approximately the last ten minutes, in hashes per second.
    pub hashrate: u64,
}

/// A worker and its open connections.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct MinerWorker {
    /// Worker name.
    pub name: String,
    /// State of the worker.
    pub state: WorkerStateName,
    /// Human-readable description of the state.
    pub state_detail: String,
    /// Estimated hashrate over approximately the last ten minutes, in hashes per second.
    pub hashrate: u64,
    /// Time of the last accepted share; null before the first.
    pub last_share_at_ms: Option<u64>,
    /// Where the worker is connected from; at most 10 IP addresses per node.
    pub sources: Vec<WorkerSource>,
}

/// Response of `GET /admin/v1/workers`.
#[derive(Debug, Serialize, Deserialize)]
pub struct PoolWorkers {
    /// All workers of some miners, in order of address and name. A page may be empty even if more
    /// follow.
    #[serde(flatten)]
    pub workers: Page<PoolWorker>,
    /// Nodes whose connections are missing, in whole or in part.
    pub unavailable_node_ids: Vec<u64>,
}

/// Like [`MinerWorker`], without the state, which would take a read of the worker's last day.
#[derive(Debug, Serialize, Deserialize)]
pub struct PoolWorker {
    /// The miner's address.
    pub address: String,
    /// The worker's public name.
    pub name: String,
    /// Estimated hashrate over approximately the last ten minutes, in hashes per second.
    pub hashrate: u64,
    /// Time of the last accepted share; null before the first.
    pub last_share_at_ms: Option<u64>,
    /// Where the worker is connected from; at most 10 IP addresses per node.
    pub sources: Vec<WorkerSource>,
}
