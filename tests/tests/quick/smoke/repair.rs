//! A node that loses its log repairs itself (P1, P15).

use std::fs;

use anyhow::{Result, ensure};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE};
use raftpool_tests::command::ensure_contains;

use crate::fixtures::damage::{delete_write_ahead_files, mine_up_to};
use crate::fixtures::health::run_command;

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
