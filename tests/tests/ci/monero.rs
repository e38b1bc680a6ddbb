//! Monero in a three-node cluster with the real daemon and wallet, from a share to the payee's
//! wallet.
//!
//! Node 1 has the pool's wallet and the miners. Node 3 has no wallet, and crashes as leader after
//! storing the payout's transaction. Node 2 has no Monero section, and completes the payout.

pub(crate) mod fixture;
mod mining;
mod operations;
pub(crate) mod privacy;
mod released;
mod wallets;

use anyhow::{Context, Result, ensure};
use raftpool_monero_chain::COINBASE_LOCK_BLOCKS;
use raftpool_monero_chain::regtest::SigningKey;
use raftpool_monero_payout::PAYOUT_STABILITY_BLOCKS;
use raftpool_tests::command::ensure_contains;
use raftpool_tests::processes::DEADLINE;
use raftpool_tests::scenario::atomic;
use raftpool_tests::wait;
use serde_json::{Value, json};

use self::fixture::MoneroFixture;

#[tokio::test(flavor = "multi_thread")]
async fn monero_is_mined_and_paid_once_with_real_daemon_and_wallet() -> Result<()> {
    let mut fixture = MoneroFixture::start().await?;
    let result = run(&mut fixture).await;
    if result.is_err() {
        fixture.report().await;
    }
    result
}

async fn run(fixture: &mut MoneroFixture) -> Result<()> {
    let block = mining::mine(fixture).await?;
    check_readiness(fixture).await?;
    fixture.step("prove ownership");
    let session = prove_ownership(fixture).await?;
    let backup = operations::back_up(fixture)?;
    let payout = pay(fixture, &block).await?;
    prove_payment(fixture, &session, &payout).await?;
    fixture.step("walk the public routes");
    let node = &fixture.pool.member(1)?.process;
    privacy::check_routes(node, "/api/v1/coins/monero", fixture.payee.address()).await?;
    privacy::check_public_pool(node)?;
    fixture.step("verify, export, replay, doctor and the site");
    let browsing = operations::switch_coins(fixture)?;
    let inspected = operations::inspect(fixture).await;
    inspected.and(browsing.await?)?;
    fixture.step("restore and reconcile");
    operations::restore(fixture, &backup, &payout).await?;
    fixture.step("done");
    Ok(())
}

/// Checks that only nodes that serve Monero report ready for it, so that a load balancer routes its
/// miners correctly.
async fn check_readiness(fixture: &MoneroFixture) -> Result<()> {
    let (first, second) = (fixture.pool.member(1)?, fixture.pool.member(2)?);
    let path = "/api/v1/coins/monero/readyz?for=stratum";
    wait::until_ok("only node 1 is ready for Monero", || async {
        let seen = [
            first.process.probe(path).await?,
            second.process.probe(path).await?,
            second.process.probe("/readyz?for=stratum").await?,
        ];
        ensure!(seen == [200, 503, 200], "the probes returned {seen:?}");
        Ok(())
    })
    .await
}

