//! Damage to the first node that is upgraded (P15).

use std::fs;

use anyhow::Result;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::upgrade::{Release, UpgradeBinaries};

use super::restart_with;
use crate::fixtures::damage::{ledger_tables, mine_until_purged, mine_up_to};

#[tokio::test(flavor = "multi_thread")]
async fn damaged_node_takes_its_state_from_the_previous_release() -> Result<()> {
    let old = Release::Previous.program()?;
    let files = UpgradeBinaries::launchers(&old)?;
    let pool = ClusterPool::start(ClusterOptions {
        program: Some(files.old.clone()),
        snapshot_entries: 20,
        log_entries_kept: 5,
        ..ClusterOptions::plain()
    })
    .await?;
    let damaged = pool.member(2)?;
    restart_with(&pool, &damaged, &files.new).await?;
    let total = mine_until_purged(&damaged.process).await?;
    damaged.process.kill().await;
    for table in ledger_tables(&damaged.data_directory())? {
        fs::write(table, "damaged")?;
    }
    damaged.process.start(&[]).await?;
    fs::remove_dir_all(damaged.data_directory().join("damaged-1"))?;
    mine_up_to(&damaged.process, total + 10).await?;
    pool.wait_for_same_ledger().await
}
