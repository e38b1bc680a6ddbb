//! The interfaces through which the node provides what is not in the ledger.

pub mod control;
pub(crate) mod info;
pub mod types;
