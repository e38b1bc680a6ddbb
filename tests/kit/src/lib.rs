//! Support code for the tests of every crate.
//!
//! The kit depends only on the ledger, so any crate can have it as a dev-dependency. The ledger's
//! own unit tests must not use the items that name a ledger type, because they are compiled against
//! a second copy of that crate.
//!
//! | Need | Use |
//! |---|---|
//! | A wall clock | [`TestClock`] |
//! | Short timeouts with real sockets | [`hide_stalls`] |
//! | Waiting for a result | [`eventually`], [`with_timeout`] |
//! | A cluster that pauses, fails or is deposed | [`ClusterHooks`] |
//! | A port that is known in advance | [`free_address`] |
//! | Reproducible randomness | [`seed`], [`Random`], [`fuzz()`] |
//! | A slow property that is smaller in `make test` | [`cases`], [`is_full_size`] |
//! | A generated file that is committed | [`assert_up_to_date`] |
//! | The order of a crate's modules | [`Layers`] |
//!
//! `raftpool-xelis-testkit` has a mining server with scripted miners, and `raftpool-tests` runs
//! nodes and commands as processes.

#![forbid(unsafe_code)]
#![allow(clippy::unwrap_used, reason = "a failed step is a failed test")]

mod clock;
mod cluster;
mod files;
mod fuzz;
mod layers;
mod port;
mod random;
mod wait;

pub use clock::{TestClock, hide_stalls};
pub use cluster::ClusterHooks;
pub use files::{assert_contains, assert_up_to_date, copy_all, is_updating, repository_file};
pub use fuzz::fuzz;
pub use layers::Layers;
pub use port::free_address;
pub use random::{Random, cases, is_full_size, seed, setting};
pub use wait::{DEADLINE, eventually, eventually_async, eventually_within, with_timeout};
