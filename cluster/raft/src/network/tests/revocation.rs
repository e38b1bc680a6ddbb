//! Revocation of certificates that were renewed.

use std::fs;

use raftpool_testkit::{assert_contains, eventually_async};

use super::fixture::{TestClient, TestCluster, now_ms};
use crate::network::{PeerClient, peer};
use crate::trust::certificates::NodeKey;

/// Has node 1 renew the certificate of node 2 that `holder` presents, and returns it with its key.
async fn renew(cluster: &TestCluster, holder: &TestClient) -> (String, NodeKey) {
    let key = NodeKey::generate().unwrap();
    let request = peer::RenewRequest { public_key: key.public_key().into() };
    match holder.call(&cluster.peer(1), request, PeerClient::renew).await.unwrap().result {
        Some(peer::renew_response::Result::Certificate(certificate)) => (certificate, key),
        other => panic!("{other:?}"),
    }
}

async fn renewed_copy(cluster: &TestCluster, holder: &TestClient) -> TestClient {
    let (certificate, key) = renew(cluster, holder).await;
    let directory = tempfile::tempdir().unwrap();
    key.install(directory.path(), &certificate, cluster.authority.certificate_pem(), None).unwrap();
    TestClient::new(directory.path(), 2)
}

/// Issues a certificate for node 2 as if that had happened earlier, and has it loaded.
fn issue(cluster: &TestCluster, minutes_ago: u64) {
    let issued_at_ms = now_ms() - minutes_ago * 60_000;
    cluster.authority.issue(&cluster.certificates(2), 2, &[], issued_at_ms).unwrap();
    let store = cluster.nodes[&2].certificates.as_ref().unwrap();
    store.reload().unwrap();
    assert_eq!(store.node_from_ms() / 1_000 + 3_600, issued_at_ms / 1_000);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn revocation_ends_copies_that_were_renewed_after_the_new_certificate_was_issued() {
    let cluster = TestCluster::three_nodes().await;
    let (one, two) = (&cluster.nodes[&1], &cluster.nodes[&2]);
    cluster.authority.share_key(&cluster.certificates(1)).unwrap();
    issue(&cluster, 40);
    let oldest = cluster.client(2);
    issue(&cluster, 30);
    one.revoke(2).await.unwrap();
    assert_contains(oldest.status(&cluster.peer(1)).await.unwrap_err(), "was revoked");

    let stolen = cluster.client(2);
    issue(&cluster, 20);
    let copy = renewed_copy(&cluster, &stolen).await;
    let copy_of_copy = renewed_copy(&cluster, &copy).await;
    assert_eq!(copy_of_copy.status(&cluster.peer(1)).await, Ok(1));
    one.revoke(2).await.unwrap();
    for client in [&stolen, &copy, &copy_of_copy] {
        assert_contains(client.status(&cluster.peer(1)).await.unwrap_err(), "was revoked");
    }

    // The node's own renewal is accepted, but is no substitute for issuing a certificate.
    let own = renewed_copy(&cluster, &cluster.client(2)).await;
    assert_eq!(own.status(&cluster.peer(1)).await, Ok(1));
    let (certificate, key) = renew(&cluster, &own).await;
    fs::write(two.config.data_directory.join("certificate.pem"), certificate + &key.pem()).unwrap();
    eventually_async("it is in use", async || two.status_message().is_certificate_renewed).await;
    assert_contains(one.revoke(2).await.unwrap_err(), "raftpool cluster issue");
    cluster.shutdown().await;
}
