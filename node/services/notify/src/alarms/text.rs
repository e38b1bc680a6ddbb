//! Words the message about an operator's open alarms, and those that have ended since the last one.

use std::collections::BTreeSet;

use raftpool_alarms::{Outage, Scope, Subject};
use raftpool_health::Severity;
use raftpool_ledger::coin::{Coin, CoinId};
use raftpool_ledger::command::AlarmState::{
    Lasting, NodeRemoved, Recurring, Resolved, Subsided, Unreported,
};
use raftpool_ledger::command::NotificationEvent;
use raftpool_ledger::view::Notification;

use super::alarm::Alarm;
use crate::local_time::Zone;

const RECURRENCE_NOTE: &str = "A problem that recurs may be absent at the moment. It stays open \
    until an hour has passed without it, and is sent again if it lasts much longer than before.";

/// The alarms that have the same title.
struct Paragraph<'a> {
    /// The first of them, with the highest severity among them.
    alarm: Alarm,
    title: String,
    /// The coin that it concerns, unless that is the notification's.
    coin: Option<&'a Coin>,
    node_ids: BTreeSet<u64>,
    /// The descriptions by the first of these nodes.
    details: Vec<String>,
    /// Whether the contact has yet to receive it in this form.
    is_new: bool,
}

/// Returns the subject and the lines of the body. `open` has the alarms of all coins.
pub(crate) fn compose(
    notification: &Notification,
    open: &[Alarm],
    coins: &[Coin],
    zone: &Zone,
) -> (String, Vec<String>) {
    let changed = Vec::from_iter(notification.facts.iter().map(Alarm::from_event));
    let ended =
        changed.iter().filter(|it| it.is_closed() && !open.iter().any(|open| open.is_same(it)));
    let ended = paragraphs(ended, &changed, notification.coin, coins);
    let open = paragraphs(open.iter(), &changed, notification.coin, coins);
    let mut lines = Vec::new();
    for paragraph in open.iter().chain(&ended) {
        let (alarm, heading) = (&paragraph.alarm, paragraph.heading());
        let (since, end) = (zone.format_time(alarm.since_ms), zone.format_time(alarm.time_ms));
        lines.extend((!lines.is_empty()).then(String::new));
        if alarm.is_closed() {
            lines.push(format!("Resolved on {end}: {heading}."));
            lines.extend((alarm.since_ms > 0).then(|| format!("The problem began on {since}.")));
        } else {
            lines.push(format!("{} since {since}: {heading}.", label(alarm.finding.severity)));
        }
        lines.extend(paragraph.details.iter().cloned());
    }
    if open.iter().any(|it| it.alarm.state == Recurring) {
        lines.extend([String::new(), RECURRENCE_NOTE.into()]);
    }
    (subject(&open, &ended), lines)
}

/// Returns one event by itself.
pub(crate) fn line(event: &NotificationEvent, zone: &Zone) -> String {
    let state = if event.is_resolved { "Resolved" } else { "Reported" };
    let (at, title) = (zone.format_time(event.time_ms), title(&Alarm::from_event(event)));
    format!("{state} on {at}: {title}. {}", event.text)
}

