//! Archiving half a year of history with three real nodes and a real S3 server.

use std::time::SystemTime;

use anyhow::{Context, Result, ensure};
use raftpool_ledger::cluster::read;
use raftpool_ledger::command::Settings;
use raftpool_ledger::incentives::{date_of, day_of};
use raftpool_ledger::view::LedgerView;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, Member};
use raftpool_tests::command::{ensure_contains, run};
use raftpool_tests::files::files_under;
use raftpool_tests::history::History;
use raftpool_tests::processes::{MINERS, PoolOptions};
use raftpool_tests::s3::S3Server;
use raftpool_tests::wait;
use serde_json::Value;

use super::queries;

/// Long enough that at least two months end more than 100 days ago.
const DAYS: u64 = 165;
const SECTIONS: &str = "[backup]\ndirectory = \"backups\"\n[archive]\ncheck_interval_ms = 100\n";

#[tokio::test(flavor = "multi_thread")]
async fn pruned_history_survives_outages_and_leader_replacement() -> Result<()> {
    let mut s3 = S3Server::start().await?;
    let options = ClusterOptions {
        nodes: 1,
        // Prevents unplanned elections on a busy machine.
        election_timeout_ms: 1_500,
        pool: PoolOptions {
            sections: format!("{SECTIONS}{}", s3.section("archive.remote", "history")),
            ..PoolOptions::default()
        },
        ..ClusterOptions::plain()
    };
    let pool = ClusterPool::start(options).await?;
    let first = pool.member(1)?;
    let first_day = write_history(&first).await?;
    for _ in 0..2 {
        let member = pool.start_new_node().await?;
        pool.retry_command(&["add"], &[&member.id.to_string(), &member.address().to_string()])
            .await?;
    }
    pool.retry_command(&["promote"], &["2", "3"]).await?;
    let history = fetch_history(&first, first_day).await?;

    s3.stop().await?;
    first.process.apply_settings("history_days = 100\nhistory_forever = false")?;
    wait::until_ok("the unreachable bucket is reported", || async {
        let status = pool.health().await?.status.to_string();
        ensure_contains(&status, "cannot use the remote archive")?;
        ensure_contains(&status, "ArchiveStalled")
    })
    .await?;
    ensure!(segment_stages(&first)? == ["sealed"]);

    let leader = pool.member(pool.leader().await?)?;
    leader.process.kill().await;
    pool.forget(leader.id);
    s3.resume().await?;
    for survivor in pool.members() {
        check_served_history(&survivor, first_day, &history).await?;
    }

    let new = pool.start_new_node().await?;
    let (old_id, new_id) = (leader.id.to_string(), new.id.to_string());
    pool.retry_command(&["replace"], &[&old_id, &new_id, &new.address().to_string()]).await?;
    check_served_history(&new, first_day, &history).await?;
    let mut lines = files_under(&new.data_directory().join("archive/xelis/lines"), |_| false)?;
    lines.retain(|path| path.extension().is_some_and(|it| it == "parquet"));
    let file = lines.first().and_then(|path| path.file_name()).context("no lines")?;
    let name = &format!("xelis/lines/{}", file.display());
    delete_on_all_nodes(&pool, name).await?;
    check_served_history(&new, first_day, &history).await?;
    check_copies(&new, name, first_day, &history).await?;

    // Without a source, the node cannot repair a file.
    s3.stop().await?;
    for member in pool.members() {
        member.process.kill().await;
    }
    check_incomplete_backups(&new, name).await
}

/// Deletes a file on every node, so that only the bucket has it.
async fn delete_on_all_nodes(pool: &ClusterPool, name: &str) -> Result<()> {
    for member in pool.members() {
        member.process.kill().await;
        std::fs::remove_file(member.data_directory().join("archive").join(name))?;
    }
    for member in pool.members() {
        let config = member.process.config_file().display().to_string();
        let output = run(&["ledger", "verify", &config])?;
        ensure!(!output.status.success(), "{output:?}");
        ensure_contains(&String::from_utf8_lossy(&output.stdout), &format!("{name} is missing"))?;
        member.process.start(&[]).await?;
    }
    Ok(())
}

