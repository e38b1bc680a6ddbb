//! Looks for a memory leak: workers with new names connect to one of three nodes, submit a share
//! and leave. The nodes' buffers are full or empty at each reading, so that they neither hide nor
//! imitate a leak.
//!
//! The run fails if a node's anonymous memory grows by more than 3.5 MiB in its second half.
//! `RAFTPOOL_BENCH_WORKERS` (default 200,000) sets the number of workers.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use futures_util::{StreamExt, TryStreamExt, stream};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE};
use raftpool_tests::environment::number;
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::processes::anonymous_kib;
use raftpool_xelis_chain::{Address, Network};
use raftpool_xelis_devnet::wallet_key;
use tokio::net::TcpSocket;

const BUFFER_BYTES: usize = 256 << 10;
/// The number of commands whose outcomes a node keeps.
const OUTCOMES_KEPT: u64 = 16_384;
/// Not a percentage, because larger buffers must not excuse a larger leak.
const GROWTH_KIB_MAX: u64 = 3_584;
/// Writing a table raises a reading only briefly, so the lowest of this many counts.
const READINGS_COMPARED: usize = 3;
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
    let mut readings = Vec::new();
    for round in 0..ROUNDS {
        pool.network.produce_block_for(&[&serving.process]).await?;
        let workers = round * per_round..(round + 1) * per_round;
        stream::iter(workers.clone().zip(miners.iter().cycle()))
            .map(|(worker, miner)| miner.submit_shares(stratum, worker, "x", 1))
            .buffer_unordered(CONNECTIONS_AT_ONCE)
            .try_collect::<()>()
            .await?;
        empty_compression_windows(&pool).await?;
        let mut memory_kib = Vec::new();
        for member in pool.members() {
            let process_id = member.process.id().await.context("a node has exited")?;
            memory_kib.push(anonymous_kib(process_id)?);
        }
        println!("{:>7} workers: {memory_kib:?} KiB of anonymous memory", workers.end);
        readings.push(memory_kib);
    }
    for (position, member) in pool.members().iter().enumerate() {
        let lowest_kib = |readings: &[Vec<u64>]| {
            readings
                .iter()
                .rev()
                .take(READINGS_COMPARED)
                .map(|memory_kib| memory_kib[position])
                .min()
                .context("no reading")
        };
        let half_kib = lowest_kib(&readings[..readings.len() / 2])?;
        let end_kib = lowest_kib(&readings)?;
        println!("node {}: {half_kib} KiB after the first half, then {end_kib} KiB", member.id);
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
    // The buffer is a ring with up to twice the needed capacity, whose pages count once written.
    while commands < 2 * OUTCOMES_KEPT {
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

/// Replaces every connection between the nodes, which a rotation of the CA does without an election.
/// Their windows of 4 MiB cannot be kept full instead, because a slow machine reconnects at any time.
/// A leak that ends with such a connection is therefore not detected.
async fn empty_compression_windows(pool: &ClusterPool) -> Result<()> {
    pool.retry_command(&["ca", "rotate"], &[]).await
}

async fn start() -> Result<Arc<ClusterPool>> {
    let options = ClusterOptions { snapshot_entries: 2_000, ..ClusterOptions::plain() };
    let pool = ClusterPool::start(options).await?;
    let storage = format!("[storage]\nbuffer_bytes = {BUFFER_BYTES}\n");
    for member in pool.members() {
        ensure!(member.process.stop().await, "node {} did not stop cleanly", member.id);
        member.process.replace_in_config("[storage]\n", &storage)?;
        member.process.start(&[]).await?;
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
