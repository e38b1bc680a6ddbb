//! Passes the nodes' reports through the health model, the ledger and the sender, and checks the
//! webhooks that an operator receives.

mod fixture;
mod inbox;
mod property;
mod quorum;
mod recurring;
mod subjects;

use raftpool_alarms::AlarmKind;
use raftpool_base::time::HOUR_MS;
use raftpool_health::{Certificate, ClusterNode, Episodes, Fault};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Finding, NotificationEvent, NotificationKind, RaiseNotifications};
use raftpool_ledger::testing;

use fixture::{Fixture, healthy, raise, stop, stop_all_daemons, stop_daemon};

const PAYOUTS_STOPPED: &str = "CRITICAL: Payouts have stopped";
const PAYOUT_STUCK: &str = "CRITICAL: Payouts have stopped. A payout is stuck";
const NODE_DOWN: &str = "Warning: A node is unreachable (node 3)";
/// What remains of three minutes if the nodes need one to detect an outage.
const OUTAGE_S: u64 = 120;

type NodeFault = fn(&mut ClusterNode);

fn stall_payouts(nodes: &mut [ClusterNode]) {
    raise(&mut nodes[0], AlarmKind::Stalled);
}

#[tokio::test]
async fn total_outage_is_one_message_with_its_cause_and_one_more_when_it_ends() {
    let mut fixture = Fixture::new().await;
    let subject = "CRITICAL: Miners cannot mine. Payouts have stopped. A daemon is not working \
                   (nodes 1, 2, 3)";
    assert_eq!(fixture.run(OUTAGE_S, stop_all_daemons).await, [subject]);
    let text = "\
CRITICAL since 30 Mar 12:00 UTC: Miners cannot mine.
No node accepts XELIS shares. Next step: run `raftpool status`.

CRITICAL since 30 Mar 12:00 UTC: Payouts have stopped.
The pool cannot pay its XELIS miners. Next step: run `raftpool status`.

CRITICAL since 30 Mar 12:00 UTC: A daemon is not working (nodes 1, 2, 3).
node 1: daemon localhost:8080 is not in use: connection refused. Next step: see `raftpool help \
DaemonUnhealthy`.";
    assert_eq!(fixture.last_text(), text);
    assert!(fixture.last_names().contains(&"3/daemon localhost:8080"));

    fixture.restart();
    fixture.run_silently(600, stop_all_daemons).await;
    fixture.run_silently(60, |nodes| stop_daemon(&mut nodes[2])).await;
    let subject = "Resolved: Miners can mine again. Payouts are running again";
    assert_eq!(fixture.run(60, healthy).await, [subject]);
    fixture.run_silently(600, healthy).await;
}

#[tokio::test]
async fn stopped_payouts_are_one_message_while_their_cause_becomes_clearer() {
    let mut fixture = Fixture::new().await;
    assert_eq!(fixture.run(OUTAGE_S, stall_payouts).await, [PAYOUT_STUCK]);
    assert!(fixture.last_text().ends_with("see `raftpool help PayoutStuck`."));
    let lose_wallet = |nodes: &mut [ClusterNode]| {
        stall_payouts(nodes);
        raise(&mut nodes[0], AlarmKind::NoWallet);
    };
    fixture.run_silently(600, lose_wallet).await;
    fixture.paused_reason = Some("to repair the wallet");
    fixture.run_silently(240, healthy).await;
    fixture.paused_reason = None;
    assert_eq!(fixture.run(600, healthy).await, ["Resolved: Payouts are running again"]);
}

#[tokio::test]
async fn stopped_payouts_hide_neither_a_theft_nor_another_problem() {
    let mut fixture = Fixture::new().await;
    assert_eq!(fixture.run(OUTAGE_S, stall_payouts).await, [PAYOUT_STUCK]);
    let faults = |nodes: &mut [ClusterNode]| {
        stall_payouts(nodes);
        raise(&mut nodes[0], AlarmKind::ForeignSpend);
        stop(&mut nodes[2]);
    };
    let subjects = ["Funds left the wallet unexpectedly", "A node is unreachable (node 3)"];
    assert_eq!(
        fixture.run(360, faults).await,
        subjects.map(|it| format!("{PAYOUTS_STOPPED}. {it}"))
    );
}

