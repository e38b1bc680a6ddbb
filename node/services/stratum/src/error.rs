//! Startup errors of the stratum server. A running server has no errors of its own: a failure with
//! one miner only closes that miner's connection.

use std::net::SocketAddr;

/// The server could not be started.
#[derive(Debug, thiserror::Error)]
pub enum StratumError {
    /// A setting is invalid.
    #[error("stratum setting `{setting}` {problem}")]
    InvalidConfig {
        setting: &'static str,
        /// The requirement that the setting violates.
        problem: String,
    },
    /// A listening address is not available.
    #[error("cannot listen for miners on {address}")]
    Listen {
        address: SocketAddr,
        #[source]
        source: std::io::Error,
    },
    /// A verifier thread could not be spawned.
    #[error("cannot start verifier thread {number}")]
    SpawnVerifier {
        number: usize,
        #[source]
        source: std::io::Error,
    },
    /// The registry already has a metric of the same name.
    #[error("cannot register the stratum metrics")]
    Metrics(#[from] prometheus::Error),
    /// The node ID does not fit into its four bytes of the extra nonce.
    #[error("node ID {0} is too large for the extra nonce: the maximum is 4294967295")]
    NodeIdTooLarge(u64),
}
