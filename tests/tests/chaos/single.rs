//! Injects faults one at a time into a single cluster. After each, the cluster must become healthy
//! and credit shares again. The final audit must pass.

use std::time::Duration;

use anyhow::{Result, ensure};
use raftpool_tests::chaos::{Fault, NodeRole, RunOptions, Schedule, Step, run};
use raftpool_tests::proxy::{LinkState, ProxyLink};

/// Pause before each fault, long enough for a healed cluster to stabilize.
const PAUSE: Duration = Duration::from_millis(1_500);

/// Injects the faults in sequence, each for the given number of milliseconds. The seed also selects
/// the simulated network's dialect, so that every dialect is exposed to some faults.
async fn assert_survives(seed: u64, faults: impl IntoIterator<Item = (Fault, u64)>) -> Result<()> {
    let steps = faults.into_iter().map(|(fault, hold_ms)| Step {
        pause: PAUSE,
        fault,
        hold: Duration::from_millis(hold_ms),
    });
    let mut schedule = Schedule::default();
    let is_link = |step: &Step| step.fault.is_link_fault();
    (schedule.links, schedule.nodes) = steps.partition(is_link);
    ensure!(
        schedule.links.is_empty() || schedule.nodes.is_empty(),
        "faults of links and of nodes would strike at the same time"
    );
    let report = run(RunOptions::with_payouts(seed), &schedule, true).await?;
    println!("{}", report.summary());
    report.ensure_clean()?;
    ensure!(report.payouts > 0, "no payout: the run shows nothing of them");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn killed_frozen_and_restarted_nodes_preserve_invariants() -> Result<()> {
    assert_survives(
        1,
        [
            (Fault::Kill(NodeRole::Leader), 2_500),
            (Fault::Kill(NodeRole::Follower(0)), 1_000),
            (Fault::KillAll, 300),
            (Fault::Freeze(NodeRole::Leader), 4_000),
            (Fault::Freeze(NodeRole::Follower(1)), 1_000),
            (Fault::Transfer(0), 0),
            (Fault::RollingRestart, 0),
        ],
    )
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn partitions_and_slow_links_preserve_invariants() -> Result<()> {
    let slow = ProxyLink {
        delay_ms: 30,
        jitter_ms: 30,
        stalls_per_mille: 10,
        stall_ms: 300,
        ..ProxyLink::default()
    };
    let (leader, follower) = (NodeRole::Leader, NodeRole::Follower(0));
    assert_survives(
        11,
        [
            (Fault::CutOff(leader, LinkState::Held), 3_000),
            (Fault::CutOff(leader, LinkState::Broken), 3_000),
            (Fault::CutOff(follower, LinkState::Held), 2_000),
            (Fault::CutAll(LinkState::Broken), 2_000),
            (Fault::OneWay { from: leader, to: follower }, 3_000),
            (Fault::OneWay { from: follower, to: leader }, 3_000),
            (Fault::Bridge(follower), 3_000),
            (Fault::SlowLinks(slow), 3_000),
        ],
    )
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn full_failing_and_slow_disks_preserve_invariants() -> Result<()> {
    assert_survives(
        21,
        [
            (Fault::FullDisk, 0),
            (Fault::FailingSync(NodeRole::Leader), 0),
            (Fault::FailingSync(NodeRole::Follower(0)), 0),
            (Fault::SlowSync(NodeRole::Leader, 300), 3_000),
            (Fault::SlowSync(NodeRole::Follower(0), 500), 2_000),
            (Fault::CorruptLedger(NodeRole::Follower(0)), 0),
        ],
    )
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn membership_changes_and_catch_up_preserve_invariants() -> Result<()> {
    assert_survives(
        1,
        [
            (Fault::LongAbsence(NodeRole::Follower(0)), 0),
            (Fault::NewMember(NodeRole::Follower(0)), 0),
            (Fault::NewMember(NodeRole::Leader), 0),
            (Fault::ReplaceWiped(NodeRole::Follower(0)), 0),
            (Fault::ReplaceWiped(NodeRole::Leader), 0),
        ],
    )
    .await
}
