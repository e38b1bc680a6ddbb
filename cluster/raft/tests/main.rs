//! In-process tests of single nodes and clusters.

#![forbid(unsafe_code)]
#![allow(clippy::unwrap_used, reason = "a failed step is a failed test")]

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
mod traffic;
mod versions;
