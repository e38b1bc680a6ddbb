//! Writes an alarm into an event, and renders events as a message.
//!
//! The text of an event is `SEVERITY: TITLE. DETAIL`, which a leader of an earlier release can send
//! as it is. Its number is the ID of the affected node, or 0.

use std::collections::BTreeSet;

use raftpool_alarms::{Alert, Effect, Outage};
use raftpool_health::{ClusterStatus, HealthFinding, Service, Severity, causes, qualify_commands};
use raftpool_ledger::command::{NotificationEvent, NotificationKind};
use raftpool_ledger::text::sanitize;
use raftpool_ledger::view::Notification;

use crate::local_time::Zone;
use crate::message::truncate;

const NAME_BYTES_MAX: usize = 200;
const TEXT_BYTES_MAX: usize = 500;

/// The events of a message that have the same title and state.
struct Problem<'a> {
    first: &'a NotificationEvent,
    severity: Severity,
    title: &'a str,
    node_ids: BTreeSet<u64>,
    /// The descriptions by the first of these nodes.
    details: Vec<&'a str>,
}

/// Returns the subject, which names the worst problem that persists, or else what has ended.
pub(crate) fn title(notification: &Notification) -> String {
    let problems = problems(notification);
    let Some(first) = problems.first() else {
        return String::new();
    };
    let is_resolved = first.first.is_resolved;
    let label = if is_resolved { "Resolved" } else { label(first.severity) };
    let (outages, others): (Vec<_>, Vec<_>) = problems
        .iter()
        .filter(|problem| problem.first.is_resolved == is_resolved)
        .partition(|problem| problem.outage().is_some());
    if outages.is_empty() {
        return match others.len() as u64 - 1 + notification.more {
            0 => format!("{label}: {}", first.heading()),
            more => format!("{label}: {}, and {more} more", first.heading()),
        };
    }
    // Among several warnings, the first need not be the cause.
    let cause = others
        .first()
        .filter(|it| !is_resolved && (others.len() == 1 || it.severity == Severity::Critical));
    let headings: Vec<_> = outages.iter().chain(cause).map(|it| it.heading()).collect();
    format!("{label}: {}", headings.join(". "))
}

/// Returns the body, with one paragraph for each problem.
pub(crate) fn lines(notification: &Notification, zone: &Zone) -> Vec<String> {
    let mut lines = Vec::new();
    for problem in problems(notification) {
        if !lines.is_empty() {
            lines.push(String::new());
        }
        let (event, heading) = (problem.first, problem.heading());
        if event.is_resolved {
            lines.push(format!("Resolved on {}: {heading}.", zone.format_time(event.time_ms)));
        } else {
            let (label, since) = (label(problem.severity), zone.format_time(event.since_ms));
            lines.push(format!("{label} since {since}: {heading}."));
            lines.extend(problem.details.into_iter().map(String::from));
        }
    }
    lines
}

pub(super) fn outage_event(outage: Outage, detail: &str) -> NotificationEvent {
    event(outage.name(), Severity::Critical, outage.title(), detail, "run `raftpool status`")
}

/// Describes what a voter without a quorum knows. Unless it sees that the others have stopped too,
/// its own network may be the only fault.
pub(super) fn quorum_event(status: &ClusterStatus) -> NotificationEvent {
    let (title, verdict) = if Service::of(status).is_mining_stopped {
        (Outage::Mining.title(), "has no quorum")
    } else {
        (Outage::Quorum.title(), "is cut off, and cannot tell whether the pool works")
    };
    let cause = causes(status)
        .into_iter()
        .find(|it| it.effect() == Effect::StopsCluster || it.is(Alert::LinkFaulty));
    let (cause, next_step) = match cause {
        Some(cause) => (format!(" Cause: {}.", cause.line()), cause.next_step()),
        None => (String::new(), "run `raftpool status` on each node".to_owned()),
    };
    let detail = format!("Node {} {verdict}.{cause}", status.node_id);
    event(Outage::Quorum.name(), Severity::Critical, title, &detail, &next_step)
}

