//! Sales whose outcome only an operator can determine, and returned payments.

use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use raftpool_gateway::fake::{CLIENT_ID, Fake, Fault, SECRET};
use raftpool_server::system::SystemClock;
use raftpool_tests::account::TestBrowser;
use raftpool_tests::command::ensure_contains;
use raftpool_tests::owner::Owner;
use raftpool_tests::processes::{DEADLINE, Pool};
use raftpool_tests::scenario::{atomic, hashing_options, mine_until};
use raftpool_tests::wait;
use serde_json::{Value, json};
use tempfile::NamedTempFile;

use crate::fixtures::accounts::{api, options};
use crate::fixtures::runbooks::{check_paid_exactly, follow_runbook, start};

const RUNBOOK: &str = "SaleUnresolved";
const EMAIL: &str = "seller@example.org";
/// Every sale is 1 USD, so that one block reward covers several.
const GATEWAY_SETTINGS: &str = "gateway = { providers = [\"paypal\"], min_minor = 100, first_max_minor = 100, \
                     max_minor = 100, approval_above_minor = 100 }";

#[tokio::test(flavor = "multi_thread")]
async fn runbook_resolves_unknown_sales_and_corrects_a_mistake() -> Result<()> {
    let paypal = Fake::paypal(Arc::new(SystemClock)).await?;
    // The first sale is paid, and the second is not. A rejected retry reveals neither outcome.
    for fault in [Fault::HangAfter, Fault::Invalid, Fault::Hold, Fault::Invalid] {
        paypal.fail_next(fault);
    }
    let (mut pool, _secret) = start_with(&paypal).await?;
    let (seller, address) = choose_paypal(&pool).await?;
    earn(&pool, &address).await?;

    let paid_key = lose_outcome(&mut pool, &paypal, 1).await?;
    let keys = || Vec::from_iter(paypal.payments().into_iter().map(|it| it.key));
    ensure!(keys() == [paid_key.as_str()], "{:?}", keys());
    let values = [("SALE", "1"), ("ID", "TRANSACTION0")];
    follow_runbook(&pool, RUNBOOK, "Paid", &values).await?;
    let sale_atomic = account_balance(&pool, "sold").await?;
    ensure!(sale_atomic > 0);

    lose_outcome(&mut pool, &paypal, 2).await?;
    let values = [("SALE", "2"), ("ID", "mistake"), ("STATUS", "returned")];
    follow_runbook(&pool, RUNBOOK, "Not paid", &values).await?;
    ensure_contains(&follow_runbook(&pool, RUNBOOK, "Check", &[]).await?, "no open sales")?;
    ensure!(account_balance(&pool, "sold").await? == sale_atomic);

    // A third sale would otherwise start as soon as the second counts as paid.
    pool.node.run_cli(&["gateway", "pause"], &["paypal"])?;
    follow_runbook(&pool, RUNBOOK, "Returned or reversed by mistake", &values).await?;
    ensure!(account_balance(&pool, "sold").await? == 2 * sale_atomic);
    follow_runbook(&pool, RUNBOOK, "Recorded as paid by mistake", &values).await?;
    ensure!(account_balance(&pool, "sold").await? == sale_atomic);

    // The miner sees the pause, and switches to on-chain payment for the remaining balance.
    let mut seller = seller.with_node(api(&pool.node)?);
    let methods = seller.get("/payout-methods").await?.expect(200)?;
    ensure!(methods["items"][0]["obstacle"] == "paused", "{methods}");
    wait::until("only PayPal is delayed", DEADLINE, || async {
        Ok((pool.api("/api/v1/nodes").await?["delayed_methods"] == json!(["paypal"])).then_some(()))
    })
    .await?;
    let method = format!("/addresses/{address}/payout-method");
    seller.send("DELETE", &method, Value::Null).await?.expect(204)?;
    ensure!(check_paid_exactly(&pool).await? > 0);
    ensure!(keys() == [paid_key.as_str()], "{:?}", keys());
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_runbook_settles_refunds_even_after_the_bought_coins_are_gone() -> Result<()> {
    let paypal = Fake::paypal(Arc::new(SystemClock)).await?;
    (0..3).for_each(|position| paypal.set_item(position, "REFUNDED", ""));
    let (pool, _secret) = start_with(&paypal).await?;
    let (mut seller, address) = choose_paypal(&pool).await?;
    earn(&pool, &address).await?;
    let status = || pool.node.run_cli_json(&["gateway", "status"], &[]);
    wait::until("three payments have come back", DEADLINE, || async {
        Ok(status()?["refunded_sales"].get(2).map(drop))
    })
    .await?;
    let method = format!("/addresses/{address}/payout-method");
    let removed = seller.send("DELETE", &method, Value::Null).await?;
    removed.expect(204)?;
    let before = wait::until("no sale is open", DEADLINE, || async {
        Ok(Some(status()?).filter(|it| it["open_sales"] == json!([])))
    })
    .await?;
    ensure!(before["gateways"][0]["paused_reason"].is_null(), "{before}");
    let bought_atomic = account_balance(&pool, "bought").await?;
    ensure!(bought_atomic == account_balance(&pool, "sold").await?);
    let amount = before["refunded_sales"][0]["net"].as_str().context("net")?;
    let shown = follow_runbook(&pool, RUNBOOK, "Check", &[]).await?;
    ensure_contains(&shown, &format!("sale 3: {amount} USD came back"))?;

    pool.node.run_cli(&["price", "set"], &["110", "--for", "1h"])?;
    let credit_atomic = amount.replace('.', "").parse::<u128>()? * 1_000_000 / 110;
    let values = |sale| [("SALE", sale), ("AMOUNT", amount), ("ACCOUNT", "reserve")];
    follow_runbook(&pool, RUNBOOK, "Refund", &values("1")).await?;
    follow_runbook(&pool, RUNBOOK, "Refund without a credit", &values("2")).await?;
    let again = ["1", "--amount", amount, "--reason=again", "--no-credit"];
    ensure_contains(&pool.node.run_cli(&["gateway", "settle"], &again[..4])?, "nothing to change")?;
    pool.node.cli_error(&["gateway", "settle"], &again)?;
    let left_atomic = account_balance(&pool, "bought").await?;
    ensure!(left_atomic == bought_atomic - credit_atomic);

    let left = format!("{left_atomic}atomic");
    let movement = ["--from", "bought", "--to", "reserve", "--amount", &left, "--reason", "test"];
    pool.node.run_cli(&["pool", "move"], &movement)?;
    let reserve_atomic = account_balance(&pool, "reserve").await?;
    let uncovered = ["3", "--amount", amount, "--reason", "test"];
    ensure!(pool.node.run_cli(&["gateway", "settle"], &uncovered).is_err());
    follow_runbook(&pool, RUNBOOK, "Uncovered refund", &values("3")).await?;
    ensure!(account_balance(&pool, "reserve").await? == reserve_atomic - credit_atomic);
    ensure!(status()?["refunded_sales"] == json!([]));
    ensure!(check_paid_exactly(&pool).await? > 0);
    Ok(())
}

/// Starts a pool with a PayPal gateway. Also returns the secret file, which a restart needs.
async fn start_with(paypal: &Fake) -> Result<(Pool, NamedTempFile)> {
    let secret = NamedTempFile::new()?;
    std::fs::write(secret.path(), SECRET)?;
    let pool = start(options(format!(
        "[gateways.paypal]\nclient_id = {CLIENT_ID:?}\nsecret_file = {:?}\nurl = {:?}\n",
        secret.path(),
        paypal.url()
    )))
    .await?;
    Ok((pool, secret))
}

/// Enables PayPal, and returns the session and address of a miner who is paid through it.
async fn choose_paypal(pool: &Pool) -> Result<(TestBrowser, String)> {
    let node = &pool.node;
    node.apply_settings(GATEWAY_SETTINGS)?;
    node.run_cli(&["price", "set"], &["100", "--for", "1h"])?;
    let owner = Owner::with_work(pool.stratum(), 1).await?;
    let address = owner.address.clone();
    let mut seller = TestBrowser::register(api(node)?, "seller").await?;
    let request = json!({"name": "seller", "purpose": "own", "address": address});
    let challenge = seller.send("POST", "/challenge", request).await?.expect(200)?;
    let text = challenge["text"].as_str().context("text")?;
    for (endpoint, body) in [
        ("ownership", json!({"text": text, "signature": owner.sign(text)?})),
        ("payout-method", json!({"provider": "paypal", "email": EMAIL})),
    ] {
        let path = format!("/addresses/{address}/{endpoint}");
        seller.send("PUT", &path, body).await?.expect(204)?;
    }
    owner.sign_destination(&mut seller).await?;
    let confirmation = [address.as_str(), "--account", EMAIL, "--reason", "test"];
    node.run_cli(&["gateway", "confirm-destination"], &confirmation)?;
    Ok((seller, address))
}

/// Mines a block for the address, and waits until it is settled.
async fn earn(pool: &Pool, address: &str) -> Result<()> {
    // The share that registered the address may have been a block.
    wait::until("a block is found", DEADLINE, || async {
        if pool.api("/api/v1/pool").await?["totals"]["blocks"] != 0 {
            return Ok(Some(()));
        }
        let mut miner = pool.node.connect_miner(address, "finder", "x").await?;
        miner.mine(hashing_options().network_difficulty).await?;
        Ok(None)
    })
    .await?;
    // The ledger can record the block before the daemon has it, and blocks produced at that point
    // would orphan it.
    let blocks = pool.api("/api/v1/blocks?limit=1").await?;
    let hash = blocks["items"][0]["hash"].as_str().context("hash")?;
    wait::until_true("the daemon has the block", || async { pool.network.has_block(hash).await })
        .await?;
    mine_until(pool, "the block is settled", "/api/v1/pool", |response| {
        (response["totals"]["blocks_maturing"] == 0).then_some(())
    })
    .await
}

/// Kills the node while it waits for PayPal's response, follows the runbook's checks once the sale is
/// unknown, and returns the sale's key.
async fn lose_outcome(pool: &mut Pool, paypal: &Fake, id: u64) -> Result<String> {
    let hanging = tokio::time::timeout(DEADLINE, paypal.until_hanging()).await;
    hanging.with_context(|| format!("sale {id} was not sent: {}", pool.node_log()))?;
    pool.kill_node().await;
    pool.start_node(&[]).await?;
    let pool = &*pool;
    let key = wait::until("the sale is unknown", DEADLINE, || async {
        let status = pool.node.run_cli_json(&["gateway", "status"], &[])?;
        let sale = &status["open_sales"][0];
        ensure!(sale["id"] == id && sale["status"] == "unknown", "{status}");
        Ok(sale["key"].as_str().map(str::to_owned))
    })
    .await?;
    let shown = follow_runbook(pool, RUNBOOK, "Check", &[]).await?;
    ensure_contains(&shown, "unknown")?;
    ensure_contains(&shown, &key)?;
    ensure_contains(&shown, &format!("sale {id}: request rejected"))?;
    Ok(key)
}

async fn account_balance(pool: &Pool, name: &str) -> Result<u128> {
    let response = pool.api("/api/v1/pool").await?;
    atomic(&response["accounts"][format!("{name}_atomic")]).with_context(|| name.to_owned())
}
