//! Health findings: their source metrics and reports, their order and their runbooks.

use prometheus::{IntGauge, Registry};
use raftpool_api::ClusterControl;
use raftpool_api::cluster::node_types::Daemon;
use raftpool_api::cluster::types::{ClusterNode, ClusterStatus, Health, Nodes};
use raftpool_api::health::types::{Fault, Gauges, NodeHealth, Severity};
use raftpool_api::health::{evaluate, findings, merge_coin_findings};
use raftpool_ledger::coin::Coin;
use raftpool_ledger::testing::SAMPLE_COIN;
use raftpool_testkit::repository_file;
use serde_json::json;

use super::fixture::{PanelFixture, column};
use crate::support::{NOW_MS, TestControl};

const RULES: &str = "ops/prometheus/raftpool.rules.yml";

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

fn runbooks(cluster: &ClusterStatus) -> Vec<String> {
    let found = findings(cluster, None, NOW_MS).into_iter();
    found.map(|finding| finding.runbook.unwrap_or_default()).collect()
}

#[tokio::test]
async fn two_commits_of_one_release_are_mixed_versions() {
    let mut status = cluster(NodeHealth::default()).await;
    for node in &mut status.nodes {
        node.version = Some("0.3.0".into());
        node.revision = Some("1a2b3c4d5".into());
    }
    assert_eq!(runbooks(&status), [""; 0]);
    status.nodes[1].revision = Some("6e7f8a9b0".into());
    assert_eq!(runbooks(&status), ["MixedVersions"]);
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

#[tokio::test]
async fn voter_that_is_not_replicating_is_a_finding_and_adds_nothing_to_the_majority() {
    let mut status = cluster(with_fault("not_replicating")).await;
    assert_eq!(runbooks(&status), ["FollowerLags"]);
    status.nodes[1].reachable = false;
    evaluate(&mut status, None, NOW_MS);
    assert_eq!(status.health, Health::NoQuorum);
}

pub fn with_fault(kind: &str) -> NodeHealth {
    let fault = Fault { kind: kind.into(), detail: "look".into() };
    NodeHealth { faults: vec![fault], ..NodeHealth::default() }
}

#[tokio::test]
async fn findings_are_sorted_by_severity() {
    assert_eq!(findings(&cluster(NodeHealth::default()).await, None, NOW_MS), []);
    let daemon = |healthy, height| Daemon {
        name: format!("at {height}"),
        healthy,
        height: Some(height),
        problem: None,
    };
    let daemons = vec![daemon(true, 100), daemon(false, 79)];
    let mut status = cluster(NodeHealth { daemons, ..with_fault("insolvent") }).await;
    status.nodes[0].version = Some("2.0.0".into());
    status.nodes[0].lag = Some(1_001);
    status.nodes[1].reachable = false;
    let expected = [
        "WalletBelowLiabilities",
        "FollowerLags",
        "NodeDown",
        "DaemonUnhealthy",
        "DaemonsApart",
        "MixedVersions",
    ];
    assert_eq!(runbooks(&status), expected);
    status.leader_id = None;
    status.nodes[0].digest = Some("ffff".into());
    assert_eq!(runbooks(&status)[..2], ["NoLeader", "LedgerDiverged"]);
    status.nodes[2].reachable = false;
    assert_eq!(runbooks(&status)[0], "InsufficientMembers");
}

#[tokio::test]
async fn alarm_runbook_and_severity_match_prometheus_rules() {
    let mut checked = 0;
    for rule in repository_file(RULES).split("- alert: ") {
        let Some((_, matcher)) = rule.split_once("raftpool_payout_alarm{kind=") else {
            continue;
        };
        for kind in matcher.split('"').nth(1).expect("kinds").split('|') {
            let found = findings(&cluster(with_fault(kind)).await, None, NOW_MS);
            assert_eq!(found[0].runbook.as_deref(), rule.lines().next(), "{kind}");
            assert_eq!(
                found[0].severity == Severity::Critical,
                rule.contains("severity: page"),
                "{kind}"
            );
            checked += 1;
        }
    }
    assert!(checked >= 14, "{checked}");
}

#[tokio::test]
async fn stopped_jobs_are_one_critical_finding_that_names_the_coin() {
    let mut stopped = cluster(with_fault("jobs_stopped")).await;
    stopped.nodes[2].serving = false;
    evaluate(&mut stopped, None, NOW_MS);
    let mut other =
        Coin { name: "monero".into(), display_name: "Monero".into(), ..Coin::default() };
    other.params.id = SAMPLE_COIN;
    let coins = vec![(Coin::default(), Vec::new()), (other, stopped.findings.clone())];
    let mut status = cluster(NodeHealth::default()).await;
    merge_coin_findings(&mut status, coins);
    let [found] = status.findings.as_slice() else {
        panic!("{:?}", status.findings);
    };
    assert_eq!(found.runbook.as_deref(), Some("JobsStopped"));
    assert_eq!(found.severity, Severity::Critical);
    assert_eq!(found.summary, "Monero: look");
    assert_eq!(found.node_id, Some(3));
    assert_eq!(Nodes::from(stopped).health, Health::Degraded);
}

#[tokio::test]
async fn a_metric_beyond_its_threshold_is_a_finding() -> anyhow::Result<()> {
    let hours = |hours: i64| NOW_MS.cast_signed() / 1_000 + hours * 3_600;
    #[rustfmt::skip]
    let table = [
        ("disk_until_full_seconds", 14 * 86_400, 13 * 86_400, "DiskFillingUp"),
        ("backup_disk_until_full_seconds", 14 * 86_400, 13 * 86_400, "DiskFillingUp"),
        ("backup_newest_timestamp_seconds", hours(-6), hours(-7), "BackupOld"),
        ("backup_failures_total", 0, 1, "BackupOld"),
        ("api_certificate_expires_timestamp_seconds", hours(336), hours(335), "CertificateExpiring"),
        ("stratum_certificate_expires_timestamp_seconds", 0, hours(-1), "CertificateExpiring"),
        ("api_certificate_faults", 0, 1, "CertificateFaulty"),
        ("template_age_seconds", 60, 61, "TemplateStale"),
        ("raft_last_stop_timestamp_seconds", hours(-1), hours(0), "NodeStoppedBefore"),
        ("ledger_readable", 1, 0, "LedgerUnreadable"),
        ("notices_oldest_due_seconds", 900, 901, "NoticesStuck"),
    ];
    for (name, healthy_value, unhealthy_value, runbook) in table {
        let name = format!("raftpool_{name}");
        assert!(repository_file(RULES).contains(&name), "no rule knows {name}");
        let (registry, gauge) = (Registry::new(), IntGauge::new(&name, "help")?);
        registry.register(Box::new(gauge.clone()))?;
        for (value, expected) in [(healthy_value, &[][..]), (unhealthy_value, &[runbook][..])] {
            gauge.set(value);
            let report =
                NodeHealth { gauges: Gauges::from_registry(&registry), ..NodeHealth::default() };
            assert_eq!(runbooks(&cluster(report).await), expected, "{name} {value}");
        }
    }
    Ok(())
}

#[tokio::test]
async fn failed_backup_copies_are_a_finding_until_one_succeeds() {
    let mut report = NodeHealth::default();
    report.gauges.backup_at_ms = Some(NOW_MS);
    report.gauges.backup_copy_failures = 1;
    assert_eq!(runbooks(&cluster(report.clone()).await), ["BackupNotCopied"]);
    report.gauges.backup_copied_at_ms = Some(NOW_MS);
    assert!(runbooks(&cluster(report).await).is_empty());
}

#[tokio::test]
async fn health_shows_pause_runbook_and_errors_of_older_node() -> anyhow::Result<()> {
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
async fn an_unreachable_node_is_reported_with_its_address_and_cause_once() {
    let mut status = cluster(NodeHealth::default()).await;
    let node = &mut status.nodes[2];
    (node.reachable, node.address) = (false, "10.0.0.3:5078".into());
    node.errors = vec![
        "node 3 at 10.0.0.3:5078 is unreachable: cannot connect to 10.0.0.3:5078: Connection \
         refused (os error 111)"
            .into(),
    ];
    let found = raftpool_api::health::findings(&status, None, NOW_MS);
    let expected = "unreachable at 10.0.0.3:5078: Connection refused";
    assert_eq!(found[0].summary, expected);
}
