//! Feeds shares into the real ledger minute by minute and checks the webhooks that the watcher
//! triggers.

use raftpool_ledger::coin::CoinId;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::manage_user::Action;
use raftpool_ledger::command::{NotificationKind, RejectCount, RejectReason, Role, WorkerReport};
use raftpool_ledger::testing;
use raftpool_ledger::testing::ban_worker;
use raftpool_ledger::worker_state::{OfflineAfter, Presence};
use raftpool_notify::{AlarmText, AlarmWatcher, Transport, Watcher};

use crate::internet::{config, contact};
use crate::pool::{Pool, address, session, share};

/// An account, its worker name and the shares per minute.
type Rig<'a> = (u64, &'a str, usize);

const NOTHING: [&str; 0] = [];

struct Farm {
    pool: Pool,
    watcher: Watcher,
    /// Reported with each minute's shares.
    rejections: Vec<WorkerReport>,
}

impl Farm {
    async fn with_accounts(accounts: u64) -> Self {
        let pool = Pool::new(config()).await;
        (1..=accounts).for_each(|user| pool.account(user, &contact(Transport::Webhook)));
        Self { watcher: Watcher::new(pool.service().into()), pool, rejections: Vec::new() }
    }

    fn change_leader(&mut self) {
        self.pool.elect(1);
        self.watcher = Watcher::new(self.pool.service().into());
    }

    /// Returns the state that the API shows for a worker of account 1.
    fn presence(&self, name: &str) -> Presence {
        let (now_ms, offline) = (self.pool.now_ms(), OfflineAfter::at_interval(0));
        self.pool.read(|view| {
            let worker = view.worker(&address(1), name)?.unwrap();
            view.presence(&address(1), &worker, now_ms, offline)
        })
    }

