//! Measures the longest time without an accepted share during a leader change, with the default
//! timing.
//!
//! `RAFTPOOL_BENCH_KILLS` (default 60) sets the number of transfers and kills, and
//! `RAFTPOOL_BENCH_LINK_FAULTS` (default 10) that of each fault of the network.
//! `RAFTPOOL_BENCH_BASELINE` names a second binary for the nodes, which is measured in turns with the first.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use raftpool_tests::cluster::{ClusterPool, HEALING_DEADLINE, LinkFault, Member};
use raftpool_tests::environment::{number, seeded};
use raftpool_tests::hosts::Hosts;
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::processes::{MINERS, PoolOptions, executable};
use raftpool_tests::wait;
use tokio::sync::watch;
use tokio::task::JoinHandle;

/// Long enough for the voters' pings to confirm their links to a restarted node.
const SETTLING: Duration = Duration::from_millis(2_500);

pub async fn run() -> Result<()> {
    let mut clusters = Vec::new();
    for (label, program) in programs()? {
        let pool = start_cluster(PoolOptions::default(), None, &program).await?;
        clusters.push((label, pool, Instant::now()));
    }
    let count = number("RAFTPOOL_BENCH_KILLS", 60)?;
    let mut pauses = Pauses::default();
    for _ in 0..count {
        for (label, pool, _) in &clusters {
            pauses.add("leadership is transferred", label, transfer(pool).await?);
        }
    }
    for round in 0..count {
        for (label, pool, restarted_at) in &mut clusters {
            tokio::time::sleep(SETTLING.saturating_sub(restarted_at.elapsed())).await;
            pauses.add("the leader is killed", label, kill(pool).await?);
            // Two nodes lead alternately. Kills in pairs let both rows have each of them equally often.
            if round.is_multiple_of(2) {
                for _ in 0..2 {
                    pauses.add("the leader is killed after a restart", label, kill(pool).await?);
                }
            }
            *restarted_at = Instant::now();
        }
    }
    pauses.print();
    Ok(())
}

/// Breaks the network of the leader's host. Each run has a new cluster, because a node that has
/// given way avoids leadership for a while.
pub async fn link_faults(hosts: Hosts) -> Result<()> {
    let (count, mut random) = (number("RAFTPOOL_BENCH_LINK_FAULTS", 10)?, seeded());
    for (fault, event) in [
        (LinkFault::Vanished, "the leader's host vanishes"),
        (LinkFault::LargePackets, "the leader's large packets are lost"),
        (LinkFault::ClosedPeerPort, "the leader's peer port is closed"),
    ] {
        let mut pauses = Pauses::default();
        for _ in 0..count {
            for (label, program) in programs()? {
                let options =
                    PoolOptions { network_host: hosts.own_ip(), ..PoolOptions::default() };
                let pool = start_cluster(options, Some(hosts.clone()), &program).await?;
                let leader = pool.member(pool.leader().await?)?;
                let watchers = watch_all(&pool, Some(leader.id)).await?;
                pool.break_leader(&leader, fault, &mut random).await?;
                pauses.add(event, label, longest_gap(watchers).await?);
                pool.repair_link(&leader)?;
                for member in pool.members() {
                    member.process.kill().await;
                }
            }
        }
        pauses.print();
    }
    Ok(())
}

/// Returns the nodes' binaries, each with the suffix of its rows.
fn programs() -> Result<Vec<(&'static str, PathBuf)>> {
    let mut programs = vec![("", executable()?)];
    if let Some(baseline) = std::env::var_os("RAFTPOOL_BENCH_BASELINE") {
        programs.push((" (baseline)", baseline.into()));
    }
    Ok(programs)
}

async fn start_cluster(
    options: PoolOptions,
    hosts: Option<Hosts>,
    program: &Path,
) -> Result<Arc<ClusterPool>> {
    let pool = crate::start_cluster(options, hosts, Some(program.to_owned())).await?;
    // Each node has a new copy of the binary. Writing it back later would delay the log's `fsync`.
    for member in pool.members() {
        std::fs::File::open(member.program())?.sync_all()?;
    }
    Ok(pool)
}

/// The pauses of each row.
#[derive(Default)]
struct Pauses(BTreeMap<String, Vec<Duration>>);

impl Pauses {
    fn add(&mut self, event: &str, label: &str, pause: Duration) {
        self.0.entry(format!("{event}{label}")).or_default().push(pause);
    }

    fn print(self) {
        for (event, mut pauses) in self.0 {
            pauses.sort_unstable();
            let count = pauses.len();
            let [p50, p95, max] = [50, 95, 100]
                .map(|percent| pauses[(count * percent).div_ceil(100) - 1].as_millis());
            let result = format!("p50 {p50} ms, p95 {p95} ms, longest {max} ms");
            println!("| time without an accepted share when {event}, {count} times | {result} |");
        }
    }
}

async fn transfer(pool: &Arc<ClusterPool>) -> Result<Duration> {
    let leader = pool.leader().await?;
    let successor = pool.members().iter().map(|member| member.id).find(|id| *id != leader);
    let successor = successor.context("another node")?;
    let watchers = watch_all(pool, None).await?;
    pool.retry_command(&["transfer"], &[&successor.to_string()]).await?;
    longest_gap(watchers).await
}

/// Kills the leader, and returns the pause once that node serves miners again.
async fn kill(pool: &Arc<ClusterPool>) -> Result<Duration> {
    let leader = pool.member(pool.leader().await?)?;
    let watchers = watch_all(pool, Some(leader.id)).await?;
    leader.process.kill().await;
    let pause = longest_gap(watchers).await?;
    leader.process.start(&[]).await?;
    pool.wait_healthy(HEALING_DEADLINE).await?;
    Ok(pause)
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

/// Returns the longest gap on any node.
async fn longest_gap(watchers: Vec<Watcher>) -> Result<Duration> {
    let mut longest = Duration::ZERO;
    for watcher in watchers {
        watcher.stop.send_replace(true);
        longest = longest.max(watcher.task.await.context("a watcher's task")??);
    }
    Ok(longest)
}