/// An outage always comes first. Only a critical problem precedes the end of one.
fn subject(open: &[Paragraph<'_>], ended: &[Paragraph<'_>]) -> String {
    let has_outage_ended = ended.iter().any(|it| it.alarm.finding.is_outage());
    let (news, rest): (Vec<_>, Vec<_>) = open.iter().partition(|it| {
        let is_urgent = it.alarm.finding.severity == Severity::Critical || !has_outage_ended;
        it.alarm.finding.is_outage() || it.is_new && is_urgent
    });
    let severity = |list: &[&Paragraph<'_>]| list.first().map(|it| it.alarm.finding.severity);
    let is_rest_worse = severity(&news).is_none_or(|it| severity(&rest) < Some(it));
    let parts = [
        severity(&news).and_then(|it| summary(label(it), &news)),
        summary("Resolved", &Vec::from_iter(ended)),
        summary("Still open", &rest).filter(|_| is_rest_worse),
    ];
    let parts: Vec<_> = parts.into_iter().flatten().collect();
    if parts.is_empty() { "Resolved: No problem is open".into() } else { parts.join(". ") }
}

fn summary(label: &str, paragraphs: &[&Paragraph<'_>]) -> Option<String> {
    let first = paragraphs.first()?.heading();
    let (outages, others) =
        paragraphs.split_at(paragraphs.partition_point(|it| it.alarm.finding.is_outage()));
    // Among several warnings, the first need not be the cause.
    let cause = others.first().filter(|it| {
        !it.alarm.is_closed()
            && (others.len() == 1 || it.alarm.finding.severity == Severity::Critical)
    });
    let headings: Vec<_> = outages.iter().chain(cause).map(|it| it.heading()).collect();
    Some(match (outages, others.len()) {
        ([], 1) => format!("{label}: {first}"),
        ([], count) => format!("{label}: {first}, and {} more", count - 1),
        _ => format!("{label}: {}", headings.join(". ")),
    })
}

fn label(severity: Severity) -> &'static str {
    match severity {
        Severity::Critical => "CRITICAL",
        Severity::Warning => "Warning",
        Severity::Info => "Note",
    }
}

/// Groups the alarms, most urgent first. The notification is about `own_coin`.
fn paragraphs<'a, 'b>(
    alarms: impl Iterator<Item = &'b Alarm>,
    changed: &[Alarm],
    own_coin: u32,
    coins: &'a [Coin],
) -> Vec<Paragraph<'a>> {
    let mut all: Vec<Paragraph<'_>> = Vec::new();
    for alarm in alarms {
        let (finding, title, detail) = (&alarm.finding, title(alarm), detail(alarm));
        let is_new = changed.iter().any(|it| it.is_same(alarm));
        if let Some(same) =
            all.iter_mut().find(|it| it.title == title && it.alarm.coin == alarm.coin)
        {
            let first = &mut same.alarm.finding;
            first.severity = first.severity.min(finding.severity);
            same.details.extend(detail.filter(|_| finding.node_id == first.node_id));
            same.node_ids.extend(finding.node_id);
            same.is_new |= is_new;
            continue;
        }
        let is_foreign = alarm.coin != own_coin && finding.subject.scope() == Scope::Coin;
        let coin = coins.iter().find(|it| is_foreign && it.params.id == CoinId::new(alarm.coin));
        let (node_ids, details) = (finding.node_id.into_iter().collect(), Vec::from_iter(detail));
        all.push(Paragraph { alarm: alarm.clone(), title, coin, node_ids, details, is_new });
    }
    all.sort_by_key(|it| it.alarm.finding.urgency());
    all
}

fn title(alarm: &Alarm) -> String {
    match (alarm.state, alarm.finding.subject) {
        (NodeRemoved, _) => "A node was removed from the cluster".into(),
        (Resolved | Subsided, Subject::Outage(outage)) => outage.resolved_title().into(),
        (Recurring, Subject::Outage(outage)) => outage.recurring_title().into(),
        (Recurring, subject) => format!("Recurring: {}", subject.title()),
        (_, Subject::Outage(Outage::Quorum)) if alarm.finding.stage > 0 => {
            Subject::Outage(Outage::Mining).title().into()
        }
        (_, subject) => subject.title().into(),
    }
}

fn detail(Alarm { state, finding, text, .. }: &Alarm) -> Option<String> {
    match state {
        Unreported | Lasting => Some(text.clone()),
        Recurring => Some(format!("Latest report: {text}")),
        Resolved => None,
        Subsided => (!text.is_empty()).then(|| text.clone()),
        NodeRemoved => Some(format!("This alarm was closed with it: {}.", finding.subject.title())),
    }
}

impl Paragraph<'_> {
    fn heading(&self) -> String {
        let coin = self.coin.map_or_else(String::new, |coin| format!("[{}] ", coin.display_name));
        let ids: Vec<_> = self.node_ids.iter().map(u64::to_string).collect();
        match ids.as_slice() {
            [] => format!("{coin}{}", self.title),
            [id] => format!("{coin}{} (node {id})", self.title),
            ids => format!("{coin}{} (nodes {})", self.title, ids.join(", ")),
        }
    }
}
