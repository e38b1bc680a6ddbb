//! Rebates and bonuses in a pool that was bootstrapped and run by release 0.1.0.

use anyhow::{Context, Result, ensure};
use raftpool_ledger::cluster::ProposeError;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{BonusPeriod, CreditMiners};
use raftpool_ledger::incentives::{Period, day_of};
use raftpool_server::system::now_ms;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, Member};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::credits::{Writer, noon_ms};
use raftpool_tests::processes::{DEADLINE, MINERS, PoolOptions, executable};
use raftpool_tests::scenario::atomic;
use raftpool_tests::upgrade::Release;
use raftpool_tests::wait;

use super::restart_with;

const SETTINGS: &str = r#"schemes = ["pplns", "pps"]
incentives.tiers = [{ days_min = 1, rebate_bps = 1000 }, { hashrate_min = 10, rebate_bps = 5000 }]
incentives.bonus = { period = "week", days_min = 1 }"#;
const FUND_BONUS_POOL: [&str; 5] =
    ["--force", "--from=deposits", "--to=bonus", "--amount=1000", "--reason=test"];

#[tokio::test(flavor = "multi_thread")]
async fn incentives_start_after_finalization_and_count_older_work() -> Result<()> {
    let old = Release::First.program()?;
    let pool = ClusterPool::start(ClusterOptions {
        pool: PoolOptions { payout_threshold_atomic: 1_000_000_000, ..PoolOptions::default() },
        program: Some(old),
        has_clock_file: true,
        // The test chooses the leader, so a busy machine must not cause an election.
        election_timeout_ms: 1_500,
        ..ClusterOptions::plain()
    })
    .await?;
    scenario(&pool).await.inspect_err(|_| pool.keep_files())
}

async fn scenario(pool: &ClusterPool) -> Result<()> {
    let (first, second, last) = (pool.member(1)?, pool.member(2)?, pool.member(3)?);
    // Equivalent to ten hashes per second over 30 days.
    submit_share(&first, MINERS[0], "d=25920000").await?;
    // Use next week's Sunday, so that this work does not count towards the bonus.
    let sunday = Period::containing(BonusPeriod::Week, day_of(now_ms()) + 7).last_day;
    for (member, leader) in [(&first, "3"), (&second, "2")] {
        restart_with(pool, member, &executable()?).await?;
        pool.retry_command(&["transfer"], &[leader]).await?;
        assert_incentives_rejected(member)?;
        pool.wait_for_same_ledger().await?;
    }
    first
        .run_in_process(async |cluster| {
            let (writer, step) = (Writer::new(cluster, 0), Body::CreditMiners(CreditMiners {}));
            let rejection = writer.propose(step).await.err().context("it was applied")?;
            ensure!(matches!(rejection.downcast_ref(), Some(ProposeError::NotAccepted(_))));
            ensure_contains(&rejection.to_string(), "finaliz")
        })
        .await?;

    // Several days and the end of a week pass under a leader that supports daily runs, while
    // another node does not.
    pool.retry_command(&["transfer"], &["2"]).await?;
    pool.set_clock(noon_ms(sunday)).await?;
    let polls = || second.process.metric("raftpool_payout_steps_total{reconciler=\"credits\"}");
    let before = polls().await?;
    let has_polled = || async { Ok((polls().await? > before + 1.0).then_some(())) };
    wait::until("the leader has looked for a run", DEADLINE, has_polled).await?;
    let metrics = second.process.metrics().await?;
    ensure_contains(&metrics, "raftpool_payout_credit_step_seconds_count 0")?;
    ensure!(!metrics.contains("step=\"credit_miners\""), "it has tried");
    pool.wait_for_same_ledger().await?;
    restart_with(pool, &last, &executable()?).await?;
    assert_incentives_rejected(&last)?;

    pool.retry_command(&["finalize"], &[]).await?;
    pool.wait_for_same_ledger().await?;
    assert_incentives_credited(pool, sunday).await
}

/// Both miners do the same work on the Sunday, but only the first reaches the higher tier, through
/// its earlier work.
async fn assert_incentives_credited(pool: &ClusterPool, sunday: u64) -> Result<()> {
    let last = pool.member(3)?;
    let node = &last.process;
    pool.network.fund_wallet(20_000_001_000).await?;
    node.run_cli(&["pool", "apply"], &["--yes"])?;
    node.run_cli(&["pool", "move"], &FUND_BONUS_POOL)?;
    let reserve =
        ["--from=deposits", "--to=reserve", "--amount=20000000000", "--force", "--reason=test"];
    node.run_cli(&["pool", "move"], &reserve)?;
    let mut earned = Vec::new();
    for miner in MINERS {
        submit_share(&last, miner, "scheme=pps,d=1000000").await?;
        earned.push(earned_by(&last, miner).await?);
    }
    pool.set_clock(noon_ms(sunday + 1)).await?;
    let bonus = format!("/api/v1/bonuses/{sunday}");
    wait::until("the bonus is paid", DEADLINE, || node.api_if_found(&bonus)).await?;
    pool.wait_for_same_ledger().await?;
    for ((miner, before), percent) in MINERS.into_iter().zip(earned).zip([50, 10]) {
        let credits = node.api(&format!("/api/v1/miners/{miner}/credits")).await?;
        let credit = &credits["items"][0];
        ensure!(credit["day"] == sunday && credits["items"][1].is_null(), "{credits}");
        let rebate = atomic(&credit["fee_atomic"]).context("no fee")? * percent / 100;
        let gain = earned_by(&last, miner).await? - before;
        ensure!(rebate > 0 && gain == rebate + 500, "{gain} by {credit}");
    }
    Ok(())
}

/// Checks that incentives cannot be enabled or funded. The settings remain in the node's
/// configuration file.
fn assert_incentives_rejected(member: &Member) -> Result<()> {
    let error = member.process.apply_settings(SETTINGS).err();
    ensure_contains(&error.context("it was applied")?.to_string(), "finaliz")?;
    ensure_contains(&member.process.cli_error(&["pool", "move"], &FUND_BONUS_POOL)?, "finaliz")
}

/// Submits one share, which must be accepted.
async fn submit_share(member: &Member, address: &str, password: &str) -> Result<()> {
    let mut miner = member.process.connect_miner(address, "rig", password).await?;
    miner.submit_and_wait(1).await?;
    ensure!(miner.accepted == 1, "refused: {:?}", miner.rejected);
    Ok(())
}

async fn earned_by(member: &Member, address: &str) -> Result<u128> {
    let miner = member.process.api(&format!("/api/v1/miners/{address}")).await?;
    atomic(&miner["earned_atomic"]).with_context(|| miner.to_string())
}
