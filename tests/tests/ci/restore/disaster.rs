//! Disaster recovery: backups, restores and forcing a new cluster (P3, P4).
//!
//! Real processes run against a simulated chain, which executes transactions by its own rules and
//! is the source of truth for payments.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, Member};
use raftpool_tests::command::{ensure_contains, run_cli};
use raftpool_tests::environment::{rounds, seeded};
use raftpool_tests::processes::{Pool, executable};
use raftpool_tests::scenario::mine_until_paid;
use raftpool_tests::scenario::{PoolView, audit_payouts, find_block, hashing_options};
use raftpool_tests::wait;
use rand::RngExt;

use crate::fixtures::disaster::{complete_backups, configure_backups, reconcile, wait_for_stratum};

#[tokio::test(flavor = "multi_thread")]
async fn survivor_of_quorum_loss_continues_as_a_new_cluster() -> Result<()> {
    let options = ClusterOptions { pool: hashing_options(), ..ClusterOptions::plain() };
    let pool = ClusterPool::start(options).await?;
    force_new(&pool).await.inspect_err(|_| pool.keep_files())
}

async fn force_new(pool: &Arc<ClusterPool>) -> Result<()> {
    let survivor: Arc<Member> = pool.member(2)?;
    let through = PoolView { network: &pool.network, node: &survivor.process };
    through.network.produce_blocks(2).await?;
    find_block(through).await?;
    mine_until_paid(through).await?;
    for id in [1, 3] {
        let lost = pool.member(id)?;
        lost.process.kill().await;
        lost.wipe()?;
    }
    survivor.process.stop().await;
    let node = &survivor.process;
    let error = node.usage_error(&["cluster", "force-new"], &[])?;
    ensure_contains(&error, "two pools will share one wallet")?;
    let extra = error.split("--confirm ").nth(1).context("the id")?;
    let cluster = extra.split_whitespace().next().context("the id")?;
    let confirm = ["--confirm", cluster];
    let error = node.cli_error(&["cluster", "force-new"], &confirm)?;
    ensure_contains(&error, "belong to the old cluster")?;

    let authority = pool.root().join("authority-2").display().to_string();
    let out = survivor.certificates().display().to_string();
    run_cli(&["cluster", "ca", "init", &authority])?;
    std::fs::remove_dir_all(&out)?;
    run_cli(&["cluster", "issue", "2", "--ca", &authority, "--out", &out])?;
    node.run_cli(&["cluster", "force-new"], &confirm)?;
    node.start(&[]).await?;
    wait_for_stratum(node).await?;
    let error = node.cli_error(&["payout", "resume"], &["--reason", "drill"])?;
    ensure_contains(&error, "reconcile it with the chain first")?;
    reconcile(through).await?;
    node.run_cli(&["payout", "resume"], &["--pause=restore"])?;
    find_block(through).await?;
    mine_until_paid(through).await?;
    ensure!(audit_payouts(through).await? == 2, "two payouts, each once");
    node.stop().await;
    node.verify_ledger()
}

