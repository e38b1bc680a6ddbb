//! The findings that follow from the reports, with their thresholds, order and runbooks.

use raftpool_base::time::{DAY_MS, HOUR_MS, MINUTE_MS};
use raftpool_health::{
    Certificate, ClusterStatus, Daemon, Gauges, Health, NodeHealth, Severity, evaluate, findings,
    merge_coin_findings, public_health,
};
use raftpool_ledger::coin::Coin;
use raftpool_ledger::testing::SAMPLE_COIN;
use raftpool_testkit::repository_file;

use crate::support::{NOW_MS, cluster, with_fault};

const RULES: &str = "ops/prometheus/raftpool.rules.yml";

fn runbooks(cluster: &ClusterStatus) -> Vec<String> {
    let found = findings(cluster, None, NOW_MS).into_iter();
    found.map(|finding| finding.runbook.unwrap_or_default()).collect()
}

#[test]
fn two_commits_of_one_release_are_mixed_versions() {
    let mut status = cluster(NodeHealth::default());
    for node in &mut status.nodes {
        node.version = Some("0.3.0".into());
        node.revision = Some("1a2b3c4d5".into());
    }
    assert_eq!(runbooks(&status), [""; 0]);
    status.nodes[1].revision = Some("6e7f8a9b0".into());
    assert_eq!(runbooks(&status), ["MixedVersions"]);
}

#[test]
fn voter_that_is_not_replicating_is_a_finding_and_adds_nothing_to_the_majority() {
    let mut status = cluster(with_fault("not_replicating"));
    assert_eq!(runbooks(&status), ["FollowerLags"]);
    status.nodes[1].reachable = false;
    evaluate(&mut status, None, NOW_MS);
    assert_eq!(status.health, Health::NoQuorum);
}

#[test]
fn changed_files_are_a_note_about_their_node() {
    let mut report = NodeHealth::default();
    report.gauges.changed_keys = Some(Vec::new());
    assert_eq!(findings(&cluster(report.clone()), None, NOW_MS), []);
    report.gauges.changed_keys = Some(vec!["wallet.url".into()]);
    let mut status = cluster(report);
    evaluate(&mut status, None, NOW_MS);
    let keys = Vec::from_iter(status.findings.iter().map(|finding| finding.key.as_str()));
    assert_eq!((keys, status.health), (vec!["3/restart_pending"], Health::Healthy));
    assert_eq!(status.own_changed_keys(), None);
}

#[test]
fn backups_lack_a_copy_only_if_every_node_reports_no_attempt() {
    let lacks =
        |gauges| cluster(NodeHealth { gauges, ..NodeHealth::default() }).lacks_backup_copy();
    assert!(lacks(Gauges::default()));
    assert!(!lacks(Gauges { backup_copied_at_ms: Some(1), ..Gauges::default() }));
    assert!(!lacks(Gauges { backup_copy_failures: 1, ..Gauges::default() }));
    let mut status = cluster(NodeHealth::default());
    status.nodes[2].vitals = None;
    assert!(!status.lacks_backup_copy());
    status.nodes = vec![status.nodes[1].clone()];
    assert!(!status.lacks_backup_copy(), "there is no backup");
}

