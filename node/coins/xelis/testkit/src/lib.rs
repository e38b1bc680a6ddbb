//! A XELIS mining server and scripted miners, for tests that use real TCP, real hashing and the real
//! ledger in memory.
//!
//! Start with [`Pool`], which runs the server, and [`Client`], a stratum miner that a test controls
//! line by line. [`emulators`] behave like known miners, and also run against real nodes.
//!
//! Use this crate only in integration tests: the unit tests of the crates that it depends on are
//! compiled against a second copy of their crate.

#![forbid(unsafe_code)]
#![allow(clippy::unwrap_used, reason = "a failed step is a failed test")]

pub mod attack;
mod client;
pub mod emulators;
pub mod getwork;
pub mod mistakes;
mod pool;
pub mod tls;
pub mod xatum;

pub use client::*;
pub use pool::*;
