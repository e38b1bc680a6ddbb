//! Benchmarks a three-node cluster of real processes, with fsync, without hashing, and with load
//! generated on the same machine.
//!
//! Prints accepted shares per second and response latency for one node and for three, in
//! alternating rounds so that background load affects both. Then prints replication lag and memory
//! under load for `RAFTPOOL_BENCH_LOAD_SECONDS` (default 60). Both use production timing.

use std::collections::HashMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::environment::number;
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::processes::{MINERS, PoolOptions};

const ROUNDS: usize = 5;
const ROUND: Duration = Duration::from_secs(4);
/// Maximum shares in flight per connection.
const DEPTH: u64 = 64;
/// A cluster without a leader fails a share after 10 s.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(20);

fn main() -> Result<()> {
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
    runtime.block_on(run())
}

async fn run() -> Result<()> {
    let one = ClusterPool::start(options(1)).await?;
    let three = ClusterPool::start(options(3)).await?;
    compare(&one, &three).await?;
    for member in one.members() {
        member.process.stop().await;
    }
    steady(&three, number("RAFTPOOL_BENCH_LOAD_SECONDS", 60)?).await?;
    for member in three.members() {
        member.process.kill().await;
    }
    Ok(())
}

fn options(nodes: u64) -> ClusterOptions {
    ClusterOptions {
        nodes,
        pool: PoolOptions { share_difficulty: 1_000_000, ..PoolOptions::default() },
        heartbeat_ms: 100,
        election_timeout_ms: 250,
        snapshot_entries: 100_000,
        log_entries_kept: 50_000,
        is_plain: true,
        ..ClusterOptions::default()
    }
}

/// Compares one node with three, in alternating rounds.
async fn compare(one: &Arc<ClusterPool>, three: &Arc<ClusterPool>) -> Result<()> {
    println!("accepted shares per second without hashing, and the time of an answer");
    for (connections, depth) in [(3, 1), (24, 8), (24, DEPTH)] {
        let (mut alone, mut cluster) = (Vec::new(), Vec::new());
        for _ in 0..ROUNDS {
            alone.push(measure(one, connections, depth).await?);
            cluster.push(measure(three, connections, depth).await?);
        }
        let label = format!("{connections} connections, {depth} shares in flight each");
        let alone = report(&format!("one node,    {label}"), alone);
        let cluster = report(&format!("three nodes, {label}"), cluster);
        println!("  three nodes against one: {:.2} times the rate", cluster / alone);
    }
    Ok(())
}

/// Runs one round. Returns the share rate and each response latency in microseconds.
async fn measure(pool: &ClusterPool, connections: usize, depth: u64) -> Result<(f64, Vec<u64>)> {
    let nodes = serving(pool)?;
    let start = Instant::now();
    let tasks: Vec<_> = (0..connections)
        .map(|n| {
            let node = nodes[n % nodes.len()];
            tokio::spawn(send_shares(node, format!("bench{n}"), depth, start + ROUND))
        })
        .collect();
    let mut latencies_us = Vec::new();
    for task in tasks {
        latencies_us.extend(task.await.context("a miner's task")??);
    }
    let rate = latencies_us.len() as f64 / start.elapsed().as_secs_f64();
    Ok((rate, latencies_us))
}

fn serving(pool: &ClusterPool) -> Result<Vec<SocketAddr>> {
    let members = pool.members();
    let nodes = members.iter().map(|member| member.process.stratum());
    let nodes: Option<Vec<_>> = nodes.collect();
    nodes.context("a node does not serve miners")
}

