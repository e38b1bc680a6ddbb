//! Negative controls: the harness must correctly identify each defect of a deliberately broken
//! binary.

use std::time::Duration;

use anyhow::{Result, ensure};
use raftpool_tests::chaos::{Fault, NodeRole, RunOptions, Schedule, ShareFault, Step, run};

/// Short, because nodes that have lost all their data never recover.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(10);
const LEADER_DIES: Fault = Fault::Kill(NodeRole::Leader);

fn sabotaged(sabotage: &'static str) -> RunOptions {
    let mut options = RunOptions::with_volume(1);
    options.cluster.sabotage = Some(sabotage);
    options.keeps_files = false;
    options
}

/// Runs the schedule and expects a violation that contains `expected`.
async fn assert_detected(options: RunOptions, schedule: &Schedule, expected: &str) -> Result<()> {
    let report = run(options, schedule, false).await?;
    println!("{}", report.summary());
    let violations = report.violations.join("\n");
    ensure!(violations.contains(expected), "no `{expected}` in: {violations}");
    Ok(())
}

/// Expects the audit to report the specific share that `fault` targets.
async fn assert_detected_for_share(
    sabotage: &'static str,
    fault: ShareFault,
    violation: &str,
) -> Result<()> {
    let schedule = Schedule { shares: vec![fault], ..Schedule::default() };
    let expected = format!("{}: {violation}", fault.worker());
    assert_detected(sabotaged(sabotage), &schedule, &expected).await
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
async fn detects_loss_of_shares_acknowledged_before_commit() -> Result<()> {
    let violation = "accepted shares were lost";
    assert_detected_for_share("acknowledge-before-commit", ShareFault::Isolation, violation).await
}

#[tokio::test(flavor = "multi_thread")]
async fn detects_loss_of_unsynced_shares_when_all_nodes_are_killed() -> Result<()> {
    let mut options = sabotaged("no-fsync");
    options.recovery_timeout = RECOVERY_TIMEOUT;
    // The run waits for accepted shares before the kill, and none of them has been synced to disk.
    let schedule = schedule(&[(Fault::KillAll, 200)]);
    assert_detected(options, &schedule, "shares were lost").await
}

#[tokio::test(flavor = "multi_thread")]
async fn detects_double_credit_without_duplicate_filter() -> Result<()> {
    let violation = "shares were credited twice";
    assert_detected_for_share("no-duplicate-filter", ShareFault::LostResponse, violation).await
}

#[tokio::test(flavor = "multi_thread")]
async fn same_faults_are_harmless_without_sabotage() -> Result<()> {
    let faults = [(LEADER_DIES, 2_000), (LEADER_DIES, 2_000), (Fault::KillAll, 200)];
    let schedule = Schedule {
        shares: vec![ShareFault::Isolation, ShareFault::LostResponse],
        ..schedule(&faults)
    };
    let report = run(RunOptions::with_volume(1), &schedule, false).await?;
    println!("{}", report.summary());
    report.ensure_clean()?;
    ensure!(report.shares.unknown > 0, "the isolated node's share has no unknown outcome");
    Ok(())
}
