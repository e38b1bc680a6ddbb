//! Alarms before, across and after the finalization of `Rule::TypedAlarms`.

use raftpool_alarms::AlarmKind;
use raftpool_health::ClusterNode;
use raftpool_ledger::command::NotificationEvent;
use raftpool_ledger::{Rule, testing};

use super::fixture::{Fixture, healthy, raise, stop};

const VERSION: u32 = Rule::TypedAlarms.version();
const STEPS: usize = 9;

fn fill_disk(nodes: &mut [ClusterNode]) {
    raise(&mut nodes[1], AlarmKind::DiskFull);
}

/// Takes one alarm through its recurrence and another to its node's removal, and finalizes the
/// upgrade before one of the steps.
async fn run(finalized_step: usize) -> Fixture {
    let mut fixture = Fixture::at_version(VERSION - 1).await;
    for step in 0..STEPS {
        if step == finalized_step {
            fixture.pool.apply(testing::finalize_at(VERSION, 1));
        }
        // These messages wait in the outbox for the next step.
        fixture.pool.internet.set_down(matches!(step, 2 | 5));
        fixture.restart();
        match step {
            0 | 2 => fixture.run(90, fill_disk).await,
            1 | 3 => fixture.run(360, healthy).await,
            4 => fixture.run(360, |nodes| stop(&mut nodes[2])).await,
            5 | 6 => {
                fixture.removed_id = Some(3);
                fixture.run(180, healthy).await
            }
            _ => fixture.run(3_660, healthy).await,
        };
    }
    fixture
}

/// Returns the events about nodes in the outbox, oldest first.
fn stored_events(fixture: &Fixture) -> Vec<NotificationEvent> {
    let notifications = fixture.pool.read(|view| view.user_notifications(1, None, 100));
    let events = notifications.into_iter().rev().flat_map(|it| it.facts);
    events.filter(|it| it.name.contains('/')).collect()
}

#[tokio::test]
async fn finalization_at_any_moment_neither_loses_nor_repeats_an_alarm() {
    let typed = run(0).await;
    let subjects = Vec::from_iter(typed.inbox.iter().map(|it| it["title"].as_str().unwrap()));
    assert_eq!(
        subjects,
        [
            "CRITICAL: A disk is almost full (node 2)",
            "Resolved: A disk is almost full (node 2)",
            "CRITICAL: Recurring: A disk is almost full (node 2)",
            "Warning: A node is unreachable (node 3). Still open: Recurring: A disk is almost full \
             (node 2)",
            "Resolved: A node was removed from the cluster (node 3). Still open: Recurring: A disk \
             is almost full (node 2)",
            "Warning: The cluster needs a third voter. Resolved: A disk is almost full (node 2)",
        ]
    );
    for step in 1..=STEPS {
        assert_eq!(run(step).await.inbox, typed.inbox, "finalized before step {step}");
    }
    let is_typed = |it: &NotificationEvent| {
        it.alarm.is_some() && (it.observed, it.expected, it.effective_at_ms) == (0, 0, 0)
    };
    assert!(stored_events(&typed).iter().all(is_typed));
}

#[tokio::test]
async fn alarms_are_stored_as_the_previous_release_reads_them_until_finalization() {
    let fields = |it: NotificationEvent| {
        (it.number, it.observed, it.expected, it.effective_at_ms > 0, it.is_resolved, it.alarm)
    };
    assert_eq!(
        Vec::from_iter(stored_events(&run(STEPS).await).into_iter().map(fields)),
        [
            (2, 1, 0, false, false, None),
            (2, 1, 0, false, true, None),
            (2, 1, 0, true, false, None),
            (3, 2, 0, false, false, None),
            (3, 2, u64::MAX, false, true, None),
            (2, 1, 0, true, true, None),
        ]
    );
}
