//! Every state in which payouts or settlement stop is recoverable (guarantees P10 and P12).
//!
//! Each test brings real processes into such a state. Either the pool recovers by itself, or the
//! test runs the commands that it parses from the runbook. Every test ends with
//! [`check_paid_exactly`].

mod abandoned;
mod backlog;
mod backups;
mod blocks;
mod failover;
mod funds;
mod luck;
mod mismatch;
mod restore;
mod sales;
mod theft;
mod wallet_limit;

use std::collections::BTreeMap;

use anyhow::{Context, Result, ensure};
use raftpool_alarms::{AlarmKind, Source};
use raftpool_tests::files::read;
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::processes::{Pool, PoolOptions};
use raftpool_tests::scenario::{
    PoolView, atomic, audit_payouts, hashing_options, mine_until, mine_until_paid,
    wait_for_current_template,
};
use raftpool_tests::wait;
use serde_json::{Value, json};

async fn start(options: PoolOptions) -> Result<Pool> {
    let pool = Pool::start(options).await?;
    pool.network.produce_blocks(2).await?;
    Ok(pool)
}

/// Has `miner` find a block, and waits until the daemon has it. The ledger can record the block
/// first, and blocks produced at that point would orphan it.
pub(crate) async fn mine_block(pool: &Pool, miner: &mut ScriptedMiner) -> Result<()> {
    wait_for_current_template(pool).await?;
    miner.mine(hashing_options().network_difficulty).await?;
    ensure!(miner.rejected.is_empty(), "{:?}", miner.rejected);
    let blocks = pool.api("/api/v1/blocks?limit=1").await?;
    let hash = blocks["items"][0]["hash"].as_str().context("hash")?;
    wait::until_true("the daemon has the block", || async { pool.network.has_block(hash).await })
        .await
}

/// Runs the commands in the first numbered list under `heading`, and returns their output. A step
/// that only mentions a command omits `raftpool`.
pub(crate) async fn follow_runbook<'a>(
    pool: impl Into<PoolView<'a>>,
    runbook: &str,
    heading: &str,
    values: &[(&str, &str)],
) -> Result<String> {
    let text = read(&format!("ops/runbooks/{runbook}.md"))?;
    let (_, rest) = text.split_once(&format!("# {heading}\n")).unwrap_or_default();
    let mut section = rest.split("\n\n").map(str::trim).take_while(|text| !text.starts_with('#'));
    let steps = section.find(|text| text.starts_with("1. "));
    let steps = steps.with_context(|| format!("{runbook} has no steps under `{heading}`"))?;
    let commands = steps.split('`').filter(|code| code.starts_with("raftpool "));
    let commands = commands.filter(|code| !code.starts_with("raftpool help "));
    run_all(pool.into(), commands, values).await
}

/// Retries each command until it succeeds, producing a block after each failure.
async fn run_all(
    pool: PoolView<'_>,
    commands: impl Iterator<Item = &str>,
    values: &[(&str, &str)],
) -> Result<String> {
    let config = pool.node.config_file().display().to_string();
    let mut values = BTreeMap::from_iter(values.iter().copied());
    values.extend([("CONFIG", config.as_str()), ("TEXT", "as the runbook says")]);
    let mut printed = String::new();
    for command in commands {
        let args = command.split_whitespace().skip(1);
        let args = args.map(|arg| values.get(arg).copied().unwrap_or(arg));
        let args: Vec<&str> = args.collect();
        printed += &wait::until_ok(command, || async {
            let result = pool.node.run_cli_by_default(&args);
            if result.is_err() {
                pool.network.produce_blocks(1).await?;
            }
            result
        })
        .await?;
    }
    ensure!(!printed.is_empty(), "no command was run");
    Ok(printed)
}

