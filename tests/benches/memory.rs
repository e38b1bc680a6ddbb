//! Looks for a memory leak: workers with new names connect to one of three nodes, submit a share
//! and leave. Small database buffers fill early, so that they cannot hide other growth.
//!
//! The run fails if a node's anonymous memory grows by more than a tenth in its second half.
//! `RAFTPOOL_BENCH_WORKERS` (default 200,000) sets the number of workers.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use futures_util::{StreamExt, TryStreamExt, stream};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE};
use raftpool_tests::environment::number;
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::processes::anonymous_kib;
use raftpool_xelis_chain::{Address, Network};
use raftpool_xelis_devnet::wallet_key;
use tokio::net::TcpSocket;

const BUFFER_BYTES: usize = 256 << 10;
const GROWTH_PERCENT_MAX: u64 = 10;
const ROUNDS: u64 = 20;
const CONNECTIONS_AT_ONCE: usize = 64;
/// With fewer, the workers would exceed the limits per address and per IP address.
const MINERS: u8 = 250;

#[tokio::main]
async fn main() -> Result<()> {
    let per_round = number("RAFTPOOL_BENCH_WORKERS", 200_000)? / ROUNDS;
    let miners = (0..MINERS).map(Miner::new).collect::<Result<Vec<_>>>()?;
    let pool = start().await?;
    let leader = pool.leader().await?;
    let serving = pool.member(leader % 3 + 1)?;
    let stratum = serving.process.stratum().context("the node has no mining port")?;
    println!("node {leader} leads, and node {} serves the workers", serving.id);
    let mut readings = Vec::new();
    for round in 0..ROUNDS {
        pool.network.produce_block_for(&[&serving.process]).await?;
        let workers = round * per_round..(round + 1) * per_round;
        stream::iter(workers.clone().zip(miners.iter().cycle()))
            .map(|(worker, miner)| miner.submit_share(stratum, worker))
            .buffer_unordered(CONNECTIONS_AT_ONCE)
            .try_collect::<()>()
            .await?;
        let mut memory_kib = Vec::new();
        for member in pool.members() {
            let process_id = member.process.id().await.context("a node has exited")?;
            memory_kib.push(anonymous_kib(process_id)?);
        }
        println!("{:>7} workers: {memory_kib:?} KiB of anonymous memory", workers.end);
        readings.push(memory_kib);
    }
    let (half, end) = (&readings[readings.len() / 2 - 1], &readings[readings.len() - 1]);
    for (half_kib, end_kib) in half.iter().zip(end) {
        ensure!(
            end_kib * 100 <= half_kib * (100 + GROWTH_PERCENT_MAX),
            "a node's memory grew from {half_kib} to {end_kib} KiB"
        );
    }
    Ok(())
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

    async fn submit_share(&self, stratum: SocketAddr, worker: u64) -> Result<()> {
        let socket = TcpSocket::new_v4()?;
        socket.bind((self.ip, 0).into())?;
        let stream = socket.connect(stratum).await?;
        let name = format!("rig{worker}");
        let mut miner = ScriptedMiner::log_in(stream, &self.address, &name, "x").await?;
        miner.submit_and_wait(1).await?;
        ensure!(miner.accepted == 1, "{name}'s share was rejected: {:?}", miner.rejected);
        Ok(())
    }
}
