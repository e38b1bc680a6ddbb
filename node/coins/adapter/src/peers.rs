//! Requests to the same coin on other nodes.
//!
//! A request for a coin other than the default one is wrapped in a `CoinMessage`. A release without
//! multi-coin support rejects that request type, whereas it would ignore an extra field and run the
//! request on XELIS.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use prost::Message;
use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::coin::CoinId;
use raftpool_proto::node::node_request::Request;
use raftpool_proto::node::node_response::Response;
use raftpool_proto::node::{CoinMessage, NodeRequest, NodeResponse};
use raftpool_raft::{PeerRpcError, RaftNode};

/// The transport to the other nodes, as a trait so that tests need no network.
pub trait PeerRpc: Send + Sync + 'static {
    /// Sends an encoded `NodeRequest` to a node and waits up to `timeout` for the encoded
    /// `NodeResponse`.
    fn request(
        &self,
        node_id: u64,
        request: Bytes,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<Bytes, PeerRpcError>>;

    /// Returns the IDs of the other current members, except mining-only ones, whose daemons and
    /// wallets are never used. Empty on a standalone node.
    fn other_members(&self) -> Vec<u64>;
}

impl PeerRpc for RaftNode {
    fn request(
        &self,
        node_id: u64,
        request: Bytes,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<Bytes, PeerRpcError>> {
        Box::pin(RaftNode::call_peer(self, node_id, request, timeout))
    }

    fn other_members(&self) -> Vec<u64> {
        self.trusted_members()
    }
}

/// A transport whose requests reach one coin's [`Chain::respond`](super::Chain::respond).
pub struct CoinPeers {
    nodes: Arc<dyn PeerRpc>,
    coin: CoinId,
}

impl CoinPeers {
    /// Wraps the node's transport for `coin`.
    pub fn new(nodes: Arc<dyn PeerRpc>, coin: CoinId) -> Self {
        Self { nodes, coin }
    }

    /// Sends a request in the coin's own encoding, and returns the response in that encoding.
    ///
    /// # Errors
    /// [`PeerRpcError::NoResponse`] if the request may have been executed; any other error if it was not.
    pub async fn request_opaque(
        &self,
        node_id: u64,
        request: Vec<u8>,
        timeout: Duration,
    ) -> Result<Vec<u8>, PeerRpcError> {
        let request = encode(Request::Opaque(request));
        match decode(self.request(node_id, request, timeout).await?) {
            Some(Response::Opaque(response)) => Ok(response),
            _ => Err(mismatch()),
        }
    }
}

impl PeerRpc for CoinPeers {
    fn request(
        &self,
        node_id: u64,
        request: Bytes,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<Bytes, PeerRpcError>> {
        if self.coin.is_default() {
            return self.nodes.request(node_id, request, timeout);
        }
        let coin = self.coin.number();
        let message = request.to_vec();
        let request = encode(Request::Coin(CoinMessage { coin, message }));
        Box::pin(async move {
            match decode(self.nodes.request(node_id, request, timeout).await?) {
                Some(Response::Coin(response)) if response.coin == coin => {
                    Ok(Bytes::from(response.message))
                }
                _ => Err(mismatch()),
            }
        })
    }

    fn other_members(&self) -> Vec<u64> {
        self.nodes.other_members()
    }
}

fn encode(request: Request) -> Bytes {
    let request = Some(request);
    Bytes::from(NodeRequest { request }.encode_to_vec())
}

fn decode(response: Bytes) -> Option<Response> {
    NodeResponse::decode(response).ok()?.response
}

/// The peer responded, so it may have executed the request.
fn mismatch() -> PeerRpcError {
    PeerRpcError::NoResponse("the response does not match the request".into())
}

#[cfg(test)]
mod tests {
    use parking_lot::Mutex;

    use super::*;

    /// Records the request and returns a fixed response.
    struct FakePeer {
        response: Response,
        request: Mutex<Option<Request>>,
    }

    impl PeerRpc for FakePeer {
        fn request(
            &self,
            _: u64,
            sent: Bytes,
            _: Duration,
        ) -> BoxFuture<'_, Result<Bytes, PeerRpcError>> {
            *self.request.lock() = NodeRequest::decode(sent).unwrap().request;
            let response = Bytes::from(encoded(self.response.clone()));
            Box::pin(async move { Ok(response) })
        }

        fn other_members(&self) -> Vec<u64> {
            vec![2]
        }
    }

    fn encoded(response: Response) -> Vec<u8> {
        let response = Some(response);
        NodeResponse { response }.encode_to_vec()
    }

    async fn exchange(coin: u32, response: Response) -> (Request, Result<Vec<u8>, PeerRpcError>) {
        let request = Mutex::default();
        let peer = Arc::new(FakePeer { response, request });
        let peers = CoinPeers::new(peer.clone(), CoinId::new(coin));
        let result = peers.request_opaque(2, vec![1], Duration::ZERO).await;
        let request = peer.request.lock().take().unwrap();
        (request, result)
    }

    #[tokio::test]
    async fn only_response_for_same_coin_is_accepted() {
        let plain = Response::Opaque(vec![7]);
        let of_coin = |coin| {
            let message = encoded(plain.clone());
            Response::Coin(CoinMessage { coin, message })
        };
        let unwrapped = (Request::Opaque(vec![1]), Ok(vec![7]));
        assert_eq!(exchange(1, plain.clone()).await, unwrapped);

        let (request, result) = exchange(2, of_coin(2)).await;
        assert!(matches!(request, Request::Coin(sent) if sent.coin == 2));
        assert_eq!(result, Ok(vec![7]));
        assert_eq!(exchange(2, plain.clone()).await.1, Err(mismatch()));
        assert_eq!(exchange(2, of_coin(3)).await.1, Err(mismatch()));
    }
}
