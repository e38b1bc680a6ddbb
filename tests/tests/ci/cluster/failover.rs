//! Node failures as seen by miners (guarantee P7), and the use of other nodes' daemons.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raftpool_testkit::{copy_all, free_address};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE};
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{DEADLINE, MINERS, PoolOptions};
use raftpool_tests::scenario::{PoolView, find_block, hashing_options};
use raftpool_tests::{switches, wait};
use serde_json::{Value, json};

/// Interval between blocks, and therefore between jobs.
const BLOCK_EVERY_MS: u64 = 150;

/// Starts a cluster on an idle chain. On a growing chain, a half-second stall would make a share
/// stale or orphan a block.
async fn three_nodes(pool: PoolOptions) -> Result<std::sync::Arc<ClusterPool>> {
    ClusterPool::start(ClusterOptions { pool, ..ClusterOptions::plain() }).await
}

async fn auto_mine(pool: &ClusterPool) -> Result<()> {
    let pace = json!({"every_ms": BLOCK_EVERY_MS});
    pool.network.control("auto_mine", pace).await.map(drop)
}

async fn connect(pool: &ClusterPool, node: u64, worker: &str) -> Result<ScriptedMiner> {
    pool.member(node)?.process.connect_miner(MINERS[0], worker, "x").await
}

/// Returns the difficulty that a node has stored for the worker "mover".
async fn stored_difficulty(pool: &ClusterPool, node: u64) -> Result<u64> {
    let path = format!("/api/v1/miners/{}/workers", MINERS[0]);
    let workers = pool.member(node)?.process.api(&path).await?;
    let workers = workers["items"].as_array().context("items")?;
    let mover = workers.iter().find(|worker| worker["name"] == json!("mover"));
    let difficulty = mover.and_then(|worker| worker["difficulty"].as_str()?.parse().ok());
    Ok(difficulty.unwrap_or(0))
}

async fn submit_for_newest_job(miner: &mut ScriptedMiner) -> Result<()> {
    // Read any buffered jobs first.
    while miner.read_within(Duration::from_millis(20)).await?.is_some() {}
    miner.submit_fresh(1).await
}

/// Submits one share and waits for the response.
async fn submit_share(miner: &mut ScriptedMiner) -> Result<()> {
    submit_for_newest_job(miner).await?;
    miner.read_responses().await
}

