//! The type of a health finding, which selects its row in the table.

use crate::{AlarmKind, Alert, Check, Effect, Scope, Severity, Source};

/// What a health finding is about.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Subject {
    /// An alert that follows from the nodes' reports.
    Alert(Alert),
    /// An alarm that a node has raised.
    Alarm(AlarmKind),
    Check(Check),
    /// An alarm that only another release knows.
    #[default]
    UnknownAlarm,
}

/// The properties of a check.
#[derive(Debug)]
pub struct CheckRow {
    /// The last segment of the finding's key.
    pub name: &'static str,
    pub title: &'static str,
    pub alert: Option<Alert>,
    pub delay_minutes: u64,
    pub severity: Severity,
    pub scope: Scope,
}

impl Subject {
    /// Returns the subject of an alarm in the report of a node of any release.
    pub fn of_alarm(name: &str) -> Self {
        AlarmKind::from_name(name).map_or(Self::UnknownAlarm, Self::Alarm)
    }

    /// Returns the released name of the alert, the alarm or the check.
    pub fn name(self) -> &'static str {
        match self {
            Self::Alert(alert) => alert.name(),
            Self::Alarm(kind) => kind.as_str(),
            Self::Check(check) => check.row().name,
            Self::UnknownAlarm => Alert::FOR_UNKNOWN_KINDS.name(),
        }
    }

    /// Returns the alert whose runbook applies, or `None` if the finding's text says what to do.
    pub fn alert(self) -> Option<Alert> {
        match self {
            Self::Alert(alert) => Some(alert),
            Self::Alarm(kind) => kind.alert(),
            Self::Check(check) => check.row().alert,
            Self::UnknownAlarm => Some(Alert::FOR_UNKNOWN_KINDS),
        }
    }

    pub fn severity(self) -> Severity {
        match self.row() {
            Row::Alert(alert) => alert.row().severity,
            Row::Check(check) => check.row().severity,
        }
    }

    pub fn scope(self) -> Scope {
        match self.row() {
            Row::Alert(alert) => alert.row().scope,
            Row::Check(check) => check.row().scope,
        }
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
        if let Self::Alarm(kind) = self
            && let Some(title) = kind.own_title()
        {
            return title;
        }
        match self.row() {
            Row::Alert(alert) => alert.row().title,
            Row::Check(check) => check.row().title,
        }
    }

    /// Returns how long the finding must last before operators are notified. That is at least a
    /// minute, because the reports in one status have different ages.
    pub fn delay_ms(self) -> u64 {
        let minutes = match self.row() {
            Row::Alert(alert) => alert.row().delay_minutes,
            Row::Check(check) => check.row().delay_minutes,
        };
        minutes.max(1) * 60_000
    }

    /// Returns whether the finding concerns the pool, and moves to each new leader.
    pub fn is_reported_by_leader(self) -> bool {
        use AlarmKind::{NotificationsFailing, PriceSource, RegionRejected};
        match self {
            Self::Alarm(NotificationsFailing | PriceSource | RegionRejected)
            | Self::Alert(Alert::NoticesStuck)
            | Self::Check(Check::WalletCheck) => true,
            Self::Alarm(kind) => {
                matches!(kind.source(), Source::Payout | Source::Gateway)
                    && kind.effect() != Effect::DisablesWallet
            }
            _ => false,
        }
    }

    fn row(self) -> Row {
        match self {
            Self::Check(check) => Row::Check(check),
            _ => self.alert().map_or(Row::Check(Check::Error), Row::Alert),
        }
    }
}

enum Row {
    Alert(Alert),
    Check(Check),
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
