//! Operator commands for Monero, and the dashboard's coin switcher in Chromium
//! (`dashboard/e2e/coins.mjs`), which needs a pool with two coins.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};
use raftpool_tests::command::{ensure_contains, run, run_cli};
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{PoolOptions, tail};
use raftpool_tests::{configuration, wait};
use serde_json::Value;
use tokio::task::{JoinHandle, spawn_blocking};

use super::fixture::{COIN, MoneroFixture};

pub fn back_up(fixture: &MoneroFixture) -> Result<PathBuf> {
    let first = fixture.pool.member(1)?;
    let created = first.process.run_cli(&["backup", "create"], &[])?;
    let (name, _) = created.split_once(": ").context("the backup's name")?;
    Ok(first.directory().join("backups").join(name))
}

/// Verifies, exports and replays the ledger, and runs `doctor`.
pub async fn inspect(fixture: &MoneroFixture) -> Result<()> {
    fixture.pool.wait_for_same_ledger().await?;
    let first = fixture.pool.member(1)?;
    let node = &first.process;
    let export = fixture.pool.root().join("monero.jsonl").display().to_string();
    node.run_cli(&["ledger", "export"], &["--coin", COIN, "--output", &export])?;
    let payee = fixture.payee.address().as_str();
    ensure_contains(&std::fs::read_to_string(&export)?, payee)?;
    let replayed = run_cli(&["ledger", "replay", export.as_str()])?;
    ensure_contains(&replayed, "every balance is the sum of its entries")?;

    // The exit code also depends on the host.
    let config = node.config_file().display().to_string();
    let output = run(&["doctor", config.as_str(), "--output", "json"])?;
    let findings: Vec<Value> =
        serde_json::from_slice(&output.stdout).with_context(|| format!("doctor: {output:?}"))?;
    let printed = String::from_utf8_lossy(&output.stdout);
    for subject in ["coins.monero.daemon", "coins.monero.wallet"] {
        let found = findings.iter().find(|it| it["subject"] == subject);
        let is_fine = found.is_some_and(|it| it["severity"] == "fine");
        ensure!(is_fine, "doctor on {subject}: {printed}");
    }
    let public = format!("{printed}{}", node.log());
    for login in [fixture.daemon.login(), fixture.wallet.login()] {
        ensure!(!public.contains(&login.password), "a password was printed");
    }
    Ok(())
}

/// Restores a backup from before the payout. The restored ledger must not pay the block again.
pub async fn restore(fixture: &MoneroFixture, backup: &Path, payout: &Value) -> Result<()> {
    let pool = &fixture.pool;
    for member in pool.members() {
        member.process.kill().await;
    }
    let directory = pool.root().join("restored");
    std::fs::create_dir(&directory)?;
    let node = NodeProcess::new("restored", &directory, Vec::new())?;
    let (addresses, password) = (&pool.network.addresses, pool.network.password_file());
    let text = configuration::standalone(&PoolOptions::default(), addresses, password);
    let text = text.replace("[node]\n", "[node]\nid = 9\n");
    std::fs::write(node.config_file(), text)?;
    fixture.configure(&node, true)?;
    node.run_cli(&["backup", "restore"], &[&backup.display().to_string()])?;
    node.start(&[]).await?;
    let reconciled = reconcile(fixture, &node, payout).await;
    reconciled.with_context(|| format!("the restored node's log:\n{}", tail(&node.log(), 40)))
}

async fn reconcile(fixture: &MoneroFixture, node: &NodeProcess, payout: &Value) -> Result<()> {
    let hash = payout["tx_hash"].as_str().context("the payout's hash")?;
    let amount = payout["transfer_atomic"].as_str().context("its amount")?;
    let (command, payee) = (["payout", "reconcile"], fixture.payee.address());
    wait::until_ok("reconciliation finds the payout", || async {
        ensure_contains(&node.run_cli(&command, &["--coin", COIN])?, hash)
    })
    .await?;
    // The wallet does not know the transaction's recipients.
    let paid = format!("{hash}:{payee}:{amount}atomic");
    let apply = ["--coin", COIN, "--apply", "--reason", "restored"];
    node.run_cli(&command, &[&apply[..], &["--paid", paid.as_str()]].concat())?;

    let monero = node.for_coin(COIN)?;
    let miner = monero.api(&format!("/api/v1/miners/{payee}")).await?;
    ensure!(miner["paid_atomic"] == amount, "{amount} was paid: {miner}");
    let found = node.run_cli(&command, &["--coin", COIN])?;
    ensure_contains(&found, "no executed transaction is missing")?;
    node.verify_ledger()
}

/// Starts the browser in the background, against node 1.
pub fn switch_coins(fixture: &MoneroFixture) -> Result<JoinHandle<Result<()>>> {
    let api = fixture.first.addresses().context("node 1 is down")?.api;
    let url = format!("http://{api}");
    Ok(spawn_blocking(move || {
        let status = Command::new("node")
            .args(["--test-reporter=spec", "e2e/coins.mjs", &url, "--quick"])
            .current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../dashboard"))
            .stdin(Stdio::null())
            .status()
            .context("cannot run node")?;
        ensure!(status.success(), "the coin switch failed: {status}");
        Ok(())
    }))
}
