//! Runs the name server, and updates it from the members' statuses once per second.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use prometheus::Registry;
use raftpool_alarms::LAG_ENTRIES_MAX;
use raftpool_api::cluster::types::{ClusterNode, ClusterStatus, Health};
use tokio::sync::watch;
use tokio::time::MissedTickBehavior;

use super::cluster_admin::ClusterAdmin;
use crate::config::DnsSection;
use crate::dns::{DnsServer, Host, Members, Zone};

/// Interval between status polls. A poll takes up to 1.5 seconds if a node does not respond.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// A running name server and its update task. Both stop when it is dropped.
pub(super) struct NameServer {
    pub(super) server: DnsServer,
    updater: tokio::task::JoinHandle<()>,
}

impl NameServer {
    /// Starts the name server, which also serves pending ACME challenges.
    pub(super) async fn start(
        section: &DnsSection,
        cluster_admin: Arc<ClusterAdmin>,
        registry: &Registry,
    ) -> anyhow::Result<Self> {
        let zone = Zone::new(section).context("dns.zone")?;
        let zone = match cluster_admin.acme_store() {
            Some(shared) => zone.with_challenges(shared.texts()),
            None => zone,
        };
        let (sender, members) = watch::channel(Arc::default());
        let rate = section.answers_per_second_max;
        let server = DnsServer::start(section.listen, zone, rate, members, registry).await;
        let server =
            server.with_context(|| format!("cannot listen on {} for DNS", section.listen))?;
        Ok(Self {
            server,
            updater: tokio::spawn(update_members(section.clone(), cluster_admin, sender)),
        })
    }
}

impl Drop for NameServer {
    fn drop(&mut self) {
        self.updater.abort();
    }
}

async fn update_members(
    section: DnsSection,
    cluster_admin: Arc<ClusterAdmin>,
    members: watch::Sender<Arc<Members>>,
) {
    let mut ticks = tokio::time::interval(POLL_INTERVAL);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut known = BTreeMap::<String, Vec<Host>>::new();
    loop {
        ticks.tick().await;
        let statuses = cluster_admin.statuses().await;
        let mut current = BTreeMap::new();
        for coin in cluster_admin.coins.iter().filter(|coin| coin.is_added()) {
            let before = known.get(coin.name()).map(Vec::as_slice);
            let hosts = hosts_of(&section, &statuses[&coin.id], before.unwrap_or_default());
            current.insert(coin.name().to_owned(), hosts);
        }
        if current != known {
            known.clone_from(&current);
            let default = current.get(cluster_admin.coins[0].name()).cloned();
            if current.len() == 1 {
                current.clear();
            }
            let new = Members::new(default.unwrap_or_default()).with_coins(current);
            members.send_replace(Arc::new(new));
        }
    }
}

/// Converts the members to hosts. An unresponsive member keeps its previous addresses, which are
/// still returned if no node is ready. A mining-only node is omitted, because visitors log in at the
/// pool's name.
fn hosts_of(section: &DnsSection, status: &ClusterStatus, known: &[Host]) -> Vec<Host> {
    // A partitioned node sees only itself, and must not direct miners there.
    let has_quorum = status.health != Health::NoQuorum;
    let host = |node: &ClusterNode| {
        let before = known.iter().find(|host| host.id == node.id);
        let configured = section.addresses_of(node.id);
        let announced = announced_by(node);
        let addresses = match (configured, before) {
            (Some(configured), _) => configured.to_vec(),
            (None, Some(before)) if announced.is_empty() => before.addresses.clone(),
            (None, _) => announced,
        };
        let was_known = before.is_some_and(|before| before.is_known);
        Host {
            id: node.id,
            addresses,
            is_known: was_known || configured.is_some() || node.public.is_some(),
            is_ready: has_quorum && is_ready(node),
        }
    };
    status.trusted_nodes().map(host).collect()
}

/// Returns whether miners should be directed to `node`.
fn is_ready(node: &ClusterNode) -> bool {
    let is_up_to_date = node.lag.is_none_or(|lag| lag <= LAG_ENTRIES_MAX);
    node.reachable && node.serving && node.drain_phase.is_none() && is_up_to_date
}

/// Returns the distinct IP addresses among the hosts of a node's endpoints.
fn announced_by(node: &ClusterNode) -> Vec<IpAddr> {
    let mut addresses = Vec::new();
    let endpoints = node.public.iter().flat_map(|public| &public.endpoints);
    for endpoint in endpoints {
        let address = endpoint.host.as_ref().and_then(|host| host.parse().ok());
        if let Some(address) = address
            && !addresses.contains(&address)
        {
            addresses.push(address);
        }
    }
    addresses
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn node(id: u64, host: &str) -> Value {
        json!({
            "id": id, "address": "a:1", "reachable": true, "serving": true, "version": null,
            "role": "follower", "is_voter": true, "term": 1, "applied_index": 1, "lag": 0,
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
            "health": health, "leader_id": 1, "term": 1, "next_node_id": 4, "problems": [],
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
}
