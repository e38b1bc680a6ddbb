//! Small utilities that any crate may use. They read no clock.
//!
//! The ledger uses only [`time`] and [`decimal`], which are pure. Their results are part of the
//! replicated state, so they must never change.

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

pub mod backoff;
pub mod decimal;
pub mod durable;
pub mod error;
pub mod pem;
pub mod text;

/// Units of time in milliseconds.
pub mod time {
    pub const MINUTE_MS: u64 = 60_000;
    pub const HOUR_MS: u64 = 60 * MINUTE_MS;
    pub const DAY_MS: u64 = 24 * HOUR_MS;
    pub const WEEK_MS: u64 = 7 * DAY_MS;
}
