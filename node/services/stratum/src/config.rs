//! What the mining server is started with: the operator's keys, its own limits, and what the node
//! derives from the keys.

mod limits;
mod section;

pub use limits::ServerLimits;
pub use section::{BanConfig, StratumSection, Verification};

use std::net::SocketAddr;
use std::sync::Arc;

use crate::ServerCertificate;
use crate::server::listener::Listener;

/// The configuration of one mining server.
#[derive(Debug, Clone)]
pub struct StratumConfig {
    /// The operator's keys.
    pub section: StratumSection,
    /// The limits that operators cannot change.
    pub limits: ServerLimits,
    /// The listeners that the server opens. The node derives them from `listen` and `listener`.
    pub listeners: Vec<Listener>,
    /// The certificate of the TLS listeners. The node loads it from `tls`.
    pub certificate: Option<Arc<ServerCertificate>>,
    /// Whether the server uses neither sockets nor threads, so that it follows a paused clock.
    /// Miners then arrive through [`StratumServer::accept`](crate::StratumServer::accept), and
    /// their shares are hashed on the connection's task.
    pub is_simulated: bool,
    /// With [`Verification::WithoutHashing`], derives a share's hash from its fingerprint, so that a
    /// test can find blocks at any difficulty.
    pub mock_hash: Option<fn(u128) -> [u8; 32]>,
}

impl StratumConfig {
    /// Returns the defaults with one verifier thread, listening on `listen` without TLS.
    pub fn new(listen: Vec<SocketAddr>) -> Self {
        Self {
            listeners: listen.iter().copied().map(Listener::plain).collect(),
            section: StratumSection { listen, verifier_threads: 1, ..StratumSection::default() },
            limits: ServerLimits::default(),
            certificate: None,
            is_simulated: false,
            mock_hash: None,
        }
    }
}
