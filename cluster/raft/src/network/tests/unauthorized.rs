//! Makes every `peer.proto` call, to the leader and to a follower, with the certificate of a
//! removed node or with a revoked one.

use openraft::raft::{AppendEntriesRequest, TransferLeaderRequest, VoteRequest};
use raftpool_ledger::testing::{change_settings, sample_settings};
use raftpool_ledger::{Cluster, compose};
use raftpool_store::{TypeConfig, Vote};
use raftpool_testkit::{assert_contains, eventually_async};

use super::fixture::{Peer, TestClient, TestCluster, now_ms};
use crate::membership::Change;
use crate::network::{PeerClient, PeerRpcError, convert, peer};

/// Makes one call to a node, and returns the method's name and the result.
macro_rules! call {
    ($thief:expr, $peer:expr, $name:ident, $message:expr) => {{
        let call = $thief.call(&$peer, $message, PeerClient::$name);
        (stringify!($name), call.await.map(drop))
    }};
}

/// Makes every call except `status`.
async fn call_all(
    thief: &TestClient,
    id: u64,
    peer: Peer,
) -> Vec<(&'static str, Result<(), PeerRpcError>)> {
    let mut leading = Vote::new(99, id);
    leading.committed = true;
    let vote = VoteRequest::<TypeConfig>::new(Vote::new(99, id), None);
    let append = AppendEntriesRequest::<TypeConfig> {
        vote: leading,
        prev_log_id: None,
        entries: Vec::new(),
        leader_commit: None,
    };
    let transfer = TransferLeaderRequest::<TypeConfig>::new(leading, peer.0, None);
    let command = compose("thief", 1, change_settings(sample_settings()));
    let propose = peer::ProposeRequest {
        command: prost::Message::encode_to_vec(&command).into(),
        timeout_ms: 1_000,
        ..peer::ProposeRequest::default()
    };
    let change = peer::ChangeMembersRequest {
        change: Some(Change::Transfer(peer::Transfer { node_id: peer.0 })),
        ..peer::ChangeMembersRequest::default()
    };
    let header = peer::snapshot_part::Part::Header(peer::SnapshotHeader {
        vote: convert::vote_bytes(&leading),
        manifest: Vec::new().into(),
    });
    let parts = futures_util::stream::iter([peer::SnapshotPart { part: Some(header) }]);
    let append = convert::append_message(&append);
    let transfer = convert::transfer_message(&transfer);
    vec![
        call!(thief, peer, append_entries, append),
        call!(thief, peer, vote, convert::vote_message(&vote)),
        call!(thief, peer, pre_vote, convert::vote_message(&vote)),
        call!(thief, peer, install_snapshot, parts),
        call!(thief, peer, list_held_files, peer::ListHeldFilesRequest {}),
        call!(thief, peer, fetch_snapshot, peer::FetchSnapshotRequest::default()),
        call!(thief, peer, transfer_leader, transfer),
        call!(thief, peer, propose, propose.clone()),
        call!(thief, peer, read_index, peer::ReadIndexRequest {}),
        call!(thief, peer, admit, peer::AdmitRequest {}),
        call!(thief, peer, change_members, change.clone()),
        call!(thief, peer, ask, peer::QueryRequest::default()),
        call!(thief, peer, renew, peer::RenewRequest::default()),
    ]
}

fn assert_rejected(calls: Vec<(&'static str, Result<(), PeerRpcError>)>, at: u64, reason: &str) {
    for (name, result) in calls {
        match result {
            Err(PeerRpcError::Rejected(message)) => {
                assert!(message.contains(reason), "{name} at node {at}: {message}");
            }
            other => panic!("{name} at node {at} ended with {other:?}"),
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn removed_nodes_certificate_only_allows_status_queries() {
    let mut fixture = TestCluster::three_nodes().await;
    fixture.start(4, vec![fixture.address(1), fixture.address(2)]).await;
    let thief = fixture.client(3);
    let one = fixture.nodes[&1].clone();
    one.transfer(1).await.unwrap();
    one.remove(3, true).await.unwrap();
    fixture.nodes[&3].shutdown().await;
    let two = fixture.nodes[&2].clone();
    eventually_async("node 2 knows", async || !two.status().voters.contains(&3)).await;
    let applied = one.linearize().await.unwrap();
    eventually_async("node 2 has it", async || two.status().applied_index >= Some(applied)).await;

    let before = one.leadership();
    for at in [1, 2] {
        let peer = fixture.peer(at);
        let calls = call_all(&thief, 3, peer.clone()).await;
        assert_rejected(calls, at, "node 3 was permanently removed from the cluster");
        thief.status(&peer).await.unwrap();
    }
    // A node that is waiting to be added checks the caller with its seeds.
    let new_node = (4, fixture.address(4));
    let (_, admitted) = call!(thief, new_node, admit, peer::AdmitRequest {});
    assert_contains(admitted.unwrap_err(), "reports that it is not a member");
    assert_eq!(one.leadership(), before);
    assert_eq!(two.leadership().term, before.term);

    // Requests from the removed node are also rejected when forwarded by a member that has not seen
    // the removal yet or runs an older binary.
    let member = fixture.client(2);
    let forwarded = peer::ChangeMembersRequest {
        change: Some(Change::Transfer(peer::Transfer { node_id: 2 })),
        hops: 1,
        origin: 3,
    };
    let peer = (1, fixture.address(1));
    let (_, forwarded) = call!(member, peer, change_members, forwarded.clone());
    assert_contains(forwarded.unwrap_err(), "node 3 was permanently removed");

    one.add_learner(4, &fixture.address(4)).await.unwrap();
    let four = fixture.nodes[&4].clone();
    eventually_async("node 4 has joined", async || four.status().joined).await;
    fixture.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn revoked_certificates_are_rejected_everywhere_and_after_restart() {
    let mut fixture = TestCluster::three_nodes().await;
    let one = fixture.nodes[&1].clone();
    one.transfer(1).await.unwrap();

    // The attacker holds the old certificate, and the node gets a new one.
    let stolen = fixture.client(2);
    let directory = fixture.certificates(2);
    let issued = fixture.authority.issue(&directory, 2, &[], now_ms() + 60_000);
    issued.unwrap();
    let two = fixture.nodes[&2].clone();
    eventually_async("node 2 has taken it up", async || {
        two.status().peer.unwrap().certificate_generation > 1
    })
    .await;
    fixture.nodes[&3].revoke(2).await.unwrap();
    let applied = one.linearize().await.unwrap();
    let three = fixture.nodes[&3].clone();
    eventually_async("node 3 has it", async || three.status().applied_index >= Some(applied)).await;
    for at in [1, 3] {
        let calls = call_all(&stolen, 2, fixture.peer(at)).await;
        assert_rejected(calls, at, "certificate of node 2 was revoked");
    }
    three.shutdown().await;
    fixture.start(3, Vec::new()).await;
    let status = stolen.status(&fixture.peer(3)).await;
    assert_contains(status.unwrap_err(), "was revoked");
    // The real node keeps working and stays reachable.
    two.linearize().await.unwrap();
    eventually_async("node 2 leads", async || one.transfer(2).await.is_ok()).await;
    fixture.shutdown().await;
}
