//! The nodes that the pool's domain resolves to.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::time::SystemTime;

use rand::seq::SliceRandom;
use serde::{Deserialize, Serialize};

/// A cluster member.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Host {
    pub(crate) id: u64,
    /// IP addresses at which miners reach the node. Empty if they are unknown or the node announces
    /// a host name.
    pub(crate) addresses: Vec<IpAddr>,
    /// Whether the node's addresses are configured or the node has reported its endpoints.
    pub(crate) is_known: bool,
    /// Whether miners should be directed to the node.
    #[serde(skip)]
    pub(crate) is_ready: bool,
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

    /// Returns the ready nodes' addresses of one family, in random order. If no node is ready,
    /// returns all of them: this node may be cut off from working ones, and the site is still needed.
    pub(crate) fn addresses(&self, is_family: fn(&IpAddr) -> bool) -> Vec<IpAddr> {
        let has_ready = self.hosts.iter().any(|host| host.is_ready && !host.addresses.is_empty());
        let listed = self.hosts.iter().filter(|host| host.is_ready || !has_ready);
        let mut addresses = distinct_addresses(listed);
        addresses.retain(is_family);
        // Some resolvers keep the order, and many miners use the first address.
        addresses.shuffle(&mut rand::rng());
        addresses
    }

    /// Returns whether other name servers may know better: there is no address, or no node is ready
    /// and those that have never reported could be a working cluster.
    pub(crate) fn is_undecided(&self) -> bool {
        let unknown = self.hosts.iter().filter(|host| !host.is_known).count();
        self.hosts.iter().all(|host| host.addresses.is_empty())
            || 2 * unknown >= self.hosts.len() && !self.hosts.iter().any(|host| host.is_ready)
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

    /// Returns the addresses for a name server's name whose node is not a member: those of the
    /// members outside `delegated_ids`, which have taken its place, or else those of all members.
    pub(super) fn substitutes(&self, delegated_ids: &[u64]) -> Vec<IpAddr> {
        let successors =
            distinct_addresses(self.hosts.iter().filter(|host| !delegated_ids.contains(&host.id)));
        if successors.is_empty() { distinct_addresses(self.hosts.iter()) } else { successors }
    }
}

fn distinct_addresses<'a>(hosts: impl Iterator<Item = &'a Host>) -> Vec<IpAddr> {
    let addresses: BTreeSet<_> = hosts.flat_map(|host| &host.addresses).copied().collect();
    addresses.into_iter().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn host(id: u8, is_ready: bool) -> Host {
        Host {
            id: id.into(),
            addresses: vec![IpAddr::from([192, 0, 2, id])],
            is_known: true,
            is_ready,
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
        let members = Members::new(vec![host(1, false), host(2, true)]);
        assert_eq!(last_bytes(&members), [2]);
        let members = Members::new(vec![host(1, false), host(2, false)]);
        let mut returned = last_bytes(&members);
        returned.sort_unstable();
        assert_eq!(returned, [1, 2]);
        assert!(members.addresses(IpAddr::is_ipv6).is_empty());
        assert_eq!(members.addresses_of(1).map(<[_]>::len), Some(1));
        assert_eq!(members.addresses_of(3), None);
    }

    #[test]
    fn every_ready_node_comes_first_in_some_responses() {
        let members = Members::new(vec![host(1, true), host(2, true)]);
        let firsts: BTreeSet<_> = (0..100).map(|_| last_bytes(&members)[0]).collect();
        assert_eq!(firsts, [1, 2].into());
    }

    #[test]
    fn is_undecided_without_an_address_or_if_unknown_nodes_could_be_the_working_cluster() {
        let named = |id| Host { addresses: Vec::new(), ..host(id, true) };
        let unknown = |id| Host { addresses: Vec::new(), is_known: false, ..host(id, false) };
        for (hosts, expected) in [
            (vec![named(1), named(2)], true),
            (vec![named(1), host(2, true)], false),
            (vec![host(1, false), unknown(2), unknown(3)], true),
            (vec![host(1, true), unknown(2), unknown(3)], false),
            (vec![host(1, false), host(2, false), unknown(3)], false),
        ] {
            assert_eq!(Members::new(hosts.clone()).is_undecided(), expected, "{hosts:?}");
        }
    }
}