#[tokio::test]
async fn outage_repeats_a_cause_that_was_sent_as_a_warning() {
    let mut fixture = Fixture::new().await;
    assert_eq!(fixture.run(360, |nodes| stop(&mut nodes[2])).await, [NODE_DOWN]);
    let faults = |nodes: &mut [ClusterNode]| {
        stop(&mut nodes[2]);
        stall_payouts(nodes);
    };
    assert_eq!(fixture.run(OUTAGE_S, faults).await, [PAYOUTS_STOPPED]);
    assert_eq!(fixture.last_names(), ["payouts_stopped", "3/NodeDown", "1/standstill"]);
}

#[tokio::test]
async fn second_outage_is_listed_with_the_first_but_only_it_is_an_event() {
    let mut fixture = Fixture::new().await;
    assert_eq!(fixture.run(OUTAGE_S, stall_payouts).await, [PAYOUT_STUCK]);
    let subject = "CRITICAL: Miners cannot mine. Payouts have stopped. A daemon is not working \
                   (nodes 1, 2, 3)";
    assert_eq!(fixture.run(OUTAGE_S, stop_all_daemons).await, [subject]);
    assert!(!fixture.last_names().contains(&"payouts_stopped"));
}

#[tokio::test]
async fn upgrade_with_drains_and_reboots_sends_nothing() {
    let mut fixture = Fixture::new().await;
    let steps: [(u64, NodeFault); 5] = [
        (150, |node| node.drain_phase = Some("drained".to_owned().into())),
        (180, stop),
        (70, |node| (node.serving, node.lag) = (false, Some(50_000))),
        (120, |node| {
            node.vitals.as_mut().unwrap().gauges.template_age_ms = Some(120_000);
            stop_all_daemons(std::slice::from_mut(node));
        }),
        (120, stop_daemon),
    ];
    for index in [1, 2] {
        for (seconds, step) in steps {
            let upgrade = |nodes: &mut [ClusterNode]| {
                nodes[0].version = Some("1.1.0".into());
                step(&mut nodes[index]);
            };
            fixture.run_silently(seconds, upgrade).await;
        }
    }
    fixture.run_silently(600, healthy).await;
}

#[tokio::test]
async fn reboot_of_the_wallets_host_sends_nothing_unless_it_stays_down() {
    let mut fixture = Fixture::new().await;
    let reboot = |nodes: &mut [ClusterNode]| {
        stop(&mut nodes[2]);
        stall_payouts(nodes);
    };
    fixture.run_silently(180, reboot).await;
    let started_at_ms = Some(fixture.pool.now_ms());
    fixture.run_silently(60, stall_payouts).await;
    fixture.run_silently(600, |nodes| nodes[2].started_at_ms = started_at_ms).await;
    assert_eq!(fixture.run(360, reboot).await, [PAYOUTS_STOPPED]);
}

#[tokio::test]
async fn deliberate_pause_is_a_note_after_an_hour() {
    let mut fixture = Fixture::new().await;
    fixture.paused_reason = Some("maintenance");
    fixture.run_silently(3_540, healthy).await;
    assert_eq!(fixture.run(120, healthy).await, ["Note: Payouts are paused"]);
}

#[tokio::test]
async fn warning_is_repeated_once_its_problem_has_been_worse_for_a_minute() {
    let mut fixture = Fixture::new().await;
    let expires_at_ms = fixture.pool.now_ms() + 2 * HOUR_MS;
    let expiring = |nodes: &mut [ClusterNode]| {
        let certificate = Certificate { purpose: "api".into(), expires_at_ms, lifetime_ms: None };
        nodes[0].vitals.as_mut().unwrap().gauges.certificates.push(certificate);
    };
    assert_eq!(fixture.run(7_200, expiring).await.len(), 1);
    fixture.run_silently(50, expiring).await;
    assert_eq!(fixture.run(30, expiring).await.len(), 1);
    assert!(fixture.last_text().contains("has expired"), "{}", fixture.last_text());
}

