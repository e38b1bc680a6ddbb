//! A running node's state reaches its status, its metrics and its decisions.

use anyhow::{Result, ensure};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::processes::{MINERS, Pool, PoolOptions};
use raftpool_tests::wait;
use serde_json::json;

use crate::fixtures::health::{alert, run_command};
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

#[tokio::test(flavor = "multi_thread")]
async fn drain_outlasts_a_restart_until_the_node_is_undrained() -> Result<()> {
    let pool = Pool::start(PoolOptions::default()).await?;
    let node = &pool.node;
    let drain = || node.run_cli_json(&["node", "drain"], &["--force", "--over=0s"]);
    ensure!(drain()?["changed"] == true);
    node.kill().await;
    node.start(&[]).await?;
    ensure!(drain()?["changed"] == false);
    wait::until_ok("the status names the cause, and the upgrade script would go on", || async {
        let (code, printed) = run_command(node, &["status"], &[])?;
        ensure!(code == 2 && printed.contains("raftpool node undrain"), "{code}: {printed}");
        ensure!(cluster_status(node)?["nodes"][0]["serving"] == true);
        Ok(())
    })
    .await?;
    ensure!(node.is_closed_to(MINERS[0]).await);

    for is_changed in [true, false] {
        ensure!(node.run_cli_json(&["node", "undrain"], &[])?["changed"] == is_changed);
    }
    ensure!(node.stop().await);
    node.start(&[]).await?;
    wait::until_true("it serves", || async { Ok(!node.is_closed_to(MINERS[0]).await) }).await
}
