//! The list of the pool's coins.

pub(crate) mod public;
pub mod types;
