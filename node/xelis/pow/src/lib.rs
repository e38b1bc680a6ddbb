//! The proof of work of XELIS: three versions of XelisHash, 256-bit difficulty, and targets.
//!
//! [`Hasher`] hashes a 112-byte work, and [`Target`] decides whether the hash is a solution.
//! Version 1 comes from the published crate.
//! Versions 2 and 3 have two implementations: `portable` follows the specification, and `fast` uses the
//! divisions and square roots that a processor computes quickly.
//!
//! # Invariants
//!
//! - Both implementations produce the same bytes for every input, including the algorithm's quirks: the
//!   square root of version 3 is inexact for the largest numbers (see `arithmetic`).
//! - No input causes a panic.
//! - No plain operator relies on wrapping, so the crate can be built with overflow checks.
//! - The crate has no knowledge of blocks, jobs or networks.

#![deny(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

// In reading order: names and numbers, the entry point, then how it is done.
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
