//! One thing that is wrong, as a single check sees it.

use raftpool_alarms::{AlarmKind, Alert, Effect};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::checks::{AWAITS_RECOVERY, NOT_SERVING};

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
