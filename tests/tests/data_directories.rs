//! Data directories that older programs have written: this one opens each and finds the books that
//! were in it.
//!
//! `tests/testdata/data-directories` has one for each store format and one for each release since
//! 0.2.0, with what the program that wrote it said of its ledger. `UPDATE_EXPECT=1` records the one of the
//! previous release when it is missing; what is there is never written again.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};
use raftpool_ledger::COMMAND_VERSION;
use raftpool_store::FORMAT_VERSION;
use raftpool_tests::account::{PASSWORD, Visitor};
use raftpool_tests::command::{holds, tell};
use raftpool_tests::configuration;
use raftpool_tests::devnet::SimulatedNetwork;
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{DEADLINE, MINERS, PoolOptions};
use raftpool_tests::story::{Through, find_block, hashing_options, mine_until_quiet};
use raftpool_tests::upgrade::Release;
use raftpool_tests::wait;
use serde_json::json;

/// The recordings by name, each with its store format and its finalized command version; the previous
/// release's comes last.
const RECORDED: [(&str, u32, u32); 2] = [("version-3", 3, 1), (WITH_ACCOUNTS, 3, 3)];
/// Also has the accounts key, a backup and an export.
const WITH_ACCOUNTS: &str = "release-0.2.0";
/// Everybody who clones has to carry them.
const BYTES_MAX: u64 = 200 << 10;
/// Few enough that a snapshot is in the directory.
const STORAGE: &str = "[storage]\nsnapshot_entries = 20\nlog_entries_kept = 10\n\
                       [backup]\ndirectory = \"backups\"\nafter_payouts = false\nkeep = 1\n";

fn recorded(name: &str, kind: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("testdata/data-directories")
        .join(format!("{name}.{kind}"))
}

/// A node of a simulated network, which is not running.
async fn node_in(
    directory: &Path,
    options: &PoolOptions,
) -> Result<(SimulatedNetwork, NodeProcess)> {
    let network = SimulatedNetwork::start(directory, options).await?;
    let text = configuration::alone(options, &network.addresses, network.password_file());
    let node = NodeProcess::new("node", directory, Vec::new())?;
    std::fs::write(node.config_file(), text + STORAGE)?;
    Ok((network, node))
}

fn tar(arguments: &[&str], archive: &Path, directory: &Path) -> Result<()> {
    let mut command = Command::new("tar");
    command.args(arguments).arg("--file").arg(archive);
    command.arg("--directory").arg(directory);
    if arguments.contains(&"--create") {
        command.args(["data", "backups", "accounts.key", "export.jsonl"]);
    }
    let output = command.output().context("run tar")?;
    let complaint = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "tar: {complaint}");
    Ok(())
}

/// Has the previous release credit shares, find blocks, of which all but the newest are settled and paid,
/// create accounts and incentives, and make a snapshot, a backup and an export.
async fn record(name: &str) -> Result<()> {
    let directory = tempfile::tempdir()?;
    let options = PoolOptions {
        has_accounts: true,
        ..hashing_options()
    };
    let (network, node) = node_in(directory.path(), &options).await?;
    let old = Release::Previous
        .program()?
        .context("no previous release")?;
    let node = node.with_program(old.clone());
    node.start(&[]).await?;
    let command = |words: [&str; 2], options: &[&str]| {
        let mut command = Command::new(&old);
        command.args(words).arg(node.config_file()).args(options);
        let output = command.env("SUDO_USER", "operator").output()?;
        ensure!(output.status.success(), "{output:?}");
        Ok(output.stdout)
    };
    let mut visitor = Visitor::register(node.addresses().context("no API")?.api, "miner").await?;
    let group = visitor.send("POST", "/groups", json!({"name": "cellar"}));
    group.await?.expect(201)?;
    command(["account", "role"], &["miner", "owner"])?;
    let text = std::fs::read_to_string(node.config_file())?;
    let incentives = "[settings]\nincentives.referral_bps = 1000";
    std::fs::write(node.config_file(), text.replace("[settings]", incentives))?;
    command(["pool", "apply"], &["--yes"])?;
    let through = Through {
        network: &network,
        node: &node,
    };
    let stratum = wait::until("miners are served", DEADLINE, || async {
        Ok(node.stratum())
    })
    .await?;
    for worker in ["cellar", "attic"] {
        let mut miner = ScriptedMiner::connect(stratum, MINERS[1], worker, "x").await?;
        for _ in 0..15 {
            miner.mine(miner.difficulty).await?;
        }
    }
    find_block(through).await?;
    mine_until_quiet(through).await?;
    find_block(through).await?;
    wait::until("a snapshot is made", DEADLINE, || async {
        let index = node.metric("raftpool_raft_snapshot_index").await?;
        Ok((index > 0.0).then_some(()))
    })
    .await?;
    command(["backup", "create"], &[])?;
    let export = command(["ledger", "export"], &[])?;
    std::fs::write(directory.path().join("export.jsonl"), export)?;
    ensure!(node.stop().await, "the node ended badly");
    std::fs::write(recorded(name, "txt"), command(["ledger", "verify"], &[])?)?;
    // The databases' own logs are not read.
    let options = [
        "--create",
        "--gzip",
        "--sort=name",
        "--owner=0",
        "--group=0",
        "--exclude=LOG",
        "--exclude=LOG.old.*",
    ];
    tar(&options, &recorded(name, "tar.gz"), directory.path())
}

