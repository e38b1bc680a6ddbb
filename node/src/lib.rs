//! The `raftpool` binary as a library: configuration, wiring and command line.
//!
//! Only this crate reads files of configuration, the environment, the wall clock and randomness,
//! and hands them down. Read it in this order: [`command`], [`node`].

#![forbid(unsafe_code)]

// First: its macros take the place of the standard ones in what follows.
#[macro_use]
mod output;

mod admin_client;
mod amount;
mod arguments;
mod backup;
mod clock;
mod coin_option;
pub mod coins;
pub mod command;
pub mod config;
mod disk;
mod dns;
mod doctor;
pub mod embedded;
mod files;
pub mod hasher;
mod https;
pub mod node;
mod owner;
mod pool_coin;
pub mod process;
mod progress;
mod recovery;
mod stop;
pub mod system;
mod verifier;
mod words;
