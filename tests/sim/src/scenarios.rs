//! The course of a run: random faults, or a script with checks of its own. Every run ends with the
//! loss of each voter and the audit.

mod leadership;
mod membership;

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, ensure};
use clap::ValueEnum;
use futures_util::future::{join, try_join_all};
use raftpool_base::time::DAY_MS;
use raftpool_raft::Timing;
use raftpool_xelis_devnet::Dialect;
use tokio::time::{Instant, sleep};

use crate::Options;
use crate::checks::{
    self, LOST_WORK_MAX, RELEASE_SECONDS, limit_elections, payouts_continue, recover, watch_miners,
};
use crate::faults::{Fault, PAYOUT_STEPS, any, inject, inject_on, interrupt_payout};
use crate::network::{LATENCY_MAX_MS, Links};
use crate::operator;
use crate::runtime::{fail, note, now_ms, skip_ms};
use crate::terms;
use crate::world::{Setup, World};

/// A timing that a file may set. Its fewer heartbeats also make a run cheaper.
const RELAXED: Timing = Timing { heartbeat_ms: 400, election_timeout_ms: 1_000 };
/// The most elections that one lasting fault of a minority may cause, including failed ones.
const ELECTIONS_MAX: u64 = 5;

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Scenario {
    /// Overlapping faults of up to three kinds, then one lasting fault; consecutive seeds take each
    /// kind in turn
    Random,
    /// The reward schemes and their settings change, without any fault
    Earnings,
    /// Deep reorganizations, thefts, deposits, a wallet move and restores, in any order
    Disasters,
    /// The chain has many side blocks while payouts are in flight
    SideBlocks,
    /// The leader of a local cluster is killed
    Election,
    /// Voters on three continents are killed, vanish or lose their links; consecutive seeds take
    /// each voter in turn
    Continents,
    /// The link of the leader or a follower fails; 108 consecutive seeds take each fault in turn
    HostLink,
    /// A busy pool's disks are healthy, then all slow, then all hang repeatedly
    Overload,
    /// Two of three nodes are killed
    LostMajority,
    /// The leader is drained
    Drain,
    /// A node is added through a leader that is cut off
    InterruptedAdd,
    /// The leader is killed during a swap and during a removal, and no operator repeats them
    InterruptedChanges,
    /// The leader is killed or cut off at every step of a payout, each time with another fault
    PayoutCrashes,
    /// 400 days pass without an operator
    Calendar,
}

pub async fn run(options: &Options) -> anyhow::Result<()> {
    let setup = setup(options);
    note(format_args!("seed {}: {setup:?}", options.seed));
    let world = &World::new(setup).await?;
    operator::create_cluster(world).await?;
    recover(world).await;
    checks::check_rates(world).await?;
    match options.scenario {
        Scenario::Random => random(world, options).await?,
        Scenario::Earnings => limit_elections(world, 0, earnings(world)).await,
        Scenario::Disasters => crate::disasters::run(world, options.seed).await?,
        Scenario::SideBlocks => limit_elections(world, 0, side_blocks(world)).await?,
        Scenario::Election => election(world).await?,
        Scenario::Continents => leadership::continents(world, options.seed).await?,
        Scenario::HostLink => leadership::host_link(world, options.seed).await?,
        Scenario::Overload => limit_elections(world, 0, leadership::overload(world)).await,
        Scenario::LostMajority => lost_majority(world).await?,
        Scenario::Drain => drain(world).await?,
        Scenario::InterruptedAdd => membership::interrupted_add(world).await?,
        Scenario::InterruptedChanges => membership::interrupted_changes(world).await?,
        Scenario::PayoutCrashes => payout_crashes(world).await?,
        Scenario::Calendar => calendar(world).await?,
    }
    checks::any_voter_can_fail(world).await?;
    checks::audit(world).await
}

