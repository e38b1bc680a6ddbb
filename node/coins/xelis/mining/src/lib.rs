//! XELIS support for the mining server (`raftpool_stratum`): jobs, proof of work, block submission
//! and three protocols. Start reading at [`start`].
//!
//! | Module | Contents |
//! |---|---|
//! | `coin` | Implements the server's traits; [`start`] |
//! | `templates`, `jobs`, `parents` | Turn templates into jobs, which are never timestamped before their parents |
//! | `work`, `extra_nonce`, `spelling` | The 112 bytes that a miner hashes; the names of the algorithm |
//! | `block` | Submission of a found block |
//! | `listeners` | Selects a connection's protocol; a stratum listener recognizes Xatum by the first line |
//! | `stratum`, `xatum`, `getwork` | The protocols, each with its encoding (`messages`) and logic (`session`); getwork uses WebSockets |
//! | `work_tracker`, `sent_works` | Look up the job of a complete work, as submitted by Xatum and getwork miners |
//! | `address` | Addresses and signatures |
//!
//! The integration tests of this crate also cover the coin-neutral server.

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

mod address;
mod block;
mod coin;
mod extra_nonce;
#[doc(hidden)]
pub mod fuzzing;
mod getwork;
mod jobs;
mod listeners;
mod offsets;
mod parents;
mod sent_works;
mod spelling;
#[cfg(test)]
mod start_page_tests;
mod stratum;
mod templates;
#[cfg(test)]
mod testing;
mod work;
mod work_tracker;
mod xatum;

pub use address::XelisAddresses;
pub use coin::{XelisDeps, start};
pub use getwork::{GetworkAcceptor, getwork_router};
pub use listeners::{GETWORK, XATUM};
