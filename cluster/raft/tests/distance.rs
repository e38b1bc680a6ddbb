//! Nodes in different regions. Time is simulated, so a duration counts round trips and timers, and
//! does not depend on the machine.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use raftpool_ledger::{COMMAND_VERSION, Cluster};
use raftpool_raft::{Member, RaftNodeConfig};
use raftpool_testkit::{TestClock, eventually_async};
use tokio::time::{Instant, sleep};

use crate::common::cluster::{Nodes, default_timing, now_ms, propose_with_retry, wait_credited};
use crate::common::log::Log;
use crate::common::network::Network;
use crate::common::{assert_one_credited, assert_rejected, batch, credit};

const ROUND_TRIP: Duration = Duration::from_millis(100);
const FARTHEST: Duration = Duration::from_millis(500);
/// Long enough for every connection to be opened.
const SETTLING: Duration = Duration::from_secs(3);

async fn form(round_trip: Duration, adjust: fn(&mut RaftNodeConfig)) -> (Nodes, Arc<Network>) {
    let network = Network::new(round_trip);
    let nodes = Nodes::form_on(&network, &[1, 2, 3], adjust).await;
    sleep(SETTLING).await;
    (nodes, network)
}

/// Returns the time until both other nodes have committed a batch.
async fn time_to_commit_without(nodes: &Nodes, gone: u64, sequence: u64) -> Duration {
    let started = Instant::now();
    let others = nodes.all().filter(|node| node.identity().node_id != gone);
    let batch = batch(sequence);
    join_all(others.map(|node| propose_with_retry(node, &batch))).await;
    started.elapsed()
}