fn setup(options: &Options) -> Setup {
    let scripted = Setup {
        nodes: 3,
        links: Links::LOCAL,
        timing: RELAXED,
        snapshot_entries: any(&[40, 100_000]),
        snapshot_bytes_per_second: 100 << 20,
        share_interval: Duration::from_secs(2),
        dialect: any(&Dialect::ALL),
        renews_certificates: options.scenario == Scenario::Calendar,
        mixes_schemes: matches!(options.scenario, Scenario::Random | Scenario::Earnings),
        bug: options.bug,
    };
    match options.scenario {
        Scenario::Random => random_setup(options, scripted),
        Scenario::HostLink => Setup { timing: Timing::default(), ..scripted },
        Scenario::Election | Scenario::Overload => Setup {
            timing: Timing::default(),
            share_interval: Duration::from_millis(250),
            ..scripted
        },
        Scenario::Continents => Setup {
            links: Links::CONTINENTS,
            timing: Timing::default(),
            share_interval: Duration::from_millis(500),
            ..scripted
        },
        Scenario::InterruptedChanges => {
            Setup { nodes: 5, links: Links { latencies_ms: &[20], ..Links::LOCAL }, ..scripted }
        }
        _ => scripted,
    }
}

fn random_setup(options: &Options, scripted: Setup) -> Setup {
    let nodes = options.nodes.unwrap_or_else(|| match rand::random_range(0..8) {
        0 => 5,
        1 if lasting_fault(options).suits_one_node() => 1,
        _ => 3,
    });
    let layouts: [&[u64]; 7] =
        [&[1], &[1], &[20], &[50, 100], &[1, 125, 115], &[45, 85, 125], &[LATENCY_MAX_MS]];
    let latencies_ms = any(&layouts);
    let is_local = latencies_ms == [1];
    let links = Links {
        latencies_ms,
        bytes_per_second: (!is_local && rand::random_ratio(1, 3)).then_some(125_000),
        loss_percent: u32::from(!is_local && rand::random()),
    };
    Setup {
        nodes,
        links,
        timing: any(&[Timing::default(), Timing::default(), RELAXED]),
        // At the lowest rate that a node accepts, a transfer takes about a second.
        snapshot_bytes_per_second: 64 << 10,
        ..scripted
    }
}

fn lasting_fault(options: &Options) -> Fault {
    let all = Fault::value_variants();
    options.fault.unwrap_or(all[options.seed as usize % all.len()])
}

async fn random(world: &Arc<World>, options: &Options) -> anyhow::Result<()> {
    let has_peers = world.setup.nodes > 1;
    let mut all = Fault::value_variants().to_vec();
    all.retain(|fault| has_peers || fault.suits_one_node());
    let lasting = lasting_fault(options);
    let lasting = if all.contains(&lasting) { lasting } else { any(&all) };
    let mut enabled: Vec<_> = match options.fault {
        Some(_) => vec![lasting],
        None => (0..rand::random_range(1..=3)).map(|_| any(&all)).collect(),
    };
    enabled.retain(|fault| fault.may_overlap());
    let count = if enabled.is_empty() { 0 } else { rand::random_range(2..=6) };
    // The other faults must also meet the return of an absent node.
    let latest_ms = if enabled.contains(&Fault::Absence) { 40_000 } else { 10_000 };
    let overlapping = (0..count).map(|_| async {
        let fault = any(&enabled);
        if fault == Fault::Absence {
            pause(0, 10_000).await;
            return inject(world, fault, pause(15_000, 25_000)).await;
        }
        pause(0, latest_ms).await;
        inject(world, fault, pause(100, 6_000)).await
    });
    let changing = async {
        terms::change(world).await;
        if rand::random_ratio(1, 4) {
            exhaust_reserve(world).await;
        }
        terms::change(world).await;
    };
    tokio::select! {
        (result, ()) = join(try_join_all(overlapping), changing) => result.map(drop)?,
        () = checks::check_reads(world) => {}
    }
    recover(world).await;
    checks::check_shares(world).await?;

    if has_peers && lasting.spares_majority() {
        watch_miners(world);
        let changing = async {
            pause(0, 15_000).await;
            terms::change(world).await;
        };
        let injecting = inject(world, lasting, outlast_losses(world));
        join(limit_elections(world, ELECTIONS_MAX, injecting), changing).await.0?;
    } else {
        inject(world, lasting, pause(5_000, 20_000)).await?;
    }
    recover(world).await;
    Ok(())
}

