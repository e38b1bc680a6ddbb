//! A cluster of the previous release, with a region and none of the optional keys, gets the safe
//! defaults from the upgrade alone (guarantee P20).

use anyhow::{Context, Result, ensure};
use raftpool_store::list_backups;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, Member};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::processes::{MINERS, PoolOptions};
use raftpool_tests::scenario::credited_by_worker;
use raftpool_tests::upgrade::{Release, UpgradeBinaries};
use raftpool_tests::wait;

use super::restart_with;
use crate::fixtures::health::wait_until_serving;

/// The default cap admits a burst of three blocks, and another block every 20 seconds.
const FORGED_BLOCKS: u64 = 10;

async fn site_has_metrics(member: &Member) -> Result<bool> {
    let api = member.process.addresses().context("the node does not run")?.api;
    let text = reqwest::get(format!("http://{api}/metrics")).await?.text().await?;
    Ok(text.contains("raftpool_raft_term"))
}

fn has_backup(member: &Member) -> bool {
    list_backups(&member.directory().join("disk/data-backups")).is_ok_and(|all| !all.is_empty())
}

/// Sends the region far more work than the network does, and returns the whole blocks of it that
/// are credited.
async fn forge(pool: &ClusterPool, region: &Member, worker: &str) -> Result<u64> {
    let block = PoolOptions::default().network_difficulty;
    wait_until_serving(&region.process).await?;
    let mut miner = region.process.connect_miner(MINERS[1], worker, &format!("d={block}")).await?;
    let difficulty = miner.difficulty;
    while miner.accepted * difficulty < FORGED_BLOCKS * block && miner.rejected.is_empty() {
        if miner.submit_and_wait(50).await.is_err() {
            break;
        }
    }
    pool.wait_for_same_ledger().await?;
    let credited = credited_by_worker(&pool.member(1)?.process, MINERS[1]).await?;
    Ok(credited.get(worker).copied().unwrap_or(0) * difficulty / block)
}

#[tokio::test(flavor = "multi_thread")]
async fn upgrade_alone_makes_a_cluster_without_optional_keys_safe() -> Result<()> {
    let files = UpgradeBinaries::launchers(&Release::Previous.program()?)?;
    let pool = ClusterPool::start(ClusterOptions {
        program: Some(files.old.clone()),
        uses_defaults: true,
        election_timeout_ms: 1_500,
        ..ClusterOptions::plain()
    })
    .await?;
    let (voter, region) = (pool.member(1)?, pool.start_new_node().await?);
    let id = region.id.to_string();
    pool.retry_command(&["add"], &[&id, &region.address().to_string()]).await?;
    pool.retry_command(&["restrict"], &[&id, "--reason=rented"]).await?;
    pool.retry_command(&["ca", "rotate"], &[]).await?;
    voter.process.retry_cli(&["pool", "set"], &["payout_daily_limit", "7XEL", "--yes"]).await?;
    for member in pool.members() {
        let file = std::fs::read_to_string(member.process.config_file())?;
        ensure!(!file.contains("backup") && !file.contains("serves_diagnostics"), "{file}");
        ensure!(site_has_metrics(&member).await? && !has_backup(&member));
    }
    ensure!(forge(&pool, &region, "before").await? == FORGED_BLOCKS);

    let mut honest_shares = 0;
    for member in pool.members() {
        restart_with(&pool, &member, &files.new).await?;
        wait_until_serving(&region.process).await?;
        let mut rig = region.process.connect_miner(MINERS[0], "rig", "x").await?;
        rig.submit_and_wait(5).await?;
        ensure!(rig.accepted == 5, "after node {}: {:?}", member.id, rig.rejected);
        honest_shares += rig.accepted;
    }
    pool.retry_command(&["finalize"], &[]).await?;

    for member in pool.members() {
        ensure!(!site_has_metrics(&member).await?, "node {} shows its metrics", member.id);
    }
    for id in 1..=3 {
        let member = pool.member(id)?;
        wait::until_true("the voter has a backup", || async { Ok(has_backup(&member)) }).await?;
    }
    voter.process.append_to_config("[settings]\npayout_interval_ms = 7200000\n")?;
    voter.process.run_cli(&["pool", "apply"], &["--yes"])?;
    let settings = voter.process.run_cli(&["pool", "show"], &[])?;
    ensure_contains(&settings, "payout_interval_ms = 7200000")?;
    ensure_contains(&settings, "payout_daily_limit_atomic = 700000000")?;

    let forged = forge(&pool, &region, "after").await?;
    ensure!(forged < FORGED_BLOCKS, "{forged} blocks of forged work are credited");
    let credited = credited_by_worker(&voter.process, MINERS[0]).await?;
    ensure!(credited.get("rig") == Some(&honest_shares), "{credited:?}");
    Ok(())
}
