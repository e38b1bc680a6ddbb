//! Decides which of an operator's alarms to raise, repeat and resolve.
//!
//! The outbox merges the changes of one poll into one message. Those that belong to an outage
//! therefore wait for it, or come early.

use raftpool_alarms::{Alert, Check, Scope, Subject};
use raftpool_base::time::DAY_MS;
use raftpool_health::{Assessment, HealthFinding};
use raftpool_ledger::command::{Finding, NotificationEvent};

use super::Operator;
use super::event::{self, Form, OpenAlarm, report_key};
use super::timers::{MINING, Timer, Timers};

/// Maximum number of a coin's outages and problems that one poll reports.
const ALARMS_MAX: usize = 100;

/// One poll's review of one operator's alarms.
struct Review<'a> {
    operator: &'a Operator,
    assessment: &'a Assessment<'a>,
    timers: &'a Timers,
    now_ms: u64,
    news: OutageNews,
}

/// What a poll has to say about outages.
#[derive(Clone, Copy, PartialEq, Eq)]
enum OutageNews {
    Nothing,
    /// One is present, and has yet to outlast its delay.
    Pending,
    /// One is reported, or is reported as no longer coming and going.
    Lasts,
    /// One is reported as recurring.
    Recurs,
}

/// Returns the changes to an operator's alarms, most urgent first, because a notification keeps only
/// its first events.
pub(super) fn changes(
    operator: &Operator,
    assessment: &Assessment<'_>,
    timers: &Timers,
    now_ms: u64,
) -> Vec<Finding> {
    let mut review = Review { operator, assessment, timers, now_ms, news: OutageNews::Nothing };
    review.news = review.outage_news();
    let known = operator.alarms.iter().map(|it| (it.finding.urgency(), review.update(it)));
    let new = review.unreported().map(|it| (it.urgency(), Vec::from_iter(review.raise(it))));
    let mut changes: Vec<_> = known.chain(new).collect();
    changes.sort_by_key(|(urgency, _)| *urgency);
    changes.into_iter().flat_map(|(_, findings)| findings).collect()
}

