//! Which findings are problems, and which explain an outcome.

use raftpool_alarms::{AlarmKind, Alert, Check, Subject};
use raftpool_health::{HealthFinding, NodeHealth, evaluate, mark_recovery};

use crate::support::{NOW_MS, cluster, with_fault};

#[test]
fn problems_omit_outcomes_and_informational_findings() {
    let mut status = cluster(with_fault("disk_low"));
    status.nodes[0].vitals.get_or_insert_default().gauges.has_wallet_check_failed = true;
    evaluate(&mut status, Some("maintenance"), NOW_MS);
    let keys = Vec::from_iter(status.findings.iter().map(|it| it.key.as_str()));
    assert_eq!(keys, ["3/disk_low", "1/wallet_check", "PayoutsPaused"]);
    assert_eq!(status.problems, ["node 3: disk_low: look"]);
}

#[test]
fn only_the_leaders_wallet_check_counts() {
    let mut report = NodeHealth::default();
    report.gauges.has_wallet_check_failed = true;
    let mut status = cluster(report);
    for (leader_id, expected) in [(Some(3), true), (Some(1), false), (None, false)] {
        status.leader_id = leader_id;
        assert_eq!(status.has_wallet_check_failed(), expected, "{leader_id:?}");
    }
}

#[test]
fn pause_of_a_restored_ledger_names_the_recovery_command() {
    let mut status = cluster(with_fault("disk_low"));
    evaluate(&mut status, Some("restored"), NOW_MS);
    mark_recovery(&mut status);
    let marked = Vec::from_iter(status.findings.iter().map(|it| it.is(Check::AwaitsRecovery)));
    assert_eq!(marked, [false, true]);
    assert!(status.findings[1].summary.contains("raftpool payout recover"));
}

#[test]
fn loss_is_explained_by_a_stopped_cluster_or_a_harmful_fault_of_its_node() {
    let finding = |alert: Alert, node_id| HealthFinding::new(alert, node_id, "");
    let loss = finding(Alert::RejectRateHigh, Some(1));
    for (alert, node_id, expected) in [
        (Alert::NoLeader, None, true),
        (Alert::DiskFull, Some(1), true),
        (Alert::JobsStopped, Some(1), true),
        (Alert::DiskFull, Some(2), false),
        (Alert::DiskLow, Some(1), false),
    ] {
        let cause = finding(alert, node_id);
        assert_eq!(cause.causes(&loss), expected, "{cause:?}");
    }
}

#[test]
fn every_finding_keeps_its_type_in_the_released_json() {
    let alerts = Alert::ALL.iter().copied().map(Subject::Alert);
    let alarms = AlarmKind::ALL.iter().copied().map(Subject::Alarm);
    let checks = Check::ALL.iter().copied().map(Subject::Check);
    for subject in alerts.chain(alarms).chain(checks) {
        let finding = HealthFinding::new(subject, Some(3), "look");
        let json = serde_json::to_value(&finding).unwrap();
        assert_eq!(json.get("subject"), None);
        assert_eq!(serde_json::from_value::<HealthFinding>(json).unwrap(), finding);
    }
}
