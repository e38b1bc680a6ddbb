//! Operator CLI commands against running and stopped nodes.

mod contract;
mod daily;
mod guides;
mod help;
mod links;
pub(crate) mod migration;
mod retries;
mod second_runs;
mod settings;
mod support;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs;
use std::os::unix::ffi::OsStringExt;
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use anyhow::{Context, Result, ensure};
use raftpool_tests::command::{ensure_contains, run};
use raftpool_tests::processes::{MINERS, Pool, PoolOptions, executable};
use raftpool_tests::scenario::{
    atomic, audit_payouts, find_block, hashing_options, mine_until, mine_until_paid,
};
use raftpool_tests::wait;
use raftpool_xelis_devnet::MAINNET_TOPOHEIGHT_GAP;
use serde_json::{Value, json};

use crate::fixtures::health::run_command;

/// Every command that needs a running node.
const COMMANDS: [&[&str]; 7] = [
    &["payout", "status"],
    &["payout", "pause"],
    &["payout", "resume"],
    &["payout", "cancel"],
    &["block", "list-stray"],
    &["pool", "show"],
    &["pool", "apply"],
];

#[tokio::test(flavor = "multi_thread")]
async fn paused_payouts_wait_and_resumed_ones_are_paid_once() -> Result<()> {
    let pool = Pool::start(hashing_options()).await?;
    let node = &pool.node;
    pool.network.produce_blocks(2).await?;
    let status = node.run_cli(&["payout", "status"], &[])?;
    ensure!(status.starts_with("payouts   running\n"), "{status}");

    let reason = "the wallet moves to another machine";
    node.run_cli_twice(&["payout", "pause"], &["--reason", reason])?;
    let hash = find_block(&pool).await?;
    mine_until(&pool, "the block settles", &format!("/api/v1/blocks/{hash}"), |block| {
        (block["status"] == json!("settled")).then_some(())
    })
    .await?;
    // Confirm that the payout service has seen the payable balance and is blocked by the pause.
    mine_until(&pool, "payouts wait", "/api/v1/pool", |response| {
        let threshold = atomic(&response["settings"]["payout_threshold_atomic"])?;
        let is_payable = atomic(&response["accounts"]["balances_atomic"])? >= threshold;
        is_payable.then_some(())
    })
    .await?;
    raftpool_tests::wait::until_ok("the payout service sees the pause", || async {
        let status = node.run_cli_json(&["payout", "status"], &[])?;
        ensure_contains(&status["payout_step"].to_string(), reason)
    })
    .await?;
    pool.network.produce_blocks(10).await?;
    let payouts = pool.api("/api/v1/payouts").await?;
    ensure!(payouts["items"] == json!([]), "paid though paused: {payouts}");

    let status = node.run_cli_json(&["payout", "status"], &[])?;
    ensure!(status["payouts_paused_reason"] == json!(reason), "{status}");
    ensure!(status["changes"][0]["author"] == json!("otto"), "{status}");
    let status = node.run_cli(&["payout", "status"], &[])?;
    ensure_contains(&status, &format!("payouts   paused: {reason}\n"))?;

    node.run_cli_twice(&["payout", "resume"], &[])?;
    mine_until_paid(&pool).await?;
    ensure!(audit_payouts(&pool).await? == 1, "one payout was due");
    let miner = pool.api(&format!("/api/v1/miners/{}", MINERS[0])).await?;
    ensure!(atomic(&miner["paid_atomic"]) > Some(0), "{miner}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn signed_payout_cannot_be_cancelled_and_shows_its_transaction() -> Result<()> {
    let pool = Pool::start(hashing_options()).await?;
    let node = &pool.node;
    pool.network.produce_blocks(2).await?;
    let nothing = node.cli_error(&["payout", "cancel"], &[])?;
    ensure_contains(&nothing, "no payout is open")?;

    pool.control("stall_execution", json!({"on": true})).await?;
    find_block(&pool).await?;
    mine_until(&pool, "a payout is signed", "/api/v1/pool", |response| {
        (response["payouts"]["open"]["status"] == json!("signed")).then_some(())
    })
    .await?;
    let rejection = node.cli_error(&["payout", "cancel"], &["--reason", "a try"])?;
    ensure_contains(&rejection, "payout 1 has a signed transaction that may have been sent")?;
    let status = node.run_cli_json(&["payout", "status"], &[])?;
    let tx_hash = status["open_payouts"][0]["variants"][0]["tx_hash"].as_str();
    let text = node.run_cli(&["payout", "status"], &[])?;
    ensure_contains(&text, tx_hash.context("no transaction")?)?;

    pool.control("stall_execution", json!({"on": false})).await?;
    mine_until_paid(&pool).await?;
    audit_payouts(&pool).await?;
    ensure_contains(&node.cli_error(&["payout", "cancel"], &[])?, "no payout is open")
}

#[tokio::test(flavor = "multi_thread")]
async fn stray_block_is_reported_until_acknowledged_and_never_credited() -> Result<()> {
    let mut pool = Pool::start(hashing_options()).await?;
    let node = &pool.node;
    let settings = pool.api("/api/v1/pool").await?["settings"].clone();
    let address = &settings["pool_address"];
    pool.control("produce_blocks", json!({"count": 1, "miner": address})).await?;
    // More stable blocks than one fee sample covers.
    pool.network.produce_blocks(150).await?;
    let fees = pool
        .api_until("a sample is published", "/api/v1/network/fees", |fees| {
            fees["last_topoheight"].is_u64().then(|| fees.clone())
        })
        .await?;
    ensure!(fees["items"][0]["blocks"] == json!(120), "{fees}");
    ensure!(fees["items"][0]["first_topoheight"] == MAINNET_TOPOHEIGHT_GAP, "{fees}");
    let status = node.run_cli(&["payout", "status"], &[])?;
    ensure_contains(&status, "\nstrays    1 unacknowledged stray block:")?;
    let strays = node.run_cli_json(&["block", "list-stray"], &[])?;
    let stray = &strays["blocks"][0];
    ensure!(stray["topoheight"] == MAINNET_TOPOHEIGHT_GAP + 1, "{strays}");
    ensure!(atomic(&stray["amount_atomic"]) > Some(0), "{strays}");
    let is_alarmed = |response: &Value| {
        let alarms = response["node"]["payout_alarms"].to_string();
        alarms.contains("stray_blocks").then_some(())
    };
    pool.api_until("the alarm stands", "/api/v1/pool", is_alarmed).await?;

    let hash = stray["hash"].as_str().context("no hash")?;
    let command = ["block", "acknowledge"];
    let wrong = node.cli_error(&command, &[&"ab".repeat(32), "--reason", "a try"])?;
    ensure_contains(&wrong, "no stray block abab")?;
    node.run_cli_twice(&command, &[hash, "--reason", "of the old pool"])?;
    let text = node.run_cli(&["block", "list-stray"], &[])?;
    ensure_contains(&text, "acknowledged by otto")?;
    ensure_contains(&text, "of the old pool")?;
    pool.api_until("the alarm is over", "/api/v1/pool", |response| {
        is_alarmed(response).is_none().then_some(())
    })
    .await?;
    let summary = pool.api("/api/v1/pool").await?;
    ensure!(summary["accounts"]["income_atomic"] == json!("0"), "{summary}");
    ensure!(pool.stop_node().await, "the node did not stop cleanly");
    pool.verify_ledger()
}

#[tokio::test(flavor = "multi_thread")]
async fn fee_change_is_shown_and_applies_from_the_next_block() -> Result<()> {
    let mut pool = Pool::start(hashing_options()).await?;
    let node = &pool.node;
    pool.network.produce_blocks(2).await?;
    let unchanged = node.run_cli(&["pool", "apply"], &[])?;
    ensure_contains(&unchanged, "nothing to change")?;
    let before = find_block(&pool).await?;

    let original = std::fs::read_to_string(pool.config_file())?;
    let write = |text: String| std::fs::write(pool.config_file(), text);
    write(original.replace("pplns_fee_bps = 100", "pplns_fee_bps = 300"))?;
    let unconfirmed = node.usage_error(&["pool", "apply"], &[])?;
    ensure_contains(&unconfirmed, "pass --yes")?;
    ensure!(fee_bps(&pool).await? == json!(100), "changed without asking");

    let output = node.run_cli(&["pool", "apply"], &["--yes", "--reason", "a new wallet costs"])?;
    let difference = "- settings.pplns_fee_bps = 100  # 1%\n+ settings.pplns_fee_bps = 300  # 3%\n";
    ensure!(output.starts_with(difference), "{output}");
    ensure!(fee_bps(&pool).await? == json!(300), "not changed");
    let shown = node.run_cli(&["pool", "show"], &[])?;
    ensure_contains(&shown, "\nsettings.pplns_fee_bps = 300  # 3%\n")?;
    let status = node.run_cli_json(&["payout", "status"], &[])?;
    ensure!(status["changes"][0]["reason"] == json!("a new wallet costs"), "{status}");

    let after = find_block(&pool).await?;
    for (hash, bps) in [(before, 100), (after, 300)] {
        let path = format!("/api/v1/blocks/{hash}");
        let block = mine_until(&pool, "the block settles", &path, |block| {
            (block["status"] == json!("settled")).then(|| block.clone())
        })
        .await?;
        let amount = atomic(&block["amount_atomic"]).context("amount")?;
        ensure!(atomic(&block["fee_atomic"]) == Some(amount * bps / 10_000), "not {bps}: {block}");
    }

    // Changes to immutable settings are rejected, and the applied settings stay in effect.
    let applied = std::fs::read_to_string(pool.config_file())?;
    write(applied.replace(&pool.network.addresses.pool_address, MINERS[1]))?;
    let rejection = node.cli_error(&["pool", "apply"], &["--yes"])?;
    ensure_contains(&rejection, "cannot be changed to")?;
    write(applied)?;
    mine_until_paid(&pool).await?;
    ensure!(pool.stop_node().await, "the node did not stop cleanly");
    pool.verify_ledger()?;
    pool.start_node(&[]).await?;
    ensure!(fee_bps(&pool).await? == json!(300), "forgotten");
    ensure!(!pool.node_log().contains("[settings] differs"), "a warning about nothing");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn commands_report_that_the_node_is_not_running() -> Result<()> {
    let mut pool = Pool::start(hashing_options()).await?;
    let socket = pool.config_file().with_file_name("data").join("admin.sock");
    ensure!(socket.exists(), "no socket while the node runs");
    ensure!(pool.stop_node().await, "the node did not stop cleanly");
    ensure!(!socket.exists(), "a socket after a clean stop");
    check_not_running(&pool)?;

    pool.start_node(&[]).await?;
    pool.kill_node().await;
    ensure!(socket.exists(), "a killed node cannot clean up");
    check_not_running(&pool)?;

    // The next start replaces the stale socket.
    pool.start_node(&[]).await?;
    pool.node.run_cli(&["payout", "status"], &[])?;
    Ok(())
}

fn check_not_running(pool: &Pool) -> Result<()> {
    for command in COMMANDS {
        let (code, error) = run_command(&pool.node, command, &[])?;
        ensure!(
            code == 3
                && error.contains("the node is not running: nothing is listening on")
                && error.contains("start it with `raftpool run"),
            "{command:?}: {error}"
        );
    }
    Ok(())
}

async fn fee_bps(pool: &Pool) -> Result<Value> {
    let pool = pool.api("/api/v1/pool").await?;
    Ok(pool["settings"]["schemes"][0]["fee_bps"].clone())
}

/// Returns the ctime (seconds and nanoseconds) and owner of every path under `folders`.
fn file_metadata(folders: &[&Path]) -> Result<BTreeMap<PathBuf, (i64, i64, u32)>> {
    let mut found = BTreeMap::new();
    let mut pending: Vec<PathBuf> = folders.iter().map(|path| path.to_path_buf()).collect();
    while let Some(path) = pending.pop() {
        let metadata = fs::symlink_metadata(&path)?;
        if metadata.is_dir() {
            let entries: Result<Vec<_>, _> = fs::read_dir(&path)?.collect();
            pending.extend(entries?.into_iter().map(|entry| entry.path()));
        }
        found.insert(path, (metadata.ctime(), metadata.ctime_nsec(), metadata.uid()));
    }
    Ok(found)
}

/// Returns a stopped pool, its data directory and its backup directory.
async fn stopped_pool() -> Result<(Pool, PathBuf, PathBuf)> {
    let mut pool = Pool::start(PoolOptions::default()).await?;
    ensure!(pool.stop_node().await, "the node did not stop cleanly");
    pool.node.append_to_config("[backup]\ndirectory = \"backups\"\n")?;
    let (data, backups) = (pool.directory().join("data"), pool.directory().join("backups"));
    fs::create_dir(&backups)?;
    Ok((pool, data, backups))
}

#[tokio::test(flavor = "multi_thread")]
async fn reading_a_stopped_nodes_ledger_modifies_no_file() -> Result<()> {
    let (pool, data, _) = stopped_pool().await?;
    let before = file_metadata(&[&data])?;
    let summary = pool.node.run_cli(&["ledger", "verify"], &[])?;
    ensure_contains(&summary, "every invariant holds")?;
    let export = pool.directory().join("ledger.jsonl").display().to_string();
    pool.node.run_cli(&["ledger", "export"], &["--output", &export])?;
    ensure!(file_metadata(&[&data])? == before, "{:?}", file_metadata(&[&data])?);
    Ok(())
}

/// A non-root user ID, which need not have a name.
const UNPRIVILEGED_UID: u32 = 54_321;

/// Runs a command that drops privileges to [`UNPRIVILEGED_UID`], and returns its output.
fn run_for_unprivileged_user(pool: &Pool, command: [&str; 2], options: &[&str]) -> Result<String> {
    let output = for_unprivileged_user(pool, command, options)?.output()?;
    ensure!(output.status.success(), "{command:?}: {output:?}");
    Ok(String::from_utf8(output.stdout)?)
}

/// A development build may link libraries under root's home directory, so the user gets a readable
/// copy of them.
fn for_unprivileged_user(pool: &Pool, command: [&str; 2], options: &[&str]) -> Result<Command> {
    let libraries = pool.directory().join("libraries");
    if let Some(source) = option_env!("ROCKSDB_LIB_DIR")
        && !libraries.exists()
    {
        let mut copy = Command::new("cp");
        let status = copy.args(["-a", source]).arg(&libraries).status()?;
        ensure!(status.success(), "cannot copy {source}");
    }
    let mut process = Command::new(executable()?);
    process.args(command).arg(pool.config_file()).args(options);
    process.env("LD_LIBRARY_PATH", libraries).stdin(Stdio::null());
    Ok(process)
}

/// Requires root, the only user that can create files for another user.
#[tokio::test(flavor = "multi_thread")]
async fn root_writes_files_as_the_data_directory_owner() -> Result<()> {
    if !rustix::process::geteuid().is_root() {
        return raftpool_tests::environment::cannot_run("it requires root");
    }
    let (pool, data, backups) = stopped_pool().await?;
    fs::set_permissions(pool.directory(), fs::Permissions::from_mode(0o755))?;
    for path in file_metadata(&[&data, &backups])?.keys() {
        chown(path, Some(UNPRIVILEGED_UID), Some(UNPRIVILEGED_UID))?;
    }
    let rejection = pool.node.start_expecting_failure().await?;
    ensure_contains(&rejection, &format!("is owned by #{UNPRIVILEGED_UID}: run this command as"))?;
    let created = run_for_unprivileged_user(&pool, ["backup", "create"], &[])?;
    let name = created.split(':').next().context("no name")?;

    let restored = pool.directory().join("restored");
    fs::create_dir(&restored)?;
    chown(&restored, Some(UNPRIVILEGED_UID), Some(UNPRIVILEGED_UID))?;
    pool.node.replace_in_config(
        "data_directory = \"data\"",
        "id = 2\ndata_directory = \"restored/data\"",
    )?;
    run_for_unprivileged_user(&pool, ["backup", "restore"], &[name])?;
    let found = file_metadata(&[&data, &backups, &restored])?;
    ensure!(found.len() > 30, "too little: {found:?}");
    let foreign = found.iter().find(|(_, metadata)| metadata.2 != UNPRIVILEGED_UID);
    ensure!(foreign.is_none(), "{foreign:?}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn failed_export_leaves_the_existing_file_unchanged() -> Result<()> {
    let (pool, ..) = stopped_pool().await?;
    let export = pool.directory().join("ledger.csv");
    fs::write(&export, "an old export")?;
    let file = export.display().to_string();
    let options = ["--output", &file, "--miner", "WRONG"];
    pool.node.cli_error(&["ledger", "export"], &options)?;
    fs::rename(pool.directory().join("data"), pool.directory().join("away"))?;
    pool.node.cli_error(&["ledger", "export"], &["--output", &file])?;
    ensure!(fs::read_to_string(&export)? == "an old export");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn other_users_cannot_read_an_export() -> Result<()> {
    let (pool, ..) = stopped_pool().await?;
    let export = pool.directory().join("ledger.jsonl");
    let exported_mode = || {
        pool.node.run_cli(&["ledger", "export"], &["--output", &export.display().to_string()])?;
        anyhow::Ok(fs::metadata(&export)?.mode() & 0o777)
    };
    ensure!(exported_mode()? == 0o600);
    fs::set_permissions(&export, fs::Permissions::from_mode(0o644))?;
    ensure!(exported_mode()? == 0o640);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn an_export_never_replaces_the_configuration() -> Result<()> {
    let (pool, ..) = stopped_pool().await?;
    let before = fs::read(pool.config_file())?;
    let file = pool.config_file().display().to_string();
    pool.node.usage_error(&["ledger", "export"], &["--output", &file])?;
    ensure!(fs::read(pool.config_file())? == before);
    Ok(())
}

/// Returns a Latin-1 name that is not valid UTF-8.
fn non_utf8_name() -> OsString {
    OsString::from_vec(b"Gr\xfc\xdfe".to_vec())
}

fn ensure_success(output: &Output) -> Result<()> {
    let stderr = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{}: {stderr}", output.status);
    ensure!(!stderr.contains("panicked"), "{stderr}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn non_utf8_paths_and_variables_are_tolerated() -> Result<()> {
    let (pool, ..) = stopped_pool().await?;
    let folder = pool.directory().join(non_utf8_name());
    fs::create_dir(&folder)?;
    let text = fs::read_to_string(pool.config_file())?;
    fs::write(folder.join("pool.toml"), text)?;
    let config = folder.join("pool.toml");
    let mut create = Command::new(executable()?);
    ensure_success(&create.args(["pool", "create", "--yes"]).arg(&config).output()?)?;
    let mut node = Command::new(executable()?)
        .args(["run", "pool.toml", "--addresses-file=node.json"])
        .arg("--exit-on-stdin-close")
        .current_dir(&folder)
        .env("PWD", &folder)
        .env("NOTE", non_utf8_name())
        .stdin(Stdio::piped())
        .spawn()?;
    let listens =
        wait::until_true("the node listens", || async { Ok(folder.join("node.json").exists()) });
    let listened = listens.await;
    drop(node.stdin.take());
    ensure!(node.wait()?.success(), "the node did not stop cleanly");
    listened?;
    for args in
        [["config", "check"], ["ledger", "verify"], ["backup", "create"], ["backup", "list"]]
    {
        let output = Command::new(executable()?)
            .args(args)
            .arg(&config)
            .env("NOTE", non_utf8_name())
            .output()?;
        ensure_success(&output).with_context(|| format!("{args:?}"))?;
    }
    let rejection = Command::new(executable()?)
        .args(["config", "check"])
        .arg(&config)
        .env("RAFTPOOL__PUBLIC__REGION", non_utf8_name())
        .output()?;
    let stderr = String::from_utf8_lossy(&rejection.stderr);
    ensure_contains(&stderr, "RAFTPOOL__PUBLIC__REGION: the value is not")
}

/// Runs a command whose stdout is a closed pipe.
fn run_with_closed_stdout(args: &[&str]) -> Result<Output> {
    // Closed before the command starts, so that its first write fails.
    let (reader, writer) = std::io::pipe()?;
    drop(reader);
    let child = Command::new(executable()?)
        .args(args)
        .stdin(Stdio::null())
        .stdout(writer)
        .stderr(Stdio::piped())
        .spawn()?;
    Ok(child.wait_with_output()?)
}

#[tokio::test(flavor = "multi_thread")]
async fn closed_stdout_pipe_causes_a_clean_exit() -> Result<()> {
    let (pool, ..) = stopped_pool().await?;
    let config = pool.config_file().display().to_string();
    for args in [
        vec!["config", "reference"],
        vec!["config", "example"],
        vec!["config", "check", &config],
        vec!["completions", "bash"],
        vec!["--help"],
        vec!["ledger", "verify", &config],
        vec!["ledger", "export", &config],
        vec!["ledger", "export", &config, "--format=csv"],
        vec!["backup", "create", &config],
        vec!["pow", "hash", &"00".repeat(112)],
        // This command would otherwise run indefinitely.
        vec!["devnet", "--daemon-port=0", "--wallet-port=0", "--control-port=0"],
    ] {
        ensure_success(&run_with_closed_stdout(&args)?).with_context(|| format!("{args:?}"))?;
    }
    // A full disk, in contrast, is an error.
    let full = fs::OpenOptions::new().write(true).open("/dev/full")?;
    let output = Command::new(executable()?).args(["config", "reference"]).stdout(full).output()?;
    ensure!(output.status.code() == Some(1), "{output:?}");
    let stderr = String::from_utf8(output.stderr)?;
    ensure_contains(&stderr, "write to standard output: No space left")?;
    ensure_success(&run(&["config", "reference"])?)
}