pub(super) fn finding_event(finding: &HealthFinding) -> NotificationEvent {
    let qualify = |text: String| match &finding.coin {
        Some(coin) => qualify_commands(&text, coin),
        None => text,
    };
    let detail = qualify(match finding.node_id {
        Some(id) => format!("node {id}: {}.", finding.summary),
        None => format!("{}.", finding.summary),
    });
    let (subject, next_step) = (finding.subject, qualify(finding.next_step()));
    NotificationEvent {
        number: finding.node_id.filter(|_| !subject.is_reported_by_leader()).unwrap_or(0),
        ..event(&finding.key, finding.severity, subject.title(), &detail, &next_step)
    }
}

pub(super) fn event_name(key: &str) -> String {
    truncate(&sanitize(key), NAME_BYTES_MAX)
}

pub(super) fn node_id(event: &NotificationEvent) -> Option<u64> {
    (event.number > 0).then_some(event.number)
}

/// Shortens only the detail, which can quote a long error of another program.
fn event(
    key: &str,
    severity: Severity,
    title: &str,
    detail: &str,
    next_step: &str,
) -> NotificationEvent {
    let start = format!("{}: {title}. {}", label(severity), sanitize(detail));
    let end = format!(" Next step: {next_step}.");
    NotificationEvent {
        kind: NotificationKind::Alarm.into(),
        name: event_name(key),
        text: truncate(&start, TEXT_BYTES_MAX.saturating_sub(end.len())) + &end,
        ..NotificationEvent::default()
    }
}

/// Returns the severity, the title and the detail. An earlier release stored only the detail.
fn decode(event: &NotificationEvent) -> (Severity, &str, &str) {
    [Severity::Critical, Severity::Warning, Severity::Info]
        .into_iter()
        .find_map(|severity| {
            let rest = event.text.strip_prefix(label(severity))?.strip_prefix(": ")?;
            rest.split_once(". ").map(|(title, detail)| (severity, title, detail))
        })
        .unwrap_or((Severity::Warning, &event.name, &event.text))
}

fn label(severity: Severity) -> &'static str {
    match severity {
        Severity::Critical => "CRITICAL",
        Severity::Warning => "Warning",
        Severity::Info => "Note",
    }
}

/// Groups the events, most urgent first. A message that had to wait can hold several events of one
/// alarm, of which the last counts.
fn problems(notification: &Notification) -> Vec<Problem<'_>> {
    let mut problems: Vec<Problem<'_>> = Vec::new();
    for (index, event) in notification.facts.iter().enumerate() {
        if notification.facts[index + 1..].iter().any(|later| later.name == event.name) {
            continue;
        }
        let (severity, title, detail) = decode(event);
        let same = problems
            .iter_mut()
            .find(|it| it.title == title && it.first.is_resolved == event.is_resolved);
        if let Some(problem) = same {
            problem.severity = problem.severity.min(severity);
            problem.node_ids.extend(node_id(event));
            problem.details.extend((event.number == problem.first.number).then_some(detail));
        } else {
            let (node_ids, details) = (node_id(event).into_iter().collect(), vec![detail]);
            problems.push(Problem { first: event, severity, title, node_ids, details });
        }
    }
    problems.sort_by_key(|it| (it.first.is_resolved, it.outage().is_none(), it.severity));
    problems
}

impl Problem<'_> {
    fn outage(&self) -> Option<Outage> {
        Outage::ALL.into_iter().find(|outage| outage.name() == self.first.name)
    }

    fn heading(&self) -> String {
        let ended = self.outage().filter(|_| self.first.is_resolved);
        let title = ended.map_or(self.title, |outage| outage.resolved_title());
        let ids: Vec<_> = self.node_ids.iter().map(u64::to_string).collect();
        match ids.as_slice() {
            [] => title.to_owned(),
            [id] => format!("{title} (node {id})"),
            ids => format!("{title} (nodes {})", ids.join(", ")),
        }
    }
}
