//! Payouts that never execute, execute late, or lose their nonce to another transaction.

use anyhow::{Context, Result, ensure};
use raftpool_payout::AlarmKind;
use raftpool_tests::command::ensure_contains;
use raftpool_tests::processes::{DEADLINE, MINERS};
use raftpool_tests::scenario::{PoolView, atomic, find_block, hashing_options, mine_until};
use raftpool_tests::wait;
use serde_json::{Value, json};

use crate::fixtures::paid_twice::PaidTwice;
use crate::fixtures::runbooks::{
    alarm, check_paid_exactly, follow_runbook, hold_next_payout, start,
};

const ABANDON: &str = "Rejected or expired payout";

#[tokio::test(flavor = "multi_thread")]
async fn a_payout_abandoned_while_pending_is_charged_when_it_executes() -> Result<()> {
    let pool = start(hashing_options()).await?;
    find_block(&pool).await?;
    hold_next_payout((&pool).into()).await?;
    follow_runbook(&pool, "PayoutStuck", ABANDON, &[]).await?;
    alarm(&pool, AlarmKind::NonceContested).await?;
    pool.control("stall_execution", json!({"on": false})).await?;
    ensure!(check_paid_exactly(&pool).await? == 1);
    ensure!(pool.api("/api/v1/payouts/1").await?["status"] == json!("confirmed"));
    find_block(&pool).await?;
    ensure!(check_paid_exactly(&pool).await? == 2);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_recorded_ledger_in_which_0_2_0_paid_twice_is_repaired() -> Result<()> {
    PaidTwice::recorded().await?.repair().await
}

impl PaidTwice {
    /// Starts the current version on the data directory, and resumes the paused payouts.
    pub(crate) async fn repair(&self) -> Result<()> {
        let (network, new, directory) = (&self.network, &self.node()?, &self.directory);
        new.start(&[]).await?;
        let pool = PoolView { network, node: new };
        new.wait_for_stratum().await?;
        new.end_pauses(&[])?;
        let miner = format!("/api/v1/miners/{}", MINERS[0]);
        let has_debt = |miner: &Value| atomic(&miner["debt_atomic"]).filter(|debt| *debt > 0);
        mine_until(pool, "the overpayment is a debt", &miner, has_debt).await?;
        ensure_contains(&new.run_cli(&["miner", "show"], &[MINERS[0]])?, "debt  ")?;
        let export = directory.path().join("export").display().to_string();
        new.run_cli(&["ledger", "export"], &["--output", &export])?;
        raftpool_tests::command::run_cli(&["ledger", "replay", &export])?;
        find_block(pool).await?;
        find_block(pool).await?;
        check_paid_exactly(pool).await.map(drop)
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn unsignable_or_always_rejected_payout_is_replanned() -> Result<()> {
    let pool = start(hashing_options()).await?;
    for (endpoint, method, kind, case) in [
        ("wallet", "build_transaction", AlarmKind::BuildFailing, "Unsigned payout"),
        ("daemon", "submit_transaction", AlarmKind::VariantsExhausted, ABANDON),
    ] {
        let fault = json!({"endpoint": endpoint, "method": method, "kind": "refuse",
            "error_kind": "INVALID_FORMAT", "error_message": "no", "count": 1_000_000});
        pool.control("fault", fault).await?;
        find_block(&pool).await?;
        alarm(&pool, kind).await?;
        follow_runbook(&pool, "PayoutStuck", case, &[]).await?;
        pool.control("clear_faults", json!({})).await?;
        check_paid_exactly(&pool).await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn rising_base_fee_is_covered_by_margin_or_higher_fee_variant() -> Result<()> {
    let pool = start(hashing_options()).await?;
    let fill = async |blocks: u64, bytes: u64| {
        for _ in 0..blocks {
            pool.control("traffic", json!({"once_bytes": bytes})).await?;
            pool.network.produce_blocks(1).await?;
        }
        pool.control("stall_execution", json!({"on": false})).await?;
        let base_fee = pool.network_state().await?["base_fee_atomic"].as_u64();
        pool.network.produce_blocks(1).await?;
        let is_executed = pool.network_state().await?["mempool"] == json!([]);
        anyhow::Ok((base_fee.context("base fee")?, is_executed))
    };
    find_block(&pool).await?;
    hold_next_payout((&pool).into()).await?;
    ensure!(fill(1, 167_000).await? == (10_004, true));
    check_paid_exactly(&pool).await?;

    find_block(&pool).await?;
    hold_next_payout((&pool).into()).await?;
    let (base_fee, is_executed) = fill(5, 1_300_000).await?;
    ensure!(base_fee > 15_000 && !is_executed, "{base_fee}");
    pool.control("drop_mempool", json!({})).await?;
    wait::until_true("a variant with a higher fee is pending", || async {
        Ok(pool.network_state().await?["mempool"] != json!([]))
    })
    .await?;
    ensure!(fill(0, 0).await?.1, "the next block left the variant out");
    ensure!(check_paid_exactly(&pool).await? == 2);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_payout_that_its_daemon_does_not_announce_is_paid_after_a_restart() -> Result<()> {
    let pool = start(hashing_options()).await?;
    find_block(&pool).await?;
    hold_next_payout((&pool).into()).await?;
    // Only the pool's daemon executes the payout, on a branch that the network overtakes.
    for (action, body) in [
        ("stall_execution", json!({"on": false})),
        ("sync", json!({"on": false})),
        ("drop_mempool", json!({})),
        ("produce_blocks", json!({"daemon": 0})),
        ("produce_blocks", json!({"count": 20})),
        ("sync", json!({"on": true})),
    ] {
        pool.control(action, body).await?;
    }
    wait::until("the alarm advises a restart", 2 * DEADLINE, || async {
        pool.network.produce_blocks(1).await?;
        ensure_contains(&pool.node.payout_condition().await?, "restart the daemon").map(Some)
    })
    .await?;
    ensure!(pool.network_state().await?["executed"] == json!([]));
    for is_running in [false, true] {
        pool.control("daemon", json!({"on": is_running})).await?;
    }
    ensure!(check_paid_exactly(&pool).await? == 1);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn manual_spend_is_recorded_with_or_without_a_nonce_conflict() -> Result<()> {
    let pool = start(hashing_options()).await?;
    find_block(&pool).await?;
    check_paid_exactly(&pool).await?;
    let spend = json!({"amount_atomic": 1_000});
    for kind in [AlarmKind::UnexplainedNonce, AlarmKind::ForeignSpend] {
        if kind == AlarmKind::ForeignSpend {
            find_block(&pool).await?;
            hold_next_payout((&pool).into()).await?;
            pool.control("stall_execution", json!({"on": false})).await?;
        }
        pool.control("foreign_spend", spend.clone()).await?;
        if kind == AlarmKind::UnexplainedNonce {
            find_block(&pool).await?;
        }
        alarm(&pool, kind).await?;
        follow_runbook(&pool, "ForeignSpend", "Your own transaction", &[]).await?;
        check_paid_exactly(&pool).await?;
    }
    Ok(())
}
