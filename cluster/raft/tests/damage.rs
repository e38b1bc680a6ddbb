//! Nodes with damaged files, in simulated time (P1, P15). A stop leaves the log in its write-ahead
//! files, as a crash does.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::Cluster;
use raftpool_raft::{RaftNodeConfig, RaftNodeError};
use raftpool_store::{Damage, StoreOptions};
use raftpool_testkit::{Random, assert_contains, copy_all, eventually_async, seed, setting};
use tokio::time::sleep;

use crate::common::cluster::{
    Nodes, default_timing, propose_with_retry, short_log, wait_credited, wait_purged, wait_stopped,
};
use crate::common::log::Log;
use crate::common::network::Network;
use crate::common::{batch, credit_up_to, credited};

/// Allows for many elections.
const LONG: Duration = Duration::from_secs(4);

async fn form(ids: &[u64], adjust: fn(&mut RaftNodeConfig)) -> (Nodes, Arc<Network>) {
    let network = Network::new(Duration::from_millis(10));
    let nodes = Nodes::form_on(&network, ids, adjust).await;
    // Lets the nodes store the addresses of their peers.
    sleep(Duration::from_secs(2)).await;
    (nodes, network)
}

fn purging(config: &mut RaftNodeConfig) {
    default_timing(config);
    short_log(config);
}

fn scrubbing(config: &mut RaftNodeConfig) {
    purging(config);
    config.scrub_interval = Duration::from_secs(2);
}

/// Returns the files with data below `directory` whose names end in `suffix`.
fn files_in(directory: &Path, suffix: &str) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for path in fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path()) {
        if path.is_dir() {
            files.extend(files_in(&path, suffix));
        } else if path.to_string_lossy().ends_with(suffix)
            && path.metadata().is_ok_and(|it| it.len() > 0)
        {
            files.push(path);
        }
    }
    files.sort();
    files
}

/// Damages the state and the snapshots, which share some tables.
fn damage_tables(nodes: &Nodes, id: u64) {
    for table in files_in(&nodes.directory(id), ".sst") {
        let mut bytes = fs::read(&table).unwrap();
        // The small tables have only the position and the membership.
        if bytes.len() > 2_000 {
            bytes[20..28].fill(0xa5);
            fs::write(table, bytes).unwrap();
        }
    }
}

async fn lose_write_ahead_files(nodes: &mut Nodes, id: u64) {
    nodes.stop(id).await;
    files_in(&nodes.directory(id), ".log").iter().try_for_each(fs::remove_file).unwrap();
}

fn assert_credited(nodes: &Nodes, last: u64) {
    for node in nodes.all() {
        assert!((1..=last).all(|sequence| credited(node, sequence) == 1));
    }
}

/// Does what a supervisor does.
async fn restart(nodes: &mut Nodes, id: u64) {
    if let Err(error) = nodes.try_start(id).await {
        println!("node {id} has failed to start: {error}");
        nodes.start(id).await;
    }
}