/// Advances the chain until the node raises an alarm of this kind, and returns its text.
async fn alarm<'a>(pool: impl Into<PoolView<'a>>, kind: AlarmKind) -> Result<String> {
    mine_until(pool, kind.as_str(), "/api/v1/pool", |response| {
        let alarms = response["node"]["payout_alarms"].as_array()?.iter();
        let mut alarms = alarms.filter_map(Value::as_str);
        alarms.find(|alarm| alarm.contains(kind.as_str())).map(str::to_owned)
    })
    .await
}

/// Advances the chain with execution stalled until a transaction is in the mempool.
async fn hold_next_payout(pool: PoolView<'_>) -> Result<()> {
    let network = pool.network;
    network.control("stall_execution", json!({"on": true})).await?;
    wait::until_true("a payout is pending", || async {
        network.produce_blocks(1).await?;
        Ok(network.state().await?["mempool"] != json!([]))
    })
    .await
}

/// Returns the on-chain balance of the pool's wallet.
async fn wallet_atomic(pool: PoolView<'_>) -> Result<u128> {
    let state = pool.network.state().await?;
    let mut accounts = state["accounts"].as_array().context("accounts")?.iter();
    let own = accounts.find(|each| each["address"] == json!(pool.network.addresses.pool_address));
    Ok(own.and_then(|own| own["balance_atomic"].as_u64()).context("balance")?.into())
}

/// Sends the pool one block reward, to simulate an operator's deposit. Returns the amount.
async fn send_coins(pool: PoolView<'_>) -> Result<String> {
    let hash = blocks::mine_stray(pool).await?;
    let listed = pool.node.run_cli_json(&["block", "list-stray"], &[])?;
    follow_runbook(pool, "StrayBlocks", "Another program mined it", &[("HASH", &hash)]).await?;
    let mut blocks = listed["blocks"].as_array().context("blocks")?.iter();
    let block = blocks.find(|block| block["hash"] == hash);
    Ok(block.context("the block is not listed")?["amount_atomic"]
        .as_str()
        .context("amount")?
        .to_owned())
}

/// Runs the pool until it is idle, audits it, and returns the number of payouts.
///
/// The chain must have paid each miner the amount in the ledger, which is all of its earnings
/// except a remainder below the threshold. The wallet balance must equal the sum of the ledger's
/// accounts, and no alarm may remain.
async fn check_paid_exactly<'a>(pool: impl Into<PoolView<'a>>) -> Result<u64> {
    let pool = pool.into();
    mine_until_paid(pool).await?;
    let response = mine_until(pool, "no alarm is left", "/api/v1/pool", |response| {
        // The reserve never reaches its target in a short test.
        let is_relevant = |alarm: &Value| !alarm.to_string().contains("reserve_low");
        let is_clear = !response["node"]["payout_alarms"].as_array()?.iter().any(is_relevant);
        (is_clear && response["payouts"]["paused_reason"].is_null()).then(|| response.clone())
    })
    .await?;
    let payouts = audit_payouts(pool).await?;
    let sum = |names: &[&str]| -> Result<u128> {
        let amount = |name: &&str| atomic(&response["accounts"][format!("{name}_atomic")]);
        let amounts = names.iter().map(|name| amount(name).with_context(|| name.to_string()));
        amounts.sum()
    };
    ensure!(sum(&["debt", "reconciled"])? == 0, "somebody was overpaid: {response}");
    let held =
        sum(&["balances", "pool_fees", "reserve", "rounding", "donations", "bonus", "bought"])?;
    let wallet = wallet_atomic(pool).await?;
    ensure!(wallet == held, "the wallet holds {wallet}, the ledger {held}: {response}");
    pool.node.verify_ledger()?;
    Ok(payouts)
}

#[test]
fn every_payout_alarm_is_documented() -> Result<()> {
    let page = read("docs/operations/payout-states.md")?;
    for kind in AlarmKind::raised_by(Source::Payout) {
        ensure!(page.contains(&format!("`{kind}`")), "{kind} is not listed");
    }
    Ok(())
}
