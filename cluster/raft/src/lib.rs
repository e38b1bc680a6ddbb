//! Consensus: openraft on top of the store, behind the ledger's cluster handle.
//!
//! [`RaftNode::start`] opens the data directory, and recovers it or bootstraps a single-node
//! cluster. With [`PeerSettings`], the node is or becomes a member of a larger cluster, in which
//! any node accepts proposals and members are added and removed at run time. The node implements
//! [`raftpool_ledger::Cluster`], so other crates do not depend on Raft.
//!
//! | Module | Contents |
//! |---|---|
//! | `requests` | Proposals and linearizable reads |
//! | `network` | The peer transport, which is gRPC over mutual TLS, and other crates' requests |
//! | `membership` | Joining, changes of the members and their addresses, and command versions |
//! | `failover` | Tests and times the links, and decides when leadership moves |
//! | `trust` | Certificates, their renewal, and the rotation of the CA |
//! | `repair` | Finds damaged, lost or diverged data, and replaces it when that is safe |
//!
//! The response to a proposal is its position in the log, and the proposing node reads the outcome
//! from its own ledger.
//!
//! # Invariants
//!
//! - A proposal error states whether the command may be in the log: "not accepted", "unknown" or
//!   "stopped". [`ProposeError::Stopped`](raftpool_ledger::cluster::ProposeError::Stopped) means
//!   only that the process must exit; the command may still be applied, so it can be repeated only
//!   with the same IDs.
//! - A peer's identity comes from its certificate, and a call that claims another identity is
//!   rejected before it is processed.
//! - A mining-only node is denied every call that `network::gate` does not list, and its responses
//!   decide nothing (guarantee P16).
//! - An empty node does not participate or vote until it bootstraps a cluster or is admitted under
//!   an unused ID, because it could be a member that lost its disk.
//! - Data from a peer is fully validated before it changes this node's state.
//! - Every call has a deadline.
//! - openraft's types are not exposed outside the crate.

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

mod backup;
mod config;
mod error;
mod failover;
mod membership;
mod monitor;
mod network;
mod node;
mod repair;
mod requests;
mod status;
mod trust;

#[cfg(test)]
mod testing;

pub use config::{LogPolicy, PeerSettings, RaftNodeConfig};
pub use error::RaftNodeError;
pub use failover::timing::Timing;
pub use membership::Member;
pub use membership::mining_only::MINING_ONLY_NAME;
pub use network::enrollment::{
    Enrollment, EnrollmentError, Inviter, expect_greeting, send_greetings,
};
pub use network::peer_rpc::{NodeStatus, PeerService};
pub use network::{Connection, Incoming, Transport};
pub use network::{InvalidAddress, PeerAddress, PeerRpcError, ResolvePeerError, resolve_peer};
pub use node::RaftNode;
pub use raftpool_store::{Identity, LatencyHistogram, LogStatus, StateStatus, stored_identity};
pub use requests::leader::ChangeError;
pub use status::{PeerStatus, ProposalCounts, RaftStatus, Role};
pub use trust::certificates::{
    self, CertificateAuthority, CertificateError, CertificateOptions, PeerName, certified_name,
};
pub use trust::rotation::{CONSENT_LIFETIME, Rotation};
