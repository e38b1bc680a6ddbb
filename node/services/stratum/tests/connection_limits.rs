//! Which connections a full node evicts, and the reasons it sends them.

use raftpool_stratum::StratumConfig;
use raftpool_testkit::eventually;
use raftpool_xelis_testkit::attack::HonestMiner;
use raftpool_xelis_testkit::*;

/// Returns a configuration that allows ten connections.
fn small_config() -> StratumConfig {
    let mut config = config();
    config.section.connections_max = 10;
    config.section.reserve_for_known_percent = 0;
    config
}

async fn assert_share_accepted(client: &mut Client, nonce: u64) {
    assert!(is_accepted(&client.share(nonce).await));
}

/// Records a worker in the ledger by submitting one share, then disconnects it.
async fn register_worker(pool: &Pool, name: &str) {
    let mut client = pool.miner(&format!("{MINER}.{name}"), "x").await;
    assert_share_accepted(&mut client, 1).await;
    drop(client);
    eventually("it is gone", || pool.server.connections() == 0).await;
}

#[tokio::test]
async fn oldest_unauthorized_connection_is_evicted_with_reason() {
    let pool = Pool::with(small_config()).await;
    let mut idle = Vec::new();
    for number in 1..=10 {
        idle.push(pool.connect().await);
        eventually("it is taken", || pool.server.connections() == number).await;
    }
    let mut miner = pool.miner(MINER, "x").await;
    assert_share_accepted(&mut miner, 1).await;
    idle[0].assert_closed_with("closing its oldest unauthorized connection").await;
    assert_eq!(pool.metric("shed_total", Some("unauthorized")), 1.0);
    assert_eq!(pool.disconnects("shed"), 1.0);
    // The other connections stay open.
    idle[1].login(MINER, "x").await;
    assert_eq!(pool.server.connections(), 10);
}

#[tokio::test]
async fn known_worker_evicts_new_worker_and_stays_connected() {
    let pool = Pool::with(small_config()).await;
    register_worker(&pool, "known").await;
    let mut new_workers = Vec::new();
    for number in 0..10 {
        new_workers.push(pool.miner(&format!("{MINER}.new{number}"), "x").await);
    }
    let mut known = pool.miner(&worker("known"), "x").await;
    assert_share_accepted(&mut known, 2).await;
    new_workers[0].assert_closed_with("reserves its connections for known workers").await;
    assert_eq!(pool.metric("shed_total", Some("new")), 1.0);
    for client in new_workers.iter_mut().skip(1) {
        assert_share_accepted(client, 3).await;
    }
    let message = pool.connect().await.last_line().await.unwrap();
    assert!(message.contains("reached its connection limit"), "{message}");
    assert_eq!(pool.rejected_connections("too_many"), 1.0);
    assert_share_accepted(&mut known, 4).await;
}

#[tokio::test]
async fn known_worker_without_shares_can_be_evicted() {
    let pool = Pool::with(small_config()).await;
    register_worker(&pool, "known").await;
    let mut impostors = Vec::new();
    for _ in 0..10 {
        impostors.push(pool.miner(&worker("known"), "x").await);
    }
    let mut known = pool.miner(&worker("known"), "x").await;
    assert_share_accepted(&mut known, 2).await;
    impostors[0].assert_closed_with("has no accepted shares").await;
    assert_eq!(pool.metric("shed_total", Some("known")), 1.0);
}

/// Silent connections from many IP addresses exceed the connection limit.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn known_workers_reconnect_when_node_is_full_of_unauthorized_clients() {
    const HONEST: u8 = 4;
    let pool = Pool::configured(|config| {
        config.section.connections_max = 60;
        // Ensure that timeouts free no connections.
        config.limits.hello_timeout_ms = 600_000;
    })
    .await;
    let mut honest = Vec::new();
    for number in 0..HONEST {
        honest.push(HonestMiner::connect(pool.address(), number).await);
    }
    let _silent = Vec::from_iter((0..200).map(|network| pool.connect_from([198, 18, network, 1])));
    eventually("the node is full", || pool.metric("shed_total", Some("unauthorized")) == 144.0)
        .await;
    for miner in &mut honest {
        miner.share().await.unwrap();
    }
    for number in 0..HONEST {
        honest.push(HonestMiner::connect(pool.address(), number).await);
    }
    assert_eq!(pool.server.connections(), 60);
}
