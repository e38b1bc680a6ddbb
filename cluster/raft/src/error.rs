//! Node startup errors.

use std::net::SocketAddr;

use raftpool_base::error::causes;
use raftpool_store::StoreError;

use crate::trust::certificates::CertificateError;

/// An error that prevents a node from starting.
#[derive(Debug, thiserror::Error)]
pub enum RaftNodeError {
    #[error("cannot open the data directory")]
    Store(#[source] StoreError),
    #[error("cannot open the data directory: the task panicked")]
    OpenPanicked,
    /// The node cannot run with its data, and cannot repair it now. No file was changed.
    #[error(
        "the data directory is damaged ({description}) and cannot be repaired automatically \
         ({blocker}): see `raftpool help LedgerUnreadable`"
    )]
    Damaged { description: String, blocker: String },
    #[error("cannot load certificates")]
    Certificates(#[source] CertificateError),
    #[error("cannot listen for peers on {address}")]
    Listen {
        address: SocketAddr,
        #[source]
        source: std::io::Error,
    },
    #[error("cannot set up DNS resolution: {reason}")]
    Resolver { reason: String },
    /// The data directory is empty, but the cluster has already used this node's ID.
    #[error("{}", id_in_use(*node_id, *is_member, *reported_by, *next_node_id))]
    IdInUse {
        node_id: u64,
        /// Whether the ID still belongs to a member.
        is_member: bool,
        reported_by: u64,
        /// The lowest unused ID.
        next_node_id: u64,
    },
    /// The ledger may contain commands that this binary does not support.
    #[error(
        "command version {finalized} is finalized in this data directory, but this binary supports \
         only version {known}: run the newer binary again"
    )]
    NewerCommands {
        /// The ledger's finalized version.
        finalized: u32,
        /// The newest version that this binary supports.
        known: u32,
    },
    /// The timing or size settings are inconsistent.
    #[error("invalid Raft configuration")]
    Config(#[source] openraft::ConfigError),
    /// Consensus stopped immediately, because the recovered state is inconsistent or storage
    /// failed.
    #[error("cannot start consensus: {reason}")]
    Consensus { reason: String },
    #[error("no leader within {timeout_ms} ms: {state}")]
    NoLeader {
        timeout_ms: u64,
        /// The last observed Raft state.
        state: String,
    },
}

fn id_in_use(node_id: u64, is_member: bool, reported_by: u64, next_node_id: u64) -> String {
    let (state, command) = if is_member {
        (
            "is a cluster member, so it has lost its data, including its vote and log",
            format!("raftpool cluster replace {node_id} {next_node_id} ADDRESS"),
        )
    } else {
        (
            "is a former cluster member, and IDs are never reused",
            format!("raftpool cluster add {next_node_id} ADDRESS"),
        )
    };
    format!(
        "the data directory is empty, but node {reported_by} reports that node {node_id} {state}: give \
         this machine a certificate and node.id for node {next_node_id} (`raftpool cluster issue \
         {next_node_id}`), start it, and run `{command}` on a member"
    )
}

/// Like [`raftpool_base::error::chain`], but without repeats, because the transport's libraries
/// include the source in their own message.
pub(crate) fn chain(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    for cause in causes(error).map(ToString::to_string) {
        if !text.ends_with(&cause) {
            text = format!("{text}: {cause}");
        }
    }
    text
}
