//! The types openraft is instantiated with, pinned in one place.

use std::fmt;
use std::sync::Arc;

use raftpool_ledger::command::Command;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command_name;

openraft::declare_raft_types!(
    /// Raft as this pool uses it: nodes by number, and commands, each of which is answered with its
    /// place in the log. What came of it there is known to the state.
    pub TypeConfig:
        D = Proposal,
        R = (),
        NodeId = u64,
        Node = PoolNode,
);

/// Position of an entry: term and node of the leader that wrote it, and its index.
pub type LogId = openraft::alias::LogIdOf<TypeConfig>;
/// One entry of the log.
pub type Entry = openraft::alias::EntryOf<TypeConfig>;
/// What this node has voted for.
pub type Vote = openraft::alias::VoteOf<TypeConfig>;
/// Voters and learners.
pub type Membership = openraft::Membership<u64, PoolNode>;
/// A membership and the entry that set it.
pub type StoredMembership = openraft::alias::StoredMembershipOf<TypeConfig>;
/// What a snapshot covers.
pub type SnapshotMeta = openraft::alias::SnapshotMetaOf<TypeConfig>;

/// How a member of the cluster is reached.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct PoolNode {
    /// Host and port of its peer listener; empty in a cluster of one that never had one.
    pub peer_address: String,
    /// The largest node id the cluster had ever seen when this was written, or 0; the largest of
    /// all members counts. It outlives the node that had the id, so that no id is given twice.
    pub ids_up_to: u64,
    /// Certificates of this node that were made before this time, in milliseconds since the Unix epoch,
    /// are revoked; 0 when none are.
    pub certificates_from_ms: u64,
}

/// A command on its way through the log. Cloning it shares the command.
#[derive(Clone, PartialEq)]
pub struct Proposal(Arc<Command>);

impl Proposal {
    /// Wraps a command.
    pub fn new(command: Command) -> Self {
        Self(Arc::new(command))
    }

    /// The command.
    pub fn command(&self) -> &Command {
        &self.0
    }
}

impl fmt::Display for Proposal {
    /// Names the kind and counts: what is inside is nobody's business in a log file.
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
                let (shares, workers) = (batch.shares.len(), batch.workers.len());
                write!(f, "(shares: {shares}, workers: {workers})")
            }
            Body::ReservePayout(payout) => write!(f, "(payees: {})", payout.payees.len()),
            Body::SignPayout(payout) => write!(f, "(tx_bytes: {})", payout.tx.len()),
            Body::FinalizeVersion(finalize) => write!(f, "({})", finalize.version),
            Body::BeginAnew(begin) => write!(f, "({})", begin.version),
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
