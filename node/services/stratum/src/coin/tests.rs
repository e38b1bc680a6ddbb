use std::sync::atomic::Ordering;

use raftpool_ledger::coin::{CoinCluster, CoinId};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{AddCoin, CoinDefinition};
use raftpool_ledger::testing::{MemoryCluster, change_settings, finalize_version, sample_settings};
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{Cluster, Outcome, cluster, compose};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;

use super::*;
use crate::StratumServer;
use crate::testing::{self, NOT_READY, TestCoin, WITHDRAWN, config, server_with};

/// Far above every share difficulty here, and far below a block.
const GOOD: u64 = 1 << 40;

/// A ledger with the default coin and coin 2.
fn ledger() -> Arc<dyn Cluster> {
    let add_coin = AddCoin {
        coin: Some(CoinDefinition {
            id: 2,
            name: "test".into(),
            symbol: "TEST".into(),
            ..raftpool_ledger::coin::Coin::default().to_definition()
        }),
        settings: Some(sample_settings().into()),
        reason: "test".into(),
    };
    let cluster = MemoryCluster::new();
    let settings = change_settings(sample_settings());
    for body in [settings, finalize_version(1), Body::AddCoin(add_coin)] {
        let committed = cluster.propose_now(compose("test", 1_700_000_000_000, body));
        assert_eq!(committed.unwrap().outcome, Outcome::Done);
    }
    Arc::new(cluster)
}

struct Miner(BufReader<TcpStream>);

impl Miner {
    async fn log_in(server: &StratumServer) -> Self {
        let stream = TcpStream::connect(server.local_addresses()[0]).await;
        let mut miner = Self(BufReader::new(stream.unwrap()));
        assert_eq!(miner.request("login 4Abc.rig").await, "job 1");
        miner
    }

    async fn request(&mut self, line: &str) -> String {
        let line = format!("{line}\n");
        self.0.write_all(line.as_bytes()).await.unwrap();
        self.line().await
    }

    async fn share(&mut self, work: u64) -> String {
        self.request(&format!("share {work}")).await
    }

    /// Reads a line, which is empty if the connection is closed.
    async fn line(&mut self) -> String {
        let mut line = String::new();
        let read = tokio::time::timeout(Duration::from_secs(20), self.0.read_line(&mut line));
        read.await.unwrap().unwrap();
        line.trim_end().to_owned()
    }
}

#[tokio::test]
async fn two_servers_of_one_process_credit_their_own_coins() {
    let default = ledger();
    let second = CoinCluster::wrap(default.clone(), CoinId::new(2));
    let (first_server, _) = server_with(default.clone(), config()).await;
    let (second_server, context) = server_with(second.clone(), config()).await;
    assert_eq!(Miner::log_in(&first_server).await.share(GOOD).await, "ok");
    // The same batch ID as the first server's, and then a block.
    for work in [GOOD, u64::MAX] {
        let mut miner = Miner::log_in(&second_server).await;
        assert_eq!(miner.share(work).await, "ok");
    }
    for (handle, shares) in [(default, 1), (second, 2)] {
        let worker = cluster::read(&*handle, |state| LedgerView::new(state).worker("4Abc", "rig"));
        assert_eq!(worker.unwrap().unwrap().shares, shares);
    }
    assert_eq!((first_server.accepted().0, second_server.accepted().0), (1, 2));
    second_server.shutdown().await;
    let submissions = &context.shared.metrics.block_submissions;
    assert_eq!(submissions.of("accepted").get(), 1);
}

#[tokio::test]
async fn unavailable_hasher_does_not_count_against_the_miner() {
    let mut config = config();
    config.section.bans.shares_min = 1;
    let (server, context) = server_with(ledger(), config).await;
    let mut miner = Miner::log_in(&server).await;
    let is_ready = &context.coin().is_hasher_ready;
    is_ready.store(false, Ordering::Relaxed);
    for _ in 0..3 {
        assert_eq!(miner.share(GOOD).await, format!("error {NOT_READY}"));
    }
    assert_eq!(context.shared.metrics.hash_time.get_sample_count(), 0);
    is_ready.store(true, Ordering::Relaxed);
    assert_eq!(miner.share(GOOD).await, "ok");
    let response = miner.share(0).await;
    assert!(response.contains("1 of its 2 shares"), "{response}");
}

#[tokio::test]
async fn a_change_of_difficulty_sends_a_job_without_a_new_template() {
    let mut config = config();
    config.section.target_share_interval_ms = 3_600_000;
    let (server, _) = server_with(ledger(), config).await;
    let mut miner = Miner::log_in(&server).await;
    for work in GOOD..GOOD + 20 {
        if let Some(difficulty) = miner.share(work).await.strip_prefix("job ") {
            return assert!(difficulty.parse::<u64>().unwrap() > 1);
        }
    }
    panic!("no job followed the rise");
}

#[tokio::test]
async fn protocol_is_notified_of_draining_and_withdrawn_jobs() {
    let (server, context) = server_with(ledger(), config()).await;
    let mut miner = Miner::log_in(&server).await;
    server.drain_handle().disconnect_all(Duration::ZERO).await;
    assert_eq!(miner.line().await, "reconnect");
    assert!(miner.line().await.contains("drained"));

    let mut miner = Miner::log_in(&server).await;
    context.coin().withdraw();
    assert_eq!(miner.line().await, format!("error {WITHDRAWN}"));
    assert_eq!(miner.line().await, "");
}

#[tokio::test]
async fn a_listener_with_a_protocol_of_another_coin_is_rejected() {
    let mut config = config();
    config.listeners[0].protocol = Protocol::new("getwork");
    assert_eq!(format!("{:?}", config.listeners[0].protocol), "Getwork");
    let started = StratumServer::start(config, testing::deps(ledger()), TestCoin::new());
    let error = started.await.err().unwrap().to_string();
    assert!(error.contains("does not support getwork"), "{error}");
}
