//! Where a node keeps its backups by default.

use std::fs;

use anyhow::{Result, ensure};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::processes::{Pool, PoolOptions};

use crate::fixtures::disaster::complete_backups;

const NEWEST: &str = "raftpool_backup_newest_timestamp_seconds";

#[tokio::test(flavor = "multi_thread")]
async fn file_without_a_backup_section_has_backups_that_outlive_the_ledger() -> Result<()> {
    let pool = Pool::start(PoolOptions::default()).await?;
    let (node, at) = (&pool.node, |name: &str| pool.directory().join(name));
    node.run_cli(&["backup", "create"], &[])?;
    node.kill().await;
    fs::remove_dir_all(at("data"))?;
    ensure_contains(&node.start_expecting_failure().await?, "data-backups has backups of one")?;
    node.run_cli(&["backup", "restore"], &[])?;

    // As at a mount point, the backups are inside the data directory.
    fs::remove_dir_all(at("data"))?;
    fs::create_dir_all(at("data/lost+found"))?;
    fs::rename(at("data-backups"), at("data/backups"))?;
    ensure_contains(&node.start_expecting_failure().await?, "data/backups has backups of one")?;
    let before = complete_backups(node)?.len();
    node.run_cli(&["backup", "restore"], &[])?;
    node.start(&[]).await?;
    node.wait_for_metric(NEWEST, |it| it > 0.0).await?;
    ensure!(complete_backups(node)?.len() == before + 1 && !at("data-backups").exists());
    Ok(())
}
