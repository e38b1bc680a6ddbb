//! Faults of processes, disks, clocks and the network.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use tokio::sync::oneshot;
use tokio::time::{sleep, timeout};

use super::{Fault, Injection, any};
use crate::checks::mark_faulty;
use crate::disk::{DiskState, copy_directory};
use crate::network::Route;
use crate::node::Machine;
use crate::runtime::note;
use crate::world::{Trap, World};

const YEAR_MS: i64 = 365 * 86_400_000;

/// The steps that every block and payout passes. Inside a call, the response is on its way.
pub const PAYOUT_STEPS: [&str; 14] = [
    "before-settle",
    "after-settle",
    "before-reserve",
    "after-reserve",
    "before-build",
    "inside-build",
    "after-build",
    "before-sign",
    "after-sign",
    "before-send",
    "inside-send",
    "after-send",
    "before-confirm",
    "after-confirm",
];

/// Kills the leader, or cuts it off, in the instant in which it reaches `step`. Returns `false`
/// without awaiting `duration` if it does not get there within `wait_max`.
pub async fn interrupt_payout(
    world: &Arc<World>,
    fault: Fault,
    (step, wait_max): (&'static str, Duration),
    duration: impl Future<Output = ()>,
) -> anyhow::Result<bool> {
    let (sprung, victim) = oneshot::channel();
    let observer = world.clone();
    let action = move |leader: Arc<Machine>| {
        let id = leader.id;
        note(format_args!("node {id} is at {step}"));
        mark_faulty(&observer, id);
        let is_cut_off = move |route: Route| route.is_between_nodes() && route.touches(id);
        let partition =
            (fault == Fault::PartitionInPayout).then(|| observer.network.cut(is_cut_off));
        if partition.is_none() {
            leader.kill();
        }
        let _ = sprung.send((leader, partition));
    };
    *world.trap.lock() = Some(Trap { step, action: Box::new(action) });
    let Ok(Ok((leader, _partition))) = timeout(wait_max, victim).await else {
        world.trap.lock().take_if(|trap| trap.step == step);
        note(format_args!("the leader has not reached {step}"));
        return Ok(false);
    };
    duration.await;
    let _reserved = leader.reserved.lock().await;
    leader.start().await?;
    Ok(true)
}

impl Injection<'_> {
    pub(super) async fn crash(self) -> anyhow::Result<()> {
        let _reserved = self.target.reserved.lock().await;
        self.target.kill();
        self.duration.await;
        self.target.start().await
    }

    pub(super) async fn lose_machine(self) -> anyhow::Result<()> {
        let (_reserved, id) = (self.target.reserved.lock().await, self.target.id);
        let silence = self.world.network.cut(move |route| route.touches(id));
        self.target.kill();
        self.duration.await;
        drop(silence);
        self.target.lose_power().await?;
        self.target.start().await
    }

    pub(super) async fn lose_all_power(self) -> anyhow::Result<()> {
        let (machines, mut reserved) = (self.world.machines(), Vec::new());
        for machine in &machines {
            reserved.push(machine.reserved.lock().await);
        }
        machines.iter().for_each(|machine| machine.kill());
        self.duration.await;
        for machine in &machines {
            machine.lose_power().await?;
            machine.start().await?;
        }
        Ok(())
    }

    pub(super) async fn restart_from_older_copy(self) -> anyhow::Result<()> {
        let data = self.target.data_directory();
        let copy = data.with_extension("copy");
        self.target.stop().await?;
        copy_directory(&data, &copy)?;
        self.target.start().await?;
        sleep(Duration::from_secs(5)).await;
        self.target.stop().await?;
        std::fs::remove_dir_all(&data)?;
        std::fs::rename(&copy, &data)?;
        self.target.start().await?;
        self.duration.await;
        Ok(())
    }

    pub(super) async fn return_behind(self) -> anyhow::Result<()> {
        let _reserved = self.target.reserved.lock().await;
        let id = self.target.id;
        self.target.kill();
        self.duration.await;
        let _no_entries = self
            .world
            .network
            .cut(move |route| route.is_between_nodes() && route.touches(id) && route.dialer != id);
        self.target.start().await?;
        // A starting node waits five seconds for entries before it opens its mining port.
        sleep(Duration::from_secs(7)).await;
        self.world.miners[self.target.site].return_home();
        sleep(Duration::from_secs(1)).await;
        Ok(())
    }

    pub(super) async fn interrupt_any_step(self, fault: Fault) -> anyhow::Result<()> {
        let step = (any(&PAYOUT_STEPS), Duration::from_secs(20));
        interrupt_payout(self.world, fault, step, self.duration).await.map(drop)
    }

    pub(super) async fn impair_network(self, fault: Fault) {
        let (network, mut ends) = (&self.world.network, [self.target.id, self.other.id]);
        if rand::random() {
            ends.reverse();
        }
        let ([a, b], id) = (ends, self.target.id);
        let is_link = move |route: Route| route.touches(a) && route.touches(b);
        // Of five nodes, two are a minority.
        let second = if self.world.setup.nodes >= 5 { self.other.id } else { id };
        let is_inside = move |host| host == id || host == second;
        let (_impairment, also_faulty) = match fault {
            Fault::Partition => {
                let crosses = move |it: Route| {
                    it.is_between_nodes() && is_inside(it.from) != is_inside(it.to)
                };
                (network.cut(crosses), second)
            }
            Fault::TotalPartition => (network.cut(Route::is_between_nodes), id),
            Fault::BrokenLink => (network.cut(is_link), self.other.id),
            Fault::OneWayLink => {
                (network.cut(move |it| is_link(it) && it.from == a), self.other.id)
            }
            _ => (network.cut(move |it| is_link(it) && it.dialer == a), self.other.id),
        };
        if also_faulty != id {
            note(format_args!(
                "it also affects node {also_faulty}; one-way faults start at node {a}"
            ));
            mark_faulty(self.world, also_faulty);
        }
        self.duration.await;
    }

    pub(super) async fn impair_disk(self, fault: Fault) -> anyhow::Result<()> {
        let _reserved = self.target.reserved.lock().await;
        self.target.may_fail.store(fault != Fault::SlowDisk, Relaxed);
        self.target.disk.send_replace(match fault {
            Fault::SlowDisk => DiskState::Slow,
            Fault::StalledDisk => any(&[DiskState::Stalled, DiskState::StateStalled]),
            _ => DiskState::Full,
        });
        self.duration.await;
        self.target.disk.send_replace(DiskState::Healthy);
        // A failure that has just occurred may still be on its way to the node.
        sleep(Duration::from_millis(10)).await;
        self.target.may_fail.store(false, Relaxed);
        self.target.start().await
    }

    pub(super) async fn jump_clock(self) -> anyhow::Result<()> {
        let _reserved = self.target.reserved.lock().await;
        let offset_ms = any(&[YEAR_MS, -YEAR_MS, 20_000, -20_000]);
        note(format_args!("its clock is {offset_ms} ms ahead"));
        self.target.clock_offset_ms.store(offset_ms, Relaxed);
        if rand::random() {
            self.target.kill();
            self.target.start().await?;
        }
        self.duration.await;
        self.target.clock_offset_ms.store(0, Relaxed);
        Ok(())
    }
}