/// Without faults, the model leaves almost no room for a wrong amount.
async fn earnings(world: &World) {
    for _ in 0..4 {
        pause(8_000, 12_000).await;
        terms::change(world).await;
    }
    if rand::random() {
        exhaust_reserve(world).await;
    }
    pause(8_000, 12_000).await;
}

/// Side blocks are normal, so they must not raise an alarm or hold up a payout.
async fn side_blocks(world: &World) -> anyhow::Result<()> {
    let competing = async {
        while world.chain.control.produce_side_block(None).is_ok() {
            // Only a height without a side block can become the stable one.
            pause(500, 3_000).await;
        }
    };
    let paying = async {
        for _ in 0..3 {
            payouts_continue(world).await;
        }
    };
    tokio::select! {
        () = competing => anyhow::bail!("cannot produce a side block"),
        () = paying => {}
    }
    ensure!(world.observed.lock().rescans == 0, "P10: a healthy wallet was rescanned");
    Ok(())
}

async fn exhaust_reserve(world: &World) {
    terms::set_reserve_exhausted(world, true).await;
    pause(2_000, 6_000).await;
    terms::set_reserve_exhausted(world, false).await;
}

/// Lasts until the pool has paid, and a miner whose work is wasted would have reached the limit.
async fn outlast_losses(world: &World) {
    let since = Instant::now() + LOST_WORK_MAX;
    tokio::join!(payouts_continue(world), sleep(LOST_WORK_MAX + 2 * world.setup.share_interval));
    all_are_served(world, since).await;
}

/// Waits until every miner has an accepted share that it sent at `since` or later. It learns that a
/// share is lost only when the response arrives.
async fn all_are_served(world: &World, since: Instant) {
    let is_served = async || {
        let mut latest = world.miners.iter().map(|miner| miner.state.lock().last_accepted);
        latest.all(|share| share.is_some_and(|(_, sent)| sent >= since)).then_some(())
    };
    world.until("P6: every miner is served", RELEASE_SECONDS, is_served).await;
}

pub async fn pause(min_ms: u64, max_ms: u64) {
    sleep(Duration::from_millis(rand::random_range(min_ms..=max_ms))).await;
}

/// Guarantee P5: the other nodes' miners lose nothing, and wait for at most a second.
async fn election(world: &Arc<World>) -> anyhow::Result<()> {
    for _ in 0..3 {
        let leader = world.leader().context("there is no leader")?;
        watch_miners(world);
        inject_on(world, Fault::Crash, leader.clone(), pause(2_000, 3_000)).await?;
        for miner in world.miners.iter().filter(|miner| miner.home != leader.site) {
            let state = miner.state.lock();
            let (waited, lost) = (state.longest_response, state.lost);
            note(format_args!("miner {} waited for {waited:?}", miner.home));
            let is_served = state.last_accepted.is_some_and(|(_, at)| at.elapsed().as_secs() < 1);
            ensure!(
                is_served && lost.is_zero() && waited.as_secs() < 1,
                "P5: {lost:?} of work lost"
            );
        }
        recover(world).await;
    }
    Ok(())
}

/// Guarantee P6: the remaining node accepts nothing, and releases every miner.
async fn lost_majority(world: &Arc<World>) -> anyhow::Result<()> {
    let survivor = any(&world.machines());
    let mut lost = world.machines();
    lost.retain(|machine| machine.id != survivor.id);
    lost.iter().for_each(|machine| machine.kill());
    let since = Instant::now();
    let is_released = || world.miners.iter().all(|miner| miner.state.lock().site.is_none());
    world
        .until("P6: the miners are released", RELEASE_SECONDS, async || is_released().then_some(()))
        .await;
    pause(5_000, 5_000).await;
    ensure!(is_released(), "P6: a node without a quorum has admitted a miner");
    let accepted = world.miners.iter().filter_map(|miner| miner.state.lock().last_accepted);
    ensure!(
        accepted.map(|(_, at)| at).max() < Some(since),
        "P1: a share was accepted without a quorum"
    );
    for machine in lost {
        machine.start().await?;
    }
    recover(world).await;
    Ok(())
}

