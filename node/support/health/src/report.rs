//! What each node reports about its health.

use std::net::IpAddr;

use raftpool_alarms::Alarm;
use raftpool_base::time::DAY_MS;
use raftpool_dto::enums::ProviderName;
use raftpool_dto::number::Decimal;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::outcomes::Outcomes;
use crate::{Episodes, MinerAccess};

/// A node's report of its own health. Nodes of different versions read each other's reports.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = Vitals)]
pub struct NodeHealth {
    /// The node's own daemons.
    pub daemons: Vec<Daemon>,
    /// The node's part in the pool's DNS zone; null if it runs no name server.
    pub dns: Option<DnsReport>,
    /// The node's errors and alarms.
    pub faults: Vec<Fault>,
    /// The node's health metrics.
    pub gauges: Gauges,
    /// What has become of the miners' work.
    pub outcomes: Option<Outcomes>,
    /// The providers through which the node cannot pay on time; empty unless it leads.
    pub delayed_providers: Vec<ProviderName>,
    /// The node's mining listeners; null if it has none.
    pub miner_access: Option<MinerAccess>,
}

/// State of a daemon, as seen by the node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Daemon {
    /// Display name.
    pub name: String,
    /// Whether the daemon is currently in use.
    pub healthy: bool,
    /// Latest block height reported by the daemon.
    pub height: Option<u64>,
    /// The reason that the daemon is not in use.
    pub problem: Option<String>,
}

/// An error or alarm of a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Fault {
    /// Name of the error or alarm, in snake case.
    pub kind: String,
    /// Description and suggested remedy.
    pub detail: String,
}

impl From<Alarm> for Fault {
    fn from(alarm: Alarm) -> Self {
        Self { kind: alarm.kind.as_str().into(), detail: alarm.detail }
    }
}

/// The report of a node that runs a name server.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DnsReport {
    /// IP addresses at which miners reach the node; null if it does not know them.
    #[schema(value_type = Option<Vec<String>>)]
    pub addresses: Option<Vec<IpAddr>>,
    /// IDs of the serving members for which this name server has no address.
    pub unlisted_ids: Vec<u64>,
}

/// The metrics used to assess a node's health. A value is null if it does not apply to the node.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Gauges {
    /// Creation time of the latest backup.
    pub backup_at_ms: Option<u64>,
    /// Creation time of the latest backup that was copied off the node.
    pub backup_copied_at_ms: Option<u64>,
    /// Number of failed backups since the node started.
    pub backup_failures: u64,
    /// Number of failed attempts to copy a backup since the node started.
    pub backup_copy_failures: u64,
    /// Forecast time until the disk of the data directory is full; null if it is not growing or was
    /// observed for less than 2 days.
    pub disk_full_in_ms: Option<u64>,
    /// The same forecast for the disk of the backup directory.
    pub backup_disk_full_in_ms: Option<u64>,
    /// The node's certificates.
    pub certificates: Vec<Certificate>,
    /// Whether there is a problem with the node's API certificate.
    pub is_api_certificate_faulty: bool,
    /// What is wrong with that certificate or, on the leader, with its renewal.
    #[serde(default)]
    pub api_certificate_problems: Vec<String>,
    /// Wallet balance before the latest payout that the node checked.
    pub wallet_atomic: Option<Decimal>,
    /// Time at which that balance was read.
    pub wallet_at_ms: Option<u64>,
    /// What that balance had to cover.
    pub wallet_owed_atomic: Option<Decimal>,
    /// Whether the node leads, and its latest audit found no usable wallet.
    pub has_wallet_check_failed: bool,
    /// Age of the latest block template.
    pub template_age_ms: Option<u64>,
    /// Time of the last fatal storage or consensus error.
    pub stopped_at_ms: Option<u64>,
    /// The node's latest crashes and losses of the cluster; null if it has had none.
    pub interruptions: Option<Episodes>,
    /// Up to ten configuration keys whose values or files have changed since the node started; null
    /// if it cannot tell.
    pub changed_keys: Option<Vec<String>>,
    /// Whether the node cannot read its ledger.
    pub is_ledger_unreadable: bool,
    /// How long the oldest pending notification has been due.
    pub notice_wait_ms: Option<u64>,
    /// Number of shares per second that the node can verify; null before its first share.
    pub verification_capacity: Option<u64>,
    /// Utilization of that capacity, in percent.
    pub verification_percent: Option<u64>,
    /// Target interval between a worker's shares under the current load.
    pub share_interval_ms: Option<u64>,
}

impl Gauges {
    /// Returns the name and the time until full of each disk that has a forecast.
    pub fn disks_full_in_ms(&self) -> Vec<(&'static str, u64)> {
        let data = self.disk_full_in_ms.map(|left_ms| ("data", left_ms));
        let backup = self.backup_disk_full_in_ms.map(|left_ms| ("backup", left_ms));
        data.into_iter().chain(backup).collect()
    }
}

/// A certificate of a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Certificate {
    /// Purpose of the certificate: "api", "stratum", "peer" or "authority" (the certificate
    /// authority).
    pub purpose: String,
    /// Expiry time.
    pub expires_at_ms: u64,
    /// Length of the validity period; null for the cluster's certificates.
    pub lifetime_ms: Option<u64>,
}

impl Certificate {
    /// Returns how long before its expiry a certificate is overdue: two weeks, or a fifth of a short
    /// lifetime. Automatic renewals begin when a third remains.
    pub fn warning_period_ms(lifetime_ms: Option<u64>) -> u64 {
        lifetime_ms.map_or(u64::MAX, |it| it / 5).min(14 * DAY_MS)
    }
}
