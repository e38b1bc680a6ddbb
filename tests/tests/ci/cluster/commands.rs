//! What scripts get from the commands for clusters and backups.

use std::fs::{self, File};
use std::process::Command;

use anyhow::{Context, Result, ensure};
use raftpool_tests::command::{ensure_contains, run_cli};
use raftpool_tests::processes::{Pool, PoolOptions, executable};
use raftpool_tests::wait;
use serde_json::Value;

use crate::fixtures::health::run_command;
use crate::fixtures::join::{address, new_host, start_cluster};

#[tokio::test(flavor = "multi_thread")]
async fn repeated_cluster_commands_change_nothing() -> Result<()> {
    let (pool, invitations) = start_cluster(&address()?).await?;
    let (node, host) = (&pool.node, new_host(&pool, "second")?);
    let (file, peer) = (pool.directory().join("invitation"), address()?);
    fs::write(&file, format!("{}\n", invitations[0]))?;
    let authority = pool.directory().join("authority").display().to_string();
    for is_first in [true, false] {
        let mut join = Command::new(executable()?);
        join.args(["cluster", "join"]).arg(host.config_file());
        join.args(["-", "--address", &peer, "--no-start", "--json"]).stdin(File::open(&file)?);
        let joined: Value = serde_json::from_slice(&join.output()?.stdout)?;
        ensure!(joined["changed"] == is_first && joined["node_id"] == 2, "{joined}");
        let created: Value =
            serde_json::from_str(&run_cli(&["cluster", "ca", "init", &authority, "--json"])?)?;
        ensure!(created["changed"] == is_first, "{created}");
    }

    let history = || node.run_cli_json(&["pool", "history"], &[]).map(|it| it["items"].clone());
    let changes: [(&[&str], &str); 4] = [
        (&["cluster", "restrict"], "2"),
        (&["cluster", "revoke"], "1"),
        (&["cluster", "remove"], "2"),
        (&["cluster", "invitation", "cancel"], &invitations[1]),
    ];
    for (command, argument) in changes {
        ensure!(node.run_cli_json(command, &[argument])?["changed"] == true, "{command:?}");
        let before = history()?;
        ensure!(node.run_cli_json(command, &[argument])?["changed"] == false, "{command:?}");
        // Without an open invitation, the leader rotates the CA and audits that.
        ensure!(command.contains(&"cancel") || history()? == before, "{command:?} was audited");
    }
    let settled: [(&str, &[&str]); 5] = [
        ("init", &[]),
        ("promote", &["1"]),
        ("transfer", &["1"]),
        ("finalize", &[]),
        ("set-time", &["--reason=test"]),
    ];
    for (command, options) in settled {
        ensure_contains(&node.run_cli(&["cluster", command], options)?, "nothing to change")?;
    }
    ensure_contains(&node.cli_error(&["cluster", "remove"], &["22"])?, "never had a node 22")?;

    node.kill().await;
    for command in ["status", "check"] {
        let (code, printed) = run_command(node, &["cluster", command], &[])?;
        ensure!(code == 3, "a dead pool gives exit code {code}: {printed}");
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn newest_backup_is_listed_and_verified_without_its_name() -> Result<()> {
    let mut pool = Pool::start(PoolOptions::default()).await?;
    pool.node.run_cli(&["backup", "create"], &[])?;
    ensure!(pool.stop_node().await);
    let node = &pool.node;
    let created = node.run_cli_json(&["backup", "create"], &[])?;
    let listed = node.run_cli_json(&["backup", "list"], &[])?;
    let newest = listed["items"].as_array().and_then(|items| items.last()).context("no backup")?;
    ensure!(newest["name"] == created["name"] && newest["is_usable"] == true, "{listed}");
    let text = node.run_cli(&["backup", "list"], &[])?;
    ensure!(text.lines().all(|line| line.len() <= 80), "{text}");
    let verified = node.run_cli_json(&["backup", "verify"], &[])?;
    ensure!(verified["name"] == created["name"], "{verified}");

    let renamed = pool.directory().join("copy");
    fs::rename(created["path"].as_str().context("no path")?, &renamed)?;
    let printed = node.run_cli_by_default(&["backup", "verify", &renamed.display().to_string()])?;
    ensure_contains(&printed, "copy: log index")
}

#[tokio::test(flavor = "multi_thread")]
async fn log_names_the_leader_and_the_author_and_amount_of_a_move() -> Result<()> {
    let pool = Pool::start(PoolOptions::default()).await?;
    let deposit =
        ["--from=deposits", "--to=reserve", "--amount=2.5 XEL", "--reason=test", "--force"];
    pool.node.run_cli(&["pool", "move"], &deposit)?;
    wait::until_ok("the move is logged", || async {
        let log = pool.node_log();
        ensure_contains(&log, "this node is the leader")?;
        let line = log.lines().find(|line| line.contains("funds_moved")).context("no line")?;
        ["otto", "2.5 XEL from ", "eserve"].iter().try_for_each(|it| ensure_contains(line, it))
    })
    .await
}
