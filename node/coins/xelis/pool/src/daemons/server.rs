//! Serves other nodes that have no daemon of their own or need a cross-check.
//!
//! Only this node's own daemons are queried, as two nodes without daemons would otherwise forward
//! requests in a loop. Each request is fully validated before it reaches a daemon, and concurrency
//! is limited per node.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use raftpool_proto::node::daemon_request::Call;
use raftpool_proto::node::daemon_response::Reply;
use raftpool_proto::node::{DaemonRequest, DaemonResponse, TopoheightRange};
use raftpool_xelis_chain::{
    Address, BlockHeader, ChainError, ChainReader, DaemonSet, MiningDaemon, Network,
    ORDERED_BLOCKS_MAX, PayoutDaemon,
};
use tokio::time;

use super::call_kind::CallKind;
use super::codec;

/// Maximum number of concurrent requests.
const REQUESTS_MAX: usize = 64;

/// Maximum number of concurrent requests from one node. An active node has only a few.
const REQUESTS_PER_NODE_MAX: usize = 16;

/// The chain's maximum transaction size.
const TRANSACTION_BYTES_MAX: usize = 1024 * 1024;

/// Serves this node's daemons to the other nodes.
pub struct DaemonServer {
    local: Arc<DaemonSet>,
    network: Network,
    /// Number of requests in progress for each node.
    in_flight: Mutex<BTreeMap<u64, usize>>,
}

impl DaemonServer {
    /// Creates a server for this node's own daemons, which are on `network`.
    pub fn new(local: Arc<DaemonSet>, network: Network) -> Self {
        Self { local, network, in_flight: Mutex::default() }
    }

    /// Handles a request from another node. A daemon error is returned as a response.
    ///
    /// # Errors
    ///
    /// Fails without executing anything if the request is invalid or too many are in progress.
    pub async fn reply(
        &self,
        from_node: u64,
        request: DaemonRequest,
    ) -> Result<DaemonResponse, String> {
        let call = request.call.ok_or("the request is empty")?;
        let _permit = self.acquire_permit(from_node)?;
        let kind = CallKind::from(&call);
        let executed = time::timeout(kind.timeout, self.execute(call)).await;
        let reply = match executed {
            Ok(Ok(reply)) => reply,
            Ok(Err(CallError::Invalid(problem))) => return Err(problem),
            Ok(Err(CallError::Daemon(error))) => Reply::Error(codec::write_error(&error)),
            // A submission continues in the background and may still succeed.
            Err(_) => Reply::Error(codec::write_error(&kind.timed_out(&*self.local))),
        };
        Ok(DaemonResponse { reply: Some(reply) })
    }

    async fn execute(&self, call: Call) -> Result<Reply, CallError> {
        let local = &self.local;
        Ok(match call {
            Call::Info(_) => Reply::Info(codec::write_info(local.info().await?)),
            Call::SyncStatus(_) => {
                Reply::SyncStatus(codec::write_sync_status(local.sync_status().await?))
            }
            Call::Template(pool) => {
                let template = local.template(&self.address(&pool)?).await?;
                Reply::Template(codec::write_template(&template))
            }
            Call::SubmitBlock(header) => {
                let header = BlockHeader::decode(&header)
                    .map_err(|error| CallError::Invalid(format!("invalid block: {error}")))?;
                Reply::SubmitBlock(codec::write_submit_block(local.submit_block(&header).await?))
            }
            Call::Block(hash) => {
                Reply::Block(codec::write_block(local.block(read_hash(&hash)?).await?))
            }
            Call::Nonce(account) => Reply::Nonce(local.nonce(&self.address(&account)?).await?),
            Call::StableNonce(account) => {
                Reply::StableNonce(local.stable_nonce(&self.address(&account)?).await?)
            }
            Call::SubmitTransaction(tx) => {
                check_transaction(&tx)?;
                let reply = local.submit_transaction(&tx).await?;
                Reply::SubmitTransaction(codec::write_submit_transaction(reply))
            }
            Call::Execution(tx) => {
                Reply::Execution(codec::write_execution(local.execution(read_hash(&tx)?).await?))
            }
            Call::OrderedBlocks(range) => {
                check_range(&range)?;
                let (first, last) = (range.first_topoheight, range.last_topoheight);
                let blocks = local.ordered_blocks(first, last).await?;
                Reply::OrderedBlocks(codec::write_ordered_blocks(blocks))
            }
            Call::IsPending(tx) => Reply::IsPending(local.is_pending(read_hash(&tx)?).await?),
        })
    }

    fn address(&self, text: &str) -> Result<Address, CallError> {
        Address::parse(text, self.network)
            .map_err(|error| CallError::Invalid(format!("invalid address: {error}")))
    }

    fn acquire_permit(&self, node_id: u64) -> Result<Permit<'_>, String> {
        let mut in_flight = self.in_flight.lock();
        let of_all: usize = in_flight.values().sum();
        let of_node = in_flight.get(&node_id).copied().unwrap_or(0);
        if of_all >= REQUESTS_MAX || of_node >= REQUESTS_PER_NODE_MAX {
            return Err(format!(
                "busy: {of_node} requests from node {node_id} and {of_all} in total are in progress"
            ));
        }
        in_flight.insert(node_id, of_node + 1);
        Ok(Permit { server: self, node_id })
    }
}

/// Counts one request in progress until it is dropped, including on cancellation.
struct Permit<'a> {
    server: &'a DaemonServer,
    node_id: u64,
}

impl Drop for Permit<'_> {
    fn drop(&mut self) {
        let mut in_flight = self.server.in_flight.lock();
        match in_flight.get_mut(&self.node_id) {
            Some(count) if *count > 1 => *count -= 1,
            _ => drop(in_flight.remove(&self.node_id)),
        }
    }
}

enum CallError {
    /// The request is invalid and did not reach any daemon.
    Invalid(String),
    Daemon(ChainError),
}

impl From<ChainError> for CallError {
    fn from(error: ChainError) -> Self {
        Self::Daemon(error)
    }
}

fn read_hash(bytes: &[u8]) -> Result<raftpool_xelis_chain::Hash, CallError> {
    codec::hash(bytes).map_err(CallError::Invalid)
}

fn check_range(range: &TopoheightRange) -> Result<(), CallError> {
    let (first, last) = (range.first_topoheight, range.last_topoheight);
    if last < first || last - first >= ORDERED_BLOCKS_MAX {
        let problem = format!("a range must contain 1 to {ORDERED_BLOCKS_MAX} blocks");
        return Err(CallError::Invalid(format!("{problem}, got {first} to {last}")));
    }
    Ok(())
}

/// Checks only the length. The daemon validates the content.
fn check_transaction(tx: &[u8]) -> Result<(), CallError> {
    if tx.is_empty() || tx.len() > TRANSACTION_BYTES_MAX {
        let problem = format!("a transaction must be 1 to {TRANSACTION_BYTES_MAX} bytes long");
        return Err(CallError::Invalid(format!("{problem}, got {}", tx.len())));
    }
    Ok(())
}
