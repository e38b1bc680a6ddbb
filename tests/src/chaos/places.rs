//! Tracks which node accepts each miner's shares, and since when.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

/// The current node of each miner. Clones share their state.
#[derive(Debug, Clone, Default)]
pub struct Places(Arc<Mutex<BTreeMap<u64, Stay>>>);

#[derive(Debug, Clone, Copy)]
struct Stay {
    node: SocketAddr,
    /// Time of the first accepted share on this node.
    since: Instant,
}

impl Places {
    /// Records that `node` accepted a share from `miner`.
    pub fn note(&self, miner: u64, node: SocketAddr) {
        let now = Instant::now();
        let mut places = self.lock();
        let stay = places.entry(miner).or_insert(Stay { node, since: now });
        if stay.node != node {
            *stay = Stay { node, since: now };
        }
    }

    /// Returns the miners whose latest accepted share was on `node`.
    pub fn at(&self, node: IpAddr) -> BTreeSet<u64> {
        let places = self.lock();
        let there = places.iter().filter(|(_, stay)| stay.node.ip() == node);
        there.map(|(miner, _)| *miner).collect()
    }

    /// Returns the time from `start` until the last of `miners` had a share accepted on a node
    /// other than `node`, or `None` if one of them has not yet.
    pub fn moved(&self, miners: &BTreeSet<u64>, node: IpAddr, start: Instant) -> Option<Duration> {
        let places = self.lock();
        let mut longest = Duration::ZERO;
        for miner in miners {
            let stay = places.get(miner)?;
            if stay.node.ip() == node || stay.since < start {
                return None;
            }
            longest = longest.max(stay.since - start);
        }
        Some(longest)
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<u64, Stay>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
