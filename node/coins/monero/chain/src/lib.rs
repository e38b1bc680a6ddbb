//! Monero's addresses, message signatures and block templates, and clients for `monerod` and
//! `monero-wallet-rpc`.
//!
//! Start with [`daemon`] and [`wallet`]. Amounts are in atomic units of 10^-12 XMR.
//!
//! | Module | Contents |
//! |---|---|
//! | `transport` | How the clients reach a server: HTTP with digest authentication, or another node |
//! | `daemon_set` | Sends queries to healthy daemons, and blocks and transactions to all |
//! | `payment` | Finds rewards with the view key, and verifies whom a signed transaction pays |
//! | `regtest` | Runs the real daemon and wallet on a private chain |
//!
//! # Invariants
//!
//! - A response's `status` is checked before any other field. Decisions depend on codes, flags and
//!   chain state, never on the text of an error.
//! - A template is used only if its block version is supported and its hashing blob equals the
//!   daemon's.
//! - A block counts as accepted only when it is in the main chain.
//! - The wallet builds transactions but never broadcasts them.

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

mod address;
mod coin;
pub mod daemon;
pub mod daemon_set;
mod difficulty;
mod error;
mod hash;
mod network;
mod payment;
pub mod regtest;
mod rpc;
mod signature;
pub mod template;
#[cfg(test)]
mod tests;
pub mod transport;
pub mod wallet;

pub use address::{Address, AddressError, AddressKind, MoneroAddresses};
pub use coin::{COINBASE_LOCK_BLOCKS, PAYEES_MAX, TARGET_BLOCK_TIME, coin};
pub use daemon::Daemon;
pub use daemon_set::DaemonSet;
pub use difficulty::Difficulty;
pub use error::{ChainError, Failure};
pub use hash::{Hash, InvalidHash, KeyImage};
pub use network::{Network, UnknownNetwork};
pub use payment::{Payment, ViewKey, verify_payment};
pub use signature::{SignatureError, verify_signature};
pub use template::{Algorithm, Block, BlockTemplate, TemplateError, Work};
pub use transport::{HttpTransport, Login, Transport, TransportError};
pub use wallet::Wallet;
