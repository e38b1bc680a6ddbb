//! The pool's fees are paid to their recipients on chain.

use anyhow::{Context, Result, ensure};
use raftpool_tests::command::{ensure_contains, run_cli};
use raftpool_tests::processes::{MINERS, Pool, PoolOptions};
use raftpool_tests::scenario::{atomic, find_block, hashing_options, mine_until, mine_until_paid};

use super::{check_paid_exactly, start};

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
    ensure_contains(&pool.node.cli_error(&command, &options)?, "none are available")?;
    check_received(&pool, fees).await
}
