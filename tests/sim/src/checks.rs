//! The guarantees, as miners and the chain observe them. The first violation ends the run.

mod funds;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use anyhow::{Context, ensure};
use raftpool_ledger::Cluster;
use raftpool_ledger::command::DifferenceKind;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::view::{self, BlockStatus, LedgerView, PayoutStatus};
use rand::seq::IndexedRandom;
use tokio::time::{Instant, sleep};

use crate::chain::BLOCK_TIME_MS;
use crate::miner::Miner;
use crate::model::{Block, Share};
use crate::node::{Machine, PAYOUT_THRESHOLD_ATOMIC, Process};
use crate::runtime::{fail, note, now_ms};
use crate::world::World;

pub use funds::check_rates;

/// The most work that a miner may lose to a fault of a minority.
pub const LOST_WORK_MAX: Duration = Duration::from_secs(20);
/// Guarantee P6: the time within which a node that cannot store shares releases its miners.
pub const RELEASE_SECONDS: u64 = 15;
/// Guarantee P10: the time within which a new block is settled and a new payout is confirmed.
const PAYOUT_SECONDS: u64 = 120;
/// Guarantee P4: the time within which a difference is reported.
const REPORT_SECONDS: u64 = 300;
/// The time within which every node serves again once the faults have ended.
const RECOVERY_SECONDS: u64 = 30;
/// The time within which a node that serves again stores the shares and blocks that it still has.
const RETRY_MS: u64 = 10_000;
/// Snapshot transfers in one catch-up. A fault can interrupt one, and the log can outrun one.
const TRANSFERS_MAX: u64 = 3;
/// The clock skew that nodes tolerate.
const LEDGER_AHEAD_MAX_MS: u64 = 60_000;

#[derive(Default)]
pub struct Observations {
    /// Log indexes that were committed at the given times.
    pub commits: Vec<(Instant, u64)>,
    /// The faulty nodes, while they are known to be a minority.
    pub minority: Option<BTreeSet<u64>>,
    /// Whether anything has happened that the pool's audit should report.
    pub expects_differences: bool,
    pub has_restored: bool,
    /// Whether a stray block was distributed, with the weights of another time.
    pub has_borrowed_weights: bool,
    /// The blocks that deep reorganizations have removed.
    pub dropped: Vec<Block>,
    /// How often a wallet was told to rescan, which holds up payouts.
    pub rescans: u64,
}

impl Observations {
    fn committed_before(&self, age: Duration) -> u64 {
        let old = self.commits.iter().filter(|(at, _)| at.elapsed() >= age);
        old.map(|(_, index)| *index).max().unwrap_or(0)
    }
}

/// Checks guarantee P6 until the next [`recover`]. Only a minority may be faulty from now on.
pub fn watch_miners(world: &World) {
    world.observed.lock().minority = Some(BTreeSet::new());
    for miner in &world.miners {
        let mut state = miner.state.lock();
        (state.lost, state.longest_response) = (Duration::ZERO, Duration::ZERO);
    }
}

/// Checks that at most `elections_max` terms begin during `phase`.
pub async fn limit_elections<T>(
    world: &World,
    elections_max: u64,
    phase: impl Future<Output = T>,
) -> T {
    let term = || world.processes().iter().map(|it| it.raft.leadership().term).max().unwrap_or(0);
    let before = term();
    let result = phase.await;
    let elections = term().saturating_sub(before);
    if elections > elections_max {
        fail(format_args!("{elections} elections exceed {elections_max}{}", world.describe()));
    }
    note(format_args!("elections: {elections}"));
    result
}

/// Allows a node to release its miners.
pub fn mark_faulty(world: &World, node_id: u64) {
    if let Some(minority) = &mut world.observed.lock().minority {
        minority.insert(node_id);
    }
}

pub fn record_commit(world: &World, machine: &Machine) {
    if let Some(process) = machine.process() {
        let index = process.applied_index();
        world.observed.lock().commits.push((Instant::now(), index));
    }
}

