//! Looks for a memory leak: workers with new names connect to one of three nodes, submit a share
//! and leave. The run fails if a node's allocated memory grows by more than 2 MiB in its second half.
//! The nodes run `raftpool-under-test`, with small buffers and hashing disabled.
//!
//! Resident memory is only printed. It also grows while a buffer's pages are first written and while
//! the heap fragments, and the processor's speed affects both.
//!
//! `RAFTPOOL_BENCH_WORKERS` (default 200,000) sets the number of workers.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use futures_util::{FutureExt, StreamExt, TryStreamExt, stream};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE};
use raftpool_tests::environment::number;
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::anonymous_kib;
use raftpool_tests::switches::heap;
use raftpool_xelis_chain::{Address, Network};
use raftpool_xelis_devnet::wallet_key;
use tokio::net::TcpSocket;
use tokio::time::sleep;

const BUFFER_BYTES: usize = 256 << 10;
/// The number of commands whose outcomes a node keeps.
const OUTCOMES_KEPT: u64 = 16_384;
/// Losing glibc's smallest allocation, of 32 bytes, for each of 100,000 workers exceeds this.
const GROWTH_KIB_MAX: u64 = 2_048;
/// A node remembers departed workers for up to ten seconds, so most readings must come later.
const READINGS: usize = 41;
const READING_INTERVAL: Duration = Duration::from_secs(1);
/// The table of those workers keeps its largest capacity, which this pace limits on any processor.
const CONNECTION_INTERVAL: Duration = Duration::from_millis(2);
const WARM_UP_SHARES_PER_CONNECTION: u64 = 500;
const ROUNDS: u64 = 20;
const CONNECTIONS_AT_ONCE: usize = 64;
/// With fewer, the workers would exceed the limits per address and per IP address.
const MINERS: u8 = 250;

#[tokio::main]
async fn main() -> Result<()> {
    let per_round = number("RAFTPOOL_BENCH_WORKERS", 200_000)? / ROUNDS;
    let miners = (0..MINERS).map(Miner::new).collect::<Result<Vec<_>>>()?;
    let pool = start().await?;
    fill_outcomes(&pool, &miners).await?;
    let leader = pool.leader().await?;
    let serving = pool.member(leader % 3 + 1)?;
    let stratum = serving.process.stratum().context("the node has no mining port")?;
    println!("node {leader} leads, and node {} serves the workers", serving.id);
    let members = pool.members();
    let mut halves = Vec::new();
    for round in 0..ROUNDS {
        pool.network.produce_block_for(&[&serving.process]).await?;
        let workers = round * per_round..(round + 1) * per_round;
        stream::iter(workers.clone().zip(miners.iter().cycle()))
            .then(|worker| sleep(CONNECTION_INTERVAL).map(move |()| worker))
            .map(|(worker, miner)| miner.submit_shares(stratum, worker, "x", 1))
            .buffer_unordered(CONNECTIONS_AT_ONCE)
            .try_collect::<()>()
            .await?;
        let mut resident_kib = Vec::new();
        for member in &members {
            let process_id = member.process.id().await.context("a node has exited")?;
            resident_kib.push(anonymous_kib(process_id)?);
        }
        println!("{:>7} workers: {resident_kib:?} KiB of anonymous memory", workers.end);
        if [ROUNDS / 2, ROUNDS].contains(&(round + 1)) {
            let nodes = members.iter().map(|member| allocated_kib_at_rest(&member.process));
            let allocated_kib = try_join_all(nodes).await?;
            println!("{:>7} workers: {allocated_kib:?} KiB allocated at rest", workers.end);
            halves.push(allocated_kib);
        }
    }
    for (position, member) in members.iter().enumerate() {
        let (half_kib, end_kib) = (halves[0][position], halves[1][position]);
        ensure!(end_kib <= half_kib + GROWTH_KIB_MAX, "node {} leaks memory", member.id);
    }
    Ok(())
}

/// Commits commands until every node has used its whole buffer of outcomes. The workers cannot be
/// relied on for that, because the processor's speed decides how many shares form one command.
async fn fill_outcomes(pool: &ClusterPool, miners: &[Miner]) -> Result<()> {
    let members = pool.members();
    let nodes = Vec::from_iter(members.iter().map(|member| &member.process));
    let mut commands = 0;
    while commands <= OUTCOMES_KEPT {
        pool.network.produce_block_for(&nodes).await?;
        let sessions = nodes.iter().zip(miners).map(async |(node, miner)| {
            let stratum = node.stratum().context("the node has no mining port")?;
            // A node's only pending share is a command of its own.
            miner.submit_shares(stratum, 0, "d=1", WARM_UP_SHARES_PER_CONNECTION).await
        });
        try_join_all(sessions).await?;
        commands += WARM_UP_SHARES_PER_CONNECTION * nodes.len() as u64;
    }
    println!("{commands} commands have filled the buffers");
    Ok(())
}

/// Returns the median reading, because writing a table briefly raises one and a reconnect lowers one.
async fn allocated_kib_at_rest(node: &NodeProcess) -> Result<u64> {
    let mut readings = Vec::new();
    for _ in 0..READINGS {
        sleep(READING_INTERVAL).await;
        readings.push(heap::allocated_kib(&heap_socket(node)).await?);
    }
    readings.sort_unstable();
    Ok(readings[READINGS / 2])
}

fn heap_socket(node: &NodeProcess) -> PathBuf {
    node.config_file().with_extension("heap")
}

async fn start() -> Result<Arc<ClusterPool>> {
    let options = ClusterOptions { snapshot_entries: 2_000, ..ClusterOptions::plain() };
    let pool = ClusterPool::start(options).await?;
    let storage = format!("[storage]\nbuffer_bytes = {BUFFER_BYTES}\n");
    for member in pool.members() {
        ensure!(member.process.stop().await, "node {} did not stop cleanly", member.id);
        member.process.replace_in_config("[storage]\n", &storage)?;
        let socket = heap_socket(&member.process);
        member.process.start(&[(heap::SOCKET_VARIABLE, &socket.to_string_lossy())]).await?;
        // Another binary fails here, instead of after the warm-up.
        heap::allocated_kib(&socket).await?;
    }
    pool.wait_healthy(HEALING_DEADLINE).await?;
    Ok(pool)
}

struct Miner {
    address: String,
    ip: Ipv4Addr,
}

impl Miner {
    fn new(number: u8) -> Result<Self> {
        let address = Address::from_key(wallet_key(&number.to_string()), Network::Devnet)?;
        Ok(Self { address: address.to_string(), ip: Ipv4Addr::new(127, 1, number, 1) })
    }

    /// Connects, and submits each share after the response to the previous one.
    async fn submit_shares(
        &self,
        stratum: SocketAddr,
        worker: u64,
        password: &str,
        count: u64,
    ) -> Result<()> {
        let socket = TcpSocket::new_v4()?;
        socket.bind((self.ip, 0).into())?;
        let stream = socket.connect(stratum).await?;
        let name = format!("rig{worker}");
        let mut miner = ScriptedMiner::log_in(stream, &self.address, &name, password).await?;
        for _ in 0..count {
            miner.submit_and_wait(1).await?;
        }
        ensure!(miner.accepted == count, "{name}'s share was rejected: {:?}", miner.rejected);
        Ok(())
    }
}
