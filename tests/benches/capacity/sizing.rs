//! Kills the leader of three nodes at the share rates of the sizing page. Shares are not hashed,
//! because the page allows up to twelve cores for that.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use futures_util::future::try_join_all;
use raftpool_server::host::open_files::OTHER_FILES;
use raftpool_server::system::raise_open_file_limit;
use raftpool_tests::cluster::{ClusterPool, Member};
use raftpool_tests::loadgen::Loadgen;
use raftpool_tests::processes::{DEADLINE, PoolOptions, anonymous_kib};
use raftpool_tests::wait;
use raftpool_xelis_chain::{Address, Network};
use raftpool_xelis_miner::load::LoadReport;
use serde_json::json;
use tokio::time::{Instant, sleep, sleep_until};

use crate::{STARTING_DIFFICULTY, options, restart, start_cluster, term};

/// One process needs about as many open files as a surviving node.
const GENERATORS: usize = 2;
const WORKERS_PER_ADDRESS: usize = 10;
/// A generator spreads its workers over this list, and each fails over to the next entry. Every node
/// is followed once by each of the others, so the survivors get equal parts, as with DNS.
const NODE_ORDER: [usize; 6] = [0, 1, 2, 0, 2, 1];
/// Long enough for most workers to submit a share.
const BEFORE_S: usize = 90;
const AFTER_S: usize = 60;

pub async fn run(workers: usize) -> Result<()> {
    let workers = fit_to_open_files(workers)?;
    let small_kib = measure(5_000, 600).await?;
    let large_kib = measure(workers, 1_200).await?;
    println!("| memory per worker, over that at 5,000 | {:.2} |", large_kib / small_kib);
    Ok(())
}

/// Returns as many of the workers as two surviving nodes can hold, in whole hundreds.
fn fit_to_open_files(workers: usize) -> Result<usize> {
    // Child processes inherit the limit.
    let Err(allowed) = raise_open_file_limit(workers.div_ceil(2) as u64 + OTHER_FILES) else {
        return Ok(workers);
    };
    let possible = usize::try_from(2 * allowed.saturating_sub(OTHER_FILES))? / 100 * 100;
    println!("| workers that fit into {allowed} open files per process | {possible} |");
    Ok(possible)
}

/// Prints the rows of one size, and returns the survivors' growth in KiB per worker.
async fn measure(workers: usize, shares_per_second: usize) -> Result<f64> {
    let interval_ms = 1_000 * workers / shares_per_second;
    let (pool, nodes) = start_nodes(workers, interval_ms).await?;
    let idle_kib = mean_memory_kib(&pool.members()).await?;
    let first_term = term(&pool).await?;
    let generators = start_generators(&nodes, workers, interval_ms)?;
    sleep(Duration::from_secs(BEFORE_S as u64)).await;

    let leader = pool.member(pool.leader().await?)?;
    let mut survivors = pool.members();
    survivors.retain(|member| member.id != leader.id);
    let killed_at = Instant::now();
    leader.process.kill().await;
    // Until the kernel has closed their connections, the workers still send shares to the leader.
    let closing = killed_at.elapsed();
    let failover = match wait_for_workers(&survivors, workers).await {
        Ok(()) => format!("{:.1?}", killed_at.elapsed()),
        Err(error) => error.to_string(),
    };
    sleep_until(killed_at + Duration::from_secs(AFTER_S as u64)).await;
    let loaded_kib = mean_memory_kib(&survivors).await?;
    let worker_kib = (loaded_kib - idle_kib) * survivors.len() as f64 / workers as f64;

    print_reports(workers, &try_join_all(generators.into_iter().map(Loadgen::stop)).await?);
    println!("| time until the leader's connections are closed | {closing:.2?} |");
    println!("| time until all workers are connected again | {failover} |");
    println!("| other elections during that run | {} |", term(&pool).await? - first_term - 1);
    println!(
        "| memory per worker | {worker_kib:.1} KiB (a survivor grew from {:.0} to {:.0} MiB) |",
        idle_kib / 1_024.0,
        loaded_kib / 1_024.0
    );
    for member in survivors {
        member.process.kill().await;
    }
    Ok(worker_kib)
}

