//! A restore never silently takes another ledger, or gives two ledgers one cluster ID (guarantee P19).

use std::fs;
use std::io::Write;
use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};
use raftpool_base::time::HOUR_MS;
use raftpool_raft::certified_name;
use raftpool_server::recovery::identity_of;
use raftpool_server::system::now_ms;
use raftpool_tests::command::ensure_contains;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{Pool, PoolOptions, executable};
use raftpool_tests::remote::{files_in, write_passphrase};
use raftpool_tests::switches::CLOCK_FILE_VARIABLE;
use raftpool_tests::wait;

use crate::fixtures::disaster::reconcile;
use crate::fixtures::runbooks::start;

const RESTORE: &[&str] = &["backup", "restore"];

#[tokio::test(flavor = "multi_thread")]
async fn restore_asks_after_a_drill_and_chooses_a_ledger_that_has_served() -> Result<()> {
    let remote = tempfile::tempdir()?;
    let pool = start_with_remote(remote.path(), remote.path()).await?;
    let (node, cluster) = (&pool.node, identity_of(&pool.directory().join("data"))?.cluster_id);
    let real = lose_after_backup(node).await?;

    // The drill starts from the pool's last backup.
    let host = tempfile::tempdir()?;
    let drill = NodeProcess::new("drill", host.path(), Vec::new())?;
    fs::copy(pool.config_file(), drill.config_file())?;
    drill.run_cli(RESTORE, &[])?;
    drill.start(&[]).await?;
    let practised = lose_after_backup(&drill).await?;

    let error = node.usage_error(RESTORE, &[])?;
    ensure_contains(&error, &format!("1. {real}"))?;
    ensure_contains(&error, &format!("2. {practised}"))?;
    ensure_contains(&error, &format!("from cluster {}", hex::encode(cluster)))?;
    ensure_contains(&restore_in_terminal(node, "3")?, "nothing was changed")?;
    let printed = restore_in_terminal(node, "1")?;
    ensure_contains(&printed, &format!("{real}: log index"))?;

    // The operator deletes the drill's backups, and the restored pool serves for a day.
    let indexes = files_in(remote.path(), "backups")?;
    let index = indexes.iter().find(|it| it.ends_with(format!("{practised}.json")));
    fs::remove_dir_all(index.and_then(|it| it.parent()).context("no folder of the drill")?)?;
    node.start(&[]).await?;
    reconcile((&pool).into()).await?;
    node.end_pauses(&[])?;
    node.stop().await;
    pool.network.advance_time(now_ms() + 25 * HOUR_MS).await?;
    let clock = pool.network.clock_file().display().to_string();
    node.start(&[(CLOCK_FILE_VARIABLE, &clock)]).await?;
    let tomorrow_s = ((now_ms() + 24 * HOUR_MS) / 1_000) as f64;
    node.wait_for_metric("raftpool_backup_newest_timestamp_seconds", |it| it > tomorrow_s).await?;
    let newest = lose_after_backup(node).await?;
    let printed = node.run_cli(RESTORE, &[])?;
    ensure_contains(&printed, "has replaced 1 earlier cluster")?;
    ensure_contains(&printed, &newest)
}

#[tokio::test(flavor = "multi_thread")]
async fn restore_keeps_no_certificate_that_an_unreadable_location_may_know() -> Result<()> {
    let root = tempfile::tempdir()?;
    let (remote, away) = (root.path().join("remote"), root.path().join("away"));
    fs::create_dir(&remote)?;
    let mut pool = start_with_remote(&remote, root.path()).await?;
    let address = raftpool_testkit::free_address().to_string();
    pool.node.run_cli(&["cluster", "invite"], &["--address", &address])?;
    pool.stop_node().await;
    let created = pool.node.run_cli(&["backup", "create"], &[])?;
    let (node, at) = (&pool.node, |name: &str| pool.directory().join(name));
    let first = root.path().join("first").display().to_string();
    fs::rename(at("backups").join(created.split(':').next().context("no name")?), &first)?;
    fs::remove_dir_all(at("data"))?;
    node.run_cli(RESTORE, &[&first])?;
    let used = certified_name(&at("certificates"))?.cluster_id;
    node.start(&[]).await?;
    lose_after_backup(node).await?;

    fs::rename(&remote, &away)?;
    ensure_contains(&node.cli_error(RESTORE, &[&first])?, "empty that directory to get a new CA")?;
    fs::remove_dir_all(at("certificates"))?;
    node.run_cli(RESTORE, &[&first])?;
    ensure!(certified_name(&at("certificates"))?.cluster_id != used);
    Ok(())
}

/// `secrets` is the directory for the passphrase.
async fn start_with_remote(remote: &Path, secrets: &Path) -> Result<Pool> {
    let sections =
        format!("[backup]\ndirectory = \"backups\"\n[backup.remote]\ndirectory = {remote:?}\n")
            + &write_passphrase(secrets)?;
    start(PoolOptions { sections, ..PoolOptions::default() }).await
}

/// Copies a new backup to the remote location, and deletes the node's ledger and local backups.
/// Returns the backup's name.
async fn lose_after_backup(node: &NodeProcess) -> Result<String> {
    // Otherwise the first scheduled backup could overtake this one.
    node.wait_for_metric("raftpool_backup_newest_timestamp_seconds", |it| it > 0.0).await?;
    let created = node.run_cli(&["backup", "create"], &[])?;
    let name = created.split(':').next().context("no name")?;
    wait::until_ok("the backup is copied", || async {
        ensure_contains(&node.run_cli(&["backup", "list"], &[])?, &format!("{name}: remote"))
    })
    .await?;
    node.kill().await;
    for directory in ["data", "backups"] {
        fs::remove_dir_all(node.config_file().with_file_name(directory))?;
    }
    Ok(name.to_owned())
}

/// Runs a restore in a pseudoterminal, enters `response`, and returns what the terminal showed.
fn restore_in_terminal(node: &NodeProcess, response: &str) -> Result<String> {
    let mut script = Command::new("script")
        .args(["--quiet", "--command", r#""$BINARY" backup restore "$CONFIG""#, "/dev/null"])
        .envs([("BINARY", executable()?), ("CONFIG", node.config_file())])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()?;
    // It stays open, because `script` may end the session when its input ends.
    let mut input = script.stdin.take().context("no input")?;
    writeln!(input, "{response}")?;
    Ok(String::from_utf8(script.wait_with_output()?.stdout)?)
}
