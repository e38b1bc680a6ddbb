//! Real processes that lose their write-ahead files or a table (P1, P15).

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use raftpool_server::recovery::identity_of;
use raftpool_testkit::copy_all;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::disk::LoopDisk;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{MINERS, Pool, PoolOptions};
use raftpool_tests::scenario::credited_by_worker;
use raftpool_tests::{environment, wait};

use super::{alert, run_command, wait_until_alert_clears, wait_until_serving};
use crate::runbooks::follow_runbook;

/// Submits ten shares, and waits until the miner has `total`.
pub(crate) async fn mine_up_to(node: &NodeProcess, total: u64) -> Result<()> {
    wait_until_serving(node).await?;
    let mut miner = node.connect_miner(MINERS[0], "rig", "x").await?;
    miner.submit_and_wait(10).await?;
    ensure!(miner.accepted == 10, "{:?}", miner.rejected);
    wait::until_true("every accepted share is credited", || async {
        Ok(credited_by_worker(node, MINERS[0]).await?.get("rig") == Some(&total))
    })
    .await
}

pub(crate) fn delete_write_ahead_files(database: &Path) -> Result<()> {
    for entry in fs::read_dir(database)? {
        let path = entry?.path();
        if path.extension().is_some_and(|extension| extension == "log") {
            fs::remove_file(path)?;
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
    mine_up_to(&member.process, 20).await?;
    ensure_contains(&run_command(&member.process, &["doctor"], &[])?.1, "damaged-1")?;
    let copy = member.data_directory().join("damaged-1");
    ensure!(copy.join("raft").exists() && !copy.join("state").exists());
    fs::remove_dir_all(copy)?;
    ensure!(pool.wait_healthy(HEALING_DEADLINE).await?.voters() == [1, 2, 3]);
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

/// Mines until the second snapshot has purged the log, so that it cannot rebuild the state alone. Returns the total.
pub(crate) async fn mine_until_purged(node: &NodeProcess) -> Result<u64> {
    let mut total = 0;
    while total == 0 || node.metric("raftpool_raft_snapshot_index").await? < 40.0 {
        total += 10;
        mine_up_to(node, total).await?;
    }
    Ok(total)
}

/// Returns the ledger's tables in the state and in every snapshot.
pub(crate) fn ledger_tables(data: &Path) -> Result<Vec<PathBuf>> {
    let mut tables = Vec::new();
    for database in fs::read_dir(data.join("state"))?.chain(fs::read_dir(data.join("snapshots"))?) {
        for file in fs::read_dir(database?.path()).into_iter().flatten() {
            let path = file?.path();
            // The small tables have only the position and the membership.
            if path.extension() == Some("sst".as_ref()) && path.metadata()?.len() > 2_048 {
                tables.push(path);
            }
        }
    }
    Ok(tables)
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

#[tokio::test(flavor = "multi_thread")]
async fn standalone_node_on_a_damaged_device_keeps_every_share() -> Result<()> {
    let pool = Pool::start(PoolOptions::default()).await?;
    let (node, data) = (&pool.node, pool.directory().join("data"));
    let copy = pool.directory().join("copy");
    ensure!(node.stop().await);
    fs::rename(&data, &copy)?;
    let Some(disk) = LoopDisk::mount(&data)? else {
        return environment::cannot_run("it needs mkfs.ext4 and the right to mount a loop device");
    };
    copy_all(&copy, &data)?;
    node.append_to_config("\n[storage]\nsnapshot_entries = 20\nlog_entries_kept = 15\n")?;
    node.append_to_config("\n[backup]\ndirectory = \"backups\"\n")?;
    node.start(&[]).await?;
    let total = mine_until_purged(node).await? + 10;
    node.retry_cli(&["backup", "create"], &[]).await?;
    mine_up_to(node, total).await?;
    node.kill().await;

    let mut contents = BTreeSet::new();
    for table in ledger_tables(&data)? {
        // A compaction may have been writing it.
        fs::File::open(&table)?.sync_all()?;
        contents.insert(fs::read(table)?);
    }
    contents.iter().try_for_each(|content| disk.flip_beneath_cache(content))?;
    for table in ledger_tables(&data)? {
        ensure!(contents.contains(&fs::read(table)?), "the page cache hides the damage");
    }
    ensure_contains(&run_command(node, &["doctor"], &[])?.1, "a recent backup or")?;

    // The scrub leaves this file when it finds damage.
    fs::write(data.join("verify-at-start"), [])?;
    node.start(&[]).await?;
    mine_up_to(node, total + 10).await?;
    ensure!(data.join("damaged-1/state").exists());
    node.verify_ledger()
}
