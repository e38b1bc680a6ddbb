//! Test fixtures: a server without connections or templates, for cases that cannot be triggered
//! from outside.

mod coin;

pub(crate) use coin::{NOT_READY, PANICKING_WORK, TestCoin, TestJob, WITHDRAWN};

use std::sync::Arc;

use raftpool_ledger::Cluster;
use raftpool_ledger::testing::MemoryCluster;
use raftpool_testkit::TestClock;
use tokio::sync::mpsc;
use tokio::time::Instant;

use crate::abuse::connection_limits::ConnectionLimits;
use crate::abuse::eviction::Ticket;
use crate::availability::Availability;
use crate::client::{Client, ConnectionInfo, ShareResponse};
use crate::config::StratumConfig;
use crate::context::Context;
use crate::metrics::Metrics;
use crate::protocol::json::RequestId;
use crate::server::{NodeIdentity, StratumDeps, StratumServer};
use crate::share::Share;
use crate::share::submit::ShareKey;
use crate::share::verify::Task;

pub(crate) fn clock() -> Arc<TestClock> {
    TestClock::at(1_700_000_000_000)
}

/// Returns the default settings on a free port, with difficulties starting at 1.
pub(crate) fn config() -> StratumConfig {
    let mut config = StratumConfig::new(vec![([127, 0, 0, 1], 0).into()]);
    config.section.starting_difficulty = 1;
    config.section.minimum_difficulty = 1;
    config
}

/// Creates server dependencies with a new metrics registry.
pub(crate) fn deps(cluster: Arc<dyn Cluster>) -> StratumDeps {
    StratumDeps {
        cluster,
        clock: clock(),
        registry: prometheus::Registry::new(),
        identity: NodeIdentity { node_id: 1, epoch: 1 },
        availability: Availability::always(),
    }
}

/// Starts a server of the test coin.
pub(crate) async fn server_with(
    cluster: Arc<dyn Cluster>,
    config: StratumConfig,
) -> (StratumServer, Arc<Context<TestCoin>>) {
    let started = StratumServer::start(config, deps(cluster), TestCoin::new());
    let server = started.await.unwrap();
    let context = server.context().unwrap();
    (server, context)
}

/// Starts a server with an empty ledger.
pub(crate) async fn server() -> (StratumServer, Arc<Context<TestCoin>>) {
    server_with(Arc::new(MemoryCluster::new()), config()).await
}

/// Creates a client without a socket, and the receiver for its share responses.
pub(crate) fn client(
    context: &Context<TestCoin>,
) -> (Arc<Client>, mpsc::UnboundedReceiver<ShareResponse>) {
    Client::new(context.unique_number(), connection_info(), 1)
}

/// Creates metrics in a new registry.
pub(crate) fn metrics() -> Metrics {
    Metrics::register(&prometheus::Registry::new()).unwrap()
}

/// Creates connection limits from the default settings, modified by `change`.
pub(crate) fn limits(change: impl FnOnce(&mut StratumConfig)) -> Arc<ConnectionLimits> {
    let mut config = StratumConfig::new(Vec::new());
    change(&mut config);
    ConnectionLimits::new(&config, Availability::always(), metrics().abuse.shed)
}

/// Returns the info of a loopback connection.
pub(crate) fn connection_info() -> ConnectionInfo {
    ConnectionInfo {
        remote: ([127, 0, 0, 1], 1).into(),
        is_encrypted: false,
        port_options: Arc::default(),
        ticket: Ticket::new(0, limits(|_| {})),
    }
}

/// Creates a verification task with its own job.
pub(crate) fn task(
    context: &Context<TestCoin>,
    client: &Arc<Client>,
    nonce: u64,
) -> Task<TestCoin> {
    let job = Arc::new(TestJob(1));
    let share = Share {
        client: client.clone(),
        responder: context.shared.responder.clone(),
        id: Some(RequestId::null()),
        key: ShareKey::new(1, nonce.into()),
        job: job.clone(),
        difficulty: 1,
        payment: Default::default(),
        heights_late: 0,
        received_at_ms: 1,
        received_at: Instant::now(),
        waiting_since: Instant::now(),
    };
    Task { share, job, work: nonce, claim: None }
}
