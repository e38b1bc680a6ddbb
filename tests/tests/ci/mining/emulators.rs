//! Failover of every known miner: stratum, getwork and Xatum, over plain TCP and TLS. All miners
//! connect to the leader of three nodes, which is then killed. Miners that support only version 2
//! of the hash algorithm run on a separate network.
//!
//! Tests P1 and P2 (every accepted share is credited exactly once) and P7 (a worker keeps its
//! difficulty and is not penalized for reconnecting).

use std::convert::Infallible;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use futures_util::future::try_join_all;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, Member};
use raftpool_tests::processes::{DEADLINE, MINERS, PoolOptions};
use raftpool_tests::{tls, wait};
use raftpool_xelis_pow::Algorithm;
use raftpool_xelis_testkit::Wire;
use raftpool_xelis_testkit::emulators::{
    Disconnected, Emulator, GetworkEmulator, GetworkKind, Kind, ShareResponse, XatumEmulator,
};
use serde_json::json;
use tokio::net::TcpStream;
use tokio::sync::watch;

/// Starting difficulty of a new worker.
const START: u64 = 1_000;
/// Number of shares that each miner submits after the failover.
const SHARES_AFTER: u64 = 20;
/// Minimum interval between jobs, and therefore between difficulty changes.
const BLOCK_INTERVAL: Duration = Duration::from_millis(700);

/// A mining protocol and the connection that carries it.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Transport {
    Plain(Kind),
    Tls(Kind),
    /// Getwork on the API listener.
    Http(GetworkKind),
    /// Getwork on a mining listener.
    Getwork(GetworkKind),
    GetworkTls(GetworkKind),
    Xatum,
    XatumTls,
}

impl Transport {
    pub(crate) fn worker(self) -> String {
        match self {
            Self::Plain(kind) => format!("{kind:?}-plain"),
            Self::Tls(kind) => format!("{kind:?}-tls"),
            Self::Http(kind) => format!("{kind:?}-http"),
            Self::Getwork(kind) => format!("{kind:?}-plain"),
            Self::GetworkTls(kind) => format!("{kind:?}-tls"),
            Self::Xatum => "xatum-plain".into(),
            Self::XatumTls => "xatum-tls".into(),
        }
    }

    /// Returns whether the miner requests a fixed difficulty, which the pool does not adjust.
    pub(crate) fn is_fixed(self) -> bool {
        matches!(self, Self::Plain(Kind::SrbMiner) | Self::Tls(Kind::SrbMiner))
    }
}

/// A connected miner of any protocol.
enum Miner {
    Stratum(Box<Emulator>),
    Getwork(Box<GetworkEmulator>),
    Xatum(Box<XatumEmulator>),
}

impl Miner {
    async fn connect(transport: Transport, node: &Member, root: &Path) -> Result<Self> {
        let closed = |_: Disconnected| anyhow::anyhow!("the node closed");
        let addresses = node.process.addresses().context("the node does not run")?;
        let listener = |number: usize| addresses.stratum.get(number).copied();
        let (address, is_encrypted) = match transport {
            Transport::Plain(_) | Transport::Xatum => (listener(0), false),
            Transport::Tls(_) | Transport::XatumTls => (listener(0), true),
            Transport::Http(_) => (Some(addresses.api), false),
            Transport::Getwork(_) => (listener(1), false),
            Transport::GetworkTls(_) => (listener(1), true),
        };
        let address: SocketAddr = address.context("no miners are served")?;
        let stream = TcpStream::connect(address).await?;
        stream.set_nodelay(true)?;
        let connection: Box<dyn Wire> = if is_encrypted {
            Box::new(tls::handshake(stream, root).await?)
        } else {
            Box::new(stream)
        };
        let worker = transport.worker();
        match transport {
            Transport::Plain(kind) | Transport::Tls(kind) => {
                let login = Emulator::login(kind, connection, MINERS[0], &worker);
                Ok(Self::Stratum(Box::new(login.await.map_err(closed)?)))
            }
            Transport::Http(kind) | Transport::Getwork(kind) | Transport::GetworkTls(kind) => {
                let login = GetworkEmulator::login(kind, connection, MINERS[0], &worker);
                Ok(Self::Getwork(Box::new(login.await.map_err(closed)?)))
            }
            Transport::Xatum | Transport::XatumTls => {
                let login = XatumEmulator::login(connection, MINERS[0], &worker);
                Ok(Self::Xatum(Box::new(login.await.map_err(closed)?)))
            }
        }
    }

