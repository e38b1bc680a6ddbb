//! The coin's price in a fiat currency.

pub(crate) mod admin;
pub mod types;