    /// Runs for `minutes` and returns the notifications received, each prefixed with its minute.
    async fn run(&mut self, minutes: u64, rigs: &[Rig<'_>]) -> Vec<String> {
        let mut received = Vec::new();
        for minute in 1..=minutes {
            let shares = rigs.iter().flat_map(|&(user, name, rate)| vec![share(user, name); rate]);
            if let Body::CreditShares(mut batch) = self.pool.batch(shares.collect())
                && !rigs.is_empty()
            {
                batch.workers = self.rejections.clone();
                self.pool.apply(Body::CreditShares(batch));
            }
            self.pool.advance_minutes(1);
            self.watcher.poll().await.unwrap();
            received.extend(
                self.pool.deliver_webhooks().await.iter().map(|text| format!("{minute}: {text}")),
            );
        }
        received
    }
}

pub fn grant_operator_role(pool: &Pool) {
    pool.apply(testing::manage_user(1, Action::SetRole(Role::Viewer.into())));
}

#[tokio::test]
async fn fast_worker_is_reported_offline_before_slow_one_and_once() {
    let mut farm = Farm::with_accounts(1).await;
    farm.pool.switch_on(1, NotificationKind::WorkerBack);
    farm.pool.switch_on(1, NotificationKind::LowWork);
    assert_eq!(farm.run(120, &[(1, "strong", 12), (1, "weak", 1)]).await, NOTHING);
    farm.pool.assert_metric("watched_workers 3");
    let offline_alerts = [
        "4: Offline: strong | Worker strong (...miner1) has not submitted a share since 30 Mar \
         13:59 UTC.",
        "27: Offline: weak | Worker weak (...miner1) has not submitted a share since 30 Mar 13:59 \
         UTC.",
    ];
    assert_eq!(farm.run(30, &[]).await, offline_alerts);
    farm.change_leader();
    let before = farm.pool.cluster.proposal_count();
    assert_eq!(farm.run(45, &[]).await, NOTHING);
    assert_eq!(farm.pool.cluster.proposal_count(), before);
    let back =
        "1: Back online: strong | Worker strong (...miner1) came back online on 30 Mar 15:16 UTC.";
    assert_eq!(farm.run(60, &[(1, "strong", 12)]).await, [back]);
    assert_eq!(farm.run(10, &[]).await.len(), 1);
}

#[tokio::test]
async fn retired_worker_is_no_longer_counted_and_its_report_ends_silently() {
    let mut farm = Farm::with_accounts(1).await;
    farm.run(30, &[(1, "old", 12)]).await;
    assert_eq!(farm.run(10, &[(1, "renamed", 12)]).await.len(), 1);
    farm.pool.advance_minutes(7 * 24 * 60);
    assert_eq!(farm.run(1, &[(1, "renamed", 12)]).await, NOTHING);
    farm.pool.assert_metric("watched_workers 1");
    farm.pool.assert_metric("offline_workers 0");
    assert_eq!(farm.pool.read(|view| view.reports(1)), []);
}

#[tokio::test]
async fn new_worker_is_reported_five_minutes_after_last_share() {
    for minutes_before in [30, 34, 39, 58] {
        let mut farm = Farm::with_accounts(1).await;
        farm.run(minutes_before, &[]).await;
        // Each run ends a minute after its last share.
        assert_eq!(farm.run(3, &[(1, "new", 12)]).await, NOTHING);
        assert_eq!(farm.run(3, &[]).await, NOTHING);
        assert_eq!(farm.presence("new"), Presence::Online);
        let [received] = farm.run(1, &[]).await.try_into().unwrap();
        assert!(received.starts_with("1: Offline: new"), "{received}");
        assert_eq!(farm.presence("new"), Presence::Offline);
        farm.pool.assert_metric("offline_workers 2");
    }
}

#[tokio::test]
async fn new_slow_worker_with_initial_burst_is_not_reported() {
    let mut farm = Farm::with_accounts(1).await;
    farm.run(34, &[]).await;
    farm.run(1, &[(1, "slow", 4)]).await;
    assert_eq!(farm.run(13, &[]).await, NOTHING);
    assert_eq!(farm.presence("slow"), Presence::Online);
    assert_eq!(farm.run(60, &[]).await, NOTHING);
}

#[tokio::test]
async fn a_banned_worker_is_reported_as_banned() {
    let mut farm = Farm::with_accounts(1).await;
    farm.run(20, &[(1, "rig", 1)]).await;
    farm.pool.apply(ban_worker(
        &address(1),
        "rig",
        "invalid shares",
        farm.pool.now_ms() + 3_600_000,
    ));
    let banned = "4: Banned: rig | Worker rig (...miner1) is banned and has had no accepted share \
                  since 30 Mar 12:19 UTC. Reason: invalid shares";
    assert_eq!(farm.run(30, &[]).await, [banned]);
}

#[tokio::test]
async fn longer_share_interval_delays_offline_report() {
    let mut farm = Farm::with_accounts(1).await;
    farm.run(120, &[(1, "rig", 12)]).await;
    *farm.pool.host.share_intervals_ms.lock() = [(CoinId::DEFAULT, 120_000)].into();
    assert_eq!(farm.run(38, &[]).await, NOTHING);
    let [received] = farm.run(3, &[]).await.try_into().unwrap();
    assert!(received.contains("Offline: rig"), "{received}");
}

#[tokio::test]
async fn stopped_farm_sends_one_notification_after_leader_grace() {
    let mut farm = Farm::with_accounts(1).await;
    let names: Vec<_> = (0..600).map(|number| format!("rig{number:03}")).collect();
    let rigs: Vec<_> = names.iter().map(|name| (1, name.as_str(), 6)).collect();
    farm.run(10, &rigs).await;
    farm.pool.advance_minutes(30);
    farm.change_leader();
    let [received] = farm.run(13, &[]).await.try_into().unwrap();
    assert!(received.starts_with("11: Offline: rig000 and 599 more |"), "{received}");
    assert!(received.ends_with("\nAnd 590 more."), "{received}");
}

#[tokio::test]
async fn low_hashrate_is_reported_for_worker_and_group_of_slow_workers() {
    let mut farm = Farm::with_accounts(2).await;
    (1..=2).for_each(|user| farm.pool.switch_on(user, NotificationKind::LowWork));
    farm.pool.apply(testing::create_group(&session(2), 7, "Cellar", &["c"]));
    let rigs = |strong, weak| {
        let cellar = ["c1", "c2", "c3", "c4"].map(|name| (2, name, weak));
        [&[(1, "rig", strong)][..], &cellar].concat()
    };
    assert_eq!(farm.run(180, &rigs(12, 3)).await, NOTHING);
    let worker = "30: Low hashrate: rig | Worker rig (...miner1) has averaged 666 H/s since 30 Mar \
                  15:00 UTC (usually 2.0 kH/s).";
    assert_eq!(farm.run(60, &rigs(4, 3)).await, [worker]);
    let group = "30: Low hashrate: Cellar | Group Cellar has averaged 666 H/s since 30 Mar 16:00 \
                 UTC (usually 2.0 kH/s).";
    assert_eq!(farm.run(40, &rigs(12, 1)).await, [group]);
    assert_eq!(farm.run(40, &rigs(8, 3)).await, NOTHING);
    assert_eq!(farm.run(40, &rigs(2, 3)).await.len(), 1);
}

#[tokio::test]
async fn rejections_are_reported_unless_caused_by_pool() {
    let mut farm = Farm::with_accounts(1).await;
    farm.pool.switch_on(1, NotificationKind::Refusals);
    let received = "10: Rejected shares: rig | Worker rig (...miner1) has had 40 of 160 shares \
                rejected since 30 Mar 13:00 UTC.";
    for (reason, expected) in
        [(RejectReason::NoQuorum, &[][..]), (RejectReason::Stale, &[received])]
    {
        let rejects = vec![RejectCount { reason: reason.into(), count: 4 }];
        farm.rejections =
            vec![WorkerReport { miner: address(1), worker: "rig".into(), difficulty: 0, rejects }];
        assert_eq!(farm.run(60, &[(1, "rig", 12)]).await, expected);
    }
}

#[tokio::test]
async fn ten_minute_pool_outage_sends_one_notification() {
    let rigs: Vec<_> = (1..=8).map(|user| (user, "rig", 12)).collect();
    for (minutes_before, has_leader) in
        [(70, true), (73, true), (75, true), (77, true), (75, false)]
    {
        let mut farm = Farm::with_accounts(8).await;
        grant_operator_role(&farm.pool);
        (1..=8).for_each(|user| farm.pool.switch_on(user, NotificationKind::LowWork));
        let mut received = farm.run(minutes_before, &rigs).await;
        if has_leader {
            received.extend(farm.run(10, &[]).await);
        } else {
            farm.pool.advance_minutes(10);
            farm.change_leader();
        }
        // One worker does not return, and its owner is notified.
        received.extend(farm.run(45, &rigs[..7]).await);
        farm.change_leader();
        received.extend(farm.run(2, &rigs[..7]).await);
        let [pool, worker] = received.try_into().unwrap();
        assert!(pool.contains("Alert: pool hashrate dropped"), "{pool}");
        assert!(worker.contains("Worker rig (...miner8) has not submitted a share"), "{worker}");
    }
}

#[tokio::test]
async fn persistent_alarm_and_its_resolution_are_reported_once() {
    let pool = Farm::with_accounts(2).await.pool;
    grant_operator_role(&pool);
    let alarm = AlarmText { key: "DaemonDown/2".into(), text: "no\nanswer".into() };
    let mut received = Vec::new();
    // One string per leader, with the alarm's state at each poll: active (`+`), inactive (`-`) or
    // unknown (`?`).
    for states in ["+--+++", "-++??-+", "---"] {
        pool.elect(1);
        let mut watch = AlarmWatcher::new(pool.service().into());
        for state in states.chars() {
            let alarms = vec![alarm.clone(); usize::from(state == '+')];
            let known = (state != '?').then_some((CoinId::DEFAULT, alarms));
            *pool.host.alarms.lock() = known.into_iter().collect();
            watch.poll().await.unwrap();
            received.extend(pool.deliver_webhooks().await);
            pool.advance_minutes(1);
        }
    }
    let expected = [
        "Alert: DaemonDown/2 | Since 30 Mar 12:03 UTC: no answer",
        "Alert resolved: DaemonDown/2 | Resolved on 30 Mar 12:14 UTC: no answer",
    ];
    assert_eq!(received, expected);
}
