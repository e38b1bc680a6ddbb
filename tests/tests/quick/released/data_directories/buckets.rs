//! The objects that a release has uploaded to a real S3 server from its recorded data directory.
//!
//! 0.9.0 stores the archive inside each backup, and 0.10.0 once beside the backups.

use std::path::Path;

use anyhow::{Context, Result, ensure};
use raftpool_testkit::is_updating;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::remote::{files_in, without_passphrase, write_passphrase};
use raftpool_tests::s3::S3Server;
use raftpool_tests::upgrade::Release;
use raftpool_tests::wait;

use super::coins::check_responses;
use super::{extract, recording_path, serve, tar};

const BUCKET: &str = "bucket";

fn name_of(release: Release) -> String {
    format!("release-{}", release.version())
}

/// Extracts the release's `data` directory and its `bucket` into `directory`.
pub(crate) fn extract_data_and_bucket(release: Release, directory: &Path) -> Result<()> {
    let data = recording_path(&name_of(release), "tar.gz");
    tar(&["--extract", "--gzip", "data"], &data, directory)?;
    extract_bucket(release, directory)
}

fn extract_bucket(release: Release, directory: &Path) -> Result<()> {
    tar(&["--extract", "--gzip"], &recording_path(&name_of(release), "bucket.tar.gz"), directory)
}

async fn record(release: Release) -> Result<()> {
    let (name, server) = (name_of(release), S3Server::start().await?);
    let (directory, _network, node) = extract(&name, true).await?;
    let node = node.with_program(release.program()?);
    node.append_to_config(&without_passphrase(&server.section("backup.remote", "")))?;
    node.start(&[]).await?;
    node.wait_for_metric("raftpool_backup_copied_timestamp_seconds", |it| it > 0.0).await?;
    ensure!(node.stop().await, "the node did not stop cleanly");
    let storage = server.storage("")?;
    for object in storage.list("").await? {
        let path = directory.path().join(BUCKET).join(&object.key);
        std::fs::create_dir_all(path.parent().context("no directory")?)?;
        std::fs::write(path, storage.get(&object.key).await?)?;
    }
    let arguments = ["--create", "--gzip", "--sort=name", "--owner=0", "--group=0", BUCKET];
    tar(&arguments, &recording_path(&name, "bucket.tar.gz"), directory.path())
}

async fn restore(node: &NodeProcess, directory: &Path) -> Result<()> {
    for lost in ["data", "backups"] {
        std::fs::remove_dir_all(directory.join(lost))?;
    }
    node.append_to_config(&format!("[backup.remote]\ndirectory = {BUCKET:?}\n"))?;
    node.append_to_config(&write_passphrase(directory)?)?;
    let newest = files_in(&directory.join(BUCKET), "backups")?.pop().context("no index")?;
    let name = newest.file_stem().context("no name")?.display().to_string();
    node.run_cli(&["backup", "restore"], &[&name, "--yes"])?;
    serve(node).await?;
    // The archive follows in the background.
    node.retry_cli(&["ledger", "verify"], &["--full"]).await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn recorded_bucket_alone_restores_both_coins_and_their_archives() -> Result<()> {
    for release in [Release::Tenth, Release::Ninth] {
        let name = name_of(release);
        if is_updating() && !recording_path(&name, "bucket.tar.gz").exists() {
            record(release).await?;
        }
        let (directory, _network, node) = extract(&name, true).await?;
        extract_bucket(release, directory.path())?;
        restore(&node, directory.path()).await.with_context(|| name.clone())?;
        wait::until_ok(&name, || check_responses(&node, &name)).await?;
    }
    Ok(())
}
