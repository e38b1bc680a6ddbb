//! CA rotation: its authorization, interruptions and concurrent coordinators.

use std::sync::Arc;

use raftpool_ledger::COMMAND_VERSION;
use raftpool_testkit::{assert_contains, eventually_async};
use tokio::time::Instant;

use super::fixture::{DEADLINE, TestClient, TestCluster, now_ms};
use crate::network::peer::rotate_authority_request::{Authorization, Step};
use crate::network::{Channels, Dialer, PeerClient, Purpose, peer};
use crate::testing::identity;
use crate::trust::certificates::{AuthorityKey, CertificateStore, Claim, NodeKey};
use crate::trust::rotation::Rotation;
use crate::{CertificateAuthority, Identity};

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
    let mut rotation = Rotation::new(cluster.nodes[&id].clone(), None).await.unwrap();
    for _ in 0..calls {
        rotation.advance().await.unwrap();
    }
    rotation
}

async fn rotate(cluster: &TestCluster, id: u64, offline_key: Option<&str>) -> Result<(), String> {
    let rotation = Rotation::new(cluster.nodes[&id].clone(), offline_key).await?;
    rotation.run().await.map(drop).map_err(|error| error.to_string())
}

/// Starts three voters, of which `holders` have the CA key.
async fn cluster_with_key_on(holders: &[u64]) -> TestCluster {
    let cluster = TestCluster::three_nodes().await;
    for id in holders {
        cluster.authority.share_key(&cluster.certificates(*id)).unwrap();
    }
    for node in cluster.nodes.values() {
        eventually_async("it knows the voters", async || node.status().voters.len() == 3).await;
    }
    cluster
}

fn holders(cluster: &TestCluster) -> [bool; 3] {
    [1, 2, 3].map(|id| cluster.nodes[&id].authority().unwrap().is_some())
}

fn trusted_counts(cluster: &TestCluster) -> [usize; 3] {
    [1, 2, 3].map(|id| cluster.nodes[&id].trusted_authorities().unwrap().matches("BEGIN").count())
}

