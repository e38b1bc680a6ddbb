//! A simulated XELIS network: daemons, wallets and getwork on one in-memory chain.
//!
//! [`Devnet::start`] serves the JSON-RPC of the official daemon and wallet, the daemon's events and its
//! getwork WebSocket, with the messages of a chosen release ([`Dialect`]).
//! Blocks have real headers and real proof of work, and every nonce executes once.
//! The chain is a graph with tips, side blocks, reordering and stability.
//! Payment cryptography is not real: amounts are plain numbers.
//!
//! The simulation follows the chain's own rules and has no knowledge of pools, so payout tests can use it
//! as an independent oracle.
//! [`Control`] injects the faults that a pool must survive: reordering, orphans, lost responses and
//! daemons that fall behind.
//! [`Control::state`] reports what actually happened.
//!
//! The crate reads neither the environment nor the wall clock; see [`DevnetConfig`].
#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

// Blank lines keep these modules in reading order.
mod config;

mod dialect;

mod devnet;

mod control;

mod chain;

mod emission;

mod transaction;

mod fees;

mod key;

mod view;

mod daemon;

mod wallet;

mod rpc;

mod faults;

mod net;

mod persistence;

pub use chain::{BlockRejection, ExecutedTransaction, ManipulationError, RestoreError};
pub use config::{Clock, DevnetConfig, DifficultyRule, ListenConfig, MAINNET_TOPOHEIGHT_GAP};
pub use control::{AccountState, Branch, Control, ControlError, DaemonState, NetworkState};
pub use devnet::{Devnet, DevnetError};
pub use dialect::{Dialect, UnknownDialect};
pub use faults::{Endpoint, Fault, FaultKind};
pub use key::{DEFAULT_WALLET_SEED, wallet_key, wallet_signing_key};
pub use persistence::StateFileError;
