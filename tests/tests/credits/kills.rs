//! Three real nodes whose leader crashes before and after every step.

use std::collections::BTreeSet;

use anyhow::{Context, Result, ensure};
use raftpool::system::now_ms;
use raftpool_ledger::command::BonusPeriod;
use raftpool_ledger::incentives::{Period, day_of};
use raftpool_ledger::view::LedgerView;
use raftpool_store::StillBooks;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE, Member};
use raftpool_tests::command::{holds, tell};
use raftpool_tests::credits::{Writer, noon_ms};
use raftpool_tests::processes::PoolOptions;
use raftpool_tests::story::{Through, audit_payouts, mine_until_quiet};
use raftpool_tests::wait;
use serde_json::json;

use super::crowd::{Crowd, STEPS, earned};

#[tokio::test(flavor = "multi_thread")]
async fn with_the_leader_killed_around_every_step_each_credit_is_paid_out_once() -> Result<()> {
    let pool = ClusterPool::start(ClusterOptions {
        pool: PoolOptions { stable_depth: 6, ..PoolOptions::default() },
        has_crash_file: true,
        has_clock_file: true,
        is_plain: true,
        ..ClusterOptions::default()
    })
    .await?;
    story(&pool).await.inspect_err(|_| pool.keep_files())
}

async fn story(pool: &ClusterPool) -> Result<()> {
    let sunday = Period::around(BonusPeriod::Week, day_of(now_ms()) + 1).last_day;
    pool.set_clock(noon_ms(sunday)).await?;
    let (crowd, member) = (Crowd::new()?, pool.member(pool.leader().await? % 3 + 1)?);
    let work = async |cluster| {
        let writer = Writer::new(cluster, sunday);
        let settings = writer.view(|view| view.settings())?.context("settings")?;
        crowd.work(&writer, settings).await
    };
    member.stand_in(work).await?;
    pool.wait_same_books().await?;

    // While scheduled crashes remain, the leader crashes before and after each step. A proposal
    // that is lost in an election consumes two of them.
    pool.order_crash(&"before-credit\nafter-credit\n".repeat(10 * STEPS.len()))?;
    pool.set_clock(noon_ms(sunday + 1)).await?;
    revive_until_credited(pool).await?;
    ensure!(pool.withdraw_crash()?, "the orders were used up");
    revive_until_credited(pool).await?;

    let (network, node) = (&pool.network, &member.process);
    let funds = json!({"count": 10, "miner": network.addresses.pool_address});
    network.control("produce_blocks", funds).await?;
    pool.wait_same_books().await?;
    node.tell(&["payout", "resume"], &["--reason=the wallet is filled"])?;
    mine_until_quiet(Through { network, node }).await?;
    ensure!(audit_payouts(Through { network, node }).await? > 0);
    pool.wait_same_books().await?;

    let file = pool.root().join("export.jsonl").display().to_string();
    node.tell(&["ledger", "export"], &["--output", &file])?;
    holds(&tell(&["ledger", "replay", &file])?, "every balance is the sum")?;
    for member in pool.members() {
        has_paid_once(&member, &crowd, sunday).await?;
    }
    Ok(())
}

/// Restarts crashed nodes until all are running and have seen the end of the run.
async fn revive_until_credited(pool: &ClusterPool) -> Result<()> {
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
        for death in ["ending at before-credit", "ending at after-credit"] {
            let count = logs.matches(death).count();
            let is_enough = count + deposed.min(STEPS.len() / 2) >= STEPS.len();
            ensure!(is_enough, "{count} times {death}, {deposed} leaders deposed");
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

async fn has_paid_once(member: &Member, crowd: &Crowd, day: u64) -> Result<()> {
    ensure!(member.process.stop().await, "it ended badly");
    let check = |view: LedgerView<'_>| {
        for (miner, address) in crowd.0.iter().enumerate() {
            let books = view.miner(address)?.context("no miner")?;
            // The unused part of the network fee budget was returned to the balance.
            let gone = books.paid_atomic + books.network_fees_atomic;
            ensure!(gone + books.balance_atomic == earned(miner), "{books:?}");
            let bonus = view.bonus_part(day, address)?.context("no bonus")?;
            ensure!(books.balance_atomic < bonus.amount_atomic, "{books:?}");
        }
        crowd.is_credited_once(&view, day)
    };
    let books = StillBooks::open(&member.data_directory())?.context("no books")?;
    books.read(|state| Ok(check(LedgerView::new(state))))?
}