#[test]
fn findings_are_sorted_by_severity() {
    assert_eq!(findings(&cluster(NodeHealth::default()), None, NOW_MS), []);
    let daemon = |healthy, height| Daemon {
        name: format!("at {height}"),
        healthy,
        height: Some(height),
        problem: None,
    };
    let daemons = vec![daemon(true, 100), daemon(false, 79)];
    let mut status = cluster(NodeHealth { daemons, ..with_fault("insolvent") });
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

#[test]
fn alarm_runbook_and_severity_match_prometheus_rules() {
    let mut checked = 0;
    for rule in repository_file(RULES).split("- alert: ") {
        let Some((_, matcher)) = rule.split_once("raftpool_payout_alarm{kind=") else {
            continue;
        };
        for kind in matcher.split('"').nth(1).expect("kinds").split('|') {
            let found = findings(&cluster(with_fault(kind)), None, NOW_MS);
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

#[test]
fn stopped_jobs_are_one_critical_finding_that_names_the_coin() {
    let mut stopped = cluster(with_fault("jobs_stopped"));
    stopped.nodes[2].serving = false;
    evaluate(&mut stopped, None, NOW_MS);
    let mut other =
        Coin { name: "monero".into(), display_name: "Monero".into(), ..Coin::default() };
    other.params.id = SAMPLE_COIN;
    let coins = vec![(Coin::default(), Vec::new()), (other, stopped.findings.clone())];
    let mut status = cluster(NodeHealth::default());
    merge_coin_findings(&mut status, coins);
    let [found] = status.findings.as_slice() else {
        panic!("{:?}", status.findings);
    };
    assert_eq!(found.runbook.as_deref(), Some("JobsStopped"));
    assert_eq!(found.severity, Severity::Critical);
    assert_eq!(found.summary, "Monero: look");
    assert_eq!(found.node_id, Some(3));
    assert_eq!(public_health(&stopped, false), Health::Degraded);
}

#[test]
fn failed_backup_copies_are_a_finding_until_one_succeeds() {
    let mut report = NodeHealth::default();
    report.gauges.backup_at_ms = Some(NOW_MS);
    report.gauges.backup_copy_failures = 1;
    assert_eq!(runbooks(&cluster(report.clone())), ["BackupNotCopied"]);
    let explained = NodeHealth { gauges: report.gauges.clone(), ..with_fault("backup_upload") };
    assert_eq!(runbooks(&cluster(explained)), ["BackupNotCopied"]);
    report.gauges.backup_copied_at_ms = Some(NOW_MS);
    assert!(runbooks(&cluster(report)).is_empty());
}

#[test]
fn earlier_failures_are_no_finding_while_the_latest_backup_has_a_copy() {
    let mut report = NodeHealth::default();
    let at_ms = Some(NOW_MS - HOUR_MS);
    (report.gauges.backup_at_ms, report.gauges.backup_copied_at_ms) = (at_ms, at_ms);
    report.gauges.backup_copy_failures = 1;
    assert!(runbooks(&cluster(report)).is_empty());
}

#[test]
fn an_unreachable_node_is_reported_with_its_address_and_cause_once() {
    let mut status = cluster(NodeHealth::default());
    let node = &mut status.nodes[2];
    (node.reachable, node.address) = (false, "10.0.0.3:5078".into());
    node.errors = vec![
        "node 3 at 10.0.0.3:5078 is unreachable: cannot connect to 10.0.0.3:5078: Connection \
         refused (os error 111)"
            .into(),
    ];
    let found = findings(&status, None, NOW_MS);
    let expected = "unreachable at 10.0.0.3:5078: Connection refused";
    assert_eq!(found[0].summary, expected);
}

#[test]
fn certificate_is_reported_after_its_renewal_is_overdue_and_a_day_before_it_expires() {
    for (days, expected_hours) in [(398, 335), (90, 335), (45, 215), (6, 28)] {
        let is_reported = |left_hours: &u64| {
            let mut report = NodeHealth::default();
            report.gauges.certificates.push(Certificate {
                purpose: "api".into(),
                expires_at_ms: NOW_MS + left_hours * HOUR_MS,
                lifetime_ms: Some(days * DAY_MS),
            });
            runbooks(&cluster(report)) == ["CertificateExpiring"]
        };
        assert_eq!((0..=days * 24).rev().find(is_reported), Some(expected_hours), "{days} days");
    }
}

#[test]
fn a_gauge_beyond_its_threshold_is_a_finding() {
    /// Sets a gauge to its threshold, exceeded by the given amount.
    type Setter = fn(&mut Gauges, u64);
    fn expiring(purpose: &str, excess: u64) -> Vec<Certificate> {
        let expires_at_ms = NOW_MS + 14 * DAY_MS - excess;
        vec![Certificate { purpose: purpose.into(), expires_at_ms, lifetime_ms: None }]
    }
    let table: [(&str, Setter); 11] = [
        ("DiskFillingUp", |it, excess| it.disk_full_in_ms = Some(14 * DAY_MS - excess)),
        ("DiskFillingUp", |it, excess| it.backup_disk_full_in_ms = Some(14 * DAY_MS - excess)),
        ("BackupOld", |it, excess| it.backup_at_ms = Some(NOW_MS - 6 * HOUR_MS - excess)),
        ("BackupOld", |it, excess| it.backup_failures = excess),
        ("CertificateExpiring", |it, excess| it.certificates = expiring("api", excess)),
        ("CertificateExpiring", |it, excess| it.certificates = expiring("stratum", excess)),
        ("CertificateFaulty", |it, excess| it.is_api_certificate_faulty = excess > 0),
        ("TemplateStale", |it, excess| it.template_age_ms = Some(MINUTE_MS + excess)),
        ("NodeStoppedBefore", |it, excess| it.stopped_at_ms = Some(NOW_MS - HOUR_MS + excess)),
        ("LedgerUnreadable", |it, excess| it.is_ledger_unreadable = excess > 0),
        ("NoticesStuck", |it, excess| it.notice_wait_ms = Some(15 * MINUTE_MS + excess)),
    ];
    for (runbook, set) in table {
        for (excess, expected) in [(0, vec![]), (1, vec![runbook])] {
            let mut report = NodeHealth::default();
            set(&mut report.gauges, excess);
            assert_eq!(runbooks(&cluster(report)), expected, "{runbook}");
        }
    }
}

#[test]
fn errors_of_a_node_without_a_health_report_are_one_finding() {
    let mut status = cluster(NodeHealth::default());
    status.nodes[2].vitals = None;
    status.nodes[2].errors = vec!["slow".into(), "hot".into()];
    evaluate(&mut status, None, NOW_MS);
    assert_eq!(status.problems, ["node 3: slow; hot"]);
}
