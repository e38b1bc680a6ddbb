//! The pool's funds: incorrect entries, underfunded accounts, fee withdrawals, addresses that cannot
//! be paid (guarantee P9), and a wallet whose balance reflects an orphaned branch.

use anyhow::{Context, Result, ensure};
use raftpool_payout::AlarmKind;
use raftpool_tests::command::{ensure_contains, run_cli};
use raftpool_tests::processes::{DEADLINE, MINERS, Pool, PoolOptions};
use raftpool_tests::scenario::{atomic, find_block, hashing_options, mine_until, mine_until_paid};
use raftpool_tests::wait;
use raftpool_xelis_chain::{Address, Network};
use serde_json::json;

use crate::fixtures::runbooks::{
    alarm, check_paid_exactly, follow_runbook, mine_block, send_coins, start, wallet_atomic,
};

fn index_in(printed: &str) -> Result<&str> {
    printed.split_whitespace().last().context("a log index")
}

#[tokio::test(flavor = "multi_thread")]
async fn unfunded_deposit_is_rejected_and_a_forced_one_is_reversed() -> Result<()> {
    let pool = start(hashing_options()).await?;
    let node = &pool.node;
    find_block(&pool).await?;
    check_paid_exactly(&pool).await?;
    let held_atomic = wallet_atomic((&pool).into()).await?;
    wait::until("the accounts have the wallet's balance", DEADLINE, || async {
        let accounts = node.run_cli_json(&["pool", "accounts"], &[])?;
        Ok((atomic(&accounts["wallet"]["balance_atomic"]) == Some(held_atomic)).then_some(()))
    })
    .await?;
    let typo = ["--from", "deposits", "--to", "bonus", "--amount", "5000XEL", "--reason", "pot"];
    let rejected = node.cli_error(&["pool", "move"], &typo)?;
    ensure_contains(&rejected, "the wallet holds only 0 XEL more")?;

    let credit = [MINERS[1], "--credit", "5000 XEL", "--account", "deposits", "--reason", "gift"];
    ensure_contains(&node.cli_error(&["miner", "adjust"], &credit)?, "--force")?;
    let forced = node.run_cli(&["miner", "adjust"], &[&credit[..], &["--force"]].concat())?;
    find_block(&pool).await?;
    alarm(&pool, AlarmKind::Insolvent).await?;
    let index = [("INDEX", index_in(&forced)?)];
    follow_runbook(&pool, "WalletBelowLiabilities", "Fix", &index).await?;
    ensure!(check_paid_exactly(&pool).await? == 2);
    ensure_contains(&node.run_cli(&["pool", "history"], &[])?, "gift; reversed at log index")?;
    let again = node.run_cli(&["pool", "reverse"], &[index[0].1, "--reason", "again"])?;
    ensure_contains(&again, "already reversed")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leaving_miner_is_paid_below_the_threshold() -> Result<()> {
    let pool = start(hashing_options()).await?;
    pool.node.run_cli(
        &["pool", "set"],
        &["payout_threshold", "1000 XEL", "--reason", "test", "--yes"],
    )?;
    find_block(&pool).await?;
    mine_until(&pool, "a credit", "/api/v1/pool", |it| {
        (it["totals"]["blocks_settled"] == 1).then_some(())
    })
    .await?;
    pool.node.run_cli(&["miner", "pay"], &[MINERS[0]])?;
    mine_until(&pool, "a payout", "/api/v1/pool", |it| {
        (it["totals"]["payouts"] == 1).then_some(())
    })
    .await?;
    ensure!(check_paid_exactly(&pool).await? == 1);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_debit_above_the_balance_is_withheld_from_the_next_block() -> Result<()> {
    let pool = start(hashing_options()).await?;
    let node = &pool.node;
    find_block(&pool).await?;
    check_paid_exactly(&pool).await?;
    let debit = [MINERS[0], "--debit", "0.1 XEL", "--reason", "overpaid"];
    ensure_contains(&node.cli_error(&["miner", "adjust"], &debit)?, "already been signed or sent")?;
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
    follow_runbook(&pool, "PayoutAlarm", "Pool fees too low", &[("AMOUNT", &amount)]).await?;
    alarm(&pool, AlarmKind::ApprovalWanted).await?;
    node.run_cli(&["payout", "pause"], &[])?;
    follow_runbook(&pool, "ApprovalWanted", "Fix", &[]).await?;
    follow_runbook(&pool, "PayoutsPaused", "Fix", &[]).await?;
    ensure!(check_paid_exactly(&pool).await? == 1);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn pps_falls_back_to_pplns_until_the_reserve_is_funded() -> Result<()> {
    let pool = start(hashing_options()).await?;
    pool.node.apply_settings("schemes = [\"pplns\", \"pps\"]")?;
    let mut miner = pool.node.connect_miner(MINERS[1], "rig", "scheme=pps").await?;
    mine_block(&pool, &mut miner).await?;
    ensure_contains(&alarm(&pool, AlarmKind::ReserveExhausted).await?, "PPLNS")?;
    // The reserve needs ten block rewards to leave this state.
    for _ in 0..11 {
        let amount = send_coins((&pool).into()).await?;
        follow_runbook(&pool, "ReserveLow", "Fix", &[("AMOUNT", &amount)]).await?;
    }
    mine_block(&pool, &mut miner).await?;
    ensure!(miner.accepted == 2, "{:?}", miner.rejected);
    check_paid_exactly(&pool).await?;
    let statement = format!("/api/v1/miners/{}/statement", MINERS[1]);
    ensure_contains(&pool.api(&statement).await?.to_string(), "block_settled")
}

/// Has no shares, so all of its payments come from fees.
const RECIPIENT: &str = MINERS[1];

/// Starts a pool and collects fees above the payout threshold. Also returns their amount.
async fn start_with_fees() -> Result<(Pool, u128)> {
    let pool = start(PoolOptions { pplns_fee_bps: 5_000, ..hashing_options() }).await?;
    find_block(&pool).await?;
    mine_until_paid(&pool).await?;
    let response = pool.api("/api/v1/pool").await?;
    let fees = atomic(&response["accounts"]["pool_fees_atomic"]).context("fees")?;
    Ok((pool, fees))
}

/// Checks that the recipient earned exactly `fees` and was paid, and that the export replays.
async fn check_received(pool: &Pool, fees: u128) -> Result<()> {
    mine_until(pool, "the fees are credited", "/api/v1/pool", |response| {
        (atomic(&response["accounts"]["pool_fees_atomic"])? == 0).then_some(())
    })
    .await?;
    ensure!(check_paid_exactly(pool).await? == 2);
    let path = format!("/api/v1/miners/{RECIPIENT}/statement");
    let statement = pool.api(&path).await?.to_string();
    ensure_contains(&statement, "fees_paid")?;
    ensure_contains(&statement, &format!("\"{fees}\""))?;
    ensure_contains(&statement, "payout_confirmed")?;
    let file = pool.directory().join("ledger.jsonl").display().to_string();
    let export = pool.node.run_cli(&["ledger", "export"], &["--format=json"])?;
    std::fs::write(&file, export)?;
    ensure_contains(&run_cli(&["ledger", "replay", &file])?, "every balance is")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_fee_recipient_is_paid_on_the_chain_without_an_operator() -> Result<()> {
    let (pool, fees) = start_with_fees().await?;
    let setting = format!("fee_recipients_bps = {{ \"{RECIPIENT}\" = 10000 }}");
    ensure_contains(&pool.node.apply_settings(&setting)?, "warning: the new fee recipients")?;
    check_received(&pool, fees).await
}

#[tokio::test(flavor = "multi_thread")]
async fn withdrawn_fees_are_paid_on_the_chain_once() -> Result<()> {
    let (pool, fees) = start_with_fees().await?;
    let (command, options) = (["pool", "withdraw-fees"], [RECIPIENT, "--reason", "profit"]);
    ensure_contains(&pool.node.run_cli(&command, &options)?, "of fees credited")?;
    ensure_contains(&pool.node.run_cli(&command, &options)?, "no fees are available")?;
    check_received(&pool, fees).await
}

/// An integrated address whose data is the number 1 as a 128-bit integer.
const WIDE: &str =
    "xet:w6pfeud7h57j3zrtkjfyvapyef92q5wlzrcdx0vzwtpmydz6takszqqxqqqqqqqqqqqqqqqqqqqqqqqqqyvyjljx";

#[tokio::test(flavor = "multi_thread")]
async fn no_command_credits_an_address_that_the_pool_cannot_pay() -> Result<()> {
    let pool = start(hashing_options()).await?;
    find_block(&pool).await?;
    mine_until_paid(&pool).await?;
    let plain = Address::parse(&pool.network.addresses.pool_address, Network::Devnet)?;
    let own = Address::with_data(*plain.public_key(), vec![0, 2, 7], Network::Devnet)?;
    let (node, file) = (&pool.node, pool.directory().join("balances.csv"));
    for (address, reason) in [(WIDE, "128-bit"), (own.as_str(), "its own wallet")] {
        std::fs::write(&file, format!("address,amount\n{address},0.001\n"))?;
        let file = file.display().to_string();
        let commands: [(&[&str], &[&str]); 3] = [
            (&["miner", "adjust"], &[address, "--credit", "1atomic"]),
            (&["pool", "withdraw-fees"], &[address, "--amount", "1atomic"]),
            (&["import"], &[file.as_str(), "--force"]),
        ];
        for (command, options) in commands {
            let options = [options, &["--reason", "test"]].concat();
            ensure_contains(&node.cli_error(command, &options)?, reason)?;
        }
    }
    ensure!(check_paid_exactly(&pool).await? == 1);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_reward_of_an_orphaned_block_is_not_accepted_as_a_deposit() -> Result<()> {
    let pool = start(hashing_options()).await?;
    find_block(&pool).await?;
    check_paid_exactly(&pool).await?;
    let lost = find_block(&pool).await?;
    wait::until("the network has the block", DEADLINE, || async {
        Ok(pool.control("orphan", json!({"hash": lost})).await.ok())
    })
    .await?;
    let deposit =
        ["--from", "deposits", "--to", "bonus", "--amount=1000atomic", "--reason", "gift"];
    let rejected = wait::until("the wallet has rescanned", DEADLINE, || async {
        let rejected = pool.node.cli_error(&["pool", "move"], &deposit);
        let is_rescanning = matches!(&rejected, Ok(text) if text.contains("rescanning"));
        Ok((!is_rescanning).then_some(rejected))
    })
    .await??;
    ensure_contains(&rejected, "the wallet holds only 0 XEL more")?;
    find_block(&pool).await?;
    check_paid_exactly(&pool).await.map(drop)
}
