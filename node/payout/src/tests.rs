//! The payout driver on a chain of outputs, against a real ledger in memory. The tests on a chain with
//! nonces are those of the XELIS crate.

mod anchors;
mod chain;
mod concurrent;
mod eviction;
mod gateways;
mod isolation;
mod recovery;
mod restore;
mod trust;
mod world;
