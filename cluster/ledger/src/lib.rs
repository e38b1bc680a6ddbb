//! The pool's books as a pure, deterministic state machine.
//!
//! No clock, no randomness, no floats, no I/O: [`apply()`] folds a [`command::Command`] into an
//! ordered key-value state and returns an [`Outcome`], which is a value also when it is a
//! refusal. Whatever persists the state implements [`StateRead`]; whoever only reads uses
//! [`view::LedgerView`]; whoever talks to the cluster uses the [`Cluster`] handle.
//!
//! Each subject is a module of its own: what its commands do, how it is read (`view`), and how it is
//! verified (`verify`).

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]
#![deny(clippy::float_arithmetic)]

// From a command to what it does.
pub mod access;
mod apply;
pub mod coin;
mod commands;
mod outcome;
mod stop;

// The subjects, in the order in which money comes about.
pub mod settings;

pub mod series;
pub mod shares;
pub mod window;
pub mod worker_state;

mod blocks;
pub mod network;
pub mod price;
pub mod reserve;
pub mod strays;

mod accounts;
pub mod incentives;
mod journal;
mod miners;
mod payouts;
pub mod sales;
mod terms;

pub mod archive;
mod audits;
pub mod bans;
mod beginning;
pub mod branding;
pub mod owners;
mod rewind;
pub mod tokens;
pub mod version;
mod wallet_move;

// Accounts of people, on which no share and no payout depends.
pub mod groups;
pub mod notices;
pub mod operators;
mod quota;
mod sweep;
pub mod users;

// What they are written with.
mod arithmetic;
mod check;
mod draft;
pub mod invariant;
mod key;
mod names;
mod record;
pub mod state;
pub mod text;

// How they are read and verified together.
mod reader;
mod scan;
mod verify;
pub mod view;

// How others know the ledger.
pub mod cluster;
pub mod testing;

pub use accounts::opening::IMPORTED_MAX;
pub use apply::{apply, compose};
pub use blocks::{settlement, weights};
pub use cluster::{Clock, Cluster};
pub use commands::{command_name, version_needed};
pub use outcome::{Outcome, Rejection};
pub use raftpool_proto::command;
pub use scan::Violation;
pub use shares::schemes;
pub use shares::score::SCORE_OF_A_BLOCK;
pub use state::{StateError, StateRead};
pub use stop::{ApplyError, EntryContext};
pub use users::rejection::UserRejection;
pub use verify::{Checkpoint, Verified, verify, verify_from};
pub use version::known::{ACCESS_VERSION, ARCHIVE_VERSION, COINS_VERSION, WALLET_VERSION};
pub use version::{COMMAND_FORMAT, COMMAND_VERSION, FIRST_COMMAND_VERSION, SECURITY_VERSION};

/// What the example of a typed key is made of.
#[doc(hidden)]
pub mod example {
    pub use crate::key::{Key, ban, hold};
    pub use crate::record::load;
}
