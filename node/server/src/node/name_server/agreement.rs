//! The name server, the site, `/api/v1/nodes` and the probes agree for every mix of node states
//! (guarantee P6).

use raftpool_api::cluster::connect_types::Connect;
use raftpool_api::cluster::types::Nodes;
use raftpool_api::{PoolMetadata, is_ready_for_miners};
use raftpool_coin_traits::Condition;
use raftpool_health::{DnsReport, MinerAccess, NodeHealth, PoolAddress, evaluate};
use serde_json::{Value, json};

use super::*;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum State {
    Ready,
    /// Ready, with jobs from another node's daemon.
    WithoutDaemon,
    Full,
    /// Still admits miners, and waits for resolvers and balancers.
    Draining,
    /// Has not released its miners yet.
    StaleJobs,
    NotServing,
    /// Responds to consensus, but its report has not arrived.
    Unreported,
    Down,
}

use State::*;

const STATES: [State; 8] =
    [Ready, WithoutDaemon, Full, Draining, StaleJobs, NotServing, Unreported, Down];

impl State {
    fn passes_probe(self) -> bool {
        matches!(self, Ready | WithoutDaemon | Full)
    }

    fn conditions(self) -> [Condition; 4] {
        [
            Condition::new("serving", self != NotServing, ""),
            Condition::new("not_draining", self != Draining, ""),
            Condition::new("daemon", self != WithoutDaemon, ""),
            Condition::new("template_fresh", self != StaleJobs, ""),
        ]
    }
}

fn ip(id: u64) -> IpAddr {
    format!("192.0.2.{id}").parse().unwrap()
}

fn endpoint(host: &str, port: u16, encryption: &str) -> Value {
    json!({
        "protocol": "stratum", "host": host, "port": port, "encryption": encryption,
        "starting_difficulty": "1",
    })
}

/// Nodes 1 to 3 vote, node 4 is an ordinary learner, and node 5 is mining-only.
fn node(id: u64, state: State) -> Value {
    let mut node = json!({
        "id": id, "address": "", "reachable": state != Down, "serving": false, "errors": [],
        "role": if id == 1 { "leader" } else { "follower" },
        "is_voter": id <= 3, "is_mining_only": id == 5,
        "unreachable_ids": [],
    });
    if matches!(state, Unreported | Down) {
        return node;
    }
    let access = MinerAccess {
        is_ready: is_ready_for_miners(&state.conditions()),
        is_full: state == Full,
        accepts_ipv4: true,
        ..MinerAccess::default()
    };
    node["serving"] = json!(state != NotServing);
    node["connections"] = json!(0);
    node["drain_phase"] = json!((state == Draining).then_some("waiting"));
    node["public"] = json!({"endpoints": [endpoint(&format!("node-{id}.example"), 1, "plain")]});
    node["vitals"] = json!(NodeHealth {
        dns: Some(DnsReport { addresses: Some(vec![ip(id)]), ..DnsReport::default() }),
        miner_access: Some(access),
        ..NodeHealth::default()
    });
    node
}

/// Returns node 1's evaluated status.
fn status(states: &[State]) -> ClusterStatus {
    let nodes = Vec::from_iter((1..).zip(states).map(|(id, state)| node(id, *state)));
    let status = json!({
        "cluster_id": "c1", "node_id": 1, "is_member": true, "health": "healthy", "leader_id": 1,
        "term": 1, "next_node_id": 6, "nodes": nodes,
        "round_trip_max_ms": 100, "findings": [],
    });
    let mut status = serde_json::from_value(status).unwrap();
    evaluate(&mut status, None, 1);
    status
}

fn hosts(status: &ClusterStatus, known: &[Host]) -> Vec<Host> {
    let section = toml::from_str("zone = 'pool.example'\nname_servers = 'ns.example'").unwrap();
    hosts_of(&section, status, known)
}

/// Returns the nodes that the pool's name resolves to, or `None` for a server failure.
fn resolve(hosts: Vec<Host>) -> Option<Vec<u64>> {
    let members = Members::new(hosts);
    let addresses = members.addresses(IpAddr::is_ipv4);
    (!members.is_undecided()).then(|| (1..=5).filter(|id| addresses.contains(&ip(*id))).collect())
}

