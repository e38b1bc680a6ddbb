//! The daemons of every node, for every node.
//!
//! [`ClusterDaemons`] acts as a single daemon. It reads from this node's own daemons, and from another
//! node's when none of its own answers. Blocks and transactions go to the daemons of all nodes at the
//! same time. [`DaemonServer`] is the other end: it answers other nodes, from this node's own daemons
//! only, so that no question travels twice.
//!
//! "Not known" from another node may mean that its daemon is behind, so all nodes are asked before it
//! is believed. Payouts need it to go on without a local daemon (promise P10), and it never moves money:
//! it leads to a resend, or to a decision that every trusted daemon must share.

mod cluster;
mod codec;
mod kind;
mod others;
mod peer;
mod server;
mod standing;

#[cfg(test)]
mod tests;

pub use cluster::ClusterDaemons;
pub use server::DaemonServer;
