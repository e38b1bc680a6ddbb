//! In-process tests of single nodes and clusters.

#![deny(unsafe_code)]
#![allow(clippy::unwrap_used, reason = "a failed step is a failed test")]

#[path = "../../store/tests/bad_sectors.rs"]
mod bad_sectors;
mod cluster;
mod coins;
mod common;
mod damage;
mod discovery;
mod distance;
mod divergence;
mod elections;
mod joining;
mod kill;
mod links;
mod node;
mod outcomes;
mod reverted;
mod stalls;
mod succession;
mod traffic;
mod versions;
