//! Incorrect ledger entries and underfunded pool accounts.

use anyhow::{Context, Result, ensure};
use raftpool_payout::AlarmKind;
use raftpool_tests::command::ensure_contains;
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::processes::{MINERS, PoolOptions};
use raftpool_tests::scenario::{find_block, hashing_options};

use super::{alarm, check_paid_exactly, follow_runbook, mine_block, send_coins, start};

fn index_in(printed: &str) -> Result<&str> {
    printed.split_whitespace().last().context("a log index")
}

#[tokio::test(flavor = "multi_thread")]
async fn unfunded_deposit_is_rejected_and_a_forced_one_is_reversed() -> Result<()> {
    let pool = start(hashing_options()).await?;
    let node = &pool.node;
    find_block(&pool).await?;
    check_paid_exactly(&pool).await?;
    let typo = ["--from", "deposits", "--to", "bonus", "--amount", "5000XEL", "--reason", "pot"];
    let rejected = node.cli_error(&["pool", "move"], &typo)?;
    ensure_contains(&rejected, "the wallet holds only 0 XEL more")?;

    let credit = [MINERS[1], "--credit", "5000 XEL", "--account", "deposits", "--reason", "gift"];
    ensure_contains(&node.cli_error(&["miner", "adjust"], &credit)?, "--force")?;
    let forced = node.run_cli(&["miner", "adjust"], &[&credit[..], &["--force"]].concat())?;
    find_block(&pool).await?;
    alarm(&pool, AlarmKind::Insolvent).await?;
    let index = [("INDEX", index_in(&forced)?)];
    follow_runbook(&pool, "WalletBelowLiabilities", "If a deposit or an adjustment", &index)
        .await?;
    ensure!(check_paid_exactly(&pool).await? == 2);
    ensure_contains(&node.run_cli(&["pool", "history"], &[])?, "gift; reversed at log index")?;
    let again = node.cli_error(&["pool", "reverse"], &[index[0].1, "--reason", "again"])?;
    ensure_contains(&again, "already reversed")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_debit_above_the_balance_is_withheld_from_the_next_block() -> Result<()> {
    let pool = start(hashing_options()).await?;
    let node = &pool.node;
    find_block(&pool).await?;
    check_paid_exactly(&pool).await?;
    let debit = [MINERS[0], "--debit", "0.1 XEL", "--reason", "overpaid"];
    ensure_contains(&node.cli_error(&["miner", "adjust"], &debit)?, "mature holds")?;
    node.run_cli(&["miner", "adjust"], &[&debit[..], &["--force"]].concat())?;
    find_block(&pool).await?;
    ensure!(check_paid_exactly(&pool).await? == 2);
    let statement = pool.api(&format!("/api/v1/miners/{}/statement", MINERS[0])).await?;
    ensure_contains(&statement.to_string(), "debt_repaid")
}

#[tokio::test(flavor = "multi_thread")]
async fn payout_waits_for_pool_fees_approval_and_resume() -> Result<()> {
    let pool = start(PoolOptions { pplns_fee_bps: 0, ..hashing_options() }).await?;
    let node = &pool.node;
    node.apply_settings("network_fee_payer = \"pool\"\npayout_approval_above_atomic = 0")?;
    find_block(&pool).await?;
    alarm(&pool, AlarmKind::PoolFeesTooLow).await?;
    let amount = send_coins((&pool).into()).await?;
    follow_runbook(&pool, "PayoutAlarm", "`pool_fees_too_low`", &[("AMOUNT", &amount)]).await?;
    alarm(&pool, AlarmKind::ApprovalWanted).await?;
    node.run_cli(&["payout", "pause"], &[])?;
    follow_runbook(&pool, "ApprovalWanted", "In the panel, or", &[]).await?;
    follow_runbook(&pool, "PayoutsPaused", "After the cause is resolved", &[]).await?;
    ensure!(check_paid_exactly(&pool).await? == 1);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn pps_falls_back_to_pplns_until_the_reserve_is_funded() -> Result<()> {
    let pool = start(hashing_options()).await?;
    pool.node.apply_settings("schemes = [\"pplns\", \"pps\"]")?;
    let mut miner = ScriptedMiner::connect(pool.stratum(), MINERS[1], "rig", "scheme=pps").await?;
    mine_block(&pool, &mut miner).await?;
    ensure_contains(&alarm(&pool, AlarmKind::ReserveExhausted).await?, "PPLNS")?;
    // The reserve needs ten block rewards to leave this state.
    for _ in 0..11 {
        let amount = send_coins((&pool).into()).await?;
        follow_runbook(&pool, "ReserveLow", "or add money", &[("AMOUNT", &amount)]).await?;
    }
    mine_block(&pool, &mut miner).await?;
    ensure!(miner.accepted == 2, "{:?}", miner.rejected);
    check_paid_exactly(&pool).await?;
    let statement = format!("/api/v1/miners/{}/statement", MINERS[1]);
    ensure_contains(&pool.api(&statement).await?.to_string(), "block_settled")
}
