//! Tests of daemons that are stuck or behind, and of nodes that lie about theirs.

use std::{sync::Arc, time::Duration};

use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio::time::advance;

use crate::daemon_set::{Health, TIP_AGE_MAX};
use crate::transport::{BoxFuture, Bytes};
use crate::{Daemon, DaemonSet, Network, Transport, TransportError};

/// A synchronized daemon with peers, whose blocks are all 12 hours old by the clock of [`polled`].
struct FakeDaemon {
    name: String,
    lender: Option<u64>,
    info: Mutex<Value>,
}

impl FakeDaemon {
    fn new(lender: Option<u64>, height: u64) -> Arc<Self> {
        let info = Mutex::new(json!({
            "status": "OK", "nettype": "mainnet", "wide_difficulty": "0x1", "synchronized": true,
            "incoming_connections_count": 0, "outgoing_connections_count": 12,
        }));
        let daemon = Self { name: format!("{lender:?} at {height}"), lender, info };
        daemon.set_tip(height, false);
        Arc::new(daemon)
    }

    fn set_tip(&self, height: u64, is_downloading: bool) {
        let mut info = self.info.lock();
        info["height"] = json!(height + 1);
        info["top_block_hash"] = json!(format!("{height:064}"));
        info["busy_syncing"] = json!(is_downloading);
    }
}

impl Transport for FakeDaemon {
    fn name(&self) -> &str {
        &self.name
    }

    fn lender(&self) -> Option<u64> {
        self.lender
    }

    /// One response serves every method.
    fn post<'a>(&'a self, _: &'a str, _: Bytes) -> BoxFuture<'a, Result<Bytes, TransportError>> {
        let mut result = self.info.lock().clone();
        let hash = result["top_block_hash"].clone();
        result["block_header"] = json!({
            "hash": hash, "prev_hash": hash, "miner_tx_hash": hash, "height": 1, "timestamp": 0,
            "major_version": 16, "wide_difficulty": "0x1", "reward": 1, "num_txes": 0, "depth": 0,
            "orphan_status": false,
        });
        Box::pin(async move { Ok(json!({"result": result}).to_string().into()) })
    }
}

async fn polled(network: Network, daemon: &Arc<FakeDaemon>) -> DaemonSet {
    let set = DaemonSet::new(network, vec![Daemon::new(daemon.clone())]);
    let set = set.with_clock(|| 12 * 3_600_000);
    set.poll().await;
    set
}

async fn health(set: &DaemonSet) -> Vec<Health> {
    set.poll().await;
    set.statuses().into_iter().map(|member| member.health).collect()
}

#[tokio::test(start_paused = true)]
async fn daemon_is_stuck_while_its_newest_block_is_old() {
    let daemon = FakeDaemon::new(None, 100);
    let set = polled(Network::Mainnet, &daemon).await;
    assert_eq!(health(&set).await, [Health::Stuck(720)]);
    assert!(set.query(|daemon| async move { daemon.info().await }).await.is_err());
    daemon.set_tip(120, true);
    assert_eq!(health(&set).await, [Health::Stuck(720)], "it is only catching up");

    // A block from the network shows that a clock is wrong, not the daemon.
    daemon.set_tip(121, false);
    assert_eq!(health(&set).await, [Health::Healthy]);
    advance(TIP_AGE_MAX).await;
    assert_eq!(health(&set).await, [Health::Healthy]);
    advance(Duration::from_secs(1)).await;
    assert_eq!(health(&set).await, [Health::Stuck(30)]);
}

#[tokio::test(start_paused = true)]
async fn stalled_network_is_mined_until_the_timeout_unless_anyone_knows_a_better_tip() {
    let daemon = FakeDaemon::new(None, 100);
    let set_peers = |lengths: [u64; 4]| {
        daemon.info.lock()["connections"] = json!(lengths.map(|it| json!({"height": it})));
    };
    set_peers([0, 101, 101, 9_000]);
    let set = polled(Network::Mainnet, &daemon).await;
    assert_eq!(health(&set).await, [Health::Stuck(720)], "the default timeout has passed");
    let set = set.with_stall_timeout(Duration::from_secs(13 * 3_600));
    assert_eq!(health(&set).await, [Health::Healthy]);
    assert_eq!(set.stalled_for(), Some(Duration::from_secs(12 * 3_600)));

    for lengths in [[0, 101, 102, 102], [0; 4]] {
        set_peers(lengths);
        assert_eq!(health(&set).await, [Health::Stuck(720)], "{lengths:?}");
    }
    set_peers([101; 4]);
    set.set_members(vec![Daemon::new(daemon.clone()), Daemon::new(FakeDaemon::new(Some(2), 101))]);
    set.poll().await;
    assert_eq!(health(&set).await[0], Health::Stuck(720), "another node is ahead");

    daemon.set_tip(101, false);
    assert_eq!(health(&set).await[0], Health::Healthy);
    assert_eq!(set.stalled_for(), None);
}

