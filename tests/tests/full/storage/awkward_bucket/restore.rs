//! A restore outlasts an outage, and continues after an interruption.

use std::process::Stdio;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use anyhow::{Result, ensure};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::files::files_under;
use raftpool_tests::processes::{DEADLINE, Pool, PoolOptions, executable};
use raftpool_tests::remote::is_in;
use raftpool_tests::s3::{AwkwardBucket, Fault, Operation};
use raftpool_tests::wait;
use tokio::process::{Child, Command};

use super::{back_up, lose_host, start, submit_share};

const OUTAGE: Duration = Duration::from_secs(120);
/// The manifest is read first on its own, and three files are then downloaded.
const FILE_READS: usize = 4;

#[tokio::test(flavor = "multi_thread")]
async fn restore_continues_after_an_outage_of_two_minutes() -> Result<()> {
    let (pool, bucket) = start(PoolOptions::default()).await?;
    let mut restore = start_held_restore(&pool, &bucket).await?;
    bucket.set_rule(|_, _| Some(Fault::SlowDown));
    let ended = tokio::time::timeout(OUTAGE, restore.wait()).await;
    ensure!(ended.is_err(), "the restore gave up: {:?}", restore.wait_with_output().await?);
    bucket.heal();
    let output = tokio::time::timeout(DEADLINE, restore.wait_with_output()).await??;
    ensure!(output.status.success(), "{output:?}");
    ensure_contains(&String::from_utf8_lossy(&output.stderr), "retrying")?;
    pool.node.start(&[]).await?;
    submit_share(&pool.node).await
}

#[tokio::test(flavor = "multi_thread")]
async fn interrupted_restore_keeps_its_intact_files() -> Result<()> {
    let (pool, bucket) = start(PoolOptions::default()).await?;
    start_held_restore(&pool, &bucket).await?.kill().await?;
    let before = file_reads(&bucket);
    let downloads = || {
        let mut files = files_under(pool.directory(), |_| false)?;
        files.retain(|file| file.to_string_lossy().contains(".downloading-"));
        anyhow::Ok(files)
    };
    let kept = downloads()?;
    ensure!(kept.len() == FILE_READS - 1, "{kept:?}");
    std::fs::write(&kept[0], "damaged")?;

    bucket.heal();
    bucket.forget_requests();
    pool.node.run_cli(&["backup", "restore"], &[])?;
    let after = file_reads(&bucket);
    let repeated = before[1..FILE_READS].iter().filter(|key| after.contains(key)).count();
    ensure!(repeated == 1, "only the damaged file is read again: {before:?}, then {after:?}");
    ensure!(downloads()?.is_empty(), "the download remains");
    pool.node.start(&[]).await?;
    submit_share(&pool.node).await
}

/// Loses the host, and starts a restore that is held in the middle of its download.
async fn start_held_restore(pool: &Pool, bucket: &AwkwardBucket) -> Result<Child> {
    back_up(&pool.node).await?;
    lose_host(pool).await?;
    bucket.forget_requests();
    let reads = AtomicUsize::new(0);
    bucket.set_rule(move |operation, key| {
        let is_file = operation == Operation::Read && is_in(key, "files");
        (is_file && reads.fetch_add(1, Ordering::SeqCst) >= FILE_READS).then_some(Fault::Hold)
    });
    let restore = Command::new(executable()?)
        .args(["backup", "restore"])
        .arg(pool.config_file())
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .kill_on_drop(true)
        .spawn()?;
    let is_held = || async { Ok(file_reads(bucket).len() > FILE_READS) };
    wait::until_true("the download is held", is_held).await?;
    Ok(restore)
}

fn file_reads(bucket: &AwkwardBucket) -> Vec<String> {
    bucket.requests(Operation::Read).into_iter().filter(|key| is_in(key, "files")).collect()
}
