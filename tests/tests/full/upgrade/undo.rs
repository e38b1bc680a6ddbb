//! What the previous release has left waiting is undone after the upgrade (guarantee P12).

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use anyhow::{Context, Result, ensure};
use raftpool_base::time::{DAY_MS, HOUR_MS};
use raftpool_gateway::fake::{CLIENT_ID, Fake, SECRET};
use raftpool_ledger::{COMMAND_VERSION, Clock};
use raftpool_server::system::now_ms;
use raftpool_tests::account::TestBrowser;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::owner::Owner;
use raftpool_tests::processes::{MINERS, PoolOptions};
use raftpool_tests::scenario::{PoolView, executed};
use raftpool_tests::upgrade::{Release, UpgradeBinaries};
use raftpool_tests::wait;
use serde_json::{Value, json};
use tempfile::NamedTempFile;

use crate::fixtures::accounts::{api, text};
use crate::fixtures::runbooks::run_all;

const XEL: u64 = 100_000_000;
const EMAIL: &str = "seller@example.org";
const SETTINGS: &str = "payout_approval_above_atomic = 10000000000\n\
    gateway = { providers = [\"paypal\"], first_max_minor = 50000, approval_above_minor = 10000 }";

/// PayPal rejects a search that starts in its future, so its time must move with the pool's.
#[derive(Default)]
struct ProviderClock {
    ahead_ms: AtomicU64,
}

