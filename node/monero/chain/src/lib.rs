//! Monero as the pool sees it: addresses, block templates, and clients for `monerod` and
//! `monero-wallet-rpc`.
//!
//! The clients check a response's `status` before any other field, and decide by codes, flags and chain
//! state, never by the text of an error. The wallet only builds transactions; daemons send them.
//! Amounts are atomic units of 10^-12 XMR.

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
pub use coin::{COINBASE_LOCK_BLOCKS, OUTPUT_LOCK_BLOCKS, PAYEES_MAX, TARGET_BLOCK_TIME, coin};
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