async fn start_nodes(
    workers: usize,
    interval_ms: usize,
) -> Result<(Arc<ClusterPool>, Vec<SocketAddr>)> {
    let options = PoolOptions { hashing: false, ..options(workers, 1) };
    let pool = start_cluster(options, None, None).await?;
    let interval_ms = interval_ms.to_string();
    let variables = [
        ("RAFTPOOL__STRATUM__TARGET_SHARE_INTERVAL_MS", interval_ms.as_str()),
        // In so short a run, some workers have no share yet and could not use the reserve.
        ("RAFTPOOL__STRATUM__RESERVE_FOR_KNOWN_PERCENT", "0"),
    ];
    let mut nodes = Vec::new();
    for member in pool.members() {
        nodes.push(restart(&member.process, &variables).await?);
    }
    pool.network.control("produce_blocks", json!({"count": 1})).await?;
    pool.wait_healthy(DEADLINE).await?;
    Ok((pool, nodes))
}

fn start_generators(
    nodes: &[SocketAddr],
    workers: usize,
    interval_ms: usize,
) -> Result<Vec<Loadgen>> {
    let nodes = NODE_ORDER.map(|index| nodes[index]);
    let hashrate = 1e3 * STARTING_DIFFICULTY as f64 / interval_ms as f64;
    let mut generators = Vec::new();
    for index in 0..GENERATORS {
        let count = (workers + index) / GENERATORS;
        let mut arguments = format!(
            "--connections={count} --workers={WORKERS_PER_ADDRESS} --hashrate={hashrate} \
             --difficulty=0 --source-addresses=200 --duration=3600 --seed={index}"
        );
        for number in 1..count.div_ceil(WORKERS_PER_ADDRESS) {
            arguments += " --address=";
            arguments += address(index, number)?.as_str();
        }
        let arguments = Vec::from_iter(arguments.split_whitespace());
        generators.push(Loadgen::start(&nodes, address(index, 0)?.as_str(), &arguments)?);
    }
    Ok(generators)
}

fn address(generator: usize, number: usize) -> Result<Address> {
    let key = raftpool_xelis_devnet::wallet_key(&format!("miner {number} of {generator}"));
    Ok(Address::from_key(key, Network::Devnet)?)
}

async fn wait_for_workers(members: &[Arc<Member>], workers: usize) -> Result<()> {
    wait::until("all workers are connected", Duration::from_secs(AFTER_S as u64), || async {
        // Frequent requests for the metrics would add to the load.
        sleep(Duration::from_millis(250)).await;
        let mut connected = 0.0;
        for member in members {
            connected += member.process.metric("raftpool_stratum_workers").await?;
        }
        Ok((connected >= workers as f64).then_some(()))
    })
    .await
}

async fn mean_memory_kib(members: &[Arc<Member>]) -> Result<f64> {
    let mut sum_kib = 0;
    for member in members {
        sum_kib += anonymous_kib(member.process.id().await.context("no node")?)?;
    }
    Ok(sum_kib as f64 / members.len() as f64)
}

fn print_reports(workers: usize, reports: &[LoadReport]) {
    let (mut accepted, mut lost) = (0, 0);
    for report in reports {
        // Shares that were in flight at the kill were due slightly earlier.
        for work in report.work_by_second.iter().skip(BEFORE_S - 2).take(AFTER_S) {
            accepted += work.accepted;
            lost += work.lost;
        }
    }
    println!(
        "| work lost in the minute in which the leader of {workers} workers is killed | {:.3} % \
         ({:.0} shares per second; response p50 {:.0} ms, p99 {:.0} ms) |",
        100.0 * lost as f64 / (accepted + lost) as f64,
        reports.iter().map(|report| report.accepted_per_second).sum::<f64>(),
        reports.iter().map(|report| report.latency.p50_ms).fold(0.0, f64::max),
        reports.iter().map(|report| report.latency.p99_ms).fold(0.0, f64::max)
    );
    println!(
        "| failed logins | {} ({} disconnections; {} workers connected at the end) |",
        reports.iter().flat_map(|report| report.connect_failures.values()).sum::<u64>(),
        reports.iter().flat_map(|report| report.disconnects.values()).sum::<u64>(),
        reports.iter().map(|report| report.connected_at_end).sum::<u64>()
    );
    for (reason, count) in reports.iter().flat_map(|report| &report.connect_failures) {
        println!("| a generator's failed logins: {reason} | {count} |");
    }
    for rejection in reports.iter().flat_map(|report| &report.refusals) {
        println!("| a generator's rejected shares: {} | {} |", rejection.words, rejection.count);
    }
}
