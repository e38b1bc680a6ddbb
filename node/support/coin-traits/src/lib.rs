//! The traits that a coin implements: [`Addresses`], [`Mining`] and those in [`payout`].
//!
//! The mining server, the payout service and the API access a coin only through these traits.

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

mod address;
mod mining;
pub mod payout;
mod status;

pub use address::Addresses;
pub use mining::{CountSubmission, FoundBlock, HashError, Job, Mining, Payees};
pub use status::{Condition, DaemonState, TemplateInfo};
