//! The audit log of operator changes, and the public incidents derived from it.

pub(crate) mod admin;
mod description;
pub mod incident_types;
pub(crate) mod public;
pub mod types;

pub(crate) use description::describe_funds;