/// Checks that only a signature with the wallet's spend key opens a session. Returns the session.
async fn prove_ownership(fixture: &MoneroFixture) -> Result<String> {
    let api = fixture.first.addresses().context("node 1 is down")?.api;
    let payee = fixture.payee.address();
    let url = |end: &str| format!("http://{api}/api/v1/coins/monero/miners/{payee}/{end}");
    let (http, mut session) = (reqwest::Client::new(), None);
    for (key, is_proof) in [(SigningKey::View, false), (SigningKey::Spend, true)] {
        let challenge: Value = http.post(url("challenge")).send().await?.json().await?;
        let text = challenge["text"].as_str();
        let text = text.with_context(|| format!("no challenge: {challenge}"))?;
        let body = json!({"text": text, "signature": fixture.payee.sign(text, 0, key).await?});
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
async fn prove_payment(fixture: &MoneroFixture, session: &str, payout: &Value) -> Result<()> {
    let api = fixture.first.addresses().context("node 1 is down")?.api;
    let (payee, id) = (fixture.payee.address(), payout["id"].to_string());
    let url = format!("http://{api}/api/v1/coins/monero/miners/{payee}/payouts/{id}/proof");
    let request = reqwest::Client::new().get(url).bearer_auth(session);
    let proof: Value = request.send().await?.json().await?;
    let field = |name: &str| proof[name].as_str().with_context(|| format!("{proof}"));
    let (hash, key) = (field("tx_hash")?, field("tx_key")?);
    let node = &fixture.pool.member(1)?.process;
    let printed = node.run_cli(&["payout", "proof"], &[&id, "--coin", fixture::COIN])?;
    ensure_contains(&printed, &format!("transaction key: {key}"))?;
    ensure!(!node.log().contains(key), "the key is in the log");
    let checked = fixture.payee.check_tx_key(hash.parse()?, key, payee.as_str());
    let received = u128::from(checked.await?);
    let is_equal = atomic(&payout["transfer_atomic"]) == Some(received);
    ensure!(is_equal, "the key proves {received}: {payout}");
    Ok(())
}

/// Matures the block and pays it under two successive leaders that have no wallet. Returns the
/// payout.
async fn pay(fixture: &MoneroFixture, block: &Value) -> Result<Value> {
    fixture.step("mature the block");
    fixture.generate(COINBASE_LOCK_BLOCKS - 5).await?;
    let path = format!("/api/v1/blocks/{}", block["hash"].as_str().context("hash")?);
    let immature = fixture.first.api(&path).await?;
    ensure!(immature["status"] == "maturing", "settled too early: {immature}");
    let (pool, third) = (&fixture.pool, fixture.pool.member(3)?);
    pool.retry_command(&["transfer"], &["3"]).await?;
    pool.request_crash("after-sign")?;
    let leader = third.process.id().await;
    fixture.generate(8).await?;
    let is_settled = |block: &Value| block["status"] == "settled";
    let settled = fixture.until("the block is settled", &path, is_settled);
    let settled = settled.await?;

    fixture.step("node 3 signs the payout and dies");
    let description = "a leader stores the payout's transaction";
    let crashed = wait::until(description, DEADLINE, || async { pool.crashed_process() }).await?;
    ensure!(Some(crashed) == leader, "node 3 lost the leadership too early");
    third.process.wait_for_exit().await?;
    pool.retry_command(&["transfer"], &["2"]).await?;

    fixture.step("node 2 finishes the payout");
    wait::until_true("the payee's wallet has the payout", || async {
        fixture.generate(1).await?;
        let has_balance = fixture.payee_balance().await? > 0;
        // The balance can include an unconfirmed transaction, but the outputs cannot.
        let outputs = fixture.payee.client().unspent_outputs().await?;
        Ok(has_balance && !outputs.is_empty())
    })
    .await?;
    fixture.generate(PAYOUT_STABILITY_BLOCKS + 1).await?;
    third.process.start(&[]).await?;
    let is_confirmed = |list: &Value| list["items"][0]["payout"]["status"] == "confirmed";
    let path = format!("/api/v1/miners/{}/payouts", fixture.payee.address());
    let list = fixture.until("the payout is confirmed", &path, is_confirmed);
    let mut own = list.await?["items"][0].take();
    // The pool hides a payout's total, which here is the only payee's amount.
    let mut payout = own["payout"].take();
    payout["transfer_atomic"] = own["transfer_atomic"].take();
    audit(fixture, &settled, &payout).await?;
    Ok(payout)
}

/// Checks that the ledger matches both wallets exactly.
async fn audit(fixture: &MoneroFixture, block: &Value, payout: &Value) -> Result<()> {
    let miner = format!("/api/v1/miners/{}", fixture.payee.address());
    let miner = fixture.first.api(&miner).await?;
    let received = u128::from(fixture.payee_balance().await?);
    for amount in [&payout["transfer_atomic"], &miner["paid_atomic"]] {
        let is_equal = atomic(amount) == Some(received);
        ensure!(is_equal, "the payee has {received}: {payout} {miner}");
    }
    let reward = atomic(&block["amount_atomic"]).context("the block's amount")?;
    let fee = atomic(&payout["fee_atomic"]).context("the payout's fee")?;
    let remaining = u128::from(fixture.wallet.client().balance().await?.total_atomic);
    ensure!(
        remaining + received + fee == reward && received > reward / 100 * 98,
        "the pool's wallet has {remaining}: {block} {payout}"
    );
    let xelis = fixture.pool.member(1)?.process.api("/api/v1/pool").await?;
    ensure!(xelis["totals"]["shares"] == 0, "XELIS has shares: {xelis}");
    Ok(())
}