    async fn share(&mut self) -> Result<ShareResponse, Disconnected> {
        match self {
            Self::Stratum(miner) => miner.share(false).await,
            Self::Getwork(miner) => miner.share().await,
            Self::Xatum(miner) => miner.share().await,
        }
    }

    fn difficulty(&self) -> u64 {
        match self {
            Self::Stratum(miner) => miner.difficulty,
            Self::Getwork(miner) => miner.difficulty,
            Self::Xatum(miner) => miner.difficulty,
        }
    }
}

/// Share outcomes of one worker.
#[derive(Debug, Default)]
struct ShareCounts {
    accepted: u64,
    unacknowledged: u64,
}

/// Runs one miner through the whole scenario.
async fn mine(
    transport: Transport,
    pool: Arc<ClusterPool>,
    leader: u64,
    mut is_killed: watch::Receiver<bool>,
    is_ready: tokio::sync::mpsc::Sender<Transport>,
) -> Result<(Transport, ShareCounts)> {
    let root = pool.root().to_owned();
    let mut count = ShareCounts::default();
    let mut miner = Miner::connect(transport, &*pool.member(leader)?, &root).await?;
    let first = miner.difficulty();
    let share =
        |response: Result<ShareResponse, Disconnected>, count: &mut ShareCounts| match response {
            Ok(ShareResponse::Accepted) => {
                count.accepted += 1;
                Ok(true)
            }
            Ok(ShareResponse::Rejected(message)) => bail!("{}: {message}", transport.worker()),
            Err(Disconnected) => {
                count.unacknowledged += 1;
                Ok(false)
            }
        };
    let deadline = Instant::now() + DEADLINE;
    while miner.difficulty() < 2 * first && !transport.is_fixed() {
        ensure!(Instant::now() < deadline, "the difficulty is still {first}");
        ensure!(share(miner.share().await, &mut count)?, "the leader closed");
    }
    let reached = miner.difficulty();
    // The difficulty is reported within seconds of a share, and is then replicated to all nodes.
    let survivor = pool.members().into_iter().find(|member| member.id != leader);
    let survivor = survivor.context("another node")?;
    let stored = tokio::spawn(async move {
        wait::until_true("the difficulty is in the ledger", || async {
            let known = stored_difficulty(&survivor, &transport.worker()).await?;
            Ok(transport.is_fixed() || known >= reached)
        })
        .await
    });
    // An emulator reads jobs only while it mines: after a pause its next share would be stale.
    while !stored.is_finished() {
        ensure!(share(miner.share().await, &mut count)?, "the leader closed");
    }
    stored.await??;
    is_ready.send(transport).await.context("the test is over")?;
    // Drop the sender, so that the receiver sees the channel close if another miner fails.
    drop(is_ready);
    // Mine until the connection breaks, possibly with a share in flight.
    while share(miner.share().await, &mut count)? {}
    is_killed.wait_for(|is_killed| *is_killed).await?;
    drop(miner);

    let mut miner = reconnect(transport, &pool, leader).await?;
    let after = miner.difficulty();
    ensure!(
        after >= reached && (transport.is_fixed() || after >= 2 * first),
        "{} had reached {reached} and goes on with {after}",
        transport.worker()
    );
    for _ in 0..SHARES_AFTER {
        ensure!(share(miner.share().await, &mut count)?, "a living node closed");
    }
    Ok((transport, count))
}

/// Tries the surviving nodes in turn, as a miner does with its configured pools.
async fn reconnect(transport: Transport, pool: &ClusterPool, dead: u64) -> Result<Miner> {
    let root = pool.root().to_owned();
    wait::until("a living node takes the miner", DEADLINE, || async {
        for member in pool.members() {
            if member.id == dead {
                continue;
            }
            if let Ok(miner) = Miner::connect(transport, &member, &root).await {
                return Ok(Some(miner));
            }
        }
        Ok(None)
    })
    .await
}

async fn stored_difficulty(node: &Member, worker: &str) -> Result<u64> {
    let found = worker_row(node, worker).await?;
    let difficulty = found["difficulty"].as_str();
    Ok(difficulty.and_then(|text| text.parse().ok()).unwrap_or(0))
}