/// Keeps `depth` shares in flight until `end`, and returns the response latencies in microseconds.
async fn send_shares(
    node: SocketAddr,
    worker: String,
    depth: u64,
    end: Instant,
) -> Result<Vec<u64>> {
    let mut miner = ScriptedMiner::connect(node, MINERS[0], &worker, "x").await?;
    let (mut sent, mut latencies_us, mut nonce) = (HashMap::new(), Vec::new(), 0);
    loop {
        while Instant::now() < end && miner.pending() < depth {
            nonce += 1;
            sent.insert(miner.submit(nonce).await?, Instant::now());
        }
        if sent.is_empty() {
            break;
        }
        let message = miner.read_one(RESPONSE_TIMEOUT).await?;
        if let Some(at) = message["id"].as_u64().and_then(|id| sent.remove(&id)) {
            latencies_us.push(at.elapsed().as_micros() as u64);
        }
    }
    ensure!(miner.rejected.is_empty(), "rejected: {:?}", miner.rejected.first());
    Ok(latencies_us)
}

fn report(label: &str, rounds: Vec<(f64, Vec<u64>)>) -> f64 {
    let (mut rates, latencies): (Vec<f64>, Vec<Vec<u64>>) = rounds.into_iter().unzip();
    rates.sort_by(f64::total_cmp);
    let median = rates[rates.len() / 2];
    let mut latencies_us = latencies.concat();
    latencies_us.sort_unstable();
    let [p50, p99] = [50, 99].map(|percent| {
        let value = latencies_us.get(latencies_us.len() * percent / 100);
        value.map_or(0.0, |value| *value as f64 / 1_000.0)
    });
    println!("  {label}: median {median:.0} per second; answer p50 {p50:.1} ms, p99 {p99:.1} ms");
    median
}

/// Measures replication lag and memory under sustained load.
async fn steady(pool: &Arc<ClusterPool>, seconds: u64) -> Result<()> {
    let nodes = serving(pool)?;
    let end = Instant::now() + Duration::from_secs(seconds);
    let before = resident_mib(pool).await;
    let tasks: Vec<_> = (0..24)
        .map(|n| tokio::spawn(keep_sending(nodes[n % nodes.len()], format!("load{n}"), end)))
        .collect();
    let (mut lags, mut peak) = (Vec::new(), before.clone());
    while Instant::now() < end {
        tokio::time::sleep(Duration::from_millis(500)).await;
        if let Ok(health) = pool.health().await {
            let nodes = health.status["nodes"].as_array().into_iter().flatten();
            lags.extend(nodes.filter_map(|node| node["lag"].as_u64()));
        }
        for (peak, now) in peak.iter_mut().zip(resident_mib(pool).await) {
            *peak = now.max(*peak);
        }
    }
    let mut shares = 0;
    for task in tasks {
        shares += task.await.context("a miner's task")??;
    }
    lags.sort_unstable();
    let at = |percent: usize| lags.get(lags.len().saturating_sub(1) * percent / 100);
    println!(
        "load for {seconds} s, {shares} shares: lag p50 {} entries, p99 {} entries; resident \
         memory of the nodes before {before:?} MiB, at most {peak:?} MiB",
        at(50).copied().unwrap_or(0),
        at(99).copied().unwrap_or(0),
    );
    Ok(())
}

/// Sends shares over a series of connections, and returns the number accepted. A node remembers a
/// bounded number of shares per connection for its active jobs, far fewer than are sent here.
async fn keep_sending(node: SocketAddr, worker: String, end: Instant) -> Result<usize> {
    let mut shares = 0;
    while Instant::now() < end {
        let until = end.min(Instant::now() + ROUND);
        // Stay below the per-connection limit, which a response in transit may still count against.
        shares += send_shares(node, worker.clone(), DEPTH / 2, until).await?.len();
    }
    Ok(shares)
}

async fn resident_mib(pool: &ClusterPool) -> Vec<u64> {
    let mut sizes = Vec::new();
    for member in pool.members() {
        let id = member.process.id().await.unwrap_or(0);
        let status = std::fs::read_to_string(format!("/proc/{id}/status")).unwrap_or_default();
        let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"));
        let kib = line.and_then(|line| line.trim().split(' ').next()?.parse::<u64>().ok());
        sizes.push(kib.unwrap_or(0) / 1_024);
    }
    sizes
}