#[tokio::test(flavor = "multi_thread")]
async fn every_version_that_can_be_opened_is_recorded_and_small() -> Result<()> {
    let [.., (newest, format, _)] = RECORDED;
    ensure!(format + 1 >= FORMAT_VERSION, "a released format is missing");
    for (name, ..) in RECORDED {
        let archive = recorded(name, "tar.gz");
        if std::env::var_os("UPDATE_EXPECT").is_some() && name == newest && !archive.exists() {
            record(name).await?;
        }
        let size = std::fs::metadata(&archive);
        let size = size.with_context(|| format!("{} is missing", archive.display()))?;
        ensure!(size.len() <= BYTES_MAX, "{} bytes", size.len());
    }
    Ok(())
}

/// The oldest row of each list of a miner's history.
async fn history_of(node: &NodeProcess) -> Result<Vec<serde_json::Value>> {
    let mut rows = Vec::new();
    for list in ["statement", "rewards", "payouts"] {
        let page = node
            .api(&format!("/api/v1/miners/{}/{list}", MINERS[1]))
            .await?;
        let oldest = page["items"].as_array().and_then(|items| items.last());
        rows.push(
            oldest
                .with_context(|| format!("no {list}: {page}"))?
                .clone(),
        );
    }
    Ok(rows)
}

#[tokio::test(flavor = "multi_thread")]
async fn the_books_of_every_recorded_directory_are_found_and_go_on() -> Result<()> {
    for (name, _, finalized) in RECORDED {
        let directory = tempfile::tempdir()?;
        let options = PoolOptions {
            has_accounts: name == WITH_ACCOUNTS,
            ..PoolOptions::default()
        };
        let (_network, node) = node_in(directory.path(), &options).await?;
        let archive = recorded(name, "tar.gz");
        tar(&["--extract", "--gzip"], &archive, directory.path())?;
        let books = std::fs::read_to_string(recorded(name, "txt"))?;
        ensure!(node.tell(&["ledger", "verify"], &[])? == books, "{books}");

        // The network is another one, but that does not keep miners from working.
        node.start(&[]).await?;
        let stratum = wait::until("miners are served", DEADLINE, || async {
            Ok(node.stratum())
        })
        .await?;
        let totals = node.api("/api/v1/pool").await?["totals"].clone();
        let is_lived_in =
            totals["blocks"].as_u64() > Some(1) && totals["payouts"].as_u64() > Some(0);
        ensure!(is_lived_in, "{totals}");
        let history = history_of(&node).await?;
        let mut miner = ScriptedMiner::connect(stratum, MINERS[1], "late", "x").await?;
        miner.submit_fresh(3).await?;
        miner.read_answers().await?;
        ensure!(miner.accepted == 3, "{:?}", miner.refused);
        wait::until("all is well", DEADLINE, || async {
            let status = node.tell_json(&["cluster", "status"], &[])?;
            ensure!(status["finalized_version"] == finalized, "{status}");
            Ok(Some(()))
        })
        .await?;
        let told = node.tell(&["cluster", "finalize"], &[])?;
        holds(&told, &format!("version {COMMAND_VERSION} is finalized"))?;
        ensure!(
            history_of(&node).await? == history,
            "the history has changed"
        );
        holds(
            &node.tell(&["ledger", "archive"], &[])?,
            "no history has been archived",
        )?;
        node.tell(&["ledger", "verify"], &["--full"])?;
        ensure!(node.stop().await, "the node ended badly");
        node.verify_books()?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn accounts_backup_and_export_of_the_previous_release_are_usable() -> Result<()> {
    let directory = tempfile::tempdir()?;
    let options = PoolOptions {
        has_accounts: true,
        ..PoolOptions::default()
    };
    let (_network, node) = node_in(directory.path(), &options).await?;
    let archive = recorded(WITH_ACCOUNTS, "tar.gz");
    tar(&["--extract", "--gzip"], &archive, directory.path())?;

    let export = directory.path().join("export.jsonl").display().to_string();
    holds(&tell(&["ledger", "replay", &export])?, "every balance is")?;
    let mut backups = raftpool_store::list_backups(&directory.path().join("backups"))?;
    let backup = backups.pop().context("no backup")?.path;
    node.tell(&["backup", "verify"], &[&backup.display().to_string()])?;

    node.start(&[]).await?;
    let mut visitor = Visitor::new(node.addresses().context("no API")?.api);
    visitor.log_in("miner", PASSWORD).await?.expect(201)?;
    holds(
        &visitor.get("/groups").await?.expect(200)?.to_string(),
        "cellar",
    )?;
    holds(&node.tell(&["account", "list"], &["--operators"])?, "owner")?;
    holds(&node.tell(&["pool", "show"], &[])?, "referral_bps = 1000")
}
