//! A running node's state reaches its status, its metrics and its decisions.

use anyhow::{Result, ensure};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::processes::{Pool, PoolOptions};
use raftpool_tests::wait;
use serde_json::json;

use crate::fixtures::health::alert;
use crate::fixtures::join::cluster_status;

#[tokio::test(flavor = "multi_thread")]
async fn single_node_rejects_a_drain_and_reports_its_share_interval_and_dead_daemon() -> Result<()>
{
    let pool = Pool::start(PoolOptions::default()).await?;
    ensure_contains(&pool.node.cli_error(&["node", "drain"], &[])?, "this is the only node")?;
    wait::until_ok("the share interval is its target", || async {
        let status = cluster_status(&pool.node)?;
        ensure!(status["nodes"][0]["vitals"]["gauges"]["share_interval_ms"] == 5_000, "{status}");
        Ok(())
    })
    .await?;

    pool.control("daemon", json!({"daemon": 0, "on": false})).await?;
    alert(&pool.node, "DaemonUnhealthy").await.map(drop)
}
