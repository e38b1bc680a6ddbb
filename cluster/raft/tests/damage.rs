//! Nodes with damaged files, in simulated time (P1, P15). A stop leaves the log in its write-ahead
//! files, as a crash does.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::Cluster;
use raftpool_raft::{RaftNodeConfig, RaftNodeError, Timing};
use raftpool_store::{BackupRequest, Damage, StoreOptions};
use raftpool_testkit::{Random, assert_contains, cases, copy_all, eventually_async, seed, setting};
use tokio::time::{Instant, sleep};

use crate::bad_sectors::{self, Sector, UNREADABLE};
use crate::common::cluster::{
    Nodes, default_timing, propose_with_retry, short_log, wait_credited, wait_purged, wait_stopped,
};
use crate::common::log::Log;
use crate::common::network::Network;
use crate::common::{batch, credit, credit_up_to, credited};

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

/// For tests that span minutes, whose real time goes into simulating heartbeats.
fn rare_heartbeats(config: &mut RaftNodeConfig) {
    config.timing = Timing { heartbeat_ms: 400, election_timeout_ms: 1_000 };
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

/// Returns the tables of the state and the snapshots, which share some.
fn state_tables(nodes: &Nodes, id: u64) -> Vec<PathBuf> {
    let parts = ["state", "snapshots"].map(|part| nodes.directory(id).join(part));
    let tables = parts.iter().flat_map(|part| files_in(part, ".sst"));
    // The small tables have only the position and the membership.
    tables.filter(|table| table.metadata().unwrap().len() > 2_000).collect()
}

fn damage_tables(nodes: &Nodes, id: u64) {
    for table in state_tables(nodes, id) {
        let mut bytes = fs::read(&table).unwrap();
        bytes[20..28].fill(0xa5);
        fs::write(table, bytes).unwrap();
    }
}

/// Stops a node, whose next start finds that its own files cannot rebuild its state.
async fn lose_state(nodes: &mut Nodes, id: u64) {
    wait_purged(&nodes.get(id), 5).await;
    nodes.stop(id).await;
    damage_tables(nodes, id);
    fs::write(nodes.directory(id).join("verify-at-start"), []).unwrap();
}

fn has_kept_its_log(nodes: &Nodes, id: u64) -> bool {
    Damage::copies(&nodes.directory(id)).iter().all(|copy| !copy.join("raft").exists())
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

/// Restarts the nodes that have stopped, until all have run without damage for two scrubs.
async fn supervise(nodes: &mut Nodes, ids: &[u64]) {
    let (started, mut disturbed) = (Instant::now(), Instant::now());
    while disturbed.elapsed() < LONG + LONG / 2 {
        assert!(started.elapsed() < 30 * LONG, "the nodes do not recover");
        for &id in ids {
            let status = nodes.all().find(|it| it.identity().node_id == id).map(|it| it.status());
            match status {
                Some(status) if status.stopped.is_some() => nodes.stop(id).await,
                Some(status) if status.damage.is_none() => continue,
                Some(_) => {}
                None => drop(nodes.try_start(id).await.inspect_err(|it| println!("{id}: {it}"))),
            }
            disturbed = Instant::now();
        }
        sleep(Duration::from_millis(250)).await;
    }
}

/// Damages a file of a stopped node, in one of the `parts` of its data directory.
fn damage_any_file(directory: &Path, parts: &[&str], random: &mut Random) {
    let mut files = Vec::new();
    while files.is_empty() {
        let part = directory.join(random.pick(parts));
        files = files_in(&part, random.pick(&[".log", ".sst", ".sst", ""]));
    }
    let file = &files[random.below(files.len() as u64) as usize];
    let mut bytes = fs::read(file).unwrap();
    let offset = random.below(bytes.len() as u64) as usize;
    let kind = random.pick(&["flip", "zero", "shorten", "delete", "unreadable", "beneath"]);
    println!("{kind} {} at {offset} of {}", file.display(), bytes.len());
    match kind {
        "flip" => bytes[offset] ^= 1,
        "zero" => bytes[offset..].fill(0),
        "shorten" => bytes.truncate(offset),
        "delete" => return fs::remove_file(file).unwrap(),
        "unreadable" => return bad_sectors::damage(file, UNREADABLE),
        _ => return bad_sectors::damage(file, Sector::FlippedBeneathCache),
    }
    fs::write(file, bytes).unwrap();
}

#[tokio::test(start_paused = true)]
async fn cluster_returns_whenever_a_majority_of_logs_and_one_state_remain() {
    const ANY: &[&str] = &["raft", "state", "snapshots"];
    const STATE: &[&str] = &["state", "snapshots"];
    let mut random = Random::new(seed(1));
    let (mut nodes, _) = form(&[1, 2, 3], scrubbing).await;
    let mut last = 0;
    for round in 0..setting("RAFTPOOL_TEST_ROUNDS", cases(6).max(3)) {
        let first = random.pick(&[1, 2, 3]);
        let (second, third) = (first % 3 + 1, (first + 1) % 3 + 1);
        for _ in 0..=random.below(15) {
            last += 1;
            propose_with_retry(&nodes.get(first), &batch(last)).await;
        }
        let (damaged, running) = match round % 3 {
            0 => (vec![(first, ANY)], vec![first, second, third]),
            1 => (vec![(first, STATE), (second, ANY)], vec![first, second, third]),
            _ => (vec![(first, STATE)], vec![first, third]),
        };
        if !running.contains(&second) {
            nodes.stop(second).await;
        }
        for (id, parts) in &damaged {
            nodes.stop(*id).await;
            damage_any_file(&nodes.directory(*id), parts, &mut random);
        }
        supervise(&mut nodes, &running).await;
        last += 1;
        propose_with_retry(&nodes.get(first), &batch(last)).await;
        assert!(damaged.iter().all(|(id, parts)| *parts == ANY || has_kept_its_log(&nodes, *id)));
        assert!(Damage::copies(&nodes.directory(third)).is_empty());

        if !running.contains(&second) {
            nodes.start(second).await;
        }
        nodes.assert_converged().await;
        assert_credited(&nodes, last);
        for id in [first, second] {
            Damage::copies(&nodes.directory(id)).iter().try_for_each(fs::remove_dir_all).unwrap();
        }
        bad_sectors::replace_device();
        sleep(Duration::from_millis(500)).await;
    }
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn damaged_leader_resigns_and_repairs_itself_while_a_voter_is_down() {
    let (mut nodes, _) = form(&[1, 2, 3], scrubbing).await;
    let damaged = nodes.get(1);
    credit_up_to(&damaged, 40).await;
    wait_purged(&damaged, 5).await;
    nodes.stop(3).await;
    sleep(LONG).await;
    assert!(damaged.leadership().is_leader() && damaged.status().damage.is_none());
    damage_tables(&nodes, 1);
    assert_contains(wait_stopped(&damaged).await, "the next start repairs");
    assert!(nodes.get(2).leadership().is_leader());
    nodes.stop(1).await;
    let repaired = nodes.start(1).await;
    assert!(has_kept_its_log(&nodes, 1));
    propose_with_retry(&repaired, &batch(41)).await;
    nodes.assert_converged().await;
    assert_credited(&nodes, 41);

    let copy = nodes.directory(1).join("damaged-1");
    assert_eq!(repaired.status().damaged_copies, std::slice::from_ref(&copy));
    fs::remove_dir_all(copy).unwrap();
    eventually_async("it is gone", async || repaired.status().damaged_copies.is_empty()).await;
    nodes.stop_all().await;
    let config = nodes.config(1);
    let options = StoreOptions::new(config.data_directory, config.identity, config.on_fatal);
    assert!(Damage::find(&options).unwrap().is_none());
}

fn slow_transfers(config: &mut RaftNodeConfig) {
    purging(config);
    config.snapshot_bytes_per_second = 1 << 10;
}

#[tokio::test(start_paused = true)]
async fn node_without_a_state_votes_and_stores_entries_but_never_leads() {
    let (mut nodes, _) = form(&[1, 2, 3], slow_transfers).await;
    credit_up_to(&nodes.get(1), 40).await;
    sleep(Duration::from_secs(1)).await;
    nodes.stop(3).await;
    lose_state(&mut nodes, 2).await;
    nodes.stop(1).await;
    let first = nodes.start(1).await;
    let mut starting = Box::pin(nodes.start(2));
    tokio::select! {
        _ = &mut starting => panic!("the transfer has ended first"),
        () = async {
            propose_with_retry(&first, &batch(41)).await;
            assert_contains(first.transfer(2).await.unwrap_err(), "node 2 cannot lead");
            propose_with_retry(&first, &batch(42)).await;
            assert!(first.leadership().is_leader());
        } => {}
    }
    starting.await;

    // Besides node 1, only the log of node 2 has the last batches.
    nodes.stop(1).await;
    wait_credited(&*nodes.start(3).await, 42).await;
    nodes.assert_converged().await;
    assert_credited(&nodes, 42);
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn two_nodes_take_their_state_from_the_third_without_a_leader() {
    let (mut nodes, _) = form(&[1, 2, 3], purging).await;
    credit_up_to(&nodes.get(1), 40).await;
    nodes.assert_converged().await;
    nodes.stop(3).await;
    // The intact node lags, and cannot be elected.
    credit(&nodes.get(1), 41).await.unwrap();
    for id in [2, 1] {
        lose_state(&mut nodes, id).await;
    }
    for id in [3, 1, 2] {
        nodes.start(id).await;
    }
    assert!(nodes.all().all(|node| node.status().damage.is_none()));
    assert!(has_kept_its_log(&nodes, 1) && has_kept_its_log(&nodes, 2));
    nodes.assert_converged().await;
    assert_credited(&nodes, 41);
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn node_without_a_state_that_lags_behind_the_leaders_log_takes_its_snapshot() {
    let (mut nodes, _) = form(&[1, 2, 3], purging).await;
    credit_up_to(&nodes.get(1), 40).await;
    lose_state(&mut nodes, 2).await;
    credit_up_to(&nodes.get(1), 60).await;
    wait_purged(&nodes.get(1), 60).await;
    wait_credited(&*nodes.start(2).await, 60).await;
    assert!(nodes.directory(2).join("damaged-1/state").exists() && has_kept_its_log(&nodes, 2));
    nodes.assert_converged().await;
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn single_node_rebuilds_its_state_from_an_intact_backup_and_its_log() {
    let (mut nodes, _) = form(&[1], |config| {
        purging(config);
        config.backup_directory = Some(config.data_directory.with_extension("backups"));
    })
    .await;
    credit_up_to(&nodes.get(1), 45).await;
    let mut backups = Vec::new();
    for sequence in [46, 47] {
        let request = BackupRequest {
            directory: nodes.config(1).backup_directory.unwrap(),
            created_at_ms: sequence,
            program: "test".to_owned(),
            kept_max: 3,
            attachments: Vec::new(),
            is_manual: false,
            shared_disk: None,
        };
        backups.push(nodes.get(1).back_up(request).await.unwrap().path);
        credit(&nodes.get(1), sequence).await.unwrap();
    }
    lose_state(&mut nodes, 1).await;
    fs::remove_file(files_in(&backups[1], ".sst").pop().unwrap()).unwrap();
    assert_eq!(nodes.start(1).await.status().damage, None);
    assert_credited(&nodes, 47);
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn log_names_each_new_obstacle_to_a_repair_once() {
    let (log, _guard) = Log::capture();
    let (mut nodes, network) = form(&[1, 2, 3], |config| {
        purging(config);
        rare_heartbeats(config);
        config.free_bytes = |directory| directory.join("full").exists().then_some(1 << 20);
    })
    .await;
    credit_up_to(&nodes.get(1), 40).await;
    nodes.assert_converged().await;
    lose_state(&mut nodes, 2).await;
    let full = nodes.directory(2).join("full");
    fs::write(&full, []).unwrap();
    network.reject(2, &[1, 3]);
    let warnings = || log.count("cannot repair this node yet");
    tokio::join!(nodes.start(2), async {
        sleep(LONG).await;
        assert_eq!(warnings(), 1);
        network.heal();
        eventually_async("it names the disk", async || warnings() > 1).await;
        fs::remove_file(&full).unwrap();
    });
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn node_without_space_says_so_and_sets_nothing_aside() {
    let (mut nodes, _) = form(&[1, 2, 3], |config| {
        scrubbing(config);
        config.free_bytes = |directory| directory.join("full").exists().then_some(1 << 20);
    })
    .await;
    credit_up_to(&nodes.get(1), 40).await;
    wait_purged(&nodes.get(2), 5).await;
    sleep(LONG).await;
    let directory = nodes.directory(2);
    fs::write(directory.join("full"), []).unwrap();
    damage_tables(&nodes, 2);
    let lack = format!("the disk of {} has 1 MiB free", directory.display());
    let says_so = async || nodes.get(2).status().damage.is_some_and(|it| it.contains(&lack));
    eventually_async("it reports the lack of space", says_so).await;
    nodes.stop(2).await;
    nodes.stop(1).await;
    // Without a leader to follow, it stops waiting.
    match nodes.try_start(2).await {
        Ok(node) => assert!(node.status().damage.is_some()),
        Err(error) => assert_contains(error, &lack),
    }
    assert!(Damage::copies(&directory).is_empty());
    fs::remove_file(directory.join("full")).unwrap();
    supervise(&mut nodes, &[1, 2]).await;
    assert_credited(&nodes, 40);
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn node_that_was_repaired_too_often_keeps_running_with_its_damage() {
    let (mut nodes, _) = form(&[1], purging).await;
    credit_up_to(&nodes.get(1), 45).await;
    wait_purged(&nodes.get(1), 5).await;
    nodes.stop(1).await;
    let directory = nodes.directory(1);
    for number in 1..=3 {
        fs::create_dir(directory.join(format!("damaged-{number}"))).unwrap();
    }
    files_in(&directory.join("snapshots"), ".sst").iter().try_for_each(fs::remove_file).unwrap();
    fs::write(directory.join("verify-at-start"), []).unwrap();
    let node = nodes.start(1).await;
    sleep(LONG).await;
    assert_contains(node.status().damage.unwrap(), "repaired too often");
    assert_eq!(node.status().stopped, None);
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn node_that_cannot_replace_its_state_keeps_voting_while_it_follows_a_leader() {
    let (mut nodes, _) = form(&[1, 2, 3], |config| {
        purging(config);
        config.free_bytes = |directory| directory.join("full").exists().then_some(1 << 20);
    })
    .await;
    let leader = nodes.get(1);
    credit_up_to(&leader, 40).await;
    nodes.assert_converged().await;
    lose_state(&mut nodes, 2).await;
    nodes.stop(3).await;
    fs::remove_file(nodes.directory(2).join("state/CURRENT")).unwrap();
    let full = nodes.directory(2).join("full");
    fs::write(&full, []).unwrap();
    tokio::join!(nodes.start(2), async {
        sleep(5 * LONG).await;
        propose_with_retry(&leader, &batch(41)).await;
        fs::remove_file(&full).unwrap();
    });
    wait_credited(&nodes.get(2), 41).await;
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn leader_that_cannot_read_its_snapshot_hands_over() {
    let (mut nodes, _) = form(&[1, 2, 3], purging).await;
    nodes.stop(3).await;
    credit_up_to(&nodes.get(1), 40).await;
    wait_purged(&nodes.get(1), 15).await;
    sleep(Duration::from_secs(1)).await;
    for table in state_tables(&nodes, 1) {
        bad_sectors::damage(&table, UNREADABLE);
    }
    let lagging = nodes.start(3).await;
    wait_credited(&lagging, 40).await;
    assert_contains(nodes.get(1).status().damage.unwrap(), "Input/output error");
    assert_eq!(lagging.status().damage, None);
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn transfer_that_is_interrupted_again_and_again_completes() {
    let (mut nodes, network) = form(&[1, 2, 3], |config| {
        slow_transfers(config);
        rare_heartbeats(config);
    })
    .await;
    nodes.stop(3).await;
    credit_up_to(&nodes.get(1), 40).await;
    wait_purged(&nodes.get(1), 15).await;
    let lagging = nodes.start(3).await;
    let mut interruptions = 0;
    while credited(&lagging, 40) == 0 {
        assert!(interruptions < 20, "the transfer makes no progress");
        sleep(2 * LONG).await;
        network.cut(3, &[1, 2]);
        sleep(3 * LONG).await;
        network.heal();
        interruptions += 1;
    }
    assert!(lagging.status().state.snapshot_transfers > 1);
    nodes.assert_converged().await;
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

#[tokio::test(start_paused = true)]
async fn leader_that_lost_its_log_waits_for_a_slow_election() {
    let (mut nodes, network) = form(&[1, 2, 3], |config| {
        default_timing(config);
        config.timing.election_timeout_ms = 3_000;
    })
    .await;
    credit_up_to(&nodes.get(1), 5).await;
    // The followers cannot see the leader exit, so they wait for its lease.
    network.cut(1, &[2, 3]);
    lose_write_ahead_files(&mut nodes, 1).await;
    tokio::join!(nodes.start(1), async {
        sleep(3 * LONG).await;
        network.heal();
    });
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
    let (log, _guard) = Log::capture();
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