#[tokio::test(start_paused = true)]
async fn cluster_repairs_any_damaged_file_of_one_node() {
    let mut random = Random::new(seed(1));
    let (mut nodes, _) = form(&[1, 2, 3], purging).await;
    let mut last = 0;
    for _ in 0..setting("RAFTPOOL_TEST_ROUNDS", 8) {
        let id = random.pick(&[1, 2, 3]);
        for _ in 0..=random.below(15) {
            last += 1;
            propose_with_retry(&nodes.get(id), &batch(last)).await;
        }
        nodes.stop(id).await;
        let directory = nodes.directory(id);
        let mut files = Vec::new();
        while files.is_empty() {
            let part = directory.join(random.pick(&["raft", "state", "snapshots"]));
            files = files_in(&part, random.pick(&[".log", ".sst", "", ""]));
        }
        let file = &files[random.below(files.len() as u64) as usize];
        let mut bytes = fs::read(file).unwrap();
        let offset = random.below(bytes.len() as u64) as usize;
        let kind = random.pick(&["flip", "zero", "shorten", "delete"]);
        println!("{kind} {} at {offset} of {}", file.display(), bytes.len());
        match kind {
            "flip" => bytes[offset] ^= 1,
            "zero" => bytes[offset..].fill(0),
            _ => bytes.truncate(offset),
        }
        if kind == "delete" { fs::remove_file(file) } else { fs::write(file, bytes) }.unwrap();

        nodes.adjust = scrubbing;
        restart(&mut nodes, id).await;
        sleep(LONG).await;
        nodes.stop(id).await;
        nodes.adjust = purging;
        restart(&mut nodes, id).await;
        nodes.assert_converged().await;
        assert_credited(&nodes, last);
        assert!(nodes.all().all(|node| node.status().damage.is_none()));
        Damage::copies(&directory).iter().try_for_each(fs::remove_dir_all).unwrap();
        sleep(Duration::from_millis(500)).await;
    }
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn damaged_leader_resigns_and_is_repaired_once_the_cluster_can_spare_it() {
    let (mut nodes, _) = form(&[1, 2, 3], scrubbing).await;
    let damaged = nodes.get(1);
    credit_up_to(&damaged, 40).await;
    wait_purged(&damaged, 5).await;
    nodes.stop(3).await;
    sleep(LONG).await;
    assert!(damaged.leadership().is_leader() && damaged.status().damage.is_none());
    damage_tables(&nodes, 1);
    eventually_async("node 2 leads", async || nodes.get(2).leadership().is_leader()).await;
    sleep(LONG).await;
    assert!(damaged.status().damage.is_some() && damaged.status().stopped.is_none());

    nodes.start(3).await;
    assert_contains(wait_stopped(&damaged).await, "the next start repairs");
    nodes.stop(1).await;
    wait_credited(&*nodes.start(1).await, 40).await;
    assert!(nodes.directory(1).join("damaged-1/raft").exists());
    nodes.stop(3).await;
    propose_with_retry(&nodes.get(1), &batch(41)).await;
    nodes.assert_converged().await;
    assert_credited(&nodes, 41);
    nodes.stop_all().await;
    let config = nodes.config(1);
    let options = StoreOptions::new(config.data_directory, config.identity, config.on_fatal);
    assert!(Damage::find(&options).unwrap().is_none());
}

#[tokio::test(start_paused = true)]
async fn rejected_snapshot_makes_the_leader_find_its_damage() {
    let (mut nodes, _) = form(&[1, 2, 3], purging).await;
    credit_up_to(&nodes.get(1), 40).await;
    wait_purged(&nodes.get(1), 5).await;
    damage_tables(&nodes, 1);
    let new = nodes.start(4).await;
    nodes.add(&nodes.get(1), 4).await;
    wait_credited(&new, 40).await;
    assert!(nodes.get(1).status().damage.is_some());
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn two_damaged_nodes_keep_their_data() {
    let (mut nodes, network) = form(&[1, 2, 3], scrubbing).await;
    credit_up_to(&nodes.get(1), 40).await;
    sleep(LONG).await;
    network.cut(2, &[3]);
    for id in [2, 3] {
        damage_tables(&nodes, id);
        eventually_async("it is found", async || nodes.get(id).status().damage.is_some()).await;
    }
    network.heal();
    sleep(LONG).await;
    assert!(nodes.all().all(|node| node.status().stopped.is_none()));
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn node_that_lost_its_log_waits_for_the_only_other_copy() {
    let (mut nodes, _) = form(&[1, 2, 3], default_timing).await;
    nodes.stop(3).await;
    credit_up_to(&nodes.get(1), 5).await;
    lose_write_ahead_files(&mut nodes, 2).await;
    nodes.stop(1).await;
    nodes.start(3).await;
    assert!(matches!(nodes.try_start(2).await, Err(RaftNodeError::Damaged { .. })));
    assert!(Damage::copies(&nodes.directory(2)).is_empty());

    nodes.start(1).await;
    nodes.start(2).await;
    nodes.assert_converged().await;
    assert_credited(&nodes, 5);
    nodes.stop_all().await;
}

/// The log of node 1 begins with a membership in which it is the only voter.
#[tokio::test(start_paused = true)]
async fn first_node_does_not_elect_itself_halfway_through_its_repair() {
    let (mut nodes, network) = form(&[1], default_timing).await;
    let early = nodes.root.path().join("early");
    nodes.stop(1).await;
    copy_all(&nodes.directory(1), &early).unwrap();
    let first = nodes.start(1).await;
    for id in [2, 3] {
        nodes.start(id).await;
        nodes.add(&first, id).await;
    }
    nodes.promote(&first, &[2, 3]).await;
    credit_up_to(&first, 5).await;
    sleep(LONG).await;
    lose_write_ahead_files(&mut nodes, 1).await;
    nodes.start(1).await;
    network.cut(1, &[2, 3]);
    nodes.stop(1).await;
    for part in ["raft", "state"] {
        fs::remove_dir_all(nodes.directory(1).join(part)).unwrap();
        copy_all(&early.join(part), &nodes.directory(1).join(part)).unwrap();
    }
    let first = nodes.start(1).await;
    sleep(LONG).await;
    assert_eq!(first.status().voters, [1]);
    assert!(!first.leadership().is_leader());
    network.heal();
    wait_credited(&first, 5).await;
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn single_node_rebuilds_its_state_until_it_was_repaired_too_often() {
    let (mut nodes, _) = form(&[1], purging).await;
    credit_up_to(&nodes.get(1), 45).await;
    wait_purged(&nodes.get(1), 5).await;
    for repairs in 0..=3 {
        assert_credited(&nodes, 45);
        nodes.stop(1).await;
        fs::remove_file(nodes.directory(1).join("state/CURRENT")).unwrap();
        match nodes.try_start(1).await {
            Ok(_) => assert!(repairs < 3),
            Err(error) => assert_contains(error, "repaired too often"),
        }
    }
}

#[tokio::test(start_paused = true)]
async fn leader_whose_state_outlived_its_log_catches_up_a_follower() {
    let log = Log::default();
    let _guard = tracing::subscriber::set_default(log.clone());
    let (mut nodes, _) = form(&[1, 2, 3], purging).await;
    credit_up_to(&nodes.get(1), 40).await;
    sleep(Duration::from_secs(1)).await;
    let raft = nodes.directory(1).join("raft");
    let synced = nodes.root.path().join("synced");
    copy_all(&raft, &synced).unwrap();
    propose_with_retry(&nodes.get(1), &batch(41)).await;
    nodes.stop(1).await;
    fs::remove_dir_all(&raft).unwrap();
    fs::rename(synced, raft).unwrap();

    let first = nodes.start(1).await;
    eventually_async("it leads", async || first.transfer(1).await.is_ok()).await;
    log.take();
    let new = nodes.start(4).await;
    nodes.add(&first, 4).await;
    wait_credited(&new, 41).await;
    assert_eq!(log.count("receiving a snapshot"), 1);
    assert!(Damage::copies(&nodes.directory(1)).is_empty());
    nodes.stop_all().await;
}
