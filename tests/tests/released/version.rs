//! The command version of a cluster that has never had a node of an earlier release.

use anyhow::{Result, ensure};
use raftpool_ledger::COMMAND_VERSION;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE};
use raftpool_tests::command::ensure_contains;
use serde_json::json;

#[tokio::test(flavor = "multi_thread")]
async fn new_cluster_starts_with_the_latest_command_version() -> Result<()> {
    let pool =
        ClusterPool::start(ClusterOptions { is_plain: true, ..ClusterOptions::default() }).await?;
    let status = pool.wait_healthy(HEALING_DEADLINE).await?.status;
    ensure!(status["finalized_version"] == json!(COMMAND_VERSION), "{status}");
    let output = pool.member(3)?.process.run_cli(&["cluster", "finalize"], &[])?;
    ensure_contains(&output, &format!("version {COMMAND_VERSION} is finalized"))
}
