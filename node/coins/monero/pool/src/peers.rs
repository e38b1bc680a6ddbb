//! Lends this node's daemons to the other nodes, and borrows their daemons and wallets.
//!
//! Each borrowed daemon is a separate member of the node's `DaemonSet`, so its health is checked
//! like that of a local daemon, and all data for one query comes from a single daemon. A node lends
//! only its own daemons, so no request is forwarded twice.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use raftpool_adapter::{CoinPeers, PeerRpc, PeerRpcError};
use raftpool_ledger::cluster::BoxFuture;
use raftpool_monero_chain::daemon_set::{ANNOUNCEMENT_INTERVAL, Health, MemberStatus};
use raftpool_monero_chain::transport::Bytes;
use raftpool_monero_chain::{Daemon, DaemonSet, Hash, Transport, TransportError};
use raftpool_monero_payout::WalletPeers;
use serde_json::Value;
use tokio::sync::Semaphore;

// The first byte of a request. These values are part of the protocol between releases.
/// The response has one byte for each usable daemon: its position in `daemon.urls`.
const LIST_DAEMONS: u8 = 1;
/// Followed by the daemon's position, the path, a line feed and the body.
const CALL_DAEMON: u8 = 2;
/// Followed by a request for a `WalletServer`.
pub(super) const CALL_WALLET: u8 = 3;
/// Asks the receiver to poll the sender's daemons. The response is empty.
const ANNOUNCE_DAEMONS: u8 = 4;

// The first byte of the response to `CALL_DAEMON`.
/// Followed by the daemon's response.
const RESPONDED: u8 = 0;
/// Followed by the reason.
const OUTCOME_UNKNOWN: u8 = 1;

/// Time between two listings of the other nodes' daemons.
const LIST_INTERVAL: Duration = Duration::from_secs(2);
/// The same while every other node lends a daemon, when there is little to discover.
const COMPLETE_LIST_INTERVAL: Duration = Duration::from_secs(5);
/// Timeout for a listing or an announcement.
const LIST_TIMEOUT: Duration = Duration::from_secs(2);
/// Timeout for a call to another node's daemon.
const CALL_TIMEOUT: Duration = Duration::from_secs(10);
/// Every borrowed daemon is polled, so a large cluster must not borrow them all.
const BORROWED_MAX: usize = 4;
/// Maximum number of concurrent calls on behalf of other nodes.
const CALLS_MAX: usize = 32;

/// Returns whether a request only gets jobs or submits a block.
pub(super) fn is_mining_request(request: &[u8]) -> bool {
    let body = match request {
        [LIST_DAEMONS] => return true,
        [CALL_DAEMON, _, call @ ..] => call.strip_prefix(b"/json_rpc\n"),
        _ => None,
    };
    // `Daemon::forward` reads the body in the same way.
    let call: Value = body.and_then(|body| serde_json::from_slice(body).ok()).unwrap_or_default();
    match call["method"].as_str() {
        Some("get_info" | "get_last_block_header" | "get_block_template" | "submit_block") => true,
        Some("get_block_header_by_hash" | "get_block_header_by_height") => true,
        // A long range would occupy the daemon for hours.
        Some("get_coinbase_tx_sum") => call["params"]["count"] == 1,
        _ => false,
    }
}

/// Serves other nodes from this node's own daemons.
pub(super) struct DaemonServer {
    own: Vec<Daemon>,
    set: DaemonSet,
    permits: Semaphore,
}

impl DaemonServer {
    /// `set` polls the daemons in `own`.
    pub(super) fn new(own: Vec<Daemon>, set: DaemonSet) -> Self {
        let permits = Semaphore::new(CALLS_MAX);
        Self { own, set, permits }
    }

    /// Handles a peer's request. An error means that nothing was executed.
    pub(super) async fn respond(&self, from_node: u64, request: &[u8]) -> Result<Vec<u8>, String> {
        match request {
            [LIST_DAEMONS] => Ok(self.usable()),
            [CALL_DAEMON, position, call @ ..] => self.call(*position, call).await,
            [ANNOUNCE_DAEMONS] => {
                self.set.note_announcement(from_node);
                Ok(Vec::new())
            }
            _ => Err("the request type is not supported".into()),
        }
    }

    fn usable(&self) -> Vec<u8> {
        let mut members = self.set.statuses();
        members.retain(|it| matches!(it.health, Health::Healthy | Health::Lagging(_)));
        let is_usable = |own: &Daemon| members.iter().any(|it| it.daemon.name() == own.name());
        let numbered = (0..=u8::MAX).zip(&self.own);
        let usable = numbered.filter(|(_, own)| is_usable(own));
        usable.map(|(position, _)| position).collect()
    }