#[tokio::test]
async fn repeated_elections_are_one_warning_and_postpone_no_alarm() {
    let mut fixture = Fixture::new().await;
    let mut received = Vec::new();
    for leader in [2, 1, 2, 1, 2, 1, 2, 1] {
        fixture.pool.elect(leader);
        received.extend(fixture.run(40, |nodes| stop(&mut nodes[2])).await);
    }
    assert_eq!(received, ["Warning: The leader changes too often", NODE_DOWN]);
}

#[tokio::test]
async fn node_that_keeps_crashing_is_one_warning_until_it_has_run_for_an_hour() {
    let mut fixture = Fixture::new().await;
    let mut received = Vec::new();
    for (count, uptime_s) in (1..).zip([50, 50, 50, 900, 50, 3_600]) {
        received.extend(fixture.run(20, |nodes| stop(&mut nodes[2])).await);
        let episodes = Some(Episodes { count, last_at_ms: fixture.pool.now_ms() });
        let restarted = |nodes: &mut [ClusterNode]| {
            nodes[2].vitals.as_mut().unwrap().gauges.interruptions = episodes;
        };
        received.extend(fixture.run(uptime_s, restarted).await);
    }
    let title = "A node keeps crashing or losing its connection (node 3)";
    assert_eq!(received, [format!("Warning: {title}")]);
    assert_eq!(fixture.run(360, healthy).await, [format!("Resolved: {title}")]);
}

#[tokio::test]
async fn leaders_alarm_is_neither_postponed_nor_repeated_by_elections() {
    let mut fixture = Fixture::new().await;
    fixture.pool.elect(2);
    fixture.run_silently(60, |nodes| raise(&mut nodes[1], AlarmKind::Stalled)).await;
    fixture.pool.elect(1);
    fixture.run_silently(40, healthy).await;
    assert_eq!(fixture.run(20, stall_payouts).await, [PAYOUT_STUCK]);

    fixture.pool.elect(2);
    fixture.run_silently(600, |nodes| raise(&mut nodes[1], AlarmKind::Stalled)).await;
    fixture.pool.elect(1);
    fixture.run_silently(200, healthy).await;
    fixture.run_silently(600, stall_payouts).await;
}

#[tokio::test]
async fn leaders_warning_keeps_its_timer_when_it_moves_to_the_next_leader() {
    let mut fixture = Fixture::new().await;
    fixture.pool.elect(2);
    fixture.run_silently(240, |nodes| raise(&mut nodes[1], AlarmKind::PayeeQuarantined)).await;
    fixture.pool.elect(1);
    let received = fixture.run(70, |nodes| raise(&mut nodes[0], AlarmKind::PayeeQuarantined)).await;
    assert_eq!(received, ["Warning: Some miners cannot be paid"]);
}

#[tokio::test]
async fn election_delays_the_end_of_an_outage_only_within_a_minute_of_it() {
    for (absent_s, expected) in [(50, &[][..]), (60, &["Resolved: Payouts are running again"])] {
        let mut fixture = Fixture::new().await;
        assert_eq!(fixture.run(OUTAGE_S, stall_payouts).await, [PAYOUT_STUCK]);
        fixture.run_silently(absent_s, healthy).await;
        fixture.pool.elect(1);
        assert_eq!(fixture.run(90, healthy).await, expected, "{absent_s}");
    }
}

