//! Blocks that are missing from the ledger or cannot be settled.

use anyhow::{Context, Result, ensure};
use raftpool_payout::AlarmKind;
use raftpool_tests::command::ensure_contains;
use raftpool_tests::processes::MINERS;
use raftpool_tests::scenario::{atomic, find_block, hashing_options, mine_until};
use serde_json::json;

use crate::fixtures::runbooks::{
    alarm, check_paid_exactly, follow_runbook, mine_stray, send_coins, start,
};

#[tokio::test(flavor = "multi_thread")]
async fn stray_block_is_distributed_as_previewed() -> Result<()> {
    let pool = start(hashing_options()).await?;
    let (node, miner) = (&pool.node, format!("/api/v1/miners/{}", MINERS[0]));
    find_block(&pool).await?;
    check_paid_exactly(&pool).await?;
    let earned = async || atomic(&pool.api(&miner).await?["earned_atomic"]).context("earned");
    let before = earned().await?;

    let hash = mine_stray((&pool).into()).await?;
    let deposit =
        ["--from", "deposits", "--to", "reserve", "--amount=1atomic", "--reason", "stray"];
    ensure_contains(&node.cli_error(&["pool", "move"], &deposit)?, "only 0 XEL more")?;
    let printed =
        follow_runbook(&pool, "StrayBlocks", "The pool's miners found it", &[("HASH", &hash)])
            .await?;
    check_paid_exactly(&pool).await?;
    let credited = earned().await? - before;
    ensure_contains(&printed, &format!("0.{credited:08} XEL to {}", MINERS[0]))?;
    let block = pool.api(&format!("/api/v1/blocks/{hash}")).await?;
    ensure!(
        block["miner"].is_null() && atomic(&block["miners_atomic"]) == Some(credited),
        "{block}"
    );
    let again = [&hash, "--apply", "--reason", "again", "--scheme=pps"];
    ensure_contains(&node.run_cli(&["block", "distribute"], &again[..4])?, "nothing to change")?;
    ensure_contains(&node.cli_error(&["block", "distribute"], &again)?, "no stray block")
}

#[tokio::test(flavor = "multi_thread")]
async fn remaining_stray_blocks_are_distributed_together_except_acknowledged_ones() -> Result<()> {
    let pool = start(hashing_options()).await?;
    find_block(&pool).await?;
    let amount = send_coins((&pool).into()).await?;
    follow_runbook(&pool, "ReserveLow", "Fix", &[("AMOUNT", &amount)]).await?;
    let first = mine_stray((&pool).into()).await?;
    for _ in 0..2 {
        mine_stray((&pool).into()).await?;
    }
    let distribute = ["block", "distribute"];
    let all = ["--all", "--apply", "--reason", "lost", "--yes"];
    ensure_contains(&pool.node.usage_error(&distribute, &all[..4])?, "pass --yes")?;
    ensure_contains(&pool.node.run_cli(&distribute, &all[..1])?, "3 stray blocks paid")?;
    // This is what an interruption after the first block leaves.
    pool.node.run_cli(&distribute, &[&first, "--apply", "--reason", "lost"])?;
    ensure_contains(&pool.node.run_cli(&distribute, &all)?, "recorded 2 blocks")?;
    ensure_contains(&pool.node.run_cli(&distribute, &all)?, "no stray block awaits")?;
    check_paid_exactly(&pool).await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn stray_block_recorded_as_a_deposit_cannot_be_distributed() -> Result<()> {
    let pool = start(hashing_options()).await?;
    find_block(&pool).await?;
    let amount = send_coins((&pool).into()).await?;
    follow_runbook(&pool, "ReserveLow", "Fix", &[("AMOUNT", &amount)]).await?;
    let listed = pool.node.run_cli_json(&["block", "list-stray"], &[])?;
    let hash = listed["blocks"][0]["hash"].as_str().context("hash")?;
    let apply = [hash, "--apply", "--reason", "twice"];
    ensure_contains(
        &pool.node.cli_error(&["block", "distribute"], &apply)?,
        "the wallet holds only",
    )?;
    check_paid_exactly(&pool).await.map(drop)
}

/// The runbook's command is run by mistake for a block that does pay the pool.
#[tokio::test(flavor = "multi_thread")]
async fn a_discarded_block_is_reopened_when_the_chain_pays_it() -> Result<()> {
    let pool = start(hashing_options()).await?;
    let hash = find_block(&pool).await?;
    follow_runbook(&pool, "StrayBlocks", "It pays another address", &[("HASH", &hash)]).await?;
    let block = format!("/api/v1/blocks/{hash}");
    ensure!(pool.api(&block).await?["status"] == json!("orphaned"));
    let again = pool.node.run_cli(&["block", "discard"], &[&hash, "--reason=again"])?;
    ensure_contains(&again, "nothing to change")?;
    mine_until(&pool, "it is settled", &block, |block| {
        (block["status"] == json!("settled")).then_some(())
    })
    .await?;
    ensure!(check_paid_exactly(&pool).await? == 1);
    ensure_contains(&pool.node.run_cli(&["pool", "history"], &[])?, "block discarded")
}

#[tokio::test(flavor = "multi_thread")]
async fn operator_confirms_a_high_reward_reported_by_one_daemon() -> Result<()> {
    let pool = start(hashing_options()).await?;
    // The contract's caller must first mine enough to pay for gas.
    pool.network.produce_blocks(200).await?;
    pool.control("call_contract", json!({"gas_atomic": 7_500_000_000_u64})).await?;
    // The next template includes the call, but the current job may predate it.
    while pool.network_state().await?["mempool"] != json!([]) {
        find_block(&pool).await?;
    }
    // Take the block hash and the amount from the alarm, as an operator would.
    let message = alarm(&pool, AlarmKind::ImplausibleReward).await?;
    let hash = message.split(' ').find(|word| word.len() == 64);
    let amount = message.split("a reward of ").nth(1).and_then(|rest| rest.split_once(" XEL"));
    let amount = format!("{} XEL", amount.context("amount")?.0);
    let values = [("HASH", hash.context("hash")?), ("AMOUNT", &amount)];
    follow_runbook(&pool, "DaemonsDisagree", "Fix", &values).await?;
    let again = follow_runbook(&pool, "DaemonsDisagree", "Fix", &values).await?;
    ensure_contains(&again, "nothing to change")?;
    check_paid_exactly(&pool).await.map(drop)
}
