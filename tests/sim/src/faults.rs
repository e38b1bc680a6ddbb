//! The faults. Each one begins, lasts until a given future completes, and is then healed.

mod chain;
mod host_link;
mod machines;
mod operations;

use std::sync::Arc;

use futures_util::future::LocalBoxFuture;
use rand::seq::IndexedRandom;

use crate::checks::mark_faulty;
use crate::node::Machine;
use crate::runtime::note;
use crate::world::World;

pub use host_link::HostLink;
pub use machines::{PAYOUT_STEPS, interrupt_payout};

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum Fault {
    /// A process is killed
    Crash,
    /// A machine loses power, and its peers and miners hear nothing
    MachineLoss,
    /// Every machine loses power
    PowerFailure,
    /// A follower restarts from an older copy of its data
    OlderCopy,
    /// A node returns after a long time, and at first gets no entries
    Absence,
    /// The leader is killed at a step of a payout
    CrashInPayout,
    /// The leader is cut off at a step of a payout, and keeps its daemon and wallet
    PartitionInPayout,
    /// The largest minority is cut off from the other nodes
    Partition,
    /// No node reaches another
    TotalPartition,
    /// The link between two nodes is cut
    BrokenLink,
    /// The link between two nodes is cut in one direction
    OneWayLink,
    /// One node cannot connect to another, but accepts its connections
    Firewall,
    /// A host's link drops, rejects or delays some or all of its traffic with other nodes
    HostLink,
    /// Each `fsync` takes up to 400 ms
    SlowDisk,
    /// An `fsync` of the log, or a write to the state, does not return
    StalledDisk,
    /// Every write fails
    FullDisk,
    /// A host's clock jumps by seconds or by a year, and the node may restart
    ClockJump,
    DeadDaemon,
    HungDaemon,
    /// A daemon stops syncing, and knows that it is behind
    LaggingDaemon,
    /// A daemon follows a fork of its own, and does not know it
    ForkedDaemon,
    DeadWallet,
    HungWallet,
    /// Transactions are rejected or dropped, or their responses are lost
    TransactionErrors,
    /// Unstable blocks are reordered or removed
    Reorganization,
    Drain,
    /// Leadership is transferred
    Transfer,
    /// A node, running or lost, is replaced by a new one
    Replacement,
    /// An operator pauses payouts, holds an address or cancels a payout
    Commands,
    /// Every machine is lost, and a backup is restored
    Restore,
    /// The leader is killed in a payout, and someone else spends from the wallet
    ForeignSpend,
}

impl Fault {
    /// Returns whether the guarantees also hold if other faults occur at the same time.
    pub fn may_overlap(self) -> bool {
        use Fault::{ForeignSpend, OlderCopy, Replacement, Restore};
        !matches!(self, OlderCopy | Replacement | Restore | ForeignSpend)
    }

    /// Returns whether the fault can strike a pool of one node.
    pub fn suits_one_node(self) -> bool {
        use Fault::{
            Crash, CrashInPayout, DeadDaemon, DeadWallet, FullDisk, HungDaemon, HungWallet,
        };
        use Fault::{PowerFailure, Reorganization, SlowDisk, StalledDisk, TransactionErrors};
        matches!(self, Crash | CrashInPayout | PowerFailure | SlowDisk | StalledDisk | FullDisk)
            || matches!(self, DeadDaemon | HungDaemon | DeadWallet | HungWallet)
            || matches!(self, TransactionErrors | Reorganization)
    }

    /// Returns whether the pool must keep mining and paying while the fault lasts.
    pub fn spares_majority(self) -> bool {
        use Fault::{Commands, ForeignSpend, PowerFailure, Restore, TotalPartition};
        !matches!(self, PowerFailure | TotalPartition | Commands | Restore | ForeignSpend)
    }
}

/// A fault in progress.
struct Injection<'a> {
    world: &'a Arc<World>,
    target: Arc<Machine>,
    /// The other end of a faulty link.
    other: Arc<Machine>,
    /// Completes when the fault should be healed.
    duration: LocalBoxFuture<'a, ()>,
}

/// Injects a fault on a random machine, which is the leader at least half of the time.
pub async fn inject(
    world: &Arc<World>,
    fault: Fault,
    duration: impl Future<Output = ()>,
) -> anyhow::Result<()> {
    let leader = world.leader();
    let target = match (fault, &leader) {
        (Fault::OlderCopy, _) => pick(world, leader.as_deref()),
        (_, Some(leader)) if rand::random() => leader.clone(),
        _ => pick(world, None),
    };
    inject_on(world, fault, target, duration).await
}

pub async fn inject_on(
    world: &Arc<World>,
    fault: Fault,
    target: Arc<Machine>,
    duration: impl Future<Output = ()>,
) -> anyhow::Result<()> {
    let leader = world.leader();
    let is_leader = leader.as_ref().is_some_and(|leader| leader.id == target.id);
    let other = leader.filter(|_| !is_leader).unwrap_or_else(|| pick(world, Some(&*target)));
    let id = target.id;
    note(format_args!(
        "{fault:?} begins at node {id}{}",
        if is_leader { ", the leader" } else { "" }
    ));
    mark_faulty(world, id);
    let it = Injection { world, target, other, duration: Box::pin(duration) };
    match fault {
        Fault::Crash => it.crash().await?,
        Fault::MachineLoss => it.lose_machine().await?,
        Fault::PowerFailure => it.lose_all_power().await?,
        Fault::OlderCopy => it.restart_from_older_copy().await?,
        Fault::Absence => it.return_behind().await?,
        Fault::CrashInPayout | Fault::PartitionInPayout => it.interrupt_any_step(fault).await?,
        Fault::Partition
        | Fault::TotalPartition
        | Fault::BrokenLink
        | Fault::OneWayLink
        | Fault::Firewall => it.impair_network(fault).await,
        Fault::HostLink => {
            HostLink::numbered(rand::random()).strike(world, &it.target, it.duration).await;
        }
        Fault::SlowDisk | Fault::StalledDisk | Fault::FullDisk => it.impair_disk(fault).await?,
        Fault::ClockJump => it.jump_clock().await?,
        Fault::DeadDaemon | Fault::LaggingDaemon | Fault::ForkedDaemon => {
            it.impair_daemon(fault).await?
        }
        Fault::HungDaemon | Fault::HungWallet => it.hang(fault).await,
        Fault::DeadWallet => it.stop_wallet().await?,
        Fault::TransactionErrors => it.fail_transactions().await,
        Fault::Reorganization => it.reorganize().await,
        Fault::Drain => it.drain().await,
        Fault::Transfer => it.transfer().await,
        Fault::Replacement => it.replace().await?,
        Fault::Commands => it.run_commands().await,
        Fault::Restore => it.restore().await?,
        Fault::ForeignSpend => it.spend_elsewhere().await?,
    }
    note(format_args!("{fault:?} ends at node {id}"));
    Ok(())
}

/// Returns a random element.
pub fn any<T: Clone>(choices: &[T]) -> T {
    choices.choose(&mut rand::rng()).expect("there is a choice").clone()
}

/// Returns a random machine, which differs from `except` unless it is the only one.
pub fn pick(world: &World, except: Option<&Machine>) -> Arc<Machine> {
    let mut machines = world.machines();
    if machines.len() > 1 {
        machines.retain(|machine| except.is_none_or(|except| except.id != machine.id));
    }
    any(&machines)
}
