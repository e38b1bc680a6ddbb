//! The operator's summary of payouts, stray blocks, settings and recent changes.

pub(crate) mod admin;
pub mod types;
