//! Under any single partial fault, shares are accepted and due payouts are confirmed (guarantee
//! P10).

use std::time::Duration;

use anyhow::{Result, ensure};
use raftpool_devnet::Endpoint::{Daemon, Wallet};
use raftpool_tests::chaos::NodeRole::{Follower, Leader};
use raftpool_tests::chaos::{PartialFault, Report, RunOptions, Schedule, run};

const YEAR_MS: i64 = 365 * 86_400_000;

async fn run_with(options: RunOptions, faults: &[PartialFault]) -> Result<Report> {
    let schedule = Schedule { partial: faults.to_vec(), ..Schedule::default() };
    run(options, &schedule, true).await
}

async fn assert_live(faults: &[PartialFault]) -> Result<()> {
    let report = run_with(RunOptions::with_payouts(1), faults).await?;
    report.ensure_clean()
}

#[tokio::test(flavor = "multi_thread")]
async fn with_a_clock_off_by_a_year() -> Result<()> {
    let clock = |who, offset_ms, restarts| PartialFault::Clock { who, offset_ms, restarts };
    assert_live(&[
        clock(Leader, YEAR_MS, false),
        clock(Leader, -YEAR_MS, false),
        clock(Leader, YEAR_MS, true),
        clock(Follower(0), -YEAR_MS, true),
    ])
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn with_the_leaders_wallet_or_daemon_dead_or_hanging() -> Result<()> {
    assert_live(&[
        PartialFault::Dead(Leader, Wallet),
        PartialFault::Hanging(Leader, Wallet),
        PartialFault::Dead(Leader, Daemon),
        PartialFault::Hanging(Leader, Daemon),
    ])
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn with_a_slow_or_full_disk_or_a_one_way_partition() -> Result<()> {
    assert_live(&[
        PartialFault::SlowDisk(Leader, 200),
        PartialFault::FullDisk,
        PartialFault::OneWay(Leader, Follower(0)),
        PartialFault::OneWay(Follower(0), Leader),
    ])
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn the_check_fails_without_payout_failover() -> Result<()> {
    let mut options = RunOptions::with_payouts(1);
    options.cluster.sabotage = Some("no-payout-failover");
    // An election would move leadership to a node with a wallet. This timeout, the largest allowed,
    // prevents one until the leader has been unresponsive for over two minutes.
    options.cluster.election_timeout_ms = 60_000;
    // A short timeout is safe on a slow machine, because the payout can never be signed.
    options.confirmation_timeout = Duration::from_secs(25);
    options.keeps_files = false;
    let report = run_with(options, &[PartialFault::Dead(Leader, Wallet)]).await?;
    let violations = report.violations;
    ensure!(
        matches!(&violations[..], [only] if only.contains("a due payout is confirmed")),
        "{violations:?}"
    );
    ensure!(report.payouts > 0, "nothing is paid with the wallet either");
    Ok(())
}
