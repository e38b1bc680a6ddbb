//! Brings a cluster to the state of a pool that has been running for a while.

use std::net::SocketAddr;
use std::ops::ControlFlow;
use std::sync::Arc;

use anyhow::{Context, Result};
use futures_util::future::{join_all, try_join_all};
use raftpool_ledger::state::Direction;
use raftpool_raft::{LogPolicy, Timing};
use raftpool_server::system::local_http_client;
use raftpool_store::OfflineLedger;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, Member};
use raftpool_tests::processes::{DEADLINE, PoolOptions};
use raftpool_tests::wait;
use raftpool_xelis_pow::Algorithm;
use serde_json::json;

use crate::Plan;
use crate::miners::{self, Miner, WINDOW_SHARES};

/// Less than on the real network, so that several payouts become final during a run.
const STABLE_DEPTH: u64 = 6;

/// Replaces the short intervals of tests with the defaults. Shares are hashed, because a node that
/// does not hash commits much smaller batches.
const MEASURED_CONFIGURATION: [(&str, &str); 8] = [
    ("RAFTPOOL__STRATUM__VERIFICATION", "cost-only"),
    ("RAFTPOOL__STRATUM__SHARE_INTERVAL_MAX_MS", "0"),
    ("RAFTPOOL__DAEMON__TIMEOUT_MS", "5000"),
    ("RAFTPOOL__DAEMON__TEMPLATE_POLL_MS", "1000"),
    ("RAFTPOOL__PAYOUT__STEP_INTERVAL_MS", "5000"),
    ("RAFTPOOL__PAYOUT__RESEND_INTERVAL_MS", "15000"),
    ("RAFTPOOL__PAYOUT__RETRY_INTERVAL_MS", "30000"),
    ("RAFTPOOL__API__REQUESTS_PER_MINUTE_PER_IP_MAX", "600"),
];

pub async fn start_cluster(plan: &Plan, miners: &[Miner]) -> Result<Arc<ClusterPool>> {
    let window: u64 = miners.iter().map(|miner| WINDOW_SHARES * miner.difficulty).sum();
    // Addresses without a connection must not leave the window, which is two blocks long.
    let network_difficulty =
        if plan.connections < plan.addresses { 10 * window } else { window / 2 };
    ClusterPool::start(ClusterOptions {
        pool: PoolOptions {
            // The cheaper hash, because three nodes share the cores. No figure includes hashing.
            algorithm: Algorithm::V2,
            network_difficulty,
            stable_depth: STABLE_DEPTH,
            foreign_block_every_ms: 5_000,
            payout_interval_ms: 10_000,
            connections_max: 15_000,
            sections: "[backup]\ndirectory = \"backups\"\nafter_payouts = false\n".into(),
            ..PoolOptions::default()
        },
        heartbeat_ms: Timing::default().heartbeat_ms,
        election_timeout_ms: plan.election_timeout_ms,
        snapshot_entries: LogPolicy::default().snapshot_entries,
        log_entries_kept: LogPolicy::default().entries_kept,
        ..ClusterOptions::plain()
    })
    .await
}

/// Fills the window and the list of blocks. Returns stable blocks of the pool that it has yet to
/// record, including one for the warm-up: emulated miners cannot find a block on schedule.
pub async fn fill_ledger(plan: &Plan, pool: &ClusterPool, miners: &[Miner]) -> Result<Vec<String>> {
    let address = &pool.network.addresses.pool_address;
    let request = json!({"count": plan.earlier_blocks + 1 + plan.blocks, "miner": address});
    let mut produced = pool.network.control("produce_blocks", request).await?;
    let mut hashes: Vec<String> = serde_json::from_value(produced["hashes"].take())?;
    pool.network.produce_blocks(STABLE_DEPTH + 2).await?;
    miners::fill_window(miners, &mining_addresses(pool).await?).await?;
    let node = &pool.member(1)?.process;
    node.wait_for_metric("raftpool_stray_blocks", |count| count >= hashes.len() as f64).await?;
    for (hash, miner) in hashes.drain(..plan.earlier_blocks as usize).zip(miners.iter().cycle()) {
        record_block(pool, &hash, Some(miner)).await?;
    }
    node.wait_for_metric(r#"raftpool_blocks{status="maturing"}"#, |count| count == 0.0).await?;
    Ok(hashes)
}

/// Records a block, which the leader then settles like one that a miner has found.
/// The command line would also request a preview, which costs as much as a distribution.
pub async fn record_block(pool: &ClusterPool, hash: &str, solo: Option<&Miner>) -> Result<()> {
    let member = pool.member(1)?;
    let socket = member.data_directory().join("admin.sock");
    let admin = local_http_client().unix_socket(socket).timeout(DEADLINE).build()?;
    let body = json!({
        "author": "benchmark",
        "reason": "benchmark",
        "hash": hash,
        "scheme": solo.map(|_| "solo"),
        "miner": solo.map(|miner| &miner.address),
    });
    wait::until_ok("a block is recorded", || async {
        let request = admin.post("http://localhost/admin/v1/blocks/distribution").json(&body);
        let response = request.send().await?;
        if !response.status().is_success() {
            // The request may have timed out after it took effect.
            let problem = response.text().await?;
            member.process.api(&format!("/api/v1/blocks/{hash}")).await.context(problem)?;
        }
        Ok(())
    })
    .await
}

/// Stops the nodes, and returns the size of the ledger's keys and values.
pub async fn stop_nodes(pool: &ClusterPool) -> Result<f64> {
    join_all(pool.members().iter().map(|member| member.process.kill())).await;
    record_bytes(&*pool.member(1)?)
}

pub async fn restart_nodes(pool: &ClusterPool) -> Result<()> {
    let members = pool.members();
    try_join_all(members.iter().map(|it| it.process.start(&MEASURED_CONFIGURATION))).await.map(drop)
}

pub async fn mining_addresses(pool: &ClusterPool) -> Result<Vec<SocketAddr>> {
    try_join_all(pool.members().iter().map(|member| member.process.wait_for_stratum())).await
}

fn record_bytes(member: &Member) -> Result<f64> {
    let mut bytes = 0;
    OfflineLedger::open(&member.data_directory())?.context("no ledger")?.read(|state| {
        state.scan(&[], &[u8::MAX], Direction::Ascending, &mut |key, value| {
            bytes += key.len() + value.len();
            ControlFlow::Continue(())
        })
    })?;
    Ok(bytes as f64)
}
