//! Tests the Monero mining server over real connections, with an in-memory ledger and fake daemons.

#![forbid(unsafe_code)]
#![allow(clippy::unwrap_used, reason = "a failed step is a failed test")]

mod blocks;
mod crowds;
mod fakes;
mod feed;
mod fuzz;
mod harness;
mod latency;
mod mistakes;
mod password_names;
mod protocol;
mod randomx;
mod rentals;
mod shares;
