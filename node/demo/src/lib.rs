//! The commands for trying and load-testing a pool. None of them runs in a production node.
//!
//! Start reading at [`demo`], which runs a complete pool on one machine. [`devnet`] serves a
//! simulated XELIS network, and [`loadgen`] emulates miners.

#![forbid(unsafe_code)]

// Replaces the standard printing macros, which panic on a closed pipe.
#[macro_use]
extern crate raftpool_server;

pub mod demo;
pub mod devnet;
pub mod loadgen;