    async fn call(&self, position: u8, call: &[u8]) -> Result<Vec<u8>, String> {
        let daemon = self.own.get(usize::from(position));
        let daemon = daemon.ok_or("this node has no such daemon")?;
        let end = call.iter().position(|byte| *byte == b'\n');
        let end = end.ok_or("the request has no path")?;
        let path = String::from_utf8_lossy(&call[..end]);
        let permit = self.permits.try_acquire();
        let _permit = permit.map_err(|_| "the node's daemons are busy")?;
        match daemon.forward(&path, &call[end + 1..]).await {
            Ok(response) => Ok(tagged(RESPONDED, &response)),
            Err(TransportError::OutcomeUnknown(reason)) => {
                Ok(tagged(OUTCOME_UNKNOWN, reason.as_bytes()))
            }
            Err(error) => Err(error.to_string()),
        }
    }
}

/// Keeps `set` populated with `own`, followed by the usable daemons of the other nodes.
pub(super) async fn borrow_daemons(set: DaemonSet, own: Vec<Daemon>, peers: Arc<CoinPeers>) {
    loop {
        let nodes = peers.other_members().into_iter();
        let borrowed = join_all(nodes.map(|node_id| daemons_of(peers.clone(), node_id))).await;
        // Take turns, so that one node's daemons cannot crowd out a second opinion.
        let turn = |rank: usize| borrowed.iter().filter_map(move |daemons| daemons.get(rank));
        let mut members = own.clone();
        members.extend((0..BORROWED_MAX).flat_map(turn).take(BORROWED_MAX).cloned());
        let before = set.statuses();
        let names = before.iter().map(|member| member.daemon.name());
        if !names.eq(members.iter().map(Daemon::name)) {
            set.set_members(members);
        }
        let is_complete = !borrowed.is_empty() && borrowed.iter().all(|it| !it.is_empty());
        tokio::time::sleep(if is_complete { COMPLETE_LIST_INTERVAL } else { LIST_INTERVAL }).await;
    }
}

/// Tells the other nodes when one of this node's own daemons changes its tip or its health.
pub(super) async fn announce_daemons(set: DaemonSet, peers: Arc<CoinPeers>) {
    let mut members = set.subscribe();
    loop {
        let announced = own_tips(&members.borrow_and_update());
        let announce = async {
            // A node that rejects or misses the announcements polls instead.
            let send =
                |node_id| peers.request_opaque(node_id, vec![ANNOUNCE_DAEMONS], LIST_TIMEOUT);
            join_all(peers.other_members().into_iter().map(send)).await;
        };
        let pause = async { tokio::join!(announce, tokio::time::sleep(ANNOUNCEMENT_INTERVAL)) };
        // `set` keeps the sender, so this cannot fail.
        let changed = async { members.wait_for(|it| own_tips(it) != announced).await.is_ok() };
        // A node that does not respond must not delay the next announcement to the others.
        tokio::select! {
            _ = pause => {}
            _ = changed => {}
        }
    }
}

/// Returns the tip of each own daemon, or `None` for one that is not healthy.
fn own_tips(members: &[MemberStatus]) -> Vec<Option<Hash>> {
    let tip = |member: &MemberStatus| {
        member.info.as_ref().filter(|_| member.health == Health::Healthy).map(|info| info.tip_hash)
    };
    members.iter().filter(|member| member.is_own()).map(tip).collect()
}

/// Returns a node's usable daemons, or none if it is down or does not have the coin.
async fn daemons_of(peers: Arc<CoinPeers>, node_id: u64) -> Vec<Daemon> {
    let listed = peers.request_opaque(node_id, vec![LIST_DAEMONS], LIST_TIMEOUT);
    let positions = listed.await.unwrap_or_default();
    let daemon = |position: u8| {
        Daemon::new(Arc::new(PeerDaemon {
            name: format!("{} of node {node_id}", u16::from(position) + 1),
            peers: peers.clone(),
            node_id,
            position,
        }))
    };
    positions.into_iter().map(daemon).collect()
}

struct PeerDaemon {
    name: String,
    peers: Arc<CoinPeers>,
    node_id: u64,
    position: u8,
}