/// A drained node loses its miners and its leadership, also if it is made the leader again.
async fn drain(world: &Arc<World>) -> anyhow::Result<()> {
    let drained = world.leader().context("there is no leader")?;
    let miner = &world.miners[drained.site];
    let has_left = async || {
        let is_elsewhere = miner.state.lock().site.is_some_and(|site| site != drained.site);
        (is_elsewhere && world.leader()?.id != drained.id).then_some(())
    };
    let observing = async {
        world.until("the miner and the leadership move", 5, has_left).await;
        let forced = async || operator::leader(world)?.transfer(drained.id).await.ok();
        world.until("the drained node is made the leader", 10, forced).await;
        miner.return_home();
        pause(1_000, 1_000).await;
        world.until("the miner and the leadership stay away", 5, has_left).await;
    };
    watch_miners(world);
    inject_on(world, Fault::Drain, drained.clone(), observing).await?;
    let lost = world.miners.iter().map(|miner| miner.state.lock().lost).sum::<Duration>();
    ensure!(lost <= world.setup.share_interval, "the drain has cost {lost:?} of work");
    recover(world).await;
    Ok(())
}

/// Guarantee P3: the next leader continues from every step.
async fn payout_crashes(world: &Arc<World>) -> anyhow::Result<()> {
    for step in PAYOUT_STEPS {
        let crash = any(&[Fault::CrashInPayout, Fault::CrashInPayout, Fault::PartitionInPayout]);
        let other = any(&[
            Fault::TransactionErrors,
            Fault::TransactionErrors,
            Fault::Reorganization,
            Fault::LaggingDaemon,
        ]);
        let interrupting =
            interrupt_payout(world, crash, (step, Duration::from_secs(120)), pause(1_000, 6_000));
        let (was_reached, ()) =
            tokio::try_join!(interrupting, inject(world, other, pause(8_000, 12_000)))?;
        ensure!(was_reached, "P10: the leader did not reach {step}{}", world.describe());
        recover(world).await;
    }
    Ok(())
}

/// Certificates are renewed, and daily credits and payouts continue, while the nodes restart in turn
/// and one is lost after half a year.
async fn calendar(world: &Arc<World>) -> anyhow::Result<()> {
    for day in (20..=400).step_by(20) {
        skip_days(world, 20);
        let is_renewed = async || {
            let expiries = world.processes().into_iter().filter_map(|it| it.raft.status().peer);
            (expiries.map(|it| it.certificate_expires_at_ms).min()? > now_ms() + 45 * DAY_MS)
                .then_some(())
        };
        world.until("the certificates are renewed", 10, is_renewed).await;
        // A node that restarts takes its time from the ledger, which needs an entry of this day.
        pause(3_000, 3_000).await;
        if day == 180 {
            world.machines.lock().pop().context("there is no machine")?.kill();
        }
        if day % 80 == 0 {
            let machines = world.machines();
            let machine = machines[day / 80 % machines.len()].clone();
            inject_on(world, Fault::Crash, machine, pause(0, 1_000)).await?;
            payouts_continue(world).await;
        }
    }
    let last_day = now_ms() / DAY_MS;
    skip_days(world, 1);
    let is_credited = async || {
        let newest = |miner: &str| world.view(|view| view.credits(miner, None, 1))?.pop();
        world.miners.iter().filter_map(|miner| newest(&miner.address)).find(|it| it.day >= last_day)
    };
    world.until("the last day's rebate is credited", 120, is_credited).await;
    Ok(())
}

/// The nodes' monotonic clocks would have advanced as well, so their guards see no jump.
fn skip_days(world: &World, days: u64) {
    skip_ms(days * DAY_MS);
    note(format_args!("{days} days pass"));
    for process in world.processes() {
        process
            .clock
            .guard
            .get()
            .unwrap_or_else(|| fail("a node has no clock guard"))
            .set(now_ms());
    }
}
