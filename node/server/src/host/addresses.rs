//! The host's own IP addresses.

use std::collections::BTreeSet;
use std::io;
use std::net::{IpAddr, Ipv4Addr, UdpSocket};

pub use raftpool_net::ip::is_private;

/// Returns whether one of the host's interfaces has this address. Sends no packet.
pub fn is_own(ip: IpAddr) -> bool {
    // With `ip_nonlocal_bind`, any address can be bound, but it cannot be the source of a route.
    UdpSocket::bind((ip, 0)).and_then(|socket| socket.connect(socket.local_addr()?)).is_ok()
}

/// Lists the host's IPv4 addresses. The service's sandbox denies netlink, and so `getifaddrs`.
pub(crate) fn own_ipv4() -> io::Result<BTreeSet<Ipv4Addr>> {
    Ok(local_routes(&std::fs::read_to_string("/proc/self/net/fib_trie")?))
}

/// Parses the kernel's routing table, in which each address is followed by its routes.
fn local_routes(table: &str) -> BTreeSet<Ipv4Addr> {
    let local_address = |leaf: &str| {
        let (address, routes) = leaf.split_once('\n')?;
        address.parse().ok().filter(|_| routes.contains("/32 host LOCAL"))
    };
    table.split("|-- ").filter_map(local_address).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_local_routes_are_own_addresses() {
        let table = "Local:
          +-- 0.0.0.0/0 3 0 5
             |-- 127.0.0.0
                /8 host LOCAL
             +-- 203.0.113.0/24 2 0 2
                |-- 203.0.113.7
                   /32 link UNICAST
                   /32 host LOCAL
                |-- 203.0.113.255
                   /32 link BROADCAST";
        assert_eq!(local_routes(table), [Ipv4Addr::new(203, 0, 113, 7)].into());
        assert!(own_ipv4().unwrap().contains(&Ipv4Addr::LOCALHOST));
    }
}
