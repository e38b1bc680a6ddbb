//! When leadership must move, and when it must stay.

use std::time::Duration;

use anyhow::{Context, ensure};
use tokio::time::{Instant, sleep_until};

use super::{all_are_served, pause};
use crate::checks::{limit_elections, mark_faulty, payouts_continue, recover, watch_miners};
use crate::disk::DiskState;
use crate::faults::{HostLink, pick};
use crate::runtime::note;
use crate::world::World;

/// Guarantee P6: the longest wait for a response on a healthy node, with the default timing.
const PAUSE_MAX: Duration = Duration::from_secs(10);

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
