//! A miner's workers.

pub(crate) mod admin;
pub(crate) mod readers;
pub mod types;
