//! A cluster of the previous release, with a bucket and a mining-only region, is upgraded and then
//! loses every host (guarantees P19 and P20).

use anyhow::{Context, Result, ensure};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE, Member};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{MINERS, PoolOptions};
use raftpool_tests::remote::without_passphrase;
use raftpool_tests::s3::S3Server;
use raftpool_tests::scenario::PoolView;
use raftpool_tests::upgrade::{Release, UpgradeBinaries, run_script, script};
use raftpool_tests::wait;

use super::restart_with;
use crate::fixtures::health::wait_until_serving;
use crate::fixtures::runbooks::{restore_procedure, run_all};

const HEADER: &str = "[backup.remote]\n";

#[tokio::test(flavor = "multi_thread")]
async fn upgraded_cluster_replaces_its_unencrypted_backups_and_is_restored_by_the_runbook()
-> Result<()> {
    let files = UpgradeBinaries::launchers(&Release::Previous.program()?)?;
    let s3 = S3Server::start().await?;
    let remote = without_passphrase(&s3.section("backup.remote", ""));
    let sections = format!("[backup]\ndirectory = \"backups\"\nkeep = 1\n{remote}");
    let pool = ClusterPool::start(ClusterOptions {
        pool: PoolOptions { sections, ..PoolOptions::default() },
        program: Some(files.old.clone()),
        // Prevents unplanned elections on a busy machine.
        election_timeout_ms: 1_500,
        ..ClusterOptions::plain()
    })
    .await?;
    let voters = pool.members();
    let region = pool.start_new_node().await?;
    let id = region.id.to_string();
    // A rented host gets neither the bucket nor, later, the passphrase.
    region.process.stop().await;
    region.process.replace_in_config(&remote, "")?;
    region.process.start(&[]).await?;
    pool.retry_command(&["add"], &[&id, &region.address().to_string()]).await?;
    pool.retry_command(&["restrict"], &[&id, "--reason=rented"]).await?;
    pool.wait_healthy(HEALING_DEADLINE).await?;
    let mut shares = mine(&region.process).await?;
    for voter in &voters {
        back_up(voter).await?;
    }

    // The script stops at each node until it has the key, so both releases use the bucket meanwhile.
    let upgrade = script(&pool, &files.new)?;
    for added in 0..=voters.len() {
        let mut command = std::process::Command::new(upgrade.get_program());
        command.envs(upgrade.get_envs().filter_map(|(name, value)| Some((name, value?))));
        // The script takes only voters.
        let is_voter = |it: &&std::ffi::OsStr| !it.to_string_lossy().starts_with(&format!("{id}="));
        command.args(upgrade.get_args().filter(is_voter));
        let output = run_script(&pool, command, async |_| Ok(())).await?;
        ensure!(output.status.success() == (added == voters.len()), "{output:?}");
        let stderr = String::from_utf8_lossy(&output.stderr);
        if let Some(next) = voters.iter().find(|it| stderr.contains(&format!("node {}:", it.id))) {
            ensure_contains(&stderr, "backup.remote.passphrase_file: is required")?;
            shares += mine(&next.process).await?;
            back_up(next).await?;
            next.process.replace_in_config(HEADER, &format!("{HEADER}{}", s3.passphrase_line()))?;
        }
    }
    restart_with(&pool, &region, &files.new).await?;
    pool.retry_command(&["finalize"], &[]).await?;
    shares += mine(&voters[0].process).await?;
    for voter in &voters {
        back_up(voter).await?;
    }
    wait::until_ok("only encrypted objects remain", || async {
        let objects = s3.storage("")?.list("").await?;
        ensure!(objects.iter().all(|it| it.key.starts_with("encrypted/")), "{objects:?}");
        Ok(())
    })
    .await?;

    for member in pool.members() {
        member.process.kill().await;
    }
    let node = restore(&pool, &voters[0]).await?;
    let credited = node.api("/api/v1/pool").await?["totals"]["shares"].take();
    ensure!(credited == shares, "{credited} of {shares} shares");
    mine(&node).await.map(drop)
}

/// Returns the number of accepted shares.
async fn mine(node: &NodeProcess) -> Result<u64> {
    wait_until_serving(node).await?;
    let mut miner = node.connect_miner(MINERS[0], "rig", "d=1000").await?;
    miner.submit_and_wait(2).await?;
    ensure!(miner.rejected.is_empty(), "{:?}", miner.rejected);
    Ok(miner.accepted)
}

/// Creates a backup, and waits until the node has copied it.
async fn back_up(member: &Member) -> Result<()> {
    let node = &member.process;
    // Otherwise the first scheduled backup could overtake this one.
    node.wait_for_metric("raftpool_backup_newest_timestamp_seconds", |it| it > 0.0).await?;
    let created = node.run_cli(&["backup", "create"], &[])?;
    let name = created.split(':').next().context("no name")?;
    let is_copied = |line: &str| line.contains(name) && line.contains("backup copied off the host");
    let is_logged = || async { Ok(node.log().lines().any(is_copied)) };
    wait::until_true("the backup is copied", is_logged).await.with_context(|| node.log())
}

/// Follows the runbook on a host that has only the configuration of `lost`, and the files it names.
async fn restore(pool: &ClusterPool, lost: &Member) -> Result<NodeProcess> {
    let host = pool.root().join("new-host");
    std::fs::create_dir(&host)?;
    let node = NodeProcess::new("restored", &host, Vec::new())?;
    std::fs::copy(lost.process.config_file(), node.config_file())?;
    for command in restore_procedure()? {
        if command.starts_with("systemctl ") {
            node.start(&[]).await?;
        } else {
            let command = command.replace("payout recover", "payout recover --yes");
            let view = PoolView { network: &pool.network, node: &node };
            run_all(view, [command.as_str()].into_iter(), &[]).await?;
        }
    }
    Ok(node)
}
