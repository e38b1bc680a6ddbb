//! The list of the pool's coins.

pub(crate) mod admin;
pub(crate) mod public;
pub mod types;
