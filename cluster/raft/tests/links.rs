//! Members that reach the leader but not each other, in simulated time.

use std::time::Duration;

use raftpool_raft::RaftNode;
use tokio::time::{sleep, timeout};

use crate::common::assert_rejected;
use crate::common::cluster::{Nodes, default_timing};
use crate::common::network::Network;

/// Long enough for a ping to time out.
const SETTLING: Duration = Duration::from_secs(8);

async fn unreachable_ids(node: &RaftNode) -> Vec<Vec<u64>> {
    let statuses = node.member_statuses().await.into_iter();
    statuses.filter_map(|(_, status)| Some(status.ok()?.unreachable_ids)).collect()
}

#[tokio::test(start_paused = true)]
async fn promotion_and_replacement_wait_for_every_link() {
    let network = Network::new(Duration::from_millis(10));
    let mut nodes = Nodes::form_on(&network, &[1], |_| {}).await;
    let leader = nodes.get(1);
    network.cut(2, &[3]);
    for id in [2, 3, 4] {
        nodes.start(id).await;
        nodes.add(&leader, id).await;
    }
    // No ping between them has ended yet.
    sleep(Duration::from_millis(500)).await;
    assert_rejected(leader.promote(&[2, 3], false).await, "node 2 cannot reach node 3");
    let blocker = nodes.get(4).promotion_blocker(&[2, 3], None).await;
    assert!(blocker.as_ref().is_some_and(|it| it.contains("cannot reach node 3")), "{blocker:?}");
    assert_eq!(nodes.get(4).promotion_blocker(&[2, 4], None).await, None);
    leader.promote(&[2, 4], false).await.unwrap();
    assert_rejected(leader.swap(4, 3).await, "node 2 cannot reach node 3");
    assert_eq!(unreachable_ids(&leader).await, [vec![], vec![3], vec![2], vec![]]);

    // A node that is stopped or has just started is not a missing link.
    network.heal();
    nodes.stop(4).await;
    sleep(SETTLING).await;
    assert!(unreachable_ids(&leader).await.concat().is_empty());
    nodes.start(4).await;
    assert!(unreachable_ids(&leader).await.concat().is_empty());
    leader.swap(4, 3).await.unwrap();
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn both_ends_of_a_broken_link_learn_that_the_other_is_running() {
    let network = Network::new(Duration::from_millis(10));
    let mut nodes = Nodes::form_on(&network, &[1, 2, 3], |_| {}).await;
    network.cut(1, &[2]);
    sleep(SETTLING).await;
    assert_eq!(unreachable_ids(&nodes.get(1)).await, [vec![2], vec![]]);
    assert_eq!(unreachable_ids(&nodes.get(2)).await, [vec![1], vec![]]);
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn survey_over_hanging_links_waits_for_one_timeout() {
    let network = Network::new(Duration::from_millis(10));
    let mut nodes = Nodes::form_on(&network, &[1, 2, 3], |_| {}).await;
    network.cut(2, &[1, 3]);
    let survey = timeout(Duration::from_millis(2_100), nodes.get(2).member_statuses()).await;
    let responded = Vec::from_iter(survey.unwrap().iter().map(|(_, status)| status.is_ok()));
    assert_eq!(responded, [false, true, false]);
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn survey_during_a_failover_finds_the_new_leader() {
    for is_silent in [true, false] {
        let network = Network::new(Duration::from_millis(10));
        let mut nodes = Nodes::form_on(&network, &[1, 2, 3], default_timing).await;
        sleep(SETTLING).await;
        if is_silent {
            network.cut(1, &[2, 3]);
        } else {
            nodes.stop(1).await;
        }
        let survey = timeout(Duration::from_secs(3), nodes.get(2).member_statuses()).await.unwrap();
        let mut roles =
            Vec::from_iter(survey.into_iter().filter_map(|(_, it)| Some(it.ok()?.role)));
        roles.sort();
        assert_eq!(roles, ["follower", "leader"], "silent: {is_silent}");
        nodes.stop_all().await;
    }
}

#[tokio::test(start_paused = true)]
async fn survey_of_a_node_that_lacks_only_the_leader_ends() {
    let network = Network::new(Duration::from_millis(10));
    let mut nodes = Nodes::form_on(&network, &[1, 2, 3], |_| {}).await;
    network.cut(1, &[2]);
    let survey = timeout(Duration::from_secs(3), nodes.get(2).member_statuses()).await.unwrap();
    assert_eq!(
        Vec::from_iter(survey.iter().map(|(_, status)| status.is_ok())),
        [false, true, true]
    );
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn sole_voter_with_a_stopped_learner_is_not_cut_off() {
    let network = Network::new(Duration::from_millis(10));
    let mut nodes = Nodes::form_on(&network, &[1], |_| {}).await;
    nodes.start(2).await;
    nodes.add(&nodes.get(1), 2).await;
    nodes.stop(2).await;
    sleep(SETTLING).await;
    assert_eq!(nodes.get(1).status().address_problem, None);
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn leader_that_steps_down_is_not_cut_off() {
    let network = Network::new(Duration::from_millis(100));
    let mut nodes = Nodes::form_on(&network, &[1, 2, 3], |_| {}).await;
    sleep(SETTLING).await;
    let leader = nodes.get(1);
    let watch = async {
        loop {
            assert_eq!(leader.status().address_problem, None);
            sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::select! {
        transferred = leader.transfer(2) => transferred.unwrap(),
        () = watch => {}
    }
    nodes.stop_all().await;
}
