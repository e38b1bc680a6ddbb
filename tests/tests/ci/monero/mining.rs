//! Mining Monero: shares over plain TCP and TLS, a hasher restart, and one block.

use std::net::SocketAddr;
use std::process::Command;
use std::sync::Arc;

use anyhow::{Context, Result, bail, ensure};
use prometheus::Registry;
use raftpool_monero_mining::Hasher;
use raftpool_monero_mining::miner::{Miner, MinerError};
use raftpool_monero_randomx::{HasherPool, Launcher, Mode, Settings};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::processes::{DEADLINE, MINERS, executable};
use raftpool_tests::{tls, wait};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;

use super::fixture::{MoneroFixture, SHARE_DIFFICULTY};

/// High enough that no share is a block.
const UNREACHABLE_DIFFICULTY: u64 = 1_000_000_000;

/// Adds the coin, then mines several shares and exactly one block, which it returns. Leaves the
/// network at difficulty 1.
pub async fn mine(fixture: &mut MoneroFixture) -> Result<Value> {
    let hasher = start_hasher()?;
    fixture.step("add the coin");
    let restarted = fixture.daemon.restart_with_difficulty(UNREACHABLE_DIFFICULTY);
    restarted.await?;
    fixture.add_coin().await?;
    let stratum = fixture.first.stratum().context("node 1 has no listener")?;
    fixture.step("mine shares");
    wait_for_job(fixture, UNREACHABLE_DIFFICULTY).await?;
    mine_share(fixture, stratum, "plain", &hasher).await?;
    mine_share(fixture, tls_tunnel(fixture, stratum).await?, "tls", &hasher).await?;
    let guessed = submit_unhashed_shares(fixture, stratum).await?;
    match Miner::connect(stratum, MINERS[0], None).await {
        Err(MinerError::Rejected(message)) => ensure_contains(&message, "XELIS")?,
        Err(error) => bail!("a XELIS address got no explanation: {error}"),
        Ok(_) => bail!("a XELIS address was accepted"),
    }

    fixture.step("kill the hasher");
    kill_hasher(fixture).await?;
    mine_share(fixture, stratum, "later", &hasher).await?;

    fixture.step("find a block");
    let restarted = fixture.daemon.restart_with_difficulty(SHARE_DIFFICULTY);
    restarted.await?;
    // A new tip makes the node replace its job at once.
    fixture.generate(1).await?;
    let height = wait_for_job(fixture, SHARE_DIFFICULTY).await?;
    mine_share(fixture, stratum, "finder", &hasher).await?;
    fixture.daemon.wait_for_height(height).await?;
    let tip = fixture.daemon.client().tip().await?;
    let is_recorded = |list: &Value| list["items"][0]["hash"] == tip.hash.to_string();
    let list = fixture.until("the ledger has the block", "/api/v1/blocks", is_recorded);
    let block = list.await?["items"][0].clone();
    let is_credited = |pool: &Value| pool["totals"]["shares"] == 4 + guessed;
    let description = "exactly the accepted shares are credited";
    fixture.until(description, "/api/v1/pool", is_credited).await?;
    fixture.daemon.restart_with_difficulty(1).await?;
    Ok(block)
}

/// Starts a separate RandomX hasher for the miners.
fn start_hasher() -> Result<Arc<dyn Hasher>> {
    let mut command = Command::new(executable()?);
    command.arg("hasher");
    let launcher = Launcher { socket: None, command };
    let settings = Settings { mode: Mode::Light, threads: 1, timeout: DEADLINE };
    let pool = HasherPool::start(launcher, settings, &Registry::new())?;
    Ok(Arc::new(pool))
}

/// Waits for a job on the daemon's tip, and returns its height.
async fn wait_for_job(fixture: &MoneroFixture, difficulty: u64) -> Result<u64> {
    let height = fixture.daemon.client().tip().await?.height + 1;
    let description = format!("node 1 has a job for height {height} at difficulty {difficulty}");
    let is_current = |pool: &Value| {
        let template = &pool["node"]["template"];
        template["height"] == height
            && template["network_difficulty"] == difficulty.to_string().as_str()
    };
    fixture.until(&description, "/api/v1/pool", is_current).await?;
    Ok(height)
}

/// Logs in as one of the payee's workers and mines one accepted share.
async fn mine_share(
    fixture: &MoneroFixture,
    pool: SocketAddr,
    worker: &str,
    hasher: &Arc<dyn Hasher>,
) -> Result<()> {
    fixture.first.wait_for_probe("/api/v1/coins/monero/readyz?for=stratum", 200).await?;
    let login = format!("{}.{worker}", fixture.payee.address());
    let mining = async {
        let mut miner = Miner::connect(pool, &login, Some(hasher.clone())).await?;
        miner.mine_share().await
    };
    let mined = timeout(DEADLINE, mining).await;
    let mined = mined.with_context(|| format!("worker {worker} found no share in time"))?;
    mined.with_context(|| format!("the share of worker {worker}"))
}

/// Submits nonces without hashing until one is rejected, which proves that the node verifies them.
/// Returns how many met the target by chance.
async fn submit_unhashed_shares(fixture: &MoneroFixture, pool: SocketAddr) -> Result<u64> {
    let login = format!("{}.guess", fixture.payee.address());
    let mut miner = Miner::connect(pool, &login, None).await?;
    for accepted in 0..20 {
        let result = timeout(DEADLINE, miner.mine_share()).await;
        match result.context("a guessed share got no response")? {
            Ok(()) => {}
            Err(MinerError::Rejected(message)) => {
                ensure_contains(&message.to_lowercase(), "difficulty")?;
                return Ok(accepted);
            }
            Err(error) => bail!("a guessed share: {error}"),
        }
    }
    bail!("20 guessed shares were accepted")
}

/// Returns a local address whose first connection is forwarded to the pool over TLS.
async fn tls_tunnel(fixture: &MoneroFixture, pool: SocketAddr) -> Result<SocketAddr> {
    let mut node = tls::handshake(TcpStream::connect(pool).await?, fixture.pool.root()).await?;
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?;
    tokio::spawn(async move {
        if let Ok((mut miner, _)) = listener.accept().await {
            // The miner reports a broken connection.
            let _ = tokio::io::copy_bidirectional(&mut miner, &mut node).await;
        }
    });
    Ok(address)
}

/// Kills node 1's hasher process and waits for its replacement.
async fn kill_hasher(fixture: &MoneroFixture) -> Result<()> {
    let member = fixture.pool.member(1)?;
    let node = member.process.id().await.context("node 1 is down")?;
    let children = children_of(node)?;
    ensure!(children.len() == 1, "node 1 has the children {children:?}");
    let hasher = Pid::from_raw(children[0]).context("process 0")?;
    kill_process(hasher, Signal::KILL)?;
    wait::until_ok("node 1 restarts its hasher", || async {
        let restarts = fixture.first.metric("raftpool_hasher_restarts_total").await?;
        let seeds = fixture.first.metric("raftpool_hasher_seeds_ready").await?;
        ensure!(restarts > 0.0 && seeds > 0.0, "{restarts} restarts, {seeds} seeds");
        Ok(())
    })
    .await
}

fn children_of(parent: u32) -> Result<Vec<i32>> {
    let (mut children, line) = (Vec::new(), format!("\nPPid:\t{parent}\n"));
    for entry in std::fs::read_dir("/proc")? {
        let entry = entry?;
        let status = std::fs::read_to_string(entry.path().join("status"));
        if status.is_ok_and(|status| status.contains(&line)) {
            children.extend(entry.file_name().to_string_lossy().parse::<i32>().ok());
        }
    }
    Ok(children)
}