impl PeerDaemon {
    async fn call(&self, path: &str, body: Bytes) -> Result<Bytes, TransportError> {
        let mut request = vec![CALL_DAEMON, self.position];
        request.extend_from_slice(path.as_bytes());
        request.push(b'\n');
        request.extend_from_slice(&body);
        let call = self.peers.request_opaque(self.node_id, request, CALL_TIMEOUT);
        let response = call.await.map_err(|error| match error {
            PeerRpcError::NotSent(reason) | PeerRpcError::Rejected(reason) => {
                TransportError::NotSent(reason)
            }
            PeerRpcError::NoResponse(reason) => TransportError::OutcomeUnknown(reason),
        })?;
        let reason = match response.as_slice() {
            [RESPONDED, body @ ..] => return Ok(Bytes::copy_from_slice(body)),
            [OUTCOME_UNKNOWN, reason @ ..] => String::from_utf8_lossy(reason).into_owned(),
            _ => "cannot decode the node's response".to_owned(),
        };
        Err(TransportError::OutcomeUnknown(reason))
    }
}

impl Transport for PeerDaemon {
    fn name(&self) -> &str {
        &self.name
    }

    fn lender(&self) -> Option<u64> {
        Some(self.node_id)
    }

    fn post<'a>(
        &'a self,
        path: &'a str,
        body: Bytes,
    ) -> BoxFuture<'a, Result<Bytes, TransportError>> {
        Box::pin(self.call(path, body))
    }
}

/// The other nodes' wallets.
pub(super) struct PeerWallets(pub(super) Arc<CoinPeers>);

impl WalletPeers for PeerWallets {
    fn other_members(&self) -> Vec<u64> {
        self.0.other_members()
    }

    fn request(
        &self,
        node_id: u64,
        request: Vec<u8>,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<Vec<u8>, String>> {
        let request = tagged(CALL_WALLET, &request);
        Box::pin(async move {
            let response = self.0.request_opaque(node_id, request, timeout).await;
            response.map_err(|error| error.to_string())
        })
    }
}

fn tagged(tag: u8, content: &[u8]) -> Vec<u8> {
    let mut message = vec![tag];
    message.extend_from_slice(content);
    message
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use parking_lot::Mutex;
    use prost::Message;
    use raftpool_ledger::coin::CoinId;
    use raftpool_monero_chain::Network;
    use raftpool_proto::node::node_request::Request;
    use raftpool_proto::node::node_response::Response;
    use raftpool_proto::node::{NodeRequest, NodeResponse};
    use serde_json::json;
    use tokio::time::sleep;

    use super::*;

    /// A daemon with a fixed result.
    struct FixedTransport(&'static str, Mutex<Result<Bytes, TransportError>>);

    impl Transport for FixedTransport {
        fn name(&self) -> &str {
            self.0
        }

        fn post<'a>(
            &'a self,
            _: &'a str,
            _: Bytes,
        ) -> BoxFuture<'a, Result<Bytes, TransportError>> {
            Box::pin(std::future::ready(self.1.lock().clone()))
        }
    }

    impl PeerRpc for DaemonServer {
        fn request(
            &self,
            _: u64,
            sent: Bytes,
            _: Duration,
        ) -> BoxFuture<'_, Result<Bytes, PeerRpcError>> {
            Box::pin(async move {
                let Some(Request::Opaque(request)) = NodeRequest::decode(sent).unwrap().request
                else {
                    panic!("the request is not opaque");
                };
                let response = self.respond(2, &request).await.map_err(PeerRpcError::Rejected)?;
                let response = Some(Response::Opaque(response));
                Ok(Bytes::from(NodeResponse { response }.encode_to_vec()))
            })
        }

