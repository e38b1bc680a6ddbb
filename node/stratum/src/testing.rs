//! A server without connections or templates, for tests of what nobody can bring about from
//! outside.

use std::net::SocketAddr;
use std::sync::Arc;

use raftpool_ledger::Clock;
use raftpool_ledger::testing::MemoryCluster;
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;

use crate::abuse::blocked_addresses::BlockedAddresses;
use crate::abuse::connection_limits::ConnectionLimits;
use crate::abuse::eviction::Ticket;
use crate::client::{Answer, Client, Visitor};
use crate::config::StratumConfig;
use crate::context::Context;
use crate::dialect::stratum::protocol::Id;
use crate::metrics::Metrics;
use crate::server::{NodeIdentity, StratumParts, StratumServer};
use crate::share::Share;
use crate::share::submit::ShareKey;
use crate::xelis::{self, Network};

/// A clock that does not move.
pub(crate) struct Still;

impl Clock for Still {
    fn now_ms(&self) -> u64 {
        1_700_000_000_000
    }
}

/// A server over an empty ledger.
pub(crate) async fn server() -> StratumServer {
    let parts = StratumParts {
        cluster: Arc::new(MemoryCluster::new()),
        clock: Arc::new(Still),
        daemons: xelis::testing::daemons(),
        templates: watch::Sender::new(None).subscribe(),
        registry: prometheus::Registry::new(),
        identity: NodeIdentity {
            node_id: 1,
            epoch: 1,
        },
        extra_nonce_key: [9; 32],
        pool_address: xelis::testing::pool_address(),
        network: Network::Devnet,
    };
    let listen = SocketAddr::from(([127, 0, 0, 1], 0));
    let config = StratumConfig::new(vec![listen]);
    StratumServer::start(config, parts).await.unwrap()
}

/// A connection without a socket, and where the answers to its shares come out.
pub(crate) fn client(context: &Context) -> (Arc<Client>, mpsc::UnboundedReceiver<Answer>) {
    let number = context.extra_nonces.draw();
    let extra_nonce = context.extra_nonces.numbered(number);
    Client::new(number, visitor(), 1, extra_nonce)
}

/// Metrics in a registry of their own.
pub(crate) fn metrics() -> Metrics {
    Metrics::register(&prometheus::Registry::new()).unwrap()
}

/// The usual bounds on connections, with a change.
pub(crate) fn limits(change: impl FnOnce(&mut StratumConfig)) -> Arc<ConnectionLimits> {
    let mut config = StratumConfig::new(Vec::new());
    change(&mut config);
    let blocked_addresses = Arc::new(BlockedAddresses::new(config.bans));
    ConnectionLimits::new(&config, blocked_addresses, metrics().abuse.shed)
}

/// Somebody on this machine.
pub(crate) fn visitor() -> Visitor {
    Visitor {
        remote: ([127, 0, 0, 1], 1).into(),
        is_encrypted: false,
        port_options: Arc::default(),
        ticket: Ticket::new(0, limits(|_| {})),
    }
}

/// A share for a job of its own.
pub(crate) fn share(context: &Context, client: &Arc<Client>, nonce: u64) -> Share {
    let job = xelis::testing::job(&context.jobs);
    let work = job.work(nonce, client.extra_nonce);
    Share {
        client: client.clone(),
        answers: context.answers.clone(),
        id: Some(Id::null()),
        key: ShareKey::of(&job, &work),
        work,
        job,
        difficulty: 1,
        heights_late: 0,
        received_at_ms: 1,
        waiting_since: Instant::now(),
    }
}
