//! Monero is added only after its network and address are verified, and can be moved to another
//! wallet.

use anyhow::{Context, Result, ensure};
use raftpool_monero_chain::regtest::RegtestWallet;
use raftpool_monero_chain::{COINBASE_LOCK_BLOCKS, regtest};
use raftpool_monero_payout::PAYOUT_STABILITY_BLOCKS;
use raftpool_testkit::free_address;
use raftpool_tests::command::ensure_contains;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::scenario::atomic;
use raftpool_tests::wait;

use crate::ci::monero::fixture::{COIN, MoneroFixture};

const CREDIT_ATOMIC: u64 = 2_000_000_000_000;
const MOVE: [&str; 2] = ["pool", "move-wallet"];
const CHANGE: [&str; 4] = ["--coin", COIN, "--reason", "test"];

#[tokio::test(flavor = "multi_thread")]
async fn monero_is_added_only_when_verified_and_can_change_wallets() -> Result<()> {
    let mut fixture = MoneroFixture::start().await?;
    let result = run(&fixture).await;
    if result.is_err() {
        fixture.report().await;
    }
    result
}

async fn run(fixture: &MoneroFixture) -> Result<()> {
    let first = fixture.pool.member(1)?;
    let node = &first.process;
    fixture.step("add the coin");
    add(fixture, node).await?;

    fixture.step("correct the unused coin");
    let root = fixture.pool.root();
    let second = RegtestWallet::start(&root.join("second"), &fixture.daemon).await?;
    move_wallet(fixture, node, &fixture.wallet, &second).await?;
    let paid = pay(fixture, node, &second, 1).await?;

    fixture.step("move the coin that is in use");
    let third = RegtestWallet::start(&root.join("third"), &fixture.daemon).await?;
    move_wallet(fixture, node, &second, &third).await?;
    drop(second);
    let apply = [&CHANGE[..], &["--apply"]].concat();
    node.retry_cli(&["payout", "reconcile"], &apply).await?;
    node.run_cli(&["payout", "resume"], &[&CHANGE[..], &["--pause=wallet-move"]].concat())?;
    let total = pay(fixture, node, &third, 2).await?;
    ensure!(paid < total && total <= 2 * CREDIT_ATOMIC, "{paid} {total}");
    node.verify_ledger()
}

/// Adds the coin, after checking that it is not added with a wrong address, without a daemon or
/// without a wallet.
async fn add(fixture: &MoneroFixture, node: &NodeProcess) -> Result<()> {
    let (right, wrong) = (fixture.wallet.address().as_str(), regtest::address(7));
    let third = fixture.pool.member(3)?;
    let third = &third.process;
    fixture.configure(third, false)?;
    replace_in_config(third, right, wrong.as_str())?;
    restart(third).await?;
    wait_until_reported(third, "this node has no [coins.monero.wallet] section").await?;

    fixture.configure(node, true)?;
    replace_in_config(node, right, wrong.as_str())?;
    restart(node).await?;
    wait_until_reported(node, &format!("but the wallet's address is {right}")).await?;

    let (url, unreachable) = (fixture.daemon.url(), format!("http://{}", free_address()));
    replace_in_config(node, wrong.as_str(), right)?;
    replace_in_config(node, &url, &unreachable)?;
    restart(node).await?;
    wait_until_reported(node, "no daemon has confirmed coins.monero.pool.network").await?;

    replace_in_config(node, &unreachable, &url)?;
    restart_and_mine(fixture, node).await?;
    wait::until_ok("node 3 reports its address", || async {
        ensure_contains(&third.log(), &format!("but the ledger has {right}"))
    })
    .await?;
    ensure!(third.for_coin(COIN)?.stratum().is_none(), "node 3 mines");
    Ok(())
}

/// Waits until the cluster status reports `cause`, and checks that the coin is neither added nor
/// mined.
async fn wait_until_reported(node: &NodeProcess, cause: &str) -> Result<()> {
    let config = node.config_file().display().to_string();
    wait::until_ok(cause, || async {
        let status = raftpool_tests::command::run(&["cluster", "status", &config])?;
        ensure_contains(&String::from_utf8(status.stdout)?, cause)
    })
    .await?;
    let coins = node.api("/api/v1/coins").await?;
    ensure!(coins["coins"][1].is_null(), "it was added: {coins}");
    ensure!(node.for_coin(COIN)?.stratum().is_none(), "it is mined");
    Ok(())
}

