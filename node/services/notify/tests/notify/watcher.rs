//! Feeds shares into the real ledger minute by minute and checks the webhooks that the watcher
//! triggers.

use std::time::Duration;

use raftpool_ledger::coin::CoinId;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::manage_user::Action;
use raftpool_ledger::command::{NotificationKind, RejectCount, RejectReason, Role, WorkerReport};
use raftpool_ledger::testing;
use raftpool_ledger::testing::ban_worker;
use raftpool_ledger::worker_state::{OfflineAfter, Presence};
use raftpool_notify::{Config, Mining, Transport, Watcher};
use tokio::time;
use tokio_util::sync::CancellationToken;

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

    fn restart(&mut self) {
        self.pool.elect(1);
        self.watcher = Watcher::new(self.pool.service().into());
    }

    fn set_verdict(&self, mining: Mining) {
        self.pool.host.mining.lock().insert(CoinId::DEFAULT, mining);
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

fn titles(received: Vec<String>) -> Vec<String> {
    received.iter().map(|text| text.split_once(" | ").unwrap().0.to_owned()).collect()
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
    farm.restart();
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
    assert_eq!(farm.run(11, &[(1, "renamed", 12)]).await, NOTHING);
    farm.pool.assert_metric("watched_workers 1");
    farm.pool.assert_metric("offline_workers 0");
    assert_eq!(farm.pool.read(|view| view.reports(1)).into_exposed(), []);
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
async fn stopped_farm_sends_one_notification_after_restart_grace() {
    let mut farm = Farm::with_accounts(1).await;
    let names: Vec<_> = (0..600).map(|number| format!("rig{number:03}")).collect();
    let rigs: Vec<_> = names.iter().map(|name| (1, name.as_str(), 6)).collect();
    farm.run(10, &rigs).await;
    farm.pool.advance_minutes(30);
    farm.restart();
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
async fn farm_that_is_most_of_the_pool_is_reported_as_soon_as_a_small_miner() {
    let mut farm = Farm::with_accounts(6).await;
    let large = ["a", "b", "c", "d", "e", "f"].map(|name| (1, name, 12));
    let small: Vec<_> = (2..=6).map(|user| (user, "rig", 12)).collect();
    farm.run(80, &[&large[..], &small].concat()).await;
    assert_eq!(titles(farm.run(10, &small).await), ["4: Offline: a and 5 more"]);
    assert_eq!(titles(farm.run(10, &small[1..]).await), ["4: Offline: rig"]);
}

#[tokio::test]
async fn elections_postpone_no_offline_report() {
    let pool = Pool::new(Config { telegram: None, ..config() }).await;
    pool.account(1, &contact(Transport::Webhook));
    pool.elect(2);
    time::pause();
    tokio::spawn(pool.service().run(CancellationToken::new()));
    // Each step comes just before a poll. This node leads at few polls, and some find no leader.
    time::sleep(Duration::from_millis(59_900)).await;
    for minute in 1..=23 {
        if minute <= 20 {
            pool.apply(pool.batch(vec![share(1, "rig"); 12]));
        }
        pool.advance_minutes(1);
        pool.elect(minute % 5 + 1);
        let mining = if minute % 4 == 3 { Mining::Stopped } else { Mining::Works };
        pool.host.mining.lock().insert(CoinId::DEFAULT, mining);
        time::sleep(Duration::from_secs(60)).await;
    }
    pool.advance_minutes(1);
    pool.elect(1);
    pool.host.mining.lock().clear();
    // The pool's clock stays at five minutes after the last share.
    time::resume();
    pool.internet.wait_for(|seen| seen.fields()["data"]["title"] == "Offline: rig").await;
}

#[tokio::test]
async fn pool_outage_is_reported_once_to_subscribers_and_blames_no_worker() {
    let rigs = [1, 2, 3].map(|user| (user, "rig", 12));
    // Without a verdict, the node was suspended or down.
    for (verdict, restarts, since) in [
        (Some(Mining::Stopped), false, "12:26"),
        (Some(Mining::Stopped), true, "12:26"),
        (Some(Mining::LosesMiners), false, "12:26"),
        (Some(Mining::Unknown), false, "12:30"),
        (None, false, "12:30"),
        (None, true, "12:30"),
    ] {
        let mut farm = Farm::with_accounts(3).await;
        farm.pool.switch_on(1, NotificationKind::PoolOutage);
        farm.pool.switch_on(2, NotificationKind::LowWork);
        let mut received = farm.run(25, &rigs).await;
        if let Some(mining) = verdict {
            farm.set_verdict(mining);
            received.extend(farm.run(30, &[]).await);
        } else {
            farm.pool.advance_minutes(30);
        }
        if restarts {
            farm.restart();
        }
        // One worker returns at once, one after eight minutes, and one never.
        farm.set_verdict(Mining::Works);
        received.extend(farm.run(8, &rigs[..1]).await);
        received.extend(farm.run(20, &rigs[..2]).await);
        farm.restart();
        received.extend(farm.run(2, &rigs[..2]).await);
        let [pool, worker] = received.try_into().unwrap();
        let outage = format!(
            "Pool outage | Mining was interrupted for many or all of the pool's miners at about \
             30 Mar {since} UTC."
        );
        assert!(pool.ends_with(&outage), "{verdict:?}: {pool}");
        assert!(worker.starts_with("3: Offline: rig | Worker rig (...miner3)"), "{worker}");
    }
}

#[tokio::test]
async fn reboot_is_no_outage_and_only_a_stopped_pool_excuses_workers_for_hours() {
    let mut farm = Farm::with_accounts(1).await;
    farm.pool.switch_on(1, NotificationKind::PoolOutage);
    for (mining, minutes, expected) in [
        (Mining::Stopped, 4, &[][..]),
        (Mining::Stopped, 90, &["6: Pool outage"]),
        (Mining::LosesMiners, 90, &["6: Pool outage", "71: Offline: rig"]),
    ] {
        farm.set_verdict(Mining::Works);
        assert_eq!(farm.run(20, &[(1, "rig", 12)]).await, NOTHING);
        farm.set_verdict(mining);
        assert_eq!(titles(farm.run(minutes, &[]).await), expected);
    }
}
