//! Negative controls: the harness must correctly identify each defect of a deliberately broken
//! binary.

use std::time::Duration;

use anyhow::{Result, ensure};
use raftpool_tests::chaos::{Fault, RunOptions, Schedule, ShareFault, Step, Who, run};

/// Short, because nodes that have lost all their data never recover.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(10);
const LEADER_DIES: Fault = Fault::Kill(Who::Leader);

fn sabotaged(sabotage: &'static str) -> RunOptions {
    let mut options = RunOptions::with_volume(1);
    options.cluster.sabotage = Some(sabotage);
    options.keeps_files = false;
    options
}

/// Runs the schedule and expects a violation that contains `expected`.
async fn is_detected(options: RunOptions, schedule: &Schedule, expected: &str) -> Result<()> {
    let report = run(options, schedule, false).await?;
    println!("{}", report.in_short());
    let violations = report.violations.join("\n");
    ensure!(violations.contains(expected), "no `{expected}` in: {violations}");
    Ok(())
}

/// Expects the audit to report the specific share that `fault` targets.
async fn is_detected_in_share(
    sabotage: &'static str,
    fault: ShareFault,
    wrong: &str,
) -> Result<()> {
    let schedule = Schedule { shares: vec![fault], ..Schedule::default() };
    let expected = format!("{}: {wrong}", fault.worker());
    is_detected(sabotaged(sabotage), &schedule, &expected).await
}

fn schedule(faults: &[(Fault, u64)]) -> Schedule {
    let steps = faults.iter().map(|(fault, hold_ms)| Step {
        pause: Duration::from_millis(1_000),
        fault: fault.clone(),
        hold: Duration::from_millis(*hold_ms),
    });
    Schedule { nodes: steps.collect(), ..Schedule::default() }
}

#[tokio::test(flavor = "multi_thread")]
async fn shares_that_are_accepted_before_they_are_committed_are_seen_to_be_lost() -> Result<()> {
    let wrong = "accepted shares were lost";
    is_detected_in_share("acknowledge-before-commit", ShareFault::Isolation, wrong).await
}

#[tokio::test(flavor = "multi_thread")]
async fn shares_that_are_never_synced_are_seen_to_be_lost_when_all_nodes_are_killed() -> Result<()>
{
    let mut options = sabotaged("no-fsync");
    options.patience = RECOVERY_TIMEOUT;
    // The run waits for accepted shares before the kill, and none of them has been synced to disk.
    let schedule = schedule(&[(Fault::KillAll, 200)]);
    is_detected(options, &schedule, "shares were lost").await
}

#[tokio::test(flavor = "multi_thread")]
async fn batches_without_a_filter_of_duplicates_are_seen_to_be_credited_twice() -> Result<()> {
    let wrong = "shares were credited twice";
    is_detected_in_share("no-duplicate-filter", ShareFault::LostResponse, wrong).await
}

#[tokio::test(flavor = "multi_thread")]
async fn the_same_faults_are_seen_to_be_harmless_when_nothing_is_done_wrong() -> Result<()> {
    let faults = [(LEADER_DIES, 2_000), (LEADER_DIES, 2_000), (Fault::KillAll, 200)];
    let schedule = Schedule {
        shares: vec![ShareFault::Isolation, ShareFault::LostResponse],
        ..schedule(&faults)
    };
    let report = run(RunOptions::with_volume(1), &schedule, false).await?;
    println!("{}", report.in_short());
    report.ensure_clean()?;
    ensure!(report.shares.unknown > 0, "the isolated node's share has no unknown outcome");
    Ok(())
}
