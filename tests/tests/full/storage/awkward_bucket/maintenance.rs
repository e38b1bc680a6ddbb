//! Uploads, checks and pruning do not hold each other up, and each reports its own failure.

use anyhow::{Context, Result, ensure};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::files::read;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::PoolOptions;
use raftpool_tests::remote::is_in;
use raftpool_tests::s3::{AwkwardBucket, Fault, Operation, QUOTA_EXCEEDED};
use raftpool_tests::scenario::{find_block, hashing_options, mine_until_paid};
use raftpool_tests::wait;

use super::{back_up, create, start, wait_for_no_backup_problem, wait_for_problem};
use crate::full::storage::remote_backups::check_no_unreferenced_files;

#[tokio::test(flavor = "multi_thread")]
async fn backups_and_payouts_do_not_wait_for_the_check_which_replaces_cold_files() -> Result<()> {
    let (pool, bucket) = start(hashing_options()).await?;
    let old = back_up(&pool.node).await?;
    pool.node.stop().await;
    // Without the record of the checks, every file is due.
    std::fs::remove_file(pool.directory().join("backups/.verified-remote-node-1.json"))?;
    // A node that starts must read its key file once.
    let is_check =
        |operation: Operation, key: &str| operation == Operation::Read && !is_in(key, "keys");
    bucket.set_rule(move |operation, key| is_check(operation, key).then_some(Fault::Hold));
    bucket.keys("").await?.iter().for_each(|key| bucket.make_cold(key));
    pool.node.start(&[]).await?;
    let is_reading =
        || async { Ok(bucket.requests(Operation::Read).iter().any(|key| !is_in(key, "keys"))) };
    wait::until_true("the check has begun", is_reading).await?;
    back_up(&pool.node).await?;
    find_block(&pool).await?;
    mine_until_paid(&pool).await?;

    bucket.heal();
    wait::until_ok("every cold object is replaced", || async {
        ensure!(bucket.cold_keys().is_empty(), "{:?}", bucket.cold_keys());
        Ok(())
    })
    .await?;
    pool.node.run_cli(&["backup", "verify"], &[&old, "--remote", "--full"])?;
    wait_for_no_backup_problem(&pool.node).await
}

#[tokio::test(flavor = "multi_thread")]
async fn lower_keep_frees_a_full_bucket() -> Result<()> {
    let (pool, bucket) = start(PoolOptions::default()).await?;
    let node = &pool.node;
    // Nothing may expire, or the full bucket would get room again.
    node.stop().await;
    node.start(&[("RAFTPOOL__BACKUP__KEEP", "48")]).await?;
    for _ in 0..12 {
        back_up(node).await?;
    }
    let last_copied = back_up(node).await?;
    bucket.make_full().await?;
    for failures in [0.0, 1.0] {
        create(node).await?;
        node.wait_for_metric("raftpool_backup_copy_failures_total", |it| it > failures).await?;
    }
    wait_for_problem(node, &["BackupNotCopied", QUOTA_EXCEEDED, "lower backup.keep"]).await?;

    // No new backup can arrive, so the last one that did must stay.
    bucket.set_rule(|operation, _| (operation == Operation::Write).then_some(Fault::SlowDown));
    node.stop().await;
    node.replace_in_config("[backup]\n", "[backup]\nkeep = 1\n")?;
    node.start(&[]).await?;
    wait_for_only_backup(&bucket, &last_copied).await?;
    node.run_cli(&["backup", "verify"], &[&last_copied, "--remote", "--full"])?;

    bucket.set_rule(|_, _| None);
    let newest = back_up(node).await?;
    wait_for_only_backup(&bucket, &newest).await?;
    wait_for_no_backup_problem(node).await
}

#[tokio::test(flavor = "multi_thread")]
async fn key_that_cannot_delete_is_reported_while_backups_are_copied() -> Result<()> {
    let (pool, bucket) = start(PoolOptions::default()).await?;
    let node = &pool.node;
    bucket.set_rule(|operation, _| (operation == Operation::Delete).then_some(Fault::Deny));
    node.stop().await;
    node.replace_in_config("[backup]\n", "[backup]\nkeep = 1\n")?;
    node.start(&[]).await?;
    for _ in 0..3 {
        let failures = node.metric("raftpool_backup_copy_failures_total").await?;
        create(node).await?;
        node.wait_for_metric("raftpool_backup_copy_failures_total", |it| it > failures).await?;
    }
    let parts = ["BackupNotCopied", "old remote backups cannot be deleted", "AccessDenied"];
    wait_for_problem(node, &parts).await?;
    back_up(node).await?;

    bucket.heal();
    let newest = back_up(node).await?;
    wait_for_only_backup(&bucket, &newest).await?;
    wait_for_no_backup_problem(node).await
}

#[tokio::test(flavor = "multi_thread")]
async fn guides_check_fails_unless_the_remote_copy_can_be_restored() -> Result<()> {
    let (pool, bucket) = start(PoolOptions::default()).await?;
    ensure_contains(&follow_guide(&pool.node)?, "every file is intact")?;
    let is_file = |key: &str| is_in(key, "files");
    for denied in [Operation::Read, Operation::Write] {
        back_up(&pool.node).await?;
        bucket.set_rule(move |it, key| (it == denied && is_file(key)).then_some(Fault::Deny));
        let result = follow_guide(&pool.node);
        ensure!(result.is_err(), "the check passes without {denied:?}: {result:?}");
        bucket.heal();
    }
    Ok(())
}

/// Runs the commands of the guide's check, and returns their output.
fn follow_guide(node: &NodeProcess) -> Result<String> {
    let guide = read("docs/operations/backups.md")?;
    let (_, section) = guide.split_once("## Create and check a backup").context("no section")?;
    let block = section.split("```").nth(1).context("no commands")?;
    let mut printed = String::new();
    for command in block.lines().filter_map(|line| line.strip_prefix("sudo raftpool ")) {
        let command = command.replace("NAME", printed.split(':').next().unwrap_or_default());
        printed += &node.run_cli_by_default(&Vec::from_iter(command.split(' ')))?;
    }
    Ok(printed)
}

async fn wait_for_only_backup(bucket: &AwkwardBucket, name: &str) -> Result<()> {
    wait::until_ok("the older backups are deleted", || async {
        let indexes = bucket.keys("backups").await?;
        ensure!(indexes.len() == 1 && indexes[0].contains(name), "{indexes:?}");
        check_no_unreferenced_files(&bucket.server.folder("").await?).await.map(drop)
    })
    .await
}
