//! The conditions of each directed link between nodes, which can be changed at runtime.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use rand::rngs::StdRng;
use rand::{Rng, SeedableRng};
use tokio::sync::watch;

/// Whether a link forwards traffic.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum LinkState {
    #[default]
    Open,
    /// Traffic is silently delayed, and new connections hang.
    Held,
    /// Existing connections are reset, and new ones are rejected.
    Broken,
}

/// Conditions of the directed link from one node to another.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct ProxyLink {
    pub state: LinkState,
    /// Fixed delay of every chunk.
    pub delay_ms: u64,
    /// Maximum additional random delay.
    pub jitter_ms: u64,
    /// Chunks per thousand that are treated as lost. They and all later chunks wait for `stall_ms`,
    /// as during a TCP retransmission.
    pub stalls_per_mille: u32,
    /// Delay of a lost chunk.
    pub stall_ms: u64,
}

impl ProxyLink {
    /// A link that silently delays all traffic.
    pub const HELD: Self = Self::with_state(LinkState::Held);
    /// A link that resets connections and rejects new ones.
    pub const BROKEN: Self = Self::with_state(LinkState::Broken);

    const fn with_state(state: LinkState) -> Self {
        Self { state, delay_ms: 0, jitter_ms: 0, stalls_per_mille: 0, stall_ms: 0 }
    }

    /// Returns the latency of the next chunk.
    pub(super) fn latency(&self, random: &mut StdRng) -> Duration {
        let jitter = random.random_range(0..=self.jitter_ms);
        let is_lost = random.random_range(0..1_000) < self.stalls_per_mille;
        let stall = if is_lost { self.stall_ms } else { 0 };
        Duration::from_millis(self.delay_ms + jitter + stall)
    }
}

/// Keyed by source and destination node.
type Senders = HashMap<(u64, u64), watch::Sender<ProxyLink>>;

/// All links of a cluster. Clones share their state.
#[derive(Debug, Clone)]
pub struct Links {
    seed: u64,
    senders: Arc<Mutex<Senders>>,
}

impl Links {
    /// Creates a set of open links. `seed` determines the jitter.
    pub fn new(seed: u64) -> Self {
        Self { seed, senders: Arc::default() }
    }

    /// Sets the link from one node to another.
    pub fn set(&self, from: u64, to: u64, link: ProxyLink) {
        self.with(from, to, |sender| sender.send_replace(link));
    }

    /// Sets both directions between two nodes.
    pub fn set_both(&self, one: u64, other: u64, link: ProxyLink) {
        self.set(one, other, link);
        self.set(other, one, link);
    }

    /// Restores every link to open and undelayed.
    pub fn heal(&self) {
        let senders = self.senders.lock().unwrap_or_else(PoisonError::into_inner);
        for sender in senders.values() {
            sender.send_replace(ProxyLink::default());
        }
    }

    pub(super) fn watch(&self, from: u64, to: u64) -> watch::Receiver<ProxyLink> {
        self.with(from, to, watch::Sender::subscribe)
    }

    /// Returns the jitter source for one direction of a connection.
    pub(super) fn random(&self, from: u64, to: u64) -> StdRng {
        StdRng::seed_from_u64(self.seed ^ (from << 16) ^ to)
    }

    fn with<T>(
        &self,
        from: u64,
        to: u64,
        action: impl FnOnce(&watch::Sender<ProxyLink>) -> T,
    ) -> T {
        let mut senders = self.senders.lock().unwrap_or_else(PoisonError::into_inner);
        let sender =
            senders.entry((from, to)).or_insert_with(|| watch::Sender::new(ProxyLink::default()));
        action(sender)
    }
}
