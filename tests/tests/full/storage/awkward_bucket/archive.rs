//! The archive is stored once beside the backups, and follows a restore in the background.

use std::collections::BTreeMap;

use anyhow::{Context, Result, ensure};
use raftpool_object_storage::is_key;
use raftpool_tests::command::{ensure_contains, run};
use raftpool_tests::files::files_under;
use raftpool_tests::history::Past;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{Pool, PoolOptions};
use raftpool_tests::remote::{is_in, without_passphrase};
use raftpool_tests::s3::{AwkwardBucket, Fault, Operation};
use raftpool_tests::upgrade::Release;
use raftpool_tests::wait;

use super::{
    back_up, create, lose_host, sections, status, submit_share, wait_for_problem, wait_until_copied,
};
use crate::quick::released::data_directories::buckets::extract_data_and_bucket;

const PAST: Past = Past { miners: 3, blocks_per_day: 1, archived_days: 35, live_days: 0 };

/// The archive's files by name.
type Files = BTreeMap<String, Vec<u8>>;

#[tokio::test(flavor = "multi_thread")]
async fn miners_mine_before_the_archive_is_back() -> Result<()> {
    let (pool, bucket, files) = aged_pool().await?;
    pool.node.start(&[]).await?;
    back_up(&pool.node).await?;
    lose_host(&pool).await?;
    bucket.set_rule(|_, key| is_in(key, "archive").then_some(Fault::Hold));
    let restored = pool.node.run_cli(&["backup", "restore"], &[])?;
    ensure_contains(&restored, "in the background")?;
    pool.node.start(&[]).await?;
    submit_share(&pool.node).await?;

    let name = files.keys().last().context("no file")?.clone();
    let denied = bucket.server.folder("").await?.blind(&name);
    bucket.set_rule(move |_, key| key.ends_with(&denied).then_some(Fault::Deny));
    wait_for_problem(&pool.node, &["ArchiveIncomplete", &name, "AccessDenied"]).await?;
    ensure!(archive_of(&pool)?.len() == files.len() - 1, "one file holds back others");
    bucket.heal();
    wait_for_archive(&pool, &files).await
}

