//! Benchmarks accepted shares per second through a whole node, using real processes.
//!
//! Prints medians over the rounds for:
//!
//! - Throughput and response latency without hashing, which is the cost of the line codec, the
//!   session, the Raft log with fsync, and the response.
//! - Throughput with hashing, on one verifier thread and on one per core, relative to the bare hash
//!   rate of as many threads before and after each round. The target is 95 percent.
//! - Response latency when shares arrive at random times at half that rate.
//!
//! The load comes from `raftpool loadgen`, whose own cost is printed because it shares the
//! machine's cores. `RAFTPOOL_BENCH_ROUNDS` (default 5) sets the number of rounds.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use raftpool_miner::load::LoadReport;
use raftpool_pow::{Algorithm, Hasher, WORK_SIZE};
use raftpool_tests::environment::number;
use raftpool_tests::loadgen::Loadgen;
use raftpool_tests::processes::{MINERS, Pool, PoolOptions};
use serde_json::json;

const ROUND: Duration = Duration::from_secs(4);

fn main() -> Result<()> {
    let count = number("RAFTPOOL_BENCH_ROUNDS", 5)?.max(1);
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
    runtime.block_on(without_hashing(count))?;
    let cores = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
    for threads in if cores > 1 { vec![1, cores] } else { vec![1] } {
        runtime.block_on(with_hashing(threads, count))?;
    }
    Ok(())
}

async fn start(options: PoolOptions) -> Result<Pool> {
    let pool = Pool::start(options).await?;
    pool.control("produce_blocks", json!({"count": 2})).await?;
    Ok(pool)
}

async fn without_hashing(count: u64) -> Result<()> {
    println!(
        "accepted shares per second without hashing, one node, fsync on, load from the same machine"
    );
    let pool = start(PoolOptions { share_difficulty: 1_000_000, ..PoolOptions::default() }).await?;
    for (connections, depth) in [(1, 1), (1, 64), (8, 64), (64, 16)] {
        let before = processor_time(&pool).await?;
        let mut rounds = Vec::new();
        for _ in 0..count {
            let in_flight = format!("--in-flight={depth}");
            let arguments = ["--saturate", &in_flight, "--difficulty=0"];
            rounds.push(measure(&pool, connections, &arguments).await?);
        }
        print(&format!("{connections} connections, {depth} shares in flight each"), &rounds);
        let used = processor_time(&pool).await? - before;
        let rates: f64 = rounds.iter().map(|round| round.accepted_per_second).sum();
        println!(
            "    {:.0} for each second of the node's processor time",
            rates * ROUND.div_duration_f64(used)
        );
    }
    Ok(())
}

/// Returns the user and system CPU time of all threads of the node.
async fn processor_time(pool: &Pool) -> Result<Duration> {
    let id = pool.node.id().await.context("the node does not run")?;
    let stat = std::fs::read_to_string(format!("/proc/{id}/stat"))?;
    let (_, fields) = stat.rsplit_once(')').context("the name of the process")?;
    let ticks = fields.split_whitespace().skip(11).take(2);
    let ticks: u64 = ticks.map(str::parse::<u64>).sum::<Result<_, _>>()?;
    Ok(Duration::from_millis(10 * ticks))
}

async fn with_hashing(threads: usize, count: u64) -> Result<()> {
    println!("accepted shares per second with v3 hashing, {threads} verifier threads");
    // At difficulty 1 every hash is a share, so generating the load requires no hashing.
    let pool = start(PoolOptions {
        share_difficulty: 1,
        hashing: true,
        verifier_threads: threads,
        ..PoolOptions::default()
    })
    .await?;
    let (mut rounds, mut ratios) = (Vec::new(), Vec::new());
    for _ in 0..count {
        // Measure before and after, because the machine's speed may drift.
        let before = tokio::task::spawn_blocking(move || bare_hash_rate(threads)).await?;
        let round = measure(&pool, 4, &["--saturate", "--in-flight=32"]).await?;
        let after = tokio::task::spawn_blocking(move || bare_hash_rate(threads)).await?;
        ratios.push(round.accepted_per_second / ((before + after) / 2.0));
        rounds.push(round);
    }
    let rate = print("4 connections, 32 shares in flight each", &rounds);
    println!(
        "  ratio to the bare hash rate of {threads} threads, measured around each round: median {:.3} (aim 0.95)",
        median(ratios)
    );
    let half = format!("--shares-per-second={}", rate / 2.0);
    let mut rounds = Vec::new();
    for _ in 0..count {
        rounds.push(measure(&pool, 100, &[&half]).await?);
    }
    print("100 connections, half of that rate, at random times", &rounds);
    Ok(())
}

/// Returns the combined hash rate of `threads` threads.
fn bare_hash_rate(threads: usize) -> f64 {
    std::thread::scope(|scope| {
        let all: Vec<_> = (0..threads).map(|_| scope.spawn(hash_rate)).collect();
        let rates = all.into_iter().map(|one| one.join().unwrap_or(f64::NAN));
        rates.sum()
    })
}

fn hash_rate() -> f64 {
    let mut hasher = Hasher::new();
    let mut work = [0; WORK_SIZE];
    let (start, mut hashes) = (Instant::now(), 0u64);
    while start.elapsed() < ROUND / 2 {
        work[40..48].copy_from_slice(&hashes.to_be_bytes());
        if hasher.hash(Algorithm::V3, &work).is_ok() {
            hashes += 1;
        }
    }
    hashes as f64 / start.elapsed().as_secs_f64()
}

async fn measure(pool: &Pool, connections: usize, arguments: &[&str]) -> Result<LoadReport> {
    let connections = format!("--connections={connections}");
    let duration = format!("--duration={}", ROUND.as_secs());
    let all = [&[&*connections, &*duration], arguments].concat();
    let load = Loadgen::start(&[pool.stratum()], MINERS[0], &all)?;
    let report = load.report_within(ROUND).await?;
    ensure!(report.unexpected() == 0, "{report}");
    Ok(report)
}

/// Prints the medians, and returns the median of accepted shares per second.
fn print(label: &str, rounds: &[LoadReport]) -> f64 {
    let median_of = |figure: fn(&LoadReport) -> f64| median(rounds.iter().map(figure).collect());
    let rate = median_of(|round| round.accepted_per_second);
    println!(
        "  {label}: {rate:.0} per second (medians of {} rounds); answer p50 {:.1} ms, p99 {:.1} ms; \
         the load itself used {:.2} cores",
        rounds.len(),
        median_of(|round| round.latency.p50_ms),
        median_of(|round| round.latency.p99_ms),
        median_of(|round| round.own.cores_used),
    );
    for (number, round) in rounds.iter().enumerate() {
        for warning in &round.warnings {
            println!("    warning in round {}: {warning}", number + 1);
        }
    }
    rate
}

fn median(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}
