//! Time series of shares and work.

pub(crate) mod public;
pub mod types;
