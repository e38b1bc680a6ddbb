//! Members that change address, run twice, have high latency, or restart after their removal.

use std::net::{SocketAddr, TcpListener};
use std::sync::Arc;
use std::time::{Duration, Instant};

use crate::common::cluster::*;
use crate::common::relay::relay;
use crate::common::*;
use futures_util::future::join_all;
use raftpool_base::time::DAY_MS;
use raftpool_ledger::Cluster;
use raftpool_raft::certificates::CertificateStore;
use raftpool_raft::{ChangeError, RaftNode};
use raftpool_testkit::{assert_contains, copy_all, eventually_async, free_address};

/// Returns the address of node `id` in the membership known to `node`.
async fn known_address(node: &RaftNode, id: u64) -> Option<String> {
    let members = node.members().await.into_iter();
    let mut known = members.filter(|member| member.node_id == id);
    known.next().map(|member| member.address)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn member_is_reached_at_its_new_address() {
    let mut nodes = Nodes::form(&[1, 2, 3]).await;
    let leader = nodes.leader().await;
    let moved = nodes.follower().await;
    let before = nodes.address(moved);
    nodes.stop(moved).await;
    nodes.change_address(moved);
    // Another process may have taken the old port.
    let _taken = before
        .rsplit_once(':')
        .and_then(|(_, port)| TcpListener::bind(("127.0.0.1", port.parse().ok()?)).ok());
    let node = nodes.start(moved).await;
    let now = nodes.address(moved);
    assert_ne!(now, before);
    credit(&nodes.get(leader), 1).await.unwrap();
    wait_credited(&node, 1).await;
    for other in nodes.all() {
        eventually_async("all know the new address", async || {
            known_address(other, moved).await.as_ref() == Some(&now)
        })
        .await;
    }
    propose_with_retry(&node, &batch(2)).await;
    assert_eq!(node.status().address_problem, None);
    nodes.assert_converged().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nodes_reconnect_through_seeds_after_all_addresses_change() {
    let mut nodes = Nodes::form(&[1, 2, 3]).await;
    credit(&nodes.get(1), 1).await.unwrap();
    for id in 1..=3 {
        nodes.stop(id).await;
        nodes.change_address(id);
    }
    nodes.adjust = default_timing;
    // Choose the ports in advance, as a real configuration does.
    let ports: Vec<SocketAddr> = (0..3).map(|_| free_address()).collect();
    nodes.seeds = ports.iter().map(ToString::to_string).collect();
    for (id, port) in (1..).zip(&ports) {
        nodes.listen(id, *port);
        nodes.start(id).await;
    }
    propose_with_retry(&nodes.get(2), &batch(2)).await;
    for (id, port) in (1..).zip(&ports) {
        eventually_async("the new addresses are written down", async || {
            let known = known_address(&nodes.get(3), id).await;
            known == Some(format!("localhost:{}", port.port()))
        })
        .await;
    }
    nodes.assert_converged().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn duplicate_node_stops_and_the_original_reports_it() {
    fn set_instance(config: &mut raftpool_raft::RaftNodeConfig) {
        let path = config.data_directory.to_string_lossy();
        config.instance = path.bytes().map(u64::from).sum();
    }
    let mut nodes = Nodes::form_with(&[1, 2, 3], set_instance).await;
    let copied = nodes.follower().await;
    credit(&nodes.get(1), 1).await.unwrap();
    // Copy the disk while nothing writes to it.
    nodes.stop(copied).await;
    let from = nodes.directory(copied);
    let to = nodes.root.path().join("a-copy-of-it");
    copy_all(&from, &to).unwrap();
    let original = nodes.start(copied).await;
    eventually_async("the original is back", async || {
        original.wait_until_current(Duration::from_secs(5)).await
    })
    .await;
    assert_eq!(original.status().duplicate, None);

    let mut config = nodes.config(copied);
    config.data_directory = to;
    set_instance(&mut config);
    let peers = config.peers.as_mut().unwrap();
    peers.listen.set_port(0);
    peers.address = "localhost:0".to_owned();
    let copy = RaftNode::start(config).await.unwrap();
    let reason = wait_stopped(&copy).await;
    let address = nodes.address(copied);
    let expected = format!("node {copied} is already running at {address}");
    assert!(reason.contains(&expected), "{reason}");
    let warning = original.status().duplicate.unwrap();
    assert_contains(warning, &format!("node {copied} is running twice"));
    copy.shutdown().await;
    assert_eq!(original.status().stopped, None);
    propose_with_retry(&original, &batch(2)).await;
    nodes.assert_converged().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn idle_cluster_with_high_latency_keeps_its_leader() {
    const DELAY: Duration = Duration::from_millis(110);
    let mut nodes = Nodes::new();
    let timing = nodes.config(1).timing;
    // No heartbeat is acknowledged before the next one is due.
    assert!(2 * DELAY > Duration::from_millis(timing.heartbeat_ms));
    for id in 1..=3 {
        let port = free_address();
        nodes.listen(id, port);
        let front = relay(port, DELAY).await;
        nodes.advertised_addresses.insert(id, front.to_string());
        nodes.start(id).await;
    }
    let one = nodes.get(1);
    init_ledger(&one).await;
    for id in [2, 3] {
        nodes.add(&one, id).await;
    }
    nodes.promote(&one, &[2, 3]).await;
    let leader = nodes.leader().await;
    let through = nodes.get(leader);
    credit(&through, 1).await.unwrap();
    let before = through.leadership();
    // An unresponsive leader would be replaced by then, so only heartbeats can have kept this one.
    let replaced_at = Instant::now() + Duration::from_millis(timing.election_timeout_ms * 7 / 2);
    eventually_async("both followers acknowledge a later heartbeat", async || {
        assert_eq!(through.leadership(), before);
        let now = Instant::now();
        let is_later = |idle_ms| now > replaced_at + Duration::from_millis(idle_ms);
        let members = through.members().await;
        members.iter().all(|it| it.since_contact_ms.is_some_and(is_later))
    })
    .await;
    credit(&through, 2).await.unwrap();
    assert_eq!(through.leadership(), before);
    let is_sampled = async || through.status().round_trips.len() == 2;
    eventually_async("both round trips are measured", is_sampled).await;
    let measured = through.status().round_trips;
    assert!(measured.values().all(|time| *time >= 2 * DELAY), "{measured:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn transfer_to_a_lagging_node_is_rejected() {
    let mut nodes = Nodes::form(&[1, 2, 3]).await;
    let leader = nodes.leader().await;
    let behind = nodes.follower().await;
    nodes.stop(behind).await;
    let through = nodes.get(leader);
    let credits = (1..=150).map(|sequence| credit(&through, sequence));
    join_all(credits).await;
    let before = through.leadership();
    match through.transfer(behind).await {
        Err(ChangeError::Rejected(reason)) => assert!(
            reason.contains("entries behind") || reason.contains("is not responding"),
            "{reason}"
        ),
        other => panic!("{other:?} instead of a refusal"),
    }
    assert_eq!(through.leadership(), before);
    credit(&through, 200).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restarted_removed_node_cannot_affect_the_cluster() {
    let mut nodes = Nodes::form_with(&[1, 2, 3, 4], |config| {
        // Keeps the node from checking whether it was removed.
        config.digest_interval = Duration::from_secs(3_600);
    })
    .await;
    let leader = nodes.leader().await;
    let removed = nodes.follower().await;
    nodes.stop(removed).await;
    let through = nodes.get(leader);
    retry_until_caught_up(async || through.remove(removed, false).await).await;
    credit(&through, 1).await.unwrap();
    let before = through.leadership();

    // Let it stand for election during the test.
    nodes.adjust = |config| {
        default_timing(config);
        config.digest_interval = Duration::from_secs(3_600);
    };
    let back = nodes.start(removed).await;
    let other = (1..=4).find(|id| ![leader, removed].contains(id)).unwrap();
    let changes =
        [back.transfer(other).await, back.remove(other, true).await, back.revoke(other).await];
    for change in changes {
        assert!(change.is_err(), "{change:?}");
    }
    let proposed = credit(&back, 2).await;
    assert!(proposed.is_err(), "{proposed:?}");
    assert!(back.linearize().await.is_err());
    assert_eq!(credited(&through, 2), 0);
    assert_eq!(through.leadership(), before);
    nodes.stop(removed).await;
    nodes.assert_converged().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn certificates_are_renewed_by_a_member_that_holds_the_ca() {
    struct WallClock;
    impl raftpool_ledger::Clock for WallClock {
        fn now_ms(&self) -> u64 {
            now_ms()
        }
    }
    let mut nodes = Nodes::new();
    nodes.adjust = |config| {
        config.clock = Some(Arc::new(WallClock));
        let root = config.data_directory.parent().map(|root| root.join("ca"));
        if config.identity.node_id == 1 {
            config.peers.as_mut().unwrap().authority = root;
        }
    };
    let issued_at_ms = now_ms() - 40 * DAY_MS;
    for id in [1, 2] {
        let directory = nodes.certificates(id);
        let names = [format!("node-{id}.pool.example")];
        let issued = nodes.authority.issue(&directory, id, &names, issued_at_ms);
        issued.unwrap();
        nodes.start(id).await;
    }
    let one = nodes.get(1);
    init_ledger(&one).await;
    nodes.add(&one, 2).await;
    for id in [1, 2] {
        let node = nodes.get(id);
        eventually_async("the certificate is a new one", async || {
            let peer = node.status().peer.unwrap();
            peer.certificate_expires_at_ms > now_ms() + 80 * DAY_MS
        })
        .await;
        let directory = nodes.certificates(id);
        let config = nodes.config(id);
        let store = CertificateStore::open_renewed(
            &directory,
            &config.data_directory,
            config.identity,
            None,
        );
        let names = store.unwrap().dns_names();
        assert_eq!(names, [format!("node-{id}.pool.example")]);
    }
    propose_with_retry(&nodes.get(2), &batch(1)).await;
}
