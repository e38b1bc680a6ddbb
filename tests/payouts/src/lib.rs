//! The test world for payouts: a pool with a real in-memory ledger, whose control loops a test
//! steps, on a fake chain.
//!
//! | Module | Contents |
//! |---|---|
//! | `pool` | [`TestPool`], the fixture for any chain |
//! | `node` | [`Node`], one control loop with its alarms |
//! | `operator` | The steps that the runbooks share |
//! | [`nonces`] | A chain with nonces: a fake XELIS daemon and wallet behind the real adapter |
//! | [`outputs`] | A chain with outputs, which can follow a real coin's rules |
//!
//! What miners have earned is not modelled here, so that tests cannot share a mistake in it.

#![forbid(unsafe_code)]
#![allow(clippy::unwrap_used, reason = "a failed step is a failed test")]
#![allow(clippy::new_without_default, reason = "a test names the fixture that it creates")]

mod node;
pub mod nonces;
mod operator;
pub mod outputs;
mod pool;

pub use node::{Node, catch_kill, kill};
pub use pool::{Endpoints, START_MS, TestPool};
