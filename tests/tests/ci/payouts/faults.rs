//! A payout is executed exactly once despite crashes and faulty responses (guarantee P3).
//!
//! One pool runs through many rounds. In each, a block is found, and either the node crashes at a
//! named step of settling or paying it, or one wallet or daemon call fails. The node is restarted
//! if necessary and the payout is driven to completion. After each round, the ledger is compared
//! with the simulated chain, which executes transactions by its own rules.

use anyhow::{Context, Result, ensure};
use raftpool_payout::CrashPoint;
use raftpool_tests::processes::Pool;
use raftpool_tests::scenario::{audit_payouts, find_block, hashing_options, mine_until_paid};
use raftpool_tests::wait;
use serde_json::json;

/// Returns the crash points that a block and its payout pass when nothing fails.
fn happy_path_points() -> impl Iterator<Item = CrashPoint> {
    CrashPoint::ALL.iter().copied().filter(|point| {
        let others =
            ["release", "pause", "orphan", "reopen", "report", "sample", "distribute", "credit"];
        !others.iter().any(|step| point.as_str().ends_with(step))
    })
}

#[tokio::test(flavor = "multi_thread")]
async fn payout_executes_once_despite_a_crash_around_each_step() -> Result<()> {
    let mut pool = Pool::start(hashing_options()).await?;
    pool.network.produce_blocks(2).await?;
    for (round, point) in happy_path_points().enumerate() {
        pool.stop_node().await;
        pool.start_node(&[("RAFTPOOL_TEST_CRASH_AT", point.as_str())]).await?;
        find_block(&pool).await.with_context(|| format!("{point}: find a block"))?;
        // The chain grows only from here on, so it cannot orphan the block or trigger the crash too
        // early.
        let exited = wait::until_true("the node ends", || async {
            pool.network.produce_blocks(1).await?;
            Ok(!pool.node.is_running().await)
        });
        exited.await.with_context(|| format!("the node passed no {point}"))?;
        pool.start_node(&[]).await?;
        mine_until_paid(&pool).await.with_context(|| format!("after a crash at {point}"))?;
        let paid = audit_payouts(&pool).await.with_context(|| format!("crash at {point}"))?;
        ensure!(paid == round as u64 + 1, "{point}: {paid} payouts after {} rounds", round + 1);
    }
    ensure!(pool.stop_node().await, "the node did not stop cleanly");
    pool.verify_ledger()
}

#[tokio::test(flavor = "multi_thread")]
async fn payout_executes_once_despite_wallet_and_daemon_faults() -> Result<()> {
    let faults = [
        ("wallet", "build_transaction", "time_out_after_doing"),
        ("wallet", "build_transaction", "answer_lost_after_doing"),
        ("wallet", "build_transaction", "refuse"),
        ("wallet", "clear_tx_cache", "http_500"),
        ("wallet", "estimate_fees", "answer_lost_before_doing"),
        ("daemon", "submit_transaction", "time_out_after_doing"),
        ("daemon", "submit_transaction", "answer_lost_after_doing"),
        ("daemon", "submit_transaction", "answer_lost_before_doing"),
        ("daemon", "submit_transaction", "refuse"),
        ("daemon", "get_transaction_executor", "http_500"),
        ("daemon", "get_nonce", "answer_lost_after_doing"),
        ("daemon", "get_block_by_hash", "time_out_before_doing"),
    ];
    let pool = Pool::start(hashing_options()).await?;
    pool.network.produce_blocks(2).await?;
    for (round, (endpoint, method, kind)) in faults.into_iter().enumerate() {
        let fault = json!({"endpoint": endpoint, "method": method, "kind": kind, "count": 1});
        find_block(&pool).await?;
        // If injected earlier, the fault could hit the test's own request for the block.
        pool.control("fault", fault.clone()).await?;
        mine_until_paid(&pool).await.with_context(|| format!("with {fault}"))?;
        let paid = audit_payouts(&pool).await.with_context(|| format!("with {fault}"))?;
        ensure!(paid == round as u64 + 1, "{fault}: {paid} payouts after {} rounds", round + 1);
        let remaining = pool.network_state().await?["faults"].clone();
        ensure!(remaining == json!([]), "the fault never struck: {remaining}");
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn payout_executes_once_despite_mempool_loss_and_rewind() -> Result<()> {
    let pool = Pool::start(hashing_options()).await?;
    pool.network.produce_blocks(2).await?;

    // The daemon drops the transaction after it was sent, so the stored bytes are resent.
    pool.control("stall_execution", json!({"on": true})).await?;
    find_block(&pool).await?;
    raftpool_tests::scenario::mine_until(&pool, "a payout is sent", "/api/v1/pool", |response| {
        (response["payouts"]["open"]["status"] == json!("signed")).then_some(())
    })
    .await?;
    wait::until_true("it is in the mempool", || async {
        Ok(pool.network_state().await?["mempool"] != json!([]))
    })
    .await?;
    pool.control("drop_mempool", json!({})).await?;
    pool.control("stall_execution", json!({"on": false})).await?;
    mine_until_paid(&pool).await?;
    audit_payouts(&pool).await?;

    // The transaction is executed, then the chain is rewound below it.
    find_block(&pool).await?;
    let is_executed = |state: &serde_json::Value| {
        state["executed"].as_array().is_some_and(|executed| executed.len() == 2)
    };
    wait::until_true("an execution", || async {
        pool.network.produce_blocks(1).await?;
        Ok(is_executed(&pool.network_state().await?))
    })
    .await?;
    pool.control("rewind", json!({"count": 2})).await?;
    mine_until_paid(&pool).await?;
    ensure!(audit_payouts(&pool).await? == 2, "two payouts were due");
    Ok(())
}
