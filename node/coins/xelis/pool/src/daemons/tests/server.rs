//! Tests of serving daemon calls to other nodes, including validation and limits.

use std::sync::Arc;

use raftpool_proto::node::daemon_request::Call;
use raftpool_proto::node::daemon_response::Reply;
use raftpool_proto::node::{DaemonRequest, DaemonResponse, Nothing, TopoheightRange};
use raftpool_xelis_chain::{
    ChainError, ChainReader, Hash, MiningDaemon, PayoutDaemon, SubmitBlockResponse,
    SubmitTransactionResponse,
};
use tokio::task::JoinSet;

use super::fakes::{block, execution, header, info, ordered_blocks, pool, template};
use super::fixture::{DaemonFixture, Link, eventually, with_timeout};
use crate::daemons::peer::PeerDaemon;
use crate::daemons::peer_health::PeerHealth;

/// Returns node 1's client for node 2's daemons.
fn peer(fixture: &Arc<DaemonFixture>) -> (PeerDaemon, Arc<PeerHealth>) {
    let health = Arc::<PeerHealth>::default();
    let network = raftpool_xelis_chain::Network::Devnet;
    let peer = PeerDaemon::new(2, network, fixture.peers(1), health.clone());
    (peer, health)
}

fn range(first_topoheight: u64, last_topoheight: u64) -> TopoheightRange {
    TopoheightRange { first_topoheight, last_topoheight }
}

async fn send_call(
    fixture: &DaemonFixture,
    from_node: u64,
    call: Call,
) -> Result<DaemonResponse, String> {
    let request = DaemonRequest { call: Some(call) };
    fixture.servers[&2].reply(from_node, request).await
}

#[tokio::test(start_paused = true)]
async fn every_method_relays_the_peer_daemon_response() {
    let fixture = DaemonFixture::start(2);
    let (peer, _) = peer(&fixture);
    let hash = Hash([5; 32]);
    assert_eq!(peer.name(), "node 2");
    assert!(!peer.reads_locally());
    assert_eq!(peer.info().await.unwrap(), info(200));
    let status = peer.sync_status().await.unwrap();
    assert_eq!((status.our_topoheight, status.peers), (210, 3));
    assert_eq!(peer.template(&pool()).await.unwrap(), template(201));
    let reply = peer.submit_block(&header(201)).await.unwrap();
    assert_eq!(reply, SubmitBlockResponse::Accepted);
    assert_eq!(peer.block(hash).await.unwrap(), Some(block(hash)));
    assert_eq!(peer.nonce(&pool()).await.unwrap(), 1_200);
    assert_eq!(peer.stable_nonce(&pool()).await.unwrap(), 1_199);
    let reply = peer.submit_transaction(&[1]).await.unwrap();
    assert_eq!(reply, SubmitTransactionResponse::Accepted);
    assert_eq!(peer.execution(hash).await.unwrap(), Some(execution()));
    assert!(peer.is_pending(hash).await.unwrap());
    let blocks = peer.ordered_blocks(60, 79).await.unwrap();
    assert_eq!(blocks, ordered_blocks(60, 79));

    fixture.daemons[&2].set(|state| state.has_data = false);
    assert_eq!(peer.block(hash).await.unwrap(), None);
    assert_eq!(peer.execution(hash).await.unwrap(), None);
    assert!(!peer.is_pending(hash).await.unwrap());
}

#[tokio::test(start_paused = true)]
async fn lost_calls_are_ambiguous_but_unsent_or_rejected_are_not() {
    let fixture = DaemonFixture::start(2);
    let (peer, _) = peer(&fixture);
    let cases = [
        (Link::Down, false, "the link is down"),
        (Link::Rejects, false, "not today"),
        (Link::ResponseLost, true, "the link broke"),
        (Link::Hangs, true, "the deadline passed"),
        (Link::Returns([0xff].as_slice().into()), true, ""),
        (Link::Returns(bytes::Bytes::new()), true, "not a daemon response"),
    ];
    for (link, is_ambiguous, text) in cases {
        fixture.link(2, link.clone());
        let error = peer.submit_block(&header(201)).await.expect_err("failed");
        assert_eq!(error.is_ambiguous(), is_ambiguous, "{link:?}: {error}");
        assert!(error.to_string().contains(text), "{link:?}: {error}");
        let error = peer.submit_transaction(&[1]).await.expect_err("failed");
        assert_eq!(error.is_ambiguous(), is_ambiguous, "{link:?}: {error}");
    }
}

#[tokio::test(start_paused = true)]
async fn remote_error_keeps_its_ambiguity() {
    let fixture = DaemonFixture::start(2);
    let (peer, health) = peer(&fixture);
    fixture.daemons[&2].set(|state| state.block_response = None);
    let error = peer.submit_block(&header(201)).await.expect_err("lost");
    assert!(matches!(error, ChainError::OtherNode { .. }), "{error:?}");
    assert!(error.is_ambiguous(), "{error}");
    assert!(error.to_string().contains("did not respond to submit_block"), "{error}");

    fixture.set_daemon_online(2, false).await;
    let error = peer.info().await.expect_err("off");
    assert!(!error.is_ambiguous(), "{error}");
    assert!(error.to_string().contains("no healthy daemon"), "{error}");
    assert!(!health.is_responsive(2));
    fixture.daemons[&2].set(|state| state.is_off = false);
    assert!(peer.submit_transaction(&[1]).await.is_ok());
    assert!(!health.is_responsive(2), "submissions also go to daemons that cannot be trusted");
    fixture.set_daemon_online(2, true).await;
    assert!(peer.info().await.is_ok());
    assert!(health.is_responsive(2));
}

