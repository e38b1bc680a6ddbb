//! Consensus: openraft on top of the store, behind the ledger's cluster handle.
//!
//! [`RaftNode::start`] opens the data directory, and recovers it or bootstraps a single-node
//! cluster. With [`PeerSettings`], the node is or becomes a member of a larger cluster, in which
//! any node accepts proposals and members are added and removed at run time. The node implements
//! [`raftpool_ledger::Cluster`], so other crates do not depend on Raft.
//!
//! | Module | Contents |
//! |---|---|
//! | `network`, `certificates` | The peer transport, which is gRPC over mutual TLS, and the authentication of peers |
//! | `renewal`, `rotation` | Replace a node's certificate, and the cluster's CA |
//! | `joining` | Joining a cluster |
//! | `enrollment` | Carries the request with which a host without a certificate redeems an invitation |
//! | `leader` | Runs an operation on the leader, whether local or remote |
//! | `propose`, `read`, `change` | Those operations: proposals, linearizable reads and membership changes |
//! | `mining_only` | Restricts a learner to mining, and checks what such a node proposes and reports |
//! | `commit_check` | Checks that this node can commit and is current |
//! | `peer_rpc` | Carries other crates' requests as opaque bytes |
//! | `succession` | Replaces a leader that has exited or is silent, after the times from `timing` |
//! | `failover` | Decides whether this node gives way or stands for election; `failover::rules` has the rules |
//! | `peers` | One record for each other member: the results of pings, and its report |
//! | `peer_contact` | Keeps connections open, tests them, and logs when a peer goes and returns |
//! | `outdated` | Rejects peers that are older than the previous release |
//! | `links` | Reports which members reach each other, and checks that before a promotion |
//! | `replicas`, `vote_floor` | Detect and repair a follower that has lost acknowledged entries |
//! | `stall` | Stops the node if a disk operation hangs |
//! | `scrub`, `repair` | Verify the stored data, and replace damaged data when that is safe |
//! | `divergence` | Compares the nodes' ledger digests at every 64th entry |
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

mod config;

mod timing;

mod node;

mod joining;

mod enrollment;

mod leader;

mod propose;

mod admission;

mod read;

mod commit_check;

mod handle;

mod membership;

mod member_registry;
mod mining_only;

mod leader_contact;

mod succession;

mod failover;

mod peers;

mod peer_contact;

mod outdated;

mod links;

mod replicas;

mod vote_floor;

mod discovery;

mod duplicate_node;

mod renewal;

mod rotation;

mod change;

mod version;

mod monitor;

mod stall;

mod scrub;

mod repair;

mod divergence;

mod status;

mod peer_rpc;

mod backup;

pub mod certificates;

mod network;

mod dry_run;
mod error;

#[cfg(test)]
mod testing;

pub use certificates::{
    CertificateAuthority, CertificateError, CertificateOptions, PeerName, certified_name,
};
pub use config::{LogPolicy, PeerSettings, RaftNodeConfig};
pub use enrollment::{Enrollment, EnrollmentError, Inviter, expect_greeting, send_greetings};
pub use error::RaftNodeError;
pub use leader::ChangeError;
pub use membership::Member;
pub use mining_only::MINING_ONLY_NAME;
pub use network::{Connection, Incoming, Transport};
pub use network::{InvalidAddress, PeerAddress, PeerRpcError, ResolvePeerError, resolve_peer};
pub use node::RaftNode;
pub use peer_rpc::{NodeStatus, PeerService};
pub use raftpool_store::{Identity, LatencyHistogram, LogStatus, StateStatus, stored_identity};
pub use rotation::{CONSENT_LIFETIME, Rotation};
pub use status::{PeerStatus, ProposalCounts, RaftStatus, Role};
pub use timing::Timing;
