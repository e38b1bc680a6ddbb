//! The current binary opens data directories written by earlier releases and reads their ledgers.
//!
//! `tests/testdata/data-directories` has one recording per store format and one per release since
//! 0.2.0, each with that release's report on its ledger. `UPDATE_EXPECT=1` records the previous
//! release if it is missing. Existing recordings are never rewritten.

pub(crate) mod buckets;
mod coins;
mod record;

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};
use raftpool_ledger::{COMMAND_VERSION, COMMAND_VERSION_MIN};
use raftpool_store::FORMAT_VERSION;
use raftpool_testkit::is_updating;
use raftpool_tests::account::{PASSWORD, TestBrowser};
use raftpool_tests::command::{ensure_contains, run, run_cli};
use raftpool_tests::configuration;
use raftpool_tests::devnet::SimulatedNetwork;
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{MINERS, PoolOptions};
use raftpool_tests::upgrade::Release;
use raftpool_tests::wait;
use serde_json::Value;
use tempfile::TempDir;

struct Recording {
    name: &'static str,
    store_format: u32,
    finalized_version: u32,
    contents: Contents,
}

/// The contents of a recording. Each level includes the preceding ones.
#[derive(Clone, Copy, PartialEq, PartialOrd)]
enum Contents {
    /// Shares, blocks and payouts.
    Ledger,
    /// Accounts with their key, incentives, a backup and an export.
    Accounts,
    /// Monero, a sale, and a pruned month of each coin.
    Coins,
}

/// The previous release must be last.
const RECORDED: [Recording; 11] = [
    Recording {
        name: "version-3",
        store_format: 3,
        finalized_version: 1,
        contents: Contents::Ledger,
    },
    Recording {
        name: "release-0.2.0",
        store_format: 3,
        finalized_version: 3,
        contents: Contents::Accounts,
    },
    Recording {
        name: "release-0.3.0",
        store_format: 3,
        finalized_version: 11,
        contents: Contents::Coins,
    },
    Recording {
        name: "release-0.4.0",
        store_format: 3,
        finalized_version: 12,
        contents: Contents::Coins,
    },
    Recording {
        name: "release-0.5.0",
        store_format: 3,
        finalized_version: 13,
        contents: Contents::Coins,
    },
    Recording {
        name: "release-0.6.0",
        store_format: 3,
        finalized_version: 14,
        contents: Contents::Coins,
    },
    Recording {
        name: "release-0.7.0",
        store_format: 3,
        finalized_version: 15,
        contents: Contents::Coins,
    },
    Recording {
        name: "release-0.8.0",
        store_format: 3,
        finalized_version: 16,
        contents: Contents::Coins,
    },
    Recording {
        name: "release-0.9.0",
        store_format: 3,
        finalized_version: 17,
        contents: Contents::Coins,
    },
    Recording {
        name: "release-0.10.0",
        store_format: 3,
        finalized_version: 18,
        contents: Contents::Coins,
    },
    Recording {
        name: "release-0.11.0",
        store_format: 3,
        finalized_version: 19,
        contents: Contents::Coins,
    },
];
const COINS: [&str; 2] = ["xelis", "monero"];
/// Size limit per recording, because they are checked into the repository.
const BYTES_MAX: u64 = 400 << 10;
/// The entry limits are low enough that the directory contains a snapshot.
const STORAGE: &str = "[storage]\nsnapshot_entries = 20\nlog_entries_kept = 10\n\
                       [backup]\ndirectory = \"backups\"\nafter_payouts = false\nkeep = 1\n";

fn recording_path(name: &str, extension: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("testdata/data-directories")
        .join(format!("{name}.{extension}"))
}

fn export_name(coin: &str) -> String {
    match coin {
        "xelis" => "export.jsonl".into(),
        _ => format!("export-{coin}.jsonl"),
    }
}

fn tar(arguments: &[&str], archive: &Path, directory: &Path) -> Result<()> {
    let mut command = Command::new("tar");
    command.arg("--file").arg(archive);
    command.arg("--directory").arg(directory).args(arguments);
    let output = command.output().context("run tar")?;
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "tar: {errors}");
    Ok(())
}

/// Extracts a recording, and creates a new simulated network and a stopped node for it.
async fn extract(
    name: &str,
    has_accounts: bool,
) -> Result<(TempDir, SimulatedNetwork, NodeProcess)> {
    let directory = tempfile::tempdir()?;
    let options = PoolOptions { has_accounts, ..PoolOptions::default().without_gap() };
    let network = SimulatedNetwork::start(directory.path(), &options).await?;
    let text = configuration::standalone(&options, &network.addresses, network.password_file());
    let node = NodeProcess::new("node", directory.path(), Vec::new())?;
    std::fs::write(node.config_file(), text + STORAGE)?;
    let archive = recording_path(name, "tar.gz");
    tar(&["--extract", "--gzip"], &archive, directory.path())?;
    Ok((directory, network, node))
}

/// Starts the node and returns its stratum address.
async fn serve(node: &NodeProcess) -> Result<SocketAddr> {
    node.start(&[]).await?;
    node.wait_for_stratum().await
}

fn latest_backup(directory: &Path) -> Result<String> {
    let mut backups = raftpool_store::list_backups(&directory.join("backups"))?;
    let backup = backups.pop().context("no backup")?;
    Ok(backup.path.display().to_string())
}

