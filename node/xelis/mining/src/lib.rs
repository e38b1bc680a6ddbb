//! XELIS for the mining server (`raftpool_stratum`): jobs, proof of work, blocks and three protocols.
//!
//! | module | contents |
//! |---|---|
//! | `coin` | the traits of the server, implemented; [`start`] |
//! | `templates`, `jobs`, `parents` | templates become jobs, never timestamped before their parents |
//! | `work`, `extra_nonce`, `spelling` | the 112 bytes that a miner hashes; the names of the algorithm |
//! | `block` | submission of a found block |
//! | `listeners` | which protocol serves a connection |
//! | `stratum`, `xatum`, `getwork` | the protocols: `messages` parses and writes, `session` decides |
//! | `works`, `sent_works` | the job of a complete work, as Xatum and getwork miners return it |
//! | `address` | addresses and signatures |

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
mod works;
mod xatum;

pub use address::XelisAddresses;
pub use coin::{XelisParts, start};
pub use getwork::{GetworkDoor, getwork_router};
pub use listeners::{GETWORK, XATUM};
