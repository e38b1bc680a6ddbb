//! Measures how long a new node takes to catch up with a large ledger, compared with a plain write
//! of the same size to the same disk.
//!
//! One node fills its ledger with workers, one record each, until its database reaches
//! `RAFTPOOL_BENCH_STATE_MIB` (default 1024). Two nodes are then added while the cluster is idle,
//! and a fourth while batches of new workers are proposed continuously. All nodes run in one
//! process, over mutual TLS on loopback, with the default limits except for a short log.

#![allow(clippy::unwrap_used)]

#[path = "../tests/common/mod.rs"]
mod common;

use std::fs::File;
use std::io::Write;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use common::cluster::{Nodes, default_timing, propose_with_retry, wait_until};
use common::command;
use raftpool_ledger::testing::{credit_shares, sample_share};
use raftpool_raft::RaftNode;

/// Shares per batch, each from a different worker.
const SHARES: u64 = 1_000;
/// Number of batches in flight.
const PROPOSERS: usize = 8;
const NAME_BYTES: usize = 120;
/// The number of workers that the ledger tracks separately per miner.
const WORKERS_PER_MINER: u64 = 10_000;

fn main() {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    runtime.block_on(measure());
}

async fn measure() {
    let target_mib: u64 = match std::env::var("RAFTPOOL_BENCH_STATE_MIB") {
        Ok(text) => text.parse().expect("RAFTPOOL_BENCH_STATE_MIB is a number"),
        Err(_) => 1_024,
    };
    // Keep the log short, so that a new node must receive the ledger as a snapshot.
    let mut nodes = Nodes::form_with(&[1], |config| {
        default_timing(config);
        config.log_policy.snapshot_entries = 400;
        config.log_policy.entries_kept = 100;
    })
    .await;
    let leader = nodes.get(1);
    let next = Arc::new(AtomicU64::new(1));
    let started = Instant::now();
    fill(&leader, &next, target_mib << 20).await;
    println!(
        "a ledger of {} MiB made by {} shares of as many workers in {:.0} s",
        leader.status().state.database_bytes >> 20,
        next.load(Ordering::Relaxed) * SHARES,
        started.elapsed().as_secs_f64(),
    );
    wait_until("the log is short", async || {
        leader.status().purged_index.is_some() && leader.status().snapshot_index.is_some()
    })
    .await;

    for id in [2, 3] {
        let new = nodes.start(id).await;
        let elapsed = catch_up(&nodes, &leader, &new, id).await;
        report_catch_up("while nothing else happened", &nodes, &new, elapsed);
    }
    nodes.promote(&leader, &[2, 3]).await;

    let quiet = latency_under_load(&leader, &next, Duration::from_secs(5), async || {}).await;
    let new = nodes.start(4).await;
    let mut elapsed = Duration::ZERO;
    let busy = latency_under_load(&leader, &next, Duration::ZERO, async || {
        elapsed = catch_up(&nodes, &leader, &new, 4).await;
    })
    .await;
    report_catch_up("under load without a pause", &nodes, &new, elapsed);
    println!(
        "a batch of {SHARES} new workers meanwhile: p50 {} ms, p99 {} ms; before: p50 {} ms, p99 {} ms",
        busy.0, busy.1, quiet.0, quiet.1
    );
    // Stop the nodes before their directories are deleted.
    for id in 1..=4 {
        nodes.stop(id).await;
    }
}

/// Adds a node, and returns the time until it has applied the log up to that point.
async fn catch_up(nodes: &Nodes, leader: &RaftNode, new: &RaftNode, id: u64) -> Duration {
    let begin = Instant::now();
    nodes.add(leader, id).await;
    let target = leader.status().last_log_index;
    let reached = async {
        while new.status().applied_index < target {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    let deadline = Duration::from_secs(1_200);
    tokio::time::timeout(deadline, reached).await.unwrap();
    begin.elapsed()
}

fn report_catch_up(when: &str, nodes: &Nodes, new: &RaftNode, elapsed: Duration) {
    let bytes = new.status().state.database_bytes;
    println!(
        "a new node caught up with {} MiB in {:.1} s {when}; a plain copy with fsync of as much took {:.1} s",
        bytes >> 20,
        elapsed.as_secs_f64(),
        copy_seconds(nodes.root.path(), bytes),
    );
}

/// Adds workers until the database reaches `bytes`.
async fn fill(leader: &Arc<RaftNode>, next: &Arc<AtomicU64>, bytes: u64) {
    let proposers = (0..PROPOSERS).map(|_| {
        let (leader, next) = (leader.clone(), next.clone());
        tokio::spawn(async move {
            while leader.status().state.database_bytes < bytes {
                for _ in 0..20 {
                    propose(&leader, &next).await;
                }
            }
        })
    });
    for proposer in proposers.collect::<Vec<_>>() {
        proposer.await.unwrap();
    }
}

async fn propose(leader: &RaftNode, next: &AtomicU64) {
    let sequence = next.fetch_add(1, Ordering::Relaxed);
    let share = |number: u64| {
        let worker = sequence * SHARES + number;
        let miner = worker / WORKERS_PER_MINER;
        let mut share = sample_share(&format!("xel:miner-{miner:056}"), 1_000, 1 << 40);
        share.worker = incompressible_name(worker);
        share
    };
    let batch = credit_shares(sequence, (0..SHARES).map(share).collect());
    propose_with_retry(leader, &command(batch)).await;
}

/// Returns a long, unique worker name that the database cannot compress.
fn incompressible_name(worker: u64) -> String {
    let mut hash = blake3::Hasher::new().update(&worker.to_be_bytes()).finalize_xof();
    let mut bytes = [0; NAME_BYTES];
    hash.fill(&mut bytes);
    bytes.iter().map(|byte| char::from(b'0' + byte % 64)).collect()
}

/// Proposes batches back to back while `work` runs, and for no less than `at_least`. Returns the
/// p50 and p99 latencies in milliseconds.
async fn latency_under_load(
    leader: &Arc<RaftNode>,
    next: &Arc<AtomicU64>,
    at_least: Duration,
    work: impl AsyncFnOnce(),
) -> (u64, u64) {
    let stop = Arc::new(AtomicBool::new(false));
    let proposer = {
        let (leader, next, stop) = (leader.clone(), next.clone(), stop.clone());
        tokio::spawn(async move {
            let mut elapsed = Vec::new();
            while !stop.load(Ordering::Relaxed) {
                let begin = Instant::now();
                propose(&leader, &next).await;
                elapsed.push(begin.elapsed().as_millis() as u64);
            }
            elapsed
        })
    };
    let begin = Instant::now();
    work().await;
    tokio::time::sleep(at_least.saturating_sub(begin.elapsed())).await;
    stop.store(true, Ordering::Relaxed);
    let mut elapsed = proposer.await.unwrap();
    elapsed.sort_unstable();
    let at = |percent: usize| elapsed[(elapsed.len() - 1) * percent / 100];
    (at(50), at(99))
}

/// Returns the seconds that it takes to write `bytes` to one file and sync it.
fn copy_seconds(directory: &Path, bytes: u64) -> f64 {
    let begin = Instant::now();
    let mut file = File::create(directory.join("copy")).unwrap();
    let block: Vec<u8> =
        (0..1_u32 << 18).flat_map(|n| n.wrapping_mul(2_654_435_761).to_be_bytes()).collect();
    for _ in 0..bytes >> 20 {
        file.write_all(&block).unwrap();
    }
    file.sync_all().unwrap();
    begin.elapsed().as_secs_f64()
}
