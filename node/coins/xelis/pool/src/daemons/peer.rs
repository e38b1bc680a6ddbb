//! Presents another node's daemons as a single local daemon.

use std::sync::Arc;

use bytes::Bytes;
use prost::Message;
use raftpool_adapter::{PeerRpc, PeerRpcError};
use raftpool_proto::node::daemon_request::Call;
use raftpool_proto::node::daemon_response::Reply;
use raftpool_proto::node::node_request::Request;
use raftpool_proto::node::node_response::Response;
use raftpool_proto::node::{DaemonRequest, NodeRequest, NodeResponse, Nothing, TopoheightRange};
use raftpool_xelis_chain::{
    Address, BlockHeader, BoxFuture, ChainBlock, ChainError, ChainInfo, ChainReader, Execution,
    Hash, MiningDaemon, Network, PayoutDaemon, SubmitBlockResponse, SubmitTransactionResponse,
    SyncStatus, Template,
};

use super::call_kind::CallKind;
use super::codec;
use super::peer_health::PeerHealth;

/// Client for one node's daemons.
///
/// A "not found" is passed on unchanged; the caller queries the other nodes before accepting it. An
/// unknown outcome stays unknown, wherever the response was lost.
#[derive(Clone)]
pub struct PeerDaemon {
    node_id: u64,
    network: Network,
    peers: Arc<dyn PeerRpc>,
    health: Arc<PeerHealth>,
}

impl PeerDaemon {
    pub(super) fn new(
        node_id: u64,
        network: Network,
        peers: Arc<dyn PeerRpc>,
        health: Arc<PeerHealth>,
    ) -> Self {
        Self { node_id, network, peers, health }
    }

    /// Sends a call, and decodes and validates the response with `read`.
    async fn call<T>(
        &self,
        call: Call,
        read: impl FnOnce(Reply) -> Result<T, String>,
    ) -> Result<T, ChainError> {
        let kind = CallKind::from(&call);
        let result = self.send_and_read(kind, encode(call), read).await;
        match &result {
            Ok(_) if kind.is_read => self.health.record_response(self.node_id),
            Ok(_) => {}
            Err(_) => self.health.record_failure(self.node_id),
        }
        result
    }

    async fn send_and_read<T>(
        &self,
        CallKind { method, timeout, .. }: CallKind,
        request: Bytes,
        read: impl FnOnce(Reply) -> Result<T, String>,
    ) -> Result<T, ChainError> {
        let response = match self.peers.request(self.node_id, request, timeout).await {
            Ok(response) => response,
            Err(error) => {
                let problem = codec::sanitize(&error.to_string());
                return Err(self.failed(method, problem, may_have_executed(&error)));
            }
        };
        let reply = match decode(response) {
            Ok(Reply::Error(error)) => {
                let problem = codec::sanitize(&error.text);
                return Err(self.failed(method, problem, error.is_ambiguous));
            }
            reply => reply.and_then(read),
        };
        // The node responded, so it may have executed the call.
        reply.map_err(|problem| self.failed(method, problem, true))
    }

    fn failed(&self, method: &'static str, problem: String, is_ambiguous: bool) -> ChainError {
        ChainError::OtherNode { endpoint: self.name(), method, problem, is_ambiguous }
    }
}

fn may_have_executed(error: &PeerRpcError) -> bool {
    match error {
        PeerRpcError::NoResponse(_) => true,
        PeerRpcError::NotSent(_) | PeerRpcError::Rejected(_) => false,
    }
}

fn encode(call: Call) -> Bytes {
    let request =
        NodeRequest { request: Some(Request::Daemon(DaemonRequest { call: Some(call) })) };
    request.encode_to_vec().into()
}

fn decode(response: Bytes) -> Result<Reply, String> {
    let response = NodeResponse::decode(response).map_err(|error| error.to_string())?;
    match response.response {
        Some(Response::Daemon(response)) => {
            response.reply.ok_or("the response contains no result".into())
        }
        _ => Err("the response is not a daemon response".into()),
    }
}

/// Extracts the payload of a response, or fails if its kind does not match the request.
macro_rules! expect_kind {
    ($reply:expr, $kind:ident) => {
        match $reply {
            Reply::$kind(reply) => Ok(reply),
            _ => Err("the response does not match the request".to_owned()),
        }
    };
}

