//! XELIS proof of work: three versions of XelisHash, 256-bit difficulty, and targets.
//!
//! Start with [`Hasher`], which hashes 112 bytes of block work, and [`Target`], which decides
//! whether the hash is a solution. Version 1 comes from the upstream crate. Versions 2 and 3 have
//! two implementations: `portable` follows the specification, and `fast` uses optimized divisions
//! and square roots.
//!
//! # Invariants
//!
//! - Both implementations produce the same bytes for every input, including the algorithm's quirks:
//!   the square root of version 3 is inexact for the largest numbers (see `arithmetic`).
//! - No input causes a panic.
//! - No plain operator relies on wrapping, so the crate can be built with overflow checks.
//! - The crate has no knowledge of blocks, jobs or networks.

#![deny(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

// In reading order: basic types, the entry point, then the implementation.
mod error;

mod algorithm;

mod difficulty;

mod hasher;

mod scratchpad;

mod arithmetic;

mod portable;

mod fast;

pub mod bench;

pub use algorithm::Algorithm;
pub use difficulty::{Difficulty, Target};
pub use error::PowError;
pub use hasher::Hasher;

/// Length in bytes of the block work that is hashed (a `MinerWork`).
pub const WORK_SIZE: usize = 112;
