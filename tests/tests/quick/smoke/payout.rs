//! End-to-end tests from a share to a confirmed payout with real processes, including a restart.

use anyhow::{Context, Result, ensure};
use raftpool_tests::processes::{DEADLINE, MINERS, Pool};
use raftpool_tests::scenario::{
    atomic, audit_payouts, find_block, hashing_options, mine_until, mine_until_paid,
};
use serde_json::json;

use crate::fixtures::runbooks::mine_block;

#[tokio::test(flavor = "multi_thread")]
async fn share_becomes_a_confirmed_payout_before_and_after_restart() -> Result<()> {
    let mut pool = Pool::start(hashing_options()).await?;
    pool.network.produce_blocks(2).await?;

    // A second miner has work in the window, so that the block is shared.
    let mut other = pool.node.connect_miner(MINERS[1], "other", "x").await?;
    other.mine(other.difficulty).await?;
    ensure!(other.accepted == 1, "refused: {:?}", other.rejected);

    let hash = find_block(&pool).await?;
    let path = format!("/api/v1/blocks/{hash}");
    let settled = mine_until(&pool, "the block settles", &path, |block| {
        (block["status"] == json!("settled")).then(|| block.clone())
    })
    .await?;
    let on_chain = rpc(&pool, "get_block_by_hash", json!({"hash": hash})).await?;
    let amount = on_chain["miner_reward"].as_u64().context("miner_reward")?
        + on_chain["total_fees"].as_u64().context("total_fees")?;
    ensure!(atomic(&settled["amount_atomic"]) == Some(amount.into()), "{settled}");

    mine_until_paid(&pool).await?;
    ensure!(audit_payouts(&pool).await? >= 1, "nothing was paid");
    for address in MINERS {
        let miner = pool.api(&format!("/api/v1/miners/{address}")).await?;
        ensure!(atomic(&miner["paid_atomic"]) > Some(0), "{address} got nothing: {miner}");
    }

    let before = pool.api("/api/v1/pool").await?;
    ensure!(pool.stop_node().await, "the node did not stop cleanly");
    pool.verify_ledger()?;
    pool.start_node(&[]).await?;
    let after = pool.api("/api/v1/pool").await?;
    for part in ["totals", "accounts", "digest"] {
        ensure!(before[part] == after[part], "{part} changed over a restart");
    }
    find_block(&pool).await?;
    mine_until_paid(&pool).await?;
    audit_payouts(&pool).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn solo_block_pays_only_its_finder_and_orphan_pays_nothing() -> Result<()> {
    let pool = Pool::start(hashing_options()).await?;
    pool.network.produce_blocks(2).await?;
    let mut solo = pool.node.connect_miner(MINERS[1], "w", "scheme=solo").await?;
    mine_block(&pool, &mut solo).await?;
    ensure!(solo.accepted == 1, "refused: {:?}", solo.rejected);
    let blocks = pool.api("/api/v1/blocks").await?;
    ensure!(blocks["items"][0]["scheme"] == json!("solo"), "{blocks}");
    mine_until_paid(&pool).await?;
    let finder = pool.api(&format!("/api/v1/miners/{}", MINERS[1])).await?;
    ensure!(atomic(&finder["paid_atomic"]) > Some(0), "{finder}");

    let lost = find_block(&pool).await?;
    // The ledger may record the block slightly before the network has it.
    raftpool_tests::wait::until("the network has the block", DEADLINE, || async {
        Ok(pool.control("orphan", json!({"hash": lost})).await.ok())
    })
    .await?;
    let path = format!("/api/v1/blocks/{lost}");
    mine_until(&pool, "the block is given up", &path, |block| {
        (block["status"] == json!("orphaned")).then_some(())
    })
    .await?;
    let earned = pool.api(&format!("/api/v1/miners/{}", MINERS[0])).await?;
    ensure!(atomic(&earned["earned_atomic"]) == Some(0), "an orphan paid: {earned}");
    audit_payouts(&pool).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn simulated_block_has_the_reward_that_the_chain_then_pays() -> Result<()> {
    let pool = Pool::start(hashing_options()).await?;
    let mut miner = pool.node.connect_miner(MINERS[1], "rig", "x").await?;
    miner.mine(miner.difficulty).await?;
    let simulated = pool.node.run_cli_json(&["block", "simulate"], &[])?;
    let simulated = atomic(&simulated["amount_atomic"]).context("amount_atomic")?;

    let hash = find_block(&pool).await?;
    let on_chain = raftpool_tests::wait::until_ok("the network has the block", || {
        rpc(&pool, "get_block_by_hash", json!({"hash": hash}))
    })
    .await?;
    let reward = on_chain["miner_reward"].as_u64().context("miner_reward")?;
    // The reward falls slightly with each block.
    ensure!(
        simulated.abs_diff(reward.into()) <= (reward / 10_000).into(),
        "{simulated}: {on_chain}"
    );
    Ok(())
}

async fn rpc(pool: &Pool, method: &str, params: serde_json::Value) -> Result<serde_json::Value> {
    let request = json!({"jsonrpc": "2.0", "id": 1, "method": method, "params": params});
    let url = format!("{}/json_rpc", pool.network.addresses.daemon);
    let response = reqwest::Client::new().post(url).json(&request).send().await?;
    let response: serde_json::Value = response.json().await?;
    ensure!(response["error"].is_null(), "{response}");
    Ok(response["result"].clone())
}
