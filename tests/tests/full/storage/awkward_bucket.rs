//! Backups and restores with a bucket that fails as providers do (guarantee P19).

mod archive;
mod costs;
mod ledgers;
mod maintenance;
mod restore;
mod single_disk;
mod year;

use anyhow::{Context, Result, ensure};
use raftpool_tests::command::{ensure_contains, run};
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{MINERS, Pool, PoolOptions};
use raftpool_tests::s3::AwkwardBucket;
use raftpool_tests::wait;
use serde_json::Value;

fn sections(bucket: &AwkwardBucket) -> String {
    let remote = bucket.section("backup.remote");
    format!("[archive]\ncheck_interval_ms = 100\n[backup]\ndirectory = \"backups\"\n{remote}")
}

/// Starts a pool, and waits until its first backup is in the bucket.
async fn start(options: PoolOptions) -> Result<(Pool, AwkwardBucket)> {
    let bucket = AwkwardBucket::start().await?;
    let pool = Pool::start(PoolOptions { sections: sections(&bucket), ..options }).await?;
    pool.network.produce_blocks(2).await?;
    pool.node.wait_for_metric("raftpool_backup_copied_timestamp_seconds", |it| it > 0.0).await?;
    Ok((pool, bucket))
}

/// Changes the ledger and creates a backup. Returns its name.
async fn create(node: &NodeProcess) -> Result<String> {
    // Otherwise the first scheduled backup could overtake this one.
    node.wait_for_metric("raftpool_backup_newest_timestamp_seconds", |it| it > 0.0).await?;
    node.wait_for_stratum().await?;
    node.run_cli(&["branding", "set"], &["--name", &format!("Pool {}", node.log().len())])?;
    let created = node.run_cli(&["backup", "create"], &[])?;
    Ok(created.split(':').next().context("no name")?.to_owned())
}

/// Creates a backup, and waits until it is reported as copied.
async fn back_up(node: &NodeProcess) -> Result<String> {
    let name = create(node).await?;
    wait_until_copied(node, &name).await?;
    Ok(name)
}

async fn wait_until_copied(node: &NodeProcess, name: &str) -> Result<()> {
    let is_copied = |line: &str| line.contains(name) && line.contains("backup copied off the host");
    let is_logged = || async { Ok(node.log().lines().any(is_copied)) };
    wait::until_true("the backup is copied", is_logged).await.with_context(|| node.log())
}

/// Returns the report of `raftpool status`, whatever its verdict.
fn status(node: &NodeProcess) -> Result<Value> {
    let config = node.config_file().display().to_string();
    Ok(serde_json::from_slice(&run(&["status", &config, "--output", "json"])?.stdout)?)
}

async fn wait_for_problem(node: &NodeProcess, parts: &[&str]) -> Result<()> {
    wait::until_ok("status names the cause", || async {
        let problems = status(node)?["problems"].to_string();
        parts.iter().try_for_each(|part| ensure_contains(&problems, part))
    })
    .await
}

async fn wait_for_no_backup_problem(node: &NodeProcess) -> Result<()> {
    wait::until_ok("status has no problem with backups", || async {
        let problems = status(node)?["problems"].to_string();
        ensure!(!problems.contains("BackupNotCopied"), "{problems}");
        Ok(())
    })
    .await
}

/// Leaves only the configuration.
async fn lose_host(pool: &Pool) -> Result<()> {
    pool.node.kill().await;
    for directory in ["data", "backups"].map(|name| pool.directory().join(name)) {
        if directory.exists() {
            std::fs::remove_dir_all(directory)?;
        }
    }
    Ok(())
}

async fn submit_share(node: &NodeProcess) -> Result<()> {
    wait::until_ok("a share is accepted", || async {
        let mut miner = node.connect_miner(MINERS[0], "rig", "x").await?;
        miner.submit_and_wait(1).await?;
        ensure!(miner.accepted == 1, "{:?}", miner.rejected);
        Ok(())
    })
    .await
}
