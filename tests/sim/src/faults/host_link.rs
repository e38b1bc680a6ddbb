//! The faults of one host's link, as a product of independent properties.
//!
//! The `host-link` scenario takes each of the 108 combinations in turn, with the default timing and
//! stricter checks: the other nodes' miners lose no share and wait for less than 10 seconds, a
//! leader's fault may cause two elections, and a follower's none.

use std::time::Duration;

use raftpool_ledger::command::HoldAddress;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::{Cluster, compose};
use tokio::time::{Instant, sleep};

use super::{any, pick};
use crate::network::{Effect, Host, LATENCY_MAX_MS, Route};
use crate::node::Machine;
use crate::operator::REASON;
use crate::runtime::{note, now_ms};
use crate::world::World;

/// A longer write needs a full packet.
const SMALL_BYTES_MAX: usize = 1_400;
const RETRY_DELAY: Duration = Duration::from_millis(250);

#[derive(Debug, Clone, Copy)]
pub struct HostLink {
    direction: Direction,
    connections: Connections,
    is_only_large: bool,
    effect: Effect,
}

/// The direction of a large packet. Otherwise that of the connection, as in a firewall's rule, because
/// TCP carries nothing either way if all packets are lost one way.
#[derive(Debug, Clone, Copy)]
enum Direction {
    Inbound,
    Outbound,
    Both,
}

#[derive(Debug, Clone, Copy)]
enum Connections {
    All,
    New,
    Existing,
}

impl HostLink {
    /// Returns a fault by its number. Any 54 consecutive numbers cover the product.
    pub fn numbered(mut number: u64) -> Self {
        use Connections::{All, Existing, New};
        use Direction::{Both, Inbound, Outbound};
        let delay = Duration::from_millis(any(&[LATENCY_MAX_MS, 700, 1_500, 4_000]));
        Self {
            is_only_large: take_digit(&mut number, &[false, true]),
            direction: take_digit(&mut number, &[Inbound, Outbound, Both]),
            effect: take_digit(&mut number, &[Effect::Drop, Effect::Reject, Effect::Delay(delay)]),
            connections: take_digit(&mut number, &[All, New, Existing]),
        }
    }

    /// Impairs the link of `target` until `duration` completes, while another node proposes a large
    /// command. Returns how long that command has waited.
    pub async fn strike(
        self,
        world: &World,
        target: &Machine,
        duration: impl Future<Output = ()>,
    ) -> Duration {
        let host = target.id;
        let since = Instant::now();
        note(format_args!("node {host} has {self:?}"));
        let _impairment = world.network.impair(move |route, bytes| {
            self.matches(host, since, route, bytes).then_some(self.effect)
        });
        let mut waited = None;
        let proposing = async {
            propose_large_command(&pick(world, Some(target))).await;
            waited = Some(since.elapsed());
            std::future::pending().await
        };
        tokio::select! {
            () = proposing => {}
            () = duration => {}
        }
        waited.unwrap_or(since.elapsed())
    }

    fn matches(self, host: Host, since: Instant, route: Route, bytes: usize) -> bool {
        let origin = if self.is_only_large { route.from } else { route.dialer };
        let has_direction = match self.direction {
            Direction::Inbound => origin != host,
            Direction::Outbound => origin == host,
            Direction::Both => true,
        };
        let has_age = match self.connections {
            Connections::All => true,
            Connections::New => route.opened_at >= since,
            Connections::Existing => route.opened_at < since,
        };
        let has_size = !self.is_only_large || bytes > SMALL_BYTES_MAX;
        route.is_between_nodes() && route.touches(host) && has_direction && has_age && has_size
    }
}

fn take_digit<T: Copy>(number: &mut u64, choices: &[T]) -> T {
    let base = choices.len() as u64;
    let choice = choices[(*number % base) as usize];
    *number /= base;
    choice
}

/// Stands for a batch of many new miners, which would be costly to simulate. It does not compress to
/// one packet, and is repeated until it is in the log, where the ledger rejects it.
async fn propose_large_command(machine: &Machine) {
    let miner = hex::encode(rand::random::<[u8; 2 * SMALL_BYTES_MAX]>());
    let hold =
        HoldAddress { miner, is_held: false, reason: REASON.to_owned(), ..HoldAddress::default() };
    let command = compose(REASON, now_ms(), Body::HoldAddress(hold));
    while let Some(process) = machine.process()
        && process.raft.propose(command.clone()).await.is_err()
    {
        sleep(RETRY_DELAY).await;
    }
}
