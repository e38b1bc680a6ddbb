mod durability;
pub(crate) mod fixture;
mod keep_alive;
mod mining_only;
mod revocation;
mod rotation;
mod unauthorized;

use std::sync::Arc;

use openraft::raft::VoteRequest;
use raftpool_store::{Checkpoint, Vote};
use raftpool_testkit::{assert_contains, eventually_async};
use tokio::io::AsyncReadExt;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::crypto::ring;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName};
use tokio_rustls::rustls::{ClientConfig, RootCertStore};
use tonic::metadata::MetadataMap;
use tonic::{Code, Request};

use self::fixture::{DEADLINE, TestClient, TestCluster, now_ms};
use super::envelope::Caller;
use super::{ANY_NODE, PeerClient, PeerRpcError, Purpose, convert, envelope, peer, service};
use crate::testing::{CLUSTER, identity};
use crate::trust::certificates::{PeerCertificate, PeerName};
use crate::{EnrollmentError, Identity, Inviter};

#[tokio::test(flavor = "multi_thread")]
async fn peer_with_a_cluster_certificate_is_served() {
    let fixture = TestCluster::single_node().await;
    let two = fixture.client(2);
    let one = fixture.peer(1);
    assert_eq!(two.status(&one).await, Ok(1));
    fixture.shutdown().await;
    let gone = two.status(&one).await.unwrap_err();
    assert!(matches!(gone, PeerRpcError::NoResponse(_)), "{gone}");
}

