//! What follows from a series of surveys.

use raftpool_alarms::AlarmKind;
use raftpool_base::time::MINUTE_MS;
use raftpool_health::{
    ClusterStatus, Daemon, Health, History, Interruptions, LedgerReport, NodeHealth, Verdict,
    problems,
};

use crate::support::{NOW_MS, cluster, with_fault};

#[test]
fn third_interruption_is_a_warning_until_an_hour_has_been_quiet() {
    for (events, expected) in [
        (".x.x.x.x.......", "......!!!!!!!.."),
        (".x....x....x.", "............!"),
        (".x.x......x.x.", ".............."),
        (".xxxx.", "......"),
        (".s.s.s.s.", "........."),
    ] {
        assert_eq!(warnings(events, "3/interrupted"), expected, "{events}");
    }
}

#[test]
fn fourth_election_without_a_drain_is_a_warning_until_an_hour_has_been_quiet() {
    for (events, expected) in [
        (".eeee.......", "....!!!!!!.."),
        (".eee......e", "..........."),
        (".?e?e?e.", "........"),
        (".dededede.", ".........."),
        (".hhhhh.", "......."),
        (".deeeee", "......!"),
        // The warning ends with that of the interruptions which explain it.
        (".exexexe......", ".......!!!!!.."),
    ] {
        assert_eq!(warnings(events, "LeaderChangesOften"), expected, "{events}");
    }
}

#[test]
fn repeated_faults_are_one_problem_and_block_no_maintenance() {
    for (events, key) in [(".xexexexe", "3/interrupted"), (".eeee", "LeaderChangesOften")] {
        let status = replay(events).pop().unwrap();
        let found = problems(&status);
        assert_eq!(Vec::from_iter(found.iter().flat_map(|problem| &problem.keys)), [key]);
        assert_eq!(Verdict::of_coin(&status, "xelis", &found), Verdict::NeedsAttention);
        assert_eq!(status.health, Health::Healthy);
    }
}

#[test]
fn each_new_request_for_approval_is_a_later_stage() {
    let ledger =
        LedgerReport { unapproved_payout_id: 7, unapproved_sale_id: 9, ..LedgerReport::default() };
    for (kind, stage) in [(AlarmKind::ApprovalWanted, 7), (AlarmKind::SaleApprovalWanted, 9)] {
        let mut status = cluster(NodeHealth::default());
        status.nodes[0].vitals = Some(with_fault(kind.as_str()));
        History::default().evaluate(&mut status, &ledger, NOW_MS);
        let finding = status.findings.iter().find(|it| it.kind() == Some(kind));
        assert_eq!(finding.map(|it| it.stage), Some(stage), "{kind:?}");
    }
}

#[test]
fn removing_a_node_ends_its_warning() {
    assert_eq!(warnings(".x.x.x.r", "3/interrupted"), "......!.");
}

#[test]
fn old_height_of_a_resumed_node_accuses_no_daemon() {
    let daemon = |height| Daemon {
        name: "local".into(),
        healthy: true,
        height: Some(height),
        problem: None,
    };
    let mut history = History::default();
    for (second, height, expected) in [
        (0, 50, Health::Healthy),
        (5, 100, Health::Healthy),
        (60, 50, Health::Healthy),
        (74, 50, Health::Healthy),
        (75, 50, Health::Degraded),
    ] {
        let now_ms = NOW_MS + second * 1_000;
        let mut status =
            cluster(NodeHealth { daemons: vec![daemon(height)], ..NodeHealth::default() });
        status.nodes[0].vitals.get_or_insert_default().daemons = vec![daemon(100)];
        history.evaluate(&mut status, &LedgerReport::default(), now_ms);
        assert_eq!(status.health, expected, "second {second}");
    }
}

/// Marks each survey that has the finding with `!`.
fn warnings(events: &str, key: &str) -> String {
    replay(events)
        .iter()
        .map(|status| if status.findings.iter().any(|it| it.key == key) { '!' } else { '.' })
        .collect()
}

/// Surveys every ten minutes. Node 3 has failed (`x`), was stopped (`s`) or was removed (`r`). An
/// election is undecided (`?`) or won (`e`). The leader drains (`d`), or has already handed over (`h`).
fn replay(events: &str) -> Vec<ClusterStatus> {
    let mut history = History::default();
    let mut record = Interruptions::default();
    let (mut term, mut leader) = (1, 0);
    let mut statuses = Vec::new();
    for (step, event) in (0..).zip(events.chars()) {
        let now_ms = NOW_MS + step * 10 * MINUTE_MS;
        let mut status = cluster(NodeHealth::default());
        match event {
            's' => record.stop(),
            'd' | 'h' => status.nodes[leader].drain_phase = Some("waiting".into()),
            _ => {}
        }
        let is_up = !matches!(event, 'x' | 's');
        record.observe(is_up, now_ms);
        let mut report = NodeHealth::default();
        report.gauges.interruptions = record.episodes;
        status.nodes[2].reachable = is_up;
        status.nodes[2].vitals = is_up.then_some(report);
        status.nodes.retain(|node| node.id != 3 || event != 'r');
        if matches!(event, 'e' | 'h' | '?') {
            term += 1;
            leader = 1 - leader;
        }
        status.term = term;
        status.leader_id = (event != '?').then_some(status.nodes[leader].id);
        status.nodes[leader].role = "leader".into();
        history.evaluate(&mut status, &LedgerReport::default(), now_ms);
        statuses.push(status);
    }
    statuses
}
