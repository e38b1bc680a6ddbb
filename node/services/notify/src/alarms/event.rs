//! Stores a health finding as an event, and reads it back.
//!
//! The event's `name` is the finding's key, `number` the affected node or 0, `observed` the severity
//! from 1 to 3, and `expected` the stage. Its `text` is only ever shown.

use raftpool_alarms::Subject;
use raftpool_health::{HealthFinding, Severity, qualify_commands};
use raftpool_ledger::command::{NotificationEvent, NotificationKind};
use raftpool_ledger::notifications::EVENTS_PER_NOTIFICATION_MAX;
use raftpool_ledger::text::sanitize;
use raftpool_ledger::view::{self, LedgerView, Notification};

use crate::message::truncate;

const KEY_PREFIX: &str = "alarm ";
const NAME_BYTES_MAX: usize = 200;
const TEXT_BYTES_MAX: usize = 500;

/// An alarm that has been reported to an operator, and not resolved.
pub(crate) struct OpenAlarm {
    /// The key of its report, which an earlier release may have chosen differently.
    pub(super) key: Vec<u8>,
    pub(super) raised_at_ms: u64,
    pub(super) finding: HealthFinding,
    pub(crate) event: NotificationEvent,
}

/// Returns an operator's open alarms for the view's coin.
pub(crate) fn open_alarms(view: &LedgerView<'_>, user_id: u64) -> view::Result<Vec<OpenAlarm>> {
    let reports = view.reports(user_id)?.into_iter().filter_map(|report| {
        let event = report.fact.filter(|_| report.key.starts_with(KEY_PREFIX.as_bytes()))?;
        let finding = to_finding(&event);
        Some(OpenAlarm { key: report.key, raised_at_ms: report.raised_at_ms, finding, event })
    });
    Ok(reports.collect())
}

pub(super) fn report_key(finding: &HealthFinding) -> Vec<u8> {
    format!("{KEY_PREFIX}{}", name(finding.identity())).into_bytes()
}

/// Leaves the last event of each alarm, and the most urgent of those if there are too many.
pub(crate) fn keep_latest(notification: &mut Notification) {
    let mut latest: Vec<NotificationEvent> = Vec::new();
    for event in notification.facts.drain(..) {
        latest.retain(|earlier| !is_same_alarm(earlier, &event));
        latest.push(event);
    }
    latest.sort_by_key(|event| to_finding(event).urgency());
    notification.more += latest.len().saturating_sub(EVENTS_PER_NOTIFICATION_MAX) as u64;
    latest.truncate(EVENTS_PER_NOTIFICATION_MAX);
    notification.facts = latest;
}

pub(super) fn is_same_alarm(a: &NotificationEvent, b: &NotificationEvent) -> bool {
    a.coin == b.coin && to_finding(a).identity() == to_finding(b).identity()
}

/// Shortens only the detail, which can quote a long error of another program.
pub(super) fn of_finding(finding: &HealthFinding) -> NotificationEvent {
    let qualify = |text: String| match &finding.coin {
        Some(coin) => qualify_commands(&text, coin),
        None => text,
    };
    let node = finding.node_id.map_or_else(String::new, |id| format!("node {id}: "));
    let detail = qualify(format!("{node}{}.", finding.summary));
    let end = qualify(format!(" Next step: {}.", finding.next_step()));
    NotificationEvent {
        kind: NotificationKind::Alarm.into(),
        name: name(&finding.key),
        number: finding.affected_node_id().unwrap_or(0),
        observed: finding.severity as u64 + 1,
        expected: finding.stage,
        text: truncate(&sanitize(&detail), TEXT_BYTES_MAX.saturating_sub(end.len())) + &end,
        ..NotificationEvent::default()
    }
}

/// Returns the finding without its summary. An earlier release's event has the table's severity.
pub(super) fn to_finding(event: &NotificationEvent) -> HealthFinding {
    let node_id = (event.number > 0).then_some(event.number);
    let finding = HealthFinding::new(Subject::of_key(&event.name), node_id, "");
    let severity = match event.observed {
        1 => Severity::Critical,
        2 => Severity::Warning,
        3 => Severity::Info,
        _ => finding.severity,
    };
    HealthFinding { key: event.name.clone(), severity, stage: event.expected, ..finding }
}

fn name(key: &str) -> String {
    truncate(&sanitize(key), NAME_BYTES_MAX)
}
