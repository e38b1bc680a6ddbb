//! Limits open connections, in total and per IP address.

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::http::client_ip::network_of;

#[derive(Clone)]
pub(crate) struct Connections {
    counts: Arc<Mutex<Counts>>,
    open_max: usize,
    per_ip_max: usize,
}

#[derive(Default)]
struct Counts {
    open: usize,
    /// Keyed by IPv4 address or IPv6 /64 network.
    by_ip: HashMap<IpAddr, usize>,
}

/// An open connection, which is counted until this is dropped.
pub(crate) struct Slot {
    counts: Arc<Mutex<Counts>>,
    ip: IpAddr,
}

impl Connections {
    pub(crate) fn new(open_max: usize, per_ip_max: usize) -> Self {
        Self { counts: Arc::default(), open_max, per_ip_max }
    }

    /// Acquires a slot unless a limit is reached.
    pub(crate) fn admit(&self, ip: IpAddr) -> Option<Slot> {
        self.admit_up_to(ip, self.per_ip_max)
    }

    /// Acquires a slot for a proxy, which is exempt from the per-IP limit.
    pub(crate) fn admit_proxy(&self, ip: IpAddr) -> Option<Slot> {
        self.admit_up_to(ip, self.open_max)
    }

    fn admit_up_to(&self, ip: IpAddr, per_ip_max: usize) -> Option<Slot> {
        let ip = network_of(ip);
        let mut counts = lock(&self.counts);
        let ip_count = counts.by_ip.get(&ip).copied().unwrap_or(0);
        if counts.open >= self.open_max || ip_count >= per_ip_max {
            return None;
        }
        counts.open += 1;
        counts.by_ip.insert(ip, ip_count + 1);
        Some(Slot { counts: Arc::clone(&self.counts), ip })
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        let mut counts = lock(&self.counts);
        counts.open -= 1;
        match counts.by_ip.get_mut(&self.ip) {
            Some(ip_count) if *ip_count > 1 => *ip_count -= 1,
            _ => {
                counts.by_ip.remove(&self.ip);
            }
        }
    }
}

/// Ignores poisoning, because the counts are never left partially updated.
fn lock(counts: &Mutex<Counts>) -> MutexGuard<'_, Counts> {
    counts.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn total_and_per_ip_limits_apply_until_slots_are_dropped() {
        let connections = Connections::new(3, 2);
        let (a, b) = (IpAddr::from([127, 0, 0, 1]), IpAddr::from([127, 0, 0, 2]));
        let first = connections.admit(a).unwrap();
        let _second = connections.admit(a).unwrap();
        assert!(connections.admit(a).is_none(), "two of one address");
        let third = connections.admit(b).unwrap();
        assert!(connections.admit(b).is_none(), "three in all");
        drop(first);
        let _fourth = connections.admit(a).unwrap();
        drop(third);
        assert!(!lock(&connections.counts).by_ip.contains_key(&b), "forgotten when unused");
        assert!(connections.admit(b).is_some());
    }

    #[test]
    fn ipv6_addresses_in_one_network_share_a_limit() {
        let connections = Connections::new(9, 1);
        let ip = |text: &str| text.parse::<IpAddr>().unwrap();
        let _first = connections.admit(ip("2001:db8::1")).unwrap();
        assert!(connections.admit(ip("2001:db8::2")).is_none());
        assert!(connections.admit(ip("2001:db8:0:1::1")).is_some());
        let _mapped = connections.admit(ip("::ffff:192.0.2.1")).unwrap();
        assert!(connections.admit(ip("192.0.2.1")).is_none());
    }
}
