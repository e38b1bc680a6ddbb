//! Finds the addresses that this node announces to the pool's name servers.

use std::net::{IpAddr, SocketAddr};

use raftpool_raft::resolve_peer;

use crate::config::DnsSection;
use crate::host::addresses::{is_own, is_private};

/// Returns the addresses at which miners reach this node, or `None` if they are unknown. The list is
/// empty only if the operator has excluded the node.
pub(crate) async fn own_addresses(
    section: &DnsSection,
    node_id: u64,
    miner_host: Option<&str>,
) -> Option<Vec<IpAddr>> {
    if let Some(addresses) = configured(section, node_id, miner_host, is_own) {
        return Some(addresses);
    }
    // A name in the zone would only return what the nodes have announced.
    let name = miner_host.filter(|name| !section.contains(name))?;
    let resolved = resolve_peer(&format!("{name}:0")).await.ok()?;
    publishable(resolved.iter().map(SocketAddr::ip).collect(), is_own)
}

fn configured(
    section: &DnsSection,
    node_id: u64,
    miner_host: Option<&str>,
    is_own: fn(IpAddr) -> bool,
) -> Option<Vec<IpAddr>> {
    if let Some(addresses) = section.addresses_of(node_id) {
        return Some(addresses.to_vec());
    }
    if let Some(ip) = miner_host.and_then(|host| host.trim_matches(['[', ']']).parse().ok()) {
        return Some(vec![ip]);
    }
    // After a replacement or a restore, the table still lists this host under its former ID.
    section.nodes.values().find(|addresses| addresses.iter().copied().any(is_own)).cloned()
}

/// Selects among the addresses of this node's name. A hosts file may give it private ones, and a
/// name that several nodes share also has theirs. A single foreign address is taken for NAT.
fn publishable(mut resolved: Vec<IpAddr>, is_own: fn(IpAddr) -> bool) -> Option<Vec<IpAddr>> {
    resolved.retain(|ip| !is_private(*ip));
    resolved.sort_unstable();
    let is_single =
        |ip: IpAddr| resolved.iter().all(|it| *it == ip || it.is_ipv4() != ip.is_ipv4());
    let selected: Vec<_> =
        resolved.iter().copied().filter(|ip| is_single(*ip) || is_own(*ip)).collect();
    (!selected.is_empty()).then_some(selected)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ips(text: &str) -> Vec<IpAddr> {
        text.split_whitespace().map(|ip| ip.parse().unwrap()).collect()
    }

    fn is_own(ip: IpAddr) -> bool {
        ips("203.0.113.3 10.0.0.3 127.0.1.1").contains(&ip)
    }

    #[test]
    fn own_entry_precedes_the_public_address_and_a_predecessors_entry() {
        let text = "zone = 'Pool.example.'\nname_servers = 'ns.example'\n\
                    nodes = { 1 = '203.0.113.1', 2 = [], 3 = '203.0.113.3, 2001:db8::3' }";
        let section: DnsSection = toml::from_str(text).unwrap();
        for (id, host, expected) in [
            (1, "203.0.113.9", "203.0.113.1"),
            (2, "203.0.113.9", ""),
            (4, "203.0.113.9", "203.0.113.9"),
            (4, "node-3.pool.example", "203.0.113.3 2001:db8::3"),
        ] {
            assert_eq!(configured(&section, id, Some(host), is_own), Some(ips(expected)));
        }
        assert_eq!(configured(&section, 4, None, |_| false), None);
        assert!(section.contains("pool.example") && section.contains("Node-3.pool.example."));
        assert!(!section.contains("otherpool.example"));
    }

    #[test]
    fn private_addresses_and_those_of_other_nodes_are_not_announced() {
        for (resolved, expected) in [
            ("203.0.113.9 2001:db8::9", Some("203.0.113.9 2001:db8::9")),
            ("10.0.0.3 203.0.113.9", Some("203.0.113.9")),
            ("203.0.113.1 203.0.113.3", Some("203.0.113.3")),
            ("203.0.113.1 203.0.113.2", None),
            ("127.0.1.1 fd00::3", None),
        ] {
            assert_eq!(publishable(ips(resolved), is_own), expected.map(ips), "{resolved}");
        }
    }
}
