//! Incorrect ledger entries and underfunded pool accounts.

use anyhow::{Context, Result, ensure};
use raftpool_payout::AlarmKind;
use raftpool_tests::command::holds;
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::processes::{MINERS, PoolOptions};
use raftpool_tests::story::{find_block, hashing_options};

use super::{alarm, check_paid_exactly, follow, mine_block, send_coins, start};

fn index_in(printed: &str) -> Result<&str> {
    printed.split_whitespace().last().context("a log index")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_deposit_that_the_wallet_lacks_is_rejected_and_a_forced_one_is_reversed() -> Result<()> {
    let pool = start(hashing_options()).await?;
    let node = &pool.node;
    find_block(&pool).await?;
    check_paid_exactly(&pool).await?;
    let typo = ["--from", "deposits", "--to", "bonus", "--amount", "5000XEL", "--reason", "pot"];
    let rejected = node.refusal(&["pool", "move"], &typo)?;
    holds(&rejected, "the wallet holds only 0 XEL more")?;

    let credit = [MINERS[1], "--credit", "5000 XEL", "--account", "deposits", "--reason", "gift"];
    holds(&node.refusal(&["miner", "adjust"], &credit)?, "--force")?;
    let forced = node.tell(&["miner", "adjust"], &[&credit[..], &["--force"]].concat())?;
    find_block(&pool).await?;
    alarm(&pool, AlarmKind::Insolvent).await?;
    let index = [("INDEX", index_in(&forced)?)];
    follow(&pool, "WalletBelowLiabilities", "If a deposit or an adjustment", &index).await?;
    ensure!(check_paid_exactly(&pool).await? == 2);
    holds(&node.tell(&["pool", "history"], &[])?, "gift; reversed at log index")?;
    let again = node.refusal(&["pool", "reverse"], &[index[0].1, "--reason", "again"])?;
    holds(&again, "already reversed")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_debit_above_the_balance_is_withheld_from_the_next_block() -> Result<()> {
    let pool = start(hashing_options()).await?;
    let node = &pool.node;
    find_block(&pool).await?;
    check_paid_exactly(&pool).await?;
    let debit = [MINERS[0], "--debit", "0.1 XEL", "--reason", "overpaid"];
    holds(&node.refusal(&["miner", "adjust"], &debit)?, "mature holds")?;
    node.tell(&["miner", "adjust"], &[&debit[..], &["--force"]].concat())?;
    find_block(&pool).await?;
    ensure!(check_paid_exactly(&pool).await? == 2);
    let statement = pool.api(&format!("/api/v1/miners/{}/statement", MINERS[0])).await?;
    holds(&statement.to_string(), "debt_repaid")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_payout_waits_for_the_pools_fees_an_approval_and_the_end_of_a_pause() -> Result<()> {
    let pool = start(PoolOptions { pplns_fee_bps: 0, ..hashing_options() }).await?;
    let node = &pool.node;
    node.apply("network_fee_payer = \"pool\"\npayout_approval_above_atomic = 0")?;
    find_block(&pool).await?;
    alarm(&pool, AlarmKind::PoolFeesTooLow).await?;
    let amount = send_coins((&pool).into()).await?;
    follow(&pool, "PayoutAlarm", "`pool_fees_too_low`", &[("AMOUNT", &amount)]).await?;
    alarm(&pool, AlarmKind::ApprovalWanted).await?;
    node.tell(&["payout", "pause"], &[])?;
    follow(&pool, "ApprovalWanted", "In the panel, or", &[]).await?;
    follow(&pool, "PayoutsPaused", "After the cause is resolved", &[]).await?;
    ensure!(check_paid_exactly(&pool).await? == 1);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn an_empty_reserve_books_work_under_pplns_until_it_is_filled() -> Result<()> {
    let pool = start(hashing_options()).await?;
    pool.node.apply("schemes = [\"pplns\", \"pps\"]")?;
    let mut miner = ScriptedMiner::connect(pool.stratum(), MINERS[1], "rig", "scheme=pps").await?;
    mine_block(&pool, &mut miner).await?;
    holds(&alarm(&pool, AlarmKind::ReserveExhausted).await?, "PPLNS")?;
    // The reserve needs ten block rewards to leave this state.
    for _ in 0..11 {
        let amount = send_coins((&pool).into()).await?;
        follow(&pool, "ReserveLow", "or add money", &[("AMOUNT", &amount)]).await?;
    }
    mine_block(&pool, &mut miner).await?;
    ensure!(miner.accepted == 2, "{:?}", miner.refused);
    check_paid_exactly(&pool).await?;
    let statement = format!("/api/v1/miners/{}/statement", MINERS[1]);
    holds(&pool.api(&statement).await?.to_string(), "block_settled")
}
