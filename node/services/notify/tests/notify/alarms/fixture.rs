//! Three nodes whose reports a test edits, and the inbox of their operator.

use raftpool_alarms::AlarmKind;
use raftpool_health::{
    ClusterNode, ClusterStatus, Daemon, Fault, History, LedgerReport, NodeHealth, evaluate,
};
use raftpool_ledger::Cluster;
use raftpool_ledger::cluster::Leadership;
use raftpool_ledger::coin::CoinId;
use raftpool_notify::{AlarmWatcher, Transport, recurring_problems};
use serde_json::{Value, json};

use crate::internet::{config, contact};
use crate::pool::Pool;
use crate::watcher::grant_operator_role;

/// The interval at which the service polls.
const POLL_S: u64 = 10;

pub struct Fixture {
    pub pool: Pool,
    pub paused_reason: Option<&'static str>,
    pub removed_id: Option<u64>,
    /// The `data` of each webhook that has arrived.
    pub inbox: Vec<Value>,
    watcher: AlarmWatcher,
    history: History,
}

impl Fixture {
    pub async fn new() -> Self {
        let pool = Pool::new(config()).await;
        pool.account(1, &contact(Transport::Webhook));
        grant_operator_role(&pool);
        let watcher = AlarmWatcher::new(pool.service().into());
        Self {
            pool,
            paused_reason: None,
            removed_id: None,
            inbox: Vec::new(),
            watcher,
            history: History::default(),
        }
    }

    pub fn restart(&mut self) {
        self.watcher = AlarmWatcher::new(self.pool.service().into());
    }

    /// Lets time pass while the nodes have a fault, and returns the subjects that arrive.
    pub async fn run(&mut self, seconds: u64, fault: impl Fn(&mut [ClusterNode])) -> Vec<String> {
        let mut received = Vec::new();
        for _ in 0..seconds / POLL_S {
            let status = self.survey(&fault);
            self.pool.host.statuses.lock().insert(CoinId::DEFAULT, status);
            received.extend(self.wait(POLL_S, POLL_S).await);
        }
        received
    }

    /// Returns the status in the light of the ledger and of the earlier surveys.
    pub fn survey(&mut self, fault: impl Fn(&mut [ClusterNode])) -> ClusterStatus {
        let mut status = reports(self.pool.cluster.leadership(), 3, self.pool.now_ms());
        fault(&mut status.nodes);
        status.nodes.retain(|node| self.removed_id != Some(node.id));
        let ledger = LedgerReport {
            payouts_paused_reason: self.paused_reason.map(String::from),
            recurring: self.pool.read(|view| recurring_problems(&view)),
            ..LedgerReport::default()
        };
        self.history.evaluate(&mut status, &ledger, self.pool.now_ms());
        status
    }

    /// Like [`Self::run`], but nothing may arrive.
    pub async fn run_silently(&mut self, seconds: u64, fault: impl Fn(&mut [ClusterNode])) {
        assert_eq!(self.run(seconds, fault).await, [""; 0]);
    }

    pub async fn wait(&mut self, seconds: u64, poll_s: u64) -> Vec<String> {
        let known = self.inbox.len();
        for _ in 0..seconds / poll_s {
            self.pool.internet.clock.advance(poll_s * 1_000);
            self.watcher.poll().await.unwrap();
            self.pool.send().await;
            let requests = self.pool.internet.take();
            self.inbox.extend(requests.iter().map(|request| request.fields()["data"].take()));
        }
        self.inbox[known..].iter().map(|data| data["title"].as_str().unwrap().to_owned()).collect()
    }

    /// Returns the evaluated status as node 1 sees it.
    pub fn status(&self, fault: impl Fn(&mut [ClusterNode])) -> ClusterStatus {
        let mut status = reports(self.pool.cluster.leadership(), 3, self.pool.now_ms());
        fault(&mut status.nodes);
        evaluate(&mut status, self.paused_reason, self.pool.now_ms());
        status
    }

    pub fn last_text(&self) -> &str {
        self.inbox.last().unwrap()["text"].as_str().unwrap()
    }

    /// Returns the `name` of each event in the last webhook.
    pub fn last_names(&self) -> Vec<&str> {
        let facts = self.inbox.last().unwrap()["facts"].as_array().unwrap();
        facts.iter().map(|fact| fact["name"].as_str().unwrap()).collect()
    }
}

/// Returns the reports of healthy nodes, not yet evaluated.
pub fn reports(leadership: Leadership, node_count: u64, now_ms: u64) -> ClusterStatus {
    let mut report = NodeHealth::default();
    report.gauges.backup_at_ms = Some(now_ms);
    let node = |id| {
        let role = if leadership.leader_id == Some(id) { "leader" } else { "follower" };
        json!({
            "id": id, "address": format!("node-{id}:5078"), "reachable": true, "serving": true,
            "role": role, "is_voter": true, "version": "1.0.0", "connections": 7, "errors": [],
            "is_mining_only": false, "unreachable_ids": [],
            "vitals": report,
        })
    };
    let status = json!({
        "cluster_id": "c1", "node_id": 1, "is_member": true, "health": "healthy",
        "leader_id": leadership.leader_id, "term": leadership.term, "next_node_id": 4,
        "round_trip_max_ms": 100, "findings": [],
        "nodes": Vec::from_iter((1..=node_count).map(node)),
    });
    serde_json::from_value(status).unwrap()
}

pub fn healthy(_: &mut [ClusterNode]) {}

pub fn stop(node: &mut ClusterNode) {
    (node.reachable, node.serving) = (false, false);
    (node.connections, node.version, node.vitals) = (None, None, None);
}

pub fn raise(node: &mut ClusterNode, kind: AlarmKind) {
    let fault = Fault { kind: kind.as_str().into(), detail: "the details".into() };
    node.vitals.as_mut().unwrap().faults.push(fault);
}

/// The node continues with the daemons of the others.
pub fn stop_daemon(node: &mut ClusterNode) {
    let problem = Some("connection refused".into());
    let daemon = Daemon { name: "localhost:8080".into(), healthy: false, height: None, problem };
    node.vitals.as_mut().unwrap().daemons.push(daemon);
    raise(node, AlarmKind::NoDaemon);
}

pub fn stop_all_daemons(nodes: &mut [ClusterNode]) {
    for node in nodes {
        stop_daemon(node);
        raise(node, AlarmKind::JobsStopped);
        node.serving = false;
    }
}
