//! Node status for metrics and operators.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use openraft::ServerState;
use openraft::type_config::async_runtime::watch::WatchReceiver;
use raftpool_ledger::cluster::{Leadership, read};
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{COMMAND_FORMAT, Cluster};
use raftpool_store::{LogStatus, StateStatus};

use crate::network::{checkpoint_messages, member_message, peer};
use crate::node::RaftNode;

/// A node's role in its cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    Leader,
    /// A voter that follows the leader.
    Follower,
    Candidate,
    /// A non-voting member.
    Learner,
    Stopped,
}

impl Role {
    /// Returns the name used in metrics and tables.
    pub fn name(self) -> &'static str {
        match self {
            Self::Leader => "leader",
            Self::Follower => "follower",
            Self::Candidate => "candidate",
            Self::Learner => "learner",
            Self::Stopped => "stopped",
        }
    }
}

/// Number of proposals by result since the node started.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct ProposalCounts {
    /// Committed and applied.
    pub committed: u64,
    /// Not accepted into the log.
    pub not_accepted: u64,
    /// The outcome is unknown.
    pub unknown: u64,
    /// Failed because the node had stopped.
    pub stopped: u64,
}

/// A node's status at one point in time.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RaftStatus {
    pub role: Role,
    /// Current term and leader.
    pub leadership: Leadership,
    pub voters: Vec<u64>,
    /// The voter sets of an unfinished change, each of which must give its majority. Otherwise empty.
    pub joint_voters: Vec<Vec<u64>>,
    pub learners: Vec<u64>,
    pub last_log_index: Option<u64>,
    /// Highest index known to be committed.
    pub committed_index: Option<u64>,
    pub applied_index: Option<u64>,
    /// Highest index covered by a snapshot.
    pub snapshot_index: Option<u64>,
    /// Highest index purged from the log.
    pub purged_index: Option<u64>,
    /// Number of proposals waiting to be committed.
    pub in_flight: u64,
    /// Size of the in-flight proposals, each counted in steps of 1 KiB.
    pub in_flight_bytes: u64,
    pub proposals: ProposalCounts,
    /// Log statistics. All zero after shutdown.
    pub log: LogStatus,
    pub state: StateStatus,
    /// Whether this node is a cluster member. `false` for a joining node until it is added.
    pub joined: bool,
    /// Status of the peer endpoint, or `None` for a standalone node.
    pub peer: Option<PeerStatus>,
    /// Describes how this node's ledger differs from its peers'. Set if the correct ledger cannot
    /// be determined, or if this one is wrong and the node stops. Persists until restart, unless a
    /// majority of voters turns out to agree with this node.
    pub divergence: Option<String>,
    /// Highest index at which the ledgers of all responding peers matched this one.
    pub compared_index: Option<u64>,
    /// Highest usable command version as of the applied index, or 0 if the state cannot be read.
    pub finalized_version: u32,
    /// Set if another process has this node's identity, for example after its disk was copied.
    pub duplicate: Option<String>,
    /// Describes the command that this node, as leader, recently rejected because it cannot be
    /// applied.
    pub failed_dry_run: Option<String>,
    /// The reason why peers cannot reach this node.
    pub address_problem: Option<String>,
    /// Round-trip time to each other member that responded recently.
    pub round_trips: BTreeMap<u64, Duration>,
    /// Describes damage to the stored data that has not been repaired yet, and what prevents that.
    pub damage: Option<String>,
    /// The directories in which repairs have kept damaged data.
    pub damaged_copies: Vec<PathBuf>,
    /// The reason why the node has stopped.
    pub stopped: Option<String>,
}

/// Status of a node's peer endpoint and certificates.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PeerStatus {
    /// Listen address, or `None` after shutdown.
    pub listening: Option<SocketAddr>,
    /// Host and port advertised to peers.
    pub address: String,
    /// Expiry of the node certificate, in milliseconds since the Unix epoch.
    pub certificate_expires_at_ms: u64,
    /// Earliest expiry of a trusted CA, in milliseconds since the Unix epoch.
    pub authority_expires_at_ms: u64,
    /// Number of times the certificates were loaded, including at startup.
    pub certificate_generation: u64,
    /// The reason why a due renewal failed.
    pub renewal_problem: Option<String>,
    /// The reason why the certificate files cannot be loaded. Set only after the failure has
    /// persisted for a while.
    pub reload_problem: Option<String>,
}

impl RaftNode {
    /// Returns the longest round-trip time between nodes over which the cluster can commit. A
    /// slower link counts as missing.
    pub fn round_trip_max(&self) -> Duration {
        self.config.timing.round_trip_max()
    }