#[tokio::test]
async fn fork_schedule_is_read_if_the_daemon_reports_it() {
    let fake = FakeDaemon::new(None, 100);
    let daemon = Daemon::new(fake.clone());
    assert!(daemon.hard_forks().await.unwrap().is_empty());
    fake.info.lock()["hard_forks"] = json!([{"hf_version": 17, "height": 900}]);
    assert_eq!(daemon.hard_forks().await.unwrap(), [(17, 900)].into());
}

#[tokio::test(start_paused = true)]
async fn idle_test_network_is_not_stuck() {
    let daemon = FakeDaemon::new(None, 100);
    daemon.info.lock()["nettype"] = json!("stagenet");
    let set = polled(Network::Stagenet, &daemon).await;
    advance(2 * TIP_AGE_MAX).await;
    assert_eq!(health(&set).await, [Health::Healthy]);
}

#[tokio::test]
async fn own_daemon_gives_way_to_two_other_nodes_but_not_to_one() {
    use Health::{Healthy, Lagging, Unconfirmed};
    let (own, two, three) = (None, Some(2), Some(3));
    let cases = [
        (vec![(own, 100), (two, 110), (three, 110)], vec![Lagging(10), Healthy, Healthy], 110),
        (vec![(own, 100), (two, 900), (three, 100)], vec![Healthy, Unconfirmed(800), Healthy], 100),
        (vec![(own, 100), (two, 102), (three, 101)], vec![Healthy, Healthy, Healthy], 101),
        (vec![(own, 100), (two, 101), (two, 109)], vec![Healthy, Healthy, Unconfirmed(9)], 100),
        (vec![(two, 100), (three, 110)], vec![Lagging(10), Healthy], 110),
    ];
    for (members, expected, first_height) in cases {
        let daemon = |(lender, height): &(_, u64)| Daemon::new(FakeDaemon::new(*lender, *height));
        let set = DaemonSet::new(Network::Mainnet, members.iter().map(daemon).collect());
        assert_eq!(health(&set).await, expected, "{members:?}");
        assert_eq!(set.healthy()[0].1.tip_height, first_height, "{members:?}");
    }
}

fn set_of(daemons: &[&Arc<FakeDaemon>]) -> DaemonSet {
    let daemons = daemons.iter().map(|&fake| Daemon::new(fake.clone()));
    DaemonSet::new(Network::Mainnet, daemons.collect())
}

#[tokio::test]
async fn lag_of_three_blocks_is_reported_but_a_burst_between_two_polls_is_not() {
    let (own, other) = (FakeDaemon::new(None, 100), FakeDaemon::new(Some(2), 100));
    let set = set_of(&[&own, &other]);
    // The own daemon is polled first, so a later round is the first that can prove a lag.
    let rounds = [
        (100, 160, None),
        (160, 162, None),
        (160, 163, None),
        (160, 163, Some(3)),
        (170, 163, None),
    ];
    for (own_height, other_height, expected) in rounds {
        own.set_tip(own_height, false);
        other.set_tip(other_height, false);
        set.poll().await;
        let lags = Vec::from_iter(set.statuses().iter().map(|member| member.own_lag_blocks()));
        assert_eq!(lags, [expected, None], "at {own_height} and {other_height}");
    }
}

#[tokio::test]
async fn own_daemon_gives_way_to_one_other_node_if_its_peers_confirm_the_lag() {
    // The own daemon is at 100. Each case has the other's tip, the peers' tips, and the tip in use.
    let cases = [
        (101, [101, 101, 100], Some(101)),
        (102, [101; 3], Some(102)),
        (108, [107; 3], Some(108)),
        (102, [100; 3], Some(100)),
        (108, [100, 100, 108], Some(100)),
        (100, [900; 3], Some(100)),
        (900, [101; 3], Some(100)),
        (900, [108; 3], None),
    ];
    for (other_height, peers, expected) in cases {
        let own = FakeDaemon::new(None, 100);
        own.info.lock()["connections"] = json!(peers.map(|tip| json!({"height": tip + 1})));
        let set = set_of(&[&own, &FakeDaemon::new(Some(2), other_height)]);
        set.poll().await;
        let changes = set.subscribe();
        set.poll().await;
        let used = set.healthy().first().map(|(_, info)| info.tip_height);
        assert_eq!(used, expected, "{other_height} beside {peers:?}");
        assert!(used == Some(100) || changes.has_changed().unwrap(), "the jobs must follow");
    }
}
