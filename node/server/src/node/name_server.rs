//! Runs the name server, updates it from the members' statuses, and announces this node's addresses.

#[cfg(test)]
mod agreement;

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use prometheus::Registry;
use raftpool_api::cluster::types::{ClusterNode, ClusterStatus};
use raftpool_health::Offer;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::MissedTickBehavior;

use super::cluster_admin::ClusterAdmin;
use super::coin::NodeCoins;
use crate::config::{DnsSection, NodeSection};
use crate::dns::{DnsServer, Host, Members, Zone, own_addresses};
use crate::host::files;

/// Interval between status polls. A poll takes up to 1.5 seconds if a node does not respond.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// Interval between lookups of this node's public name.
const ANNOUNCE_INTERVAL: Duration = Duration::from_secs(10);
/// The file in the data directory that keeps the members' addresses. Without them, a node that
/// restarts while it is cut off would know only its own.
const FILE: &str = "dns-addresses.json";

/// The members, by coin name.
type HostsByCoin = BTreeMap<String, Vec<Host>>;

/// A running name server and its update tasks, which stop when it is dropped.
pub(super) struct NameServer {
    pub(super) server: DnsServer,
    _tasks: JoinSet<()>,
}

impl NameServer {
    /// Starts the name server, which also serves pending ACME challenges.
    pub(super) async fn start(
        section: &DnsSection,
        node: &NodeSection,
        cluster_admin: Arc<ClusterAdmin>,
        registry: &Registry,
    ) -> anyhow::Result<Self> {
        let zone = Zone::new(section).context("dns.zone")?;
        let zone = match cluster_admin.acme_store() {
            Some(shared) => zone.with_challenges(shared.texts()),
            None => zone,
        };
        let (sender, members) = watch::channel(Arc::default());
        let rate = section.responses_per_second_max;
        let server = DnsServer::start(section.listen, zone, rate, members, registry).await;
        let server =
            server.with_context(|| format!("cannot listen on {} for DNS", section.listen))?;
        // This precedes serving, so that the node is not reported as unlisted while it starts.
        announce(section, node.id, &cluster_admin.coins).await;
        let mut tasks = JoinSet::new();
        tasks.spawn(keep_announcing(section.clone(), node.id, cluster_admin.coins.clone()));
        let file = node.data_directory.join(FILE);
        let (known, changes) = watch::channel(read_hosts(&file));
        tasks.spawn(save_hosts(file, changes));
        tasks.spawn(update_members(section.clone(), cluster_admin, known, sender));
        Ok(Self { server, _tasks: tasks })
    }
}

async fn keep_announcing(section: DnsSection, node_id: u64, coins: NodeCoins) {
    loop {
        tokio::time::sleep(ANNOUNCE_INTERVAL).await;
        announce(&section, node_id, &coins).await;
    }
}

/// Puts this node's addresses into its reports. A failed lookup leaves the previous ones.
async fn announce(section: &DnsSection, node_id: u64, coins: &NodeCoins) {
    for coin in coins.iter() {
        let Some(config) = &coin.config else { continue };
        let miner_host = config.sections.public.miner_host.as_deref();
        if let Some(addresses) = own_addresses(section, node_id, miner_host).await {
            coin.dns.lock().get_or_insert_default().addresses = Some(addresses);
        }
    }
}

async fn update_members(
    section: DnsSection,
    cluster_admin: Arc<ClusterAdmin>,
    known: watch::Sender<HostsByCoin>,
    members: watch::Sender<Arc<Members>>,
) {
    let mut ticks = tokio::time::interval(POLL_INTERVAL);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut served = HostsByCoin::new();
    loop {
        ticks.tick().await;
        let statuses = cluster_admin.statuses().await;
        let mut current = BTreeMap::new();
        let mut unlisted = BTreeSet::new();
        for coin in cluster_admin.coins.iter().filter(|coin| coin.is_added()) {
            let before = known.borrow().get(coin.name()).cloned().unwrap_or_default();
            let hosts = hosts_of(&section, &statuses[&coin.id], &before);
            current.insert(coin.name().to_owned(), hosts);
            unlisted.extend(unlisted_ids(&section, &statuses[&coin.id]));
        }
        // Findings about nodes come from the default coin's reports.
        cluster_admin.coins[0].dns.lock().get_or_insert_default().unlisted_ids =
            Vec::from_iter(unlisted);
        if current != served {
            served.clone_from(&current);
            known.send_modify(|known| known.extend(current.clone()));
            let default = current.get(cluster_admin.coins[0].name()).cloned();
            if current.len() == 1 {
                current.clear();
            }
            let new = Members::new(default.unwrap_or_default()).with_coins(current);
            members.send_replace(Arc::new(new));
        }
    }
}

/// A missing or damaged file only means that the members must report first.
fn read_hosts(file: &Path) -> HostsByCoin {
    serde_json::from_slice(&std::fs::read(file).unwrap_or_default()).unwrap_or_default()
}

