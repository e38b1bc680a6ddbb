//! The addresses at which miners reach the nodes. A node is a backup for the others only if it has
//! an address of its own.

use std::collections::{BTreeMap, BTreeSet};

use axum::http::Uri;
use raftpool_net::ip::is_private;

use super::types::{ClusterStatus, Endpoint, PublicInfo};

/// A host and a port. Without a host, miners use the one at which they opened the site.
type MinerAddress = (Option<String>, u16);

/// Describes each responding member that miners cannot tell from the others, because its public
/// name is missing or repeated. A single node needs no name.
pub fn public_name_problems(cluster: &ClusterStatus) -> Vec<String> {
    if cluster.nodes.len() < 2 {
        return Vec::new();
    }
    let mut owners = BTreeMap::new();
    let mut problems = BTreeMap::new();
    for (id, public) in cluster.nodes.iter().filter_map(|it| Some((it.id, it.public.as_ref()?))) {
        for address in public.endpoints.iter().map(|it| address_of(public, it)) {
            let owner = *owners.entry(address.clone()).or_insert(id);
            let problem = match address.0 {
                None => format!("node {id} has no public name"),
                Some(host) if owner != id => {
                    format!("node {id} has the same public name as node {owner} ({host})")
                }
                Some(_) => continue,
            };
            problems.entry(id).or_insert(problem);
        }
    }
    problems.into_values().collect()
}

/// Removes the hosts that are private IP addresses, for a visitor who may be on the internet. A node
/// without a public name reports its listen address.
pub(crate) fn remove_private_hosts(cluster: &mut ClusterStatus) {
    let nodes = cluster.nodes.iter_mut().filter_map(|node| node.public.as_mut());
    for endpoint in nodes.flat_map(|public| &mut public.endpoints) {
        endpoint.host.take_if(|host| host.trim_matches(['[', ']']).parse().is_ok_and(is_private));
    }
}

/// Leaves each address with one node. The responding node comes first, because the site's host
/// leads to it.
pub(super) fn remove_repeated_endpoints(cluster: &mut ClusterStatus) {
    let mut nodes = Vec::from_iter(&mut cluster.nodes);
    nodes.sort_by_key(|node| node.id != cluster.node_id);
    let mut taken = BTreeSet::new();
    for public in nodes.into_iter().filter_map(|node| node.public.as_mut()) {
        let mut endpoints = std::mem::take(&mut public.endpoints);
        endpoints.retain(|it| !taken.contains(&address_of(public, it)));
        taken.extend(endpoints.iter().map(|it| address_of(public, it)));
        public.endpoints = endpoints;
    }
}

fn address_of(node: &PublicInfo, endpoint: &Endpoint) -> MinerAddress {
    let api = node.api_url.as_ref().and_then(|url| url.parse::<Uri>().ok());
    let host = endpoint.host.as_deref().or(api.as_ref().and_then(Uri::host));
    (host.map(|host| host.trim_matches(['[', ']', '.']).to_lowercase()), endpoint.port)
}