    /// Returns this node's status. Cheap enough to call on every scrape.
    pub fn status(&self) -> RaftStatus {
        let stopped = self.stop_reason();
        let state = self.reader.status();
        let compared = self.divergence_status.lock().clone();
        let leadership = self.leadership();
        // Clone the metrics to avoid a deadlock. A borrow holds a read lock, and a waiting writer
        // blocks new readers, so a second borrow in the calls below could wait for Raft while Raft
        // waits for the first.
        let metrics = self.raft.metrics().borrow_watched().clone();
        let role = match metrics.state {
            _ if stopped.is_some() => Role::Stopped,
            ServerState::Learner => Role::Learner,
            ServerState::Follower => Role::Follower,
            ServerState::Candidate => Role::Candidate,
            ServerState::Leader => Role::Leader,
            ServerState::Shutdown => Role::Stopped,
        };
        let index = |log_id: Option<raftpool_store::LogId>| log_id.map(|log_id| log_id.index());
        let membership = metrics.membership_config.membership();
        RaftStatus {
            role,
            leadership,
            voters: membership.voter_ids().collect(),
            joint_voters: match membership.get_joint_config().as_slice() {
                [] | [_] => Vec::new(),
                sets => sets.iter().map(|set| set.iter().copied().collect()).collect(),
            },
            learners: membership.non_write_voter_ids().collect(),
            last_log_index: metrics.last_log_index,
            committed_index: index(metrics.local_committed),
            // openraft's metrics lag behind the state that readers already see.
            applied_index: state.applied_index,
            snapshot_index: index(metrics.snapshot),
            purged_index: index(metrics.purged),
            in_flight: self.admission.in_flight(),
            in_flight_bytes: self.admission.in_flight_bytes(),
            proposals: self.admission.counts(),
            log: self.log_status().unwrap_or_default(),
            state,
            joined: membership.get_node(&self.config.identity.node_id).is_some(),
            peer: self.peer_status(),
            divergence: compared.divergence,
            compared_index: compared.index,
            finalized_version: self.finalized_version().map_or(0, |finalized| finalized.version),
            duplicate: self.duplicate_warning(),
            failed_dry_run: self.failed_dry_run.recent(),
            address_problem: self.address_problem(),
            round_trips: self.registry.round_trips(),
            damage: self.damage_report(),
            damaged_copies: self.repairs.copies(),
            stopped,
        }
    }

    /// Returns the status message for peers.
    pub(crate) fn status_message(&self) -> peer::StatusResponse {
        let status = self.status();
        let head = read(self, |state| {
            let view = LedgerView::new(state);
            Ok((view.digest()?, view.index()?))
        });
        let (digest, digest_index) = head.unwrap_or_default();
        let members_index = self.members_index();
        let members = self.members_here();
        // If the membership changed in between, omit its index so that peers draw no conclusions
        // from the member list.
        let is_unchanged = self.members_index() == members_index;
        let certificates = self.certificates.as_ref();
        peer::StatusResponse {
            node_id: self.config.identity.node_id,
            command_format: COMMAND_FORMAT,
            is_initialized: self.is_initialized(),
            role: status.role.name().to_owned(),
            term: status.leadership.term,
            leader_id: status.leadership.leader_id.unwrap_or(0),
            last_log_index: status.last_log_index.unwrap_or(0),
            committed_index: status.committed_index.unwrap_or(0),
            applied_index: status.applied_index.unwrap_or(0),
            digest: digest.to_vec().into(),
            digest_index,
            members: members.iter().map(member_message).collect(),
            checkpoints: checkpoint_messages(&self.reader.checkpoints()),
            ids_up_to: self.ids_up_to(),
            members_index: if is_unchanged { members_index } else { 0 },
            command_version: self.config.command_version,
            finalized_version: status.finalized_version,
            is_damaged: status.damage.is_some() || self.vote_floor.get().is_some(),
            links: Some(self.links()),
            instance: self.config.instance,
            uptime_ms: u64::try_from(self.started_at.elapsed().as_millis()).unwrap_or(u64::MAX),
            certificate_from_ms: certificates.map_or(0, |it| it.lineage_from_ms()),
            is_certificate_renewed: certificates
                .is_some_and(|it| it.lineage_from_ms() != it.node_from_ms()),
            certificate_problem: certificates
                .and_then(|it| it.reload_problem().or_else(|| it.ignored_problem()))
                .unwrap_or_default(),
            rotation_consent: self.consent_message(),
        }
    }

    /// Returns the log index of the latest change of the membership that this node has.
    pub fn members_index(&self) -> u64 {
        let stored = self.stored_membership();
        stored.log_id().map_or(0, |log_id| log_id.index())
    }

    /// Returns whether this node has a log or a vote.
    fn is_initialized(&self) -> bool {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        metrics.last_log_index.is_some() || metrics.vote.leader_id.term > 0
    }
}
