//! The fifth layer: payouts, sales, incentives, and the corrections of each.

pub(crate) mod actions;
pub(crate) mod blocker;
pub(crate) mod closure;
pub mod differences;
pub(crate) mod funds;
pub(crate) mod holds;
pub(crate) mod incentives;
pub(crate) mod large;
pub(crate) mod miner_settings;
pub(crate) mod payouts;
pub mod price;
pub mod sales;
pub mod schedule;
pub(crate) mod settings_change;
pub(crate) mod stops;
pub(crate) mod undo;
pub(crate) mod wallet_move;
