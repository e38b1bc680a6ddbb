//! The type of a health finding, which selects its row in the table.

use crate::{AlarmKind, Alert, Check, Effect, Scope, Severity};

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
    pub alert: Option<Alert>,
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