#[tokio::test]
async fn problem_of_an_unreachable_node_is_not_called_resolved() {
    let mut fixture = Fixture::new().await;
    let received = fixture.run(120, |nodes| raise(&mut nodes[2], AlarmKind::DiskFull)).await;
    assert_eq!(received, ["CRITICAL: A disk is almost full (node 3)"]);
    let subject = format!("{NODE_DOWN}. Still open: A disk is almost full (node 3)");
    assert_eq!(fixture.run(600, |nodes| stop(&mut nodes[2])).await, [subject]);
    assert_eq!(fixture.last_names(), ["3/NodeDown"]);
}

#[tokio::test]
async fn long_error_leaves_room_for_the_next_step() {
    let mut fixture = Fixture::new().await;
    let fault = |nodes: &mut [ClusterNode]| {
        stop(&mut nodes[2]);
        nodes[2].errors.push("ошибка.\n".repeat(100));
    };
    assert_eq!(fixture.run(360, fault).await, [NODE_DOWN]);
    assert!(fixture.last_text().ends_with("... Next step: see `raftpool help NodeDown`."));
}

#[tokio::test]
async fn alarm_of_an_earlier_release_is_sent_once_and_resolved() {
    let mut fixture = Fixture::new().await;
    let fact = NotificationEvent {
        kind: NotificationKind::Alarm.into(),
        name: "3/NodeDown".into(),
        text: "node 3: unreachable".into(),
        ..NotificationEvent::default()
    };
    let key = b"alarm 3/NodeDown".to_vec();
    let findings = vec![Finding { user_id: 1, key, fact: Some(fact), ..Finding::default() }];
    fixture.pool.apply(Body::RaiseNotifications(RaiseNotifications { term: 1, findings }));
    assert_eq!(
        fixture.run(600, |nodes| stop(&mut nodes[2])).await,
        ["Warning: A node is unreachable"]
    );
    assert!(fixture.last_text().ends_with("\nnode 3: unreachable"));
    assert_eq!(fixture.run(600, healthy).await, ["Resolved: A node is unreachable"]);
}

#[tokio::test]
async fn coin_has_its_own_alarms_but_not_those_of_the_nodes() {
    let mut fixture = Fixture::new().await;
    fixture.pool.apply(testing::add_coin(testing::sample_coin(), testing::sample_coin_settings()));
    let status = fixture.status(|nodes| {
        stop(&mut nodes[2]);
        raise(&mut nodes[0], AlarmKind::ApprovalWanted);
    });
    fixture.pool.host.statuses.lock().insert(testing::SAMPLE_COIN, status);
    let received = fixture.run(660, |nodes| stop(&mut nodes[2])).await;
    assert_eq!(received, [NODE_DOWN, "[Monero] Warning: A payout needs approval"]);
    assert!(fixture.last_text().contains("`raftpool payout approve --coin monero`."));
    assert_eq!(fixture.last_names(), ["monero/1/approval_wanted"]);

    // An unknown status resolves nothing.
    fixture.pool.host.statuses.lock().clear();
    let subject =
        "Resolved: A node is unreachable (node 3). Still open: [Monero] A payout needs approval";
    assert_eq!(fixture.run(600, healthy).await, [subject]);
}

/// The ledger stores only the finding's key, so this is also the alarm that a leader of 0.11.0 leaves.
#[tokio::test]
async fn alarm_of_a_kind_that_only_the_previous_release_knows_ends_with_its_upgrade() {
    let report_distance = |nodes: &mut [ClusterNode]| {
        let fault = Fault { kind: "distance".into(), detail: "the details".into() };
        nodes[1].vitals.as_mut().unwrap().faults.push(fault);
    };
    let mut fixture = Fixture::new().await;
    assert_eq!(fixture.run(600, report_distance).await.len(), 1);
    assert_eq!(fixture.last_names(), ["2/distance"]);

    fixture.restart();
    fixture.run_silently(600, report_distance).await;
    let subjects = fixture.run(1_200, healthy).await;
    assert!(matches!(subjects.as_slice(), [end] if end.starts_with("Resolved: ")), "{subjects:?}");
    assert_eq!(fixture.last_names(), ["2/distance"]);
}
