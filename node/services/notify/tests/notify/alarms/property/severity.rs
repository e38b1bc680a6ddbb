//! Draws a recurring fault whose episodes are mild or critical (guarantee P17).

use raftpool_alarms::AlarmKind;
use raftpool_health::ClusterNode;
use raftpool_testkit::{Random, cases, seed};

use crate::alarms::fixture::{Fixture, healthy, raise, stop_daemon};

const EPISODES: u64 = 8;

/// The second node's daemon fails. In a critical episode, that also leaves the node without jobs.
fn fail_daemon(nodes: &mut [ClusterNode], is_critical: bool) {
    stop_daemon(&mut nodes[1]);
    if is_critical {
        raise(&mut nodes[1], AlarmKind::JobsStopped);
        nodes[1].serving = false;
    }
}

#[tokio::test]
async fn recurring_alarm_is_as_severe_as_its_worst_episode() {
    let first = seed(0);
    for seed in first..first + cases(20).max(2) {
        let mut random = Random::new(seed);
        let mut fixture = Fixture::new().await;
        // With an even seed, the alarm is open as a warning before the first critical episode.
        let first_critical = random.below(3) + if seed.is_multiple_of(2) { 3 } else { 0 };
        let mut subjects = Vec::new();
        for episode in 0..EPISODES {
            let is_critical =
                episode == first_critical || (episode > first_critical && random.chance(300));
            let length_s = 200 + random.below(80);
            subjects.extend(fixture.run(length_s, |it| fail_daemon(it, is_critical)).await);
            subjects.extend(fixture.run(150 + random.below(250), healthy).await);
            // The third episode makes it a recurring alarm.
            if episode >= 2 {
                let severity = if episode >= first_critical { "CRITICAL" } else { "Warning" };
                let newest = subjects.last().map_or("", String::as_str);
                let expected = format!("{severity}: Recurring: A daemon");
                assert!(newest.starts_with(&expected), "seed {seed}, {episode}: {subjects:?}");
            }
        }
    }
}

#[tokio::test]
async fn lasting_alarm_is_sent_again_once_its_problem_is_milder() {
    let mut fixture = Fixture::new().await;
    let critical = fixture.run(600, |it| fail_daemon(it, true)).await;
    assert!(critical.last().is_some_and(|it| it.starts_with("CRITICAL")), "{critical:?}");
    let milder = fixture.run(600, |it| fail_daemon(it, false)).await;
    assert_eq!(milder, ["Warning: A daemon is not working (node 2)"]);
}