/// Sends one step from node `from` to node `to`, without the coordinator's own checks.
async fn send(
    cluster: &TestCluster,
    (from, to): (u64, u64),
    new: &CertificateAuthority,
    step: Step,
    authorization: Option<Authorization>,
) -> Result<(), String> {
    let request = peer::RotateAuthorityRequest {
        authority: new.certificate_pem().to_owned(),
        step: Some(step),
        authorization,
        key: String::new(),
    };
    let (client, peer) = (cluster.client(from), cluster.peer(to));
    let taken = client.call(&peer, request, PeerClient::rotate_authority).await;
    taken.map(drop).map_err(|error| error.to_string())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn member_trusts_a_new_ca_only_with_a_proof_for_that_rotation() {
    let cluster = cluster_with_key_on(&[]).await;
    let (new, other) = (cluster.authority("new"), cluster.authority("other"));
    let proof = |signer: &CertificateAuthority, holder, new: &CertificateAuthority| {
        let directory = tempfile::tempdir().unwrap();
        signer.issue(directory.path(), 1, &[], now_ms()).unwrap();
        let material = CertificateStore::open(directory.path(), identity(1)).unwrap().current();
        let key = AuthorityKey::parse_trusted(signer.key_pem(), &material.trust).unwrap();
        let claim = Claim { holder, new_authority: new.certificate_pem() };
        Some(Authorization::Proof(key.prove(&claim).unwrap().into()))
    };
    let (current, three) = (&cluster.authority, identity(3));
    for (authorization, reason) in [
        (None, "sent no proof of the CA key"),
        (Some(Authorization::ByConsent(true)), "allow-rotation 3` on 1 of nodes 1, 2"),
        (Some(Authorization::Proof(Vec::new().into())), "has not proven"),
        (proof(&new, three, &new), "has not proven"),
        (proof(current, three, &other), "has not proven"),
        (proof(current, identity(2), &new), "has not proven"),
        (proof(current, Identity { cluster_id: [0xee; 16], ..three }, &new), "has not proven"),
    ] {
        let taken = send(&cluster, (3, 1), &new, Step::Trust(true), authorization).await;
        assert_contains(taken.unwrap_err(), reason);
    }
    let retire = || Step::Retire(String::new());
    assert!(send(&cluster, (3, 1), &new, retire(), None).await.is_err());
    assert_contains(rotate(&cluster, 3, None).await.unwrap_err(), "does not have the CA key");
    let wrong = rotate(&cluster, 3, Some(other.key_pem())).await;
    assert_contains(wrong.unwrap_err(), "does not belong to the cluster's current CA");
    assert_eq!(trusted_counts(&cluster), [1, 1, 1]);

    send(&cluster, (3, 1), &new, Step::Trust(true), proof(current, three, &new)).await.unwrap();
    assert!(send(&cluster, (2, 1), &new, retire(), None).await.is_err(), "not its rotation");
    assert_eq!(trusted_counts(&cluster), [2, 1, 1]);
    rotate(&cluster, 3, Some(current.key_pem())).await.unwrap();
    assert_eq!((trusted_counts(&cluster), holders(&cluster)), ([1, 1, 1], [false, false, true]));
    let retired = rotate(&cluster, 2, Some(current.key_pem())).await;
    assert_contains(retired.unwrap_err(), "does not belong to the cluster's current CA");
    cluster.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn consent_replaces_a_lost_key_for_one_rotation_by_one_node() {
    let cluster = cluster_with_key_on(&[]).await;
    let (new, other) = (cluster.authority("new"), cluster.authority("other"));
    let trust = async |route, authority: &CertificateAuthority| {
        let by_consent = Some(Authorization::ByConsent(true));
        send(&cluster, route, authority, Step::Trust(true), by_consent).await
    };
    cluster.nodes[&3].allow_rotation(3);
    assert!(trust((3, 1), &new).await.is_err(), "its own consent");
    cluster.nodes[&1].allow_rotation(2);
    assert!(trust((3, 1), &new).await.is_err(), "for another node");
    assert!(trust((3, 2), &new).await.is_err(), "for another node");

    cluster.nodes[&1].allow_rotation(3);
    trust((3, 1), &new).await.unwrap();
    assert!(trust((3, 1), &other).await.is_err(), "used");
    assert!(trust((3, 2), &other).await.is_err(), "used");
    trust((3, 2), &new).await.unwrap();
    assert_contains(rotate(&cluster, 3, None).await.unwrap_err(), "allow-rotation 3");

    cluster.nodes[&1].allow_rotation(3);
    let rotation = Rotation::new(cluster.nodes[&3].clone(), None).await.unwrap();
    assert!(rotation.is_by_consent());
    rotation.run().await.unwrap();
    assert_all_connect(&cluster, "rotated").await;
    assert_eq!((trusted_counts(&cluster), holders(&cluster)), ([1, 1, 1], [false, false, true]));
    assert_eq!(cluster.nodes[&1].consent_message(), None);
    cluster.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn any_holder_can_repeat_a_rotation_wherever_it_stops() {
    let cluster = cluster_with_key_on(&[2, 3]).await;
    // In each step, and while only one holder has the new key or only one member has dropped the old.
    for (calls, repeater) in [(2, 3), (5, 2), (5, 3), (8, 3), (10, 2), (10, 3)] {
        rotate_partly(&cluster, 2, calls).await;
        let repeated = rotate(&cluster, repeater, None).await;
        assert_eq!(repeated, Ok(()), "on node {repeater} after {calls} calls");
        assert_eq!(holders(&cluster), [false, true, true]);
    }
    // The retired key, which is still provisioned, no longer makes a node a holder.
    std::fs::remove_file(cluster.nodes[&3].config.data_directory.join("ca/ca.key")).unwrap();
    rotate(&cluster, 2, None).await.unwrap();
    assert_eq!(holders(&cluster), [false, true, false]);
    cluster.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn old_ca_is_useless_after_a_rotation_even_on_open_connections() {
    let mut cluster = cluster_with_key_on(&[3]).await;
    cluster.start(9, Vec::new()).await;
    let leadership = cluster.nodes[&1].status().leadership;
    let incoming = cluster.client_with_authority(&cluster.authority, 3);
    assert_eq!(incoming.status(&cluster.peer(1)).await, Ok(1));
    let channels = cluster.nodes[&1].channels().unwrap();
    let address = cluster.address(9);
    let outgoing = channels.link((9, &address), Purpose::Forward, Instant::now() + DEADLINE);
    let mut outgoing = outgoing.await.unwrap().client;
    outgoing.ping(channels.request(9, peer::PingRequest::default())).await.unwrap();

    rotate(&cluster, 2, Some(cluster.authority.key_pem())).await.unwrap();

    assert!(incoming.status(&cluster.peer(1)).await.is_err());
    assert!(outgoing.ping(channels.request(9, peer::PingRequest::default())).await.is_err());
    assert_all_connect(&cluster, "rotated").await;
    assert_eq!(cluster.nodes[&1].status().leadership, leadership);
    assert_eq!(holders(&cluster), [false, true, true]);

    // Provisioning the old CA again has no effect, but an unrelated one replaces the rotated one.
    cluster.authority.issue(&cluster.certificates(1), 1, &[], now_ms() + 60_000).unwrap();
    assert_all_connect(&cluster, "old files").await;
    let one = &cluster.nodes[&1];
    one.finalize(COMMAND_VERSION, "test", "upgraded").await.unwrap();
    eventually_async("it is reported", async || one.ignored_certificate().is_some()).await;
    assert_contains(cluster.nodes[&2].revoke(1).await.unwrap_err(), "node.pem is ignored");
    assert_eq!(cluster.nodes[&2].ignored_certificate(), None);
    cluster.shutdown().await;
    let unrelated = cluster.authority("unrelated");
    unrelated.issue(&cluster.certificates(1), 1, &[], now_ms()).unwrap();
    assert_eq!(reopen(&cluster, 1).current().trust.pem.trim(), unrelated.certificate_pem().trim());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn members_trust_each_other_wherever_a_rotation_stops_or_is_overtaken() {
    let cluster = cluster_with_key_on(&[2, 3]).await;
    // A rotation of three members takes twelve calls.
    for (calls, overtaking_calls) in [(2, 1), (5, 4), (7, 5), (10, 5), (3, 12)] {
        let context = format!("after {calls} and {overtaking_calls} calls");
        let mut first = rotate_partly(&cluster, 2, calls).await;
        assert_all_connect(&cluster, &context).await;
        rotate_partly(&cluster, 3, overtaking_calls).await;
        while first.advance().await.is_ok() {
            assert!(!first.is_done(), "{context}");
        }
        assert_all_connect(&cluster, &context).await;
    }
    assert_eq!(trusted_counts(&cluster), [1, 1, 1]);
    cluster.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unfinished_rotation_is_reported_and_signs_nothing() {
    let cluster = cluster_with_key_on(&[1]).await;
    rotate_partly(&cluster, 1, 3).await;
    let request =
        peer::RenewRequest { public_key: NodeKey::generate().unwrap().public_key().into() };
    let renewed = cluster.client(2).call(&cluster.peer(1), request, PeerClient::renew).await;
    assert!(matches!(renewed.unwrap().result, Some(peer::renew_response::Result::Refused(_))));
    assert_contains(cluster.nodes[&3].authority_problem().unwrap(), "cluster ca rotate");
    rotate(&cluster, 1, None).await.unwrap();
    assert!(cluster.nodes[&1].authority().unwrap().is_some());
    cluster.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn removal_exposes_the_newest_ca_until_the_next_rotation() {
    let cluster = cluster_with_key_on(&[1, 2, 3]).await;
    let is_exposed = |id| cluster.nodes[&id].is_authority_exposed();
    // Node 3 receives the new key, and the other two then drop the old CA.
    let mut first = rotate_partly(&cluster, 1, 10).await;
    assert!(!is_exposed(1) && !is_exposed(2));
    cluster.nodes[&1].remove(3, true).await.unwrap();
    first.advance().await.unwrap();
    assert_eq!(trusted_counts(&cluster)[..2], [1, 1]);
    eventually_async("both know of it", async || is_exposed(1) && is_exposed(2)).await;

    rotate(&cluster, 2, None).await.unwrap();
    assert!(!is_exposed(1) && !is_exposed(2));
    cluster.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn member_that_misses_the_last_step_reports_the_exposed_key() {
    let cluster = cluster_with_key_on(&[1, 2, 3]).await;
    cluster.nodes[&1].remove(3, true).await.unwrap();
    let second = &cluster.nodes[&2];
    eventually_async("node 2 knows of it", async || second.is_authority_exposed()).await;
    rotate_partly(&cluster, 1, 7).await;
    assert_eq!(trusted_counts(&cluster)[..2], [1, 2]);
    assert_contains(second.authority_problem().unwrap(), "may still have the CA key");
    cluster.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rotation_needs_a_voter() {
    let mut cluster = cluster_with_key_on(&[1]).await;
    let one = cluster.nodes[&1].clone();
    one.prepare_rotation(None).await.unwrap();

    cluster.start(4, Vec::new()).await;
    one.add_learner(4, &cluster.address(4)).await.unwrap();
    let taken = send(&cluster, (4, 1), &cluster.authority("other"), Step::Trust(true), None).await;
    assert_contains(taken.unwrap_err(), "node 4 is not a voter");
    cluster.shutdown().await;
}
