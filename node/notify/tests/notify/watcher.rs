//! Feeds shares into the real ledger minute by minute and checks the webhooks that the watcher
//! triggers.

use raftpool_ledger::coin::CoinId;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::manage_user::Action;
use raftpool_ledger::command::{
    BanWorker, NoticeKind, RejectCount, RejectReason, Role, WorkerReport,
};
use raftpool_ledger::testing;
use raftpool_ledger::worker_state::{OfflineAfter, Presence};
use raftpool_notify::{Alarm, AlarmWatch, Watcher, Way};

use crate::internet::{config, contact};
use crate::pool::{Pool, address, session, share};

/// An account, its worker name and the shares per minute.
type Rig<'a> = (u64, &'a str, usize);

const NOTHING: [&str; 0] = [];

struct Farm {
    pool: Pool,
    watcher: Watcher,
    /// Reported with each minute's shares.
    refusals: Vec<WorkerReport>,
}

impl Farm {
    async fn of(accounts: u64) -> Self {
        let pool = Pool::new(config()).await;
        (1..=accounts).for_each(|user| pool.account(user, &contact(Way::Webhook)));
        Self { watcher: Watcher::new(pool.service().into()), pool, refusals: Vec::new() }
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
        let mut told = Vec::new();
        for minute in 1..=minutes {
            let shares = rigs.iter().flat_map(|&(user, name, rate)| vec![share(user, name); rate]);
            if let Body::CreditShares(mut batch) = self.pool.batch(shares.collect())
                && !rigs.is_empty()
            {
                batch.workers = self.refusals.clone();
                self.pool.apply(Body::CreditShares(batch));
            }
            self.pool.pass(1);
            self.watcher.look().await.unwrap();
            told.extend(self.pool.told().await.iter().map(|text| format!("{minute}: {text}")));
        }
        told
    }
}

pub fn make_operator(pool: &Pool) {
    pool.apply(testing::manage_user(1, Action::SetRole(Role::Viewer.into())));
}

