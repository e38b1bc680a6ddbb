//! The conditions of each directed link between nodes, which can be changed at runtime.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};

use tokio::sync::watch;

/// Conditions of the directed link from one node to another.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct ProxyLink {
    /// Whether traffic is silently held back, and new connections hang.
    pub is_held: bool,
    /// Delay of every chunk.
    pub delay_ms: u64,
}

impl ProxyLink {
    pub const HELD: Self = Self { is_held: true, delay_ms: 0 };
}

/// Keyed by source and destination node.
type Senders = HashMap<(u64, u64), watch::Sender<ProxyLink>>;

/// All links of a cluster. Clones share their state.
#[derive(Debug, Clone, Default)]
pub struct Links {
    senders: Arc<Mutex<Senders>>,
}

impl Links {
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
