//! Backups to a real S3-compatible server: an outage, retention, corruption, and a restore on a
//! machine that has only the configuration.

use std::collections::BTreeSet;

use anyhow::{Context, Result, ensure};
use raftpool_object_storage::{Bucket, Storage, StorageError};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::command::{ensure_contains, run};
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{DEADLINE, Pool, PoolOptions};
use raftpool_tests::remote::{vault, write_passphrase};
use raftpool_tests::s3::S3Server;
use raftpool_tests::wait;
use serde_json::Value;

const PREFIX: &str = "pools/main";

#[tokio::test(flavor = "multi_thread")]
async fn remote_backups_survive_outage_corruption_and_host_loss() -> Result<()> {
    let mut s3 = S3Server::start().await?;
    check_storage(&s3).await?;
    let storage = s3.folder(PREFIX).await?;
    let mut pool = Pool::start(PoolOptions::default()).await?;
    pool.stop_node().await;
    let config = std::fs::read_to_string(pool.config_file())?
        + "\n[backup]\ndirectory = \"backups\"\nkeep = 2\n"
        + &s3.section("backup.remote", PREFIX);
    std::fs::write(pool.config_file(), &config)?;

    s3.stop().await?;
    pool.start_node(&[]).await?;
    let node = &pool.node;
    node.wait_for_metric("raftpool_backup_copy_failures_total", |value| value > 0.0).await?;
    node.run_cli(&["backup", "create"], &[])?;
    ensure_contains(&node.cli_error(&["backup", "list"], &[])?, "cannot access")?;
    s3.resume().await?;

    let mut names = Vec::new();
    for reason in ["first", "second", "third"] {
        node.run_cli(&["payout", "pause"], &["--reason", reason])?;
        names.push(back_up(node).await?);
        node.run_cli(&["payout", "resume"], &[])?;
    }
    wait::until_ok("retention is applied", || async {
        // The last backup of the previous hour is retained if the test has crossed into a new one.
        let kept = remote_names(node)?;
        ensure!(kept.ends_with(&names[1..]) && kept.len() <= 3, "{kept:?} of {names:?}");
        Ok(())
    })
    .await?;
    ensure_contains(&node.run_cli(&["backup", "list"], &[])?, ": remote, complete, ")?;
    let newest = check_corruption(node, &storage).await?;
    let shared = wait::until_ok("old files are deleted", || check_no_unreferenced_files(&storage));
    ensure!(shared.await? > 0, "no file is shared");

    pool.kill_node().await;
    for directory in ["data", "backups"] {
        std::fs::remove_dir_all(pool.directory().join(directory))?;
    }
    let old = remote_names(&pool.node)?;
    let verified = pool.node.run_cli(&["backup", "verify"], &[&newest])?;
    ensure_contains(&verified, "every file is intact")?;
    let restored = pool.node.run_cli(&["backup", "restore"], &[])?;
    ensure_contains(&restored, old.last().context("no backup")?)?;
    ensure_contains(&restored, "payouts are paused")?;
    pool.start_node(&[]).await?;
    for _ in 0..2 {
        back_up(&pool.node).await?;
    }
    // The new cluster's retention does not delete the old cluster's backups.
    pool.node.run_cli(&["backup", "verify"], &[&old[0]])?;
    pool.stop_node().await;
    pool.verify_ledger()
}