#[tokio::test(flavor = "multi_thread")]
async fn backup_counts_as_copied_only_with_the_archive_which_is_kept_readable() -> Result<()> {
    let (pool, bucket, files) = aged_pool().await?;
    let node = &pool.node;
    bucket.set_rule(|_, key| is_in(key, "archive").then_some(Fault::Deny));
    node.start(&[("RAFTPOOL__ARCHIVE__SCRUB_INTERVAL_MS", "1000")]).await?;
    let name = create(node).await?;
    wait_for_problem(node, &["ArchiveStalled", "AccessDenied"]).await?;
    let config = pool.config_file().display().to_string();
    let verified = run(&["backup", "verify", &config, &name, "--remote", "--full"])?;
    ensure!(!verified.status.success(), "{verified:?}");
    ensure_contains(&String::from_utf8_lossy(&verified.stdout), "has no intact remote copy")?;
    ensure!(status(node)?["backup_copied_at_ms"].is_null());

    bucket.heal();
    wait_until_copied(node, &name).await?;
    let keys = bucket.keys("archive").await?;
    ensure!(keys.len() == files.len() && !keys.concat().contains("xelis"), "{keys:?}");
    ensure!(keys_with_content(&bucket, &files).await?.is_empty(), "the archive is not encrypted");

    let storage = bucket.server.storage("")?;
    bucket.make_cold(&keys[0]);
    storage.delete(&keys[1]).await?;
    storage.put(&keys[2], vec![0; storage.get(&keys[2]).await?.len()].into()).await?;
    node.retry_cli(&["backup", "verify"], &[&name, "--remote", "--full"]).await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn bucket_of_the_previous_release_restores_with_its_archive() -> Result<()> {
    let (pool, bucket, files) = aged_pool().await?;
    let text = std::fs::read_to_string(pool.config_file())?;
    std::fs::write(pool.config_file(), without_passphrase(&text))?;
    let name = back_up_with_previous_release(&pool).await?;
    std::fs::write(pool.config_file(), text)?;
    lose_host(&pool).await?;
    pool.node.run_cli(&["backup", "verify"], &[&name])?;
    pool.node.run_cli(&["backup", "restore"], &[&name, "--yes"])?;
    pool.node.start(&[]).await?;
    wait_for_archive(&pool, &files).await?;
    back_up(&pool.node).await?;
    wait::until_true("the archive has an encrypted copy", || async {
        Ok(bucket.server.folder("").await?.list("archive").await?.len() == files.len())
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn upgrade_keeps_the_archive_in_old_backups_until_it_has_its_own_copy() -> Result<()> {
    let (pool, bucket, files) = pool_with_archive_in_backups().await?;
    let old_keys = keys_with_content(&bucket, &files).await?;
    bucket.set_rule(|operation, key| {
        (operation == Operation::Write && is_in(key, "archive")).then_some(Fault::Deny)
    });
    pool.node.start(&[("RAFTPOOL__BACKUP__KEEP", "1")]).await?;
    // The second round of pruning begins only after the first has ended.
    for _ in 0..2 {
        let name = create(&pool.node).await?;
        let is_pruned = || async {
            let indexes = bucket.keys("backups").await?;
            Ok(indexes.len() == 1 && indexes[0].contains(&name))
        };
        wait::until_true("the older backups are deleted", is_pruned).await?;
        pool.node.run_cli(&["backup", "verify"], &[&name, "--remote", "--full"])?;
    }

    bucket.heal();
    wait::until_true("the archive is stored once", || async {
        create(&pool.node).await?;
        Ok(bucket.keys("files").await?.iter().all(|key| !old_keys.contains(key)))
    })
    .await?;
    back_up(&pool.node).await?;
    lose_host(&pool).await?;
    pool.node.run_cli(&["backup", "restore"], &[])?;
    pool.node.start(&[]).await?;
    wait_for_archive(&pool, &files).await
}

/// Returns a stopped pool that has an archive, and no backup yet.
async fn aged_pool() -> Result<(Pool, AwkwardBucket, Files)> {
    let bucket = AwkwardBucket::start().await?;
    let pool = Pool::start(PoolOptions::default().without_gap()).await?;
    pool.network.produce_blocks(2).await?;
    pool.node.wait_for_stratum().await?;
    PAST.write(&pool).await?;
    pool.node.append_to_config(&sections(&bucket))?;
    let files = archive_of(&pool)?;
    ensure!(files.len() >= 22, "{:?}", files.keys());
    Ok((pool, bucket, files))
}

/// Returns a stopped pool with the recorded data and bucket of 0.9.0.
async fn pool_with_archive_in_backups() -> Result<(Pool, AwkwardBucket, Files)> {
    let bucket = AwkwardBucket::start().await?;
    let pool = Pool::start(PoolOptions::default().without_gap()).await?;
    lose_host(&pool).await?;
    extract_data_and_bucket(Release::Ninth, pool.directory())?;
    let (storage, objects) = (bucket.server.storage("")?, pool.directory().join("bucket"));
    for path in files_under(&objects, |_| false)? {
        let key = path.strip_prefix(&objects)?.display().to_string();
        storage.put(&key, std::fs::read(path)?.into()).await?;
    }
    pool.node.append_to_config(&sections(&bucket))?;
    let files = archive_of(&pool)?;
    Ok((pool, bucket, files))
}

async fn back_up_with_previous_release(pool: &Pool) -> Result<String> {
    let program = Release::Previous.program()?;
    let old = NodeProcess::new("old", pool.directory(), Vec::new())?.with_program(program);
    old.start(&[]).await?;
    old.wait_for_metric("raftpool_backup_copied_timestamp_seconds", |it| it > 0.0).await?;
    let name = back_up(&old).await?;
    old.stop().await;
    Ok(name)
}

fn archive_of(pool: &Pool) -> Result<Files> {
    let (directory, mut files) = (pool.directory().join("data/archive"), Files::new());
    for path in files_under(&directory, |_| false)? {
        let name = path.strip_prefix(&directory)?.display().to_string();
        if is_key(&name) {
            files.insert(name, std::fs::read(path)?);
        }
    }
    Ok(files)
}

/// Returns the keys of the objects that are copies of these files, wherever they are.
async fn keys_with_content(bucket: &AwkwardBucket, files: &Files) -> Result<Vec<String>> {
    let (storage, mut keys) = (bucket.server.storage("")?, Vec::new());
    for key in bucket.keys("").await? {
        let content = storage.get(&key).await?;
        keys.extend(files.values().any(|file| *file == content).then_some(key));
    }
    Ok(keys)
}

async fn wait_for_archive(pool: &Pool, files: &Files) -> Result<()> {
    wait::until_true("the archive is whole", || async { Ok(archive_of(pool)? == *files) }).await?;
    pool.node.run_cli(&["ledger", "verify"], &["--full"]).map(drop)
}
