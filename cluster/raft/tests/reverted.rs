//! A follower that returns with an older copy of its data (P1).

use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::Cluster;
use raftpool_raft::Member;
use raftpool_testkit::{copy_all, eventually_async};
use tokio::time::sleep;

use crate::common::cluster::{Nodes, default_timing, wait_credited};
use crate::common::network::Network;
use crate::common::{credit, credit_up_to, credited};

/// Simulated time that allows for many elections.
const LONG: Duration = Duration::from_secs(8);

/// Forms a cluster that node 1 leads, and copies the data of node 2.
async fn form_and_copy() -> (Nodes, Arc<Network>) {
    let network = Network::new(Duration::from_millis(10));
    let mut nodes = Nodes::form_on(&network, &[1, 2, 3], default_timing).await;
    nodes.stop(2).await;
    copy_all(&nodes.directory(2), &nodes.root.path().join("copy")).unwrap();
    nodes.start(2).await;
    assert_eq!(nodes.leader().await, 1);
    (nodes, network)
}

async fn restart_from_copy(nodes: &mut Nodes) {
    nodes.stop(2).await;
    std::fs::remove_dir_all(nodes.directory(2)).unwrap();
    copy_all(&nodes.root.path().join("copy"), &nodes.directory(2)).unwrap();
    nodes.start(2).await;
}

async fn second_member(nodes: &Nodes) -> Member {
    nodes.get(1).members().await.remove(1)
}

#[tokio::test(start_paused = true)]
async fn reverted_follower_is_repaired_and_counts_again() {
    let (mut nodes, _) = form_and_copy().await;
    let term = nodes.get(1).leadership().term;
    for last in [50, 100] {
        for sequence in last - 49..=last {
            credit(&nodes.get(2), sequence).await.unwrap();
        }
        restart_from_copy(&mut nodes).await;
        wait_credited(&nodes.get(2), last).await;
    }
    nodes.stop(3).await;
    credit(&nodes.get(2), 101).await.unwrap();
    assert_eq!(nodes.get(1).leadership().term, term);
    nodes.assert_converged().await;
    let floor = nodes.directory(2).join("vote-floor");
    eventually_async("the floor is lifted", async || !floor.exists()).await;
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn reverted_follower_elects_nobody_who_lacks_what_it_acknowledged() {
    let (mut nodes, _) = form_and_copy().await;
    nodes.stop(3).await;
    credit_up_to(&nodes.get(1), 5).await;
    restart_from_copy(&mut nodes).await;
    eventually_async("the loss is noticed", async || second_member(&nodes).await.lag.is_none())
        .await;
    assert!(second_member(&nodes).await.is_stalled);

    // Only node 1 has the batches now. The floor must outlast a restart.
    nodes.stop(1).await;
    nodes.stop(2).await;
    let second = nodes.start(2).await;
    let third = nodes.start(3).await;
    sleep(LONG).await;
    assert!(!second.leadership().is_leader() && !third.leadership().is_leader());

    nodes.start(1).await;
    for node in nodes.all() {
        wait_credited(node, 5).await;
    }
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn deposed_leader_cannot_commit_with_a_follower_that_forgot_its_vote() {
    let (mut nodes, network) = form_and_copy().await;
    credit(&nodes.get(2), 1).await.unwrap();
    sleep(Duration::from_secs(1)).await;
    network.cut(1, &[2, 3]);
    eventually_async("node 3 leads", async || {
        let _ = nodes.get(3).transfer(3).await;
        nodes.get(3).leadership().is_leader()
    })
    .await;
    credit(&nodes.get(3), 2).await.unwrap();

    // Node 2 forgets the newer term, and reaches only node 1, which never heard of it.
    network.cut(3, &[1, 2]);
    sleep(LONG).await;
    restart_from_copy(&mut nodes).await;
    network.heal();
    network.cut(3, &[1, 2]);
    sleep(LONG).await;
    credit(&nodes.get(1), 3).await.unwrap_err();

    network.heal();
    for node in nodes.all() {
        wait_credited(node, 2).await;
        assert_eq!(credited(node, 1), 1);
    }
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn voter_that_stores_nothing_is_stalled_at_a_lag_of_one() {
    let (mut nodes, network) = form_and_copy().await;
    sleep(LONG).await;
    assert!(!second_member(&nodes).await.is_stalled, "an idle follower is not stalled");
    network.cut(2, &[1]);
    credit(&nodes.get(1), 1).await.unwrap();
    eventually_async("it is stalled", async || second_member(&nodes).await.is_stalled).await;
    let seen_by_third = nodes.get(3).members().await.remove(1);
    assert_eq!((seen_by_third.is_stalled, seen_by_third.lag), (true, Some(1)));
    network.heal();
    eventually_async("it recovers", async || !second_member(&nodes).await.is_stalled).await;
    nodes.stop_all().await;
}
