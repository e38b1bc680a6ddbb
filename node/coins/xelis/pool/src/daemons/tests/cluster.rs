//! Tests of reads: local daemons first, failover to other nodes, and "not found" results.

use std::time::Duration;

use raftpool_xelis_chain::{
    ChainError, ChainReader, Hash, MiningDaemon, PayoutDaemon, SubmitBlockResponse,
    SubmitTransactionResponse,
};
use tokio::time::Instant;

use super::fakes::{block, execution, header, ordered_blocks, pool, template};
use super::fixture::{DaemonFixture, Link, eventually, with_timeout};

const HASH: Hash = Hash([5; 32]);

#[tokio::test(start_paused = true)]
async fn uses_peer_templates_until_local_daemons_recover() {
    let fixture = DaemonFixture::start(3);
    let daemons = fixture.cluster_daemons(1);
    assert_eq!(daemons.template(&pool()).await.unwrap(), template(101));
    assert!(daemons.reads_locally());

    fixture.set_daemon_online(1, false).await;
    assert_eq!(daemons.template(&pool()).await.unwrap(), template(201));
    assert!(!daemons.reads_locally());

    // The next node takes over when this one fails, and then stays preferred.
    fixture.set_daemon_online(2, false).await;
    assert_eq!(daemons.template(&pool()).await.unwrap(), template(301));
    fixture.set_daemon_online(2, true).await;
    eventually("node 2 is heard again", || daemons.healthy_members().len() == 2).await;
    assert_eq!(daemons.template(&pool()).await.unwrap(), template(301));
    assert_eq!(fixture.request_targets(1, "template"), [2, 2, 3, 3]);

    fixture.set_daemon_online(1, true).await;
    assert_eq!(daemons.template(&pool()).await.unwrap(), template(101));
    assert!(daemons.reads_locally());
}

#[tokio::test(start_paused = true)]
async fn hung_local_daemons_fail_over_to_peers() {
    let fixture = DaemonFixture::start(2);
    let daemons = fixture.cluster_daemons(1);
    fixture.set_daemon_online(1, true).await;
    fixture.daemons[&1].hold(Some("template"));
    let before = Instant::now();
    let response = with_timeout("a template", daemons.template(&pool())).await;
    assert_eq!(response.unwrap(), template(201));
    assert_eq!(before.elapsed(), Duration::from_secs(2));
}

#[tokio::test(start_paused = true)]
async fn hung_node_times_out_and_is_queried_last() {
    let fixture = DaemonFixture::start(3);
    let daemons = fixture.cluster_daemons(1);
    eventually("all nodes have answered", || daemons.healthy_members().len() == 3).await;
    fixture.set_daemon_online(1, false).await;
    fixture.link(2, Link::Hangs);
    let before = Instant::now();
    assert_eq!(daemons.template(&pool()).await.unwrap(), template(301));
    assert_eq!(before.elapsed(), Duration::from_secs(2));
    let before = Instant::now();
    assert_eq!(daemons.template(&pool()).await.unwrap(), template(301));
    assert_eq!(before.elapsed(), Duration::ZERO);
}

#[tokio::test(start_paused = true)]
async fn all_reads_fail_over_to_another_node() {
    let fixture = DaemonFixture::start(2);
    let daemons = fixture.cluster_daemons(1);
    fixture.set_daemon_online(1, false).await;
    assert_eq!(daemons.info().await.unwrap().height, 200);
    assert_eq!(daemons.sync_status().await.unwrap().our_topoheight, 210);
    assert_eq!(daemons.nonce(&pool()).await.unwrap(), 1_200);
    assert_eq!(daemons.stable_nonce(&pool()).await.unwrap(), 1_199);
    assert_eq!(daemons.block(HASH).await.unwrap(), Some(block(HASH)));
    assert_eq!(daemons.execution(HASH).await.unwrap(), Some(execution()));
    assert!(daemons.is_pending(HASH).await.unwrap());
    let blocks = daemons.ordered_blocks(7, 9).await.unwrap();
    assert_eq!(blocks, ordered_blocks(7, 9));
}

#[tokio::test(start_paused = true)]
async fn not_found_is_returned_only_if_no_node_has_a_result() {
    let fixture = DaemonFixture::start(3);
    let daemons = fixture.cluster_daemons(1);
    fixture.set_daemon_online(1, false).await;
    fixture.daemons[&2].set(|state| state.has_data = false);
    assert_eq!(daemons.block(HASH).await.unwrap(), Some(block(HASH)));
    assert_eq!(daemons.execution(HASH).await.unwrap(), Some(execution()));
    assert!(daemons.is_pending(HASH).await.unwrap());

    fixture.daemons[&3].set(|state| state.has_data = false);
    assert_eq!(daemons.block(HASH).await.unwrap(), None);
    assert_eq!(daemons.execution(HASH).await.unwrap(), None);
    assert!(!daemons.is_pending(HASH).await.unwrap());
}

