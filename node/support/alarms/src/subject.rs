//! The type of a health finding, which selects its row in the table.

use crate::{
    AlarmKind, Alert, AlertRow, Check, Detection, Effect, Outage, Policy, Scope, Severity, Source,
};

/// A new leader must first catch up, and start its duties.
const LEADER_DETECTION_MS_MIN: u64 = 5 * 60_000;

/// What a health finding is about.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Subject {
    /// An alert that follows from the nodes' reports.
    Alert(Alert),
    /// An alarm that a node has raised.
    Alarm(AlarmKind),
    Check(Check),
    /// Only in notifications.
    Outage(Outage),
    /// An alarm that only another release knows.
    #[default]
    UnknownAlarm,
}

/// The properties of a check.
#[derive(Debug, Clone, Copy)]
pub struct CheckRow {
    /// The last segment of the finding's key.
    pub name: &'static str,
    pub title: &'static str,
    pub alert: Option<Alert>,
    pub delay_minutes: u64,
    pub severity: Severity,
    pub scope: Scope,
    pub policy: Policy,
}

impl Subject {
    /// Returns the subject of an alarm in the report of a node of any release.
    pub fn of_alarm(name: &str) -> Self {
        AlarmKind::from_name(name).map_or(Self::UnknownAlarm, Self::Alarm)
    }

    /// Returns the subject of a finding's released key, such as `monero/3/disk_low`.
    pub fn of_key(key: &str) -> Self {
        let name = key.rsplit('/').next().unwrap_or(key);
        let checks = Check::ALL.iter().copied().map(Self::Check);
        match checks.chain(Outage::ALL.map(Self::Outage)).find(|it| it.name() == name) {
            _ if key.contains("/daemon ") => Alert::DaemonUnhealthy.into(),
            _ if name.ends_with(" certificate") => Alert::CertificateExpiring.into(),
            Some(subject) => subject,
            None => Alert::from_name(name).map_or(Self::of_alarm(name), Self::Alert),
        }
    }

    /// Returns the released name of the alert, the alarm or the check.
    pub fn name(self) -> &'static str {
        match self {
            Self::Alert(alert) => alert.name(),
            Self::Alarm(kind) => kind.as_str(),
            Self::Check(check) => check.row().name,
            Self::Outage(outage) => outage.row().name,
            Self::UnknownAlarm => Alert::FOR_UNKNOWN_KINDS.name(),
        }
    }

    /// Returns the alert whose runbook applies, or `None` if the finding's text says what to do.
    pub fn alert(self) -> Option<Alert> {
        match self {
            Self::Alert(alert) => Some(alert),
            Self::Alarm(kind) => kind.alert(),
            Self::Check(check) => check.row().alert,
            Self::Outage(_) => None,
            Self::UnknownAlarm => Some(Alert::FOR_UNKNOWN_KINDS),
        }
    }

    pub fn severity(self) -> Severity {
        self.row().severity
    }

    pub fn scope(self) -> Scope {
        self.row().scope
    }

    pub fn effect(self) -> Effect {
        match self {
            Self::Alarm(kind) => kind.effect(),
            Self::UnknownAlarm => Effect::NoEffect,
            _ => self.alert().map_or(Effect::NoEffect, |alert| alert.row().effect),
        }
    }

    /// Returns the subject of the finding's notification.
    pub fn title(self) -> &'static str {
        match self {
            Self::Alarm(kind) => kind.own_title().unwrap_or(self.row().title),
            _ => self.row().title,
        }
    }

    /// Returns how long the finding must last before operators are notified. That is at least a
    /// minute, because the reports in one status have different ages.
    pub fn delay_ms(self) -> u64 {
        match self {
            Self::Outage(_) => Outage::DELAY_MS,
            // The crashes are counted on disk, and the process may not live for a minute.
            Self::Check(Check::Interrupted) => 0,
            _ => self.row().delay_minutes.max(1) * 60_000,
        }
    }

    pub fn policy(self) -> Policy {
        let policy = self.row().policy;
        match self {
            Self::Alarm(kind) => {
                Policy { detection: kind.own_detection().unwrap_or(policy.detection), ..policy }
            }
            _ => policy,
        }
    }

    /// Returns how long a restarted node or a new leader may need to find this fault again.
    pub fn detection_ms(self, block_time_ms: u64) -> u64 {
        let detection_ms = match self.policy().detection {
            Detection::Minutes(minutes) => minutes * 60_000,
            Detection::Blocks(blocks) => blocks * block_time_ms,
        };
        let minimum_ms = if self.is_reported_by_leader() { LEADER_DETECTION_MS_MIN } else { 0 };
        detection_ms.max(minimum_ms)
    }

    /// Returns whether the finding concerns the pool, and moves to each new leader.
    pub fn is_reported_by_leader(self) -> bool {
        use AlarmKind::{NotificationLimit, NotificationsFailing, PriceSource, RegionRejected};
        match self {
            Self::Alarm(
                NotificationsFailing | NotificationLimit | PriceSource | RegionRejected,
            )
            | Self::Alert(Alert::NoticesStuck)
            | Self::Check(Check::WalletCheck)
            | Self::Outage(Outage::Payouts) => true,
            Self::Alarm(kind) => {
                matches!(kind.source(), Source::Payout | Source::Gateway)
                    && kind.effect() != Effect::DisablesWallet
            }
            _ => false,
        }
    }

    fn row(self) -> CheckRow {
        match (self, self.alert()) {
            (Self::Check(check), _) => *check.row(),
            (Self::Outage(outage), _) => outage.row(),
            (_, None) => *Check::Error.row(),
            (_, alert @ Some(of_alert)) => {
                let AlertRow { name, title, delay_minutes, severity, scope, policy, .. } =
                    *of_alert.row();
                CheckRow { name, title, alert, delay_minutes, severity, scope, policy }
            }
        }
    }
}

impl From<Alert> for Subject {
    fn from(alert: Alert) -> Self {
        Self::Alert(alert)
    }
}

impl From<Check> for Subject {
    fn from(check: Check) -> Self {
        Self::Check(check)
    }
}
