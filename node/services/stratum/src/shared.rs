//! State shared by all connections, independent of coin and protocol.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use parking_lot::Mutex;
use raftpool_ledger::{Clock, Cluster};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use crate::abuse::bans::Bans;
use crate::abuse::connection_limits::ConnectionLimits;
use crate::abuse::new_workers::NewWorkers;
use crate::availability::Availability;
use crate::client::Client;
use crate::difficulty::limit::ShareLimit;
use crate::difficulty::load::Load;
use crate::login::authorize::Authorizer;
use crate::login::guard::LoginGuard;
use crate::metrics::Metrics;
use crate::server::connected_workers::ConnectedWorkers;
use crate::server::connection::Timeouts;
use crate::server::rejection_limiter::RejectionLimiter;
use crate::share::claims::BlockClaims;
use crate::share::reports::Reports;
use crate::share::responder::Responder;

/// The server's components, each held once. They reference each other only where necessary.
pub(crate) struct Shared {
    pub(crate) cluster: Arc<dyn Cluster>,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) metrics: Metrics,
    pub(crate) availability: Availability,

    /// Stops accepting and drains connections.
    pub(crate) drain: CancellationToken,
    pub(crate) connections: TaskTracker,
    /// The next number for a connection or an extra nonce.
    pub(crate) next_number: AtomicU64,

    /// Every open connection by its number.
    pub(crate) clients: Mutex<HashMap<u64, Arc<Client>>>,
    pub(crate) connected_workers: Arc<ConnectedWorkers>,
    pub(crate) limits: Arc<ConnectionLimits>,
    pub(crate) rejection_limiter: RejectionLimiter,

    pub(crate) authorizer: Authorizer,
    pub(crate) guard: Arc<LoginGuard>,
    pub(crate) bans: Arc<Bans>,
    pub(crate) new_workers: Arc<NewWorkers>,

    pub(crate) share_limit: ShareLimit,
    pub(crate) load: Arc<Load>,
    pub(crate) block_claims: Arc<BlockClaims>,
    pub(crate) responder: Arc<Responder>,
    pub(crate) reports: Arc<Reports>,

    pub(crate) timeouts: Timeouts,
    pub(crate) login_timed_out: &'static str,
    pub(crate) line_bytes_max: usize,
    pub(crate) malformed_lines_max: u32,
    pub(crate) requests_before_authorization_max: u32,
    /// Per connection.
    pub(crate) shares_in_flight_max: usize,
}

impl Shared {
    /// Returns all open connections, in connection order.
    pub(crate) fn clients_in_order(&self) -> Vec<Arc<Client>> {
        let mut clients: Vec<_> = self.clients.lock().values().cloned().collect();
        clients.sort_unstable_by_key(|client| client.id);
        clients
    }
}
