//! Crashes leaders at every step of a delivery, several in a row, and counts the received messages
//! by ID.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use raftpool_ledger::Cluster;
use raftpool_ledger::cluster::{
    BoxFuture, BoxStream, ClusterEvent, Committed, Leadership, ProposeError, Query, ReadError,
};
use raftpool_ledger::command::Command;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::testing::{Fault, MemoryCluster};
use raftpool_ledger::view::NoticeState;
use raftpool_notify::{Service, Way};
use rand::prelude::{IndexedRandom, Rng, SeedableRng, StdRng};
use tokio::sync::Notify;

use crate::internet::{config, contact};
use crate::pool::{DAY_MINUTES, Pool, send};
use crate::relay::Relay;
use crate::setting;

/// Number of crashes per transport.
const KILLS: usize = 150;
const LEASE_MINUTES: u64 = 3;

#[derive(Debug, Clone, Copy, PartialEq)]
enum Point {
    BeforeClaim,
    Claimed,
    Sent,
    Noted,
}

/// A cluster handle that pauses its node at one point until it is woken.
struct Mortal {
    cluster: Arc<MemoryCluster>,
    point: Point,
    reached: Notify,
    woken: Notify,
}

impl Mortal {
    fn of(pool: &Pool, point: Point) -> (Arc<Self>, Service) {
        let node = Arc::new(Self {
            cluster: pool.cluster.clone(),
            point,
            reached: Notify::new(),
            woken: Notify::new(),
        });
        let mut service = pool.service();
        service.cluster = node.clone();
        (node, service)
    }

    async fn pass(&self, point: Point) {
        if point == self.point {
            self.reached.notify_one();
            self.woken.notified().await;
        }
    }
}

impl Cluster for Mortal {
    fn propose(&self, command: Command) -> BoxFuture<'_, Result<Committed, ProposeError>> {
        let (before, after) = match command.body {
            Some(Body::ClaimNotices(_)) => (Point::BeforeClaim, Point::Claimed),
            _ => (Point::Sent, Point::Noted),
        };
        Box::pin(async move {
            self.pass(before).await;
            let done = self.cluster.propose_now(command);
            self.pass(after).await;
            done
        })
    }

    fn read(&self, query: Query<'_>) -> Result<u64, ReadError> {
        self.cluster.read(query)
    }

    fn linearize(&self) -> BoxFuture<'_, Result<u64, ReadError>> {
        self.cluster.linearize()
    }

    fn leadership(&self) -> Leadership {
        self.cluster.leadership()
    }

    fn watch(&self) -> BoxStream<ClusterEvent> {
        self.cluster.watch()
    }
}

/// Runs a leader until it crashes at `point`. Returns whether it reached that point.
async fn dies(pool: &Pool, point: Point) -> bool {
    let (node, service) = Mortal::of(pool, point);
    let has_died = tokio::select! {
        () = node.reached.notified() => true,
        () = send(service) => false,
    };
    pool.elect(1);
    pool.pass(LEASE_MINUTES);
    has_died
}

/// `arrived` returns the ID and text of each message received since its last call.
async fn kill_leaders(pool: &Pool, way: Way, mut arrived: impl AsyncFnMut() -> Vec<[String; 2]>) {
    let mut random = StdRng::seed_from_u64(setting("RAFTPOOL_TEST_SEED", 7));
    let points = [Point::BeforeClaim, Point::Claimed, Point::Sent, Point::Noted];
    let (mut kills, mut ids, mut by_arrivals) = (0, BTreeSet::new(), BTreeMap::new());
    pool.account(1, &contact(way));
    while kills < KILLS {
        pool.pass(DAY_MINUTES / 4);
        pool.raise(1, "rig");
        let mut deaths = Vec::new();
        for _ in 0..random.random_range(1..=5) {
            let point = *points.choose(&mut random).unwrap();
            deaths.extend(dies(pool, point).await.then_some(point));
        }
        assert!(!deaths.is_empty());
        kills += deaths.len();
        pool.send().await;
        let at = |point| deaths.iter().filter(|death| **death == point).count();
        let expected = match way {
            Way::Sms if at(Point::Claimed) > 0 => (0, NoticeState::Unknown),
            Way::Sms if at(Point::Sent) > 0 => (1, NoticeState::Unknown),
            _ => (1 + at(Point::Sent), NoticeState::Sent),
        };
        let mut copies = arrived().await;
        assert_eq!((copies.len(), pool.newest(1).state()), expected, "{deaths:?}");
        *by_arrivals.entry(copies.len()).or_insert(0) += 1;
        copies.dedup();
        assert!(copies.len() <= 1, "{copies:?}");
        assert!(copies.into_iter().all(|[id, _]| ids.insert(id)));
    }
    println!("{way:?}: {kills} kills; notices by how often they arrived: {by_arrivals:?}");
}

#[tokio::test]
async fn no_mail_is_lost_wherever_leaders_die() {
    let mut relay = Relay::start("starttls").await;
    let pool = Pool::new(relay.config()).await;
    let arrived = async || {
        let mails = relay.take().await.into_iter();
        mails
            .map(|mail| [&mail["headers"]["message-id"], &mail["text"]].map(ToString::to_string))
            .collect()
    };
    kill_leaders(&pool, Way::Mail, arrived).await;
}

#[tokio::test]
async fn no_webhook_is_lost_wherever_leaders_die() {
    let pool = Pool::new(config()).await;
    let arrived = async || {
        let seen = pool.internet.take().into_iter();
        seen.map(|seen| [seen.header("webhook-id").into(), seen.body]).collect()
    };
    kill_leaders(&pool, Way::Webhook, arrived).await;
}

#[tokio::test]
async fn no_sms_goes_twice_wherever_leaders_die() {
    let pool = Pool::new(config()).await;
    let arrived = async || {
        let seen = pool.internet.take().into_iter();
        seen.map(|seen| [seen.fields()["client-ref"].to_string(), seen.body]).collect()
    };
    kill_leaders(&pool, Way::Sms, arrived).await;
}

#[tokio::test]
async fn a_sender_that_wakes_after_another_has_run_sends_no_second_sms() {
    for point in [Point::BeforeClaim, Point::Claimed, Point::Sent] {
        for has_new_term in [true, false] {
            let pool = Pool::with_account(Way::Sms).await;
            pool.raise(1, "rig");
            let (node, service) = Mortal::of(&pool, point);
            let frozen = async {
                let mut sender = raftpool_notify::Sender::new(service.into());
                let started = sender.send_due(std::time::Duration::ZERO).await;
                assert_eq!(started.is_err(), has_new_term && point == Point::BeforeClaim);
                sender.land().await;
            };
            let other = async {
                node.reached.notified().await;
                if has_new_term {
                    pool.elect(1);
                }
                pool.pass(LEASE_MINUTES);
                pool.send().await;
                node.woken.notify_one();
            };
            tokio::join!(frozen, other);
            assert_eq!(pool.fate(1), (1, NoticeState::Sent), "{point:?}");
        }
    }
}

#[tokio::test]
async fn a_claim_whose_answer_is_lost_sends_one_sms() {
    let pool = Pool::with_account(Way::Sms).await;
    for fault in [Fault::UnknownApplied, Fault::UnknownLost, Fault::NotAccepted] {
        pool.pass(60);
        pool.raise(1, "rig");
        pool.cluster.fail_next(1, fault);
        pool.send().await;
        assert_eq!(pool.fate(1), (1, NoticeState::Sent));
    }
}
