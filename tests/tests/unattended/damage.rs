//! Real processes that lose their write-ahead files (P1, P15).

use std::path::Path;

use anyhow::{Result, ensure};
use raftpool_server::recovery::identity_of;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{MINERS, Pool, PoolOptions};
use raftpool_tests::scenario::credited_by_worker;
use raftpool_tests::wait;

use super::{run_command, wait_until_serving};
use crate::runbooks::follow_runbook;

/// Submits ten shares, and waits until the miner has `total`.
async fn mine_up_to(node: &NodeProcess, total: u64) -> Result<()> {
    wait_until_serving(node).await?;
    let mut miner = node.connect_miner(MINERS[0], "rig", "x").await?;
    miner.submit_and_wait(10).await?;
    ensure!(miner.accepted == 10, "{:?}", miner.rejected);
    wait::until_true("every accepted share is credited", || async {
        Ok(credited_by_worker(node, MINERS[0]).await?.get("rig") == Some(&total))
    })
    .await
}

fn delete_write_ahead_files(database: &Path) -> Result<()> {
    for entry in std::fs::read_dir(database)? {
        let path = entry?.path();
        if path.extension().is_some_and(|extension| extension == "log") {
            std::fs::remove_file(path)?;
        }
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn leader_that_lost_its_log_repairs_itself() -> Result<()> {
    let pool = ClusterPool::start(ClusterOptions::plain()).await?;
    let member = pool.member(pool.leader().await?)?;
    mine_up_to(&member.process, 10).await?;
    delete_write_ahead_files(&member.data_directory().join("raft"))?;
    member.process.kill().await;
    member.process.start(&[]).await?;
    ensure!(pool.wait_healthy(HEALING_DEADLINE).await?.voters() == [1, 2, 3]);
    mine_up_to(&member.process, 20).await?;
    ensure_contains(&run_command(&member.process, &["doctor"], &[])?.1, "damaged-1")?;
    pool.wait_for_same_ledger().await
}

#[tokio::test(flavor = "multi_thread")]
async fn standalone_node_names_a_lost_log_and_the_runbook_keeps_every_share() -> Result<()> {
    let pool = Pool::start(PoolOptions::default()).await?;
    let node = &pool.node;
    let data = pool.directory().join("data");
    mine_up_to(node, 10).await?;
    ensure!(node.stop().await);
    delete_write_ahead_files(&data.join("raft"))?;
    delete_write_ahead_files(&data.join("state/gen-00000001"))?;
    node.start(&[]).await?;
    mine_up_to(node, 20).await?;

    node.kill().await;
    delete_write_ahead_files(&data.join("raft"))?;
    ensure_contains(&node.start_expecting_failure().await?, "synced writes are missing")?;
    ensure_contains(&run_command(node, &["doctor"], &[])?.1, "synced writes are missing")?;
    let cluster_id = hex::encode(identity_of(&data)?.cluster_id);
    let values = [("CLUSTER_ID", cluster_id.as_str())];
    follow_runbook(&pool, "LedgerUnreadable", "Lost log", &values).await?;
    node.start(&[]).await?;
    mine_up_to(node, 30).await
}
