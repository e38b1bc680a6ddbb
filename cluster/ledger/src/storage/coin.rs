//! Support for several coins in one ledger.
//!
//! Each kind of record is either global or exists once per coin (`key/table.rs`). A `CoinState`
//! presents one coin's records together with the global ones, so that commands and queries can be
//! written for a single coin. `CoinCluster` does the same for the cluster handle.

mod currency;
mod params;

pub use currency::{Amount, Currency};
pub use params::{Coin, CoinId, CoinParams};
