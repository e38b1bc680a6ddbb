//! Three real nodes whose leader crashes before and after every step.

use std::collections::BTreeSet;

use anyhow::{Context, Result, ensure};
use raftpool_ledger::command::BonusPeriod;
use raftpool_ledger::incentives::{Period, day_of};
use raftpool_ledger::view::LedgerView;
use raftpool_server::system::now_ms;
use raftpool_store::OfflineLedger;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE, Member};
use raftpool_tests::command::{ensure_contains, run_cli};
use raftpool_tests::credits::{Writer, noon_ms};
use raftpool_tests::processes::PoolOptions;
use raftpool_tests::scenario::{PoolView, audit_payouts, mine_until_paid};
use raftpool_tests::wait;

use crate::fixtures::credits::{DEPOSITS_ATOMIC, STEPS, TestMiners, earned};

#[tokio::test(flavor = "multi_thread")]
async fn credits_are_paid_once_when_leader_crashes_around_every_step() -> Result<()> {
    let pool = ClusterPool::start(ClusterOptions {
        pool: PoolOptions { stable_depth: 6, ..PoolOptions::default() },
        has_crash_file: true,
        has_clock_file: true,
        ..ClusterOptions::plain()
    })
    .await?;
    scenario(&pool).await.inspect_err(|_| pool.keep_files())
}

async fn scenario(pool: &ClusterPool) -> Result<()> {
    let sunday = Period::containing(BonusPeriod::Week, day_of(now_ms()) + 1).last_day;
    pool.set_clock(noon_ms(sunday)).await?;
    let (miners, member) = (TestMiners::new()?, pool.member(pool.leader().await? % 3 + 1)?);
    let work = async |cluster| {
        let writer = Writer::new(cluster, sunday);
        let settings = writer.view(|view| view.settings())?.context("settings")?;
        miners.record_work(&writer, settings).await
    };
    // The audit withholds a bonus that the wallet lacks.
    pool.network.fund_wallet(DEPOSITS_ATOMIC).await?;
    member.run_in_process(work).await?;
    pool.wait_for_same_ledger().await?;

    // While scheduled crashes remain, the leader crashes before and after each step. A proposal
    // that is lost in an election consumes two of them.
    pool.request_crash(&"before-credit\nafter-credit\n".repeat(10 * STEPS.len()))?;
    pool.set_clock(noon_ms(sunday + 1)).await?;
    restart_until_credited(pool).await?;
    ensure!(pool.cancel_crash()?, "the orders were used up");
    restart_until_credited(pool).await?;

    let (network, node) = (&pool.network, &member.process);
    pool.wait_for_same_ledger().await?;
    node.end_pauses(&[])?;
    mine_until_paid(PoolView { network, node }).await?;
    ensure!(audit_payouts(PoolView { network, node }).await? > 0);
    pool.wait_for_same_ledger().await?;

    let file = pool.root().join("export.jsonl").display().to_string();
    node.run_cli(&["ledger", "export"], &["--output", &file])?;
    ensure_contains(&run_cli(&["ledger", "replay", &file])?, "every balance is the sum")?;
    for member in pool.members() {
        assert_paid_once(&member, &miners, sunday).await?;
    }
    Ok(())
}

/// Restarts crashed nodes until all are running and have seen the end of the run.
async fn restart_until_credited(pool: &ClusterPool) -> Result<()> {
    wait::until("the run has ended", 3 * HEALING_DEADLINE, || async {
        for member in pool.members() {
            if !member.process.is_running().await {
                member.process.start(&[]).await?;
            }
        }
        let logs: String = pool.members().iter().map(|each| each.process.log()).collect();
        // A leader that is deposed while its step commits never reaches the crash point, so both
        // crashes carry over to the next step.
        let lines = logs.lines().filter(|line| line.contains(" leader="));
        let leaders = lines.filter_map(|line| Some(line.split_once("leadership term=")?.1));
        let changes = leaders.collect::<BTreeSet<_>>().len().saturating_sub(1);
        let deposed = changes.saturating_sub(logs.matches("ending at ").count());
        for crash_message in ["ending at before-credit", "ending at after-credit"] {
            let count = logs.matches(crash_message).count();
            let is_enough = count + deposed.min(STEPS.len() / 2) >= STEPS.len();
            ensure!(is_enough, "{count} times {crash_message}, {deposed} leaders deposed");
        }
        for member in pool.members() {
            let metrics = member.process.metrics().await?;
            ensure!(metrics.contains("\nraftpool_credits_due 0\n"));
            ensure!(metrics.contains("{account=\"incentives\"} 0\n"));
        }
        Ok(Some(()))
    })
    .await
}

async fn assert_paid_once(member: &Member, miners: &TestMiners, day: u64) -> Result<()> {
    ensure!(member.process.stop().await, "it did not stop cleanly");
    let check = |view: LedgerView<'_>| {
        for (miner, address) in miners.0.iter().enumerate() {
            let ledger = view.miner(address)?.context("no miner")?;
            // The unused part of the network fee budget was returned to the balance.
            let spent = ledger.paid_atomic + ledger.network_fees_atomic;
            ensure!(spent + ledger.balance_atomic == earned(miner), "{ledger:?}");
            let bonus = view.bonus_part(day, address)?.context("no bonus")?;
            ensure!(ledger.balance_atomic < bonus.amount_atomic, "{ledger:?}");
        }
        miners.assert_credited_once(&view, day)
    };
    let ledger = OfflineLedger::open(&member.data_directory())?.context("no ledger")?;
    ledger.read(|state| Ok(check(LedgerView::new(state))))?
}
