//! Gives every node access to the daemons of all nodes.
//!
//! [`ClusterDaemons`] acts as a single daemon. It reads from this node's own daemons, and from
//! another node's if none of them is healthy. Blocks and transactions are sent to the daemons of all
//! nodes concurrently. [`DaemonServer`] is the serving side. It uses only this node's own daemons,
//! so that no request is forwarded twice.
//!
//! A "not found" from another node may only mean that its daemon is behind, so all nodes are
//! queried before it is accepted. Payouts need this result to continue without a local daemon
//! (guarantee P10). It never moves funds: it leads either to a resend or to a decision that every
//! trusted daemon must confirm.

mod call_kind;
mod cluster;
mod codec;
mod peer;
mod peer_health;
mod remotes;
mod server;

#[cfg(test)]
mod tests;

pub use cluster::ClusterDaemons;
pub use server::DaemonServer;
