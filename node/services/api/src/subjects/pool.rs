//! Pool-wide statistics.

pub(crate) mod admin;
pub(crate) mod public;
pub(crate) mod readers;
pub(crate) mod summary;
pub mod types;
