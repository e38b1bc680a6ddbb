//! The pool's ledger, as a pure, deterministic state machine.
//!
//! Start with [`apply()`], which applies a [`command::Command`] to an ordered key-value state and
//! returns an [`Outcome`]. A rejection is an outcome too. Storage implements [`StateRead`], readers
//! use [`view::LedgerView`], and other crates access the cluster through the [`Cluster`] handle.
//!
//! # Core
//!
//! | Module | Contents |
//! |---|---|
//! | `commands::table` | The single table of commands, with their handlers, rules, scope, access and effect on approvals |
//! | `version::rules` | The single table of behaviours that depend on the command version |
//! | `key::table` | The single table of records. Keys are typed, so reading a record as the wrong type does not compile |
//! | `draft` | A command's changes, which are discarded if it is rejected |
//! | `access` | Who may use each command, nested action and setting, and what it does to funds. The panel's role check reads it, and a property test compares it with the ledger's behaviour |
//! | `invariant` | The invariants by ID, starting at L1, and the checks that run on every command |
//! | `verify` | Makes every subject recompute its totals from individual records |
//! | `testing` | An in-memory cluster |
//!
//! # Subjects
//!
//! Each subject, such as `shares`, `window`, `blocks`, `payouts` or `terms`, is a directory with
//! its command handlers (its root module), queries (`view.rs`) and consistency checks
//! (`verify.rs`).
//!
//! | Module | Contents |
//! |---|---|
//! | `journal`, `accounts` | Double-entry accounting. An overpayment becomes the miner's debt |
//! | `accounts::opening` | Credits balances imported from another pool, once per address |
//! | `shares::batches` | Rejects batches that were already applied |
//! | `retirement` | Moves unused worker names out of lists and limits, and keeps their history |
//! | `password_names` | Shortens the worker names that come from passwords, in every query |
//! | `luck` | Expected and found blocks of each address and of the pool, and implausible gaps between them |
//! | `blocks::weights`, `blocks::settlement`, `blocks::distribution` | Freeze each miner's weight when a block is found, and distribute the reward |
//! | `payouts::reconcile`, `payouts::recovery` | Record on-chain payments that are missing from the ledger, and offset them against repeated credits |
//! | `payouts::moved` | Funds that an operator moved, which stay subject to approval until they are paid |
//! | `schedule` | Who is due, how much of a daily limit a balance may take, and why it waits, for payouts and sales |
//! | `undo` | What a debit or a hold stops, and what it comes too late for |
//! | `sales` | Buys balances that are paid through a payment gateway (`docs/internals/sales.md`) |
//! | `incentives` | Sets aside part of each fee. The daily run pays rebates and commissions only from that amount, and bonuses only from the bonus pool |
//! | `users`, `groups`, `notifications`, `operators` | User accounts, worker groups, notifications and roles |
//! | `archive` | Replaces old months with summaries, and lets views read them from the archive (`docs/internals/pruning.md`) |
//! | `closure` | Waives a closed coin's thresholds, and derives what it still owes |
//! | `wallet_move` | Replaces a coin's own address once no payout of the former wallet can execute |
//! | `node_invitations` | Single-use invitations with which nodes join the cluster |
//! | `trust` | Audits CA rotations, revocations and restrictions of nodes |
//!
//! # Coins
//!
//! Every key starts with the coin's number. Each kind of record is global or exists once per coin,
//! and `coin` presents one coin's records together with the global ones. A command runs under the
//! coin that it names, and reaches other coins through `Draft::in_coin`. Pool-wide commands run
//! under the default coin, which has the pool-wide settings and their audit log. An address belongs
//! to one coin, and amounts of different coins are never added.
//!
//! # Invariants
//!
//! - The crate uses no clock, randomness, floating point, threads or I/O, and depends on neither
//!   tokio nor RocksDB.
//! - Commands are atomic: a command applies all of its changes, or changes only the index, time and
//!   digest.
//! - Funds move only through `Draft::transfer` and `Draft::transfer_for`, and all accounts sum to
//!   zero after every command.
//! - Only `shares::schemes` decides how a share is paid.

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]
#![deny(clippy::float_arithmetic)]

mod accounting;
mod commands;
mod mining;
mod payments;
mod people;
mod recipients;
mod storage;

pub use accounting::invariant;
pub use commands::apply::{apply, compose};
pub use commands::cluster::{Clock, Cluster};
pub use commands::dispatch::{command_name, is_allowed_from_mining_node, version_needed};
pub use commands::verify::{Checkpoint, VerificationReport, verify, verify_from};
pub use commands::{access, archive, cluster, testing, view};
pub use mining::blocks::{distribution, weights};
pub use mining::score::BLOCK_SCORE;
pub use mining::shares::{schemes, terms};
pub use mining::{
    bans, luck, network, password_names, reserve, retirement, series, shares, tokens, window,
    worker_state,
};
pub use payments::funds::opening::IMPORTED_MAX;
pub use payments::{differences, price, sales, schedule};
pub use people::{branding, groups, node_invitations, notifications, operators, users};
pub use raftpool_proto::command;
pub use recipients::wallet_sessions as owners;
pub use storage::error::{ApplyError, EntryContext};
pub use storage::outcome::user::UserRejection;
pub use storage::outcome::{Outcome, Rejection};
pub use storage::scan::Violation;
pub use storage::state::{StateError, StateRead};
pub use storage::version::supported::{COMMAND_VERSION_MIN, RELEASE_MIN};
pub use storage::version::{COMMAND_FORMAT, COMMAND_VERSION, FIRST_COMMAND_VERSION, Rule};
pub use storage::{state, text};

/// Coins, and the state and the cluster handle that are scoped to one.
pub mod coin {
    pub use crate::commands::cluster::coin::CoinCluster;
    pub use crate::storage::coin::*;
    pub use crate::storage::state::coin::CoinState;
}

/// Rebates, commissions and bonuses.
pub mod incentives {
    pub use crate::payments::incentives::*;
    pub use crate::people::payees::consent::AwaitedPayee;
}

/// The pool's settings and their validation.
pub mod settings {
    pub use crate::accounting::settings::*;
    pub use crate::payments::settings_change::check_settings;
}

/// Command versions and their finalization.
pub mod version {
    pub use crate::commands::finalize::hidden_miners::PUBLIC_MINERS_REASON;
    pub use crate::storage::version::*;
}

/// Items used by the doctests of typed keys.
#[doc(hidden)]
pub mod example {
    pub use crate::storage::key::{Key, ban, hold};
    pub use crate::storage::record::load;
}
