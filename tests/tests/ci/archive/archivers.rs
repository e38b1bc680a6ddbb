//! Tests archivers under faults (guarantee P8: no line of history is lost or duplicated).

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, mpsc};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use raftpool_archive::{Report, Step};
use raftpool_ledger::archive::{Segment, Stage, Table};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{ArchiveFile, DiscardSegment, SealSegment};
use raftpool_ledger::state::MemoryState;
use raftpool_ledger::testing::Fault;
use raftpool_ledger::{Outcome, compose};
use raftpool_tests::command::ensure_contains;

use super::fixture::{ArchiveFixture, due_state, flip_a_bit};

/// Enough to discard, seal, copy, store and prune a segment, and to repair every node.
const ROUNDS: usize = 6;

fn started(state: MemoryState, has_remote: bool) -> Result<ArchiveFixture> {
    let mut fixture = ArchiveFixture::new(state, has_remote)?;
    for node_id in 1..=3 {
        fixture.start(node_id, None);
    }
    Ok(fixture)
}

fn lines_file(fixture: &ArchiveFixture) -> Result<String> {
    let segment = fixture.segment()?;
    Ok(segment.file(Table::Lines).context("no lines")?.name.clone())
}

fn is_healthy(report: &Report) -> bool {
    report.unusable_files.is_empty()
        && report.under_replicated.is_empty()
        && report.stalled.is_none()
}

#[tokio::test(flavor = "multi_thread")]
async fn leader_crash_at_any_step_loses_or_duplicates_no_line() -> Result<()> {
    let state = due_state().await?;
    let mut fixture = started(state.clone(), true)?;
    let (history, (sender, steps)) = (fixture.history(1)?, mpsc::channel());
    fixture.start(1, Some(Arc::new(move |step: Step| sender.send(step).expect("received"))));
    fixture.rounds(ROUNDS).await;
    fixture.expect_stage(Stage::Pruned)?;
    let steps: Vec<Step> = steps.try_iter().collect();
    let count = |wanted| steps.iter().filter(|step| **step == wanted).count();
    let counts = [Step::Written, Step::Sealed, Step::Uploaded, Step::Stored].map(count);
    ensure!(counts == [11, 1, 11, 1] && count(Step::Pruned) > 1, "{steps:?}");
    let mut runs = Vec::new();
    for (position, step) in steps.iter().enumerate() {
        let run = kill_after(state.clone(), position, &history);
        runs.push(async move { run.await.context(format!("step {position}, {step:?}")) });
    }
    try_join_all(runs).await.map(drop)
}

async fn kill_after(state: MemoryState, position: usize, history: &str) -> Result<()> {
    let (mut fixture, taken) = (started(state, true)?, Arc::new(AtomicUsize::new(0)));
    let counter = taken.clone();
    let hook = move |_: Step| {
        if counter.fetch_add(1, Ordering::SeqCst) == position {
            std::panic::resume_unwind(Box::new("killed"));
        }
    };
    fixture.start(1, Some(Arc::new(hook)));
    fixture.rounds(ROUNDS / 2).await;
    ensure!(taken.load(Ordering::SeqCst) == position + 1, "the leader was not killed");
    ensure!(fixture.history(2)? == history, "the history differs after the kill");

    fixture.network.leader_id.store(2, Ordering::SeqCst);
    fixture.rounds(ROUNDS - 1).await;
    fixture.expect_stage(Stage::Pruned)?;
    fixture.start(1, None);
    let reports = fixture.rounds(1).await;
    ensure!(reports.len() == 3 && reports.values().all(is_healthy), "{reports:?}");
    ensure!(fixture.history(1)? == history, "the history differs after pruning");
    check_single_lines_file(&fixture, 1)
}