#[tokio::test(flavor = "multi_thread")]
async fn channel_works_while_the_runtime_that_opened_it_is_blocked() {
    let fixture = TestCluster::single_node().await;
    let (two, address) = (fixture.client(2), fixture.address(1));
    let query = async |purpose| {
        let request = peer::StatusRequest {};
        two.0.call((1, &address), purpose, DEADLINE, request, PeerClient::status).await.map(drop)
    };
    // One connects before its first request, and the other with it.
    for purpose in [Purpose::Forward, Purpose::Control] {
        // This runtime makes no progress outside `block_on`.
        let other = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let opened = tokio::task::block_in_place(|| other.block_on(query(purpose)));
        let reused = query(purpose).await;
        other.shutdown_background();
        assert_eq!((opened, reused), (Ok(()), Ok(())), "{purpose:?}");
    }
    fixture.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn request_without_a_target_id_may_only_query_the_status() {
    let fixture = TestCluster::single_node().await;
    let two = fixture.client(2);
    let any_node = (ANY_NODE, fixture.address(1));
    assert_eq!(two.status(&any_node).await, Ok(1));
    let other = fixture.authority("other");
    let untrusted = fixture.client_with_authority(&other, 2).status(&any_node).await;
    assert!(untrusted.is_err(), "an authority of somebody else proves nothing");
    let admitted = two.call(&any_node, peer::AdmitRequest {}, PeerClient::admit);
    assert_contains(admitted.await.unwrap_err(), "may only query the status");
    fixture.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn caller_rejects_a_foreign_ca_and_the_wrong_node() {
    let fixture = TestCluster::single_node().await;
    let other = fixture.authority("other");
    let untrusted = fixture.client_with_authority(&other, 2).status(&fixture.peer(1)).await;
    let untrusted = untrusted.unwrap_err();
    assert_contains(untrusted, "certificate");
    // Call node 3 at the address of node 1.
    let two = fixture.client(2);
    let wrong = two.status(&(3, fixture.address(1))).await.unwrap_err();
    assert_contains(&wrong, "node-3.");
    assert_contains(&wrong, "node-1.");
    fixture.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn listener_rejects_a_foreign_or_missing_certificate() {
    let fixture = TestCluster::single_node().await;
    let trusted = std::fs::read(fixture.certificates(1).join("ca.pem")).unwrap();
    let foreign_certificates = fixture.root.path().join("strangers");
    let other = fixture.authority("other");
    other.issue(&foreign_certificates, 2, &[], now_ms()).unwrap();
    for has_certificate in [true, false] {
        let mut roots = RootCertStore::empty();
        roots.add(CertificateDer::from_pem_slice(&trusted).unwrap()).unwrap();
        #[expect(deprecated, reason = "ring is the only provider that is built")]
        let provider = Arc::new(ring::default_provider());
        let builder = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_root_certificates(roots);
        let config = if has_certificate {
            let chain =
                CertificateDer::from_pem_file(foreign_certificates.join("node.pem")).unwrap();
            let key = PemObject::from_pem_file(foreign_certificates.join("node.key")).unwrap();
            builder.with_client_auth_cert(vec![chain], key).unwrap()
        } else {
            builder.with_no_client_auth()
        };
        let socket = TcpStream::connect(fixture.address(1)).await.unwrap();
        let name = PeerName { cluster_id: CLUSTER, node_id: 1 };
        let name = ServerName::try_from(name.to_string()).unwrap();
        let connect = TlsConnector::from(Arc::new(config)).connect(name, socket);
        // In TLS 1.3, the client only sees the rejection on its first read.
        let error = match connect.await {
            Ok(mut stream) => stream.read_u8().await.unwrap_err(),
            Err(error) => error,
        };
        let error = error.to_string();
        let expected = if has_certificate {
            ["UnknownCA", "DecryptError"]
        } else {
            ["CertificateRequired", "CertificateRequired"]
        };
        assert!(expected.iter().any(|text| error.contains(text)), "{error}");
    }
    fixture.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn peer_cannot_impersonate_another_node() {
    let fixture = TestCluster::single_node().await;
    let two = fixture.client(2);
    let one = fixture.peer(1);
    let vote = convert::vote_message(&VoteRequest::new(Vote::new(99, 2), None));
    let unknown = two.call(&one, vote, PeerClient::vote).await.unwrap_err();
    assert_contains(unknown, "node 1 does not know node 2");
    let caller = Caller { node_id: 2, has_target: true, certificate_from_ms: 0, instance: 0 };
    let stolen = service::check_vote_owner(&Vote::new(99, 3), caller).unwrap_err();
    let stolen = stolen.message();
    assert!(stolen.contains("node 2 sent a request on behalf of node 3"), "{stolen}");

    // A non-member cannot propose, even with a valid certificate.
    let to = (1, one.1.as_str());
    let message = peer::ProposeRequest::default();
    let TestClient(channels) = two;
    let proposed = channels.call(to, Purpose::Forward, DEADLINE, message, PeerClient::propose);
    let proposed = proposed.await.unwrap_err();
    assert_contains(proposed, "node 2 is not a member");
    fixture.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn certificates_are_reloaded_at_run_time() {
    let fixture = TestCluster::single_node().await;
    let early = fixture.client(2);
    assert_eq!(early.status(&fixture.peer(1)).await, Ok(1));
    let peer_status = || fixture.nodes[&1].status().peer.unwrap();
    let before = peer_status();
    // Replace all files, including the CA.
    let next = fixture.authority("next");
    let certificates = fixture.certificates(1);
    next.issue(&certificates, 1, &[], now_ms() + 1_800_000).unwrap();
    let used =
        eventually_async("they are used", async || peer_status().certificate_generation != 1);
    tokio::time::timeout(DEADLINE, used).await.unwrap();
    let after = peer_status();
    let longer_ms = after.certificate_expires_at_ms - before.certificate_expires_at_ms;
    assert!((1_799_000..1_900_000).contains(&longer_ms), "{longer_ms}");

    let new = fixture.client_with_authority(&next, 3);
    assert_eq!(new.status(&fixture.peer(1)).await, Ok(1));
    let late = fixture.client(4);
    let late = late.status(&fixture.peer(1)).await.unwrap_err();
    assert_contains(late, "certificate");
    assert!(early.status(&fixture.peer(1)).await.is_err(), "a connection ends with its CA");
    fixture.shutdown().await;
}

#[test]
fn invalid_envelopes_are_rejected_with_a_clear_reason() {
    let me = identity(1);
    let mut other = identity(1);
    other.cluster_id = [0xc2; 16];
    let shown =
        |cluster_id| PeerCertificate { name: PeerName { cluster_id, node_id: 2 }, from_ms: 0 };
    let (shown, foreign) = (shown(CLUSTER), shown([0xc2; 16]));
    let call = |identity: Identity, from: u64, to: u64| {
        let identity = Identity { node_id: from, ..identity };
        let mut request = Request::new(());
        envelope::set_route(&mut request, identity, to);
        request.metadata().clone()
    };
    let rejection = |metadata: &MetadataMap, shown| {
        let status = envelope::check(metadata, shown, me).unwrap_err();
        assert_eq!(status.code(), Code::FailedPrecondition);
        status.message().to_owned()
    };
    let good = call(me, 2, 1);
    assert_eq!(envelope::check(&good, shown, me).unwrap().node_id, 2);
    let mut newer = good.clone();
    newer.insert("raftpool-protocol", 9.into());
    assert!(rejection(&newer, shown).contains("protocol version 9, but node 1 uses version 1"));
    assert!(rejection(&call(other, 2, 1), shown).contains(&hex::encode([0xc2; 16])));
    assert!(rejection(&call(me, 3, 1), shown).contains("claims to be node 3"));
    assert!(rejection(&call(me, 2, 4), shown).contains("for node 4, but this is node 1"));
    assert!(rejection(&MetadataMap::new(), shown).contains("missing `raftpool-protocol`"));
    assert!(rejection(&good, foreign).contains("certificate is for cluster"));
}

#[test]
fn status_has_the_latest_checkpoints_and_skips_malformed_ones() {
    let checkpoints: Vec<_> = (0..100_u8)
        .map(|number| Checkpoint { index: u64::from(number) * 64, digest: [number; 32] })
        .collect();
    let mut status = peer::StatusResponse {
        checkpoints: convert::checkpoint_messages(&checkpoints),
        ..Default::default()
    };
    assert_eq!(convert::checkpoints_of(&status), checkpoints[36..]);
    status.checkpoints[0].digest = vec![1; 31].into();
    assert_eq!(convert::checkpoints_of(&status), checkpoints[37..]);
}

#[tokio::test(flavor = "multi_thread")]
async fn joining_host_accepts_only_the_inviting_node_of_the_pinned_authority() {
    let cluster = TestCluster::single_node().await;
    let connect = async |node_id, authority_fingerprint| {
        let name = PeerName { cluster_id: CLUSTER, node_id };
        let inviter = Inviter { address: cluster.address(1), name, authority_fingerprint };
        inviter.connect().await.map(drop)
    };
    let (own, other) = (cluster.authority.fingerprint(), cluster.authority("other").fingerprint());
    connect(1, own).await.unwrap();
    assert!(matches!(connect(1, other).await, Err(EnrollmentError::OtherCluster)));
    assert!(matches!(connect(2, own).await, Err(EnrollmentError::NotAuthenticated(_))));
    cluster.shutdown().await;
}
