//! Tests of `pool set`, and of files whose settings differ from the ledger's.

use anyhow::{Result, ensure};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::processes::{Pool, PoolOptions};

const SET: &[&str] = &["pool", "set"];
const SHOW: &[&str] = &["pool", "show"];

#[tokio::test(flavor = "multi_thread")]
async fn only_settings_written_in_the_file_are_reported_as_different() -> Result<()> {
    let mut pool = Pool::start(PoolOptions::default()).await?;
    let node = &pool.node;
    ensure_contains(&node.cli_error(SET, &["donation", "5%"])?, "pass --yes")?;
    ensure_contains(&node.run_cli(SET, &["donation", "5%", "--dry-run"])?, "dry run")?;
    ensure_contains(&node.cli_error(SET, &["donation", "150%", "--yes"])?, "donation_bps")?;
    let changed = node.run_cli(SET, &["donation", "5%", "--yes"])?;
    ensure_contains(&changed, "- settings.donation_bps = 0\n+ settings.donation_bps = 500\n")?;
    ensure_contains(&node.run_cli(SET, &["donation_bps", "500"])?, "nothing to change")?;

    pool.stop_node().await;
    pool.start_node(&[]).await?;
    ensure!(!pool.node_log().contains("[settings] differs"), "{}", pool.node_log());
    pool.stop_node().await;
    pool.start_node(&[("RAFTPOOL__SETTINGS__DONATION_BPS", "0")]).await?;
    ensure_contains(&pool.node_log(), "[settings] differs")?;
    ensure_contains(&pool.node_log(), "settings.donation_bps")
}

#[tokio::test(flavor = "multi_thread")]
async fn concurrent_changes_on_different_nodes_all_take_effect() -> Result<()> {
    let options =
        ClusterOptions { is_plain: true, election_timeout_ms: 3_000, ..ClusterOptions::default() };
    let pool = ClusterPool::start(options).await?;
    let keys = ["pplns_fee", "solo_fee", "pps_fee", "fpps_fee", "gateway.fee", "gateway.spread"];
    let mut commands = Vec::new();
    for (key, id) in keys.into_iter().zip((1..=3).cycle()) {
        let member = pool.member(id)?;
        let set = move || member.process.run_cli(SET, &[key, "7.77%", "--yes"]);
        commands.push(tokio::task::spawn_blocking(set));
    }
    for command in commands {
        command.await??;
    }
    pool.wait_for_same_ledger().await?;
    let shown = pool.member(1)?.process.run_cli(SHOW, &[])?;
    for key in keys {
        ensure_contains(&shown, &format!("settings.{key}_bps = 777\n"))?;
    }
    Ok(())
}
