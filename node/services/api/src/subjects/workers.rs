//! A miner's workers.

pub(crate) mod admin;
pub mod admin_types;
pub(crate) mod readers;
pub mod types;
