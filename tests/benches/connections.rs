//! Benchmarks many miners on one node, using real processes: connection rate, node memory per
//! miner, and the time for a new job to reach the last miner.
//!
//! The miners run in a separate `raftpool loadgen` process, so that the node's memory is measured
//! in isolation. It shares the node's cores, so its own cost is printed, with a warning if it may
//! have been the bottleneck. Each round uses a fresh node, because freed memory would be reused.
//! Results are medians over the rounds.
//!
//! `RAFTPOOL_BENCH_IDLE` (default 50,000), `RAFTPOOL_BENCH_CONNECTIONS` (10,000) and
//! `RAFTPOOL_BENCH_ROUNDS` (3) set the numbers of miners and rounds. Miner counts are reduced, with
//! a message, to fit the open file limit.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use raftpool_server::host::open_files::OTHER_FILES;
use raftpool_tests::environment::number;
use raftpool_tests::loadgen::Loadgen;
use raftpool_tests::processes::{MINERS, Pool, PoolOptions};
use raftpool_xelis_miner::load::LoadReport;
use serde_json::json;

/// Number of jobs over which the fan-out medians are taken.
const JOBS: usize = 15;
/// Pause between jobs, which lets the miners go idle, and between polls of the node.
const PAUSE: Duration = Duration::from_millis(700);
/// Maximum time for all miners to connect.
const CONNECT_DEADLINE: Duration = Duration::from_secs(300);

fn main() -> Result<()> {
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
    runtime.block_on(run())
}

async fn run() -> Result<()> {
    let many = count("RAFTPOOL_BENCH_CONNECTIONS", 10_000)?;
    let idle = count("RAFTPOOL_BENCH_IDLE", 50_000)?;
    let rounds = number("RAFTPOOL_BENCH_ROUNDS", 3)?.max(1);
    for (has_tls, protection) in [(false, "plain"), (true, "TLS")] {
        let name = format!("{many} miners, {protection}");
        // All miners connect within ten seconds, as after a failover.
        let rate = format!("--connects-per-second={}", many as f64 / 10.0);
        let mut measured = Vec::new();
        for _ in 0..rounds {
            measured.push(measure(many, has_tls, &[&rate]).await?);
        }
        print(&name, many, &measured);
        let name = format!("{idle} miners, {protection}, as fast as they come");
        let mut measured = Vec::new();
        for _ in 0..rounds {
            measured.push(measure(idle, has_tls, &[]).await?);
        }
        print(&name, idle, &measured);
    }
    Ok(())
}

/// Result of one round.
struct Round {
    /// Growth of the node's resident memory while the miners connected.
    grown_bytes: u64,
    report: LoadReport,
}

async fn measure(count: usize, has_tls: bool, arguments: &[&str]) -> Result<Round> {
    let pool = Pool::start(PoolOptions {
        has_tls,
        // A node reserves its last connection slots for known workers, and these are all new.
        connections_max: count + count / 10,
        ..PoolOptions::default()
    })
    .await?;
    pool.control("produce_blocks", json!({"count": 2})).await?;
    let before = pool.node.resident_bytes().await?;
    let connections = format!("--connections={count}");
    let mut all = vec![&*connections, "--duration=3600", "--connect-timeout=60"];
    all.extend(arguments);
    if has_tls {
        all.extend(["--tls", "--tls-insecure"]);
    }
    let load = Loadgen::start(&[pool.stratum()], MINERS[0], &all)?;
    wait_for_miners(&pool, count).await?;
    let grown_bytes = pool.node.resident_bytes().await?.saturating_sub(before);
    for _ in 0..JOBS {
        tokio::time::sleep(PAUSE).await;
        pool.control("produce_blocks", json!({"count": 1})).await?;
    }
    tokio::time::sleep(PAUSE).await;
    let report = load.stop().await?;
    ensure!(pool.node.id().await.is_some(), "the node has ended");
    Ok(Round { grown_bytes, report })
}

/// Polls infrequently, because a metrics request costs the node as much as many connections.
async fn wait_for_miners(pool: &Pool, count: usize) -> Result<()> {
    let started = Instant::now();
    loop {
        let connected = pool.node.metric("raftpool_stratum_workers").await?;
        if connected >= count as f64 {
            break;
        }
        ensure!(
            started.elapsed() < CONNECT_DEADLINE,
            "only {connected} of {count} miners are connected in time"
        );
        tokio::time::sleep(PAUSE).await;
    }
    Ok(())
}

/// Prints the medians over all rounds, and the load generator's warnings.
fn print(name: &str, count: usize, rounds: &[Round]) {
    let median_of = |figure: fn(&Round) -> f64| median(rounds.iter().map(figure).collect());
    let failures = median_of(|round| round.report.connect_failures.values().sum::<u64>() as f64);
    println!("{name} (medians of {} rounds)", rounds.len());
    println!(
        "  connected in {:.1} s, {failures:.0} failed; to the first job p50 {:.0} ms, p99 {:.0} ms, last {:.0} ms",
        median_of(|round| round.report.connecting_s),
        median_of(|round| round.report.connects.p50_ms),
        median_of(|round| round.report.connects.p99_ms),
        median_of(|round| round.report.connects.max_ms),
    );
    println!(
        "  memory of the node for each connection {:.1} KiB",
        median_of(|round| round.grown_bytes as f64) / count as f64 / 1_024.0
    );
    println!(
        "  new job, from the first miner to half {:.0} ms, to 99 % {:.0} ms, to the last {:.0} ms (each a median of {JOBS} jobs)",
        median_of(|round| round.report.fan_out.p50_ms),
        median_of(|round| round.report.fan_out.p99_ms),
        median_of(|round| round.report.fan_out.last_ms),
    );
    println!(
        "  the load itself: {:.1} KiB for each miner, {:.1} s of processor time, {:.1} s waiting for a core",
        median_of(|round| round.report.own.memory_per_connection_bytes as f64) / 1_024.0,
        median_of(|round| round.report.own.cpu_s),
        median_of(|round| round.report.own.waited_for_core_s),
    );
    for (number, round) in rounds.iter().enumerate() {
        for warning in &round.report.warnings {
            println!("  warning in round {}: {warning}", number + 1);
        }
    }
}

fn median(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}

/// Returns the configured number of miners, capped by the open file limit.
fn count(variable: &str, default: u64) -> Result<usize> {
    let wanted = number(variable, default)?;
    // Child processes inherit the limit. The node needs a tenth more slots than it has miners.
    let count =
        match raftpool_server::system::raise_open_file_limit(wanted + wanted / 10 + OTHER_FILES) {
            Ok(()) => wanted,
            Err(allowed) => {
                let possible = allowed.saturating_sub(OTHER_FILES) * 10 / 11;
                println!(
                    "{possible} instead of {wanted} miners: the system allows {allowed} open files"
                );
                possible
            }
        };
    Ok(usize::try_from(count)?)
}