/// Returns the nodes among which the site chooses a visitor's first server.
fn site_defaults(connect: &Connect) -> Vec<u64> {
    let listed = || connect.nodes.iter().filter(|node| !node.endpoints.is_empty());
    let best = listed().map(|node| node.rank).min();
    listed().filter(|node| Some(node.rank) == best).map(|node| node.id).collect()
}

fn check(states: [State; 5], remembered: &[Host]) {
    let has_quorum = states[1..3] != [Down, Down];
    let ids_where = |last: u64, condition: &dyn Fn(State) -> bool| -> Vec<u64> {
        (1..=last)
            .zip(states)
            .filter(|(_, it)| has_quorum && condition(*it))
            .map(|it| it.0)
            .collect()
    };
    let with_room = ids_where(4, &|state| state.passes_probe() && state != Full);
    let expected =
        if with_room.is_empty() { ids_where(4, &State::passes_probe) } else { with_room };

    let status = status(&states);
    let public = Nodes::from(status.clone()).items.into_iter().filter(|node| node.is_offered);
    assert_eq!(Vec::from_iter(public.map(|node| node.id)), expected, "{states:?}");
    let connect = Connect::new(&PoolMetadata::default(), status.clone());
    if expected.is_empty() {
        assert_eq!(resolve(hosts(&status, remembered)), Some(vec![1, 2, 3, 4]), "{states:?}");
        assert!(has_quorum || site_defaults(&connect).is_empty(), "{states:?}");
        return;
    }
    for known in [remembered, &[]] {
        assert_eq!(resolve(hosts(&status, known)).as_ref(), Some(&expected), "{states:?}");
    }
    let voters = Vec::from_iter(expected.iter().copied().filter(|id| *id <= 3));
    let defaults = if voters.is_empty() { expected } else { voters };
    assert_eq!(site_defaults(&connect), defaults, "{states:?}");
}

#[test]
fn name_server_site_and_probes_agree_for_every_mix_of_states() {
    let remembered = hosts(&status(&[Ready; 5]), &[]);
    for own in STATES.into_iter().filter(|state| !matches!(state, Unreported | Down)) {
        for (second, third) in STATES.iter().flat_map(|one| STATES.map(|other| (*one, other))) {
            for (learner, mining_only) in [(Ready, Ready), (Down, Ready), (Unreported, NotServing)]
            {
                check([own, second, third, learner, mining_only], &remembered);
            }
        }
    }
}

#[tokio::test]
async fn node_that_restarts_while_cut_off_never_names_only_itself() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join(FILE);
    let cut_off = status(&[NotServing, Down, Down]);
    let resolve_after_restart =
        || resolve(hosts(&cut_off, &read_hosts(&file).remove("xelis").unwrap_or_default()));
    assert_eq!(resolve_after_restart(), None);

    let (known, changes) = watch::channel(HostsByCoin::new());
    known.send_replace([("xelis".to_owned(), hosts(&status(&[Ready; 3]), &[]))].into());
    drop(known);
    save_hosts(file.clone(), changes).await;
    assert_eq!(resolve_after_restart(), Some(vec![1, 2, 3]));
}

#[test]
fn pool_address_has_only_what_every_trusted_node_serves() {
    let mut status = status(&[Ready, Ready, Unreported, Down, Ready]);
    let pool = |is_certified, ports: &[(u16, &str)]| {
        let endpoints =
            ports.iter().map(|(port, encryption)| endpoint("pool.example", *port, encryption));
        let pool = json!({"is_certified": is_certified, "endpoints": Vec::from_iter(endpoints)});
        serde_json::from_value::<PoolAddress>(pool).ok()
    };
    assert_eq!(PoolAddress::of(&status), None);
    for (index, pool) in [
        (0, pool(true, &[(1, "both"), (2, "both"), (3, "tls"), (4, "plain"), (5, "tls")])),
        (1, pool(false, &[(1, "both"), (2, "plain"), (3, "plain"), (5, "both")])),
        (4, pool(true, &[(9, "plain")])),
    ] {
        status.nodes[index].vitals.as_mut().unwrap().miner_access.as_mut().unwrap().pool = pool;
    }
    let connect = Connect::new(&PoolMetadata::default(), status);
    assert_eq!(connect.pool, pool(false, &[(1, "both"), (2, "plain"), (5, "tls")]));
}