impl Review<'_> {
    /// Considers each outage by itself, so it must run before there is news.
    fn outage_news(&self) -> OutageNews {
        let new =
            self.unreported().filter(|it| it.is_outage()).filter_map(|it| self.first_form(it));
        let forms: Vec<_> = new.chain(self.outages().filter_map(|it| self.next_form(it))).collect();
        if forms.iter().any(|form| matches!(form, Form::Recurring { .. })) {
            OutageNews::Recurs
        } else if !forms.is_empty() {
            OutageNews::Lasts
        } else if self.operator.has_unreported_outage(self.assessment) {
            OutageNews::Pending
        } else {
            OutageNews::Nothing
        }
    }

    fn raise(&self, finding: &HealthFinding) -> Option<Finding> {
        let (form, timer) = (self.first_form(finding)?, self.timers.get(finding)?);
        let since_ms = if form == Form::Lasting { timer.since_ms } else { timer.series.since_ms };
        let event = NotificationEvent { since_ms, ..describe(finding, timer, form) };
        Some(self.finding(report_key(finding), Some(event), false))
    }

    /// Returns the form in which to report a problem, or `None` if it must wait.
    fn first_form(&self, finding: &HealthFinding) -> Option<Form> {
        let timer = self.timers.get(finding)?;
        let was_resolved = self.operator.has_recently_resolved(finding);
        let is_due = !self.is_held(finding)
            && (timer.has_lasted() || timer.recurs() && !self.is_symptom(finding));
        let is_cause = finding.may_explain_outage()
            && match self.news {
                OutageNews::Lasts => true,
                OutageNews::Recurs => was_resolved || timer.has_returned(),
                OutageNews::Nothing | OutageNews::Pending => false,
            };
        let recurs = was_resolved
            || timer.recurs()
            || self.news == OutageNews::Recurs && timer.has_returned();
        let is_recurring = recurs && !timer.is_overlong(0, false);
        (is_due || is_cause).then(|| if is_recurring { recurring(timer) } else { Form::Lasting })
    }

    /// Returns whether a problem waits for an outage's message, or adds nothing to it.
    fn is_held(&self, finding: &HealthFinding) -> bool {
        let awaits_outage = self.news == OutageNews::Pending && finding.subject.delay_ms() > 0;
        let is_implied = self.assessment.is_implied(finding) && !self.is_reminder_due();
        let is_excused = self.timers.is_excused(finding, self.assessment);
        awaits_outage || is_implied || is_excused || self.restates_alarm(finding)
    }

    /// Returns whether a node's interruptions are the episodes of an open alarm: that the node keeps
    /// being unreachable, or that mining keeps stopping as several nodes lose the cluster.
    fn restates_alarm(&self, finding: &HealthFinding) -> bool {
        let interrupted = self.assessment.open.iter().filter(|it| it.is(Check::Interrupted));
        let node_down = self.alarm_of_node(Alert::NodeDown, finding);
        finding.is(Check::Interrupted)
            && (node_down.is_some_and(OpenAlarm::is_recurring)
                || self.mining_recurs() && interrupted.count() > 1)
    }

    /// Returns whether a problem's short episodes are expected: while mining keeps stopping, the
    /// coin's daemons, jobs and wallets fail and recover a little apart from it. A node that keeps
    /// being interrupted is unreachable each time.
    fn is_symptom(&self, finding: &HealthFinding) -> bool {
        if finding.is(Alert::NodeDown) {
            self.alarm_of_node(Check::Interrupted, finding).is_some()
        } else {
            finding.subject.scope() == Scope::Coin && self.mining_recurs()
        }
    }

    fn update(&self, alarm: &OpenAlarm) -> Vec<Finding> {
        if self.news == OutageNews::Pending {
            Vec::new()
        } else if let Some(form) = self.next_form(alarm) {
            self.repeat(alarm, form)
        } else if self.is_resolved(alarm) {
            self.resolve(alarm)
        } else if self.has_news(alarm) || self.is_owed_again(alarm) {
            self.repeat(alarm, alarm.form())
        } else {
            Vec::new()
        }
    }

    /// Returns an alarm's other form, if its problem has begun to come and go, or now lasts.
    fn next_form(&self, alarm: &OpenAlarm) -> Option<Form> {
        let timer = self.timers.get(&alarm.finding)?;
        if let Form::Recurring { longest_ms } = alarm.form() {
            let at_once = self.news == OutageNews::Lasts;
            return timer.is_overlong(longest_ms, at_once).then_some(Form::Lasting);
        }
        let recurs =
            timer.recurs_often() || self.news == OutageNews::Recurs && timer.has_returned();
        let is_episode_over =
            timer.series.returned_at_ms > alarm.raised_at_ms || self.is_resolved(alarm);
        let is_member = !self.assessment.is_removed(&alarm.finding);
        (recurs && is_episode_over && is_member && !timer.is_overlong(0, false))
            .then(|| recurring(timer))
    }

    fn is_resolved(&self, alarm: &OpenAlarm) -> bool {
        let is_over = |it: &OpenAlarm| self.timers.is_over(it);
        if self.outages().any(|it| self.timers.is_ending(it)) {
            false
        } else if self.assessment.is_removed(&alarm.finding) {
            self.timers.has_ended(&alarm.finding)
        } else if alarm.is_recurring() {
            let mut recurring = self.operator.alarms.iter().filter(|it| it.is_recurring());
            is_over(alarm) && !recurring.any(|it| self.timers.is_ending(it))
        } else {
            is_over(alarm) || self.outages().any(is_over) && self.timers.has_ended(&alarm.finding)
        }
    }

    /// Returns whether a problem has changed, or may explain an outage that is reported now.
    fn has_news(&self, alarm: &OpenAlarm) -> bool {
        let known = &alarm.finding;
        let Some((current, timer)) = self.current(known).zip(self.timers.get(known)) else {
            return false;
        };
        let has_outage = matches!(self.news, OutageNews::Lasts | OutageNews::Recurs);
        let is_cause = has_outage && !current.is_outage() && current.may_explain_outage();
        let at_once = self.outages().any(|it| self.timers.is_over(it) && self.is_resolved(it));
        // A recurring problem keeps the severity of its worst episode.
        let is_milder = !alarm.is_recurring() && timer.is_milder(known, at_once);
        is_cause || is_milder || timer.is_worse(known, at_once)
    }

    /// Returns whether an unchanged alarm is due for its reminder, or a new contact lacks it.
    fn is_owed_again(&self, alarm: &OpenAlarm) -> bool {
        let is_open =
            alarm.is_recurring() || self.timers.get(&alarm.finding).is_some_and(Timer::may_persist);
        let is_reminded = alarm.finding.needs_reminders() && self.is_reminder_due();
        is_open && (is_reminded || alarm.raised_at_ms < self.operator.contact_since_ms)
    }

    fn is_reminder_due(&self) -> bool {
        let reminded = self.operator.alarms.iter().filter(|it| it.finding.needs_reminders());
        reminded.map(|it| it.raised_at_ms).max().is_some_and(|it| it + DAY_MS <= self.now_ms)
    }

    fn repeat(&self, alarm: &OpenAlarm, form: Form) -> Vec<Finding> {
        let Some(timer) = self.timers.get(&alarm.finding) else {
            return Vec::new();
        };
        let has_begun_to_last = alarm.is_recurring() && form == Form::Lasting;
        let since_ms = if has_begun_to_last { timer.since_ms } else { alarm.event.since_ms };
        let loss = timer.loss.as_ref().filter(|_| form != Form::Lasting);
        let event = match self.current(&alarm.finding).or(loss) {
            Some(current) => describe(current, timer, form),
            None => event::with_form(alarm.event.clone(), form),
        };
        let event = NotificationEvent { since_ms, time_ms: 0, ..event };
        vec![
            self.finding(alarm.key.clone(), None, true),
            self.finding(report_key(&alarm.finding), Some(event), false),
        ]
    }

    fn resolve(&self, alarm: &OpenAlarm) -> Vec<Finding> {
        let (known, timer) = (&alarm.finding, self.timers.get(&alarm.finding));
        let mut event = NotificationEvent { is_resolved: true, time_ms: 0, ..alarm.event.clone() };
        let mut findings = Vec::new();
        if self.assessment.is_removed(known) {
            event.expected = event::REMOVED;
        } else if alarm.is_recurring() {
            event.text = event::total_loss(timer.and_then(|it| it.loss.as_ref()));
        } else if known.can_recur() {
            let quiet_ms = timer.map_or(0, |it| it.series.quiet_ms(self.now_ms));
            findings.extend(event::remember_resolution(self.operator.user_id, known, quiet_ms));
        }
        findings.push(self.finding(alarm.key.clone(), Some(event), true));
        findings
    }

    /// Returns the outages and problems that have no alarm.
    fn unreported(&self) -> impl Iterator<Item = &HealthFinding> {
        let Assessment { open, interrupted_mining, .. } = self.assessment;
        let absent = interrupted_mining.iter().filter(|it| self.current(it).is_none());
        absent.chain(open).take(ALARMS_MAX).filter(|it| !self.operator.knows(it))
    }

    fn outages(&self) -> impl Iterator<Item = &OpenAlarm> {
        self.operator.alarms.iter().filter(|it| it.finding.is_outage())
    }

    fn mining_recurs(&self) -> bool {
        self.outages().any(|it| it.finding.is(MINING) && it.is_recurring())
    }

    /// Returns the open alarm with this subject for the node of a finding.
    fn alarm_of_node(&self, subject: impl Into<Subject>, of: &HealthFinding) -> Option<&OpenAlarm> {
        let (subject, alarms) = (subject.into(), &self.operator.alarms);
        alarms.iter().find(|it| it.finding.subject == subject && it.finding.node_id == of.node_id)
    }

    fn current(&self, known: &HealthFinding) -> Option<&HealthFinding> {
        self.assessment.open.iter().find(|it| report_key(it) == report_key(known))
    }

    fn finding(&self, key: Vec<u8>, fact: Option<NotificationEvent>, is_end: bool) -> Finding {
        Finding { user_id: self.operator.user_id, key, fact, keep_ms: 0, is_end }
    }
}

fn recurring(timer: &Timer) -> Form {
    Form::Recurring { longest_ms: timer.series.longest_ms }
}

fn describe(finding: &HealthFinding, timer: &Timer, form: Form) -> NotificationEvent {
    let event = match form {
        Form::Lasting => event::of_finding(finding),
        Form::Recurring { .. } => event::of_finding(&HealthFinding {
            severity: timer.series.severity,
            ..timer.loss.as_ref().unwrap_or(finding).clone()
        }),
    };
    event::with_form(event, form)
}