#[tokio::test(start_paused = true)]
async fn busy_follower_commits_in_two_and_a_half_round_trips() {
    let (mut nodes, _) = form(ROUND_TRIP, default_timing).await;
    let follower = &nodes.get(nodes.follower().await);
    let timed = |sequence: u32| async move {
        sleep(Duration::from_millis(17) * sequence).await;
        let started = Instant::now();
        assert_one_credited(&credit(follower, sequence.into()).await.unwrap());
        started.elapsed()
    };
    let slowest = join_all((1..=40).map(timed)).await.into_iter().max().unwrap();
    assert!(slowest <= ROUND_TRIP * 5 / 2, "{slowest:?}");
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn killed_leader_is_replaced_within_eight_round_trips() {
    let (mut nodes, _) = form(ROUND_TRIP, default_timing).await;
    // The pause must not grow with the length of the log.
    let first = nodes.get(1);
    join_all((1..=500).map(|sequence| credit(&first, sequence))).await;
    for sequence in 501..=506 {
        let leader = nodes.leader().await;
        nodes.stop(leader).await;
        let pause = time_to_commit_without(&nodes, leader, sequence).await;
        assert!(pause <= 8 * ROUND_TRIP, "{pause:?} in round {sequence}");
        nodes.start(leader).await;
        sleep(SETTLING).await;
    }
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn silent_leader_is_replaced_within_fifteen_round_trips() {
    let (mut nodes, network) = form(ROUND_TRIP, default_timing).await;
    for sequence in 1..=6 {
        let leader = nodes.leader().await;
        network.cut(leader, &[1, 2, 3]);
        let pause = time_to_commit_without(&nodes, leader, sequence).await;
        assert!(pause <= 15 * ROUND_TRIP, "{pause:?} in round {sequence}");
        network.heal();
        sleep(SETTLING).await;
    }
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn catch_up_does_not_wait_for_each_response() {
    let (mut nodes, _) = form(ROUND_TRIP, default_timing).await;
    let leader = nodes.get(nodes.leader().await);
    let follower = nodes.follower().await;
    nodes.stop(follower).await;
    join_all((1..2_000).map(|sequence| credit(&leader, sequence))).await;
    let last = credit(&leader, 2_000).await.unwrap().index;
    let follower = nodes.start(follower).await;
    wait_credited(&follower, 1).await;
    assert!(follower.lag() > 0 || follower.status().applied_index >= Some(last));
    let started = Instant::now();
    wait_credited(&follower, 2_000).await;
    // One request at a time would take 32 round trips.
    assert!(started.elapsed() <= 5 * ROUND_TRIP, "{:?}", started.elapsed());
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn transfer_to_a_restarted_node_takes_one_election() {
    let (mut nodes, _) = form(Duration::from_millis(120), default_timing).await;
    for _ in 0..6 {
        let leader = nodes.get(nodes.leader().await);
        let target = nodes.follower().await;
        nodes.stop(target).await;
        nodes.start(target).await;
        sleep(Duration::from_millis(800)).await;
        let term = leader.leadership().term;
        leader.transfer(target).await.unwrap();
        assert_eq!((nodes.leader().await, leader.leadership().term), (target, term + 1));
        sleep(SETTLING).await;
    }
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn new_certificates_and_rotations_delay_no_heartbeat() {
    let with_clock = |config: &mut RaftNodeConfig| {
        default_timing(config);
        config.clock = Some(TestClock::at(now_ms()));
    };
    let (mut nodes, network) = form(ROUND_TRIP, with_clock).await;
    network.delay_connections(Duration::from_millis(350));
    let leader = nodes.get(nodes.leader().await);
    leader.finalize(COMMAND_VERSION, "test", "for rotations").await.unwrap();
    let replace_certificates = async {
        for id in 1..=3 {
            nodes.authority.issue(&nodes.certificates(id), id, &[], now_ms()).unwrap();
            nodes.authority.share_key(&nodes.certificates(id)).unwrap();
            sleep(SETTLING).await;
            assert_eq!(nodes.get(id).status().peer.unwrap().certificate_generation, 2);
        }
        for id in 1..=3 {
            nodes.get(id).prepare_rotation(None).await.unwrap().run().await.unwrap();
            sleep(SETTLING).await;
        }
    };
    let watch_heartbeats = async {
        loop {
            sleep(ROUND_TRIP / 2).await;
            assert!(leader.leadership().is_leader());
            for member in leader.members().await.iter().filter(|member| !member.is_leader) {
                let silence = Duration::from_millis(member.since_contact_ms.unwrap());
                assert!(silence <= 3 * ROUND_TRIP, "node {}: {silence:?}", member.node_id);
            }
        }
    };
    tokio::select! {
        () = replace_certificates => {}
        () = watch_heartbeats => {}
    }
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn defaults_keep_and_replace_a_leader_at_the_longest_distance() {
    let (mut nodes, network) = form(FARTHEST, default_timing).await;
    let follower = nodes.get(nodes.follower().await);
    let before = follower.leadership();
    for sequence in 1..=10 {
        assert_one_credited(&credit(&follower, sequence).await.unwrap());
    }
    sleep(SETTLING).await;
    assert_eq!(follower.leadership(), before);
    let leader = nodes.leader().await;
    network.cut(leader, &[1, 2, 3]);
    let pause = time_to_commit_without(&nodes, leader, 11).await;
    assert!(pause <= 10 * FARTHEST, "{pause:?}");
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn timing_follows_a_network_that_changes() {
    let local = Duration::from_millis(2);
    let (mut nodes, network) = form(local, default_timing).await;
    let before = nodes.get(2).leadership();
    network.set_round_trip(FARTHEST);
    sleep(3 * SETTLING).await;
    // A lost packet delays a heartbeat this long.
    network.cut(1, &[2, 3]);
    sleep(FARTHEST + Duration::from_millis(200)).await;
    network.heal();
    sleep(SETTLING).await;
    assert_eq!(nodes.get(2).leadership(), before);

    network.set_round_trip(local);
    sleep(SETTLING).await;
    network.cut(1, &[2, 3]);
    let pause = time_to_commit_without(&nodes, 1, 1).await;
    assert!(pause <= Duration::from_millis(800), "{pause:?}");
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn promotion_waits_while_the_voters_could_not_commit() {
    let network = Network::new(ROUND_TRIP);
    let mut nodes = Nodes::form_on(&network, &[1], default_timing).await;
    let leader = nodes.get(1);
    for id in [2, 3] {
        nodes.start(id).await;
        nodes.add(&leader, id).await;
    }
    sleep(SETTLING).await;
    network.set_round_trip(leader.round_trip_max() + ROUND_TRIP);
    sleep(4 * SETTLING).await;
    // Over such a link, a learner counts as responsive only just after a response.
    let has_responded = async || leader.members().await.iter().all(Member::is_responsive);
    eventually_async("both learners have responded", has_responded).await;
    assert_rejected(leader.promote(&[2, 3], false).await, "within 1000 ms");
    network.set_round_trip(FARTHEST);
    sleep(SETTLING).await;
    nodes.promote(&leader, &[2, 3]).await;
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn each_node_logs_one_line_when_a_follower_goes_and_one_when_it_returns() {
    let (log, _guard) = Log::capture();
    let (mut nodes, _) = form(ROUND_TRIP, default_timing).await;
    let leader = nodes.get(nodes.leader().await);
    let follower = nodes.follower().await;
    nodes.stop(follower).await;
    log.take();
    for sequence in 1..=10 {
        credit(&leader, sequence).await.unwrap();
        sleep(Duration::from_secs(1)).await;
    }
    assert_eq!(log.take(), ["peer is unreachable"; 2]);
    nodes.start(follower).await;
    sleep(SETTLING).await;
    let lines = Vec::from_iter(log.take().into_iter().filter(|line| line.contains("peer")));
    assert_eq!(lines, ["peer is reachable again"; 2]);
    nodes.stop_all().await;
}
