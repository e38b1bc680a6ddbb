//! Operator control of a running pool's payouts through the CLI.

use anyhow::{Result, ensure};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::processes::{MINERS, Pool};
use raftpool_tests::scenario::{
    atomic, audit_payouts, find_block, hashing_options, mine_until, mine_until_paid,
};
use raftpool_tests::wait;
use serde_json::json;

/// Advances the chain until no payout is open and the payout step contains `reason`. Returns the step.
async fn mine_until_idle(pool: &Pool, reason: &str) -> Result<String> {
    wait::until_ok(reason, || async {
        pool.network.produce_blocks(1).await?;
        ensure!(pool.api("/api/v1/pool").await?["payouts"]["open"].is_null(), "a payout is open");
        let status = pool.node.run_cli_json(&["payout", "status"], &[])?;
        let step = status["payout_step"].as_str().unwrap_or_default();
        ensure_contains(step, reason)?;
        Ok(step.to_owned())
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn payout_waits_for_approval_and_appears_in_history() -> Result<()> {
    let pool = Pool::start(hashing_options()).await?;
    let node = &pool.node;
    pool.network.produce_blocks(2).await?;
    let difference = node.apply_settings("payout_approval_above_atomic = 0")?;
    ensure_contains(&difference, "- settings.payout_approval_above_atomic = never\n")?;
    ensure_contains(&difference, "+ settings.payout_approval_above_atomic = 0  # every payout")?;

    find_block(&pool).await?;
    let awaits_approval = |response: &serde_json::Value| {
        let open = &response["payouts"]["open"];
        (open["awaits_approval"] == json!(true)).then_some(())
    };
    mine_until(&pool, "a payout waits", "/api/v1/pool", awaits_approval).await?;
    let status = node.run_cli(&["payout", "status"], &[])?;
    ensure_contains(&status, "needs   an operator's approval")?;

    // A rejected payout is not planned again until payouts are resumed.
    node.run_cli_twice(&["payout", "reject"], &["--reason", "a rehearsal"])?;
    ensure_contains(&node.run_cli(&["payout", "cancel"], &["1"])?, "is already cancelled")?;
    ensure_contains(&node.cli_error(&["payout", "cancel"], &["9"])?, "does not exist")?;
    let simulated = node.run_cli(&["payout", "simulate"], &[])?;
    ensure_contains(&simulated, "payout 1 was rejected: a rehearsal")?;
    ensure_contains(&simulated, "the payout would wait for an operator's approval")?;
    ensure_contains(&simulated, &format!("pay {}", MINERS[0]))?;
    node.run_cli(&["payout", "resume"], &[])?;
    mine_until(&pool, "it waits again", "/api/v1/pool", awaits_approval).await?;
    node.run_cli_twice(&["payout", "approve"], &["--reason", "looked at"])?;
    let status = node.run_cli(&["payout", "status"], &[])?;
    ensure_contains(&status, "approved by otto")?;
    mine_until_paid(&pool).await?;
    ensure!(audit_payouts(&pool).await? == 1, "one payout was approved");

    let history = node.run_cli(&["payout", "history"], &["--payees"])?;
    ensure_contains(&history, "payout 2, confirmed")?;
    ensure_contains(&history, "stable confirmation")?;
    ensure_contains(&history, &format!("to {}", MINERS[0]))?;
    ensure_contains(&history, "payout 1, cancelled")?;
    ensure_contains(&history, " UTC\n")?;
    let listed = |options: &[&str]| node.run_cli_json(&["payout", "history"], options);
    let (all, early) = (listed(&["--since=2020-01"])?, listed(&["--until=2020-01"])?);
    ensure!(all["items"][1]["id"] == 1 && all["index"].is_u64(), "{all}");
    ensure!(early["items"] == json!([]) && listed(&["--limit=1"])?["next_before"] == 2, "{early}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn held_address_is_not_paid_and_custom_threshold_is_shown() -> Result<()> {
    let pool = Pool::start(hashing_options()).await?;
    let node = &pool.node;
    pool.network.produce_blocks(2).await?;
    let unknown = node.cli_error(&["payout", "hold"], &[MINERS[0]])?;
    ensure_contains(&unknown, "has no accepted shares on this pool")?;
    let hash = find_block(&pool).await?;
    node.run_cli_twice(&["payout", "hold"], &[MINERS[0], "--reason", "a key was lost"])?;
    node.run_cli(&["payout", "hold"], &[MINERS[0], "--reason", "paperwork"])?;
    ensure_contains(&node.cli_error(&["payout", "unhold"], &[MINERS[0]])?, "placed several")?;
    let holds = node.run_cli_json(&["payout", "holds"], &[])?;
    let second = format!("--hold={}", holds["items"][0]["queued"][0]["id"]);
    for expected in ["which is still on hold", "nothing to change"] {
        ensure_contains(&node.run_cli(&["payout", "unhold"], &[MINERS[0], &second])?, expected)?;
    }
    let block = format!("/api/v1/blocks/{hash}");
    mine_until(&pool, "the block settles", &block, |block| {
        (block["status"] == json!("settled")).then_some(())
    })
    .await?;
    mine_until_idle(&pool, "no balance has reached").await?;
    let miner = format!("/api/v1/miners/{}", MINERS[0]);
    let public = pool.api(&miner).await?;
    ensure!(public["on_hold"] == json!(true), "{public}");
    let simulated = node.run_cli(&["payout", "simulate"], &[])?;
    ensure_contains(&simulated, "held: a key was lost")?;
    ensure_contains(&node.run_cli(&["payout", "holds"], &[])?, "a key was lost")?;

    let options = [MINERS[0], "--threshold-atomic", "20000000", "--scheme", "solo"];
    let shown = node.run_cli(&["miner", "set"], &options)?;
    ensure_contains(&shown, "min. payout 0.20000000 XEL (set for this miner)")?;
    ensure_contains(&shown, "scheme      solo (set for this miner)")?;
    let options = [MINERS[0], "--scheme", "default"];
    let shown = node.run_cli(&["miner", "set"], &options)?;
    ensure_contains(&shown, "min. payout 0.20000000 XEL (set for this miner)")?;
    let shown = node.run_cli(&["miner", "show"], &[MINERS[0]])?;
    ensure_contains(&shown, "scheme      pplns (pool default)")?;
    ensure_contains(&shown, "held        by otto")?;
    ensure_contains(&shown, "next payout Payouts to this address are on hold: a key was lost.")?;
    let login = format!("{}.rig1", MINERS[0]);
    ensure_contains(&node.cli_error(&["miner", "show"], &[&login])?, "enter the address alone")?;
    node.run_cli_twice(&["payout", "unhold"], &[MINERS[0]])?;
    mine_until_paid(&pool).await?;
    let paid = pool.api(&miner).await?;
    ensure!(atomic(&paid["paid_atomic"]) > Some(0), "{paid}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn second_run_changes_neither_a_closure_nor_a_gateway() -> Result<()> {
    let pool = Pool::start(hashing_options()).await?;
    let node = &pool.node;
    node.run_cli_twice(&["coin", "close"], &["--yes", "--reason=the end"])?;
    let reworded = node.run_cli_json(&["coin", "close"], &["--yes", "--reason=a fork"])?;
    ensure!(reworded["changed"] == true, "{reworded}");
    node.run_cli_twice(&["coin", "close"], &["--undo", "--reason=test"])?;
    node.run_cli_twice(&["gateway", "pause"], &["paypal"])?;
    node.run_cli_twice(&["gateway", "resume"], &["paypal"])?;
    node.run_cli_twice(&["gateway", "pause"], &["paypal", "--until-reconciled"])?;
    node.run_cli_twice(&["gateway", "reconcile"], &["paypal", "--waive", "--reason=test"])?;
    ensure_contains(&node.cli_error(&["gateway", "approve"], &["1"])?, "does not exist")
}

#[tokio::test(flavor = "multi_thread")]
async fn status_says_that_due_balances_wait_for_the_daily_limit() -> Result<()> {
    let pool = Pool::start(hashing_options()).await?;
    pool.network.produce_blocks(2).await?;
    pool.node.apply_settings("payout_daily_limit_atomic = 25000000")?;
    find_block(&pool).await?;
    let reason = mine_until_idle(&pool, "of the daily payout limit").await?;
    wait::until_ok("both commands give the reason", || async {
        ensure_contains(&pool.node.run_cli(&["payout", "status"], &[])?, &reason)?;
        let wrapped = pool.node.run_cli(&["status"], &[])?;
        let status = Vec::from_iter(wrapped.split_whitespace()).join(" ");
        ensure!(status.contains(&reason) && !status.contains("due now"), "{status}");
        Ok(())
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn payout_that_may_still_execute_cannot_be_abandoned() -> Result<()> {
    let pool = Pool::start(hashing_options()).await?;
    let node = &pool.node;
    pool.network.produce_blocks(2).await?;
    pool.control("stall_execution", json!({"on": true})).await?;
    find_block(&pool).await?;
    mine_until(&pool, "a payout is signed", "/api/v1/pool", |response| {
        (response["payouts"]["open"]["status"] == json!("signed")).then_some(())
    })
    .await?;
    node.run_cli(&["payout", "pause"], &[])?;
    let error = node.cli_error(&["payout", "abandon"], &[])?;
    ensure_contains(&error, "The payout may still execute")?;
    node.run_cli(&["payout", "resume"], &[])?;
    pool.control("stall_execution", json!({"on": false})).await?;
    mine_until_paid(&pool).await?;
    ensure!(audit_payouts(&pool).await? == 1, "paid once");
    Ok(())
}
