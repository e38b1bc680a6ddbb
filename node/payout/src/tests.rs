//! Tests of the payout driver on an output-based chain, against a real in-memory ledger. The tests
//! for nonce-based chains are in the XELIS crate.

mod anchors;
mod chain;
mod concurrent;
mod eviction;
mod fixture;
mod gateways;
mod isolation;
mod recovery;
mod restore;
mod trust;
