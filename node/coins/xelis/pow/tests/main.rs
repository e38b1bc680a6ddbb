//! Tests XelisHash against the official vectors, and its two implementations against each other.

#![forbid(unsafe_code)]
#![allow(clippy::unwrap_used, reason = "a failed step is a failed test")]

mod agreement;
mod vectors;
