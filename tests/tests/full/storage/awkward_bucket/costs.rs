//! What remote backups cost: the downloads of a restore, the requests of a day, and stored bytes.
//!
//! The tests print their measurements. `RAFTPOOL_TEST_MINERS` scales the ledger.

use std::collections::{BTreeMap, BTreeSet};
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use raftpool_base::time::{DAY_MS, HOUR_MS};
use raftpool_ledger::command::Settings;
use raftpool_ledger::testing::sample_settings;
use raftpool_ledger::{COMMAND_VERSION, Cluster};
use raftpool_raft::{RaftNode, RaftNodeConfig};
use raftpool_server::system::now_ms;
use raftpool_store::{BackupRequest, Identity, backup_files, expired_backups, list_backups};
use raftpool_testkit::{copy_all, setting};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::history::{History, NEW_YEAR, Past, on_fatal};
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{DEADLINE, Pool, PoolOptions, executable};
use raftpool_tests::remote::is_in;
use raftpool_tests::s3::{AwkwardBucket, Fault, Operation};
use raftpool_tests::wait;

use super::submit_share;

/// 100 Mbit/s.
const BYTES_PER_SECOND: u32 = 12_500_000;
const RESTORES: usize = 3;
/// How long after the last upload a node may find that the archive is complete.
const LISTING_PAUSE_MAX: Duration = Duration::from_secs(60);
const COPIED: &str = "raftpool_backup_copied_timestamp_seconds";
/// The days of history that a ledger holds by default, so that one more is 0.7 % of it.
const LEDGER_DAYS: u64 = 151;

/// The size of each file of a backup, by hash.
type Files = BTreeMap<String, u64>;

fn miners() -> u64 {
    setting("RAFTPOOL_TEST_MINERS", 20)
}

fn sections(bucket: &AwkwardBucket) -> String {
    format!("[backup]\ndirectory = \"backups\"\n{}", bucket.section("backup.remote"))
}

#[tokio::test(flavor = "multi_thread")]
async fn restore_downloads_only_the_ledger_however_large_the_archive() -> Result<()> {
    for archived_days in [30, 450] {
        let pool = Pool::start(PoolOptions::default().without_gap()).await?;
        pool.network.produce_blocks(2).await?;
        pool.node.wait_for_stratum().await?;
        Past { miners: miners(), blocks_per_day: 1, archived_days, live_days: 100 }
            .write(&pool)
            .await?;
        let others = time_restores(&pool).await?;
        ensure!(others == 0, "{others} downloads besides the ledger");
    }
    Ok(())
}

/// Backs up a copy of the pool, and prints the times from `backup restore` to the
/// first accepted share. Returns how many more files the command reads than the ledger has.
async fn time_restores(pool: &Pool) -> Result<usize> {
    let (bucket, host) = (AwkwardBucket::start().await?, tempfile::tempdir()?);
    let node = NodeProcess::new("copy", host.path(), Vec::new())?;
    copy_all(&pool.directory().join("data"), &host.path().join("data"))?;
    std::fs::copy(pool.config_file(), node.config_file())?;
    node.append_to_config(&sections(&bucket))?;
    node.start(&[]).await?;
    wait_for_first_copy(&node, &bucket).await.with_context(|| node.log())?;
    let backup = list_backups(&host.path().join("backups"))?.pop().context("no backup")?;
    let (archive, ledger): (Vec<_>, Vec<_>) =
        backup_files(&backup.path)?.1.into_iter().partition(|file| file.name.contains('/'));
    ensure!(!archive.is_empty(), "the backup has no archive");
    bucket.set_rule(|_, _| Some(Fault::Throttle(BYTES_PER_SECOND)));
    let (mut times, mut reads) = (Vec::new(), usize::MAX);
    for _ in 0..RESTORES {
        node.kill().await;
        std::fs::remove_dir_all(host.path().join("data"))?;
        bucket.forget_requests();
        let (began, mut restore) = (Instant::now(), Command::new(executable()?));
        restore
            .args(["backup", "restore"])
            .arg(node.config_file())
            .arg(backup.name())
            .arg("--remote");
        let output = restore.output()?;
        ensure!(output.status.success(), "{output:?}");
        let keys = BTreeSet::from_iter(bucket.requests(Operation::Read));
        // A request of the killed node can arrive late, so the lowest count is the command's.
        reads = reads
            .min(keys.iter().filter(|key| !is_in(key, "backups") && !is_in(key, "keys")).count());
        node.start(&[]).await?;
        submit_share(&node).await?;
        times.push(began.elapsed());
    }
    node.kill().await;
    times.sort();
    let [archive_bytes, ledger_bytes] =
        [&archive, &ledger].map(|files| files.iter().map(|it| it.size_bytes).sum::<u64>());
    println!("ledger {ledger_bytes} bytes, archive {archive_bytes} bytes, {times:.2?}");
    Ok(reads.saturating_sub(ledger.len()))
}