impl Clock for ProviderClock {
    fn now_ms(&self) -> u64 {
        now_ms() + self.ahead_ms.load(Ordering::Relaxed)
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_payout_a_sale_and_a_hold_of_the_previous_release_are_undone() -> Result<()> {
    let clock = Arc::new(ProviderClock::default());
    let paypal = Fake::paypal(clock.clone()).await?;
    paypal.set_balance(0);
    let files = UpgradeBinaries::launchers(&Release::Previous.program()?)?;
    let (pool, _secret) = start(&files, &paypal).await?;
    let member = pool.member(pool.leader().await?)?;
    let view = PoolView { network: &pool.network, node: &member.process };
    let seller = enrol_seller(view).await?;
    let held = Owner::with_work(stratum(view)?, 2).await?.address.clone();
    let [mistaken, bystander] = MINERS;

    pool.network.fund_wallet(260 * XEL).await?;
    run(view, "pool move --from deposits --to reserve --amount 260XEL").await?;
    run(view, "payout pause").await?;
    let mistake = credit(view, mistaken, 250).await?;
    for (address, coins) in [(bystander, 5), (&held, 3), (&seller, 2)] {
        credit(view, address, coins).await?;
    }
    run(view, &format!("payout hold {held}")).await?;
    run(view, "payout resume").await?;
    until(view, "payout", |status| status["open_payouts"][0]["awaits_approval"] == true).await?;
    until(view, "gateway", |status| status["open_sales"][0]["awaits_approval"] == true).await?;
    run(view, "gateway approve 1").await?;
    until(view, "gateway", |status| status["open_sales"] == json!([])).await?;
    ensure!(paypal.unfunded_payments().len() == 1, "the approved sale was not attempted");

    upgrade(&pool, &files).await?;
    until(view, "gateway", |status| status["approved_sales"][0]["sale"]["id"] == 1).await?;
    ensure_contains(&view.node.run_cli(&["gateway", "status"], &[])?, "sale 1, approved by")?;
    ensure_contains(&view.node.run_cli(&["miner", "show"], &[&seller])?, "sale 1, approved by")?;
    run(view, "gateway reject 1").await?;
    let reversed = run(view, &format!("pool reverse {mistake}")).await?;
    ensure_contains(&reversed, "stopped 250.00000000 XEL")?;
    run(view, &format!("payout unhold {held}")).await?;
    check_chain(view, &[(bystander, 5), (&held, 3)]).await?;

    paypal.set_balance(1_000_000);
    clock.ahead_ms.store(DAY_MS + HOUR_MS, Ordering::Relaxed);
    pool.advance_clocks(DAY_MS + HOUR_MS).await?;
    run(view, "price set 100 --for 1h").await?;
    pool.run_duties(DAY_MS + HOUR_MS).await?;
    until(view, "gateway", |status| status["open_sales"][0]["awaits_approval"] == true)
        .await
        .with_context(|| format!("{:?}", view.node.run_cli(&["miner", "show"], &[&seller])))?;
    ensure!(paypal.charges().is_empty(), "PayPal has paid {:?}", paypal.charges());
    Ok(())
}

/// Starts three nodes of the previous release. Also returns the secret file, which a restart needs.
async fn start(
    files: &UpgradeBinaries,
    paypal: &Fake,
) -> Result<(Arc<ClusterPool>, NamedTempFile)> {
    let secret = NamedTempFile::new()?;
    std::fs::write(secret.path(), SECRET)?;
    let sections = format!(
        "[gateways.paypal]\nclient_id = {CLIENT_ID:?}\nsecret_file = {:?}\nurl = {:?}\n",
        secret.path(),
        paypal.url()
    );
    let pool = ClusterPool::start(ClusterOptions {
        program: Some(files.old.clone()),
        // No share may happen to be a block, whose reward would change the balances.
        pool: PoolOptions { has_accounts: true, sections, ..PoolOptions::default() },
        election_timeout_ms: 1_500,
        has_clock_file: true,
        time_lapse_from_ms: Some(now_ms()),
        ..ClusterOptions::plain()
    })
    .await?;
    pool.network.produce_blocks(2).await?;
    Ok((pool, secret))
}

/// The waiting payments raise alarms, so the pool is not healthy between the restarts.
async fn upgrade(pool: &ClusterPool, files: &UpgradeBinaries) -> Result<()> {
    for member in pool.members() {
        ensure!(member.process.stop().await, "node {} did not stop cleanly", member.id);
        std::fs::copy(&files.new, member.program())?;
        member.process.start(&[]).await?;
        pool.leader().await?;
    }
    if Release::Previous.command_version() < COMMAND_VERSION {
        pool.retry_command(&["finalize"], &[]).await?;
    }
    Ok(())
}

fn stratum(pool: PoolView<'_>) -> Result<SocketAddr> {
    pool.node.addresses().and_then(|all| all.stratum.first().copied()).context("no Stratum port")
}

/// Enables PayPal, and returns the address of a miner who is paid through it.
async fn enrol_seller(pool: PoolView<'_>) -> Result<String> {
    pool.node.apply_settings(SETTINGS)?;
    run(pool, "price set 100 --for 1h").await?;
    let owner = Owner::with_work(stratum(pool)?, 1).await?;
    let address = owner.address.clone();
    let mut seller = TestBrowser::register(api(pool.node)?, "seller").await?;
    let request = json!({"name": "seller", "purpose": "own", "address": address});
    let challenge = text(&seller.send("POST", "/challenge", request).await?.expect(200)?["text"])?;
    for (endpoint, body) in [
        ("ownership", json!({"text": challenge, "signature": owner.sign(&challenge)?})),
        ("payout-method", json!({"provider": "paypal", "email": EMAIL})),
    ] {
        let path = format!("/addresses/{address}/{endpoint}");
        seller.send("PUT", &path, body).await?.expect(204)?;
    }
    owner.sign_destination(&mut seller).await?;
    run(pool, &format!("gateway confirm-destination {address} --account {EMAIL}")).await?;
    Ok(address)
}

/// Runs a command that changes the ledger, and returns its output.
async fn run(pool: PoolView<'_>, command: &str) -> Result<String> {
    let command = format!("raftpool {command} --reason TEXT");
    run_all(pool, [command.as_str()].into_iter(), &[]).await
}

/// Returns the log index of the credit.
async fn credit(pool: PoolView<'_>, address: &str, coins: u64) -> Result<u64> {
    let command = format!("miner adjust {address} --credit {coins}XEL --account reserve");
    let output = run(pool, &command).await?;
    let (_, index) = output.split_once("log index ").with_context(|| output.clone())?;
    Ok(index.trim().parse()?)
}

/// Advances the chain until `payout status` or `gateway status` meets the condition.
async fn until(pool: PoolView<'_>, command: &str, is_met: fn(&Value) -> bool) -> Result<()> {
    wait::until_ok(command, || async {
        pool.network.produce_blocks(1).await?;
        let status = pool.node.run_cli_json(&[command, "status"], &[])?;
        ensure!(is_met(&status), "{status}");
        Ok(())
    })
    .await
}

/// Waits until the chain has paid exactly these addresses their coins, less the network fee.
async fn check_chain(pool: PoolView<'_>, expected: &[(&str, u64)]) -> Result<()> {
    wait::until_ok("the others are paid", || async {
        pool.network.produce_blocks(1).await?;
        let (paid, _) = executed(pool.network).await?;
        let is_paid = |(address, coins): &(&str, u64)| {
            paid.get(*address).is_some_and(|it| it.div_ceil(XEL.into()) == u128::from(*coins))
        };
        ensure!(paid.len() == expected.len() && expected.iter().all(is_paid), "{paid:?}");
        Ok(())
    })
    .await
}