#[tokio::test(start_paused = true)]
async fn mismatched_response_is_rejected() {
    use prost::Message;
    use raftpool_proto::node::NodeResponse;
    use raftpool_proto::node::node_response::Response;
    let fixture = DaemonFixture::start(2);
    let (peer, _) = peer(&fixture);
    let response = DaemonResponse { reply: Some(Reply::StableNonce(7)) };
    let response = NodeResponse { response: Some(Response::Daemon(response)) };
    fixture.link(2, Link::Returns(response.encode_to_vec().into()));
    assert_eq!(peer.stable_nonce(&pool()).await.unwrap(), 7);
    let error = peer.nonce(&pool()).await.expect_err("a stable nonce");
    assert!(error.to_string().contains("does not match the request"), "{error}");
}

#[tokio::test(start_paused = true)]
async fn invalid_request_is_rejected_before_reaching_daemon() {
    let fixture = DaemonFixture::start(2);
    let mut trailing = header(201).encode();
    trailing.push(0);
    for call in [
        Call::SubmitBlock(Vec::new()),
        Call::SubmitBlock(vec![0xff; 100_000]),
        Call::SubmitBlock(trailing),
        Call::SubmitTransaction(Vec::new()),
        Call::SubmitTransaction(vec![1; 1024 * 1024 + 1]),
        Call::Block(vec![1; 31]),
        Call::Execution(vec![1; 33]),
        Call::IsPending(Vec::new()),
        Call::Template("xet:nobody".into()),
        Call::Nonce(String::new()),
        Call::StableNonce("x".repeat(1_000_000)),
        Call::OrderedBlocks(range(5, 4)),
        Call::OrderedBlocks(range(5, 25)),
        Call::OrderedBlocks(range(0, u64::MAX)),
    ] {
        let rejection = send_call(&fixture, 1, call).await.expect_err("unreadable");
        assert!(!rejection.is_empty() && rejection.len() < 500, "{rejection}");
    }
    let nothing = fixture.servers[&2].reply(1, DaemonRequest { call: None });
    assert!(nothing.await.is_err());
    for method in [
        "submit_block",
        "submit_transaction",
        "block",
        "execution",
        "is_pending",
        "template",
        "nonce",
        "stable_nonce",
        "ordered_blocks",
    ] {
        assert_eq!(fixture.daemons[&2].started(method), 0, "{method}");
    }
}

#[tokio::test(start_paused = true)]
async fn concurrency_is_limited_per_node_and_in_total() {
    let fixture = DaemonFixture::start(2);
    fixture.set_daemon_online(2, true).await;
    let daemon = &fixture.daemons[&2];
    daemon.hold(Some("nonce"));
    let nonce = || Call::Nonce(pool().as_str().to_owned());
    let mut requests = JoinSet::new();
    let mut spawn_request = |from_node: u64| {
        let fixture = fixture.clone();
        requests.spawn(async move { send_call(&fixture, from_node, nonce()).await });
    };
    (0..16).for_each(|_| spawn_request(1));
    eventually("sixteen are at work", || daemon.started("nonce") == 16).await;
    let rejection = send_call(&fixture, 1, nonce()).await.expect_err("too many");
    assert!(rejection.starts_with("busy"), "{rejection}");
    let other = send_call(&fixture, 3, Call::Info(Nothing {})).await;
    assert!(other.is_ok(), "{other:?}");

    for from_node in 3..6 {
        (0..16).for_each(|_| spawn_request(from_node));
    }
    eventually("64 are at work", || daemon.started("nonce") == 64).await;
    let rejection = send_call(&fixture, 9, Call::Info(Nothing {})).await;
    assert!(rejection.is_err_and(|rejection| rejection.starts_with("busy")));

    daemon.hold(None);
    while let Some(reply) = requests.join_next().await {
        assert!(reply.expect("no panic").is_ok());
    }
    assert!(send_call(&fixture, 1, nonce()).await.is_ok(), "all places are free");
}

#[tokio::test(start_paused = true)]
async fn hung_daemon_call_times_out() {
    let fixture = DaemonFixture::start(2);
    fixture.set_daemon_online(2, true).await;
    fixture.daemons[&2].hold(Some("template"));
    let call = Call::Template(pool().as_str().to_owned());
    let reply = with_timeout("the answer", send_call(&fixture, 1, call)).await;
    match reply.expect("a response").reply {
        Some(Reply::Error(error)) => {
            assert!(error.is_ambiguous);
            assert!(error.text.contains("within 2000 ms"), "{}", error.text);
        }
        other => panic!("{other:?}"),
    }
}

#[tokio::test(start_paused = true)]
async fn cancelled_request_releases_its_permit() {
    let fixture = DaemonFixture::start(2);
    fixture.set_daemon_online(2, true).await;
    fixture.daemons[&2].hold(Some("nonce"));
    let nonce = || Call::Nonce(pool().as_str().to_owned());
    for _ in 0..20 {
        let short = std::time::Duration::from_millis(10);
        let cancelled = tokio::time::timeout(short, send_call(&fixture, 1, nonce())).await;
        assert!(cancelled.is_err());
    }
    fixture.daemons[&2].hold(None);
    assert!(send_call(&fixture, 1, nonce()).await.is_ok());
}
