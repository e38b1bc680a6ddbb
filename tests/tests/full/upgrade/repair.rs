//! Damage to the first node that is upgraded (P15).

use std::fs;

use anyhow::Result;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::upgrade::{Release, UpgradeBinaries};
use raftpool_tests::wait;

use super::restart_with;
use crate::fixtures::damage::{ledger_tables, mine_until_purged, mine_up_to};

#[tokio::test(flavor = "multi_thread")]
async fn damaged_node_asks_for_an_upgraded_peer_and_takes_its_state() -> Result<()> {
    let old = Release::Fifth.program()?;
    let files = UpgradeBinaries::launchers(&old)?;
    let pool = ClusterPool::start(ClusterOptions {
        program: Some(files.old.clone()),
        snapshot_entries: 20,
        log_entries_kept: 5,
        ..ClusterOptions::plain()
    })
    .await?;
    let (damaged, peer) = (pool.member(2)?, pool.member(3)?);
    restart_with(&pool, &damaged, &files.new).await?;
    let total = mine_until_purged(&damaged.process).await?;
    damaged.process.kill().await;
    for table in ledger_tables(&damaged.data_directory())? {
        fs::write(table, "damaged")?;
    }
    let repair = async {
        damaged.process.start(&[]).await?;
        Ok(fs::remove_dir_all(damaged.data_directory().join("damaged-1"))?)
    };
    tokio::try_join!(repair, async {
        wait::until_ok("it names what the repair needs", || async {
            ensure_contains(&damaged.process.log(), "it must be upgraded first")
        })
        .await?;
        restart_with(&pool, &peer, &files.new).await
    })?;
    mine_up_to(&damaged.process, total + 10).await?;
    pool.wait_for_same_ledger().await
}
