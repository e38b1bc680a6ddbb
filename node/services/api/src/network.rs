//! The coin's chain and its transaction fees.

pub(crate) mod public;
pub mod types;
