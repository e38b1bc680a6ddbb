//! The nodes that the pool's domain resolves to, and their order in a response.
//!
//! Most resolvers and miners use the first address, so the order is randomized for each response. A
//! node comes first with a probability proportional to `1 / (connections + 10)`. The constant keeps
//! an empty node from receiving all miners at once.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::SystemTime;

use rand::Rng;

/// Added to each node's connection count when it is weighted.
const BASE_CONNECTIONS: u64 = 10;

/// A cluster member.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Host {
    pub(crate) id: u64,
    /// IP addresses at which miners reach the node. Empty if they are unknown or the node announces
    /// a host name.
    pub(crate) addresses: Vec<IpAddr>,
    /// Whether the node's addresses are configured or the node has reported its endpoints.
    pub(crate) is_known: bool,
    /// Whether miners should be directed to the node.
    pub(crate) is_ready: bool,
    /// Number of miner connections.
    pub(crate) connections: u64,
}

/// A snapshot of all members.
#[derive(Debug, Clone)]
pub(crate) struct Members {
    hosts: Vec<Host>,
    /// Per-coin snapshots, keyed by coin name. Empty in a pool with one coin.
    coins: BTreeMap<String, Members>,
    /// The zone's serial number: the snapshot's creation time in seconds since the Unix epoch.
    pub(super) serial: u32,
}

impl Default for Members {
    fn default() -> Self {
        Self::new(Vec::new())
    }
}

impl Members {
    pub(crate) fn new(hosts: Vec<Host>) -> Self {
        let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH);
        let seconds = since.map_or(0, |since| since.as_secs());
        Self {
            hosts,
            coins: BTreeMap::new(),
            // Serial numbers wrap around by definition.
            serial: (seconds & u64::from(u32::MAX)) as u32,
        }
    }

    /// Adds a name for each coin, which resolves to the nodes that serve that coin.
    pub(crate) fn with_coins(self, coins: BTreeMap<String, Vec<Host>>) -> Self {
        let coins = coins.into_iter();
        let coins = coins.map(|(name, hosts)| (name, Self::new(hosts)));
        let coins = coins.collect();
        Self { coins, ..self }
    }

    /// Returns the members for a coin's name. Until the members are known, every supported coin has
    /// an empty set, so that resolvers do not cache the absence of its name.
    pub(super) fn for_coin(&self, name: &str) -> Option<&Self> {
        let is_pending = self.hosts.is_empty() && crate::coins::find(name).is_some();
        self.coins.get(name).or(is_pending.then_some(self))
    }

    /// Returns the ready nodes' addresses of one family, in response order. If no node is ready,
    /// returns all of them: some statuses may be wrong, and an empty response is no better.
    pub(super) fn addresses(&self, is_family: fn(&IpAddr) -> bool) -> Vec<IpAddr> {
        let has_ready = self.hosts.iter().any(|host| host.is_ready && !host.addresses.is_empty());
        let mut ranked: Vec<(f64, &Host)> = self
            .hosts
            .iter()
            .filter(|host| host.is_ready || !has_ready)
            .map(|host| (random_delay(host.connections), host))
            .collect();
        ranked.sort_by(|(a, _), (b, _)| a.total_cmp(b));
        let addresses = ranked.iter().flat_map(|(_, host)| &host.addresses);
        addresses.copied().filter(is_family).collect()
    }

    pub(super) fn has_no_addresses(&self) -> bool {
        self.hosts.iter().all(|host| host.addresses.is_empty())
    }

    /// Returns whether it is too early to resolve a node's name: no members are known yet, or this
    /// one has not reported.
    pub(super) fn is_unresolved(&self, id: u64) -> bool {
        let mut hosts = self.hosts.iter();
        self.hosts.is_empty() || hosts.any(|host| host.id == id && !host.is_known)
    }

    /// Returns a node's addresses, whether or not it is ready, or `None` if there is no such node.
    pub(super) fn addresses_of(&self, id: u64) -> Option<&[IpAddr]> {
        let host = self.hosts.iter().find(|host| host.id == id)?;
        Some(&host.addresses)
    }
}

/// Samples an exponentially distributed sort key. Among several samples, each is the smallest with
/// a probability proportional to its rate.
fn random_delay(connections: u64) -> f64 {
    let uniform: f64 = rand::rng().random();
    -(1.0 - uniform).ln() * connections.saturating_add(BASE_CONNECTIONS) as f64
}

#[cfg(test)]
mod tests {
    use super::*;

    fn host(id: u8, is_ready: bool, connections: u64) -> Host {
        Host {
            id: id.into(),
            addresses: vec![IpAddr::from([192, 0, 2, id])],
            is_known: true,
            is_ready,
            connections,
        }
    }

    fn last_bytes(members: &Members) -> Vec<u8> {
        let bytes = members.addresses(IpAddr::is_ipv4).into_iter();
        let last = |address: IpAddr| match address {
            IpAddr::V4(address) => address.octets()[3],
            IpAddr::V6(_) => 0,
        };
        bytes.map(last).collect()
    }

    #[test]
    fn returns_ready_nodes_or_all_if_none_is_ready() {
        let members = Members::new(vec![host(1, false, 0), host(2, true, 0)]);
        assert_eq!(last_bytes(&members), [2]);
        let members = Members::new(vec![host(1, false, 0), host(2, false, 0)]);
        let mut returned = last_bytes(&members);
        returned.sort_unstable();
        assert_eq!(returned, [1, 2]);
        assert!(members.addresses(IpAddr::is_ipv6).is_empty());
        assert_eq!(members.addresses_of(1).map(<[_]>::len), Some(1));
        assert_eq!(members.addresses_of(3), None);
    }

    #[test]
    fn a_node_with_fewer_connections_comes_first_more_often() {
        // With rates 1/10 and 1/90, node 1 comes first 90 % of the time.
        let members = Members::new(vec![host(1, true, 0), host(2, true, 80)]);
        let firsts = (0..4_000).filter(|_| last_bytes(&members)[0] == 1).count();
        assert!((3_450..3_750).contains(&firsts), "{firsts} of 4000");
    }
}
