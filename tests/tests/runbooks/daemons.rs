//! Daemons that look synced to themselves, but are stuck or on a minority fork.

use anyhow::{Context, Result, ensure};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::command::{ensure_contains, run};
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{DEADLINE, MINERS, PoolOptions};
use raftpool_tests::scenario::{PoolView, wait_for_current_template};
use raftpool_tests::switches::{CLOCK_FILE_VARIABLE, write_clock_file};
use raftpool_tests::wait;
use serde_json::json;

use super::{follow_runbook, start};

const CASE: &str = "If the daemon is stuck";

/// Waits until `doctor` prints all of `expected`.
async fn doctor_reports(node: &NodeProcess, expected: &[&str]) -> Result<()> {
    let config = node.config_file().display().to_string();
    wait::until("doctor reports the daemon", DEADLINE, || async {
        let printed = String::from_utf8(run(&["doctor", &config])?.stdout)?;
        expected.iter().try_for_each(|text| ensure_contains(&printed, text)).map(Some)
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_whose_daemon_is_behind_the_other_nodes_uses_theirs() -> Result<()> {
    let options = PoolOptions { backends: 3, ..PoolOptions::default() };
    let options = ClusterOptions { pool: options, is_plain: true, ..ClusterOptions::default() };
    let pool = ClusterPool::start(options).await?;
    let third = pool.member(3)?;
    let view = PoolView { network: &pool.network, node: &third.process };
    // On a devnet, a daemon needs no peers, so only the other nodes show that it is behind.
    pool.network.control("peers", json!({"daemon": 2, "count": 0})).await?;
    pool.network.control("produce_blocks", json!({"count": 30})).await?;
    wait_for_current_template(view).await?;
    let expected = ["stuck or on a minority fork", "DaemonUnhealthy.md", "DaemonsApart.md"];
    doctor_reports(&pool.member(1)?.process, &expected).await?;

    pool.network.control("peers", json!({"daemon": 2, "count": 8})).await?;
    ensure_contains(&follow_runbook(view, "DaemonUnhealthy", CASE, &[]).await?, "is healthy")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lone_node_releases_its_miners_while_its_daemon_is_stuck() -> Result<()> {
    let mut pool = start(PoolOptions::default()).await?;
    pool.stop_node().await;
    let clock = pool.directory().join("node-clock");
    let clock_name = clock.display().to_string();
    write_clock_file(&clock, 240_000)?;
    let variables =
        [(CLOCK_FILE_VARIABLE, clock_name.as_str()), ("RAFTPOOL__DAEMON__PEERS_NEEDED", "true")];
    pool.start_node(&variables).await?;
    doctor_reports(&pool.node, &["it is stuck: its newest block", "DaemonUnhealthy.md"]).await?;
    ensure!(pool.node.probe("/readyz?for=stratum").await? == 503);
    let connect = || async {
        let stratum = pool.node.stratum().context("no mining listener")?;
        ScriptedMiner::connect(stratum, MINERS[0], "rig", "x").await
    };
    ensure!(connect().await.is_err(), "a miner got a job from the stuck daemon");

    // The node's clock is still ahead, which must not matter once blocks arrive.
    pool.control("produce_blocks", json!({"count": 1})).await?;
    follow_runbook(&pool, "DaemonUnhealthy", CASE, &[]).await?;
    connect().await.map(drop)
}
