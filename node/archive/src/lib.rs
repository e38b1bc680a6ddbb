//! The ledger's archive: immutable Parquet files with the history that has left the state.
//!
//! [`ArchiveDirectory`] is one node's copy, through which the ledger's views read. A [`Keeper`] for
//! each coin keeps that copy complete and, on the leader, archives and prunes the segments that are due.
//! The ledger defines the tables and records every file's hash; this crate does not interpret rows.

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
