//! Tests the message that a voter sends without the ledger.

use raftpool_alarms::AlarmKind;
use raftpool_health::ClusterNode;
use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::manage_user::Action;
use raftpool_ledger::command::{ChangeContact, NotificationKind, Role};
use raftpool_ledger::testing;
use raftpool_notify::{Host, Transport};
use serde_json::json;

use super::OUTAGE_S;
use super::fixture::{Fixture, healthy, raise, stop};
use crate::internet::{Reply, contact};
use crate::pool::session;

const LOST: &str = "CRITICAL: The pool may be down: a node has no quorum";
const RESTORED: &str = "Resolved: The quorum is restored";

fn isolate(nodes: &mut [ClusterNode]) {
    nodes[0].serving = false;
    nodes[1..].iter_mut().for_each(stop);
}

async fn follower() -> Fixture {
    let fixture = Fixture::new().await;
    fixture.pool.elect(2);
    fixture
}

#[tokio::test]
async fn last_voter_sends_one_message_per_outage_even_across_restarts() {
    let mut fixture = follower().await;
    for _ in 0..2 {
        fixture.pool.elect(2);
        let proposals = fixture.pool.cluster.proposal_count();
        assert_eq!(fixture.run(OUTAGE_S, isolate).await, [LOST]);
        let text = "Node 1 is cut off, and cannot tell whether the pool works. Cause: only 1 of 3 \
                    voters are reachable from this node: its network has failed, or the others are \
                    down. Next step: see `raftpool help InsufficientMembers`.";
        assert_eq!(fixture.last_text().lines().last(), Some(text));
        fixture.run_silently(60, healthy).await;
        fixture.run_silently(300, isolate).await;
        fixture.restart();
        fixture.run_silently(300, isolate).await;
        assert_eq!(fixture.pool.cluster.proposal_count(), proposals);

        fixture.pool.elect(1);
        assert_eq!(fixture.run(3_600, healthy).await, [RESTORED]);
        fixture.restart();
    }
}

#[tokio::test]
async fn quorum_that_keeps_failing_is_open_until_a_quiet_hour_unless_it_stays_lost() {
    let mut fixture = Fixture::new().await;
    let recurs = "CRITICAL: A node keeps losing its quorum";
    let cut_off = |nodes: &mut [ClusterNode]| {
        isolate(nodes);
        raise(&mut nodes[0], AlarmKind::CutOff);
    };
    for stays_lost in [false, true] {
        let mut received = Vec::new();
        for _ in 0..4 {
            received.extend(fixture.run(240, cut_off).await);
            received.extend(fixture.run(360, healthy).await);
        }
        assert_eq!(received, [LOST, RESTORED, recurs]);
        if stays_lost {
            assert_eq!(fixture.run(660, cut_off).await, [LOST]);
        } else {
            fixture.restart();
            fixture.run_silently(3_500, healthy).await;
        }
        assert_eq!(fixture.run(200, healthy).await, [RESTORED]);
    }
}

#[tokio::test]
async fn restarted_voter_does_not_repeat_an_end_that_was_reported_but_reports_the_next() {
    for (losses, quiet_s) in [(1, 600), (2, 4_200)] {
        let mut fixture = Fixture::new().await;
        for _ in 1..losses {
            assert_eq!(fixture.run(OUTAGE_S, isolate).await, [LOST]);
            assert_eq!(fixture.run(600, healthy).await, [RESTORED]);
        }
        assert_eq!(fixture.run(OUTAGE_S, isolate).await.len(), 1);
        // A second voter has the same record, and is down while this one reports the end.
        let host = fixture.pool.host.clone();
        let record = host.load_notified();
        assert_eq!(fixture.run(quiet_s, healthy).await, [RESTORED]);
        host.store_notified(record).await;
        fixture.restart();
        fixture.run_silently(4_200, healthy).await;

        assert_eq!(fixture.run(OUTAGE_S, isolate).await, [LOST]);
        fixture.restart();
        assert_eq!(fixture.run(600, healthy).await, [RESTORED]);
    }
}

#[tokio::test]
async fn loss_that_an_earlier_release_recorded_is_not_sent_again_and_is_resolved() {
    let mut fixture = Fixture::new().await;
    fixture.pool.host.store_notified([(0, 0), (1, 1)].into()).await;
    fixture.restart();
    fixture.run_silently(600, isolate).await;
    assert_eq!(fixture.run(600, healthy).await, [RESTORED]);
}

#[tokio::test]
async fn voter_that_sees_every_node_stopped_says_that_nobody_can_mine() {
    let mut fixture = follower().await;
    let lose_leader = |nodes: &mut [ClusterNode]| {
        nodes[1].role = nodes[0].role.clone();
        for node in nodes {
            node.serving = false;
            raise(node, AlarmKind::CutOff);
        }
    };
    assert_eq!(fixture.run(OUTAGE_S, lose_leader).await, ["CRITICAL: Miners cannot mine"]);
    assert!(fixture.last_text().ends_with("`raftpool help NoLeader`."));
}

#[tokio::test]
async fn brief_loss_a_learner_and_a_voter_that_sees_miners_served_send_nothing() {
    let mut fixture = follower().await;
    fixture.run_silently(90, isolate).await;
    let lose_leaders_link = |nodes: &mut [ClusterNode]| {
        nodes[0].serving = false;
        stop(&mut nodes[1]);
    };
    fixture.run_silently(300, lose_leaders_link).await;
    let isolate_learner = |nodes: &mut [ClusterNode]| {
        isolate(nodes);
        nodes[0].is_voter = false;
    };
    fixture.run_silently(300, isolate_learner).await;
}

#[tokio::test]
async fn message_is_repeated_only_if_it_certainly_did_not_arrive() {
    let mut fixture = follower().await;
    fixture.pool.internet.reply(Reply::Json(429, json!({})));
    fixture.pool.internet.reply(Reply::Drop);
    assert_eq!(fixture.run(OUTAGE_S + 30, isolate).await, [LOST]);
    fixture.restart();
    assert_eq!(fixture.run(600, isolate).await, [LOST]);
}

#[tokio::test]
async fn miners_and_operators_who_opted_out_receive_nothing() {
    let mut fixture = Fixture::new().await;
    let pool = &fixture.pool;
    for user in 2..=5 {
        pool.account(user, &contact(Transport::Webhook));
    }
    for user in 3..=5 {
        pool.apply(testing::manage_user(user, Action::SetRole(Role::Viewer.into())));
    }
    pool.apply(testing::set_notifications(&session(3), NotificationKind::Alarm, false));
    let muted_kinds = vec![NotificationKind::Alarm.into()];
    pool.change(
        4,
        Change::ChangeContact(ChangeContact { contact_id: 4, is_on: true, muted_kinds }),
    );
    pool.change(5, Change::ChangeContact(ChangeContact { contact_id: 5, ..Default::default() }));
    pool.elect(2);
    assert_eq!(fixture.run(OUTAGE_S, isolate).await, [LOST]);
}
