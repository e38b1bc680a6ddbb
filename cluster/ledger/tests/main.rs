//! Integration tests of the ledger's public interface.

#![forbid(unsafe_code)]
#![allow(clippy::unwrap_used, reason = "a failed step is a failed test")]

mod access;
mod archive;
mod chain;
mod closure;
mod coins;
mod distribution;
mod earnings;
mod golden;
mod imports;
mod incentives;
mod integrity;
mod memory_cluster;
mod operations;
mod payout_queue;
mod payouts;
mod properties;
mod released;
mod repairs;
mod repayment;
mod reserve;
mod script;
mod scripts;
mod series;
mod statistics;
mod strays;
mod terms;
mod users;
