//! The command version of a cluster that has never had a node of an earlier release.

use anyhow::{Result, ensure};
use raftpool_ledger::COMMAND_VERSION;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE};
use raftpool_tests::command::holds;
use serde_json::json;

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_that_is_founded_uses_the_newest_version_at_once() -> Result<()> {
    let pool =
        ClusterPool::start(ClusterOptions { is_plain: true, ..ClusterOptions::default() }).await?;
    let status = pool.wait_healthy(HEALING_DEADLINE).await?.status;
    ensure!(status["finalized_version"] == json!(COMMAND_VERSION), "{status}");
    let told = pool.member(3)?.process.tell(&["cluster", "finalize"], &[])?;
    holds(&told, &format!("version {COMMAND_VERSION} is finalized"))
}
