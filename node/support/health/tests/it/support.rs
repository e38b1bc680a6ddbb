//! The reports from which the tests start.

use raftpool_health::{ClusterStatus, Fault, NodeHealth};
use serde_json::json;

pub const NOW_MS: u64 = 1_800_000_000_000;

/// Returns the status of three healthy nodes, of which the first leads and the last has this report.
pub fn cluster(report: NodeHealth) -> ClusterStatus {
    let mut backed_up = NodeHealth::default();
    backed_up.gauges.backup_at_ms = Some(NOW_MS);
    let nodes =
        [(1, "leader", backed_up), (2, "follower", NodeHealth::default()), (3, "follower", report)];
    let nodes = nodes.map(|(id, role, vitals)| {
        json!({
            "id": id, "address": "node:5078", "reachable": true, "serving": true, "role": role,
            "is_voter": true, "version": "1.2.3", "digest": "ab12", "connections": 7, "errors": [],
            "is_mining_only": false, "unreachable_ids": [],
            "vitals": vitals,
        })
    });
    let status = json!({
        "cluster_id": "c1", "node_id": 1, "is_member": true, "health": "healthy", "leader_id": 1,
        "term": 4, "next_node_id": 4, "nodes": nodes,
        "round_trip_max_ms": 100, "findings": [],
    });
    serde_json::from_value(status).expect("a status")
}

pub fn with_fault(kind: &str) -> NodeHealth {
    let fault = Fault { kind: kind.into(), detail: "look".into() };
    NodeHealth { faults: vec![fault], ..NodeHealth::default() }
}
