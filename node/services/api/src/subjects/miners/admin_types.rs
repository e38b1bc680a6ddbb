//! Miner and worker details for operators. The public API never serves these types, because they
//! contain IP addresses and hidden miners.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::foundation::dto::Decimal;
use crate::foundation::dto::enums::{NextPayoutStateName, WorkerStateName};
use crate::payouts::types::MinerPayout;

/// Where a miner's earnings are, with the figures that its page on the site shows.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct MinerFunds {
    /// Estimated rewards of blocks that can still be orphaned.
    pub confirming_atomic: Decimal,
    /// The balance, which is paid once it reaches the payout threshold.
    pub ready_atomic: Decimal,
    /// Amount in payouts and sales that are not final.
    pub sending_atomic: Decimal,
    /// Total of all final payouts and sales.
    pub total_paid_atomic: Decimal,
    /// When the miner is paid next, or what holds the payout up.
    pub next_payout: NextPayout,
    /// The miner's five latest on-chain payouts, newest first.
    pub recent_payouts: Vec<MinerPayout>,
}

/// When a miner is paid next, or what holds the payout up.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct NextPayout {
    /// The deciding condition.
    pub state: NextPayoutStateName,
    /// One sentence for an operator.
    pub text: String,
}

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

/// The connections of a worker from one IP address to one node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WorkerSource {
    /// ID of the node.
    pub node_id: u64,
    /// The miner's IP address; behind a trusted proxy, the one that the proxy reports.
    pub ip: String,
    /// Number of open connections.
    pub connections: u64,
}

/// Response of `GET /admin/v1/miners/top`. The ranking is refreshed after ten seconds.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct LargestMiners {
    /// The online miners with the highest hashrate, the highest first.
    pub items: Vec<LargestMiner>,
}

/// A miner in the operator's ranking.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct LargestMiner {
    /// The miner's address.
    pub address: String,
    /// Estimated hashrate over approximately the last ten minutes, in hashes per second.
    pub hashrate: u64,
    /// Its part of the hashrate of all online miners, as a decimal from 0 to 1.
    pub share_of_pool: Option<String>,
    /// Number of online workers.
    pub workers: u64,
    /// Balance available for payout.
    pub balance_atomic: Decimal,
}
