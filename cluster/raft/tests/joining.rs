//! Joining a cluster: bootstrapping only once, rejecting used IDs, and swapping nodes.

use std::sync::Arc;

use crate::common::cluster::*;
use crate::common::*;
use bytes::Bytes;
use raftpool_ledger::cluster::BoxFuture;
use raftpool_raft::{PeerRpcError, PeerService, RaftNodeError};
use raftpool_testkit::{assert_contains, eventually_async, free_address};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cluster_is_bootstrapped_only_once() {
    let mut nodes = Nodes::new();
    let one = nodes.start(1).await;
    one.bootstrap_cluster().await.unwrap();
    init_ledger(&one).await;
    nodes.seeds = vec![nodes.address(1)];
    let two = nodes.start(2).await;
    assert!(!two.status().joined, "a new node founds nothing by itself");
    let result = two.bootstrap_cluster().await;
    assert_rejected(result.clone(), "node 1");
    assert_rejected(result, "cluster add");
    nodes.add(&one, 2).await;
    eventually_async("node 2 has joined", async || two.status().joined).await;
    two.bootstrap_cluster().await.unwrap();
    assert_eq!(one.other_members(), [2]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn wiped_node_cannot_reuse_its_id_and_suggests_replace() {
    let mut nodes = Nodes::form(&[1, 2, 3]).await;
    // Any node can serve as a seed, because it reports the leader.
    nodes.seeds = vec![nodes.address(1), "localhost:1".to_owned()];
    let lost = [2, 3][usize::from(nodes.leader().await == 2)];
    nodes.stop(lost).await;
    std::fs::remove_dir_all(nodes.directory(lost)).unwrap();
    let error = nodes.try_start(lost).await.err().unwrap();
    assert_eq!(is_id_of_a_member(&error), Some(true), "{error}");
    let command = format!("raftpool cluster replace {lost} 4 ADDRESS");
    assert_contains(error, &command);

    // Replace the node as the message suggests. The old ID is then reported as removed.
    let through = nodes.get(1);
    nodes.start(4).await;
    nodes.add(&through, 4).await;
    swap(&nodes, lost, 4).await;
    eventually_async("the swap is known", async || !through.other_members().contains(&lost)).await;
    std::fs::remove_dir_all(nodes.directory(lost)).unwrap();
    let error = nodes.try_start(lost).await.err().unwrap();
    assert_eq!(is_id_of_a_member(&error), Some(false), "{error}");
    nodes.assert_converged().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_that_is_added_while_it_starts_does_not_report_lost_data() {
    let mut nodes = Nodes::form(&[1]).await;
    let leader = nodes.get(1);
    let hung_seed = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    nodes.seeds = vec![nodes.address(1), hung_seed.local_addr().unwrap().to_string()];
    let address = free_address();
    nodes.listen(2, address);
    let added = eventually_async("node 2 is added", async || {
        leader.add_learner(2, &address.to_string()).await.is_ok()
    });
    tokio::join!(nodes.start(2), added);
    nodes.assert_converged().await;
}

fn is_id_of_a_member(error: &RaftNodeError) -> Option<bool> {
    match error {
        RaftNodeError::IdInUse { is_member, .. } => Some(*is_member),
        _ => None,
    }
}

async fn swap(nodes: &Nodes, old: u64, new: u64) {
    retry_until_caught_up(async || nodes.get(1).swap(old, new).await).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leader_is_swapped_for_a_new_node_in_one_step() {
    let mut nodes = Nodes::form(&[1, 2, 3]).await;
    nodes.get(2).transfer(2).await.unwrap();
    nodes.start(4).await;
    nodes.add(&nodes.get(1), 4).await;
    assert_rejected(nodes.get(1).swap(2, 9).await, "node 9 is not a member");
    swap(&nodes, 2, 4).await;
    // Repeating the swap has no effect.
    nodes.get(1).swap(2, 4).await.unwrap();
    nodes.stop(2).await;
    let leader = nodes.get(nodes.leader().await);
    eventually_async("three voters", async || leader.status().voters == [1, 3, 4]).await;
    credit(&leader, 1).await.unwrap();
    nodes.assert_converged().await;
    assert_eq!(leader.ids_up_to(), 4);
}

/// Responds with the caller's ID followed by the request. Rejects empty requests.
struct Echo;

impl PeerService for Echo {
    fn handle_request(
        &self,
        from_node: u64,
        request: Bytes,
    ) -> BoxFuture<'_, Result<Bytes, String>> {
        Box::pin(async move {
            if request.is_empty() {
                Err("nothing was asked".to_owned())
            } else {
                Ok([&[from_node as u8], &request[..]].concat().into())
            }
        })
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_members_can_send_peer_requests() {
    let mut nodes = Nodes::form(&[1, 2, 3]).await;
    let one = nodes.get(1);
    let three = nodes.get(3);
    let request = || Bytes::from_static(b"how are you");
    let early = one.call_peer(3, request(), DEADLINE).await.unwrap_err();
    assert_contains(early, "not finished starting");
    three.serve_peers(Arc::new(Echo));
    let response = one.call_peer(3, request(), DEADLINE).await.unwrap();
    assert_eq!(&response[..], b"\x01how are you");
    let rejected = one.call_peer(3, Bytes::new(), DEADLINE).await.unwrap_err();
    assert!(matches!(&rejected, PeerRpcError::Rejected(why) if why.contains("nothing was asked")));
    let unknown = one.call_peer(9, request(), DEADLINE).await.unwrap_err();
    assert!(matches!(unknown, PeerRpcError::NotSent(_)), "{unknown}");

    let four = nodes.start(4).await;
    let non_member = four.call_peer(3, request(), DEADLINE).await.unwrap_err();
    assert!(matches!(non_member, PeerRpcError::NotSent(_)), "it knows no members: {non_member}");
    let survey = one.member_statuses().await;
    assert_eq!(survey.len(), 3);
    assert!(survey.iter().all(|(_, status)| status.is_ok()), "{survey:?}");
    nodes.stop(3).await;
    let survey = one.member_statuses().await;
    let offline = survey.iter().find(|(member, _)| member.node_id == 3).unwrap();
    assert!(offline.1.is_err(), "{offline:?}");
    let gone = one.call_peer(3, request(), DEADLINE).await.unwrap_err();
    assert!(!matches!(gone, PeerRpcError::Rejected(_)), "{gone}");
}
