//! A closed coin raises only the alarms that concern what it still owes.

use raftpool_alarms::{AlarmKind, Alert, Scope, Subject};
use raftpool_health::{
    Assessment, Closing, ClusterStatus, Daemon, History, LedgerReport, NodeHealth, Verdict,
    problems, update_pause,
};
use raftpool_ledger::coin::Coin;

use crate::support::{NOW_MS, cluster, with_fault};

/// Evaluates a closed coin whose nodes all have this report.
fn closed(report: &NodeHealth, outstanding: Option<&str>) -> ClusterStatus {
    let mut status = cluster(NodeHealth::default());
    for node in &mut status.nodes {
        node.vitals = Some(report.clone());
    }
    let outstanding = outstanding.map(str::to_owned);
    status.closure = Some(Closing { reason: "the fork".into(), outstanding });
    History::default().evaluate(&mut status, &LedgerReport::default(), NOW_MS);
    status
}

fn with_daemon(report: NodeHealth) -> NodeHealth {
    let daemon = Daemon { name: "a".into(), healthy: true, height: Some(1), problem: None };
    NodeHealth { daemons: vec![daemon], ..report }
}

#[test]
fn finished_coin_raises_no_alarm_but_its_nodes_do() {
    for kind in AlarmKind::ALL {
        let mut status = closed(&with_fault(kind.as_str()), None);
        update_pause(&mut status, Some("the wallet was emptied"));
        let is_about_coin = Subject::Alarm(*kind).scope() == Scope::Coin;
        assert_eq!(status.findings.is_empty(), is_about_coin, "{kind}");
        if is_about_coin {
            assert_eq!(Verdict::of_coin(&status, "xelis", &problems(&status)), Verdict::Working);
            assert_eq!(Assessment::new(&status, &Coin::default()).open, [], "{kind}");
        }
    }
}

#[test]
fn unfinished_coin_reports_its_payouts_but_not_its_mining() {
    for (kind, is_reported) in [
        (AlarmKind::Insolvent, true),
        (AlarmKind::PoolFeesTooLow, true),
        (AlarmKind::NoWallet, true),
        (AlarmKind::JobsStopped, false),
        (AlarmKind::ReserveExhausted, false),
    ] {
        let status = closed(&with_daemon(with_fault(kind.as_str())), Some("1 XEL"));
        assert_eq!(!status.findings.is_empty(), is_reported, "{kind}");
    }
}

#[test]
fn removing_every_daemon_too_early_is_reported() {
    let status = closed(&NodeHealth::default(), Some("1 maturing block"));
    let [finding] = &status.findings[..] else { panic!("{:?}", status.findings) };
    assert!(finding.is(Alert::PayoutAlarm) && finding.summary.contains("1 maturing block"));
}

#[test]
fn any_one_node_with_a_daemon_can_finish_the_coin() {
    for keeper in 0..3 {
        let mut status = closed(&NodeHealth::default(), Some("1 maturing block"));
        status.findings.clear();
        status.nodes[keeper].vitals = Some(with_daemon(NodeHealth::default()));
        History::default().evaluate(&mut status, &LedgerReport::default(), NOW_MS);
        let findings = &status.findings;
        assert!(!findings.iter().any(|it| it.is(Alert::PayoutAlarm)), "{findings:?}");
    }
}
