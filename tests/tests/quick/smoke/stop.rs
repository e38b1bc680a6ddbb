//! A stop is never a crash, whatever the node's other threads are doing.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::files::{files_under, repository};
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{Pool, PoolOptions, production_executable};
use raftpool_tests::wait;

#[tokio::test(flavor = "multi_thread")]
async fn node_stops_cleanly_while_a_backup_is_inside_rocksdb() -> Result<()> {
    let mut pool = Pool::start(PoolOptions::default()).await?;
    ensure!(pool.stop_node().await);
    let library = build_library(pool.directory())?;
    let node = NodeProcess::new("shipped", pool.directory(), Vec::new())?
        .with_program(production_executable()?);
    // A backup is due at once in a new directory.
    node.append_to_config("\n[backup]\ndirectory = \"backups\"\n")?;
    let snapshots = pool.directory().join("data/snapshots");
    let earlier = files_under(&snapshots, |_| false)?;

    node.start(&[("LD_PRELOAD", &library.to_string_lossy())]).await?;
    wait::until_ok("the first backup is held", || async {
        ensure_contains(&node.log(), "a thread is held inside RocksDB")
    })
    .await?;
    node.terminate().await?;
    ensure!(node.exit_code().await? == Some(0), "{}", node.log());
    ensure_contains(&node.log(), "raftpool_cli::command::run: stopped")?;
    let mut unfinished = files_under(&snapshots, |_| false)?;
    unfinished.retain(|file| !earlier.contains(file));
    ensure!(!unfinished.is_empty(), "the backup had not begun");

    node.start(&[]).await?;
    node.run_cli(&["backup", "create"], &[])?;
    wait::until_true("the unfinished checkpoint is removed", || async {
        Ok(!unfinished.iter().any(|file| file.exists()))
    })
    .await?;
    ensure!(node.stop().await, "{}", node.log());
    node.verify_ledger()
}

fn build_library(directory: &Path) -> Result<PathBuf> {
    let library = directory.join("hold-in-rocksdb.so");
    let output = Command::new("cc")
        .args(["-shared", "-fPIC", "-Wall", "-Werror", "-o"])
        .arg(&library)
        .arg(repository().join("tests/testdata/hold-in-rocksdb.c"))
        .arg("-ldl")
        .output()
        .context("cannot run the C compiler")?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    Ok(library)
}