        fn other_members(&self) -> Vec<u64> {
            vec![2]
        }
    }

    fn info(height: u8) -> Bytes {
        let info = json!({"result": {
            "status": "OK", "nettype": "fakechain", "height": height, "wide_difficulty": "0x1",
            "top_block_hash": format!("{height:02x}").repeat(32), "synchronized": true,
            "incoming_connections_count": 0, "outgoing_connections_count": 0,
        }});
        info.to_string().into()
    }

    /// Counts the requests to one other node, which it calls node 2.
    struct Link(Arc<DaemonServer>, AtomicUsize);

    impl PeerRpc for Link {
        fn request(
            &self,
            node_id: u64,
            sent: Bytes,
            timeout: Duration,
        ) -> BoxFuture<'_, Result<Bytes, PeerRpcError>> {
            self.1.fetch_add(1, Ordering::Relaxed);
            self.0.request(node_id, sent, timeout)
        }

        fn other_members(&self) -> Vec<u64> {
            vec![2]
        }
    }

    #[tokio::test(start_paused = true)]
    async fn idle_nodes_rarely_call_each_other_but_learn_of_a_block_at_once() {
        const POLL_INTERVAL: Duration = Duration::from_millis(50);
        let [(lent, lender), (_, borrower)] = ["lent", "own"].map(|name| {
            let transport = Arc::new(FixedTransport(name, Mutex::new(Ok(info(8)))));
            let own = vec![Daemon::new(transport.clone())];
            let set = DaemonSet::new(Network::Regtest, own.clone());
            let polled = set.clone();
            tokio::spawn(async move { polled.run(POLL_INTERVAL).await });
            (transport, Arc::new(DaemonServer::new(own, set)))
        });
        let links = [&lender, &borrower].map(|to| Arc::new(Link(to.clone(), AtomicUsize::new(0))));
        let [to_lender, to_borrower] =
            links.clone().map(|link| Arc::new(CoinPeers::new(link, CoinId::DEFAULT)));
        tokio::spawn(borrow_daemons(borrower.set.clone(), borrower.own.clone(), to_lender));
        let announcing = tokio::spawn(announce_daemons(lender.set.clone(), to_borrower));
        let calls = || links.iter().map(|it| it.1.swap(0, Ordering::Relaxed)).sum::<usize>();
        let height = || borrower.set.statuses()[1].info.as_ref().map(|info| info.tip_height + 1);

        sleep(Duration::from_secs(15)).await;
        calls();
        sleep(Duration::from_secs(60)).await;
        let idle_calls = calls();
        assert!(idle_calls <= 26, "{idle_calls}");
        *lent.1.lock() = Ok(info(9));
        sleep(2 * POLL_INTERVAL).await;
        assert_eq!(height(), Some(9));

        // A lender that falls silent is polled like one that never announces.
        *lent.1.lock() = Ok(info(8));
        sleep(Duration::from_secs(1)).await;
        announcing.abort();
        sleep(Duration::from_secs(13)).await;
        *lent.1.lock() = Ok(info(9));
        sleep(Duration::from_millis(500)).await;
        assert_eq!(height(), Some(9));
    }

    #[tokio::test]
    async fn lends_only_usable_daemons_and_preserves_unknown_outcome() {
        let not_sent = TransportError::NotSent("refused".into());
        let down = Arc::new(FixedTransport("down", Mutex::new(Err(not_sent.clone()))));
        let up = Arc::new(FixedTransport("up", Mutex::new(Ok(info(8)))));
        let own = vec![Daemon::new(down), Daemon::new(up.clone())];
        let set = DaemonSet::new(Network::Regtest, own.clone());
        set.poll().await;
        let server = Arc::new(DaemonServer::new(own, set));
        for request in [&b""[..], b"\x09", b"\x02\x07/json_rpc\n{}", b"\x02\x01{}"] {
            assert!(server.respond(1, request).await.is_err(), "{request:?}");
        }

        let borrowed = daemons_of(Arc::new(CoinPeers::new(server, CoinId::DEFAULT)), 2).await;
        let names: Vec<_> = borrowed.iter().map(Daemon::name).collect();
        assert_eq!(names, ["2 of node 2"]);
        assert_eq!(borrowed[0].info().await.unwrap().tip_height, 7);
        for error in [not_sent, TransportError::OutcomeUnknown("lost".into())] {
            *up.1.lock() = Err(error.clone());
            let failed = borrowed[0].send_raw_transaction(&[1]).await.unwrap_err();
            assert_eq!(failed.may_have_executed(), error.may_have_executed());
        }
    }

    #[test]
    fn mining_only_node_may_only_get_jobs_and_submit_blocks() {
        let call = |path: &str, body: &str| {
            is_mining_request(&tagged(CALL_DAEMON, format!("\0{path}\n{body}").as_bytes()))
        };
        let method = |name: &str| call("/json_rpc", &format!(r#"{{"method":"{name}"}}"#));
        assert!(is_mining_request(&[LIST_DAEMONS]));
        assert!(method("get_info") && method("get_block_template") && method("submit_block"));
        assert!(!method("flush_txpool") && !method("get_connections"));
        assert!(!call("/send_raw_transaction", r#"{"method":"get_info"}"#));
        assert!(!call("/json_rpc", r#"{"method":"get_info","method":"flush_txpool"}"#));
        let sum =
            |count| format!(r#"{{"method":"get_coinbase_tx_sum","params":{{"count":{count}}}}}"#);
        assert!(call("/json_rpc", &sum(1)) && !call("/json_rpc", &sum(3_000_000)));
        assert!(!is_mining_request(&tagged(CALL_WALLET, br#""view_key""#)));
        assert!(!is_mining_request(&[]));
    }
}
