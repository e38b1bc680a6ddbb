//! Operator CLI commands against running and stopped nodes.

mod branding;
mod incentives;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs;
use std::os::unix::ffi::OsStringExt;
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use anyhow::{Context, Result, ensure};
use raftpool_tests::command::{holds, run};
use raftpool_tests::processes::{DEADLINE, MINERS, Pool, PoolOptions, executable};
use raftpool_tests::story::{
    atomic, audit_payouts, find_block, hashing_options, mine_until, mine_until_quiet,
};
use raftpool_tests::wait;
use serde_json::{Value, json};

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
    pool.control("produce_blocks", json!({"count": 2})).await?;
    let status = node.tell(&["payout", "status"], &[])?;
    ensure!(status.starts_with("payouts   running\n"), "{status}");

    let reason = "the wallet moves to another machine";
    node.tell(&["payout", "pause"], &["--reason", reason])?;
    let hash = find_block(&pool).await?;
    mine_until(&pool, "the block settles", &format!("/api/v1/blocks/{hash}"), |block| {
        (block["status"] == json!("settled")).then_some(())
    })
    .await?;
    // Confirm that the payout service has seen the payable balance and is blocked by the pause.
    mine_until(&pool, "payouts wait", "/api/v1/pool", |answer| {
        let threshold = atomic(&answer["settings"]["payout_threshold_atomic"])?;
        let is_payable = atomic(&answer["accounts"]["balances_atomic"])? >= threshold;
        let status = answer["node"]["payout_status"].as_str()?;
        (is_payable && status.contains(reason)).then_some(())
    })
    .await?;
    pool.control("produce_blocks", json!({"count": 10})).await?;
    let payouts = pool.api("/api/v1/payouts").await?;
    ensure!(payouts["items"] == json!([]), "paid though paused: {payouts}");

    let status = node.tell_json(&["payout", "status"], &[])?;
    ensure!(status["payouts_paused_reason"] == json!(reason), "{status}");
    ensure!(status["changes"][0]["author"] == json!("otto"), "{status}");
    let status = node.tell(&["payout", "status"], &[])?;
    holds(&status, &format!("payouts   paused: {reason}\n"))?;

    node.tell(&["payout", "resume"], &[])?;
    mine_until_quiet(&pool).await?;
    ensure!(audit_payouts(&pool).await? == 1, "one payout was due");
    let miner = pool.api(&format!("/api/v1/miners/{}", MINERS[0])).await?;
    ensure!(atomic(&miner["paid_atomic"]) > Some(0), "{miner}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_signed_payout_is_not_released_and_is_shown_with_its_transaction() -> Result<()> {
    let pool = Pool::start(hashing_options()).await?;
    let node = &pool.node;
    pool.control("produce_blocks", json!({"count": 2})).await?;
    let nothing = node.refusal(&["payout", "cancel"], &[])?;
    holds(&nothing, "no payout is open")?;

    pool.control("stall_execution", json!({"on": true})).await?;
    find_block(&pool).await?;
    mine_until(&pool, "a payout is signed", "/api/v1/pool", |answer| {
        (answer["payouts"]["open"]["status"] == json!("signed")).then_some(())
    })
    .await?;
    let refused = node.refusal(&["payout", "cancel"], &["--reason", "a try"])?;
    holds(&refused, "payout 1 has a signed transaction that may have been sent")?;
    let status = node.tell_json(&["payout", "status"], &[])?;
    let tx_hash = status["open_payout"]["variants"][0]["tx_hash"].as_str();
    let text = node.tell(&["payout", "status"], &[])?;
    holds(&text, tx_hash.context("no transaction")?)?;

    pool.control("stall_execution", json!({"on": false})).await?;
    mine_until_quiet(&pool).await?;
    audit_payouts(&pool).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_block_nobody_recorded_is_shown_until_it_is_acknowledged_and_never_booked() -> Result<()>
{
    let mut pool = Pool::start(hashing_options()).await?;
    let node = &pool.node;
    let settings = pool.api("/api/v1/pool").await?["settings"].clone();
    let address = &settings["pool_address"];
    pool.control("produce_blocks", json!({"count": 1, "miner": address})).await?;
    // More stable blocks than one fee sample covers.
    pool.control("produce_blocks", json!({"count": 150})).await?;
    let fees = pool
        .api_until("a sample is published", "/api/v1/network/fees", |fees| {
            fees["last_topoheight"].is_u64().then(|| fees.clone())
        })
        .await?;
    ensure!(fees["items"][0]["blocks"] == json!(120), "{fees}");
    ensure!(fees["items"][0]["first_topoheight"] == json!(0), "{fees}");
    let status = node.tell(&["payout", "status"], &[])?;
    holds(&status, "\nstrays    1 unacknowledged stray block:")?;
    let strays = node.tell_json(&["block", "list-stray"], &[])?;
    let stray = &strays["blocks"][0];
    ensure!(stray["topoheight"] == json!(1), "{strays}");
    ensure!(atomic(&stray["amount_atomic"]) > Some(0), "{strays}");
    let is_alarmed = |answer: &Value| {
        let alarms = answer["node"]["payout_alarms"].to_string();
        alarms.contains("stray_blocks").then_some(())
    };
    pool.api_until("the alarm stands", "/api/v1/pool", is_alarmed).await?;

    let hash = stray["hash"].as_str().context("no hash")?;
    let command = ["block", "acknowledge"];
    let wrong = node.refusal(&command, &[&"ab".repeat(32), "--reason", "a try"])?;
    holds(&wrong, "no stray block abab")?;
    node.tell(&command, &[hash, "--reason", "of the old pool"])?;
    let text = node.tell(&["block", "list-stray"], &[])?;
    holds(&text, "acknowledged by otto")?;
    holds(&text, "of the old pool")?;
    pool.api_until("the alarm is over", "/api/v1/pool", |answer| {
        is_alarmed(answer).is_none().then_some(())
    })
    .await?;
    let books = pool.api("/api/v1/pool").await?;
    ensure!(books["accounts"]["income_atomic"] == json!("0"), "{books}");
    ensure!(pool.stop_node().await, "the node did not stop cleanly");
    pool.verify_books()
}

#[tokio::test(flavor = "multi_thread")]
async fn an_applied_fee_is_shown_and_holds_for_the_next_found_block() -> Result<()> {
    let mut pool = Pool::start(hashing_options()).await?;
    let node = &pool.node;
    pool.control("produce_blocks", json!({"count": 2})).await?;
    let unchanged = node.tell(&["pool", "apply"], &[])?;
    holds(&unchanged, "nothing to change")?;
    let before = find_block(&pool).await?;

    let original = std::fs::read_to_string(pool.config_file())?;
    let write = |text: String| std::fs::write(pool.config_file(), text);
    write(original.replace("pplns_fee_bps = 100", "pplns_fee_bps = 300"))?;
    let unasked = node.refusal(&["pool", "apply"], &[])?;
    holds(&unasked, "pass --yes")?;
    ensure!(fee_bps(&pool).await? == json!(100), "changed without asking");

    let told = node.tell(&["pool", "apply"], &["--yes", "--reason", "a new wallet costs"])?;
    let difference = "- settings.pplns_fee_bps = 100\n+ settings.pplns_fee_bps = 300\n";
    ensure!(told.starts_with(difference), "{told}");
    ensure!(fee_bps(&pool).await? == json!(300), "not changed");
    let shown = node.tell(&["pool", "show"], &[])?;
    holds(&shown, "\nsettings.pplns_fee_bps = 300\n")?;
    let status = node.tell_json(&["payout", "status"], &[])?;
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
    let refused = node.refusal(&["pool", "apply"], &["--yes"])?;
    holds(&refused, "cannot be changed to")?;
    write(applied)?;
    mine_until_quiet(&pool).await?;
    ensure!(pool.stop_node().await, "the node did not stop cleanly");
    pool.verify_books()?;
    pool.start_node(&[]).await?;
    ensure!(fee_bps(&pool).await? == json!(300), "forgotten");
    ensure!(!pool.node_log().contains("[settings] differs"), "a warning about nothing");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn commands_to_a_node_that_does_not_run_say_so() -> Result<()> {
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
    pool.node.tell(&["payout", "status"], &[])?;
    Ok(())
}

fn check_not_running(pool: &Pool) -> Result<()> {
    for command in COMMANDS {
        let error = pool.node.refusal(command, &[])?;
        ensure!(
            error.contains("the node is not running: nothing is listening on")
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
fn below(folders: &[&Path]) -> Result<BTreeMap<PathBuf, (i64, i64, u32)>> {
    let mut found = BTreeMap::new();
    let mut open: Vec<PathBuf> = folders.iter().map(|path| path.to_path_buf()).collect();
    while let Some(path) = open.pop() {
        let about = fs::symlink_metadata(&path)?;
        if about.is_dir() {
            let entries: Result<Vec<_>, _> = fs::read_dir(&path)?.collect();
            open.extend(entries?.into_iter().map(|entry| entry.path()));
        }
        found.insert(path, (about.ctime(), about.ctime_nsec(), about.uid()));
    }
    Ok(found)
}

/// Returns a stopped pool, its data directory and its backup directory.
async fn stopped_pool() -> Result<(Pool, PathBuf, PathBuf)> {
    let mut pool = Pool::start(PoolOptions::default()).await?;
    ensure!(pool.stop_node().await, "the node did not stop cleanly");
    let text = fs::read_to_string(pool.config_file())?;
    fs::write(pool.config_file(), text + "[backup]\ndirectory = \"backups\"\n")?;
    let (data, backups) = (pool.directory().join("data"), pool.directory().join("backups"));
    fs::create_dir(&backups)?;
    Ok((pool, data, backups))
}

#[tokio::test(flavor = "multi_thread")]
async fn looking_at_the_books_of_a_stopped_node_changes_no_file() -> Result<()> {
    let (pool, data, _) = stopped_pool().await?;
    let before = below(&[&data])?;
    let books = pool.node.tell(&["ledger", "verify"], &[])?;
    holds(&books, "every invariant holds")?;
    let export = pool.directory().join("books.jsonl").display().to_string();
    pool.node.tell(&["ledger", "export"], &["--output", &export])?;
    ensure!(below(&[&data])? == before, "{:?}", below(&[&data])?);
    Ok(())
}

/// A non-root user ID, which need not have a name.
const SOMEBODY: u32 = 54_321;

/// Runs a command that drops privileges to [`UNPRIVILEGED_UID`], and returns its output. A
/// development build may link libraries under root's home directory, so that user gets a readable
/// copy of them.
fn run_for_somebody(pool: &Pool, command: [&str; 2], options: &[&str]) -> Result<String> {
    let libraries = pool.directory().join("libraries");
    if let Some(source) = option_env!("ROCKSDB_LIB_DIR")
        && !libraries.exists()
    {
        let mut copy = Command::new("cp");
        let status = copy.args(["-a", source]).arg(&libraries).status()?;
        ensure!(status.success(), "cannot copy {source}");
    }
    let output = Command::new(executable()?)
        .args(command)
        .arg(pool.config_file())
        .args(options)
        .env("LD_LIBRARY_PATH", libraries)
        .stdin(Stdio::null())
        .output()?;
    ensure!(output.status.success(), "{command:?}: {output:?}");
    Ok(String::from_utf8(output.stdout)?)
}

/// Requires root, the only user that can create files for another user.
#[tokio::test(flavor = "multi_thread")]
async fn root_writes_books_as_the_user_whose_they_are() -> Result<()> {
    if !rustix::process::geteuid().is_root() {
        return raftpool_tests::environment::skip("it requires root");
    }
    let (pool, data, backups) = stopped_pool().await?;
    fs::set_permissions(pool.directory(), fs::Permissions::from_mode(0o755))?;
    for path in below(&[&data, &backups])?.keys() {
        chown(path, Some(SOMEBODY), Some(SOMEBODY))?;
    }
    let refused = pool.node.start_in_vain().await?;
    holds(&refused, &format!("is owned by #{SOMEBODY}: run this command as"))?;
    let made = run_for_somebody(&pool, ["backup", "create"], &[])?;
    let name = made.split(':').next().context("no name")?;

    let restored = pool.directory().join("restored");
    fs::create_dir(&restored)?;
    chown(&restored, Some(SOMEBODY), Some(SOMEBODY))?;
    let text = fs::read_to_string(pool.config_file())?;
    let text =
        text.replace("data_directory = \"data\"", "id = 2\ndata_directory = \"restored/data\"");
    fs::write(pool.config_file(), text)?;
    run_for_somebody(&pool, ["backup", "restore"], &[name])?;
    let found = below(&[&data, &backups, &restored])?;
    ensure!(found.len() > 30, "too little: {found:?}");
    let foreign = found.iter().find(|(_, about)| about.2 != SOMEBODY);
    ensure!(foreign.is_none(), "{foreign:?}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn an_export_that_fails_leaves_the_old_one_as_it_was() -> Result<()> {
    let (pool, ..) = stopped_pool().await?;
    let export = pool.directory().join("books.csv");
    fs::write(&export, "the old books")?;
    let file = export.display().to_string();
    let options = ["--output", &file, "--miner", "WRONG"];
    pool.node.refusal(&["ledger", "export"], &options)?;
    fs::rename(pool.directory().join("data"), pool.directory().join("away"))?;
    pool.node.refusal(&["ledger", "export"], &["--output", &file])?;
    ensure!(fs::read_to_string(&export)? == "the old books");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn an_export_never_replaces_the_configuration() -> Result<()> {
    let (pool, ..) = stopped_pool().await?;
    let before = fs::read(pool.config_file())?;
    let file = pool.config_file().display().to_string();
    pool.node.refusal(&["ledger", "export"], &["--output", &file])?;
    ensure!(fs::read(pool.config_file())? == before);
    Ok(())
}

/// Returns a Latin-1 name that is not valid UTF-8.
fn gruesse() -> OsString {
    OsString::from_vec(b"Gr\xfc\xdfe".to_vec())
}

fn succeeds(output: &Output) -> Result<()> {
    let complaint = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{}: {complaint}", output.status);
    ensure!(!complaint.contains("panicked"), "{complaint}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn folders_and_variables_that_are_no_text_do_not_matter() -> Result<()> {
    let (pool, ..) = stopped_pool().await?;
    let folder = pool.directory().join(gruesse());
    fs::create_dir(&folder)?;
    let text = fs::read_to_string(pool.config_file())?;
    fs::write(folder.join("pool.toml"), text)?;
    let config = folder.join("pool.toml");
    let mut node = Command::new(executable()?)
        .args(["run", "pool.toml", "--addresses-file=node.json"])
        .arg("--exit-on-stdin-close")
        .current_dir(&folder)
        .env("PWD", &folder)
        .env("NOTE", gruesse())
        .stdin(Stdio::piped())
        .spawn()?;
    let listens = wait::until("the node listens", DEADLINE, || async {
        Ok(folder.join("node.json").exists().then_some(()))
    });
    let listened = listens.await;
    drop(node.stdin.take());
    ensure!(node.wait()?.success(), "the node ended badly");
    listened?;
    for words in
        [["config", "check"], ["ledger", "verify"], ["backup", "create"], ["backup", "list"]]
    {
        let output =
            Command::new(executable()?).args(words).arg(&config).env("NOTE", gruesse()).output()?;
        succeeds(&output).with_context(|| format!("{words:?}"))?;
    }
    let refused = Command::new(executable()?)
        .args(["config", "check"])
        .arg(&config)
        .env("RAFTPOOL__PUBLIC__REGION", gruesse())
        .output()?;
    let complaint = String::from_utf8_lossy(&refused.stderr);
    holds(&complaint, "RAFTPOOL__PUBLIC__REGION: the value is not")
}

/// Runs a command whose stdout is a closed pipe.
fn run_unread(words: &[&str]) -> Result<Output> {
    // Closed before the command starts, so that its first write fails.
    let (reader, writer) = std::io::pipe()?;
    drop(reader);
    let child = Command::new(executable()?)
        .args(words)
        .stdin(Stdio::null())
        .stdout(writer)
        .stderr(Stdio::piped())
        .spawn()?;
    Ok(child.wait_with_output()?)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_pipe_that_nobody_reads_any_more_is_an_end_and_no_accident() -> Result<()> {
    let (pool, ..) = stopped_pool().await?;
    let config = pool.config_file().display().to_string();
    for words in [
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
        succeeds(&run_unread(&words)?).with_context(|| format!("{words:?}"))?;
    }
    // A full disk, in contrast, is an error.
    let full = fs::OpenOptions::new().write(true).open("/dev/full")?;
    let output = Command::new(executable()?).args(["config", "reference"]).stdout(full).output()?;
    ensure!(output.status.code() == Some(1), "{output:?}");
    let complaint = String::from_utf8(output.stderr)?;
    holds(&complaint, "write to standard output: No space left")?;
    succeeds(&run(&["config", "reference"])?)
}
