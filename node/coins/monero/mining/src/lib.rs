//! Monero support for the mining server (`raftpool_stratum`): jobs, proof of work, block submission
//! and XMRig's stratum protocol. Start reading at [`start`].
//!
//! | Module | Contents |
//! |---|---|
//! | `coin` | Implements the server's traits; [`start`] |
//! | `templates` | Requests templates, and decides when jobs are published or withdrawn |
//! | `jobs`, `feed` | The newest job and the age of the others; the node's view of them |
//! | `hasher`, `work` | RandomX; what a miner hashed, and why it is valid only once |
//! | `block` | Submission of a found block |
//! | `messages`, `session` | The protocol's encoding and its logic |
//! | [`miner`] | A small miner for the demo and for tests |
//!
//! # Invariants
//!
//! - Every job sent has its own extra nonce, so its work is valid on only one connection and at one
//!   difficulty.
//! - A hasher failure never counts against a miner.
//! - Without a supported template or a hasher there are no jobs, and no miner stays connected.
//! - The reward in a share excludes fees.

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

pub use coin::{MoneroDeps, start};
pub use feed::{Feed, FeedStatus};
pub use hasher::Hasher;
