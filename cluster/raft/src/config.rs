//! Node configuration. Settings that affect funds are ledger commands instead.

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use openraft::{Config, SnapshotPolicy, StepDownPolicy};
use raftpool_ledger::{COMMAND_VERSION, COMMAND_VERSION_MIN, Clock, FIRST_COMMAND_VERSION};
use raftpool_store::{BUFFER_BYTES_MAX, Fault, FreeBytes, Identity, OnFatal};

use crate::error::RaftNodeError;
use crate::failover::timing::Timing;
use crate::network::Transport;

const SCRUB_INTERVAL: Duration = Duration::from_secs(6 * 3_600);

/// Configuration for starting a node.
#[derive(Clone)]
pub struct RaftNodeConfig {
    /// Created if it does not exist.
    pub data_directory: PathBuf,
    /// The cluster and node IDs. A new data directory is claimed for them, and an existing one must
    /// match.
    pub identity: Identity,
    /// A random number that distinguishes this process from any other that has the same identity by
    /// mistake. Tests may use 0.
    pub instance: u64,
    /// Called once, with the reason, when storage or consensus stops permanently. The process must
    /// then exit.
    pub on_fatal: OnFatal,
    /// Peer networking, or `None` for a standalone node.
    pub peers: Option<PeerSettings>,
    /// Rate limit for sending snapshots to one node, so that replication is not starved.
    pub snapshot_bytes_per_second: u64,
    /// How long [`RaftNode::start`](crate::RaftNode::start) waits for a leader.
    pub start_timeout: Duration,
    /// How long to wait for a proposal before its outcome is reported as unknown.
    pub propose_timeout: Duration,
    /// Timeout for a linearizable read.
    pub linearize_timeout: Duration,
    /// Maximum number of proposals in flight, per coin.
    pub in_flight_max: usize,
    /// Maximum bytes of proposals in flight, per coin.
    pub in_flight_bytes_max: usize,
    /// Maximum size of one command.
    pub command_bytes_max: usize,
    pub log_policy: LogPolicy,
    pub timing: Timing,
    /// How long a leader with an impediment must see a better voter before it gives way. It outlasts
    /// the interval between pings, so that an outdated report moves nothing.
    pub resign_after: Duration,
    /// A write or `fsync` that runs this long is treated as a disk failure.
    pub sync_stall_limit: Duration,
    /// How often this node compares its ledger's digests with those of its peers.
    pub digest_interval: Duration,
    /// The shortest time in which this node reads all of its log and state to find damage. A large
    /// state takes up to a week.
    pub scrub_interval: Duration,
    pub free_bytes: FreeBytes,
    /// See [`raftpool_store::StoreOptions::with_buffers`].
    pub buffer_bytes: usize,
    /// Where a node with a damaged state looks for backups.
    pub backup_directory: Option<PathBuf>,
    /// The newest command version that this node advertises. Tests lower it to simulate an older
    /// binary.
    pub command_version: u32,
    /// The node rejects a peer that advertises a lower command version. Tests lower it to admit an
    /// older binary, because a release may have the same version as the one before it.
    pub peer_version_min: u32,
    /// The node proposes no command until this version is finalized.
    pub version_floor: u32,
    /// How long all members must have supported a newer command version before the leader finalizes
    /// it automatically. `None` leaves finalization to operators.
    pub finalize_after: Option<Duration>,
    /// The clock against which the leader checks proposers' timestamps. `None` disables the check.
    pub clock: Option<Arc<dyn Clock>>,
    /// The clock for validating peers' certificates. Defaults to the host's clock.
    pub certificate_clock: Option<Arc<dyn Clock>>,
    /// Injects disk faults in tests.
    pub fault: Option<Arc<dyn Fault>>,
    /// Replaces TCP and DNS in tests.
    pub transport: Option<Arc<dyn Transport>>,
}

impl RaftNodeConfig {
    /// Creates a configuration with the default limits.
    pub fn new(data_directory: impl Into<PathBuf>, identity: Identity, on_fatal: OnFatal) -> Self {
        Self {
            data_directory: data_directory.into(),
            identity,
            instance: 0,
            on_fatal,
            peers: None,
            snapshot_bytes_per_second: 100 << 20,
            start_timeout: Duration::from_secs(30),
            propose_timeout: Duration::from_secs(10),
            linearize_timeout: Duration::from_secs(5),
            in_flight_max: 4096,
            in_flight_bytes_max: 64 << 20,
            command_bytes_max: 8 << 20,
            log_policy: LogPolicy::default(),
            timing: Timing::default(),
            resign_after: Duration::from_millis(1_500),
            sync_stall_limit: Duration::from_secs(30),
            digest_interval: Duration::from_secs(2),
            scrub_interval: SCRUB_INTERVAL,
            free_bytes: |_| None,
            buffer_bytes: BUFFER_BYTES_MAX,
            backup_directory: None,
            command_version: COMMAND_VERSION,
            peer_version_min: COMMAND_VERSION_MIN,
            version_floor: FIRST_COMMAND_VERSION,
            finalize_after: None,
            clock: None,
            certificate_clock: None,
            fault: None,
            transport: None,
        }
    }