#[tokio::test(flavor = "multi_thread")]
async fn doctor_reports_unusable_remote_storage() -> Result<()> {
    let s3 = S3Server::start().await?;
    let mut pool = Pool::start(PoolOptions::default()).await?;
    pool.stop_node().await;
    let (file, wrong_secret) = (pool.config_file(), pool.directory().join("wrong"));
    std::fs::write(&wrong_secret, "wrong")?;
    let base = std::fs::read_to_string(&file)? + "\n[backup]\ndirectory = \"backups\"\n";
    let good = s3.section("backup.remote", PREFIX) + "object_lock = true\n";
    let (start, _) = good.split_once("secret_key_file").context("no secret")?;
    let secret = |file: &str| format!("{start}secret_key_file = {file:?}\n");
    let passphrase = write_passphrase(pool.directory())?;
    for (section, expected) in [
        (good.clone(), "fine     backup.remote: s3://"),
        (good.replace("bucket = \"", "bucket = \"no-"), "PROBLEM  backup.remote: cannot access"),
        (secret("wrong"), "PROBLEM  backup.remote: access to s3://"),
        (secret("absent"), "backup.remote.secret_key_file: cannot read"),
        (
            format!("[archive.remote]\ndirectory = \"mount/pool\"\n{passphrase}"),
            "the directory does not exist",
        ),
    ] {
        std::fs::write(&file, format!("{base}{section}"))?;
        let output = run(&["doctor".as_ref(), file.as_os_str()])?;
        ensure_contains(&String::from_utf8(output.stdout)?, expected)?;
    }
    ensure!(s3.storage(PREFIX)?.list("").await?.is_empty(), "the probe remains");
    ensure!(!pool.directory().join("mount").exists());
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn node_creates_no_scheduled_backup_before_it_has_caught_up() -> Result<()> {
    let options = ClusterOptions::plain();
    let pool = ClusterPool::start(options).await?;
    let leader = pool.member(pool.leader().await?)?;
    let behind = pool.member(leader.id % 3 + 1)?;
    behind.process.stop().await;
    leader.process.run_cli(&["payout", "pause"], &[])?;
    let status = leader.process.run_cli_json(&["payout", "status"], &[])?;
    let missed = status["changes"][0]["index"].as_u64().context("no index")?;
    for member in pool.running().await {
        member.process.kill().await;
    }

    let directory = pool.root().join("late-backups").display().to_string();
    let before = behind.process.log().len();
    behind.process.start(&[("RAFTPOOL__BACKUP__DIRECTORY", &directory)]).await?;
    let logs = async |message: &str| {
        let is_logged =
            || async { Ok(behind.process.log()[before..].contains(message).then_some(())) };
        wait::until(message, DEADLINE, is_logged).await
    };
    logs("backups start when this node has caught up").await?;
    leader.process.start(&[]).await?;
    logs("backup created").await?;
    let first = raftpool_store::list_backups(directory.as_ref())?.remove(0);
    ensure!(first.info?.index >= missed);
    Ok(())
}

/// Tests the storage operations that backups of a small ledger do not exercise.
async fn check_storage(s3: &S3Server) -> Result<()> {
    let storage = Storage::bucket(&Bucket { sends_checksums: true, ..s3.bucket("other") })?;
    let storage = vault(storage).folders_to_write().await?.0;
    let directory = tempfile::tempdir()?;
    let (file, copy) = (directory.path().join("in"), directory.path().join("out"));
    let large = b"0123456789".repeat(900_000);
    std::fs::write(&file, &large)?;
    storage.put_file("a/large", &file).await?;
    storage.get_to_file("a/large", &copy).await?;
    ensure!(std::fs::read(&copy)? == large, "the parts were mixed up");
    ensure!(storage.head("a/large").await?.size_bytes == 9_000_000);

    let (mut wrong_secret, mut wrong_bucket) = (s3.bucket("other"), s3.bucket("other"));
    wrong_secret.secret_key.push('x');
    wrong_bucket.name.push('x');
    let denied = Storage::bucket(&wrong_secret)?.list("").await;
    let is_denied = matches!(denied, Err(StorageError::Denied { .. }));
    ensure!(is_denied, "{denied:?}");
    let absent = Storage::bucket(&wrong_bucket)?.get("a/large").await;
    let is_unreachable = matches!(absent, Err(StorageError::Unreachable { .. }));
    ensure!(is_unreachable, "{absent:?}");
    storage.delete("a/large").await?;
    ensure!(storage.get("a/large").await.is_err_and(|it| it.is_missing()));
    Ok(())
}

/// Corrupts a file that two backups share, and returns the name of the backup that repairs it.
async fn check_corruption(node: &NodeProcess, storage: &Storage) -> Result<String> {
    let name = back_up(node).await?;
    let verified = node.run_cli(&["backup", "verify"], &[&name, "--remote"])?;
    ensure_contains(&verified, "not read again")?;
    // The node repairs a file only after its next upload, once this round has ended.
    wait::until_ok("old files are deleted", || check_no_unreferenced_files(storage)).await?;
    let indexes = storage.list("backups").await?;
    let index = indexes.iter().find(|it| it.key.contains(&name));
    let index = storage.get(&index.context("no index")?.key).await?;
    let index: Value = serde_json::from_slice(&index)?;
    let files = index["files"].as_array().context("no files")?;
    // All backups from one run of the node share the same `CURRENT` file.
    let file = files.iter().find(|file| file["name"] == "CURRENT");
    let hash = file.and_then(|file| file["blake3"].as_str());
    let hash = hash.context("no hash")?;
    let objects = storage.list("files").await?;
    let object = objects.iter().find(|object| object.key.ends_with(&storage.blind(hash)));
    let key = &object.context("the file is not stored")?.key;

    let mut bytes = storage.get(key).await?.to_vec();
    bytes[0] ^= 1;
    storage.put(key, bytes.into()).await?;
    let error = node.cli_error(&["backup", "verify"], &[&name, "--remote"])?;
    ensure_contains(&error, key)?;
    ensure_contains(&error, "is damaged")?;
    storage.delete(key).await?;
    let error = node.cli_error(&["backup", "verify"], &[&name, "--remote"])?;
    ensure_contains(&error, &format!("{key} is missing"))?;
    node.run_cli(&["backup", "verify"], &[&name])?;

    let newest = back_up(node).await?;
    let verified = node.run_cli(&["backup", "verify"], &[&name, "--remote", "--full"])?;
    ensure_contains(&verified, "every file is intact")?;
    Ok(newest)
}

/// Returns how many copies of files the backups have saved by sharing them.
pub(super) async fn check_no_unreferenced_files(storage: &Storage) -> Result<usize> {
    let (mut needed, mut references) = (BTreeSet::new(), 0);
    for index in storage.list("backups").await? {
        let index: Value = serde_json::from_slice(&storage.get(&index.key).await?)?;
        for file in index["files"].as_array().context("no files")? {
            needed.insert(storage.blind(file["blake3"].as_str().context("no hash")?));
            references += 1;
        }
    }
    let stored = storage.list("files").await?;
    let hashes = stored.iter().filter_map(|it| it.key.rsplit('/').next());
    let hashes: BTreeSet<String> = hashes.map(str::to_owned).collect();
    ensure!(hashes == needed, "{hashes:?} instead of {needed:?}");
    Ok(references - stored.len())
}

/// Creates a backup, and waits until it is uploaded.
async fn back_up(node: &NodeProcess) -> Result<String> {
    let created = node.run_cli(&["backup", "create"], &[])?;
    let name = created.split(':').next().context("no name")?;
    wait::until_true("the backup is uploaded", || async {
        let log = node.log();
        let mut lines = log.lines().filter(|line| line.contains(name));
        let is_copied = lines.any(|line| line.contains("backup copied off the host"));
        Ok(is_copied)
    })
    .await
    .with_context(|| node.log())?;
    Ok(name.to_owned())
}

fn remote_names(node: &NodeProcess) -> Result<Vec<String>> {
    let listed = node.run_cli(&["backup", "list"], &[])?;
    let remote = listed.lines().filter_map(|line| line.split_once(": remote, complete, "));
    Ok(remote.map(|(name, _)| name.to_owned()).collect())
}
