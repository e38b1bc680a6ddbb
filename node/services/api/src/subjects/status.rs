//! The operator's summary of payouts, stray blocks, settings and recent changes.

mod readers;
pub mod types;