pub fn check_lost_work(world: &World, miner: &Miner) {
    let is_watched = world.observed.lock().minority.is_some();
    if is_watched && miner.state.lock().lost > LOST_WORK_MAX {
        let home = miner.home;
        fail(format_args!(
            "P6: miner {home} lost more than {LOST_WORK_MAX:?} of work{}",
            world.describe()
        ));
    }
}

pub fn check_disconnect(world: &World, machine: &Machine) {
    let is_healthy =
        world.observed.lock().minority.as_ref().is_some_and(|it| !it.contains(&machine.id));
    if is_healthy {
        fail(format_args!("P6: healthy node {} dropped a miner{}", machine.id, world.describe()));
    }
}

pub fn check_admission(world: &World, machine: &Machine) {
    let required = world.observed.lock().committed_before(Duration::from_secs(RELEASE_SECONDS));
    if machine.process().is_some_and(|process| process.applied_index() < required) {
        fail(format_args!(
            "P6: node {} admitted a miner although it lacks entry {required}",
            machine.id
        ));
    }
}

/// Checks that a node neither reports a loss nor pauses payouts without a cause.
pub fn check_proposal(world: &World, body: &Body) {
    let is_alarm = match body {
        Body::ReportDifferences(report) => {
            report.differences.iter().any(|it| it.kind() != DifferenceKind::Surplus)
        }
        Body::PausePayouts(pause) => pause.paused,
        _ => false,
    };
    if is_alarm && !world.observed.lock().expects_differences {
        fail(format_args!("P4: false alarm: {body:?}"));
    }
}

/// Guarantees P4 and P12: waits until everything is paid, and the ledger equals the wallet.
pub async fn differences_end(world: &World) {
    let is_repaired = async || {
        let wallet = i128::from(world.chain.wallet_atomic());
        let due_atomic = due_from_atomic(world);
        let agrees = |view: &LedgerView<'_>| {
            Ok(is_all_paid(view, due_atomic)?
                && view.payouts_paused()?.is_none()
                && view.differences()?.is_empty()
                && view.accounts()?.expected_in_wallet_atomic() == wallet)
        };
        world.view(agrees)?.then_some(())
    };
    world.until("P4: every difference is reported and repaired", REPORT_SECONDS, is_repaired).await;
}

/// Checks that a linearizable read on any node sees every share that was accepted before it began.
/// Never returns.
pub async fn check_reads(world: &World) {
    loop {
        sleep(Duration::from_secs(2)).await;
        let required = world.observed.lock().committed_before(Duration::ZERO);
        let Some(process) = world.processes().choose(&mut rand::rng()).cloned() else {
            continue;
        };
        if process.raft.linearize().await.is_ok_and(|index| index < required) {
            fail(format_args!("a linearizable read lacks entry {required}{}", world.describe()));
        }
    }
}

/// Guarantee P10: waits until a block that is found from now on is settled, and a payout that is
/// reserved from now on is confirmed.
pub async fn payouts_continue(world: &World) {
    let counters = async || world.view(|view| Ok((view.totals()?.blocks, view.next_payout_id()?)));
    let (blocks, payout_id) = world.until("a node runs", RECOVERY_SECONDS, counters).await;
    let has_paid = move |view: &LedgerView<'_>| {
        let (mut found, mut payouts) = (view.blocks(None, 16)?, view.payouts(None, 4)?);
        found.retain(|it| it.number > blocks && matches!(it.status, BlockStatus::Settled { .. }));
        payouts
            .retain(|it| it.id >= payout_id && matches!(it.status, PayoutStatus::Confirmed { .. }));
        // A reconciliation also records confirmed payouts, while the pool is still paused.
        Ok(!found.is_empty() && !payouts.is_empty() && view.payouts_paused()?.is_none())
    };
    let expectation = "P10: a block is settled and a payout is confirmed";
    world.until(expectation, PAYOUT_SECONDS, async || world.view(has_paid)?.then_some(())).await;
    note("a new block is settled and a new payout is confirmed");
}

