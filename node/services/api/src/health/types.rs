//! What each node reports about its health, and the findings that follow from the reports.

use std::net::IpAddr;

use raftpool_alarms::{Alarm, AlarmKind, Alert, Effect};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::findings::{AWAITS_RECOVERY, NOT_SERVING};
use super::losses::merge_outcomes;
use super::outcomes::Outcomes;
use super::service::Service;
use crate::cluster::node_types::Daemon;
use crate::cluster::types::ClusterStatus;
use crate::dto::Decimal;

/// Response of `GET /admin/v1/health`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct PoolHealth {
    /// Whether no node accepts this coin's shares, for any reason.
    #[serde(default)]
    pub is_mining_stopped: bool,
    /// Whether the responding node lacks contact with the pool, which may be working. Use another
    /// node.
    #[serde(default)]
    pub is_cut_off: bool,
    /// Whether this coin's payouts are paused, waiting for an operator, or stuck.
    #[serde(default)]
    pub are_payouts_delayed: bool,
    /// Findings that need attention, most severe first.
    pub findings: Vec<HealthFinding>,
    /// Status of the cluster and its nodes.
    pub cluster: ClusterStatus,
    /// Describes each node whose public name is missing or repeated.
    #[serde(default)]
    pub public_name_problems: Vec<String>,
}

impl PoolHealth {
    /// Describes the status of the named coin, which has the findings of all coins.
    pub fn new(cluster: ClusterStatus, coin: &str) -> Self {
        let Service { is_mining_stopped, is_cut_off, are_payouts_delayed } =
            Service::of_coin(&cluster, coin);
        let findings = merge_outcomes(cluster.findings.clone(), HealthFinding::causes);
        let public_name_problems = cluster.public_name_problems();
        Self {
            is_mining_stopped,
            is_cut_off,
            are_payouts_delayed,
            findings,
            cluster,
            public_name_problems,
        }
    }
}

/// Severity of a finding. The most severe sorts first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Severity {
    /// Shares or funds are at risk, and an operator must act now.
    Critical,
    /// Today.
    Warning,
    /// May be intentional.
    Info,
}

impl From<raftpool_alarms::Severity> for Severity {
    fn from(severity: raftpool_alarms::Severity) -> Self {
        match severity {
            raftpool_alarms::Severity::Critical => Self::Critical,
            raftpool_alarms::Severity::Warning => Self::Warning,
            raftpool_alarms::Severity::Info => Self::Info,
        }
    }
}

/// A health finding that needs attention.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HealthFinding {
    /// Unique key, which stays the same for as long as the finding persists.
    pub key: String,
    /// Severity of the finding.
    pub severity: Severity,
    /// ID of the affected or reporting node; null for the pool as a whole.
    pub node_id: Option<u64>,
    /// Description of the finding.
    pub summary: String,
    /// Name of the runbook; null if the summary is sufficient.
    pub runbook: Option<String>,
    /// Name of the fault or alarm, if the finding is one that a node reports.
    #[serde(default)]
    pub fault: Option<String>,
    /// Name of the affected coin; null if the pool has only one, or if the finding concerns all.
    #[serde(default)]
    pub coin: Option<String>,
}

impl HealthFinding {
    /// Returns the finding's alert, unless it has none or one that only another release knows.
    pub fn alert(&self) -> Option<Alert> {
        Alert::from_name(self.runbook.as_deref()?)
    }

    /// Returns the kind of alarm that a node reported, if this release knows it.
    pub fn kind(&self) -> Option<AlarmKind> {
        AlarmKind::from_name(self.fault.as_deref()?)
    }

    /// Returns the effect on miners. A kind or alert that only another release knows has none.
    pub fn effect(&self) -> Effect {
        let effect = match self.fault {
            Some(_) => self.kind().map(AlarmKind::effect),
            None => self.alert().map(|alert| alert.row().effect),
        };
        effect.unwrap_or(Effect::NoEffect)
    }

    /// Returns whether the finding is that a node is not serving miners, which has no alert.
    pub fn is_not_serving(&self) -> bool {
        self.runbook.is_none() && self.key.rsplit('/').next() == Some(NOT_SERVING)
    }

    /// Returns whether the finding is that a restored ledger awaits `payout recover`.
    pub fn awaits_recovery(&self) -> bool {
        self.key.rsplit('/').next() == Some(AWAITS_RECOVERY)
    }

    /// Formats the finding as one line, prefixed with its node and fault name.
    pub fn line(&self) -> String {
        let node = self.node_id.map(|id| format!("node {id}"));
        let parts = node.iter().chain(&self.fault).chain([&self.summary]);
        Vec::from_iter(parts.map(String::as_str)).join(": ")
    }
}

/// A node's report of its own health. Nodes of different versions read each other's reports.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = Vitals)]
pub struct NodeHealth {
    /// The node's own daemons.
    pub daemons: Vec<Daemon>,
    /// The node's part in the pool's DNS zone; null if it runs no name server.
    #[serde(default)]
    pub dns: Option<DnsReport>,
    /// The node's errors and alarms.
    pub faults: Vec<Fault>,
    /// The node's health metrics.
    pub gauges: Gauges,
    /// What has become of the miners' work; null if the node runs an older version.
    #[serde(default)]
    pub outcomes: Option<Outcomes>,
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
    /// Wallet balance before the latest payout that the node checked.
    pub wallet_atomic: Option<Decimal>,
    /// Time at which that balance was read.
    pub wallet_at_ms: Option<u64>,
    /// What that balance had to cover; null if the node runs an older version.
    #[serde(default)]
    pub wallet_owed_atomic: Option<Decimal>,
    /// Whether the node leads, and its latest audit found no usable wallet.
    #[serde(default)]
    pub has_wallet_check_failed: bool,
    /// Age of the latest block template.
    pub template_age_ms: Option<u64>,
    /// Time of the last fatal storage or consensus error.
    pub stopped_at_ms: Option<u64>,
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

/// A certificate of a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Certificate {
    /// Purpose of the certificate: "api", "stratum", "peer" or "authority" (the certificate
    /// authority).
    pub purpose: String,
    /// Expiry time.
    pub expires_at_ms: u64,
}