#[tokio::test(flavor = "multi_thread")]
async fn backups_run_on_schedule_and_after_payouts_and_are_rotated() -> Result<()> {
    let mut pool = Pool::start(hashing_options()).await?;
    let backups = pool.directory().join("backups");
    pool.stop_node().await;
    // The copy command fails until this directory exists.
    let elsewhere = pool.directory().join("elsewhere");
    let copy = format!(
        "interval_ms = 3600000\nkeep = 2\n\
         copy_command = [\"cp\", \"-r\", \"{{path}}\", \"{}/{{name}}\"]",
        elsewhere.display()
    );
    configure_backups(&pool.node, &backups, &copy)?;
    pool.start_node(&[]).await?;
    pool.network.produce_blocks(2).await?;
    let newest = || async { pool.node.metric("raftpool_backup_newest_bytes").await };
    wait::until_true("the first backup, which was due", || async { Ok(newest().await? > 0.0) })
        .await?;
    let node = &pool.node;
    node.wait_for_metric("raftpool_backup_copy_failures_total", |value| value > 0.0).await?;
    std::fs::create_dir(&elsewhere)?;
    let before = complete_backups(&pool.node)?;
    find_block(&pool).await?;
    mine_until_paid(&pool).await?;
    wait::until_true("a backup after the payout", || async {
        let after = complete_backups(&pool.node)?;
        Ok(after.last() != before.last())
    })
    .await?;
    node.wait_for_metric("raftpool_backup_copied_timestamp_seconds", |value| value > 0.0).await?;
    wait::until_ok("the newest backup is copied", || async {
        let newest = complete_backups(node)?.pop().context("no backup")?;
        node.run_cli(&["backup", "verify"], &[&elsewhere.join(newest).display().to_string()])
    })
    .await?;
    let mut manual = Vec::new();
    for _ in 0..3 {
        pool.network.produce_blocks(1).await?;
        let created = pool.node.run_cli(&["backup", "create"], &[])?;
        manual.push(created.split(':').next().context("no name")?.to_owned());
    }
    let kept = complete_backups(&pool.node)?;
    ensure!(manual.iter().all(|name| kept.contains(name)), "{kept:?} lacks one of {manual:?}");
    // The last backup of the previous hour is retained if the test has crossed into a new one,
    // and that of the final payout if it came late.
    ensure!(kept.len() <= manual.len() + 2, "keep = 2, but there are {kept:?}");
    for backup in &kept {
        let verified = pool.node.run_cli(&["backup", "verify"], &[backup])?;
        ensure_contains(&verified, "every invariant holds")?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn corrupt_truncated_or_newer_backup_is_rejected() -> Result<()> {
    let mut pool = Pool::start(hashing_options()).await?;
    let backups = pool.directory().join("backups");
    pool.stop_node().await;
    configure_backups(&pool.node, &backups, "")?;
    // A stopped node's ledger can be backed up too.
    pool.node.run_cli(&["backup", "create"], &[])?;
    let name = complete_backups(&pool.node)?.pop().context("a backup")?;
    let path = backups.join(&name);
    let files = std::fs::read_dir(&path)?.collect::<Result<Vec<_>, _>>()?;
    for file in files.iter().map(std::fs::DirEntry::path) {
        let good = std::fs::read(&file)?;
        if good.is_empty() {
            continue;
        }
        let mut flipped = good.clone();
        flipped[good.len() / 2] ^= 0x10;
        for bad in [&flipped[..], &good[..good.len() / 2]] {
            std::fs::write(&file, bad)?;
            let error = pool.node.cli_error(&["backup", "verify"], &[&name])?;
            ensure_contains(&error, &name).with_context(|| format!("{} is bad", file.display()))?;
        }
        std::fs::write(&file, good)?;
    }
    let manifest = path.join("backup.json");
    let text = std::fs::read_to_string(&manifest)?;
    std::fs::write(&manifest, text.replace("\"version\": 1", "\"version\": 9"))?;
    let error = pool.node.cli_error(&["backup", "verify"], &[&name])?;
    ensure_contains(&error, "use a newer binary")?;
    ensure!(complete_backups(&pool.node)?.is_empty(), "it is listed as usable");
    std::fs::write(&manifest, text)?;
    pool.node.run_cli(&["backup", "verify"], &[&name]).map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn interrupted_backup_is_never_listed_as_complete() -> Result<()> {
    let mut random = seeded();
    let mut pool = Pool::start(hashing_options()).await?;
    let backups = pool.directory().join("backups");
    pool.stop_node().await;
    configure_backups(&pool.node, &backups, "keep = 3\nafter_payouts = false")?;
    for _ in 0..rounds(6) {
        pool.start_node(&[]).await?;
        pool.network.produce_blocks(2).await?;
        let config = pool.config_file();
        let mut create = tokio::process::Command::new(executable()?)
            .args(["backup", "create"])
            .arg(&config)
            .kill_on_drop(true)
            .spawn()?;
        let timeout = Duration::from_millis(random.random_range(0..120));
        // Kill the node after a random timeout, or earlier if the backup completes.
        let _ = tokio::time::timeout(timeout, create.wait()).await;
        pool.kill_node().await;
        create.wait().await?;
        for backup in complete_backups(&pool.node)? {
            pool.node.run_cli(&["backup", "verify"], &[&backup])?;
        }
    }
    pool.start_node(&[]).await?;
    pool.node.run_cli(&["backup", "create"], &[])?;
    let names = std::fs::read_dir(&backups)?.collect::<Result<Vec<_>, _>>()?;
    let is_leftover = |name: &str| !name.starts_with("backup-") && name != ".verified-node-1.json";
    let leftovers: Vec<String> = names
        .iter()
        .map(|entry| entry.file_name().to_string_lossy().into_owned())
        .filter(|name| is_leftover(name))
        .collect();
    ensure!(leftovers.is_empty(), "left over: {leftovers:?}");
    Ok(())
}
