//! Tracks which node accepts each miner's shares, and since when.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

/// The current node of each miner. Clones share their state.
#[derive(Debug, Clone, Default)]
pub struct MinerLocations(Arc<Mutex<BTreeMap<u64, Location>>>);

#[derive(Debug, Clone, Copy)]
struct Location {
    node: SocketAddr,
    /// Time of the first accepted share on this node.
    since: Instant,
}

impl MinerLocations {
    /// Records that `node` accepted a share from `miner`.
    pub fn record(&self, miner: u64, node: SocketAddr) {
        let now = Instant::now();
        let mut locations = self.lock();
        let location = locations.entry(miner).or_insert(Location { node, since: now });
        if location.node != node {
            *location = Location { node, since: now };
        }
    }

    /// Returns the miners whose latest accepted share was on `node`.
    pub fn miners_at(&self, node: IpAddr) -> BTreeSet<u64> {
        let locations = self.lock();
        let on_node = locations.iter().filter(|(_, location)| location.node.ip() == node);
        on_node.map(|(miner, _)| *miner).collect()
    }

    /// Returns the time from `start` until the last of `miners` had a share accepted on a node
    /// other than `node`, or `None` if one of them has not yet.
    pub fn time_to_move(
        &self,
        miners: &BTreeSet<u64>,
        node: IpAddr,
        start: Instant,
    ) -> Option<Duration> {
        let locations = self.lock();
        let mut longest = Duration::ZERO;
        for miner in miners {
            let location = locations.get(miner)?;
            if location.node.ip() == node || location.since < start {
                return None;
            }
            longest = longest.max(location.since - start);
        }
        Some(longest)
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<u64, Location>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