/// Has a task of its own, so that a slow disk delays no change of the responses.
async fn save_hosts(file: PathBuf, mut changes: watch::Receiver<HostsByCoin>) {
    let mut saved = Vec::new();
    while changes.changed().await.is_ok() {
        let text = serde_json::to_vec(&*changes.borrow_and_update()).unwrap_or_default();
        if text == saved {
            continue;
        }
        let (file, content) = (file.clone(), text.clone());
        match tokio::task::spawn_blocking(move || files::write(&file, &content)).await {
            Ok(Err(error)) => tracing::warn!(%error, "cannot save the members' DNS addresses"),
            _ => saved = text,
        }
    }
}

/// Converts the members to hosts. An unresponsive member keeps its previous addresses, which are
/// still returned if no node is ready. A mining-only node is omitted, because visitors log in at the
/// pool's name.
fn hosts_of(section: &DnsSection, status: &ClusterStatus, known: &[Host]) -> Vec<Host> {
    let offer = Offer::of(status);
    let host = |node: &ClusterNode| {
        let before = known.iter().find(|host| host.id == node.id && host.is_known);
        // Only a node with open listeners can say which of its addresses they accept.
        let is_listening = node.serving || node.miner_access().is_some();
        let addresses = addresses_of(section, node).filter(|_| is_listening || before.is_none());
        Host {
            id: node.id,
            is_known: before.is_some() || addresses.is_some() || node.public.is_some(),
            addresses: addresses.or_else(|| Some(before?.addresses.clone())).unwrap_or_default(),
            is_ready: offer.includes(node.id),
        }
    };
    status.trusted_nodes().map(host).collect()
}

/// Returns the serving members that have no address.
fn unlisted_ids(section: &DnsSection, status: &ClusterStatus) -> Vec<u64> {
    status
        .trusted_nodes()
        .filter(|node| node.serving)
        .filter(|node| {
            // An empty list is the operator's choice, unless it is empty for lack of a listener.
            let is_omitted = public_addresses(section, node).is_some_and(|all| all.is_empty());
            !is_omitted && addresses_of(section, node).is_none_or(|bound| bound.is_empty())
        })
        .map(|node| node.id)
        .collect()
}

/// Returns a member's public addresses in the families that its mining ports accept.
fn addresses_of(section: &DnsSection, node: &ClusterNode) -> Option<Vec<IpAddr>> {
    let mut addresses = public_addresses(section, node)?;
    if let Some(access) = node.miner_access() {
        addresses.retain(|ip| if ip.is_ipv4() { access.accepts_ipv4 } else { access.accepts_ipv6 });
    }
    Some(addresses)
}

/// Returns a member's configured addresses, or else those that it announces or that its endpoints
/// have.
fn public_addresses(section: &DnsSection, node: &ClusterNode) -> Option<Vec<IpAddr>> {
    let announced = || node.vitals.as_ref()?.dns.as_ref()?.addresses.as_deref();
    if let Some(addresses) = section.addresses_of(node.id).or_else(announced) {
        return Some(addresses.to_vec());
    }
    let endpoints = &node.public.as_ref()?.endpoints;
    let addresses: BTreeSet<IpAddr> =
        endpoints.iter().filter_map(|endpoint| endpoint.host.as_ref()?.parse().ok()).collect();
    (!addresses.is_empty()).then(|| Vec::from_iter(addresses))
}

#[cfg(test)]
mod tests {
    use raftpool_health::{DnsReport, MinerAccess, NodeHealth, evaluate};
    use serde_json::{Value, json};

    use super::*;

    fn node(id: u64, host: &str) -> Value {
        json!({
            "id": id, "address": "a:1", "reachable": true, "serving": true,
            "version": env!("CARGO_PKG_VERSION"),
            "role": "follower", "is_voter": true, "term": 1, "applied_index": 1, "lag": 0,
            "is_mining_only": false, "unreachable_ids": [],
            "digest": null, "digest_index": null, "database_bytes": null, "daemon_height": null,
            "connections": 5, "shares_per_second": null, "hashrate": null,
            "payout_status": null, "api": null, "started_at_ms": null, "errors": [],
            "public": {"name": null, "region": null, "api_url": null, "endpoints": [{
                "protocol": "stratum", "host": host, "port": 5077, "encryption": "plain",
                "starting_difficulty": "1", "default_scheme": null,
            }]},
        })
    }

    fn status(health: &str, nodes: &[Value]) -> ClusterStatus {
        let status = json!({
            "cluster_id": "c1", "node_id": 1, "is_member": true, "waiting_for": null,
            "health": health, "leader_id": 1, "term": 1, "next_node_id": 4,
            "round_trip_max_ms": 100, "findings": [],
            "nodes": nodes,
        });
        serde_json::from_value(status).unwrap()
    }