/// Waits until every node accepts the shares of its own miner.
pub async fn recover(world: &World) {
    let serves =
        |machine: &Machine| machine.process().is_some_and(|it| it.availability.current().is_ok());
    let all_serve = async || world.machines().iter().all(|it| serves(it)).then_some(());
    world.until("every node serves", RECOVERY_SECONDS, all_serve).await;
    if world.observed.lock().minority.take().is_some() {
        let lost = world.miners.iter().map(|miner| miner.state.lock().lost).max();
        note(format_args!("a miner lost at most {:?} of work", lost.unwrap_or_default()));
    }
    let since = Instant::now();
    let since_ms = now_ms();
    let is_home = |miner: &Miner| {
        miner.return_home();
        miner.state.lock().last_accepted.is_some_and(|(site, at)| site == miner.home && at >= since)
    };
    let all_home = async || {
        let away = world.miners.iter().filter(|miner| !is_home(miner));
        (away.count() == 0).then_some(())
    };
    world.until("every node accepts shares", RECOVERY_SECONDS, all_home).await;
    for share in &mut world.history.lock().shares {
        if share.stored_ms.min < since_ms {
            share.stored_ms.max = share.stored_ms.max.min(now_ms() + RETRY_MS);
        }
    }
    note("every node accepts shares");
    check_transfers(world);
}

/// Guarantee P6: a cluster that shows no problem accepts shares after the loss of any one voter.
pub async fn any_voter_can_fail(world: &World) -> anyhow::Result<()> {
    let is_healthy = async || {
        let processes =
            world.machines().iter().map(|it| it.process()).collect::<Option<Vec<_>>>()?;
        let leader = world.leader()?.process()?.raft.status();
        let is_ready = |process: &Arc<Process>| {
            process.availability.current().is_ok() && process.raft.status().joint_voters.is_empty()
        };
        processes.iter().all(is_ready).then_some(leader.voters)
    };
    if world.machines().len() < 3 {
        return Ok(());
    }
    world.set_mining(|_| true);
    for machine in world.machines() {
        let voters = world.until("the cluster is healthy", RECOVERY_SECONDS, is_healthy).await;
        if !voters.contains(&machine.id) {
            continue;
        }
        machine.kill();
        let killed_at = Instant::now();
        let is_served = async || {
            let others = world.miners.iter().filter(|miner| miner.home != machine.site);
            let mut latest = others.map(|miner| miner.state.lock().last_accepted);
            latest.all(|it| it.is_some_and(|(_, sent_at)| sent_at > killed_at)).then_some(())
        };
        let expectation = format!("P6: shares are accepted without node {}", machine.id);
        world.until(&expectation, RELEASE_SECONDS, is_served).await;
        machine.start().await?;
    }
    recover(world).await;
    Ok(())
}

/// Checks that no node has needed many snapshots since the last recovery.
fn check_transfers(world: &World) {
    for process in world.processes() {
        let id = process.raft.identity().node_id;
        let total = process.raft.status().state.snapshot_transfers;
        match total - process.earlier_transfers.swap(total, Relaxed) {
            0 => {}
            count @ ..=TRANSFERS_MAX => note(format_args!("snapshots sent to node {id}: {count}")),
            count => fail(format_args!("node {id} needed {count} snapshots to catch up")),
        }
    }
}

