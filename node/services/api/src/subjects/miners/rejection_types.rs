//! Rejected logins and shares that only the responding node knows about.

use std::cmp::Reverse;

use serde::Serialize;
use utoipa::ToSchema;

use crate::foundation::node::types::{IpRejection, RejectedWorker};

/// Maximum number of workers in a response. Anyone can log in with any address, so the number is
/// otherwise unbounded.
const WORKERS_MAX: usize = 100;

/// Response of `/api/v1/miners/{address}/refusals`: rejections of a miner's workers by the
/// responding node that are not recorded in the ledger. They are lost when the node restarts.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Refusals)]
pub struct Rejections {
    /// ID of the responding node. Each node reports only its own rejections.
    pub node_id: u64,
    /// Whether all workers are listed. If false, only the most recently rejected workers are
    /// listed.
    pub is_complete: bool,
    /// The workers, most recently rejected first.
    pub items: Vec<RejectedWorker>,
    /// Rejections of the IP address that sent this request, on the ports of every coin and whatever
    /// the miner's address, most recent first. Only these show mistakes that precede a valid address,
    /// such as a wrong port or TLS setting.
    pub from_your_ip: Vec<IpRejection>,
}

impl Rejections {
    pub(crate) fn new(
        node_id: u64,
        mut workers: Vec<RejectedWorker>,
        mut from_your_ip: Vec<IpRejection>,
    ) -> Self {
        from_your_ip.sort_by_key(|rejection| Reverse(rejection.last_at_ms));
        workers.sort_by(|a, b| (b.last_at_ms, &a.name).cmp(&(a.last_at_ms, &b.name)));
        let is_complete = workers.len() <= WORKERS_MAX;
        workers.truncate(WORKERS_MAX);
        Self { node_id, is_complete, items: workers, from_your_ip }
    }
}
