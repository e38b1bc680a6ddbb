//! A cluster whose only coin is Monero.

use std::path::Path;

use anyhow::{Context, Result, ensure};
use raftpool_server::config::Config;
use raftpool_tests::command::{ensure_contains, run, run_cli};
use raftpool_tests::devnet::SimulatedNetwork;
use raftpool_tests::processes::{PoolOptions, tail};
use raftpool_tests::wait;
use serde_json::{Value, json};

use super::three_voters::{Pool, until_ready};
use crate::ci::monero::privacy;
use crate::full::stranger::shared_address::send_garbage;

#[tokio::test(flavor = "multi_thread")]
async fn cluster_without_xelis_mines_and_pays() -> Result<()> {
    with_pool(async |pool, root| {
        // The stranger and the miner have the same IP address.
        send_garbage(pool.nodes[1].wait_for_stratum().await?).await?;
        pool.mine_and_pay().await?;
        privacy::check_routes(&pool.nodes[1], "/api/v1", pool.payee.address()).await?;
        check_commands(pool, root).await
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn cluster_knows_nothing_of_xelis_until_it_is_added() -> Result<()> {
    with_pool(async |pool, root| {
        check_knows_only_monero(pool).await?;
        add_xelis(pool, root).await
    })
    .await
}

/// Prints the nodes' logs if the test fails.
async fn with_pool(test: impl AsyncFnOnce(&Pool, &Path) -> Result<()>) -> Result<()> {
    let directory = tempfile::tempdir()?;
    let mut pool = Pool::start_chain(directory.path()).await?;
    let result = async {
        pool.form_cluster(directory.path(), Ok).await?;
        for node in &pool.nodes {
            until_ready(node, "/readyz").await?;
        }
        test(&pool, directory.path()).await
    };
    result.await.inspect_err(|_| {
        for node in &pool.nodes {
            println!("===== {}\n{}", node.name(), tail(&node.log(), 40));
        }
    })
}

async fn check_knows_only_monero(pool: &Pool) -> Result<()> {
    let monero = json!({
        "name": "monero", "display_name": "Monero", "symbol": "XMR", "decimals": 12,
        "is_default": true, "closure": null,
    });
    for node in &pool.nodes {
        let coins = node.api("/api/v1/coins").await?;
        ensure!(coins["coins"] == json!([monero]), "{coins}");
    }
    let node = &pool.nodes[0];
    node.retry_cli(&["cluster", "status"], &[]).await?;
    let api = node.addresses().context("node 1 is down")?.api;
    let page = reqwest::get(format!("http://{api}/")).await?.text().await?;
    ensure_contains(&page, r#"id="default-coin">{"name":"monero""#)?;
    ensure!(node.api_if_found("/api/v1/coins/xelis/pool").await?.is_none(), "XELIS is served");
    let stats = node.api("/stats").await?;
    ensure!(stats["config"]["symbol"] == "XMR", "{stats}");
    ensure!(node.metric(r#"raftpool_coin_unit_atomic{symbol="XMR"}"#).await? == 1e12);
    ensure_no_xelis(&node.metrics().await?)
}

async fn check_commands(pool: &Pool, root: &Path) -> Result<()> {
    let node = &pool.nodes[0];
    wait::until_ok("the history has the payout", || async {
        ensure_contains(&node.run_cli(&["payout", "history"], &[])?, " XMR")
    })
    .await?;
    for command in [["payout", "status"], ["pool", "accounts"], ["pool", "show"]] {
        ensure_no_xelis(&node.run_cli(&command, &[])?)?;
    }
    node.run_cli(&["payout", "pause"], &["--reason", "needs no --coin"])?;
    node.run_cli(&["backup", "create"], &[])?;
    node.verify_ledger()?;
    let export = root.join("export.jsonl").display().to_string();
    node.run_cli(&["ledger", "export"], &["--output", &export])?;
    ensure_contains(&run_cli(&["ledger", "replay", &export])?, "ledger of monero")?;

    // The exit code also depends on the host.
    let file = node.config_file();
    let output = run(&["doctor", &file.display().to_string(), "--output", "json"])?;
    let findings: Vec<Value> = serde_json::from_slice(&output.stdout)?;
    for subject in ["daemon", "wallet"] {
        let is_fine = |it: &Value| it["subject"] == subject && it["severity"] == "fine";
        ensure!(findings.iter().any(is_fine), "doctor on {subject}: {findings:?}");
    }

    let coin = Config::load(&file, [])?.coin(None)?;
    let time = coin.kind.clocks(&coin.chain())?[0].time().await.context("no chain time")?;
    let tip = pool.daemon.client().tip().await?;
    ensure!(time.top_ms == tip.timestamp * 1_000 && time.stable_ms <= time.top_ms, "{time:?}");
    Ok(())
}

/// XELIS cannot take Monero's place, but can be added like any other coin.
async fn add_xelis(pool: &Pool, root: &Path) -> Result<()> {
    let xelis = SimulatedNetwork::start(root, &PoolOptions::default()).await?;
    let (addresses, node) = (&xelis.addresses, &pool.nodes[2]);
    let sections = format!(
        "[pool]\nnetwork = \"devnet\"\naddress = {:?}\n[daemon]\nurls = [{:?}]\n\
         [wallet]\nurl = {:?}\nusername = \"pool\"\npassword_file = {:?}\n\
         [stratum]\nlisten = [\"127.0.0.1:0\"]\n",
        addresses.pool_address,
        addresses.daemon,
        addresses.wallet,
        xelis.password_file()
    );
    ensure!(node.stop().await, "node 3 did not stop cleanly");
    let original = std::fs::read_to_string(node.config_file())?;
    let mut replaced: toml::Table = original.parse()?;
    replaced.extend(sections.parse::<toml::Table>()?);
    replaced.remove("options");
    std::fs::write(node.config_file(), replaced.to_string())?;
    let log = node.start_expecting_failure().await?;
    ensure_contains(&log, "pool.coin is xelis, but the ledger has monero")?;

    let added = format!("\n{sections}").replace("\n[", "\n[coins.xelis.");
    std::fs::write(node.config_file(), original + &added)?;
    node.start(&[]).await?;
    until_ready(node, "/api/v1/coins/xelis/readyz").await?;
    until_ready(node, "/readyz").await?;
    let history = |options: &[&str]| node.run_cli(&["payout", "history"], options);
    ensure!(history(&["--coin", "xel"])? == "coin: xelis\nno payouts\n");
    ensure!(history(&[])?.starts_with("coin: monero\n"));
    node.verify_ledger()
}

fn ensure_no_xelis(text: &str) -> Result<()> {
    let is_about_xelis = |line: &&str| {
        let mut words = line.split(|c: char| !c.is_ascii_alphanumeric());
        words.any(|word| ["xel", "xelis", "topoheight"].contains(&word.to_lowercase().as_str()))
    };
    let mut lines = text.lines().filter(|line| !line.starts_with("# HELP"));
    let found = lines.find(is_about_xelis);
    ensure!(found.is_none(), "{found:?}");
    Ok(())
}
