//! One thing that is wrong, as a single check sees it.

use raftpool_alarms::{AlarmKind, Alert, Check, Effect, Subject};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use utoipa::ToSchema;

/// Severity of a finding. The most severe sorts first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Severity {
    /// Shares or funds are at risk, and an operator must act now.
    Critical,
    /// The problem is not urgent, but an operator should deal with it on the same day.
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
#[serde(remote = "Self")]
pub struct HealthFinding {
    /// The type of the finding, which JSON spells out as `key`, `runbook` and `fault`.
    #[serde(skip)]
    pub subject: Subject,
    /// Grows when the finding worsens under the same key, or when another payment joins it.
    #[serde(skip)]
    pub stage: u64,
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
    pub fault: Option<String>,
    /// Name of the affected coin; null if the pool has only one, or if the finding concerns all.
    pub coin: Option<String>,
}

impl HealthFinding {
    /// Creates a finding about a node, or about the pool as a whole.
    pub fn new(
        subject: impl Into<Subject>,
        node_id: Option<u64>,
        summary: impl Into<String>,
    ) -> Self {
        let subject = subject.into();
        Self::named(subject, subject.name(), node_id, summary.into())
    }

    /// Like [`Self::new`], with a name that tells it from the node's others on this subject.
    pub(crate) fn named(
        subject: Subject,
        name: &str,
        node_id: Option<u64>,
        summary: String,
    ) -> Self {
        let is_alarm = matches!(subject, Subject::Alarm(_) | Subject::UnknownAlarm);
        Self {
            subject,
            stage: 0,
            key: node_id.map_or_else(|| name.to_owned(), |id| format!("{id}/{name}")),
            severity: subject.severity().into(),
            node_id,
            summary,
            runbook: subject.alert().map(|alert| alert.name().into()),
            fault: is_alarm.then(|| name.to_owned()),
            coin: None,
        }
    }

    /// Returns whether the finding has exactly this subject. An alarm is not its alert.
    pub fn is(&self, subject: impl Into<Subject>) -> bool {
        self.subject == subject.into()
    }

    pub fn is_outage(&self) -> bool {
        matches!(self.subject, Subject::Outage(_))
    }

    /// Returns what identifies the finding over time. The key does not, if it names the leader.
    pub fn identity(&self) -> &str {
        if self.subject.is_reported_by_leader() { self.subject.name() } else { &self.key }
    }

    /// Returns the alert whose runbook applies.
    pub fn alert(&self) -> Option<Alert> {
        self.subject.alert()
    }

    /// Returns the kind of alarm that a node reported, if this release knows it.
    pub fn kind(&self) -> Option<AlarmKind> {
        match self.subject {
            Subject::Alarm(kind) => Some(kind),
            _ => None,
        }
    }

    /// Returns the effect on miners.
    pub fn effect(&self) -> Effect {
        self.subject.effect()
    }

    /// Returns what the operator should do.
    pub fn next_step(&self) -> String {
        let place = self.node_id.map_or_else(String::new, |id| format!(" on node {id}"));
        match (self.alert(), &self.runbook) {
            _ if self.is(Check::AwaitsRecovery) => {
                "run `raftpool payout recover`; see `raftpool help RestoreFromBackup`".into()
            }
            _ if self.is(Check::NoChannel) => {
                "add or enable a contact of an active operator; see `raftpool help notifications`"
                    .into()
            }
            _ if self.is(Check::RestartPending) => {
                format!("run `raftpool config check`{place}, and then restart it")
            }
            _ if self.is(Check::Recurring) => {
                "follow the next step in each one's alarm; see `raftpool help health`".into()
            }
            (Some(Alert::DrainedTooLong), _) => {
                format!("after the maintenance, run `raftpool node undrain`{place}")
            }
            (Some(Alert::ApprovalWanted), _) => {
                "review it with `raftpool payout status`, then run `raftpool payout approve`".into()
            }
            (_, Some(runbook)) => format!("see `raftpool help {runbook}`"),
            (_, None) if self.is_outage() => "run `raftpool status`".into(),
            (_, None) if self.node_id.is_some() => format!("run `raftpool doctor`{place}"),
            (_, None) => "see `raftpool help clusters`".into(),
        }
    }

    /// Formats the finding as one line, prefixed with its node and fault name.
    pub fn line(&self) -> String {
        let node = self.node_id.map(|id| format!("node {id}"));
        let parts = node.iter().chain(&self.fault).chain([&self.summary]);
        Vec::from_iter(parts.map(String::as_str)).join(": ")
    }
}

impl Serialize for HealthFinding {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        Self::serialize(self, serializer)
    }
}

impl<'de> Deserialize<'de> for HealthFinding {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let finding = Self::deserialize(deserializer)?;
        Ok(Self { subject: decode_subject(&finding), ..finding })
    }
}

/// Recovers the type of a finding from its JSON.
fn decode_subject(finding: &HealthFinding) -> Subject {
    let alert = finding.runbook.as_deref().and_then(Alert::from_name);
    match (&finding.fault, Subject::of_key(&finding.key)) {
        (Some(name), _) => Subject::of_alarm(name),
        (None, check @ Subject::Check(_)) if check.alert() == alert => check,
        _ => alert.map_or(Check::Error.into(), Subject::Alert),
    }
}
