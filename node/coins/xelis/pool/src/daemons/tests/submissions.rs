//! Tests of broadcasting blocks and transactions to all nodes and combining their responses.

use std::sync::Arc;
use std::time::Duration;

use raftpool_xelis_chain::{
    MiningDaemon, PayoutDaemon, SubmitBlockResponse, SubmitTransactionResponse,
};
use tokio::time::{self, Instant};

use super::fakes::header;
use super::fixture::{DaemonFixture, Link, eventually};
use crate::daemons::ClusterDaemons;

async fn three_nodes() -> (Arc<DaemonFixture>, Arc<ClusterDaemons>) {
    let fixture = DaemonFixture::start(3);
    let daemons = fixture.cluster_daemons(1);
    eventually("all nodes have answered", || daemons.healthy_members().len() == 3).await;
    (fixture, daemons)
}

fn rejected_block() -> SubmitBlockResponse {
    SubmitBlockResponse::Rejected { kind: "INVALID_TIPS".into(), message: "no such tip".into() }
}

fn rejected_transaction() -> SubmitTransactionResponse {
    SubmitTransactionResponse::Rejected { kind: "INVALID_TX_FEE".into(), message: "too low".into() }
}

#[tokio::test(start_paused = true)]
async fn block_is_broadcast_concurrently_and_reaches_slow_nodes() {
    let (fixture, daemons) = three_nodes().await;
    for slow in [1, 2] {
        fixture.daemons[&slow].hold(Some("submit_block"));
    }
    let before = Instant::now();
    let response = daemons.submit_block(&header(101)).await.unwrap();
    assert_eq!(response, SubmitBlockResponse::Accepted);
    assert_eq!(before.elapsed(), Duration::ZERO, "nobody waited for anybody");
    eventually("all have begun", || {
        fixture.daemons.values().all(|it| it.started("submit_block") == 1)
    })
    .await;
    assert_eq!(fixture.daemons[&3].finished("submit_block"), 1);
    assert_eq!(fixture.daemons[&1].finished("submit_block"), 0);
    for slow in [1, 2] {
        fixture.daemons[&slow].hold(None);
    }
    eventually("all have it", || {
        fixture.daemons.values().all(|it| it.finished("submit_block") == 1)
    })
    .await;
}

#[tokio::test(start_paused = true)]
async fn block_broadcast_survives_caller_cancellation() {
    let (fixture, daemons) = three_nodes().await;
    let cancelled = time::timeout(Duration::ZERO, daemons.submit_block(&header(101))).await;
    drop(cancelled);
    eventually("all have it", || {
        fixture.daemons.values().all(|it| it.finished("submit_block") == 1)
    })
    .await;
}

#[tokio::test(start_paused = true)]
async fn block_is_accepted_if_any_node_accepts_it() {
    let (fixture, daemons) = three_nodes().await;
    fixture.daemons[&1].set(|state| state.block_response = Some(rejected_block()));
    fixture.link(2, Link::Down);
    let response = daemons.submit_block(&header(101)).await.unwrap();
    assert_eq!(response, SubmitBlockResponse::Accepted);

    fixture.daemons[&3]
        .set(|state| state.block_response = Some(SubmitBlockResponse::AlreadyInChain));
    let response = daemons.submit_block(&header(101)).await.unwrap();
    assert_eq!(response, SubmitBlockResponse::AlreadyInChain);

    fixture.daemons[&3].set(|state| state.block_response = Some(rejected_block()));
    let response = daemons.submit_block(&header(101)).await.unwrap();
    assert_eq!(response, rejected_block(), "a node that is down says nothing");
}

#[tokio::test(start_paused = true)]
async fn unknown_block_outcome_overrides_rejections() {
    let (fixture, daemons) = three_nodes().await;
    for daemon in fixture.daemons.values() {
        daemon.set(|state| state.block_response = Some(rejected_block()));
    }
    for link in [Link::ResponseLost, Link::Hangs] {
        fixture.link(2, link);
        let error = daemons.submit_block(&header(101)).await.expect_err("open");
        assert!(error.is_ambiguous(), "{error}");
    }
    fixture.link(2, Link::Works);
    fixture.daemons[&3].set(|state| state.block_response = None);
    let error = daemons.submit_block(&header(101)).await.expect_err("open");
    assert!(error.is_ambiguous(), "{error}");
}

#[tokio::test(start_paused = true)]
async fn unknown_transaction_outcome_on_trusted_node_overrides_rejections() {
    let (fixture, daemons) = three_nodes().await;
    for daemon in fixture.daemons.values() {
        daemon.set(|state| state.transaction_response = Some(rejected_transaction()));
    }
    fixture.link(2, Link::ResponseLost);
    let error = daemons.submit_transaction(&[1]).await.expect_err("open");
    assert!(error.is_ambiguous(), "{error}");
    // Node 2 is no longer trusted, so the other nodes' response is used.
    let response = daemons.submit_transaction(&[1]).await.unwrap();
    assert_eq!(response, rejected_transaction());
    assert_eq!(fixture.daemons[&2].finished("submit_transaction"), 2);
}

#[tokio::test(start_paused = true)]
async fn node_without_daemons_submits_through_peers() {
    let (fixture, daemons) = three_nodes().await;
    fixture.set_daemon_online(1, false).await;
    let response = daemons.submit_block(&header(101)).await.unwrap();
    assert_eq!(response, SubmitBlockResponse::Accepted);
    let response = daemons.submit_transaction(&[1]).await.unwrap();
    assert_eq!(response, SubmitTransactionResponse::Accepted);
}

#[tokio::test(start_paused = true)]
async fn untrusted_node_does_not_override_trusted_responses() {
    let (fixture, daemons) = three_nodes().await;
    for id in [1, 2] {
        let daemon = &fixture.daemons[&id];
        daemon.set(|state| state.transaction_response = Some(rejected_transaction()));
    }
    // Node 3 responds only to submissions.
    fixture.daemons[&3].hold(Some("info"));
    eventually("node 3 is not heard any more", || daemons.healthy_members().len() == 2).await;
    let response = daemons.submit_transaction(&[1]).await.unwrap();
    assert_eq!(response, rejected_transaction());
    let submissions = fixture.daemons[&3].finished("submit_transaction");
    assert_eq!(submissions, 1, "it may still pass it on");
}