#[tokio::test(flavor = "multi_thread")]
async fn worker_keeps_difficulty_and_gets_unique_extra_nonce_on_any_node() -> Result<()> {
    let pool = three_nodes(PoolOptions::default()).await?;
    auto_mine(&pool).await?;
    let mut nonces = BTreeSet::new();
    let mut miner = connect(&pool, 1, "mover").await?;
    let first = miner.difficulty;
    // Without hashing, shares can be sent very quickly, so the difficulty rises.
    while miner.difficulty < 4 * first {
        miner.submit_and_wait(20).await?;
        miner.read_within(Duration::from_millis(50)).await?;
    }
    let reached = miner.difficulty;
    // The difficulty is reported within seconds of a share, and is then replicated to all nodes.
    wait::until_true("the difficulty is in the ledger", || async {
        let second = stored_difficulty(&pool, 2).await?;
        let third = stored_difficulty(&pool, 3).await?;
        Ok(second.min(third) >= reached)
    })
    .await?;
    nonces.insert(miner.extra_nonce.clone());
    drop(miner);
    pool.member(1)?.process.kill().await;
    for node in [2, 3] {
        let miner = connect(&pool, node, "mover").await?;
        ensure!(
            miner.difficulty >= reached,
            "node {node} begins with {}, node 1 had reached {reached}",
            miner.difficulty
        );
        ensure!(nonces.insert(miner.extra_nonce), "an extra nonce was given twice");
    }
    // Extra nonces are not reused after a restart either.
    pool.member(1)?.process.start(&[]).await?;
    pool.wait_healthy(HEALING_DEADLINE).await?;
    let again = connect(&pool, 1, "mover").await?;
    ensure!(nonces.insert(again.extra_nonce), "an extra nonce was given twice");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn node_without_a_daemon_mines_through_its_peers() -> Result<()> {
    let pool = three_nodes(hashing_options()).await?;
    let network = &pool.network;
    network.produce_blocks(1).await?;
    let cut_off = pool.member(3)?;
    ensure!(cut_off.process.stop().await, "node 3 did not stop cleanly");
    let file = cut_off.process.config_file();
    let text = std::fs::read_to_string(&file)?;
    let own = &pool.network.addresses.daemon;
    ensure!(text.contains(own), "node 3 has another daemon");
    std::fs::write(&file, text.replace(own, "http://127.0.0.1:1"))?;
    cut_off.process.start(&[]).await?;
    cut_off.process.wait_for_stratum().await?;

    let node = &cut_off.process;
    find_block(PoolView { network, node }).await?;
    auto_mine(&pool).await?;
    let settled = wait::until("the block is settled", DEADLINE, || async {
        let blocks = pool.member(1)?.process.api("/api/v1/blocks?limit=1").await?;
        let block: &Value = &blocks["items"][0];
        Ok((block["status"] == json!("settled")).then(|| block.clone()))
    })
    .await?;
    ensure!(settled["height"].is_u64(), "{settled}");
    wait::until_ok("the missing daemon is reported", || async {
        let problems = pool.health().await?.status["problems"].to_string();
        ensure!(problems.contains("no local daemon is usable"), "{problems}");
        Ok(())
    })
    .await
}

/// The stall stands for the crowd that arrives after a failover. The rotation reopens every link.
#[tokio::test(flavor = "multi_thread")]
async fn leader_commits_shares_while_its_main_runtime_is_occupied() -> Result<()> {
    let pool = ClusterPool::start(ClusterOptions::default()).await?;
    let leader = pool.member(pool.leader().await?)?;
    leader.process.retry_cli(&["cluster", "ca", "rotate"], &[]).await?;
    let follower = pool.member(leader.id % 3 + 1)?;
    let term = follower.process.metric("raftpool_raft_term").await?;
    let mut miner = connect(&pool, follower.id, "stayer").await?;
    leader.set_faults("stall_main_runtime")?;
    submit_share(&mut miner).await?;
    let is_stalled = || async { Ok(leader.process.log().contains(switches::STALLED)) };
    wait::until_true("the leader is stalled", is_stalled).await?;

    submit_share(&mut miner).await?;
    ensure!(miner.accepted == 2, "{:?}", miner.rejected);
    ensure!(follower.process.metric("raftpool_raft_term").await? == term, "there was an election");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn node_with_a_new_port_is_rediscovered_and_serves_miners() -> Result<()> {
    let pool = three_nodes(PoolOptions::default()).await?;
    let moved = pool.member(pool.leader().await? % 3 + 1)?;
    ensure!(moved.process.stop().await, "it did not stop cleanly");
    let (before, now) = (moved.address().to_string(), free_address().to_string());
    moved.process.replace_in_config(&before, &now)?;
    moved.process.start(&[]).await?;
    wait::until_true("the cluster has the new address", || async {
        let nodes = pool.health().await?.status["nodes"].clone();
        let nodes = nodes.as_array().context("nodes")?.clone();
        let is_updated =
            nodes.iter().any(|node| node["id"] == json!(moved.id) && node["address"] == json!(now));
        Ok(is_updated)
    })
    .await?;
    pool.wait_healthy(HEALING_DEADLINE).await?;
    let mut miner = connect(&pool, moved.id, "stayer").await?;
    submit_share(&mut miner).await?;
    ensure!(miner.accepted == 1, "{:?}", miner.rejected);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn duplicate_node_exits_and_both_report_the_conflict() -> Result<()> {
    let pool = three_nodes(PoolOptions::default()).await?;
    let original = pool.member(pool.leader().await? % 3 + 1)?;
    ensure!(original.process.stop().await, "it did not stop cleanly");
    let directory = pool.root().join("copy");
    copy_all(original.directory(), &directory)?;
    original.process.start(&[]).await?;
    pool.wait_healthy(HEALING_DEADLINE).await?;

    let copy = NodeProcess::new("copy", &directory, Vec::new())?;
    let before = original.address().to_string();
    copy.replace_in_config(&before, &free_address().to_string())?;
    let log = copy.start_expecting_failure().await?;
    let id = original.id;
    ensure!(log.contains(&format!("node {id} is already running at {before}")), "{log}");
    wait::until_true("the original node reports the duplicate", || async {
        let problems = pool.health().await?.status["problems"].to_string();
        let is_reported = problems.contains(&format!("node {id} is running twice"));
        Ok(is_reported)
    })
    .await?;
    let mut miner = connect(&pool, id, "stayer").await?;
    submit_share(&mut miner).await?;
    ensure!(miner.accepted == 1, "{:?}", miner.rejected);
    Ok(())
}
