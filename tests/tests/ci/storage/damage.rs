//! Real processes that lose their write-ahead files or a table (P1, P15).

use std::fs;

use anyhow::{Result, ensure};
use raftpool_server::recovery::identity_of;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::processes::{Pool, PoolOptions};

use crate::fixtures::damage::{
    delete_write_ahead_files, ledger_tables, mine_until_purged, mine_up_to,
};
use crate::fixtures::health::{alert, run_command, wait_until_alert_clears};
use crate::fixtures::runbooks::follow_runbook;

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

#[tokio::test(flavor = "multi_thread")]
async fn damaged_state_is_repaired_and_reported_while_a_voter_is_down() -> Result<()> {
    let options =
        ClusterOptions { snapshot_entries: 20, log_entries_kept: 5, ..ClusterOptions::plain() };
    let pool = ClusterPool::start(options).await?;
    let member = pool.member(2)?;
    let data = member.data_directory();
    let total = mine_until_purged(&member.process).await?;
    pool.member(3)?.process.kill().await;
    member.process.kill().await;
    for table in ledger_tables(&data)? {
        fs::write(table, "damaged")?;
    }
    ensure_contains(&run_command(&member.process, &["doctor"], &[])?.1, "a recent backup or")?;
    member.process.start(&[]).await?;
    mine_up_to(&member.process, total + 10).await?;
    let copy = data.join("damaged-1");
    ensure!(copy.join("state").exists() && !copy.join("raft").exists());
    ensure_contains(&alert(&member.process, "DiskDamaged").await?, &copy.to_string_lossy())?;
    fs::remove_dir_all(copy)?;
    wait_until_alert_clears(&member.process, "DiskDamaged").await
}
