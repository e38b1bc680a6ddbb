//! Measures the commit rate of a standalone node, compared with the sync rate of its disk.
//!
//! Durability is fully enabled: every committed command is on disk.

#![allow(clippy::unwrap_used)]

use std::fs::File;
use std::io::{Seek, Write};
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::testing::{change_settings, credit_shares, sample_settings, sample_share};
use raftpool_ledger::{Cluster, Outcome, compose};
use raftpool_raft::{Identity, RaftNode, RaftNodeConfig};
use std::sync::atomic::{AtomicU64, Ordering};

const RUN_DURATION: Duration = Duration::from_secs(3);
const MANY_MINERS: u64 = 100_000;

fn main() {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let directory = tempfile::tempdir().unwrap();
    let (syncs, sync_us) = bare_syncs(directory.path());
    println!(
        "bare write and fdatasync of 4 KiB in a preallocated file: {syncs} per second, p50 {sync_us} us\n"
    );
    println!(
        "proposers  shares  miners  commands/s   shares/s  per bare sync   p50 us   p99 us  syncs/s"
    );
    // With `MANY_MINERS`, no miner recurs while the store still has its records cached.
    for (shares, miners) in [(1, 50), (100, 50), (100, MANY_MINERS)] {
        for proposers in [1, 8, 64] {
            let result = runtime.block_on(measure(proposers, shares, miners));
            let ratio_hundredths = result.commands * 100 / syncs.max(1);
            println!(
                "{proposers:>9}  {shares:>6}  {miners:>6}  {:>10}  {:>9}  {:>10}.{:02}  {:>7}  {:>7}  {:>7}",
                result.commands,
                result.commands * shares,
                ratio_hundredths / 100,
                ratio_hundredths % 100,
                result.p50_us,
                result.p99_us,
                result.syncs,
            );
        }
    }
}

/// Measures raw writes and syncs to a preallocated file, as RocksDB's write-ahead log does them.
/// Returns the syncs per second and the p50 latency in microseconds.
fn bare_syncs(directory: &Path) -> (u64, u64) {
    let mut file = File::create(directory.join("bare")).unwrap();
    file.write_all(&vec![0; 64 << 20]).unwrap();
    file.sync_all().unwrap();
    file.rewind().unwrap();
    let mut latencies = Vec::new();
    let start = Instant::now();
    while start.elapsed() < RUN_DURATION {
        let begin = Instant::now();
        file.write_all(&[7; 4096]).unwrap();
        file.sync_data().unwrap();
        latencies.push(begin.elapsed());
    }
    let per_second = latencies.len() as u64 / RUN_DURATION.as_secs();
    (per_second, percentile(&mut latencies, 50))
}

struct Measurement {
    commands: u64,
    syncs: u64,
    p50_us: u64,
    p99_us: u64,
}

async fn measure(proposers: u64, shares: u64, miners: u64) -> Measurement {
    let directory = tempfile::tempdir().unwrap();
    let identity = Identity { cluster_id: [1; 16], node_id: 1 };
    let on_fatal = |reason: &str| panic!("the node stopped: {reason}");
    let config = RaftNodeConfig::new(directory.path(), identity, Arc::new(on_fatal));
    let node = RaftNode::start(config).await.unwrap();
    propose(&node, change_settings(sample_settings())).await;
    let sequence = AtomicU64::new(1);
    let syncs_before = node.status().log.sync.count;
    let start = Instant::now();
    let latencies = join_all((0..proposers).map(|_| async {
        let node = node.clone();
        let mut latencies = Vec::new();
        while start.elapsed() < RUN_DURATION {
            let sequence = sequence.fetch_add(1, Ordering::Relaxed);
            let batch = batch(sequence, shares, miners);
            let begin = Instant::now();
            propose(&node, batch).await;
            latencies.push(begin.elapsed());
        }
        latencies
    }))
    .await;
    let elapsed = start.elapsed();
    let syncs = node.status().log.sync.count - syncs_before;
    node.shutdown().await;
    let mut latencies: Vec<_> = latencies.into_iter().flatten().collect();
    let per_second = |count: u64| count * 1_000 / elapsed.as_millis() as u64;
    Measurement {
        commands: per_second(latencies.len() as u64),
        syncs: per_second(syncs),
        p50_us: percentile(&mut latencies, 50),
        p99_us: percentile(&mut latencies, 99),
    }
}

/// Returns a batch of shares from miners in round-robin order, as a node of a busy pool collects
/// them.
fn batch(sequence: u64, shares: u64, miners: u64) -> Body {
    let share = |number: u64| {
        let miner = (sequence * shares + number) % miners;
        sample_share(
            &format!("xel:miner-with-an-address-as-long-as-real-ones-{miner:016}"),
            1_000,
            1 << 40,
        )
    };
    credit_shares(sequence, (0..shares).map(share).collect())
}

async fn propose(node: &RaftNode, body: Body) {
    let outcome = node.propose(compose("bench", 1, body)).await.unwrap().outcome;
    assert!(!matches!(outcome, Outcome::Rejected(_)), "{outcome:?}");
}

fn percentile(latencies: &mut [Duration], percent: usize) -> u64 {
    latencies.sort();
    let position = (latencies.len() * percent / 100).min(latencies.len().saturating_sub(1));
    latencies.get(position).map_or(0, |latencies| latencies.as_micros() as u64)
}
