//! An alarm, and the event and report that store it in the ledger.

use raftpool_alarms::Subject;
use raftpool_health::{HealthFinding, Severity, qualify_commands};
use raftpool_ledger::command::{
    AlarmDetails, AlarmSeverity, AlarmState, NotificationEvent, NotificationKind,
};
use raftpool_ledger::notifications::EVENTS_PER_NOTIFICATION_MAX;
use raftpool_ledger::text::sanitize;
use raftpool_ledger::view::{Notification, Report};

use super::migrate;
use crate::message::truncate;

const KEY_PREFIX: &str = "alarm ";
const NAME_BYTES_MAX: usize = 200;
pub(super) const TEXT_BYTES_MAX: usize = 500;

/// The content of an alarm about one problem.
#[derive(Clone)]
pub(crate) struct Alarm {
    pub(super) state: AlarmState,
    /// The ledger does not store its summary.
    pub(super) finding: HealthFinding,
    /// Only ever shown.
    pub(super) text: String,
    pub(super) since_ms: u64,
    /// While it recurs, the length of its longest episode.
    pub(super) longest_ms: u64,
    /// When the ledger stored it, and for which coin.
    pub(super) time_ms: u64,
    pub(super) coin: u32,
    /// The key of its report. A stored one may differ from [`report_key`].
    pub(super) key: Vec<u8>,
}

impl Alarm {
    /// Returns an unreported alarm. Only the detail is shortened, which can quote a long error.
    pub(super) fn new(finding: &HealthFinding) -> Self {
        let qualify = |text: String| match &finding.coin {
            Some(coin) => qualify_commands(&text, coin),
            None => text,
        };
        let node = finding.node_id.map_or_else(String::new, |id| format!("node {id}: "));
        let detail = qualify(format!("{node}{}.", finding.summary));
        let end = qualify(format!(" Next step: {}.", finding.next_step()));
        Self {
            state: AlarmState::Unreported,
            finding: finding.clone(),
            text: plain(&detail, TEXT_BYTES_MAX.saturating_sub(end.len())) + &end,
            since_ms: 0,
            longest_ms: 0,
            time_ms: 0,
            coin: 0,
            key: report_key(finding),
        }
    }

    /// Returns the open alarm that a report stores, if any.
    pub(crate) fn from_report(report: &Report) -> Option<Self> {
        let event =
            report.fact.as_ref().filter(|_| report.key.starts_with(KEY_PREFIX.as_bytes()))?;
        let (key, time_ms) = (report.key.clone(), report.raised_at_ms);
        Some(Self { key, time_ms, ..Self::from_event(event) })
    }

    pub(super) fn from_event(event: &NotificationEvent) -> Self {
        let mut event = event.clone();
        migrate::upgrade(&mut event);
        let details = event.alarm.unwrap_or_default();
        let node_id = (event.number > 0).then_some(event.number);
        let mut finding = HealthFinding::new(Subject::of_key(&event.name), node_id, "");
        (finding.key, finding.stage) = (event.name, details.stage);
        finding.severity = match details.severity() {
            AlarmSeverity::Unspecified => finding.severity,
            AlarmSeverity::Critical => Severity::Critical,
            AlarmSeverity::Warning => Severity::Warning,
            AlarmSeverity::Info => Severity::Info,
        };
        Self {
            state: details.state(),
            key: report_key(&finding),
            finding,
            text: event.text,
            since_ms: event.since_ms,
            longest_ms: details.longest_ms,
            time_ms: event.time_ms,
            coin: event.coin,
        }
    }

    pub(super) fn to_event(&self) -> NotificationEvent {
        let severity = match self.finding.severity {
            Severity::Critical => AlarmSeverity::Critical,
            Severity::Warning => AlarmSeverity::Warning,
            Severity::Info => AlarmSeverity::Info,
        };
        NotificationEvent {
            kind: NotificationKind::Alarm.into(),
            name: plain(&self.finding.key, NAME_BYTES_MAX),
            number: self.finding.affected_node_id().unwrap_or(0),
            text: self.text.clone(),
            since_ms: self.since_ms,
            is_resolved: self.is_closed(),
            alarm: Some(AlarmDetails {
                state: self.state.into(),
                severity: severity.into(),
                stage: self.finding.stage,
                longest_ms: self.longest_ms,
            }),
            ..NotificationEvent::default()
        }
    }

    pub(super) fn is_closed(&self) -> bool {
        matches!(self.state, AlarmState::Resolved | AlarmState::Subsided | AlarmState::NodeRemoved)
    }

    /// Returns whether both are about one problem.
    pub(super) fn is_same(&self, other: &Self) -> bool {
        self.coin == other.coin && self.finding.identity() == other.finding.identity()
    }
}

/// Leaves the last event of each alarm, and the most urgent of those if there are too many.
pub(crate) fn keep_latest(notification: &mut Notification) {
    let mut latest: Vec<(Alarm, NotificationEvent)> = Vec::new();
    for event in notification.facts.drain(..) {
        let alarm = Alarm::from_event(&event);
        latest.retain(|(earlier, _)| !earlier.is_same(&alarm));
        latest.push((alarm, event));
    }
    latest.sort_by_key(|(alarm, _)| alarm.finding.urgency());
    notification.more += latest.len().saturating_sub(EVENTS_PER_NOTIFICATION_MAX) as u64;
    latest.truncate(EVENTS_PER_NOTIFICATION_MAX);
    notification.facts = latest.into_iter().map(|(_, event)| event).collect();
}

pub(super) fn report_key(finding: &HealthFinding) -> Vec<u8> {
    format!("{KEY_PREFIX}{}", plain(finding.identity(), NAME_BYTES_MAX)).into_bytes()
}

/// Returns the key of the report that lasts for the quiet hour after a problem's resolution.
pub(super) fn resolution_key(finding: &HealthFinding) -> Vec<u8> {
    format!("resolved {}", plain(finding.identity(), NAME_BYTES_MAX)).into_bytes()
}

pub(super) fn plain(text: &str, bytes_max: usize) -> String {
    truncate(&sanitize(text), bytes_max)
}
