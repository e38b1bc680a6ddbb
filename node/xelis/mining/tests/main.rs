//! Integration tests and fuzz targets for the mining protocols.

#![forbid(unsafe_code)]
#![allow(clippy::unwrap_used, reason = "a failed step is a failed test")]

mod emulators;
mod fuzz;
mod stratum;

use stratum::harness;
