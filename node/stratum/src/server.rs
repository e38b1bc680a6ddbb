//! The server as the node sees it: who is there, and how it stops.
//!
//! `start` ties all parts together. Each listener has a task (`accept`) that takes connections; what
//! lies around one is undone (`arrival`, `proxy_header`), and a task of its own serves it
//! (`serve`, `connection`).

mod accept;
pub(crate) mod arrival;
pub(crate) mod certificate;
pub(crate) mod connected_workers;
pub(crate) mod connection;
pub(crate) mod dismissal;
mod exit;
pub(crate) mod farewells;
pub(crate) mod listener;
pub(crate) mod proxy_header;
mod regulation;
mod serve;
mod start;
mod tokens;
mod upkeep;

pub use exit::MinersExit;
pub use start::{NodeIdentity, StratumParts};

use std::any::Any;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use tokio::task::JoinHandle;
use tokio_util::sync::{CancellationToken, DropGuard};
use tokio_util::task::TaskTracker;

use crate::abuse::local_bans::{LocalBan, LocalBanOf};
use crate::abuse::newcomers::RefusedWorker;
use crate::client::SessionSnapshot;
use crate::coin::Coin;
use crate::context::{AnyContext, Context};
use crate::shared::Shared;

/// The miners' side of a node, serving until it is shut down.
pub struct StratumServer {
    shared: Arc<Shared>,
    context: Arc<dyn AnyContext>,
    addresses: Vec<SocketAddr>,
    /// Stops what the connections need.
    stop: CancellationToken,
    /// A server that is dropped without a shutdown must not go on serving unseen.
    _on_drop: [DropGuard; 2],
    jobs: JoinHandle<()>,
    batcher: JoinHandle<()>,
    blocks: TaskTracker,
    certificate: Option<JoinHandle<()>>,
    drain_time: Duration,
}

impl StratumServer {
    /// Where it listens, with the ports the system chose.
    pub fn local_addresses(&self) -> &[SocketAddr] {
        &self.addresses
    }

    /// The server as its coin's protocols see it; `None` if it serves another coin than `C`.
    pub fn context<C: Coin>(&self) -> Option<Arc<Context<C>>> {
        let context: Arc<dyn Any + Send + Sync> = self.context.clone();
        context.downcast().ok()
    }

    /// Open connections.
    pub fn connections(&self) -> usize {
        self.shared.limits.open()
    }

    /// Accepted shares and their work, in hashes, since the start.
    pub fn accepted(&self) -> (u64, u64) {
        let metrics = &self.shared.metrics;
        let shares = metrics.shares.of("accepted").get();
        (shares, metrics.accepted_work.get())
    }

    /// Who is refused by this node and by no other, at this moment.
    pub fn local_bans(&self) -> Vec<LocalBan> {
        self.shared.bans.local()
    }

    /// Ends a ban of this node alone; whether there was one. One that is in the ledger ends there.
    pub fn lift_local_ban(&self, who: &LocalBanOf) -> bool {
        self.shared.bans.lift(who)
    }

    /// Every authorized session at this moment, in order of connecting.
    pub fn sessions(&self) -> Vec<SessionSnapshot> {
        let clients = self.shared.clients_in_order();
        clients.iter().filter_map(|one| one.snapshot()).collect()
    }

    /// The authorized sessions of one miner, in order of connecting.
    pub fn sessions_of(&self, address: &str) -> Vec<SessionSnapshot> {
        let clients = self.shared.connected_workers.of(address);
        clients.iter().filter_map(|one| one.snapshot()).collect()
    }

    /// What this node has refused to workers of a miner, and no ledger says: shares of those that
    /// have none accepted, and logins of any.
    pub fn refused_workers_of(&self, address: &str) -> Vec<RefusedWorker> {
        self.shared.newcomers.of(address)
    }

    /// Stops taking connections and shares, finishes and answers those under way as far as
    /// `drain_ms` reaches, and closes.
    pub async fn shutdown(self) {
        self.shared.drain.cancel();
        if let Some(certificate) = &self.certificate {
            certificate.abort();
        }
        self.shared.connections.close();
        self.shared.connections.wait().await;

        let context = self.context.clone();
        let stopped = tokio::task::spawn_blocking(move || context.stop_verifier());
        if stopped.await.is_err() {
            tracing::error!("cannot wait for the verifier threads");
        }
        self.stop.cancel();
        self.blocks.close();
        let rest = async {
            let _ = self.batcher.await;
            self.blocks.wait().await;
        };
        if tokio::time::timeout(self.drain_time, rest).await.is_err() {
            tracing::error!("shares or blocks were still waiting for a quorum at shutdown");
        }
        let _ = self.jobs.await;
    }
}