/// Stops the miners, waits until everything is paid, and checks guarantees P1 to P4 and P14.
pub async fn audit(world: &World) -> anyhow::Result<()> {
    check_shares(world).await?;
    world.set_mining(|_| false);
    world.chain.control.auto_mine(Some(BLOCK_TIME_MS / 4), 0);
    sleep(Duration::from_secs(2)).await;
    let is_idle = async || {
        let due_atomic = due_from_atomic(world);
        world.view(|view| is_all_paid(view, due_atomic))?.then_some(())
    };
    world
        .until("P10: every block is settled and every balance is paid", PAYOUT_SECONDS, is_idle)
        .await;
    let (index, digest) = check_ledgers(world).await?;
    check_shares(world).await?;
    funds::check(world).await?;
    let ledger_ms = world.view(|view| view.time_ms()).context("no node runs")?;
    ensure!(ledger_ms <= now_ms() + LEDGER_AHEAD_MAX_MS, "a wrong clock has entered the ledger");
    let totals = world.view(|view| view.totals()).context("no node runs")?;
    note(format_args!(
        "passed with {} shares, {} blocks and {} payouts; digest {} at index {index}",
        totals.shares,
        totals.blocks,
        totals.payouts,
        hex::encode(&digest[..8]),
    ));
    Ok(())
}

/// Returns the smallest balance that must still be paid. The threshold applies after the network
/// fee, which is at most a tenth of a balance, and which only the leader knows exactly.
fn due_from_atomic(world: &World) -> u64 {
    let leader = world.leader().and_then(|machine| machine.process());
    if leader.is_some_and(|it| it.describe().contains("threshold after the network fee")) {
        PAYOUT_THRESHOLD_ATOMIC * 10 / 9
    } else {
        PAYOUT_THRESHOLD_ATOMIC
    }
}

fn is_all_paid(view: &LedgerView<'_>, due_atomic: u64) -> view::Result<bool> {
    Ok(view.blocks_maturing()?.is_empty()
        && view.blocks_undistributed()?.is_empty()
        && view.open_payouts()?.is_empty()
        && view.payable(due_atomic, 1)?.is_empty())
}

/// Guarantees P1 and P2: each connection is credited with at least its accepted shares, and at most
/// those that it submitted.
pub async fn check_shares(world: &World) -> anyhow::Result<()> {
    let newest = async || {
        let leader = world.leader()?.process()?;
        let shares = world.history.lock().shares.clone();
        leader.raft.linearize().await.ok().map(|_| (leader, shares))
    };
    let (leader, before) = world.until("there is a leader", RECOVERY_SECONDS, newest).await;
    let after = world.history.lock().shares.clone();
    for miner in &world.miners {
        let logins = miner.state.lock().logins;
        for number in 0..logins {
            let (home, name) = (miner.home, format!("w{number}"));
            let worker = leader.view(|view| view.worker(&miner.address, &name));
            let credited = worker.context("the leader has stopped")?.map_or(0, |it| it.shares);
            let is_own = |share: &&Share| share.miner == home && share.worker == number;
            let accepted = before.iter().filter(is_own).filter(|it| it.is_accepted).count() as u64;
            let submitted = after.iter().filter(is_own).count() as u64;
            ensure!(
                credited >= accepted,
                "P1: miner {home} {name}: {accepted} shares accepted, {credited} credited"
            );
            ensure!(
                credited <= submitted,
                "P2: miner {home} {name}: {submitted} shares submitted, {credited} credited"
            );
        }
    }
    Ok(())
}

/// Checks that all nodes have the same ledger, and that it passes a full verification.
async fn check_ledgers(world: &World) -> anyhow::Result<(u64, [u8; 32])> {
    let at_same_index = async || {
        let summary = |view: &LedgerView<'_>| Ok((view.index()?, view.digest()?));
        let summaries =
            world.processes().iter().map(|it| it.view(summary)).collect::<Option<Vec<_>>>()?;
        summaries.iter().all(|(index, _)| *index == summaries[0].0).then_some(summaries)
    };
    let summaries =
        world.until("every node has every entry", RECOVERY_SECONDS, at_same_index).await;
    ensure!(summaries.iter().all(|it| *it == summaries[0]), "the ledgers differ: {summaries:?}");
    for process in world.processes() {
        let violations = process.view(|view| view.verify()).context("a node has stopped")?;
        ensure!(violations.is_empty(), "P4: {violations:?}");
    }
    Ok(summaries[0])
}