impl ChainReader for PeerDaemon {
    fn name(&self) -> String {
        format!("node {}", self.node_id)
    }

    fn info(&self) -> BoxFuture<'_, Result<ChainInfo, ChainError>> {
        Box::pin(async {
            let read = |reply| codec::read_info(expect_kind!(reply, Info)?);
            let info = self.call(Call::Info(Nothing {}), read).await?;
            if info.network != self.network {
                self.health.record_failure(self.node_id);
                return Err(ChainError::WrongNetwork {
                    endpoint: self.name(),
                    expected: self.network,
                    found: info.network,
                });
            }
            Ok(info)
        })
    }

    fn sync_status(&self) -> BoxFuture<'_, Result<SyncStatus, ChainError>> {
        let read = |reply| expect_kind!(reply, SyncStatus).map(codec::read_sync_status);
        Box::pin(self.call(Call::SyncStatus(Nothing {}), read))
    }

    fn block(&self, hash: Hash) -> BoxFuture<'_, Result<Option<ChainBlock>, ChainError>> {
        let read = move |reply| codec::read_block(expect_kind!(reply, Block)?, hash);
        Box::pin(self.call(Call::Block(hash.0.to_vec()), read))
    }
}

impl MiningDaemon for PeerDaemon {
    fn reads_locally(&self) -> bool {
        false
    }

    fn template<'a>(&'a self, pool: &'a Address) -> BoxFuture<'a, Result<Template, ChainError>> {
        let read = |reply| codec::read_template(expect_kind!(reply, Template)?, pool);
        Box::pin(self.call(Call::Template(pool.as_str().to_owned()), read))
    }

    fn submit_block<'a>(
        &'a self,
        header: &'a BlockHeader,
    ) -> BoxFuture<'a, Result<SubmitBlockResponse, ChainError>> {
        let read = |reply| codec::read_submit_block(expect_kind!(reply, SubmitBlock)?);
        Box::pin(self.call(Call::SubmitBlock(header.encode()), read))
    }
}

impl PayoutDaemon for PeerDaemon {
    fn ordered_blocks(
        &self,
        first_topoheight: u64,
        last_topoheight: u64,
    ) -> BoxFuture<'_, Result<Vec<ChainBlock>, ChainError>> {
        let read = move |reply| {
            let blocks = expect_kind!(reply, OrderedBlocks)?;
            codec::read_ordered_blocks(blocks, first_topoheight, last_topoheight)
        };
        let range = TopoheightRange { first_topoheight, last_topoheight };
        Box::pin(self.call(Call::OrderedBlocks(range), read))
    }

    fn nonce<'a>(&'a self, account: &'a Address) -> BoxFuture<'a, Result<u64, ChainError>> {
        let read = |reply| expect_kind!(reply, Nonce);
        Box::pin(self.call(Call::Nonce(account.as_str().to_owned()), read))
    }

    fn stable_nonce<'a>(&'a self, account: &'a Address) -> BoxFuture<'a, Result<u64, ChainError>> {
        let read = |reply| expect_kind!(reply, StableNonce);
        Box::pin(self.call(Call::StableNonce(account.as_str().to_owned()), read))
    }

    fn submit_transaction<'a>(
        &'a self,
        tx: &'a [u8],
    ) -> BoxFuture<'a, Result<SubmitTransactionResponse, ChainError>> {
        let read = |reply| codec::read_submit_transaction(expect_kind!(reply, SubmitTransaction)?);
        Box::pin(self.call(Call::SubmitTransaction(tx.to_vec()), read))
    }

    fn execution(&self, tx: Hash) -> BoxFuture<'_, Result<Option<Execution>, ChainError>> {
        let read = |reply| codec::read_execution(expect_kind!(reply, Execution)?);
        Box::pin(self.call(Call::Execution(tx.0.to_vec()), read))
    }

    fn is_pending(&self, tx: Hash) -> BoxFuture<'_, Result<bool, ChainError>> {
        let read = |reply| expect_kind!(reply, IsPending);
        Box::pin(self.call(Call::IsPending(tx.0.to_vec()), read))
    }
}
