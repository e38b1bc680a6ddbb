//! Monero for the mining server (`raftpool_stratum`): jobs, proof of work, blocks, and the stratum
//! protocol of XMRig.
//!
//! | module | contents |
//! |---|---|
//! | `coin` | the traits of the server, implemented; [`start`] |
//! | `templates` | requests templates, and decides when jobs are published or withdrawn |
//! | `jobs`, `feed` | the newest job and the age of the others; what the node sees of them |
//! | `hasher`, `work` | RandomX; what a miner hashed, and why it is valid only once |
//! | `block` | submission of a found block |
//! | `messages`, `session` | the protocol: the first parses and writes, the second decides |
//! | [`miner`] | a small miner for the demo and for tests |

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

mod block;
mod coin;
mod feed;
#[doc(hidden)]
pub mod fuzzing;
mod hasher;
mod jobs;
mod messages;
mod metrics;
pub mod miner;
mod session;
mod templates;
mod work;

pub use coin::{MoneroParts, default_config, start};
pub use feed::{Condition, Feed};
pub use hasher::Hasher;
pub use templates::TIP_POLL_INTERVAL;