#[tokio::test]
async fn a_strong_worker_is_missed_within_minutes_a_weak_one_later_and_each_once() {
    let mut farm = Farm::of(1).await;
    farm.pool.switch_on(1, NoticeKind::WorkerBack);
    farm.pool.switch_on(1, NoticeKind::LowWork);
    assert_eq!(farm.run(120, &[(1, "strong", 12), (1, "weak", 1)]).await, NOTHING);
    farm.pool.assert_metric("watched_workers 3");
    let silent = [
        "4: Offline: strong | Worker strong (...miner1) has not submitted a share since 30 Mar \
         13:59 UTC.",
        "27: Offline: weak | Worker weak (...miner1) has not submitted a share since 30 Mar 13:59 \
         UTC.",
    ];
    assert_eq!(farm.run(30, &[]).await, silent);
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
async fn a_new_worker_is_offline_and_reported_five_minutes_after_its_last_share() {
    for minutes_before in [30, 34, 39, 58] {
        let mut farm = Farm::of(1).await;
        farm.run(minutes_before, &[]).await;
        // Each run ends a minute after its last share.
        assert_eq!(farm.run(3, &[(1, "new", 12)]).await, NOTHING);
        assert_eq!(farm.run(3, &[]).await, NOTHING);
        assert_eq!(farm.presence("new"), Presence::Online);
        let [told] = farm.run(1, &[]).await.try_into().unwrap();
        assert!(told.starts_with("1: Offline: new"), "{told}");
        assert_eq!(farm.presence("new"), Presence::Offline);
        farm.pool.assert_metric("offline_workers 2");
    }
}

#[tokio::test]
async fn a_new_slow_worker_whose_first_shares_came_together_is_not_reported() {
    let mut farm = Farm::of(1).await;
    farm.run(34, &[]).await;
    farm.run(1, &[(1, "slow", 4)]).await;
    assert_eq!(farm.run(13, &[]).await, NOTHING);
    assert_eq!(farm.presence("slow"), Presence::Online);
    assert_eq!(farm.run(60, &[]).await, NOTHING);
}

#[tokio::test]
async fn a_banned_worker_is_reported_as_banned() {
    let mut farm = Farm::of(1).await;
    farm.run(20, &[(1, "rig", 1)]).await;
    farm.pool.apply(Body::BanWorker(BanWorker {
        miner: address(1),
        worker: "rig".into(),
        reason: "invalid shares".into(),
        until_ms: farm.pool.now_ms() + 3_600_000,
    }));
    let banned = "4: Banned: rig | Worker rig (...miner1) is banned and has had no accepted share \
                  since 30 Mar 12:19 UTC. Reason: invalid shares";
    assert_eq!(farm.run(30, &[]).await, [banned]);
}

#[tokio::test]
async fn a_longer_share_interval_is_not_reported_as_silence_and_a_stop_still_is() {
    let mut farm = Farm::of(1).await;
    farm.run(120, &[(1, "rig", 12)]).await;
    *farm.pool.program.share_intervals_ms.lock() = [(CoinId::DEFAULT, 120_000)].into();
    assert_eq!(farm.run(38, &[]).await, NOTHING);
    let [told] = farm.run(3, &[]).await.try_into().unwrap();
    assert!(told.contains("Offline: rig"), "{told}");
}

#[tokio::test]
async fn a_new_leader_gives_miners_time_and_a_farm_that_stops_is_one_notice() {
    let mut farm = Farm::of(1).await;
    let names: Vec<_> = (0..600).map(|number| format!("rig{number:03}")).collect();
    let rigs: Vec<_> = names.iter().map(|name| (1, name.as_str(), 6)).collect();
    farm.run(10, &rigs).await;
    farm.pool.pass(30);
    farm.change_leader();
    let [told] = farm.run(13, &[]).await.try_into().unwrap();
    assert!(told.starts_with("11: Offline: rig000 and 599 more |"), "{told}");
    assert!(told.ends_with("\nAnd 590 more."), "{told}");
}

#[tokio::test]
async fn low_work_is_told_of_a_worker_and_of_a_group_too_weak_to_be_judged_one_by_one() {
    let mut farm = Farm::of(2).await;
    (1..=2).for_each(|user| farm.pool.switch_on(user, NoticeKind::LowWork));
    farm.pool.apply(testing::make_group(&session(2), 7, "Cellar", &["c"]));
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
async fn refusals_are_told_unless_they_are_the_pools_own() {
    let mut farm = Farm::of(1).await;
    farm.pool.switch_on(1, NoticeKind::Refusals);
    let told = "10: Rejected shares: rig | Worker rig (...miner1) has had 40 of 160 shares \
                rejected since 30 Mar 13:00 UTC.";
    for (reason, expected) in [(RejectReason::NoQuorum, &[][..]), (RejectReason::Stale, &[told])] {
        let rejects = vec![RejectCount { reason: reason.into(), count: 4 }];
        farm.refusals =
            vec![WorkerReport { miner: address(1), worker: "rig".into(), difficulty: 0, rejects }];
        assert_eq!(farm.run(60, &[(1, "rig", 12)]).await, expected);
    }
}

#[tokio::test]
async fn a_pool_that_was_down_for_ten_minutes_sends_one_notice() {
    let rigs: Vec<_> = (1..=8).map(|user| (user, "rig", 12)).collect();
    for (minutes_before, has_leader) in
        [(70, true), (73, true), (75, true), (77, true), (75, false)]
    {
        let mut farm = Farm::of(8).await;
        make_operator(&farm.pool);
        (1..=8).for_each(|user| farm.pool.switch_on(user, NoticeKind::LowWork));
        let mut told = farm.run(minutes_before, &rigs).await;
        if has_leader {
            told.extend(farm.run(10, &[]).await);
        } else {
            farm.pool.pass(10);
            farm.change_leader();
        }
        // One worker does not return, and its owner is notified.
        told.extend(farm.run(45, &rigs[..7]).await);
        farm.change_leader();
        told.extend(farm.run(2, &rigs[..7]).await);
        let [pool, worker] = told.try_into().unwrap();
        assert!(pool.contains("Alert: pool hashrate dropped"), "{pool}");
        assert!(worker.contains("Worker rig (...miner8) has not submitted a share"), "{worker}");
    }
}

#[tokio::test]
async fn operators_hear_once_of_an_alarm_that_lasts_and_of_its_end() {
    let pool = Farm::of(2).await.pool;
    make_operator(&pool);
    let alarm = Alarm { key: "DaemonDown/2".into(), text: "no\nanswer".into() };
    let mut told = Vec::new();
    // One string per leader, with the alarm's state at each poll: active (`+`), inactive (`-`) or
    // unknown (`?`).
    for looks in ["+--+++", "-++??-+", "---"] {
        pool.elect(1);
        let mut watch = AlarmWatch::new(pool.service().into());
        for look in looks.chars() {
            let alarms = vec![alarm.clone(); usize::from(look == '+')];
            let known = (look != '?').then_some((CoinId::DEFAULT, alarms));
            *pool.program.alarms.lock() = known.into_iter().collect();
            watch.look().await.unwrap();
            told.extend(pool.told().await);
            pool.pass(1);
        }
    }
    let expected = [
        "Alert: DaemonDown/2 | Since 30 Mar 12:03 UTC: no answer",
        "Alert resolved: DaemonDown/2 | Resolved on 30 Mar 12:14 UTC: no answer",
    ];
    assert_eq!(told, expected);
}
