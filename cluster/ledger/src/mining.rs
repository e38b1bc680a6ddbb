//! The third layer: shares and blocks, and what they earn.

pub mod bans;
pub(crate) mod blocks;
pub mod luck;
pub(crate) mod meter;
pub mod network;
pub mod password_names;
pub(crate) mod referred;
pub mod reserve;
pub(crate) mod reserve_forecast;
pub mod retirement;
pub(crate) mod score;
pub mod series;
pub mod shares;
pub(crate) mod strays;
pub mod tokens;
pub mod window;
pub mod worker_state;
pub(crate) mod workers;
