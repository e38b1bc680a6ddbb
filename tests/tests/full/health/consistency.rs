//! The status command, `doctor`, the panel, the public page and the metrics all report the same
//! health.

use anyhow::{Context, Result, ensure};
use raftpool_tests::account::{PASSWORD, TestBrowser};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::files::read;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{MINERS, Pool};
use raftpool_tests::scenario::{find_block, mine_until, mine_until_paid};
use raftpool_tests::wait;
use serde_json::{Value, json};

use crate::fixtures::accounts::{api, options, panel};
use crate::fixtures::health::{
    alert, run_command, status, wait_until_alert_clears, wait_until_serving,
};
use crate::fixtures::mail::MailServer;

/// Checks that the alert appears in the status, the metrics, `doctor` and the panel, and that the
/// panel has its runbook.
async fn assert_shown_everywhere(
    node: &NodeProcess,
    operator: &mut TestBrowser,
    name: &str,
) -> Result<()> {
    alert(node, name).await?;
    ensure_contains(&run_command(node, &["doctor"], &[])?.1, &format!("help {name}"))?;
    let shown = operator.request("GET", "/admin/v1/health", Value::Null).await?;
    ensure_contains(&shown.expect(200)?.to_string(), name)?;
    let runbook =
        operator.request("GET", &format!("/admin/v1/runbooks/{name}"), Value::Null).await?;
    ensure!(runbook.expect(200)?["markdown"] == read(&format!("ops/runbooks/{name}.md"))?);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn pending_approval_is_reported_consistently() -> Result<()> {
    let pool = Pool::start(options(String::new())).await?;
    let node = &pool.node;
    pool.control("auto_mine", json!({"every_ms": 1_000})).await?;
    TestBrowser::register(api(node)?, "boss").await?;
    node.run_cli(&["account", "role"], &["boss", "owner"])?;
    let mut operator = TestBrowser::new(panel(node)?);
    operator.log_in("boss", PASSWORD).await?.expect(201)?;

    node.apply_settings("payout_approval_above_atomic = 0")?;
    find_block(&pool).await?;
    mine_until(&pool, "a payout waits", "/api/v1/pool", |response| {
        (response["payouts"]["open"]["awaits_approval"] == true).then_some(())
    })
    .await?;
    assert_shown_everywhere(node, &mut operator, "ApprovalWanted").await?;
    ensure!(status(node)?["health"] == "degraded");
    ensure!(node.metric("raftpool_health_status").await? == 1.0);
    let public = node.api("/api/v1/nodes").await?;
    let is_expected = public["health"] == "healthy" && public["are_payouts_delayed"] == true;
    ensure!(is_expected, "no node is down, and payouts wait: {public}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_filling_disk_is_reported_and_its_node_drained_until_space_is_freed() -> Result<()> {
    let pool = ClusterPool::start(ClusterOptions {
        // Only the disk may affect readiness, so a busy machine must not cause an election.
        election_timeout_ms: 1_500,
        ..ClusterOptions::default()
    })
    .await?;
    let mining = json!({"every_ms": 1_000});
    pool.network.control("auto_mine", mining).await?;
    let member = pool.member(3)?;
    let (node, Some(disk)) = (&member.process, &member.disk) else {
        return raftpool_tests::environment::cannot_run("this user cannot mount a small disk");
    };
    disk.leave_free(100 << 20)?;
    ensure_contains(&alert(node, "DiskLow").await?, "MiB of disk space is free")?;
    ensure!(node.metric("raftpool_disk_free_bytes").await? < f64::from(128 << 20));
    ensure!(node.probe("/readyz?for=stratum").await? == 200);
    disk.leave_free(20 << 20)?;
    alert(node, "DiskFull").await?;
    wait::until_true("the node has drained itself", || async {
        Ok(node.probe("/readyz?for=stratum").await? != 200)
    })
    .await?;
    disk.free_space()?;
    wait_until_serving(node).await?;
    pool.wait_healthy(HEALING_DEADLINE).await?;

    node.kill().await;
    disk.fill()?;
    let advice = node.start_expecting_failure().await?;
    ensure!(!advice.contains("move it aside"), "{advice}");
    ensure_contains(&advice, "space")?;
    disk.free_space()?;
    node.start(&[]).await?;
    pool.wait_healthy(HEALING_DEADLINE).await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_relay_that_rejects_everything_is_reported_and_disables_no_contact() -> Result<()> {
    let mut relay = MailServer::start().await?;
    let pool = Pool::start(options(relay.sections())).await?;
    pool.network.produce_blocks(2).await?;
    find_block(&pool).await?;
    mine_until_paid(&pool).await?;
    let mut miners = Vec::new();
    for name in ["one", "two", "three"] {
        let mut miner = TestBrowser::register(api(&pool.node)?, name).await?;
        relay.confirm(&mut miner, &format!("{name}@mail.example")).await?;
        let address = format!("/addresses/{}", MINERS[0]);
        miner.send("PUT", &address, Value::Null).await?.expect(204)?;
        miners.push(miner);
    }
    relay.permit_relaying(false)?;
    find_block(&pool).await?;
    mine_until_paid(&pool).await?;
    let summary = alert(&pool.node, "NoticesStuck").await?;
    ensure_contains(&summary, "relay not permitted")?;
    for miner in &mut miners {
        let contacts = miner.get("/contacts").await?.expect(200)?;
        let state = contacts["items"][0]["state"].as_str().context("state")?;
        ensure!(state == "on", "{contacts}");
    }
    relay.permit_relaying(true)?;
    relay.mail("one@mail.example", "XEL").await?;
    wait_until_alert_clears(&pool.node, "NoticesStuck").await
}
