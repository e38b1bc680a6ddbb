//! Emulators of known miners, each as strict as the original in the messages it sends and accepts.
//!
//! The mining tests run them against one server, and the system tests against a cluster that loses
//! its leader.
//!
//! For closed-source miners (Rigel, SRBMiner-MULTI, OneZeroMiner, BzMiner), only the login
//! described in their help and release notes is emulated; their parsing limitations are unknown.
//! The same applies to XelPool's older proxy, which has no published source and was superseded by
//! the XELIS project's proxy.
//!
//! A message that the miner could not parse fails an assertion. A closed connection is returned as
//! an error, because tests may kill nodes.

mod getwork;
mod lines;
mod stratum;
mod xatum;

pub use getwork::{GetworkEmulator, GetworkKind};
pub use stratum::Emulator;
pub use xatum::XatumEmulator;

use std::time::Duration;

use raftpool_xelis_pow::Algorithm;

/// Maximum wait for one message.
pub const READ_TIMEOUT: Duration = Duration::from_secs(30);

/// A stratum miner implementation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// Supports only algorithm version 2. Does not parse JSON: it expects the subscribe response on
    /// the first line and the authorize response on the second, and searches the rest for fixed
    /// substrings.
    BernMiner,
    /// Requires a first line, an integer as third result, a string job ID, an error object and a
    /// true clean flag. Supports only algorithm version 2, under its older name.
    TnnMiner,
    /// tnn-miner since 2026, which supports version 3. It reads each line into a fresh buffer and
    /// discards the remainder, and does not mine until it has received a difficulty.
    TnnMiner2026,
    /// Sends authorize immediately after subscribe, and uses very large share IDs.
    LuminousMiner,
    /// Sends `jsonrpc`, splits `wallet.worker` itself and offers several algorithm spellings.
    MoMiner,
    /// Sends two parameters, with the worker in the user name and the difficulty in the password.
    SrbMiner,
    /// Sends three parameters and no `jsonrpc`, and ignores unknown messages.
    Rigel,
    /// Claims to follow the published protocol.
    OneZeroMiner,
    /// Sends two parameters, with the worker in the user name and a dummy password.
    BzMiner,
    /// Authorizes before subscribing, with a string ID and a null ID.
    AuthorizesFirst,
    /// The marketplace that requires `"error":null` in success responses.
    NiceHash,
}

impl Kind {
    pub const ALL: [Self; 11] = [
        Self::BernMiner,
        Self::TnnMiner,
        Self::TnnMiner2026,
        Self::LuminousMiner,
        Self::MoMiner,
        Self::SrbMiner,
        Self::Rigel,
        Self::OneZeroMiner,
        Self::BzMiner,
        Self::AuthorizesFirst,
        Self::NiceHash,
    ];

    /// Returns the algorithm that the miner supports.
    pub fn algorithm(self) -> Algorithm {
        match self {
            Self::BernMiner | Self::TnnMiner => Algorithm::V2,
            _ => Algorithm::V3,
        }
    }

    /// Returns all miners that support `algorithm`.
    pub fn supporting(algorithm: Algorithm) -> impl Iterator<Item = Self> {
        let supports = move |kind: &Self| kind.algorithm() == algorithm;
        Self::ALL.into_iter().filter(supports)
    }
}

/// The connection was closed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Disconnected;

/// The response to a share, as parsed by the miner.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ShareResponse {
    Accepted,
    /// Contains the reason.
    Rejected(String),
}