async fn worker_row(node: &Member, worker: &str) -> Result<serde_json::Value> {
    let path = format!("/api/v1/miners/{}/workers?limit=100", MINERS[0]);
    let workers = node.process.api_if_found(&path).await?.unwrap_or_default();
    let rows = workers["items"].as_array().cloned().unwrap_or_default();
    let found = rows.into_iter().find(|row| row["name"] == json!(worker));
    Ok(found.unwrap_or_default())
}

/// Compares the miners' responses with the shares that a surviving node has credited.
async fn audit(pool: &ClusterPool, counts: Vec<(Transport, ShareCounts)>) -> Result<()> {
    let running = pool.running().await;
    let survivor = running.first().context("a living node")?;
    for (transport, count) in counts {
        let row = worker_row(survivor, &transport.worker()).await?;
        let credited = row["shares"].as_u64().context("shares")?;
        println!("{}: {count:?}, {credited} booked", transport.worker());
        let max = count.accepted + count.unacknowledged;
        ensure!(
            (count.accepted..=max).contains(&credited),
            "{transport:?}: {credited} booked, {count:?}"
        );
        let rejects = row["rejects"].as_object().context("rejects")?;
        ensure!(rejects.values().all(|count| count == &json!(0)), "{transport:?}: {rejects:?}");
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn every_known_miner_survives_leader_failure() -> Result<()> {
    let mut transports = vec![Transport::Xatum, Transport::XatumTls];
    transports.extend(Kind::supporting(Algorithm::V3).map(Transport::Plain));
    transports.extend(Kind::supporting(Algorithm::V3).map(Transport::Tls));
    transports.extend(GetworkKind::ALL.map(Transport::Http));
    transports.extend(GetworkKind::ALL.map(Transport::Getwork));
    transports.extend(GetworkKind::ALL.map(Transport::GetworkTls));
    run_failover(Algorithm::V3, transports).await
}

pub(crate) async fn run_failover(algorithm: Algorithm, transports: Vec<Transport>) -> Result<()> {
    let pool = ClusterPool::start(ClusterOptions {
        pool: PoolOptions {
            share_difficulty: START,
            algorithm,
            has_tls: true,
            ..PoolOptions::default()
        },
        ..ClusterOptions::plain()
    })
    .await?;
    let counts = tokio::select! {
        counts = mine_across_failover(&pool, &transports) => counts?,
        Err(error) = grow_chain(&pool) => return Err(error),
    };
    audit(&pool, counts).await?;
    for member in pool.running().await {
        ensure!(member.process.stop().await, "node {} did not stop cleanly", member.id);
        member.process.verify_ledger()?;
    }
    Ok(())
}

/// Produces blocks from the miners' process and waits for the nodes, so that a stall cannot make a
/// share stale.
async fn grow_chain(pool: &ClusterPool) -> Result<Infallible> {
    let members = pool.members();
    let nodes: Vec<_> = members.iter().map(|member| &member.process).collect();
    loop {
        pool.network.produce_block_for(&nodes).await?;
        tokio::time::sleep(BLOCK_INTERVAL).await;
    }
}

async fn mine_across_failover(
    pool: &Arc<ClusterPool>,
    transports: &[Transport],
) -> Result<Vec<(Transport, ShareCounts)>> {
    let leader = pool.leader().await?;
    let (killed, is_killed) = watch::channel(false);
    let (is_ready, mut ready) = tokio::sync::mpsc::channel(transports.len());
    let tasks: Vec<_> = transports
        .iter()
        .map(|transport| {
            let mining =
                mine(*transport, pool.clone(), leader, is_killed.clone(), is_ready.clone());
            let name = transport.worker();
            tokio::spawn(async move { mining.await.context(name) })
        })
        .collect();
    drop(is_ready);
    let mut all_ready = 0;
    // Ends early if a miner fails. Its error is returned below.
    while all_ready < transports.len() && ready.recv().await.is_some() {
        all_ready += 1;
    }
    pool.member(leader)?.process.kill().await;
    killed.send_replace(true);
    let done = try_join_all(tasks).await.context("a miner could not read the pool")?;
    done.into_iter().collect()
}
