//! Tests of the CPU miner and the load generator against scripted pools.

#![forbid(unsafe_code)]
#![allow(clippy::unwrap_used, reason = "a failed step is a failed test")]

mod load;
mod mining;
mod pool;
