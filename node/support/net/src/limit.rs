//! Limits open connections, in total and per group of IP addresses.
//!
//! A private address may be that of a port forwarder, of Tor or of a proxy, and then stands for all
//! of their clients. Only the total limit applies to it (guarantee P9).

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::Arc;

use ipnet::IpNet;
use parking_lot::Mutex;

use crate::ip::is_private;

/// Counts open connections. Clones share the counts.
#[derive(Clone)]
pub struct ConnectionLimiter {
    counts: Arc<Mutex<Counts>>,
    open_max: usize,
    per_group_max: usize,
    group_of: fn(IpAddr) -> IpAddr,
}

#[derive(Default)]
struct Counts {
    open: usize,
    by_group: HashMap<IpAddr, usize>,
}

/// An open connection, which is counted until this is dropped.
pub struct Permit {
    counts: Arc<Mutex<Counts>>,
    group: IpAddr,
}

impl ConnectionLimiter {
    /// Limits connections in total and per client; see [`source_of`].
    pub fn new(open_max: usize, per_client_max: usize) -> Self {
        Self { open_max, ..Self::per_group(per_client_max, source_of) }
    }

    /// Limits only the connections from addresses that `group_of` maps to the same value.
    pub fn per_group(per_group_max: usize, group_of: fn(IpAddr) -> IpAddr) -> Self {
        Self { counts: Arc::default(), open_max: usize::MAX, per_group_max, group_of }
    }

    /// Acquires a permit unless a limit is reached.
    pub fn admit(&self, ip: IpAddr) -> Option<Permit> {
        self.admit_up_to(ip, if is_private(ip) { usize::MAX } else { self.per_group_max })
    }

    /// Acquires a permit to which only the total limit applies.
    pub fn admit_exempt(&self, ip: IpAddr) -> Option<Permit> {
        self.admit_up_to(ip, usize::MAX)
    }

    /// Returns the number of permits in use.
    pub fn open(&self) -> usize {
        self.counts.lock().open
    }

    /// Returns the number of permits that the group of `ip` holds.
    pub fn open_of(&self, ip: IpAddr) -> usize {
        self.counts.lock().by_group.get(&(self.group_of)(ip)).copied().unwrap_or(0)
    }

    /// Returns whether the group of `ip` has reached its limit.
    pub fn is_full_for(&self, ip: IpAddr) -> bool {
        !is_private(ip) && self.open_of(ip) >= self.per_group_max
    }

    /// Returns whether the total limit is reached.
    pub fn is_full(&self) -> bool {
        self.open() >= self.open_max
    }

    fn admit_up_to(&self, ip: IpAddr, per_group_max: usize) -> Option<Permit> {
        let group = (self.group_of)(ip);
        let mut counts = self.counts.lock();
        let group_count = counts.by_group.get(&group).copied().unwrap_or(0);
        if counts.open >= self.open_max || group_count >= per_group_max {
            return None;
        }
        counts.open += 1;
        counts.by_group.insert(group, group_count + 1);
        Some(Permit { counts: Arc::clone(&self.counts), group })
    }
}

impl Permit {
    /// Returns the address that stands for the permit's group.
    pub fn group(&self) -> IpAddr {
        self.group
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        let mut counts = self.counts.lock();
        counts.open -= 1;
        match counts.by_group.get_mut(&self.group) {
            Some(group_count) if *group_count > 1 => *group_count -= 1,
            _ => {
                counts.by_group.remove(&self.group);
            }
        }
    }
}

/// Returns the key that identifies a client in limits: its IPv4 address, or its IPv6 /64, because
/// one host controls all of it.
pub fn source_of(ip: IpAddr) -> IpAddr {
    subnet_of(ip, 32, 64).addr()
}

/// Returns the network around `ip` with the prefix length for its family. An IPv4-mapped address
/// counts as IPv4.
pub fn subnet_of(ip: IpAddr, bits_v4: u8, bits_v6: u8) -> IpNet {
    let ip = ip.to_canonical();
    let bits = if ip.is_ipv4() { bits_v4 } else { bits_v6 };
    IpNet::new(ip, bits).map_or_else(|_| ip.into(), |network| network.trunc())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn total_and_per_ip_limits_apply_until_slots_are_dropped() {
        let connections = ConnectionLimiter::new(3, 2);
        let (a, b) = (IpAddr::from([192, 0, 2, 1]), IpAddr::from([192, 0, 2, 2]));
        let first = connections.admit(a).unwrap();
        let _second = connections.admit(a).unwrap();
        assert!(connections.admit(a).is_none(), "two of one address");
        let third = connections.admit(b).unwrap();
        assert!(connections.admit(b).is_none(), "three in all");
        drop(first);
        let _fourth = connections.admit(a).unwrap();
        drop(third);
        assert!(!connections.counts.lock().by_group.contains_key(&b), "forgotten when unused");
        assert!(connections.admit(b).is_some());
    }

    #[test]
    fn only_the_total_limit_applies_to_a_private_address() {
        for ip in ["127.0.0.1", "::1", "::ffff:172.17.0.1", "10.0.0.1", "fd00::1"] {
            let connections = ConnectionLimiter::new(3, 1);
            let permits = [(); 4].map(|()| connections.admit(ip.parse().unwrap()));
            assert_eq!(permits.iter().flatten().count(), 3, "{ip}");
        }
    }

    #[test]
    fn ipv6_addresses_in_one_network_share_a_limit() {
        let connections = ConnectionLimiter::new(9, 1);
        let ip = |text: &str| text.parse::<IpAddr>().unwrap();
        let _first = connections.admit(ip("2001:db8::1")).unwrap();
        assert!(connections.admit(ip("2001:db8::2")).is_none());
        assert!(connections.admit(ip("2001:db8:0:1::1")).is_some());
        let _mapped = connections.admit(ip("::ffff:192.0.2.1")).unwrap();
        assert!(connections.admit(ip("192.0.2.1")).is_none());
    }
}
