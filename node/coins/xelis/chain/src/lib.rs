//! XELIS addresses, header and work codecs, the template feed, and clients for the daemon and
//! wallet.
//!
//! The crate has no knowledge of the ledger or of miners. Start reading at the traits:
//!
//! | Item | Contents |
//! |---|---|
//! | `MiningDaemon` | The trait for templates and block submission |
//! | `PayoutDaemon` | The trait for nonces, transactions and ordered blocks |
//! | `Wallet` | The trait for building and signing transactions |
//! | `daemon_set` | Presents a list of daemons as a single daemon |
//! | `daemon_client::rejection` | Interprets error codes and kinds |
//! | `daemon_client::lookup` | Determines the status of a block or transaction |
//!
//! # Invariants
//!
//! - Addresses and responses are decoded strictly, and missing information is never guessed.
//! - Decisions depend on structure and state, not on error text.
//! - When daemons respond differently to a block or transaction, an unknown outcome takes
//!   precedence over a rejection (`broadcast`).
//! - A call with an unknown outcome is marked as such ([`ChainError::is_ambiguous`]).
//! - Events are hints, and polling is authoritative.
//! - The wallet builds and signs transactions but never broadcasts them.
#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

use std::{future::Future, pin::Pin};

// In reading order: chain data types, traits, RPC clients, and then failover and the template feed.
mod network;

mod hash;

mod address;

pub mod signature;

mod work;

mod header;

mod error;

mod daemon;

mod emission;

mod timing;

mod wallet;

mod rpc;

mod daemon_client;

mod wallet_client;

pub mod broadcast;

mod daemon_set;

mod events;

mod template_feed;

#[cfg(test)]
mod testing;

pub use address::{Address, AddressError, EXTRA_DATA_BYTES_MAX};
pub use daemon::{
    ChainBlock, ChainInfo, ChainReader, Daemon, Execution, MiningDaemon, ORDERED_BLOCKS_MAX,
    OrderedBlock, PayoutDaemon, SubmitBlockResponse, SubmitTransactionResponse, SyncStatus,
    Template,
};
pub use daemon_client::DaemonClient;
pub use daemon_set::{
    DaemonHealth, DaemonSet, HealthSettings, PeersNeeded, STALL_TIMEOUT, TIP_AGE_MAX,
};
pub use emission::miner_reward_max_atomic;
pub use error::ChainError;
pub use hash::Hash;
pub use header::{BlockHeader, CodecError, HEADER_SIZE_MIN, TIPS_MAX};
pub use network::{Network, UnknownNetwork};
pub use rpc::RpcTransport;
pub use rpc::endpoint::without_credentials;
pub use template_feed::TemplateFeed;
pub use timing::{BLOCK_TIME_MS, STABLE_HEIGHTS};
pub use wallet::{Allowance, BuiltTransaction, SpentTransfer, Transfer, Wallet, WalletSpend};
pub use wallet_client::WalletClient;
pub use work::MinerWork;

/// A boxed future, which keeps the traits dyn compatible.
pub type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;
