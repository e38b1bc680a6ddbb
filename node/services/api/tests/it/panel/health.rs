//! The pool's health on the panel and the site.

use raftpool_api::ClusterControl;
use raftpool_api::cluster::types::{ClusterNode, ClusterStatus, Health, Nodes};
use raftpool_api::health::PoolHealth;
use raftpool_health::{Fault, NodeHealth, evaluate};
use raftpool_testkit::repository_file;
use serde_json::json;

use super::fixture::{PanelFixture, column};
use crate::support::{NOW_MS, TestControl};

/// Returns the status of three healthy nodes, with the last node's health report replaced by the
/// given one.
pub async fn cluster(report: NodeHealth) -> ClusterStatus {
    let mut status = TestControl::default().status().await;
    let node =
        |id| ClusterNode { id, vitals: Some(NodeHealth::default()), ..status.nodes[0].clone() };
    status.nodes = (1..=3).map(node).collect();
    status.nodes[0].vitals.get_or_insert_default().gauges.backup_at_ms = Some(NOW_MS);
    status.nodes[2].vitals = Some(report);
    status
}

#[tokio::test]
async fn public_status_distinguishes_down_node_from_delayed_payouts() {
    let shown = |mut status| {
        evaluate(&mut status, None, NOW_MS);
        let nodes = Nodes::from(status);
        (nodes.health, nodes.are_payouts_delayed)
    };
    let waiting = cluster(with_fault("approval_wanted")).await;
    assert_eq!(shown(waiting), (Health::Healthy, true));
    let mut down = cluster(NodeHealth::default()).await;
    down.nodes[2].reachable = false;
    assert_eq!(shown(down), (Health::Degraded, false));
}

pub fn with_fault(kind: &str) -> NodeHealth {
    let fault = Fault { kind: kind.into(), detail: "look".into() };
    NodeHealth { faults: vec![fault], ..NodeHealth::default() }
}

#[tokio::test]
async fn health_shows_pause_runbook_and_errors() -> anyhow::Result<()> {
    let fixture = PanelFixture::start().await?;
    fixture.post("support", "/payouts/pause", json!({}), "ok").await?;
    let found = fixture.read("/health").await?["findings"].take();
    assert_eq!(
        column(&found, "summary"),
        ["disk of 10.0.0.1 is slow", "payouts are paused: a try"]
    );
    assert_eq!(found[1]["runbook"], "PayoutsPaused");
    let text = repository_file("ops/runbooks/PayoutsPaused.md");
    assert_eq!(fixture.read("/runbooks/PayoutsPaused").await?["markdown"], text);
    Ok(())
}

#[tokio::test]
async fn panel_omits_a_finding_that_follows_from_another() {
    let mut status = cluster(with_fault("cut_off")).await;
    status.nodes[2].serving = false;
    evaluate(&mut status, None, NOW_MS);
    let shown = json!(PoolHealth::new(status, "xelis"));
    assert_eq!(column(&shown["cluster"]["findings"], "key"), ["3/not_serving", "3/cut_off"]);
    assert_eq!(column(&shown["findings"], "key"), ["3/cut_off"]);
}
