//! Tests this crate with the real payout service and an in-memory ledger.

mod daemon_load;
mod ledger;
mod lending;
mod real;
mod rules;
mod settlement;
mod throughput;
mod trust;
mod wallets;
mod world;

const XMR: u64 = 1_000_000_000_000;
