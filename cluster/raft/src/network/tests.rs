mod durability;
mod outsiders;
mod scene;

use std::sync::Arc;

use openraft::raft::VoteRequest;
use raftpool_store::{Checkpoint, Vote};
use tokio::io::AsyncReadExt;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::crypto::ring;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName};
use tokio_rustls::rustls::{ClientConfig, RootCertStore};
use tonic::metadata::MetadataMap;
use tonic::{Code, Request};

use self::scene::{DEADLINE, Holder, Scene, now_ms, until};
use super::envelope::Caller;
use super::{ANYBODY, AskError, PeerClient, Purpose, convert, envelope, peer, service};
use crate::Identity;
use crate::certificates::{PeerName, Shown};
use crate::testing::{CLUSTER, assert_says, identity};

#[tokio::test(flavor = "multi_thread")]
async fn peer_with_a_certificate_of_the_cluster_is_answered() {
    let scene = Scene::of_one().await;
    let two = scene.holder(2);
    let one = scene.peer(1);
    assert_eq!(two.status(&one).await, Ok(1));
    scene.shutdown().await;
    let gone = two.status(&one).await.unwrap_err();
    assert!(matches!(gone, AskError::NoAnswer(_)), "{gone}");
}

#[tokio::test(flavor = "multi_thread")]
async fn whoever_knows_only_the_address_may_ask_for_the_status_and_nothing_else() {
    let scene = Scene::of_one().await;
    let two = scene.holder(2);
    let anybody = (ANYBODY, scene.address(1));
    assert_eq!(two.status(&anybody).await, Ok(1));
    let other = scene.authority("other");
    let strange = scene.holder_of(&other, 2).status(&anybody).await;
    assert!(strange.is_err(), "an authority of somebody else proves nothing");
    let admitted = two.call(&anybody, peer::AdmitRequest {}, PeerClient::admit);
    assert_says(admitted.await.unwrap_err(), "may only query the status");
    scene.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn other_authority_and_other_target_are_refused_by_the_caller() {
    let scene = Scene::of_one().await;
    let other = scene.authority("other");
    let strange = scene.holder_of(&other, 2).status(&scene.peer(1)).await;
    let strange = strange.unwrap_err();
    assert_says(strange, "certificate");
    // Call node 3 at the address of node 1.
    let two = scene.holder(2);
    let wrong = two.status(&(3, scene.address(1))).await.unwrap_err();
    assert_says(&wrong, "node-3.");
    assert_says(&wrong, "node-1.");
    scene.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn certificate_of_another_authority_or_none_is_refused_by_the_listener() {
    let scene = Scene::of_one().await;
    let trusted = std::fs::read(scene.certificates(1).join("ca.pem")).unwrap();
    let strangers = scene.root.path().join("strangers");
    let other = scene.authority("other");
    other.issue(&strangers, 2, &[], now_ms()).unwrap();
    for is_shown in [true, false] {
        let mut roots = RootCertStore::empty();
        roots.add(CertificateDer::from_pem_slice(&trusted).unwrap()).unwrap();
        #[expect(deprecated, reason = "ring is the only provider that is built")]
        let provider = Arc::new(ring::default_provider());
        let builder = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_root_certificates(roots);
        let config = match is_shown {
            true => {
                let chain = CertificateDer::from_pem_file(strangers.join("node.pem")).unwrap();
                let key = PemObject::from_pem_file(strangers.join("node.key")).unwrap();
                builder.with_client_auth_cert(vec![chain], key).unwrap()
            }
            false => builder.with_no_client_auth(),
        };
        let socket = TcpStream::connect(scene.address(1)).await.unwrap();
        let name = PeerName { cluster_id: CLUSTER, node_id: 1 };
        let name = ServerName::try_from(name.to_string()).unwrap();
        let connect = TlsConnector::from(Arc::new(config)).connect(name, socket);
        // In TLS 1.3, the client only sees the rejection on its first read.
        let error = match connect.await {
            Ok(mut stream) => stream.read_u8().await.unwrap_err(),
            Err(error) => error,
        };
        let error = error.to_string();
        let expected = match is_shown {
            true => ["UnknownCA", "DecryptError"],
            false => ["CertificateRequired", "CertificateRequired"],
        };
        assert!(expected.iter().any(|text| error.contains(text)), "{error}");
    }
    scene.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn nobody_speaks_for_another_node() {
    let scene = Scene::of_one().await;
    let two = scene.holder(2);
    let one = scene.peer(1);
    let vote = convert::vote_message(&VoteRequest::new(Vote::new(99, 2), None));
    let unknown = two.call(&one, vote, PeerClient::vote).await.unwrap_err();
    assert_says(unknown, "node 1 does not know node 2");
    let caller = Caller { node_id: 2, knows_callee: true, certificate_from_ms: 0, instance: 0 };
    let stolen = service::check_owner(&Vote::new(99, 3), caller).unwrap_err();
    let stolen = stolen.message();
    assert!(stolen.contains("node 2 sent a request on behalf of node 3"), "{stolen}");

    // A non-member cannot propose, even with a valid certificate.
    let (to, message) = ((1, one.1.as_str()), peer::ProposeRequest::default());
    let Holder(channels) = two;
    let proposed = channels.call(to, Purpose::Forward, DEADLINE, message, PeerClient::propose);
    let proposed = proposed.await.unwrap_err();
    assert_says(proposed, "node 2 is not a member");
    scene.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn certificates_are_taken_up_while_the_node_runs() {
    let scene = Scene::of_one().await;
    let early = scene.holder(2);
    assert_eq!(early.status(&scene.peer(1)).await, Ok(1));
    let side = || scene.nodes[&1].status().peer.unwrap();
    let before = side();
    // Replace all files, including the CA.
    let next = scene.authority("next");
    let certificates = scene.certificates(1);
    next.issue(&certificates, 1, &[], now_ms() + 1_800_000).unwrap();
    let used = until("they are used", async || side().certificate_generation != 1);
    tokio::time::timeout(DEADLINE, used).await.unwrap();
    let after = side();
    let longer_ms = after.certificate_expires_at_ms - before.certificate_expires_at_ms;
    assert!((1_799_000..1_900_000).contains(&longer_ms), "{longer_ms}");

    let new = scene.holder_of(&next, 3);
    assert_eq!(new.status(&scene.peer(1)).await, Ok(1));
    let late = scene.holder(4);
    let late = late.status(&scene.peer(1)).await.unwrap_err();
    assert_says(late, "certificate");
    let kept = early.status(&scene.peer(1)).await;
    assert_eq!(kept, Ok(1), "connections go on with what they began with");
    scene.shutdown().await;
}

#[test]
fn calls_that_do_not_fit_are_refused_in_one_clear_line() {
    let (me, mut other) = (identity(1), identity(1));
    other.cluster_id = [0xc2; 16];
    let shown = |cluster_id| Shown { name: PeerName { cluster_id, node_id: 2 }, from_ms: 0 };
    let (shown, foreign) = (shown(CLUSTER), shown([0xc2; 16]));
    let call = |identity: Identity, from: u64, to: u64| {
        let identity = Identity { node_id: from, ..identity };
        let mut request = Request::new(());
        envelope::address(&mut request, identity, to);
        request.metadata().clone()
    };
    let refusal = |metadata: &MetadataMap, shown| {
        let status = envelope::check(metadata, shown, me).unwrap_err();
        assert_eq!(status.code(), Code::FailedPrecondition);
        status.message().to_owned()
    };
    let good = call(me, 2, 1);
    assert_eq!(envelope::check(&good, shown, me).unwrap().node_id, 2);
    let mut newer = good.clone();
    newer.insert("raftpool-protocol", 9.into());
    assert!(refusal(&newer, shown).contains("protocol version 9, but node 1 uses version 1"));
    assert!(refusal(&call(other, 2, 1), shown).contains(&hex::encode([0xc2; 16])));
    assert!(refusal(&call(me, 3, 1), shown).contains("claims to be node 3"));
    assert!(refusal(&call(me, 2, 4), shown).contains("for node 4, but this is node 1"));
    assert!(refusal(&MetadataMap::new(), shown).contains("missing `raftpool-protocol`"));
    assert!(refusal(&good, foreign).contains("certificate is for cluster"));
}

#[test]
fn newest_checkpoints_are_told_and_what_is_no_digest_is_left_out() {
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