fn check_single_lines_file(fixture: &ArchiveFixture, node_id: u64) -> Result<()> {
    let files = std::fs::read_dir(fixture.directory(node_id).join("xelis/lines"))?.flatten();
    let tables = files.filter(|file| file.file_name().to_string_lossy().ends_with(".parquet"));
    ensure!(tables.count() == 1, "a query would count lines twice");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn pruning_waits_for_a_majority_and_for_the_remote_storage() -> Result<()> {
    let mut fixture = ArchiveFixture::new(due_state().await?, true)?;
    let (history, remote) = (fixture.history(1)?, fixture.remote.clone().context("no remote")?);
    let away = remote.with_file_name("away");
    std::fs::rename(&remote, &away)?;
    fixture.start(1, None);
    let stalled = fixture.rounds(3).await[&1].stalled.clone();
    ensure_contains(&stalled.unwrap_or_default(), "only 1 of 3 voters")?;
    fixture.expect_stage(Stage::Sealed)?;

    fixture.start(2, None);
    let stalled = fixture.rounds(3).await[&1].stalled.clone();
    ensure_contains(&stalled.unwrap_or_default(), "cannot use the remote archive")?;
    fixture.expect_stage(Stage::Sealed)?;

    std::fs::rename(&away, &remote)?;
    fixture.network.ledger.fail_next(2, Fault::UnknownApplied);
    ensure!(fixture.rounds(ROUNDS).await.values().all(is_healthy));
    fixture.expect_stage(Stage::Pruned)?;
    ensure!(fixture.segment()?.is_remote && fixture.history(2)? == history);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn pruning_waits_for_a_running_node_that_lacks_the_files() -> Result<()> {
    let mut fixture = ArchiveFixture::new(due_state().await?, false)?;
    fixture.timeout = Duration::from_secs(3_600);
    std::fs::write(fixture.directory(3), "not a directory")?;
    for node_id in 1..=3 {
        fixture.start(node_id, None);
    }
    fixture.rounds(ROUNDS).await;
    fixture.expect_stage(Stage::Stored)?;
    std::fs::remove_file(fixture.directory(3))?;
    fixture.rounds(2).await;
    fixture.expect_stage(Stage::Pruned)
}

#[tokio::test(flavor = "multi_thread")]
async fn lost_file_is_reported_until_repaired_from_any_copy() -> Result<()> {
    let mut fixture = started(due_state().await?, true)?;
    let history = fixture.history(1)?;
    fixture.rounds(ROUNDS).await;
    let name = lines_file(&fixture)?;
    let on_nodes = [1, 2, 3].map(|node_id| fixture.directory(node_id).join(&name));
    let remote = fixture.remote_path(&name).await?;
    let (intact, encrypted) = (std::fs::read(&on_nodes[0])?, std::fs::read(&remote)?);
    std::fs::remove_file(&on_nodes[0])?;
    for path in [&on_nodes[1], &on_nodes[2], &remote] {
        flip_a_bit(path)?;
    }
    let reports = fixture.rounds(2).await;
    ensure_contains(&reports[&1].unusable_files.concat(), &format!("{name} is missing"))?;
    ensure_contains(&reports[&2].unusable_files.concat(), &format!("{name} is damaged"))?;
    ensure!(reports[&1].under_replicated == ["2024-01"], "{reports:?}");

    let damaged = std::fs::read(&remote)?;
    for (source, content) in [(&on_nodes[2], &intact), (&remote, &encrypted)] {
        std::fs::write(source, content)?;
        let reports = fixture.rounds(3).await;
        ensure!(reports.values().all(is_healthy), "{reports:?}");
        ensure!(fixture.history(1)? == history && std::fs::read(&remote)? != damaged);
        for path in &on_nodes {
            std::fs::remove_file(path)?;
        }
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn each_node_uploads_missing_files_in_its_own_order() -> Result<()> {
    let mut fixture = started(due_state().await?, true)?;
    fixture.rounds(ROUNDS).await;
    fixture.expect_stage(Stage::Pruned)?;
    let files = fixture.segment()?.files;
    let paths = try_join_all(files.iter().map(|file| fixture.remote_path(&file.name))).await?;
    (1..=3).for_each(|node_id| fixture.kill(node_id));

    let mut orders = Vec::new();
    for node_id in [2, 3] {
        paths.iter().try_for_each(std::fs::remove_file)?;
        let (paths, (sender, uploads)) = (paths.clone(), mpsc::channel());
        let record_present_files = move |_| {
            sender.send(Vec::from_iter(paths.iter().map(|path| path.exists()))).expect("received");
        };
        fixture.start(node_id, Some(Arc::new(record_present_files)));
        fixture.rounds(1).await;
        fixture.kill(node_id);
        orders.push(Vec::from_iter(uploads.try_iter()));
    }
    ensure!(orders.iter().all(|order| order.len() == files.len()), "{orders:?}");
    ensure!(orders[0] != orders[1]);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn history_that_new_voters_lack_is_reported_until_they_have_fetched_it() -> Result<()> {
    let mut fixture = started(due_state().await?, false)?;
    let history = fixture.history(1)?;
    fixture.rounds(ROUNDS).await;
    fixture.kill(2);
    fixture.kill(3);
    fixture.set_voters(&[1, 4, 5]);
    ensure!(fixture.rounds(1).await[&1].under_replicated == ["2024-01"]);
    fixture.start(4, None);
    ensure!(fixture.rounds(2).await.values().all(is_healthy));
    ensure!(fixture.history(4)? == history);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn file_with_valid_hash_but_wrong_rows_is_replaced() -> Result<()> {
    let mut fixture = started(due_state().await?, false)?;
    let history = fixture.history(1)?;
    fixture.rounds(1).await;
    // Simulate a leader bug: the sealed lines file actually contains the statements.
    let Segment { range, mut files, hash, .. } = fixture.segment()?;
    files[1] = ArchiveFile { table: files[1].table.clone(), ..files[2].clone() };
    files[1].name = files[1].name.replace("statements", "lines");
    for node_id in 1..=3 {
        let directory = fixture.directory(node_id);
        std::fs::copy(directory.join(&files[2].name), directory.join(&files[1].name))?;
    }
    let (number, range) = (range.number, Some(range));
    for body in [
        Body::DiscardSegment(DiscardSegment { number, hash }),
        Body::SealSegment(SealSegment { range, files }),
    ] {
        let outcome = fixture.network.ledger.propose_now(compose("test", 0, body))?.outcome;
        ensure!(outcome == Outcome::Done, "{outcome:?}");
    }
    let wrong = fixture.segment()?.hash;
    fixture.kill(1);
    let reports = fixture.rounds(2).await;
    ensure_contains(&reports[&2].unusable_files.concat(), "does not match the ledger")?;

    fixture.start(1, None);
    ensure!(fixture.rounds(ROUNDS).await.values().all(is_healthy));
    fixture.expect_stage(Stage::Pruned)?;
    ensure!(fixture.segment()?.hash != wrong && fixture.history(2)? == history);
    check_single_lines_file(&fixture, 2)
}