/// Returns the coins that have a pruned segment in the output of `ledger archive`.
fn pruned_coins(status: &Value) -> Vec<&str> {
    let is_pruned = |coin: &&str| {
        let mut segments = status["segments"].as_array().into_iter().flatten();
        segments.any(|it| it["coin"] == *coin && it["stage"] == "pruned")
    };
    COINS.into_iter().filter(is_pruned).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn every_supported_version_has_a_small_recording() -> Result<()> {
    let [.., newest] = RECORDED;
    let is_current = newest.store_format + 1 >= FORMAT_VERSION;
    ensure!(is_current, "a released format is missing");
    let previous = format!("release-{}", Release::Previous.version());
    ensure!(newest.name == previous, "{previous} is missing");
    if is_updating() && !recording_path(&previous, "tar.gz").exists() {
        record::record(&previous).await?;
    }
    for Recording { name, .. } in RECORDED {
        let size = std::fs::metadata(recording_path(name, "tar.gz"));
        let size = size.with_context(|| format!("{name} is missing"))?.len();
        ensure!(size <= BYTES_MAX, "{name} has {size} bytes");
    }
    Ok(())
}

/// Returns the oldest row of each list in a miner's history.
async fn oldest_history_rows(node: &NodeProcess) -> Result<Vec<Value>> {
    let mut rows = Vec::new();
    for list in ["statement", "rewards", "payouts"] {
        let page = node.api(&format!("/api/v1/miners/{}/{list}", MINERS[1])).await?;
        let oldest = page["items"].as_array().and_then(|items| items.last());
        rows.push(oldest.with_context(|| format!("no {list}: {page}"))?.clone());
    }
    Ok(rows)
}

/// Waits until the node's only findings are those caused by the test's configuration and network.
/// Returns its status.
async fn wait_until_settled(node: &NodeProcess, contents: Contents) -> Result<Value> {
    let expected: &[&str] = match contents {
        Contents::Ledger | Contents::Accounts => &[],
        Contents::Coins => &[
            "1/gateway_unavailable",
            "PriceUnavailable",
            "no_channel",
            "monero/1/not_serving",
            // The recorded price has expired, so the seller's payout is due on a chain that differs
            // from the recorded one.
            "1/nonce_behind",
            "1/standstill",
            "1/wallet_check",
        ],
    };
    let config = node.config_file().display().to_string();
    wait::until_ok("the node has no other findings", || async {
        let output = run(&["cluster", "status", &config, "--output=json"])?;
        let status: Value = serde_json::from_slice(&output.stdout)?;
        let mut findings = status["findings"].as_array().into_iter().flatten();
        let is_expected = findings.all(|it| expected.iter().any(|key| it["key"] == *key));
        let is_settled = output.status.success() || (!expected.is_empty() && is_expected);
        ensure!(is_settled, "{status}");
        Ok(status)
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn every_recorded_ledger_opens_and_accepts_new_shares() -> Result<()> {
    for recording in RECORDED {
        let Recording { name, contents, .. } = recording;
        let (_directory, _network, node) = extract(name, contents >= Contents::Accounts).await?;
        let expected = std::fs::read_to_string(recording_path(name, "txt"))?;
        let verified = node.run_cli(&["ledger", "verify"], &[])?;
        ensure!(verified == expected, "{name}: {verified}");

        // The chain differs from the recorded one, which does not prevent mining.
        let stratum = serve(&node).await?;
        let totals = node.api("/api/v1/pool").await?["totals"].clone();
        let has_history =
            totals["blocks"].as_u64() > Some(1) && totals["payouts"].as_u64() > Some(0);
        ensure!(has_history, "{totals}");
        let history = oldest_history_rows(&node).await?;
        let mut miner = ScriptedMiner::connect(stratum, MINERS[1], "late", "x").await?;
        miner.submit_and_wait(3).await?;
        ensure!(miner.accepted == 3, "{:?}", miner.rejected);
        let status = wait_until_settled(&node, contents).await?;
        let finalized = recording.finalized_version.max(COMMAND_VERSION_MIN);
        ensure!(status["finalized_version"] == finalized, "{status}");
        let output = node.run_cli(&["cluster", "finalize"], &[])?;
        ensure_contains(&output, &format!("version {COMMAND_VERSION} is finalized"))?;
        ensure!(oldest_history_rows(&node).await? == history, "the history has changed");
        if contents < Contents::Coins {
            let archive = node.run_cli(&["ledger", "archive"], &[])?;
            ensure_contains(&archive, "no history has been archived")?;
        }
        node.run_cli(&["ledger", "verify"], &["--full"])?;
        ensure!(node.stop().await, "the node did not stop cleanly");
        node.verify_ledger()?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn recorded_accounts_backups_and_exports_are_usable() -> Result<()> {
    for Recording { name, contents, .. } in RECORDED {
        if contents < Contents::Accounts {
            continue;
        }
        let (directory, _network, node) = extract(name, true).await?;
        let export = directory.path().join(export_name("xelis"));
        let replayed = run_cli(&["ledger", "replay", &export.display().to_string()])?;
        ensure_contains(&replayed, "every balance is")?;
        node.run_cli(&["backup", "verify"], &[&latest_backup(directory.path())?])?;

        node.start(&[]).await?;
        let mut browser = TestBrowser::new(node.addresses().context("no API")?.api);
        browser.log_in("miner", PASSWORD).await?.expect(201)?;
        let groups = browser.get("/groups").await?.expect(200)?;
        ensure_contains(&groups.to_string(), "cellar")?;
        ensure_contains(&node.run_cli(&["account", "list"], &["--operators"])?, "owner")?;
        ensure_contains(&node.run_cli(&["pool", "show"], &[])?, "referral_bps = 1000")?;
    }
    Ok(())
}
