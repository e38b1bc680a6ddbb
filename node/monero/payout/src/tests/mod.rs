//! The crate with the real payout service and a ledger in memory.

mod ledger;
mod lending;
mod real;
mod rules;
mod settlement;
mod throughput;
mod world;

const XMR: u64 = 1_000_000_000_000;
