//! Tests that a worker's "offline" and "back" arrive in order, although deliveries fail.

use raftpool_ledger::Cluster;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Finding, NotificationEvent, NotificationKind, RaiseNotifications};
use raftpool_notify::Transport;
use raftpool_testkit::{Random, cases, seed};

use crate::pool::{Pool, address};

const OFFLINE: &str = "Offline: rig";
const BACK: &str = "Back online: rig";

fn report(pool: &Pool, is_online: bool) {
    let kind =
        if is_online { NotificationKind::WorkerBack } else { NotificationKind::WorkerSilent };
    let fact = Some(NotificationEvent {
        kind: kind.into(),
        miner: address(1),
        worker: Some("rig".into()),
        ..NotificationEvent::default()
    });
    let finding = Finding { user_id: 1, key: b"rig".to_vec(), fact, keep_ms: 0, is_end: is_online };
    let term = pool.cluster.leadership().term;
    pool.apply(Body::RaiseNotifications(RaiseNotifications { term, findings: vec![finding] }));
}

/// Returns the subjects that arrive.
async fn wait(pool: &Pool, minutes: u64) -> Vec<String> {
    for _ in 0..minutes {
        pool.advance_minutes(1);
        pool.send().await;
    }
    let subject = |body: serde_json::Value| body["data"]["title"].as_str().unwrap().to_owned();
    pool.internet.take().iter().map(|request| subject(request.fields())).collect()
}

async fn start() -> Pool {
    let pool = Pool::with_account(Transport::Webhook).await;
    pool.switch_on(1, NotificationKind::WorkerBack);
    pool
}

#[tokio::test]
async fn back_follows_an_offline_that_had_a_long_backoff() {
    let pool = start().await;
    pool.internet.set_down(true);
    report(&pool, false);
    wait(&pool, 150).await;
    pool.internet.set_down(false);
    report(&pool, true);
    assert_eq!(wait(&pool, 2).await, [OFFLINE, BACK]);
    assert_eq!(wait(&pool, 150).await, [""; 0]);
}

#[tokio::test]
async fn newest_message_about_a_worker_is_true_once_deliveries_work() {
    let mut random = Random::new(seed(1));
    for _ in 0..cases(100) {
        let (pool, mut is_online, mut subjects) = (start().await, true, Vec::new());
        for _ in 0..2 + random.below(5) {
            pool.internet.set_down(random.chance(700));
            is_online = !is_online;
            report(&pool, is_online);
            subjects.extend(wait(&pool, random.pick(&[1, 2, 7, 20])).await);
        }
        pool.internet.set_down(false);
        subjects.extend(wait(&pool, 90).await);
        let expected = [Some(OFFLINE), Some(if is_online { BACK } else { OFFLINE })];
        assert_eq!([subjects.first(), subjects.last()].map(|it| it.map(String::as_str)), expected);
    }
}
