//! The pool's ledger, as a pure, deterministic state machine.
//!
//! Start with [`apply()`], which applies a [`command::Command`] to an ordered key-value state and
//! returns an [`Outcome`]. A rejection is an outcome too. Storage implements [`StateRead`], readers
//! use [`view::LedgerView`], and other crates access the cluster through the [`Cluster`] handle.
//!
//! # Layers
//!
//! Each folder uses only those before it in this table. `tests/tests/quick/architecture.rs` lists
//! the order of their modules, and the five pairs that use each other. A method of `Draft` or
//! `LedgerView` belongs to the module that defines it; the test does not see calls to one.
//!
//! | Folder | Contents |
//! |---|---|
//! | `storage` | The state, typed keys and records, outcomes, errors, arithmetic and the version's rules |
//! | `accounting` | The draft, coins, settings, accounts, the journal and its archived history, miners and invariants |
//! | `mining` | Shares, the window, blocks, the reserve, bans, tokens and statistics |
//! | `recipients` | Users' records, wallet sessions and the outbox, which a payment reads or writes |
//! | `payments` | The schedule, payouts, sales, incentives, holds, corrections and closing |
//! | `people` | Commands of users, address owners and operators; groups, notifications and branding |
//! | `commands` | The table of commands, access, upgrades, restores, pruning, verification, and the interfaces for other crates |
//!
//! A subject, such as `shares` or `payouts`, has its command handlers in its root module, its
//! queries in `view.rs` and its consistency checks in `verify.rs`. The root of the crate re-exports
//! the public subjects without their layer, but code in the crate uses the full paths.
//!
//! The layers are one crate because each adds methods to `LedgerView`, which another crate could
//! do only through a trait.
//!
//! # Reading the money
//!
//! Every transfer of funds is in `accounting`, `mining` or `payments`. Read in this order, and
//! leave each `view.rs` for later:
//!
//! | Step | Modules | Contents |
//! |--:|---|---|
//! | 1 | `storage::{state, key::table, record}` | The single table of records. Keys are typed, so reading a record as the wrong type does not compile |
//! | 2 | `storage::{version::rules, outcome, arithmetic}` | The single table of behaviours that depend on the command version, rejections, and rounding |
//! | 3 | `accounting::{accounts, invariant, draft}` | The accounts, the invariants from L1 on, and a command's changes, which are discarded if it is rejected |
//! | 4 | `accounting::{journal, miners}` | Double-entry transfers. An overpayment becomes debt, and funds that an operator moved stay marked until they are paid |
//! | 5 | `accounting::{spendable, fees, losses, recovery}` | What the pool may spend, sets aside for incentives, has lost, and has advanced after a restore |
//! | 6 | `mining::{score, shares, window, reserve}` | What a share earns, and why a batch is credited once |
//! | 7 | `mining::{blocks, strays}` | Weights that are frozen when a block is found, its settlement and its distribution |
//! | 8 | `payments::{payouts, sales, schedule}` | Payment on chain and through a gateway (`docs/internals/sales.md`), and who is due. Sales own the destinations, which `recipients` stores |
//! | 9 | `payments::incentives` | The daily run, which pays rebates and commissions only from the amount set aside, and bonuses only from the bonus pool |
//! | 10 | `payments::{stops, undo, holds, funds, differences}` | Who ends a hold or a pause, what a debit or a hold stops, operators' transfers and imports, and repairs |
//! | 11 | `payments::{settings_change, closure, wallet_move}` | Changing a coin's terms, closing it, and replacing its wallet |
//!
//! `commands::dispatch::table` is the single table of commands, with their handlers, rules, scope,
//! access and effect on approvals. `commands::access` says who may use each command, nested action
//! and setting, and what it does to funds. `commands::verify` recomputes every total from its
//! records, and `commands::archive` replaces old months with summaries
//! (`docs/internals/pruning.md`).
//!
//! # Coins
//!
//! Every key starts with the coin's number. Each kind of record is global or exists once per coin,
//! and `CoinState` presents one coin's records together with the global ones. A command runs under
//! the coin that it names, and reaches other coins through `Draft::in_coin`. Pool-wide commands run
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
//! - Only `mining::shares::schemes` decides how a share is paid.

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
pub use commands::apply::operation::OPERATION_ID_BYTES_MAX;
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
