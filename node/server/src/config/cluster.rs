//! The `[cluster]` and `[storage]` sections: cluster membership, Raft timing and log retention.

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::time::Duration;

use raftpool_config::require;
use raftpool_raft::{LogPolicy, PeerAddress, Timing};
use raftpool_store::BUFFER_BYTES_MAX;
use schemars::JsonSchema;
use serde::Deserialize;

use super::ConfigError;

/// `[cluster]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ClusterSection {
    /// Address to listen on for connections from other nodes.
    #[serde(default = "ClusterSection::default_listen")]
    #[schemars(with = "String")]
    pub listen: SocketAddr,
    /// Address advertised to the other nodes: a host and port, or a service name with SRV records.
    pub address: String,
    /// Directory containing `node.pem`, `node.key` and `ca.pem`.
    pub certificates: PathBuf,
    /// Directory of the cluster's certificate authority (CA). This node uses it to renew each
    /// member's certificate one month after it was issued. Defaults to `certificates` if that
    /// directory contains `ca.key`. Anyone who has `ca.key` can impersonate any node.
    pub ca_directory: Option<PathBuf>,
    /// Addresses of other nodes. This node contacts them when it starts with an empty data
    /// directory, and when it cannot reach the members at their last known addresses.
    #[serde(default)]
    pub peers: Vec<String>,
    /// Source IP address for connections to other nodes.
    pub connect_from: Option<IpAddr>,
    /// Interval between the leader's heartbeats. The default suits every distance.
    #[serde(default = "ClusterSection::default_heartbeat_ms")]
    pub heartbeat_ms: u64,
    /// Scales how long a node may pause before the others act. A leader is replaced after a silence of
    /// 2.4 times this value and two round trips, which the nodes measure, so the default suits every
    /// distance.
    #[serde(default = "ClusterSection::default_election_timeout_ms")]
    pub election_timeout_ms: u64,
    /// How long every member must run a new version before the leader finalizes the upgrade and
    /// enables the new commands. After that, no node can be rolled back. With 0, you finalize
    /// manually with `raftpool cluster finalize`.
    #[serde(default = "ClusterSection::default_finalize_after_minutes")]
    pub finalize_after_minutes: u64,
}

impl ClusterSection {
    fn default_listen() -> SocketAddr {
        SocketAddr::from(([0, 0, 0, 0], 5078))
    }

    fn default_heartbeat_ms() -> u64 {
        Timing::default().heartbeat_ms
    }

    fn default_election_timeout_ms() -> u64 {
        Timing::default().election_timeout_ms
    }

    /// The default of `finalize_after_minutes`: one day, during which an upgrade can be rolled
    /// back.
    pub const FINALIZE_AFTER: Duration = Duration::from_secs(86_400);

    fn default_finalize_after_minutes() -> u64 {
        Self::FINALIZE_AFTER.as_secs() / 60
    }

    /// Returns the delay after which the leader finalizes a version that all members support, or
    /// `None` if finalization is manual.
    pub fn finalize_after(&self) -> Option<Duration> {
        let minutes = self.finalize_after_minutes;
        (minutes > 0).then(|| Duration::from_secs(60 * minutes))
    }

    /// Returns the heartbeat interval and the election timeout.
    pub fn timing(&self) -> Timing {
        Timing { heartbeat_ms: self.heartbeat_ms, election_timeout_ms: self.election_timeout_ms }
    }

    pub(super) fn check(&self) -> Result<(), ConfigError> {
        let is_address = |key, text: &str| match text.parse::<PeerAddress>() {
            Ok(_) => Ok(()),
            Err(error) => require(false, key, error.to_string()),
        };
        is_address("cluster.address", &self.address)?;
        for peer in &self.peers {
            is_address("cluster.peers", peer)?;
        }
        require(self.heartbeat_ms >= 10, "cluster.heartbeat_ms", "must be at least 10".into())?;
        require(
            self.election_timeout_ms >= self.heartbeat_ms,
            "cluster.election_timeout_ms",
            format!(
                "must be at least heartbeat_ms ({}), or a single late heartbeat triggers an \
                 election",
                self.heartbeat_ms
            ),
        )?;
        require(
            self.election_timeout_ms <= 60_000,
            "cluster.election_timeout_ms",
            "must be at most 60000 (1 minute)".into(),
        )?;
        require(
            self.finalize_after_minutes <= 525_600,
            "cluster.finalize_after_minutes",
            "must be at most 525600 (1 year); 0 disables automatic finalization".into(),
        )
    }
}

/// `[storage]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct StorageSection {
    /// Number of new log entries that triggers a snapshot.
    pub snapshot_entries: u64,
    /// Total size of new log entries that triggers a snapshot.
    pub snapshot_bytes: u64,
    /// Number of log entries retained after a snapshot, so that a node can catch up from the log
    /// after a short outage.
    pub log_entries_kept: u64,
    /// Bandwidth limit for sending snapshots to one node.
    pub snapshot_bytes_per_second: u64,
    /// Maximum duration of a write or an `fsync`. If one takes longer, the node treats the disk as
    /// failed and stops.
    pub sync_stall_ms: u64,
    /// Size of one write buffer of the databases, from 256 KiB to the default. All buffers and caches
    /// together take about seven times this much. Smaller ones cause more disk reads and writes.
    pub buffer_bytes: usize,
}

impl Default for StorageSection {
    fn default() -> Self {
        let policy = LogPolicy::default();
        Self {
            snapshot_entries: policy.snapshot_entries,
            snapshot_bytes: policy.snapshot_bytes,
            log_entries_kept: policy.entries_kept,
            snapshot_bytes_per_second: 100 << 20,
            sync_stall_ms: 30_000,
            buffer_bytes: BUFFER_BYTES_MAX,
        }
    }
}

impl StorageSection {
    /// Returns the snapshot and log retention policy.
    pub fn log_policy(&self) -> LogPolicy {
        LogPolicy {
            snapshot_entries: self.snapshot_entries,
            snapshot_bytes: self.snapshot_bytes,
            entries_kept: self.log_entries_kept,
            ..LogPolicy::default()
        }
    }

    /// Returns the `fsync` duration after which the disk is treated as failed.
    pub fn sync_stall_limit(&self) -> Duration {
        Duration::from_millis(self.sync_stall_ms)
    }

    pub(super) fn check(&self) -> Result<(), ConfigError> {
        require(
            self.snapshot_entries > 0,
            "storage.snapshot_entries",
            "must be greater than 0".into(),
        )?;
        require(
            self.snapshot_bytes >= 1 << 20,
            "storage.snapshot_bytes",
            "must be at least 1048576 (1 MiB)".into(),
        )?;
        require(
            self.snapshot_bytes_per_second >= 64 << 10,
            "storage.snapshot_bytes_per_second",
            "must be at least 65536 (64 KiB), or snapshot transfers exceed their 30-minute timeout"
                .into(),
        )?;
        require(
            (256 << 10..=BUFFER_BYTES_MAX).contains(&self.buffer_bytes),
            "storage.buffer_bytes",
            format!("must be between 262144 (256 KiB) and {BUFFER_BYTES_MAX}"),
        )?;
        require(
            self.sync_stall_ms >= 1_000,
            "storage.sync_stall_ms",
            "must be at least 1000 (1 second), because an fsync can take that long on a busy disk"
                .into(),
        )
    }
}
