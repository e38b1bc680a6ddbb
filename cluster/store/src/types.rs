//! Type configuration for openraft.

use std::fmt;
use std::sync::Arc;

use raftpool_ledger::command::Command;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command_name;

openraft::declare_raft_types!(
    /// The pool's Raft types. A proposal's response is only its log position; the outcome is read
    /// from the state.
    pub TypeConfig:
        D = Proposal,
        R = (),
        NodeId = u64,
        Node = PoolNode,
);

/// Position of an entry: its index, and the term and node ID of the leader that wrote it.
pub type LogId = openraft::alias::LogIdOf<TypeConfig>;
/// A log entry.
pub type Entry = openraft::alias::EntryOf<TypeConfig>;
/// A node's Raft vote.
pub type Vote = openraft::alias::VoteOf<TypeConfig>;
/// Voters and learners.
pub type Membership = openraft::Membership<u64, PoolNode>;
/// A membership and the entry that set it.
pub type StoredMembership = openraft::alias::StoredMembershipOf<TypeConfig>;
/// The log position and membership that a snapshot covers.
pub type SnapshotMeta = openraft::alias::SnapshotMetaOf<TypeConfig>;

/// Per-node data stored in the membership.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct PoolNode {
    /// Host and port of the peer listener. Empty in a single-node cluster that never had one.
    pub peer_address: String,
    /// Highest node ID that the cluster had used when this was written, or 0. The maximum over all
    /// members applies. It outlives the node with that ID, so that no ID is reused.
    pub ids_up_to: u64,
    /// Certificates of this node that were issued before this time are revoked. In milliseconds
    /// since the Unix epoch, or 0 if none are revoked.
    pub certificates_from_ms: u64,
    /// The node never votes, and is trusted only with its own shares and blocks. Once set, this is
    /// never cleared.
    pub is_mining_only: bool,
    /// The fingerprint of the CA at the time when this node last removed or restricted a member
    /// that may have had its key. It matters only while that CA is trusted.
    pub exposed_authority: Option<[u8; 32]>,
}

/// A command in the Raft log. Clones share the command.
#[derive(Clone, PartialEq)]
pub struct Proposal(Arc<Command>);

impl Proposal {
    pub fn new(command: Command) -> Self {
        Self(Arc::new(command))
    }

    pub fn command(&self) -> &Command {
        &self.0
    }
}

impl fmt::Display for Proposal {
    /// Prints only the command's kind and counts, to keep its contents out of log files.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some(body) = &self.0.body else {
            return write!(f, "no body");
        };
        if self.0.coin != 0 {
            write!(f, "coin {}: ", self.0.coin)?;
        }
        write!(f, "{}", command_name(body))?;
        match body {
            Body::CreditShares(batch) => {
                let shares = batch.shares.len();
                let workers = batch.workers.len();
                write!(f, "(shares: {shares}, workers: {workers})")
            }
            Body::ReservePayout(payout) => write!(f, "(payees: {})", payout.payees.len()),
            Body::SignPayout(payout) => write!(f, "(tx_bytes: {})", payout.tx.len()),
            Body::FinalizeVersion(finalize) => write!(f, "({})", finalize.version),
            Body::RecordRestore(begin) => write!(f, "({})", begin.version),
            Body::PublishNetworkSample(sample) => write!(f, "(blocks: {})", sample.blocks),
            _ => Ok(()),
        }
    }
}

impl fmt::Debug for Proposal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

#[cfg(test)]
mod tests {
    use raftpool_ledger::command::{CreditShares, Share};

    use super::*;

    #[test]
    fn proposal_display_counts_and_hides_the_payload() {
        let share = Share { miner: "xel:secret".into(), ..Share::default() };
        let body = Body::CreditShares(CreditShares { shares: vec![share], ..Default::default() });
        let proposal = Proposal::new(Command { body: Some(body), ..Command::default() });
        assert_eq!(proposal.to_string(), "credit_shares(shares: 1, workers: 0)");
        assert!(!format!("{proposal:?}").contains("secret"));
    }
}