/// Checks a backup, the stopped node's export, and the SQL queries from the manual.
async fn check_copies(
    member: &Member,
    name: &str,
    first_day: u64,
    history: &[Value],
) -> Result<()> {
    member.process.run_cli(&["backup", "create"], &[])?;
    let backups = std::fs::read_dir(member.directory().join("backups"))?.flatten();
    let backups = backups.filter(|it| it.file_name().to_string_lossy().starts_with("backup-"));
    let newest = backups.map(|it| it.path()).max().context("no backup")?;
    ensure!(newest.join("archive").join(name).exists());
    member.process.run_cli(&["backup", "verify"], &[&newest.display().to_string()])?;
    let listed = member.process.run_cli(&["backup", "list"], &[])?;
    let created = newest.file_name().context("no name")?.to_string_lossy();
    ensure_contains(&listed, &format!("{created}: complete, "))?;
    member.process.kill().await;
    ensure!(export_csv(member, first_day)? == history[0], "the export differs");
    let directory = member.data_directory().join("archive/xelis");
    queries::recompute(&directory, 10, MINERS[1], first_day + 20)
}

/// Checks backups of a node whose archive file is first corrupt and then missing, while no earlier
/// backup has an intact copy.
async fn check_incomplete_backups(member: &Member, name: &str) -> Result<()> {
    std::fs::remove_dir_all(member.directory().join("backups"))?;
    let path = member.data_directory().join("archive").join(name);
    let mut bytes = std::fs::read(&path)?;
    bytes[10] ^= 1;
    std::fs::write(&path, bytes)?;
    check_backup_without(member, name)?;

    std::fs::remove_file(&path)?;
    member.process.start(&[]).await?;
    check_backup_without(member, name)
}

/// Checks that a backup succeeds, reports the missing file, and is listed as incomplete.
fn check_backup_without(member: &Member, name: &str) -> Result<()> {
    let config = member.process.config_file().display().to_string();
    let output = run(&["backup", "create", &config])?;
    ensure!(output.status.success(), "{output:?}");
    ensure_contains(
        &String::from_utf8_lossy(&output.stderr),
        &format!("the backup lacks archive/{name}, which is missing or damaged on the node"),
    )?;
    let printed = String::from_utf8_lossy(&output.stdout);
    let (created, _) = printed.split_once(": log index").context("no name")?;
    let listed = member.process.run_cli(&["backup", "list"], &[])?;
    ensure_contains(&listed, &format!("{created}: lacks 1 archive file, "))
}

/// Replaces the only member's ledger with one that retains its history indefinitely. Returns the
/// first day of that history.
async fn write_history(member: &Member) -> Result<u64> {
    let mut settings = None;
    member
        .run_in_process(async |cluster| {
            settings = read(&*cluster, |state| LedgerView::new(state).settings())?;
            Ok(())
        })
        .await?;
    let settings = Settings { history_forever: true, ..settings.context("no settings")? };
    let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH)?;
    let now_ms = u64::try_from(now.as_millis())?;
    let first_day = day_of(now_ms) - DAYS;
    member
        .run_on_new_ledger(async move |cluster| {
            let mut history = History::begin(cluster, settings, first_day, (3, 1)).await?;
            history.advance_days(DAYS).await?;
            history.credit_at(now_ms).await
        })
        .await?;
    Ok(first_day)
}

/// Returns the export of the first 90 days, followed by pages of a miner's oldest rows.
async fn fetch_history(member: &Member, first_day: u64) -> Result<Vec<Value>> {
    let mut history = vec![export_csv(member, first_day)?];
    let credits = format!("credits?before={}", first_day + 25);
    for list in ["statement?before=200", "rewards?before=25", &credits] {
        let page = member.process.api(&format!("/api/v1/miners/{}/{list}", MINERS[1])).await?;
        ensure!(page["items"][10].is_object(), "{list}: {page}");
        history.push(page["items"].clone());
    }
    Ok(history)
}

fn export_csv(member: &Member, first_day: u64) -> Result<Value> {
    let until = date_of(first_day + 90).context("no date")?.to_string();
    let options = ["--format", "csv", "--until", &until];
    Ok(member.process.run_cli(&["ledger", "export"], &options)?.into())
}

/// Waits until the node has every file, then checks that it serves `history`.
async fn check_served_history(member: &Member, first_day: u64, history: &[Value]) -> Result<()> {
    wait::until_true("the node has every file", || async {
        let stages = segment_stages(member)?;
        Ok(stages.len() >= 2 && stages.iter().all(|it| it == "pruned"))
    })
    .await?;
    member.process.run_cli(&["ledger", "verify"], &["--full"])?;
    ensure!(fetch_history(member, first_day).await? == history, "the history differs");
    Ok(())
}

/// Returns the stage of each segment. Fails while the node lacks a file.
fn segment_stages(member: &Member) -> Result<Vec<Value>> {
    let status = member.process.run_cli_json(&["ledger", "archive"], &[])?;
    let segments = status["segments"].as_array().context("no segments")?;
    Ok(Vec::from_iter(segments.iter().map(|it| it["stage"].clone())))
}
