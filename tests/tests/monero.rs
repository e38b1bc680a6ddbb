//! Monero in a three-node cluster with the real daemon and wallet, from a share to the payee's
//! wallet.
//!
//! Node 1 has the pool's wallet and the miners. Node 3 has no wallet, and crashes as leader after
//! storing the payout's transaction. Node 2 has no Monero section, and completes the payout.

mod address;
mod browser;
mod mining;
mod operations;
mod wallets;
mod world;

use anyhow::{Context, Result, ensure};
use raftpool_monero_chain::COINBASE_LOCK_BLOCKS;
use raftpool_monero_chain::regtest::SigningKey;
use raftpool_monero_payout::PAYOUT_STABILITY_BLOCKS;
use raftpool_tests::command::holds;
use raftpool_tests::processes::DEADLINE;
use raftpool_tests::story::atomic;
use raftpool_tests::wait;
use serde_json::{Value, json};

use world::World;

#[tokio::test(flavor = "multi_thread")]
async fn monero_is_mined_and_paid_exactly_once_with_the_real_daemon_and_wallet() -> Result<()> {
    let mut world = World::start().await?;
    let done = run(&mut world).await;
    if done.is_err() {
        world.report().await;
    }
    done
}

async fn run(world: &mut World) -> Result<()> {
    let block = mining::mine(world).await?;
    check_readiness(world).await?;
    world.step("prove ownership");
    let session = prove_ownership(world).await?;
    let backup = operations::back_up(world)?;
    let payout = pay(world, &block).await?;
    prove_payment(world, &session, &payout).await?;
    world.step("verify, export, replay, doctor and the site");
    let browsing = browser::switch_coins(world)?;
    let inspected = operations::inspect(world).await;
    inspected.and(browsing.await?)?;
    world.step("restore and reconcile");
    operations::restore(world, &backup, &payout).await?;
    world.step("done");
    Ok(())
}

/// Checks that only nodes that serve Monero report ready for it, so that a load balancer routes its
/// miners correctly.
async fn check_readiness(world: &World) -> Result<()> {
    let (first, second) = (world.pool.member(1)?, world.pool.member(2)?);
    let path = "/api/v1/coins/monero/readyz?for=stratum";
    wait::until("only node 1 is ready for Monero", DEADLINE, || async {
        let seen = [
            first.process.probe(path).await?,
            second.process.probe(path).await?,
            second.process.probe("/readyz?for=stratum").await?,
        ];
        ensure!(seen == [200, 503, 200], "the probes returned {seen:?}");
        Ok(Some(()))
    })
    .await
}

/// Checks that only a signature with the wallet's spend key opens a session. Returns the session.
async fn prove_ownership(world: &World) -> Result<String> {
    let api = world.first.addresses().context("node 1 is down")?.api;
    let payee = world.payee.address();
    let url = |end: &str| format!("http://{api}/api/v1/coins/monero/miners/{payee}/{end}");
    let (http, mut session) = (reqwest::Client::new(), None);
    for (key, is_proof) in [(SigningKey::View, false), (SigningKey::Spend, true)] {
        let challenge: Value = http.post(url("challenge")).send().await?.json().await?;
        let text = challenge["text"].as_str();
        let text = text.with_context(|| format!("no challenge: {challenge}"))?;
        let body = json!({"text": text, "signature": world.payee.sign(text, 0, key).await?});
        let response = http.post(url("session")).json(&body).send().await?;
        let (status, opened) = (response.status(), response.json::<Value>().await?);
        let has_session = opened["session"].is_string();
        ensure!(has_session == is_proof, "{key:?} key: {status} {opened}");
        ensure!(is_proof || status == 401, "{key:?} key: {status} {opened}");
        session = opened["session"].as_str().map(str::to_owned);
    }
    session.context("no session")
}