/// Waits for as long as the upload advances, because its length depends on the archive.
async fn wait_for_first_copy(node: &NodeProcess, bucket: &AwkwardBucket) -> Result<()> {
    let uploads = || bucket.requests(Operation::Write).len();
    loop {
        let before = uploads();
        let progress = wait::until("the upload advances", LISTING_PAUSE_MAX + DEADLINE, || async {
            let is_copied = node.metric(COPIED).await? > 0.0;
            Ok((is_copied || uploads() > before).then_some(is_copied))
        });
        if progress.await? {
            return Ok(());
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn three_nodes_with_a_full_retention_read_under_a_thousand_times_a_day() -> Result<()> {
    let bucket = AwkwardBucket::start().await?;
    let pool = ClusterPool::start(ClusterOptions {
        pool: PoolOptions { sections: sections(&bucket), ..PoolOptions::default() }.without_gap(),
        election_timeout_ms: 2_500,
        has_clock_file: true,
        time_lapse_from_ms: Some(now_ms()),
        ..ClusterOptions::plain()
    })
    .await?;
    let steps = [vec![DAY_MS; 13], vec![HOUR_MS; 72]].concat();
    for (position, step_ms) in steps.iter().enumerate() {
        if position == steps.len() - 24 {
            bucket.forget_requests();
        }
        let due_s = ((pool.now_ms()? + step_ms) / 1_000) as f64;
        pool.advance_clocks(*step_ms).await?;
        pool.network.produce_blocks(1).await?;
        for member in pool.members() {
            member.process.wait_for_metric(COPIED, |at_s| at_s >= due_s).await?;
        }
    }
    let reads = [Operation::Read, Operation::Head, Operation::List];
    let reads = reads.map(|operation| (operation, bucket.requests(operation).len()));
    println!("requests in a day: {reads:?}");
    ensure!(reads.iter().map(|(_, count)| count).sum::<usize>() < 1_000);
    Ok(())
}

/// Lets a full ledger grow for 16 days, with four backups a day and then hourly ones for the last
/// two. A location holds each distinct file of the retained backups once.
#[tokio::test(flavor = "multi_thread")]
async fn short_retention_stores_at_most_five_times_the_ledger() -> Result<()> {
    let root = tempfile::tempdir()?;
    let identity = Identity { cluster_id: [1; 16], node_id: 1 };
    let config = RaftNodeConfig::new(root.path().join("data"), identity, on_fatal());
    let node = RaftNode::start(config).await?;
    node.linearize().await?;
    node.finalize(COMMAND_VERSION, "test", "a new ledger").await?;
    let settings = Settings { history_forever: true, ..sample_settings() };
    let size = (miners(), 4);
    let mut history = History::begin(node.clone(), settings, NEW_YEAR, size).await?;
    history.advance_days(LEDGER_DAYS).await?;
    let mut backups: Vec<(String, Files)> = Vec::new();
    for per_day in [vec![4; 14], vec![24; 2]].concat() {
        let day = history.day;
        for part in 0..per_day {
            history.advance_part_of_day(part, per_day).await?;
            let created = node.back_up(BackupRequest {
                directory: root.path().join("backups"),
                created_at_ms: day * DAY_MS + part * DAY_MS / per_day,
                program: "bench".into(),
                kept_max: 1,
                attachments: Vec::new(),
                is_manual: false,
                shared_disk: None,
            });
            let created = created.await?;
            let files = backup_files(&created.path)?.1.into_iter();
            backups.push((created.name(), files.map(|it| (it.blake3, it.size_bytes)).collect()));
        }
    }
    node.shutdown().await;
    let ledger = distinct_bytes(backups.last());
    let earlier = &backups[..backups.len() - 48];
    let uploaded = (distinct_bytes(&backups) - distinct_bytes(earlier)) / 2.0;
    println!("ledger {ledger} bytes: uploads {:.2} times that a day", uploaded / ledger);
    let multiples = [48, 14, 7, 5, 4, 3].map(|keep| (keep, stored_bytes(&backups, keep) / ledger));
    println!("stored for each `keep`: {multiples:.1?}");
    // The value that `config init` writes.
    ensure!(stored_bytes(&backups, 4) <= 5.0 * ledger);
    Ok(())
}

fn stored_bytes(backups: &[(String, Files)], keep: usize) -> f64 {
    let names = Vec::from_iter(backups.iter().map(|(name, _)| name.as_str()));
    let expired = expired_backups(&names, keep);
    distinct_bytes(backups.iter().filter(|it| !expired.contains(&it.0.as_str())))
}

fn distinct_bytes<'a>(backups: impl IntoIterator<Item = &'a (String, Files)>) -> f64 {
    let files = Files::from_iter(backups.into_iter().flat_map(|(_, files)| files.clone()));
    files.values().sum::<u64>() as f64
}
