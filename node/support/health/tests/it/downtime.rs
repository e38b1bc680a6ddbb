//! The mining time that the pool has lost, from the nodes' records.

use raftpool_alarms::Alert;
use raftpool_base::time::{HOUR_MS, MINUTE_MS};
use raftpool_health::outcomes::{Admission, Downtime, Outcomes};
use raftpool_health::{
    ClusterStatus, Health, History, LedgerReport, NodeHealth, Verdict, problems,
};

use crate::support::{NOW_MS, cluster};

const STEP_MS: u64 = 50_000;
const THREE: &str =
    "3 outages within 4 minutes 10 seconds cost 2 minutes 30 seconds of mining time";

#[test]
fn only_the_time_in_which_no_node_admits_miners_is_lost() {
    for (nodes, expected) in [
        ([".x.x.x."; 3], Some(THREE)),
        ([".x.x.x.", "xxxxxxx", "ppppppp"], Some(THREE)),
        ([".x.x.x.", ".x.x.x.", ".x.x..."], None),
        ([".x.x.x.", "..x.x.x", "xxxxxxx"], None),
        // A start after an orderly stop is planned until the node admits miners.
        ([".px.px.px."; 3], None),
        ([".xxxxxxx."; 3], None),
        ([".xxxxx.x."; 3], None),
        ([".xx.xx."; 3], Some("2 outages within 4 minutes 10 seconds cost 3 minutes 20 seconds")),
    ] {
        let (status, _) = replay(nodes, [true; 3]);
        let found = summary(&status);
        assert_eq!(found.is_some(), expected.is_some(), "{nodes:?}: {found:?}");
        assert!(found.zip(expected).is_none_or(|(it, start)| it.starts_with(start)), "{found:?}");
    }
}

#[test]
fn cause_is_that_of_the_node_that_failed_last() {
    let (status, _) = replay(["xxxxxxx", ".x.x.x.", "ppppppp"], [true; 3]);
    assert_eq!(summary(&status), Some(&*format!("{THREE}; latest cause: fault 2")));
}

#[test]
fn surveys_stand_in_for_a_record_that_a_node_does_not_report() {
    let (status, _) = replay([".x.x.x."; 3], [true, false, false]);
    assert!(summary(&status).is_some_and(|it| it.starts_with(THREE)));
    let (status, _) = replay([".x.x.x.", ".x.x.x.", "......."], [true, true, false]);
    assert_eq!(summary(&status), None);
}

#[test]
fn restarted_node_reports_the_loss_for_an_hour_and_blocks_no_maintenance() {
    let (mut status, now_ms) = replay([".x.x.x."; 3], [true; 3]);
    for (after_ms, is_reported) in [(HOUR_MS - MINUTE_MS, true), (HOUR_MS, false)] {
        History::default().evaluate(&mut status, &LedgerReport::default(), now_ms + after_ms);
        let verdict = Verdict::of_coin(&status, "xelis", &problems(&status));
        assert_eq!(verdict == Verdict::NeedsAttention, is_reported);
        assert_eq!(status.health, Health::Healthy);
    }
}

#[test]
fn dead_node_hides_no_outage() {
    let (mut status, now_ms) = replay([".x.x.x."; 3], [true; 3]);
    (status.nodes[2].reachable, status.nodes[2].vitals) = (false, None);
    History::default().evaluate(&mut status, &LedgerReport::default(), now_ms);
    assert!(summary(&status).is_some_and(|it| it.starts_with(THREE)));
}

#[test]
fn voter_that_is_cut_off_claims_no_outage_of_the_voters_that_it_cannot_see() {
    let mut history = History::default();
    for step in 0..8 {
        let mut status = cluster(NodeHealth::default());
        for node in status.nodes.iter_mut().filter(|_| step % 2 == 1) {
            (node.serving, node.reachable) = (false, node.id == 1);
        }
        history.evaluate(&mut status, &LedgerReport::default(), NOW_MS + step * STEP_MS);
        assert_eq!(summary(&status), None);
    }
}

