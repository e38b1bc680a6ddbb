//! Clock faults and the confirmation of a node's time. The simulation covers mining and payouts
//! under a wrong clock.

use anyhow::{Context, Result, ensure};
use raftpool_base::time::DAY_MS;
use raftpool_server::system::now_ms;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::processes::{Pool, PoolOptions};
use raftpool_tests::scenario::{audit_payouts, find_block, hashing_options, mine_until_paid};
use raftpool_tests::switches::{CLOCK_FILE_VARIABLE, write_clock_file};
use raftpool_tests::wait;
use serde_json::json;

use crate::fixtures::health::{alert, wait_until_alert_clears, wait_until_serving};
use crate::fixtures::runbooks::follow_runbook;

const YEAR_MS: i64 = 365 * 86_400_000;

async fn start() -> Result<Pool> {
    let mut pool =
        Pool::start(PoolOptions { payout_interval_ms: 1_000, ..hashing_options() }).await?;
    pool.network.produce_blocks(10).await?;
    restart(&mut pool).await?;
    Ok(pool)
}

/// Restarts the node with the network's clock plus a node-specific offset.
async fn restart(pool: &mut Pool) -> Result<()> {
    pool.stop_node().await;
    let (shared, own) = (pool.network.clock_file(), pool.directory().join("error"));
    let files = format!("{}:{}", shared.display(), own.display());
    pool.start_node(&[
        (CLOCK_FILE_VARIABLE, &files),
        ("RAFTPOOL__BACKUP__DIRECTORY", "backups"),
        ("RAFTPOOL__BACKUP__AFTER_PAYOUTS", "false"),
    ])
    .await?;
    wait_until_serving(&pool.node).await
}

fn skew(pool: &Pool, offset_ms: i64) -> Result<()> {
    write_clock_file(&pool.directory().join("error"), offset_ms)
}

/// Finds a block and waits for its payout. Returns the block's ledger time.
async fn earn(pool: &Pool) -> Result<u64> {
    find_block(pool).await?;
    mine_until_paid(pool).await?;
    let state = pool.api("/api/v1/pool").await?;
    state["last_block_found_at_ms"].as_u64().context("a block")
}

#[tokio::test(flavor = "multi_thread")]
async fn clock_jump_never_enters_the_ledger_even_after_a_restart() -> Result<()> {
    let mut pool = start().await?;
    skew(&pool, YEAR_MS)?;
    ensure!(earn(&pool).await? <= now_ms());
    ensure_contains(&alert(&pool.node, "ClockWrong").await?, "ahead; the node ignores it")?;
    let reason = ["--reason", "test"];
    let error = pool.node.cli_error(&["cluster", "set-time"], &reason)?;
    ensure_contains(&error, "confirm this host's clock")?;
    restart(&mut pool).await?;
    ensure!(earn(&pool).await? <= now_ms());
    skew(&pool, 0)?;
    wait_until_alert_clears(&pool.node, "ClockWrong").await?;
    ensure!(earn(&pool).await? <= now_ms());
    ensure!(audit_payouts(&pool).await? == 3);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn real_downtime_of_months_is_accepted() -> Result<()> {
    let mut pool = start().await?;
    earn(&pool).await?;
    pool.node.run_cli(&["backup", "create"], &[])?;
    pool.stop_node().await;
    let later_ms = now_ms() + 200 * DAY_MS;
    pool.network.advance_time(later_ms).await?;
    restart(&mut pool).await?;
    wait::until_true("the node accepts the time", || async {
        let time_ms = pool.api("/api/v1/pool").await?["node"]["now_ms"].as_u64();
        Ok(time_ms >= Some(later_ms))
    })
    .await?;
    // The command fails while the overdue backup is missing, unless it gets a status from before
    // the node accepted the time.
    let status = wait::until_ok("the node is healthy", || async {
        let status = pool.node.run_cli_json(&["cluster", "status"], &[])?;
        let backup_at_ms = status["nodes"][0]["vitals"]["gauges"]["backup_at_ms"].as_u64();
        ensure!(backup_at_ms > Some(later_ms - DAY_MS), "{status}");
        Ok(status)
    })
    .await?;
    let started_at_ms = status["nodes"][0]["started_at_ms"].as_u64();
    ensure!(started_at_ms > Some(later_ms - DAY_MS), "{status}");
    ensure!(earn(&pool).await? >= later_ms);
    ensure!(audit_payouts(&pool).await? == 2);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn runbook_repairs_a_ledger_that_is_a_year_ahead() -> Result<()> {
    let pool = start().await?;
    // Without a daemon, nothing contradicts the forced time.
    pool.control("daemon", json!({"on": false})).await?;
    skew(&pool, YEAR_MS)?;
    let node = &pool.node;
    node.run_cli(&["cluster", "set-time"], &["--reason", "mistake", "--force"])?;
    node.run_cli(&["payout", "pause"], &["--reason", "dated next year"])?;
    node.run_cli(&["payout", "resume"], &[])?;
    skew(&pool, 0)?;
    pool.control("daemon", json!({"on": true})).await?;
    wait::until_ok("the ledger is reported to be ahead", || async {
        ensure_contains(&alert(node, "ClockWrong").await?, "the ledger's time")
    })
    .await?;
    wait_until_serving(node).await?;
    ensure!(earn(&pool).await? > now_ms() + 300 * DAY_MS);

    let printed = follow_runbook(&pool, "ClockWrong", "Fix", &[]).await?;
    ensure_contains(&printed, "was set back")?;
    wait_until_alert_clears(node, "ClockWrong").await?;
    ensure!(earn(&pool).await? <= now_ms());
    ensure!(audit_payouts(&pool).await? == 2);
    ensure_contains(&node.run_cli(&["ledger", "verify"], &[])?, "every invariant")
}

#[tokio::test(flavor = "multi_thread")]
async fn member_that_restarts_a_year_ahead_serves_with_the_time_of_its_peers() -> Result<()> {
    let options = ClusterOptions { has_clock_file: true, ..ClusterOptions::plain() };
    let pool = ClusterPool::start(options).await?;
    let member = pool.member(pool.leader().await?)?;
    member.process.kill().await;
    member.skew_clock((365 * DAY_MS).cast_signed())?;
    member.process.start(&[]).await?;
    wait_until_serving(&member.process).await?;
    let node_ms = member.process.api("/api/v1/pool").await?["node"]["now_ms"].as_u64();
    let error_ms = node_ms.context("now_ms")?.abs_diff(raftpool_server::system::now_ms());
    ensure!(error_ms < DAY_MS, "the node's time is off by {error_ms} ms");
    Ok(())
}
