//! RandomX hashing in a separate, supervised process.
//!
//! RandomX is C++ code that generates machine code at run time and needs gigabytes of memory.
//! Running it in the hasher process isolates the Raft log from crashes and out-of-memory kills, and
//! lets the node keep systemd's `MemoryDenyWriteExecute`.
//!
//! This crate contains both ends of the Unix socket between the two processes. Start reading at
//! [`HasherPool`] for the node and at [`serve`] for the hasher.
//!
//! | Module | Contents |
//! |---|---|
//! | `pool` | [`HasherPool`], the node's blocking client |
//! | `pool::supervisor` | Restarts a hasher that exits or hangs |
//! | `child` | [`serve`], the main function of `raftpool hasher` |
//! | `child::plan` | Decides which datasets fit in memory |
//! | `protocol` | The messages between the node and the hasher |
//! | `engine` | Wraps the RandomX library, and is the only module with unsafe code |
//!
//! # Invariants
//!
//! - The node's process never runs RandomX.
//! - A hash request never creates a seed.
//! - A hasher computes nothing before it has passed a known-answer test, and exits when its
//!   connection closes.

#![deny(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

pub mod bench;
mod child;
mod engine;
mod memory;
mod pool;
mod protocol;
mod seeds;

pub use child::{ServeError, serve};
pub use engine::EngineError;
pub use pool::{HashError, HasherPool, Launcher, Settings, StartError, Status};

/// The key from which RandomX derives its cache and dataset: the hash of an earlier block.
pub type Seed = [u8; 32];

/// A RandomX hash, in the byte order that the algorithm produces.
pub type Hash = [u8; 32];

/// Maximum size of a hash input. A Monero hashing blob is about 76 bytes.
pub const BLOB_BYTES_MAX: usize = 1024;

/// Maximum number of hashing threads.
pub const THREADS_MAX: usize = 128;

/// A version of the hash function. All versions share a seed's cache and dataset.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Algorithm {
    /// RandomX v1, which miners call `rx/0`.
    RandomXV1,
}

/// The hasher's trade-off between memory and speed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Mode {
    /// Fast mode while enough memory is available, and light mode otherwise.
    #[default]
    Auto,
    /// Hashes with a 256 MiB cache per seed.
    Light,
    /// Hashes with a 2,080 MiB dataset, several times as fast as light mode.
    Fast,
}