    fn section() -> DnsSection {
        let text = "zone = \"pool.example\"\nname_servers = [\"node-1.pool.example\"]\n\
                    [nodes]\n2 = [\"192.0.2.2\", \"2001:db8::2\"]\n";
        toml::from_str(text).unwrap()
    }

    #[test]
    fn hosts_use_configured_or_announced_addresses_and_readiness() {
        let mut nodes = vec![
            node(1, "192.0.2.1"),
            node(2, "192.0.2.99"),
            node(3, "eu.pool.example"),
            node(4, "192.0.2.4"),
        ];
        nodes[3]["drain_phase"] = json!("waiting");
        let hosts = hosts_of(&section(), &status("healthy", &nodes), &[]);
        let summary: Vec<_> =
            hosts.iter().map(|host| (host.id, host.addresses.len(), host.is_ready)).collect();
        assert_eq!(summary, [(1, 1, true), (2, 2, true), (3, 0, true), (4, 1, false)]);
        assert_eq!(hosts[1].addresses[0], IpAddr::from([192, 0, 2, 2]));

        let mut with_mining_node = nodes.clone();
        with_mining_node[1]["is_mining_only"] = json!(true);
        let trusted = hosts_of(&section(), &status("healthy", &with_mining_node), &[]);
        assert_eq!(Vec::from_iter(trusted.iter().map(|host| host.id)), [1, 3, 4]);

        // A failed node keeps its address, and a partitioned node considers no member ready.
        nodes[0]["reachable"] = json!(false);
        nodes[0]["public"] = Value::Null;
        let first_poll = hosts_of(&section(), &status("degraded", &nodes), &[]);
        let known: Vec<_> = first_poll.iter().map(|host| host.is_known).collect();
        assert_eq!(known, [false, true, true, true]);
        let later = hosts_of(&section(), &status("degraded", &nodes), &hosts);
        assert_eq!((later[0].addresses.len(), later[0].is_ready), (1, false));
        assert!(later[0].is_known);
        let partitioned = hosts_of(&section(), &status("no_quorum", &nodes), &hosts);
        assert!(partitioned.iter().all(|host| !host.is_ready));
    }

    fn announcing(id: u64, addresses: &[&str]) -> Value {
        let mut node = node(id, "eu.example");
        node["vitals"] = json!(NodeHealth::default());
        node["vitals"]["dns"] = json!({"addresses": addresses, "unlisted_ids": []});
        node
    }

    #[test]
    fn announcement_lists_a_trusted_node_that_has_no_entry() {
        let mut nodes = [2, 4, 5].map(|id| announcing(id, &["192.0.2.9"]));
        nodes[2]["is_mining_only"] = json!(true);
        let hosts = hosts_of(&section(), &status("healthy", &nodes), &[]);
        let listed = Vec::from_iter(hosts.iter().map(|host| (host.id, host.addresses[0])));
        assert_eq!(listed, [(2, [192, 0, 2, 2].into()), (4, [192, 0, 2, 9].into())]);
    }

    #[test]
    fn address_is_announced_only_in_a_family_that_the_node_has_bound() {
        let mut nodes =
            [(2, "192.0.2.99"), (3, "2001:db8::3")].map(|(id, ip)| announcing(id, &[ip]));
        for node in &mut nodes {
            let access =
                MinerAccess { is_ready: true, accepts_ipv4: true, ..MinerAccess::default() };
            node["vitals"]["miner_access"] = json!(access);
        }
        let mut status = status("healthy", &nodes);
        let hosts = hosts_of(&section(), &status, &[]);
        assert_eq!(hosts[0].addresses, [IpAddr::from([192, 0, 2, 2])]);
        assert!(hosts[1].addresses.is_empty());
        assert_eq!(unlisted_ids(&section(), &status), [3]);

        (status.nodes[0].serving, status.nodes[0].vitals) = (false, None);
        assert_eq!(hosts_of(&section(), &status, &hosts)[0].addresses, hosts[0].addresses);
    }

    #[test]
    fn only_a_serving_member_that_should_have_an_address_is_a_warning() {
        let mut nodes = Vec::from_iter((1..=4).map(|id| node(id, "eu.example")));
        nodes[2]["serving"] = json!(false);
        nodes[3]["is_mining_only"] = json!(true);
        nodes.extend([announcing(6, &[]), announcing(7, &["192.0.2.7"]), node(8, "192.0.2.8")]);
        let mut status = status("healthy", &nodes);
        let dns = DnsReport { addresses: None, unlisted_ids: unlisted_ids(&section(), &status) };
        status.nodes[1].vitals = Some(NodeHealth { dns: Some(dns), ..NodeHealth::default() });
        evaluate(&mut status, None, 1);
        status.findings.retain(|finding| finding.key.ends_with("/dns"));
        assert_eq!(Vec::from_iter(status.findings.iter().map(|it| it.node_id)), [Some(1)]);
        assert!(status.problems.contains(&status.findings[0].line()));
    }
}
