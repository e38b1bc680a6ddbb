//! A CPU miner for `raftpool miner` and the demo, and a load generator.
//!
//! [`Miner::start`] hashes on its own threads, away from the network runtime, and keeps one stratum
//! connection to the first pool that responds.
//! Start reading at [`MinerConfig`] and `protocol`, then `connection`, `failover` and `hashing`.
//!
//! [`load`] emulates thousands of miners without hashing.
//! It schedules shares in advance and measures latency from the scheduled time, so a slow pool cannot
//! hide its latency by slowing the test (coordinated omission).
#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

mod config;

mod stats;

mod events;

mod protocol;

mod lines;

mod connection;

mod job;

mod hashing;

mod session;

mod failover;

mod miner;

pub mod load;

pub use config::{MinerConfig, MinerError, PoolAddress, Timing};
pub use events::{MinerEvent, Severity};
pub use miner::Miner;
pub use stats::{MinerStats, status_line};