    /// Returns the seed addresses. A standalone node has none.
    pub(crate) fn seeds(&self) -> &[String] {
        self.peers.as_ref().map_or(&[], |peers| &peers.seeds)
    }

    /// Builds and validates the openraft configuration.
    pub(crate) fn openraft(&self) -> Result<Config, RaftNodeError> {
        let timeout_ms = self.timing.openraft_timeout_ms();
        let config = Config {
            cluster_name: "raftpool".to_owned(),
            // This is also the timeout of a heartbeat, so `monitor` triggers the frequent ones.
            heartbeat_interval: timeout_ms * 4 / 5,
            election_timeout_min: timeout_ms,
            election_timeout_max: timeout_ms * 6 / 5,
            enable_pre_vote: Some(true),
            // A restarted leader may have lost applied state. It must learn the commit index by
            // winning an election, and never assume that it is still the leader.
            enable_leader_restore: Some(false),
            // A leader that has lost its majority gives way under the failover rules. openraft's
            // remedy would silence it for two leases, even if the majority returned at once.
            quorum_loss_probe_interval: None,
            // The `replicas` module hides a reverted log from openraft until repair is safe.
            allow_log_reversion: Some(true),
            removed_leader_step_down: StepDownPolicy::After(300),
            // Each entry is already a batch of shares.
            max_payload_entries: 64,
            max_append_entries: Some(1_024),
            api_batch_capacity: Some(1_024),
            snapshot_policy: SnapshotPolicy::Never,
            max_in_snapshot_log_to_keep: self.log_policy.entries_kept,
            replication_lag_threshold: self.log_policy.lag_threshold(),
            purge_batch_size: self.log_policy.purge_batch(),
            backoff: Some("50ms 100ms 200ms ..1s".to_owned()),
            ..Config::default()
        };
        config.validate().map_err(RaftNodeError::Config)
    }
}

/// Settings for a member of a multi-node cluster.
///
/// With an empty data directory, the node waits until it is added to a cluster or instructed to
/// bootstrap one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PeerSettings {
    /// The peer listener's address. Port 0 selects any free port.
    pub listen: SocketAddr,
    /// The advertised host and port, preferably a name that survives IP address changes. Port 0 is
    /// replaced by the port that `listen` was bound to.
    pub address: String,
    /// Directory with `node.pem`, `node.key` and `ca.pem`.
    pub certificates: PathBuf,
    /// Addresses that a node with an empty data directory queries to check whether its ID is
    /// already in use.
    pub seeds: Vec<String>,
    /// Directory of the cluster's CA, if this node holds it. The node then renews all members'
    /// certificates.
    pub authority: Option<PathBuf>,
    /// Source address for connections to peers. Defaults to any local address.
    pub connect_from: Option<IpAddr>,
}

/// Snapshot and log retention policy.
///
/// The log holds at most about `entries_kept` plus `snapshot_entries` entries, and about
/// `snapshot_bytes` after a snapshot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LogPolicy {
    /// Number of entries since the last snapshot that triggers a new one.
    pub snapshot_entries: u64,
    /// Bytes of entries since the last snapshot that trigger a new one.
    pub snapshot_bytes: u64,
    /// Number of entries retained behind a snapshot, for followers that were briefly offline.
    pub entries_kept: u64,
    /// How often to check whether a snapshot is due.
    pub check_interval: Duration,
}

impl Default for LogPolicy {
    fn default() -> Self {
        Self {
            snapshot_entries: 100_000,
            snapshot_bytes: 512 << 20,
            entries_kept: 50_000,
            check_interval: Duration::from_secs(1),
        }
    }
}

impl LogPolicy {
    /// Returns the lag up to which openraft considers a new learner to have caught up.
    fn lag_threshold(&self) -> u64 {
        (self.entries_kept + self.snapshot_entries).saturating_mul(2)
    }

    /// Returns the purge batch size. Each purge leaves a tombstone, so purges are batched, but
    /// never more coarsely than snapshots.
    fn purge_batch(&self) -> u64 {
        self.snapshot_entries.clamp(1, 4_096)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing;

    #[test]
    fn defaults_are_valid_and_disable_openraft_snapshot_policy() {
        let config = testing::config("unused", 1);
        let openraft = config.openraft().unwrap();
        assert_eq!(openraft.snapshot_policy, SnapshotPolicy::Never);
        assert!(openraft.replication_lag_threshold > openraft.max_in_snapshot_log_to_keep);
    }

    #[test]
    fn openraft_accepts_every_allowed_timing() {
        for (heartbeat_ms, election_timeout_ms) in [(10, 10), (100, 250), (60_000, 60_000)] {
            let mut config = testing::config("unused", 1);
            config.timing = Timing { heartbeat_ms, election_timeout_ms };
            let openraft = config.openraft().unwrap();
            assert!(openraft.heartbeat_interval < openraft.election_timeout_min);
            // openraft also uses the interval as the timeout for a heartbeat's response.
            let response_timeout = Duration::from_millis(openraft.heartbeat_interval);
            assert!(response_timeout > config.timing.round_trip_max());
        }
    }
}
