//! The server's interface to the node: session queries and shutdown.
//!
//! `start` wires up the components. Each listener has a task that accepts connections (`accept`).
//! After the PROXY header and the TLS handshake (`handshake`, `proxy_header`), each connection is
//! served by its own task (`serve`, `cell`, `connection`). New jobs bypass that task (`broadcast`).

mod accept;
pub(crate) mod broadcast;
mod cell;
pub(crate) mod connected_workers;
pub(crate) mod connection;
pub(crate) mod disconnect;
mod drain;
pub(crate) mod handshake;
pub(crate) mod listener;
mod maintenance;
pub(crate) mod proxy_header;
mod regulation;
pub(crate) mod rejection_limiter;
mod serve;
mod start;
mod tokens;

pub use drain::DrainHandle;
pub use start::{NodeIdentity, StratumDeps};

use std::any::Any;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use raftpool_ledger::cluster;
use raftpool_ledger::command::{NameSource, Settings};
use raftpool_ledger::view::LedgerView;
use raftpool_net::limit::source_of;
use tokio::task::JoinHandle;
use tokio_util::sync::{CancellationToken, DropGuard};
use tokio_util::task::TaskTracker;

use self::accept::Acceptor;
use self::handshake::{Duplex, Stream};
use crate::abuse::local_bans::LocalBan;
use crate::abuse::new_workers::{SourceRejections, WorkerRejections};
use crate::client::{Client, SessionSnapshot};
use crate::coin::Coin;
use crate::context::{AnyContext, Context};
use crate::difficulty::limit::limiting_window_milli;
use crate::difficulty::load::LoadReport;
use crate::share::tally::ShareTally;
use crate::shared::Shared;

/// A running stratum server.
pub struct StratumServer {
    shared: Arc<Shared>,
    context: Arc<dyn AnyContext>,
    addresses: Vec<SocketAddr>,
    acceptors: Vec<Acceptor>,
    /// Stops the tasks that the connections depend on.
    stop: CancellationToken,
    /// Stops the server if it is dropped without a shutdown.
    _on_drop: [DropGuard; 2],
    jobs: JoinHandle<()>,
    batcher: JoinHandle<()>,
    blocks: TaskTracker,
    certificate: Option<JoinHandle<()>>,
    drain_time: Duration,
}

impl StratumServer {
    /// Returns the listening addresses, with the ports that the system assigned.
    pub fn local_addresses(&self) -> &[SocketAddr] {
        &self.addresses
    }

    /// Returns the highest difficulty that a share would have under `settings`.
    pub fn share_difficulty_max(&self, network_difficulty: u64, settings: &Settings) -> u64 {
        self.shared.share_limit.at(network_difficulty, limiting_window_milli(settings))
    }

    /// Serves a connection as if the first listener had accepted it, without TLS or a PROXY header.
    /// See [`StratumConfig::is_simulated`](crate::StratumConfig::is_simulated).
    pub fn accept(&self, stream: Box<dyn Duplex>, remote: SocketAddr) {
        if let Some(acceptor) = self.acceptors.first() {
            acceptor.admit_established(Stream::Right(stream), remote);
        }
    }

    /// Returns the API for the coin's protocols; `None` if the server's coin is not `C`.
    pub fn context<C: Coin>(&self) -> Option<Arc<Context<C>>> {
        let context: Arc<dyn Any + Send + Sync> = self.context.clone();
        context.downcast().ok()
    }

    /// Returns the number of open connections.
    pub fn connections(&self) -> usize {
        self.shared.limits.open()
    }

    /// Returns whether the connections that are not reserved for known workers are all in use.
    pub fn is_full(&self) -> bool {
        self.shared.limits.is_full()
    }

    /// Returns the number of shares accepted since the start, and their work in hashes.
    pub fn accepted(&self) -> (u64, u64) {
        let responder = &self.shared.responder;
        (responder.accepted_shares.load(Relaxed), responder.accepted_work.load(Relaxed))
    }

    /// Returns how busy the verifiers are.
    pub fn load(&self) -> LoadReport {
        *self.shared.load.report.lock()
    }

    /// Returns the results of the shares since the previous call.
    pub fn take_tally(&self) -> ShareTally {
        std::mem::take(&mut self.shared.responder.tally.lock())
    }

    /// Returns the active bans that apply only on this node.
    pub fn local_bans(&self) -> Vec<LocalBan> {
        self.shared.bans.local()
    }

    /// Lifts a local ban and returns whether it existed. A ban in the ledger must be lifted there.
    pub fn lift_local_ban(&self, address: &str, worker: &str) -> bool {
        self.shared.bans.lift(address, worker)
    }

    /// Returns all authorized sessions, in connection order.
    pub fn sessions(&self) -> Vec<SessionSnapshot> {
        self.snapshots(&self.shared.clients_in_order())
    }

    /// Returns the authorized sessions of one miner, in connection order.
    pub fn sessions_of(&self, address: &str) -> Vec<SessionSnapshot> {
        self.snapshots(&self.shared.connected_workers.of(address))
    }

    /// Names each session's worker as the ledger's queries do, so that readers can match the two.
    fn snapshots(&self, clients: &[Arc<Client>]) -> Vec<SessionSnapshot> {
        let snapshot = |client: &Arc<Client>| {
            let (account, mut snapshot) = (client.account.get()?, client.snapshot()?);
            if account.name_source != NameSource::Unspecified {
                let recorded = cluster::read(&*self.shared.cluster, |state| {
                    LedgerView::new(state).public_name(&account.address, &account.worker)
                });
                snapshot.worker = recorded.ok().flatten().unwrap_or(snapshot.worker);
            }
            Some(snapshot)
        };
        clients.iter().filter_map(snapshot).collect()
    }

    /// Returns this node's rejections for a miner's workers that are not in the ledger: the shares
    /// of workers without an accepted share, and the logins of any worker.
    pub fn worker_rejections(&self, address: &str) -> Vec<WorkerRejections> {
        self.shared.new_workers.of(address)
    }

    /// Like [`Self::worker_rejections`], but with the IP address and the miner of each row, for
    /// operators. `is_wanted` receives those two and the worker's name.
    pub fn rejections_by_source(
        &self,
        is_wanted: impl Fn(IpAddr, &str, &str) -> bool,
    ) -> Vec<(IpAddr, String, WorkerRejections)> {
        self.shared.new_workers.select(is_wanted)
    }

    /// Returns the mistakes for which this node rejected connections, logins and requests from an IP
    /// address, or from its /64.
    pub fn source_rejections(&self, ip: IpAddr) -> Vec<SourceRejections> {
        self.shared.new_workers.of_source(source_of(ip))
    }

    /// Stops accepting connections and shares, responds to pending shares for up to `drain_ms`, and
    /// closes all connections.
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
