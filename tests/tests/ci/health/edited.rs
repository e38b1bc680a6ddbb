//! What commands say about a node whose files were edited while it runs.

use std::os::unix::fs::PermissionsExt;

use anyhow::{Context, Result, ensure};
use raftpool_tests::command::{ensure_contains, run, run_cli};
use raftpool_tests::processes::{MINERS, Pool, PoolOptions};
use serde_json::{Value, json};

use crate::fixtures::health::run_command;

const LIMIT: &str = "wallet.daily_limit_atomic";

fn result_of(pool: &Pool, command: &[&str]) -> Result<Value> {
    let (_, printed) = run_command(&pool.node, command, &["--output", "json"])?;
    let first = serde_json::Deserializer::from_str(&printed).into_iter().next();
    first.context("no output")?.with_context(|| printed.clone())
}

/// Checks that all three commands agree on whether the wallet's limit is in effect.
fn check_limit(pool: &Pool, is_pending: bool) -> Result<()> {
    for command in [&["config", "check"][..], &["status"]] {
        let result = result_of(pool, command)?;
        let keys = Vec::from_iter(is_pending.then_some(LIMIT));
        ensure!(result["is_restart_pending"] == is_pending, "{result}");
        ensure!(result["not_in_effect"] == json!(keys), "{result}");
        let (_, printed) = run_command(&pool.node, command, &[])?;
        ensure!(printed.contains("a restart is pending") == is_pending, "{printed}");
    }
    let (_, printed) = run_command(&pool.node, &["doctor"], &[])?;
    ensure!(printed.contains("warning  restart: ") == is_pending, "{printed}");
    let condition = if is_pending { "after the restart: " } else { "" };
    ensure_contains(&printed, &format!("{LIMIT}: {condition}4"))
}

#[tokio::test(flavor = "multi_thread")]
async fn edit_is_not_confirmed_before_a_restart_and_a_typo_locks_nobody_out() -> Result<()> {
    let mut pool = Pool::start(PoolOptions::default()).await?;
    pool.node.append_to_config("\n# A comment\n")?;
    ensure!(result_of(&pool, &["config", "check"])?["is_restart_pending"] == false);
    pool.node.replace_in_config("[wallet]\n", "[wallet]\ndaily_limit_atomic = 400000000\n")?;
    check_limit(&pool, true)?;
    pool.stop_node().await;
    ensure!(result_of(&pool, &["config", "check"])?["is_restart_pending"].is_null());
    pool.start_node(&[]).await?;
    check_limit(&pool, false)?;

    for mistake in ["conection_max = 5\n", "[stratum\n"] {
        pool.node.append_to_config(mistake)?;
        pool.node.run_cli(&["payout", "pause"], &["--reason", "an incident"])?;
        let status = result_of(&pool, &["status"])?;
        ensure!(status["state"] != "unknown" && status["is_restart_pending"] == true, "{status}");
        ensure!(result_of(&pool, &["config", "check"])?["error"]["kind"] == "usage");
    }
    Ok(())
}

#[test]
fn second_config_init_changes_nothing_and_gives_no_permit() -> Result<()> {
    let directory = tempfile::tempdir()?;
    let (file, data) = (directory.path().join("pool.toml"), directory.path().join("data"));
    let path = file.display().to_string();
    let init = ["config", "init", "single", "--network=devnet", "--pool-address", MINERS[0]];
    let write = || -> Result<Value> {
        Ok(serde_json::from_str(&run_cli(&[&init[..], &["--json", "--output", &path]].concat())?)?)
    };
    let first = write()?;
    ensure!(first["changed"] == true && first["is_permit_given"] == true, "{first}");
    ensure!(file.metadata()?.permissions().mode() & 0o777 == 0o600);
    std::fs::remove_dir_all(&data)?;
    let second = write()?;
    ensure!(second["changed"] == false && !data.exists(), "{second}");

    let printed = run_cli(&[&init[..], &["--output", "-"]].concat())?;
    ensure!(printed == std::fs::read_to_string(&file)?, "{printed}");
    let archive = run(&["support-dump", &path, "--output", "-", "--json"])?;
    ensure!(archive.status.code() == Some(64), "{archive:?}");
    Ok(())
}

#[test]
fn changelog_is_a_help_topic() -> Result<()> {
    ensure_contains(&run_cli(&["help", "upgrading"])?, "raftpool help changelog")?;
    ensure_contains(&run_cli(&["help", "changelog"])?, "Required actions")
}
