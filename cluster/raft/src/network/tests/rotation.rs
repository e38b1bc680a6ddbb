//! CA rotation, with interruptions and concurrent coordinators.

use std::sync::Arc;

use raftpool_ledger::COMMAND_VERSION;
use raftpool_testkit::assert_contains;
use tokio::time::Instant;

use super::fixture::{DEADLINE, TestClient, TestCluster, now_ms};
use crate::certificates::{CertificateStore, NodeKey};
use crate::network::{Channels, Dialer, PeerClient, Purpose, peer};
use crate::rotation::Rotation;
use crate::testing::identity;

/// Loads a node's certificates from its disk, as after a restart.
fn reopen(cluster: &TestCluster, id: u64) -> CertificateStore {
    let data = &cluster.nodes[&id].config.data_directory;
    CertificateStore::open_renewed(&cluster.certificates(id), data, identity(id), None).unwrap()
}

/// A handshake is mutual, so one direction covers both.
async fn assert_all_connect(cluster: &TestCluster, context: &str) {
    for (from, to) in [(1, 2), (2, 3), (3, 1)] {
        let store = Arc::new(reopen(cluster, from));
        let dialer = Dialer::new(None).unwrap();
        let client = TestClient(Channels::new(identity(from), 7, store, Arc::default(), dialer));
        assert_eq!(client.status(&cluster.peer(to)).await, Ok(to), "{context}");
    }
}

async fn rotate_partly(cluster: &TestCluster, id: u64, calls: usize) -> Rotation {
    let mut rotation = Rotation::new(cluster.nodes[&id].clone()).await.unwrap();
    for _ in 0..calls {
        rotation.advance().await.unwrap();
    }
    rotation
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn old_ca_is_useless_after_a_rotation_even_on_open_connections() {
    let mut cluster = TestCluster::three_nodes().await;
    cluster.authority.share_key(&cluster.certificates(3)).unwrap();
    cluster.start(9, Vec::new()).await;
    let leadership = cluster.nodes[&1].status().leadership;
    let incoming = cluster.client_with_authority(&cluster.authority, 3);
    assert_eq!(incoming.status(&cluster.peer(1)).await, Ok(1));
    let channels = cluster.nodes[&1].channels().unwrap();
    let address = cluster.address(9);
    let outgoing = channels.link((9, &address), Purpose::Forward, Instant::now() + DEADLINE);
    let mut outgoing = outgoing.await.unwrap().client;
    outgoing.ping(channels.request(9, peer::PingRequest {})).await.unwrap();

    cluster.nodes[&2].rotate_authority().await.unwrap();

    assert!(incoming.status(&cluster.peer(1)).await.is_err());
    assert!(outgoing.ping(channels.request(9, peer::PingRequest {})).await.is_err());
    assert_all_connect(&cluster, "rotated").await;
    assert_eq!(cluster.nodes[&1].status().leadership, leadership);
    let holders = [1, 2, 3].map(|id| cluster.nodes[&id].authority().unwrap().is_some());
    assert_eq!(holders, [false, true, true]);

    // Provisioning the old CA again has no effect, but an unrelated one replaces the rotated one.
    cluster.authority.issue(&cluster.certificates(1), 1, &[], now_ms() + 60_000).unwrap();
    assert_all_connect(&cluster, "old files").await;
    cluster.shutdown().await;
    let unrelated = cluster.authority("unrelated");
    unrelated.issue(&cluster.certificates(1), 1, &[], now_ms()).unwrap();
    assert_eq!(reopen(&cluster, 1).current().trust.pem.trim(), unrelated.certificate_pem().trim());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn members_trust_each_other_wherever_a_rotation_stops_or_is_overtaken() {
    let cluster = TestCluster::three_nodes().await;
    // A rotation of three members takes nine calls.
    for (calls, overtaking_calls) in [(2, 1), (5, 4), (7, 5), (3, 9)] {
        let context = format!("after {calls} and {overtaking_calls} calls");
        let mut first = rotate_partly(&cluster, 2, calls).await;
        assert_all_connect(&cluster, &context).await;
        rotate_partly(&cluster, 3, overtaking_calls).await;
        while first.advance().await.is_ok() {
            assert!(!first.is_done(), "{context}");
        }
        assert_all_connect(&cluster, &context).await;
    }
    for node in cluster.nodes.values() {
        assert_eq!(node.trusted_authorities().unwrap().matches("BEGIN").count(), 1);
    }
    cluster.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unfinished_rotation_is_reported_and_signs_nothing() {
    let cluster = TestCluster::three_nodes().await;
    cluster.authority.share_key(&cluster.certificates(1)).unwrap();
    rotate_partly(&cluster, 1, 3).await;
    let request =
        peer::RenewRequest { public_key: NodeKey::generate().unwrap().public_key().into() };
    let renewed = cluster.client(2).call(&cluster.peer(1), request, PeerClient::renew).await;
    assert!(matches!(renewed.unwrap().result, Some(peer::renew_response::Result::Refused(_))));
    assert_contains(cluster.nodes[&3].authority_problem().unwrap(), "cluster ca rotate");
    cluster.nodes[&3].rotate_authority().await.unwrap();
    assert!(cluster.nodes[&1].authority().unwrap().is_some());
    cluster.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rotation_needs_a_finalized_upgrade_and_a_voter() {
    let mut cluster = TestCluster::three_nodes().await;
    let one = cluster.nodes[&1].clone();
    one.finalize(12, "test", "the version of 0.4.0").await.unwrap();
    assert_contains(one.check_rotation().await.unwrap_err(), "cluster finalize");
    one.finalize(COMMAND_VERSION, "test", "upgraded").await.unwrap();
    one.check_rotation().await.unwrap();

    cluster.start(4, Vec::new()).await;
    one.add_learner(4, &cluster.address(4)).await.unwrap();
    let request = peer::RotateAuthorityRequest {
        authority: cluster.authority("other").certificate_pem().to_owned(),
        step: Some(peer::rotate_authority_request::Step::Trust(true)),
    };
    let taken =
        cluster.client(4).call(&cluster.peer(1), request, PeerClient::rotate_authority).await;
    assert_contains(taken.unwrap_err(), "node 4 is not a voter");
    cluster.shutdown().await;
}
