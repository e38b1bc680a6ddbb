//! The ledger's archive: immutable Parquet files with the history that was pruned from the state.
//!
//! [`ArchiveDirectory`] is one node's copy, which the ledger's views read.
//! The ledger defines the tables and records every file's hash; `format` stores rows without
//! interpreting them.
//! A [`Keeper`] for each coin repairs the node's files (`keeper::local`).
//! On the leader, it also seals, stores and prunes the segments that are due (`keeper::leader`).
//!
//! # Invariants
//!
//! - A copy counts only after its node has compared its hash and its rows with that node's own ledger.
//! - Pruning needs copies on a majority of the current voters, and in the remote storage if there is
//!   one.
//! - A file gets its name only after it is complete, verified and synced, and no archive file is ever
//!   deleted.
//! - Every round starts from the ledger and the files, so any leader can continue from any step.

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

mod cache;
mod directory;
mod error;
mod format;
mod keeper;
mod peers;
mod segment;

pub use directory::ArchiveDirectory;
pub use error::Failure;
pub use keeper::{Keeper, KeeperParts, Report, Step, StepHook};
pub use peers::{Holdings, Members, Peers};