async fn move_wallet(
    fixture: &MoneroFixture,
    node: &NodeProcess,
    old: &RegtestWallet,
    new: &RegtestWallet,
) -> Result<()> {
    replace_in_config(node, old.address().as_str(), new.address().as_str())?;
    ensure_contains(&node.cli_error(&MOVE, &CHANGE)?, "but the wallet's address")?;
    replace_in_config(node, &old.url(), &new.url())?;
    let password_file = node.config_file().with_file_name("monero-password");
    std::fs::write(password_file, &new.login().password)?;
    wait::until_ok("the coin moves", || async {
        acknowledge_strays(node)?;
        node.run_cli(&MOVE, &[&CHANGE[..], &["--yes"]].concat())
    })
    .await?;
    wait::until_true("node 1 stops mining", || async {
        ensure_contains(&node.log(), &format!("moved from {}", old.address()))?;
        Ok(fixture.first.stratum().is_none())
    })
    .await?;
    restart_and_mine(fixture, node).await
}

/// Acknowledges the blocks with which the test funds a wallet, which the scanner reports as stray.
fn acknowledge_strays(node: &NodeProcess) -> Result<()> {
    let listed = node.run_cli_json(&["block", "list-stray"], &["--coin", COIN])?;
    for block in listed["blocks"].as_array().context("blocks")? {
        let hash = block["hash"].as_str().context("hash")?;
        node.run_cli(&["block", "acknowledge"], &[&[hash][..], &CHANGE].concat())?;
    }
    Ok(())
}

/// Credits the payee, funds the wallet, and waits for payout `id`. Returns the total that the payee
/// has received, after checking it against the ledger.
async fn pay(
    fixture: &MoneroFixture,
    node: &NodeProcess,
    wallet: &RegtestWallet,
    id: u64,
) -> Result<u64> {
    let (payee, credit) = (fixture.payee.address().as_str(), format!("{CREDIT_ATOMIC}atomic"));
    fixture.daemon.generate(1, wallet.address()).await?;
    fixture.generate(COINBASE_LOCK_BLOCKS + 5).await?;
    let before = fixture.payee_balance().await?;
    let adjustment = [payee, "--credit", &credit, "--account=deposits", "--force"];
    node.run_cli(&["miner", "adjust"], &[&adjustment[..], &CHANGE].concat())?;
    wait::until_true("the payee's wallet has the payout", || async {
        fixture.generate(1).await?;
        fixture.payee_balance().await?;
        let outputs = fixture.payee.client().unspent_outputs().await?;
        let in_blocks: u64 = outputs.iter().map(|it| it.amount_atomic).sum();
        Ok(in_blocks > before)
    })
    .await?;
    fixture.generate(PAYOUT_STABILITY_BLOCKS + 1).await?;
    let is_done = |list: &serde_json::Value| {
        list["items"][0]["id"] == id && list["items"][0]["status"] == "confirmed"
    };
    let confirmed = fixture.until("the payout is confirmed", "/api/v1/payouts", is_done);
    confirmed.await?;
    let received = fixture.payee_balance().await?;
    let miner = fixture.first.api(&format!("/api/v1/miners/{payee}")).await?;
    let is_exact = atomic(&miner["paid_atomic"]) == Some(received.into());
    ensure!(is_exact, "the payee has {received}: {miner}");
    Ok(received)
}

fn replace_in_config(node: &NodeProcess, old: &str, new: &str) -> Result<()> {
    node.replace_in_config(&format!("\"{old}\""), &format!("\"{new}\""))
}

async fn restart(node: &NodeProcess) -> Result<()> {
    ensure!(node.stop().await, "{} did not stop cleanly", node.name());
    node.start(&[]).await
}

/// Restarts node 1 and makes it the leader, because the other nodes are not restarted after a move.
async fn restart_and_mine(fixture: &MoneroFixture, node: &NodeProcess) -> Result<()> {
    restart(node).await?;
    fixture.first.wait_for_stratum().await?;
    fixture.pool.retry_command(&["transfer"], &["1"]).await
}