#[tokio::test(start_paused = true)]
async fn local_error_is_returned_when_no_node_responds() {
    let fixture = DaemonFixture::start(3);
    let daemons = fixture.cluster_daemons(1);
    fixture.set_daemon_online(1, false).await;
    fixture.link(2, Link::Down);
    fixture.link(3, Link::Rejects);
    let error = daemons.info().await.expect_err("nobody answers");
    assert!(error.to_string().contains("it is off"), "{error}");
}

/// Two nodes without daemons would otherwise forward requests in a loop.
#[tokio::test(start_paused = true)]
async fn requests_are_not_forwarded_twice() {
    let fixture = DaemonFixture::start(3);
    let all = [1, 2, 3].map(|id| fixture.cluster_daemons(id));
    fixture.set_daemon_online(1, false).await;
    fixture.set_daemon_online(2, false).await;
    assert_eq!(all[0].template(&pool()).await.unwrap(), template(301));
    all[0].submit_block(&header(301)).await.unwrap();
    eventually("the block went to both", || {
        let mut targets = fixture.request_targets(1, "submit_block");
        targets.sort_unstable();
        targets == [2, 3]
    })
    .await;
    for node_id in [2, 3] {
        assert!(fixture.request_targets(node_id, "template").is_empty());
        assert!(fixture.request_targets(node_id, "submit_block").is_empty());
    }
}

#[tokio::test(start_paused = true)]
async fn only_responsive_nodes_are_used_for_cross_checks() {
    let fixture = DaemonFixture::start(3);
    let daemons = fixture.cluster_daemons(1);
    let names = || {
        let mut names: Vec<String> = daemons.healthy_members().iter().map(|it| it.name()).collect();
        names.sort();
        names
    };
    eventually("all have an opinion", || names() == ["fake", "node 2", "node 3"]).await;

    fixture.link(2, Link::Hangs);
    eventually("node 2 has none", || names() == ["fake", "node 3"]).await;
    fixture.link(2, Link::Works);
    eventually("node 2 has one again", || names().len() == 3).await;

    fixture.set_daemon_online(3, false).await;
    eventually("node 3 has none", || names() == ["fake", "node 2"]).await;
    fixture.set_daemon_online(1, false).await;
    eventually("only node 2 has one", || names() == ["node 2"]).await;
    let sources = daemons.healthy_members();
    fixture.daemons[&2].set(|state| state.has_data = false);
    assert_eq!(sources[0].block(HASH).await.unwrap(), None);
}

#[tokio::test(start_paused = true)]
async fn membership_changes_are_followed() {
    let fixture = DaemonFixture::start(3);
    *fixture.members.lock() = vec![1, 2];
    let daemons = fixture.cluster_daemons(1);
    eventually("node 2 is heard", || daemons.healthy_members().len() == 2).await;
    fixture.set_daemon_online(1, false).await;
    assert_eq!(daemons.info().await.unwrap().height, 200);

    *fixture.members.lock() = vec![1, 3];
    assert_eq!(daemons.healthy_members().len(), 0, "node 3 was not heard yet");
    assert_eq!(daemons.info().await.unwrap().height, 300);
    daemons.submit_block(&header(301)).await.unwrap();
    eventually("node 3 has the block", || fixture.daemons[&3].finished("submit_block") == 1).await;
    assert_eq!(fixture.daemons[&2].started("submit_block"), 0);
}

#[tokio::test(start_paused = true)]
async fn standalone_node_uses_only_local_daemons() {
    let fixture = DaemonFixture::start(1);
    let daemons = fixture.cluster_daemons(1);
    assert_eq!(daemons.name(), "fake");
    assert_eq!(daemons.template(&pool()).await.unwrap(), template(101));
    assert_eq!(daemons.nonce(&pool()).await.unwrap(), 1_100);
    let response = daemons.submit_block(&header(101)).await.unwrap();
    assert_eq!(response, SubmitBlockResponse::Accepted);
    let response = daemons.submit_transaction(&[1]).await.unwrap();
    assert_eq!(response, SubmitTransactionResponse::Accepted);
    assert_eq!(daemons.healthy_members().len(), 1);
    fixture.daemons[&1].set(|state| state.has_data = false);
    assert_eq!(daemons.block(HASH).await.unwrap(), None);

    // Only the daemon client's own timeout applies.
    fixture.daemons[&1].hold(Some("template"));
    let long = Duration::from_secs(60);
    let waited = tokio::time::timeout(long, daemons.template(&pool())).await;
    assert!(waited.is_err(), "{waited:?}");
    fixture.daemons[&1].hold(None);

    fixture.set_daemon_online(1, false).await;
    let errors = [daemons.template(&pool()).await.map(drop), daemons.block(HASH).await.map(drop)];
    for error in errors {
        assert!(matches!(error, Err(ChainError::NoHealthyDaemon { .. })), "{error:?}");
    }
    assert!(daemons.reads_locally());
    assert!(daemons.healthy_members().is_empty());
}
