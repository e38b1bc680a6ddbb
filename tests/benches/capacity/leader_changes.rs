//! Measures the longest time without an accepted share during a leader change, with the default
//! timing.
//!
//! `RAFTPOOL_BENCH_KILLS` (default 50) sets the number of transfers and kills, and
//! `RAFTPOOL_BENCH_LINK_FAULTS` (default 10) that of each fault of the network.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use raftpool_tests::cluster::{ClusterPool, HEALING_DEADLINE, LinkFault, Member};
use raftpool_tests::environment::{number, seeded};
use raftpool_tests::hosts::Hosts;
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::processes::{MINERS, PoolOptions};
use raftpool_tests::wait;
use tokio::sync::watch;
use tokio::task::JoinHandle;

/// Long enough for the voters' pings to confirm their links to a restarted node. Until then, they do
/// not stand for election early.
const LINKS_CONFIRMED_AFTER: Duration = Duration::from_millis(2_500);

pub async fn run() -> Result<()> {
    let pool = crate::start_cluster(PoolOptions::default(), None).await?;
    let count = number("RAFTPOOL_BENCH_KILLS", 50)?;
    transfers(&pool, count).await?;
    kills(&pool, count, LINKS_CONFIRMED_AFTER).await?;
    kills(&pool, count, Duration::ZERO).await
}

/// Breaks the network of the leader's host. Each run has a new cluster, because a node that has
/// given way avoids leadership for a while.
pub async fn link_faults(hosts: Hosts) -> Result<()> {
    let (count, mut random) = (number("RAFTPOOL_BENCH_LINK_FAULTS", 10)?, seeded());
    for (fault, event) in [
        (LinkFault::Vanished, "host vanishes"),
        (LinkFault::LargePackets, "large packets are lost"),
        (LinkFault::ClosedPeerPort, "peer port is closed"),
    ] {
        let mut gaps_us = Vec::new();
        for _ in 0..count {
            let options = PoolOptions { network_host: hosts.own_ip(), ..PoolOptions::default() };
            let pool = crate::start_cluster(options, Some(hosts.clone())).await?;
            let leader = pool.member(pool.leader().await?)?;
            let watchers = watch_all(&pool, Some(leader.id)).await?;
            pool.break_leader(&leader, fault, &mut random).await?;
            gaps_us.extend(longest_gaps(watchers).await?);
            pool.repair_link(&leader)?;
            for member in pool.members() {
                member.process.kill().await;
            }
        }
        print(&format!("the leader's {event}, {count} times"), gaps_us);
    }
    Ok(())
}

fn print(event: &str, mut gaps_us: Vec<u64>) {
    gaps_us.sort_unstable();
    let at = |percent: usize| gaps_us.get(gaps_us.len().saturating_sub(1) * percent / 100);
    let [p50, p99, max] =
        [50, 99, 100].map(|percent| at(percent).map_or(0, |gap_us| gap_us / 1_000));
    let result = format!("p50 {p50} ms, p99 {p99} ms, longest {max} ms");
    println!("| time without an accepted share when {event} | {result} |");
}

/// Transfers leadership `count` times.
async fn transfers(pool: &Arc<ClusterPool>, count: u64) -> Result<()> {
    let mut gaps_us = Vec::new();
    for _ in 0..count {
        let leader = pool.leader().await?;
        let successor = pool.members().iter().map(|member| member.id).find(|id| *id != leader);
        let successor = successor.context("another node")?;
        let watchers = watch_all(pool, None).await?;
        pool.retry_command(&["transfer"], &[&successor.to_string()]).await?;
        gaps_us.extend(longest_gaps(watchers).await?);
    }
    print(&format!("leadership is transferred, {count} times"), gaps_us);
    Ok(())
}

/// Kills the leader `count` times, each time `pause` after the previous one has returned.
async fn kills(pool: &Arc<ClusterPool>, count: u64, pause: Duration) -> Result<()> {
    let mut gaps_us = Vec::new();
    for _ in 0..count {
        tokio::time::sleep(pause).await;
        let leader = pool.leader().await?;
        let watchers = watch_all(pool, Some(leader)).await?;
        let member = pool.member(leader)?;
        member.process.kill().await;
        gaps_us.extend(longest_gaps(watchers).await?);
        member.process.start(&[]).await?;
        pool.wait_healthy(HEALING_DEADLINE).await?;
    }
    let event = format!("the leader's process is killed {pause:?} after a restart, {count} times");
    print(&event, gaps_us);
    Ok(())
}

/// A miner that submits shares one at a time and records the longest gap between accepted ones.
struct Watcher {
    stop: watch::Sender<bool>,
    task: JoinHandle<Result<Duration>>,
}

/// Starts a watcher on every node other than `except`, and waits for its first accepted shares.
async fn watch_all(pool: &ClusterPool, except: Option<u64>) -> Result<Vec<Watcher>> {
    let members: Vec<Arc<Member>> = pool.members();
    let mut watchers = Vec::new();
    for member in members.iter().filter(|member| Some(member.id) != except) {
        // A restarted node reports its stratum address shortly after it becomes a healthy member.
        let node = wait::until("the node serves miners", HEALING_DEADLINE, || async {
            Ok(member.process.stratum())
        })
        .await?;
        // Unhashed shares are never blocks, so a rising difficulty would look like withholding.
        let mut miner = ScriptedMiner::connect(node, MINERS[1], "watcher", "d=1000").await?;
        for _ in 0..5 {
            miner.submit_fresh(1).await?;
            miner.read_responses().await?;
        }
        let (stop, stopped) = watch::channel(false);
        let task = tokio::spawn(watch_gaps(miner, stopped));
        watchers.push(Watcher { stop, task });
    }
    Ok(watchers)
}

async fn watch_gaps(mut miner: ScriptedMiner, stopped: watch::Receiver<bool>) -> Result<Duration> {
    let (mut longest, mut last, mut accepted) = (Duration::ZERO, Instant::now(), miner.accepted);
    // The last share is submitted after the leader change has been triggered and must be accepted.
    loop {
        let is_last = *stopped.borrow();
        miner.submit_fresh(1).await?;
        miner.read_responses().await?;
        if miner.accepted > accepted {
            longest = longest.max(last.elapsed());
            (last, accepted) = (Instant::now(), miner.accepted);
            if is_last {
                return Ok(longest);
            }
        }
    }
}

async fn longest_gaps(watchers: Vec<Watcher>) -> Result<Vec<u64>> {
    let mut gaps_us = Vec::new();
    for watcher in watchers {
        watcher.stop.send_replace(true);
        let gap = watcher.task.await.context("a watcher's task")??;
        gaps_us.push(gap.as_micros() as u64);
    }
    Ok(gaps_us)
}