/// Checks that the operator and the payee get the same transaction key, and that the payee's wallet
/// accepts it.
async fn prove_payment(world: &World, session: &str, payout: &Value) -> Result<()> {
    let api = world.first.addresses().context("node 1 is down")?.api;
    let (payee, id) = (world.payee.address(), payout["id"].to_string());
    let url = format!("http://{api}/api/v1/coins/monero/miners/{payee}/payouts/{id}/proof");
    let request = reqwest::Client::new().get(url).bearer_auth(session);
    let proof: Value = request.send().await?.json().await?;
    let field = |name: &str| proof[name].as_str().with_context(|| format!("{proof}"));
    let (hash, key) = (field("tx_hash")?, field("tx_key")?);
    let node = &world.pool.member(1)?.process;
    let printed = node.tell(&["payout", "proof"], &[&id, "--coin", world::COIN])?;
    holds(&printed, &format!("transaction key: {key}"))?;
    ensure!(!node.log().contains(key), "the key is in the log");
    let checked = world.payee.check_tx_key(hash.parse()?, key, payee.as_str());
    let received = u128::from(checked.await?);
    let is_equal = atomic(&payout["transfer_atomic"]) == Some(received);
    ensure!(is_equal, "the key proves {received}: {payout}");
    Ok(())
}

/// Matures the block and pays it under two successive leaders that have no wallet. Returns the
/// payout.
async fn pay(world: &World, block: &Value) -> Result<Value> {
    world.step("mature the block");
    world.generate(COINBASE_LOCK_BLOCKS - 5).await?;
    let path = format!("/api/v1/blocks/{}", block["hash"].as_str().context("hash")?);
    let young = world.first.api(&path).await?;
    ensure!(young["status"] == "maturing", "settled too early: {young}");
    let (pool, third) = (&world.pool, world.pool.member(3)?);
    pool.insist(&["transfer"], &["3"]).await?;
    pool.order_crash("after-sign")?;
    let leader = third.process.id().await;
    world.generate(8).await?;
    let is_settled = |block: &Value| block["status"] == "settled";
    let settled = world.until("the block is settled", &path, is_settled);
    let settled = settled.await?;

    world.step("node 3 signs the payout and dies");
    let what = "a leader stores the payout's transaction";
    let died = wait::until(what, DEADLINE, || async { pool.crash_taken_by() }).await?;
    ensure!(Some(died) == leader, "node 3 lost the leadership too early");
    third.process.ends().await?;
    pool.insist(&["transfer"], &["2"]).await?;

    world.step("node 2 finishes the payout");
    wait::until("the payee's wallet has the payout", DEADLINE, || async {
        world.generate(1).await?;
        let has_balance = world.payee_balance().await? > 0;
        // The balance can include an unconfirmed transaction, but the outputs cannot.
        let outputs = world.payee.client().unspent_outputs().await?;
        Ok((has_balance && !outputs.is_empty()).then_some(()))
    })
    .await?;
    world.generate(PAYOUT_STABILITY_BLOCKS + 1).await?;
    third.process.start(&[]).await?;
    let is_confirmed = |list: &Value| list["items"][0]["status"] == "confirmed";
    let list = world.until("the payout is confirmed", "/api/v1/payouts", is_confirmed);
    let payout = list.await?["items"][0].clone();
    audit(world, &settled, &payout).await?;
    Ok(payout)
}

/// Checks that the ledger matches both wallets exactly.
async fn audit(world: &World, block: &Value, payout: &Value) -> Result<()> {
    let miner = format!("/api/v1/miners/{}", world.payee.address());
    let miner = world.first.api(&miner).await?;
    let received = u128::from(world.payee_balance().await?);
    for amount in [&payout["transfer_atomic"], &miner["paid_atomic"]] {
        let is_equal = atomic(amount) == Some(received);
        ensure!(is_equal, "the payee has {received}: {payout} {miner}");
    }
    let reward = atomic(&block["amount_atomic"]).context("the block's amount")?;
    let fee = atomic(&payout["fee_atomic"]).context("the payout's fee")?;
    let left = u128::from(world.wallet.client().balance().await?.total_atomic);
    ensure!(
        left + received + fee == reward && received > reward / 100 * 98,
        "the pool's wallet has {left}: {block} {payout}"
    );
    let xelis = world.pool.member(1)?.process.api("/api/v1/pool").await?;
    ensure!(xelis["totals"]["shares"] == 0, "XELIS has shares: {xelis}");
    Ok(())
}
