//! Hosts with correct clocks return after more than an hour, and daemons have not caught up
//! (guarantees P6 and P17).

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use raftpool_base::time::MINUTE_MS;
use raftpool_raft::Timing;
use raftpool_server::system::now_ms;
use raftpool_tests::account::TestBrowser;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{MINERS, PoolOptions};
use raftpool_tests::wait;
use serde_json::json;

use crate::fixtures::accounts::api;
use crate::fixtures::health::{alert, status};
use crate::fixtures::mail::MailServer;

const OPERATOR: &str = "boss@example.org";
/// Longer than a node waits before it reports its clock.
const SYNC_TIME: Duration = Duration::from_secs(12);

#[tokio::test(flavor = "multi_thread")]
async fn daemon_that_is_behind_costs_no_share_and_is_reported_instead_of_a_clock() -> Result<()> {
    let mut mail = MailServer::start().await?;
    let Timing { heartbeat_ms, election_timeout_ms } = Timing::default();
    let pool = start(ClusterOptions {
        pool: PoolOptions { has_accounts: true, sections: mail.sections(), ..own_daemons() },
        uses_defaults: true,
        heartbeat_ms,
        election_timeout_ms,
        ..ClusterOptions::plain()
    })
    .await?;
    let first = pool.member(1)?;
    let mut operator = TestBrowser::register(api(&first.process)?, "boss").await?;
    first.process.retry_cli(&["account", "role"], &["boss", "viewer"]).await?;
    mail.confirm(&mut operator, OPERATOR).await?;

    let later_ms = return_later(&pool, &[("sync", json!({"daemon": 0, "on": false}))]).await?;
    pool.network.control("auto_mine", json!({"every_ms": 5_000})).await?;
    for member in pool.members() {
        wait_for_time(&member.process, later_ms).await?;
    }
    for leader in [2, 3, 1] {
        for member in pool.members() {
            mine_under(&pool, leader, &member.process).await?;
        }
    }

    // An alarm about a clock has the shorter delay, and would come first.
    loop {
        let alarm = mail.mail(OPERATOR, "/account/notifications").await?.to_string();
        println!("{alarm}");
        ensure!(!alarm.contains("ClockWrong") && !alarm.contains("Payouts have stopped"));
        if alarm.contains("DaemonUnhealthy") {
            return ensure_no_clock_finding(&first.process);
        }
    }
}

/// Two daemons without peers confirm each other, and remain in use.
#[tokio::test(flavor = "multi_thread")]
async fn node_that_is_behind_costs_no_share_as_leader_and_no_payout_as_follower() -> Result<()> {
    let pool = start(ClusterOptions { pool: own_daemons(), ..ClusterOptions::plain() }).await?;
    let isolate = |daemon: u8| ("peers", json!({"daemon": daemon, "count": 0}));
    let later_ms = return_later(&pool, &[isolate(0), isolate(1)]).await?;
    let (behind, healthy) = (pool.member(1)?, pool.member(3)?);
    wait_for_time(&healthy.process, later_ms).await?;

    mine_under(&pool, 1, &healthy.process).await?;
    mine_under(&pool, 3, &healthy.process).await?;
    pool.wait_for_same_ledger().await?;
    ensure!(time_of(&behind.process).await? < later_ms, "node 1 has found the time");
    wait::until_ok("the leader's time is not reported", || async {
        let status = status(&behind.process)?;
        ensure!(status["leader_id"] == 3 && !status.to_string().contains("set-time"), "{status}");
        Ok(())
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn single_node_blames_its_clock_only_once_its_daemon_contradicts_it() -> Result<()> {
    let pool = start(ClusterOptions { nodes: 1, ..ClusterOptions::plain() }).await?;
    let member = pool.member(1)?;
    member.skew_clock((480 * MINUTE_MS).cast_signed())?;
    return_later(&pool, &[("sync", json!({"on": false}))]).await?;
    alert(&member.process, "DaemonUnhealthy").await?;
    tokio::time::sleep(SYNC_TIME).await;
    ensure_no_clock_finding(&member.process)?;

    pool.network.control("sync", json!({"on": true})).await?;
    alert(&member.process, "ClockWrong").await.map(drop)
}

fn own_daemons() -> PoolOptions {
    PoolOptions { backends: 3, ..PoolOptions::default() }
}

/// Starts a pool whose chain has a stable block.
async fn start(options: ClusterOptions) -> Result<Arc<ClusterPool>> {
    let pool = ClusterPool::start(ClusterOptions { has_clock_file: true, ..options }).await?;
    pool.network.produce_blocks(30).await?;
    Ok(pool)
}

/// Stops every node, applies the network's `faults`, and starts the nodes 70 minutes later. Returns
/// that time.
async fn return_later(pool: &ClusterPool, faults: &[(&str, serde_json::Value)]) -> Result<u64> {
    let members = pool.members();
    for member in &members {
        member.process.kill().await;
    }
    for (action, body) in faults {
        pool.network.control(action, body.clone()).await?;
    }
    let later_ms = now_ms() + 70 * MINUTE_MS;
    pool.network.advance_time(later_ms).await?;
    try_join_all(members.iter().map(|member| member.process.start(&[]))).await?;
    Ok(later_ms)
}

async fn time_of(node: &NodeProcess) -> Result<u64> {
    node.api("/api/v1/pool").await?["node"]["now_ms"].as_u64().context("now_ms")
}

async fn wait_for_time(node: &NodeProcess, time_ms: u64) -> Result<()> {
    wait::until_true("the node trusts its clock", || async { Ok(time_of(node).await? >= time_ms) })
        .await
}

/// Has `node` accept a share while `leader` leads. An election or a new block may need a retry.
async fn mine_under(pool: &ClusterPool, leader: u64, node: &NodeProcess) -> Result<()> {
    wait::until_ok(&format!("{} accepts a share under node {leader}", node.name()), || async {
        pool.retry_command(&["transfer"], &[&leader.to_string()]).await?;
        let mut miner = node.connect_miner(MINERS[0], "rig", "x").await?;
        miner.submit_and_wait(1).await?;
        ensure!(miner.accepted == 1, "{:?}", miner.rejected);
        ensure!(pool.leader().await? == leader, "another node leads");
        Ok(())
    })
    .await
}

fn ensure_no_clock_finding(node: &NodeProcess) -> Result<()> {
    let findings = status(node)?["findings"].to_string();
    ensure!(findings.contains("DaemonUnhealthy") && !findings.contains("ClockWrong"), "{findings}");
    Ok(())
}
