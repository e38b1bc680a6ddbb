//! The coin's chain and its transaction fees.

pub(crate) mod next_block;
pub(crate) mod public;
pub mod types;