#[test]
fn record_is_bounded_and_forgets_the_future() {
    let mut record = Downtime::default();
    for second in 0..10_000 {
        let admission = if second % 2 == 0 { Admission::Planned } else { Admission::Open };
        record.observe(admission, NOW_MS + second * 1_000);
    }
    let gaps = |it: &Downtime| serde_json::to_value(it).unwrap()["gaps"].as_array().unwrap().len();
    assert_eq!(gaps(&record), 256);
    record.observe(Admission::Open, NOW_MS);
    assert_eq!(gaps(&record), 0);
}

#[test]
fn failure_keeps_counting_after_the_clock_is_set_back() {
    let mut record = Downtime::default();
    let corrected_ms = NOW_MS - HOUR_MS;
    for now_ms in [NOW_MS, corrected_ms] {
        record.observe(Admission::Failed("no quorum".into()), now_ms);
    }
    let recovered_ms = corrected_ms + 10 * MINUTE_MS;
    record.observe(Admission::Open, recovered_ms);
    assert_eq!(record.longest_recent_failure_ms(recovered_ms), 10 * MINUTE_MS);
}

#[test]
fn longest_recent_failure_has_ended_was_not_planned_and_precedes_no_quiet_hour() {
    // Each step lasts 20 minutes.
    for (steps, minutes) in [
        (".xx.x.", 40),
        (".x.xxxx", 20),
        (".x.ppp.", 20),
        (".xxx..x..x.", 60),
        (".xxx...x.", 20),
        (".x....", 0),
    ] {
        let (mut record, mut now_ms) = (Downtime::default(), NOW_MS);
        for step in steps.chars() {
            now_ms += 20 * MINUTE_MS;
            let admission = match step {
                '.' => Admission::Open,
                'p' => Admission::Planned,
                _ => Admission::Failed("no quorum".into()),
            };
            record.observe(admission, now_ms);
        }
        assert_eq!(record.longest_recent_failure_ms(now_ms), minutes * MINUTE_MS, "{steps}");
    }
}

#[test]
fn outages_are_listed_once_they_have_ended() {
    let listed = |nodes| {
        let step = |at_ms: u64| (at_ms - NOW_MS) / STEP_MS - 1;
        let (status, _) = replay(nodes, [true; 3]);
        Vec::from_iter(status.outages.iter().map(|it| step(it.since_ms)..step(it.until_ms)))
    };
    assert_eq!(listed([".xx.x.xx", "..x.xxxx", ".xxxx.xx"]), [4..5, 2..3]);
    assert!(listed([".x.p.", ".x.p.", "...p."]).is_empty(), "one node served, or none failed");
}

fn summary(status: &ClusterStatus) -> Option<&str> {
    status.findings.iter().find(|it| it.is(Alert::MiningInterrupted)).map(|it| &*it.summary)
}

/// Returns the last survey and its time. In each step, a node serves (`.`), has failed (`x`) or is
/// out of service on purpose (`p`).
fn replay(nodes: [&str; 3], has_record: [bool; 3]) -> (ClusterStatus, u64) {
    let (mut history, mut records) = (History::default(), <[Downtime; 3]>::default());
    let (mut status, mut now_ms) = (cluster(NodeHealth::default()), NOW_MS);
    for step in 0..nodes[0].len() {
        now_ms += STEP_MS;
        for (index, node) in status.nodes.iter_mut().enumerate() {
            let admission = match nodes[index].as_bytes()[step] {
                b'.' => Admission::Open,
                b'p' => Admission::Planned,
                _ => Admission::Failed(format!("fault {}", node.id)),
            };
            node.serving = admission == Admission::Open;
            records[index].observe(admission, now_ms);
            let downtime = has_record[index].then(|| records[index].clone());
            node.vitals.get_or_insert_default().outcomes =
                Some(Outcomes { downtime, ..Outcomes::default() });
        }
        history.evaluate(&mut status, &LedgerReport::default(), now_ms);
    }
    (status, now_ms)
}
