//! Neither a start nor a restore silently takes another ledger.

use anyhow::{Context, Result, ensure};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{MINERS, Pool, PoolOptions};
use raftpool_tests::remote::without_passphrase;
use raftpool_tests::s3::{AwkwardBucket, Fault};
use raftpool_tests::scenario::{atomic, find_block, hashing_options, mine_until};
use raftpool_tests::upgrade::Release;
use raftpool_tests::wait;

use super::{back_up, lose_host, sections, start};

const WAITING: &str = "waiting before a new pool is created";

#[tokio::test(flavor = "multi_thread")]
async fn empty_node_creates_a_pool_only_once_the_bucket_proves_empty() -> Result<()> {
    let (pool, bucket) = start(PoolOptions::default()).await?;
    lose_host(&pool).await?;
    pool.node.run_cli(&["pool", "create"], &["--yes"])?;
    let started = start_during_outage(&pool, &bucket).await?;
    ensure_contains(&format!("{:#}", started.err().context("it started")?), "has backups of one")?;

    let storage = bucket.server.storage("")?;
    for object in storage.list("").await? {
        storage.delete(&object.key).await?;
    }
    start_during_outage(&pool, &bucket).await??;
    pool.node.wait_for_stratum().await.map(drop)
}

/// Ends the outage once the node has said why it waits, and returns the result of the start.
async fn start_during_outage(pool: &Pool, bucket: &AwkwardBucket) -> Result<Result<()>> {
    bucket.set_rule(|_, _| Some(Fault::SlowDown));
    let before = pool.node_log().len();
    let ending = async {
        let has_waited = || async { Ok(pool.node_log()[before..].matches(WAITING).count() > 1) };
        wait::until_true("the node waits", has_waited).await?;
        ensure_contains(&pool.node_log()[before..], "SlowDown")?;
        ensure!(!pool.directory().join("data/FORMAT").exists(), "it has created a pool");
        bucket.heal();
        Ok(())
    };
    let (started, ended) = tokio::join!(pool.node.start(&[]), ending);
    ended.map(|()| started)
}

#[tokio::test(flavor = "multi_thread")]
async fn restore_lists_unrelated_ledgers_and_needs_a_name() -> Result<()> {
    let (pool, _bucket) = start(hashing_options()).await?;
    pool.node.run_cli(&["payout", "pause"], &[])?;
    find_block(&pool).await?;
    let path = format!("/api/v1/miners/{}", MINERS[0]);
    let balance = |miner: &serde_json::Value| atomic(&miner["balance_atomic"]).filter(|it| *it > 0);
    let owed = mine_until(&pool, "the block is distributed", &path, balance).await?;
    let real = back_up(&pool.node).await?;

    // An empty pool is created without the bucket, and then backed up to it.
    lose_host(&pool).await?;
    pool.node.run_cli(&["pool", "create"], &["--yes"])?;
    pool.node.start(&[("RAFTPOOL__BACKUP__REMOTE__PREFIX", "elsewhere")]).await?;
    pool.node.wait_for_stratum().await?;
    pool.node.stop().await;
    pool.node.start(&[]).await?;
    let empty = back_up(&pool.node).await?;
    lose_host(&pool).await?;

    let error = pool.node.usage_error(&["backup", "restore"], &[])?;
    let line = |name: &str| error.lines().find(|it| it.contains(name)).context(error.clone());
    let coins = format!("{}.{:08}", owed / 100_000_000, owed % 100_000_000);
    ensure_contains(line(&real)?, &format!("owes {}", coins.trim_end_matches(['0', '.'])))?;
    ensure_contains(line(&real)?, " UTC (")?;
    ensure_contains(line(&empty)?, "owes 0 ")?;
    pool.node.run_cli(&["backup", "restore"], &[&real])?;
    pool.node.start(&[]).await?;
    ensure!(balance(&pool.api(&path).await?) == Some(owed));
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn backups_of_the_previous_release_restore_only_when_named_and_confirmed() -> Result<()> {
    let bucket = AwkwardBucket::start().await?;
    let pool = Pool::start(PoolOptions::default().without_gap()).await?;
    lose_host(&pool).await?;
    pool.node.append_to_config(&without_passphrase(&sections(&bucket)))?;
    let program = Release::Previous.program()?;
    let old = NodeProcess::new("old", pool.directory(), Vec::new())?.with_program(program.clone());
    let restore_with_old = || {
        let mut command = std::process::Command::new(&program);
        let output = command.args(["backup", "restore"]).arg(pool.config_file()).output()?;
        ensure!(output.status.success(), "{output:?}");
        Ok(())
    };
    let run_old = async || {
        old.start(&[]).await?;
        old.wait_for_stratum().await?;
        let name = back_up(&old).await?;
        old.kill().await;
        lose_host(&pool).await.map(|()| name)
    };
    let first = run_old().await?;
    restore_with_old()?;
    let second = run_old().await?;
    pool.node.append_to_config(bucket.server.passphrase_line())?;
    ensure_contains(&pool.node.cli_error(&["backup", "restore"], &[])?, "is not encrypted")?;
    let listed = pool.node.run_cli(&["backup", "list"], &[])?;
    for name in [&first, &second] {
        let line = listed.lines().find(|line| line.contains(name.as_str()));
        ensure_contains(line.unwrap_or_default(), "NOT ENCRYPTED")?;
    }
    ensure_contains(&pool.node.usage_error(&["backup", "restore"], &[&second])?, "pass --yes")?;
    pool.node.run_cli(&["backup", "restore"], &[&second, "--yes"]).map(drop)
}
