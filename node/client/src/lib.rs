//! The client for a node's admin socket, which the command line and the demo share.
//!
//! Start reading at [`admin_client::AdminClient`]. A client is scoped to one coin: [`coin_option`]
//! resolves `--coin`, and [`pool_coin`] has that coin's paths and amounts.

#![forbid(unsafe_code)]

// Replaces the standard printing macros, which panic on a closed pipe.
#[macro_use]
extern crate raftpool_server;

pub mod admin_client;
pub mod coin_option;
pub mod pool_coin;

/// A command line that cannot be run as it stands. Nothing was changed.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct UsageError(pub String);
