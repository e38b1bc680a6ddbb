//! Miners: details, rankings, rewards, earnings and search.

pub(crate) mod admin;
pub mod admin_types;
pub(crate) mod earnings;
pub mod history;
pub(crate) mod next_payout;
pub(crate) mod public;
pub(crate) mod ranking;
pub(crate) mod readers;
pub mod rejection_types;
pub(crate) mod stats;
pub mod types;
