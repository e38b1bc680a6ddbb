//! Mining tokens.

pub(crate) mod admin;
pub mod types;
