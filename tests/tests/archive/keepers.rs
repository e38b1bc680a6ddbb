//! Tests archivers under faults (guarantee P8: no line of history is lost or duplicated).

use std::path::Path;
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
use raftpool_tests::command::holds;

use super::scene::{Scene, due_state};

/// Enough to discard, seal, copy, store and prune a segment, and to repair every node.
const ROUNDS: usize = 6;

fn started(state: MemoryState, has_remote: bool) -> Result<Scene> {
    let mut scene = Scene::new(state, has_remote)?;
    for node_id in 1..=3 {
        scene.start(node_id, None);
    }
    Ok(scene)
}

fn flip_a_bit(path: &Path) -> Result<()> {
    let mut bytes = std::fs::read(path)?;
    bytes[10] ^= 1;
    Ok(std::fs::write(path, bytes)?)
}

fn lines_file(scene: &Scene) -> Result<String> {
    let segment = scene.segment()?;
    Ok(segment.file(Table::Lines).context("no lines")?.name.clone())
}

fn is_well(report: &Report) -> bool {
    report.unusable_files.is_empty()
        && report.under_replicated.is_empty()
        && report.stalled.is_none()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_killed_at_any_step_loses_and_doubles_no_line() -> Result<()> {
    let state = due_state().await?;
    let mut scene = started(state.clone(), true)?;
    let (history, (sender, steps)) = (scene.history(1)?, mpsc::channel());
    scene.start(1, Some(Arc::new(move |step: Step| sender.send(step).expect("received"))));
    scene.rounds(ROUNDS).await;
    scene.expect_stage(Stage::Pruned)?;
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
    let (mut scene, taken) = (started(state, true)?, Arc::new(AtomicUsize::new(0)));
    let counter = taken.clone();
    let hook = move |_: Step| {
        if counter.fetch_add(1, Ordering::SeqCst) == position {
            std::panic::resume_unwind(Box::new("killed"));
        }
    };
    scene.start(1, Some(Arc::new(hook)));
    scene.rounds(ROUNDS / 2).await;
    ensure!(taken.load(Ordering::SeqCst) == position + 1, "the leader was not killed");
    ensure!(scene.history(2)? == history, "the history differs after the kill");

    scene.network.leader_id.store(2, Ordering::SeqCst);
    scene.rounds(ROUNDS - 1).await;
    scene.expect_stage(Stage::Pruned)?;
    scene.start(1, None);
    let reports = scene.rounds(1).await;
    ensure!(reports.len() == 3 && reports.values().all(is_well), "{reports:?}");
    ensure!(scene.history(1)? == history, "the history differs after pruning");
    has_one_lines_file(&scene, 1)
}

fn has_one_lines_file(scene: &Scene, node_id: u64) -> Result<()> {
    let files = std::fs::read_dir(scene.directory(node_id).join("xelis/lines"))?.flatten();
    let tables = files.filter(|file| file.file_name().to_string_lossy().ends_with(".parquet"));
    ensure!(tables.count() == 1, "a query would count lines twice");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn pruning_waits_for_a_majority_and_for_the_remote_storage() -> Result<()> {
    let mut scene = Scene::new(due_state().await?, true)?;
    let (history, remote) = (scene.history(1)?, scene.remote.clone().context("no remote")?);
    std::fs::write(&remote, "not a directory")?;
    scene.start(1, None);
    let stalled = scene.rounds(3).await[&1].stalled.clone();
    holds(&stalled.unwrap_or_default(), "only 1 of 3 voters")?;
    scene.expect_stage(Stage::Sealed)?;

    scene.start(2, None);
    let stalled = scene.rounds(3).await[&1].stalled.clone();
    holds(&stalled.unwrap_or_default(), "cannot use the remote archive")?;
    scene.expect_stage(Stage::Sealed)?;

    std::fs::remove_file(&remote)?;
    scene.network.ledger.fail_next(2, Fault::UnknownApplied);
    ensure!(scene.rounds(ROUNDS).await.values().all(is_well));
    scene.expect_stage(Stage::Pruned)?;
    ensure!(scene.segment()?.is_remote && scene.history(2)? == history);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn pruning_waits_for_a_running_node_that_lacks_the_files() -> Result<()> {
    let mut scene = Scene::new(due_state().await?, false)?;
    scene.patience = Duration::from_secs(3_600);
    std::fs::write(scene.directory(3), "not a directory")?;
    for node_id in 1..=3 {
        scene.start(node_id, None);
    }
    scene.rounds(ROUNDS).await;
    scene.expect_stage(Stage::Stored)?;
    std::fs::remove_file(scene.directory(3))?;
    scene.rounds(2).await;
    scene.expect_stage(Stage::Pruned)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_file_is_named_until_any_copy_repairs_all_others() -> Result<()> {
    let mut scene = started(due_state().await?, true)?;
    let history = scene.history(1)?;
    scene.rounds(ROUNDS).await;
    let name = lines_file(&scene)?;
    let on_nodes = [1, 2, 3].map(|node_id| scene.directory(node_id).join(&name));
    let remote = scene.remote.as_ref().context("no remote")?.join(&name);
    let intact = std::fs::read(&remote)?;
    std::fs::remove_file(&on_nodes[0])?;
    for path in [&on_nodes[1], &on_nodes[2], &remote] {
        flip_a_bit(path)?;
    }
    let reports = scene.rounds(2).await;
    holds(&reports[&1].unusable_files.concat(), &format!("{name} is missing"))?;
    holds(&reports[&2].unusable_files.concat(), &format!("{name} is damaged"))?;
    ensure!(reports[&1].under_replicated == ["2024-01"], "{reports:?}");

    for source in [&on_nodes[2], &remote] {
        std::fs::write(source, &intact)?;
        let reports = scene.rounds(3).await;
        ensure!(reports.values().all(is_well), "{reports:?}");
        ensure!(scene.history(1)? == history && std::fs::read(&remote)? == intact);
        for path in &on_nodes {
            std::fs::remove_file(path)?;
        }
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn history_that_new_voters_lack_is_reported_until_they_have_fetched_it() -> Result<()> {
    let mut scene = started(due_state().await?, false)?;
    let history = scene.history(1)?;
    scene.rounds(ROUNDS).await;
    scene.kill(2);
    scene.kill(3);
    scene.set_voters(&[1, 4, 5]);
    ensure!(scene.rounds(1).await[&1].under_replicated == ["2024-01"]);
    scene.start(4, None);
    ensure!(scene.rounds(2).await.values().all(is_well));
    ensure!(scene.history(4)? == history);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn files_with_the_right_hash_but_other_rows_are_replaced_and_never_count() -> Result<()> {
    let mut scene = started(due_state().await?, false)?;
    let history = scene.history(1)?;
    scene.rounds(1).await;
    // Simulate a leader bug: the sealed lines file actually contains the statements.
    let Segment { range, mut files, hash, .. } = scene.segment()?;
    files[1] = ArchiveFile { table: files[1].table.clone(), ..files[2].clone() };
    files[1].name = files[1].name.replace("statements", "lines");
    for node_id in 1..=3 {
        let directory = scene.directory(node_id);
        std::fs::copy(directory.join(&files[2].name), directory.join(&files[1].name))?;
    }
    let (number, range) = (range.number, Some(range));
    for body in [
        Body::DiscardSegment(DiscardSegment { number, hash }),
        Body::SealSegment(SealSegment { range, files }),
    ] {
        let outcome = scene.network.ledger.propose_now(compose("test", 0, body))?.outcome;
        ensure!(outcome == Outcome::Done, "{outcome:?}");
    }
    let wrong = scene.segment()?.hash;
    scene.kill(1);
    let reports = scene.rounds(2).await;
    holds(&reports[&2].unusable_files.concat(), "does not match the ledger")?;

    scene.start(1, None);
    ensure!(scene.rounds(ROUNDS).await.values().all(is_well));
    scene.expect_stage(Stage::Pruned)?;
    ensure!(scene.segment()?.hash != wrong && scene.history(2)? == history);
    has_one_lines_file(&scene, 2)
}
