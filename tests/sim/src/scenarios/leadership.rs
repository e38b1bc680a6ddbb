//! When leadership must move, and when it must stay.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, ensure};
use tokio::time::{Instant, sleep_until};

use super::{all_are_served, pause};
use crate::checks::{limit_elections, mark_faulty, payouts_continue, recover, watch_miners};
use crate::disk::DiskState;
use crate::faults::{Fault, HostLink, inject_on, pick};
use crate::operator::{self, TASK_SECONDS};
use crate::runtime::note;
use crate::world::World;

/// Guarantee P6: the longest wait for a response on a healthy node, with the default timing.
const PAUSE_MAX: Duration = Duration::from_secs(10);
/// Guarantee P5: the longest wait after the loss of a voter on another continent.
const DISTANT_PAUSE_MAX: Duration = Duration::from_secs(3);

/// Guarantees P5 and P6 between continents. The seed selects the leader, which each fault strikes.
pub(super) async fn continents(world: &Arc<World>, seed: u64) -> anyhow::Result<()> {
    watch_miners(world);
    limit_elections(world, 0, pause(15_000, 15_000)).await;
    let target = world.machines()[seed as usize % world.setup.nodes].clone();
    for fault in [Fault::Crash, Fault::MachineLoss, Fault::Partition] {
        let leads = async || operator::leader(world)?.transfer(target.id).await.ok();
        world.until("the target leads", TASK_SECONDS, leads).await;
        pause(3_000, 4_000).await;
        watch_miners(world);
        let striking = inject_on(world, fault, target.clone(), pause(5_000, 5_000));
        limit_elections(world, 2, striking).await?;
        for miner in world.miners.iter().filter(|miner| miner.home != target.site) {
            let state = miner.state.lock();
            let (waited, lost) = (state.longest_response, state.lost);
            note(format_args!("{fault:?}: miner {} waited for {waited:?}", miner.home));
            let is_served = state.last_accepted.is_some_and(|(_, at)| at.elapsed().as_secs() < 2);
            ensure!(
                is_served && lost.is_zero() && waited < DISTANT_PAUSE_MAX,
                "P5: miner {} waited for {waited:?}, and lost {lost:?} of work",
                miner.home
            );
        }
        recover(world).await;
    }
    Ok(())
}

/// Guarantees P6 and P10: the other nodes' miners stay connected and lose nothing. Even seeds strike
/// the leader.
pub(super) async fn host_link(world: &World, seed: u64) -> anyhow::Result<()> {
    // The fault begins at any moment between two pings.
    pause(0, 1_000).await;
    let leader = world.leader().context("there is no leader")?;
    let (target, elections_max) =
        if seed.is_multiple_of(2) { (leader, 2) } else { (pick(world, Some(&leader)), 0) };
    watch_miners(world);
    mark_faulty(world, target.id);
    let lasting = async {
        let resumed_by = Instant::now() + PAUSE_MAX;
        tokio::join!(payouts_continue(world), sleep_until(resumed_by));
        all_are_served(world, resumed_by).await;
    };
    let striking = HostLink::numbered(seed / 2).strike(world, &target, lasting);
    let mut waited = limit_elections(world, elections_max, striking).await;
    for miner in world.miners.iter().filter(|miner| miner.home != target.site) {
        let state = miner.state.lock();
        ensure!(state.lost.is_zero(), "P6: miner {} lost {:?} of work", miner.home, state.lost);
        waited = waited.max(state.longest_response);
    }
    ensure!(waited < PAUSE_MAX, "P6: a healthy node waited for {waited:?}");
    note(format_args!("the healthy nodes waited for at most {waited:?}"));
    recover(world).await;
    Ok(())
}

/// No node could do better than the leader.
pub(super) async fn overload(world: &World) {
    use DiskState::{Healthy, Slow, Stalled, StateStalled};
    let phases = [
        (Healthy, 3_000),
        (StateStalled, 6_000),
        (Slow, 3_000),
        (Stalled, 6_000),
        (Slow, 500),
        (Stalled, 6_000),
        (Healthy, 2_000),
    ];
    for (state, duration_ms) in phases {
        note(format_args!("every disk is {state:?}"));
        for machine in world.machines() {
            machine.disk.send_replace(state);
            pause(0, 200).await;
        }
        pause(duration_ms, duration_ms + 1_000).await;
    }
    recover(world).await;
}
