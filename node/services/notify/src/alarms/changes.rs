//! Gathers the evidence about an operator's alarms, and returns the changes to their reports.
//!
//! The outbox merges the changes of one poll into one message. Those that belong to an outage
//! therefore wait for it, or come early.

use raftpool_alarms::{Alert, Check, Scope, Subject};
use raftpool_base::time::DAY_MS;
use raftpool_health::{Assessment, HealthFinding};
use raftpool_ledger::command::AlarmState::{
    self, Lasting, Recurring, Resolved, Subsided, Unreported,
};
use raftpool_ledger::command::Finding;

use super::Operator;
use super::alarm::{Alarm, TEXT_BYTES_MAX, plain, report_key};
use super::life::{Evidence, transition};
use super::timers::{MINING, Timer, Timers};

/// Maximum number of a coin's outages and problems that one poll reports.
const ALARMS_MAX: usize = 100;
/// One pause in a lasting fault does not make its open alarm a recurring one.
const EPISODES_MIN: u64 = 3;

/// One poll's review of one operator's alarms.
struct Review<'a> {
    operator: &'a Operator,
    assessment: &'a Assessment<'a>,
    timers: &'a Timers,
    now_ms: u64,
    /// The state that an outage enters in this poll. It is `Unreported` if one is present, and has
    /// yet to outlast its delay.
    outage: Option<AlarmState>,
}

/// Returns the changes, most urgent first, because a notification keeps only its first events.
pub(super) fn changes(
    operator: &Operator,
    assessment: &Assessment<'_>,
    timers: &Timers,
    now_ms: u64,
) -> Vec<Finding> {
    let Assessment { open, interrupted_mining, .. } = assessment;
    let absent = interrupted_mining.iter().filter(|_| !open.iter().any(|it| it.is(MINING)));
    let unreported = absent.chain(open).take(ALARMS_MAX).filter(|it| !operator.knows(it));
    let mut alarms = operator.alarms.clone();
    alarms.extend(unreported.map(Alarm::new));
    alarms.sort_by_key(|it| it.finding.urgency());

    let mut review = Review { operator, assessment, timers, now_ms, outage: None };
    let outages = alarms.iter().filter(|it| it.finding.is_outage());
    let entered = Vec::from_iter(outages.filter_map(|it| review.new_state(it)));
    review.outage = [Recurring, Lasting].into_iter().find(|state| entered.contains(state));
    if review.outage.is_none() && operator.has_unreported_outage(assessment) {
        review.outage = Some(Unreported);
        alarms.retain(|it| it.state == Unreported);
    }
    alarms.iter().flat_map(|alarm| review.update(alarm)).collect()
}

impl Review<'_> {
    fn update(&self, alarm: &Alarm) -> Vec<Finding> {
        let repeated = || self.is_repeated(alarm).then_some(alarm.state);
        let Some(state) = self.new_state(alarm).or_else(repeated) else {
            return Vec::new();
        };
        let (operator, timer) = (self.operator, self.timers.of(alarm));
        let next = describe(alarm, state, timer);
        let end = Finding { is_end: true, ..operator.report(alarm.key.clone(), None) };
        if !next.is_closed() {
            let begin = operator.report(report_key(&alarm.finding), Some(&next));
            return if alarm.state == Unreported { vec![begin] } else { vec![end, begin] };
        }
        let mut findings = vec![Finding { fact: Some(next.to_event()), ..end }];
        if state == Resolved && alarm.finding.can_recur() {
            findings.extend(operator.remember_resolution(&alarm.finding, timer.absent_ms));
        }
        findings
    }

    /// Returns the state that an alarm enters, unless it stays in its own.
    fn new_state(&self, alarm: &Alarm) -> Option<AlarmState> {
        let at_once = alarm.state == Recurring && self.outage == Some(Lasting);
        let evidence = Evidence {
            is_due: self.is_due(alarm),
            recurs: self.recurs(alarm),
            is_overlong: self.timers.of(alarm).is_overlong(alarm.longest_ms, at_once),
            is_over: self.is_over(alarm),
            is_removed: self.assessment.is_removed(&alarm.finding),
        };
        Some(transition(alarm.state, evidence)).filter(|state| *state != alarm.state)
    }

    fn is_due(&self, alarm: &Alarm) -> bool {
        let (finding, timer) = (&alarm.finding, self.timers.of(alarm));
        let joins_outage = match self.outage {
            Some(Lasting) => true,
            Some(Recurring) => self.operator.has_recently_resolved(finding) || timer.episodes() > 1,
            _ => false,
        };
        let is_ripe = timer.has_lasted() || timer.recurs(0) && !self.is_symptom(finding);
        joins_outage && finding.may_explain_outage() || is_ripe && !self.is_held(finding)
    }

    fn recurs(&self, alarm: &Alarm) -> bool {
        let timer = self.timers.of(alarm);
        let joins_outage = self.outage == Some(Recurring) && timer.episodes() > 1;
        if alarm.state == Unreported {
            joins_outage || timer.recurs(0) || self.operator.has_recently_resolved(&alarm.finding)
        } else {
            // The alarm is true until the episode that it reported is over.
            let has_returned = timer.episodes() > 1 && timer.since_ms > alarm.time_ms;
            (joins_outage || timer.recurs(EPISODES_MIN)) && (has_returned || self.is_over(alarm))
        }
    }

    /// Alarms that end at about the same time wait for each other.
    fn is_over(&self, alarm: &Alarm) -> bool {
        let timers = self.timers;
        if self.outages().any(|it| timers.is_ending(it)) {
            false
        } else if self.assessment.is_removed(&alarm.finding) {
            timers.has_ended(alarm)
        } else if alarm.state == Recurring {
            let mut recurring = self.operator.alarms.iter().filter(|it| it.state == Recurring);
            timers.is_over(alarm) && !recurring.any(|it| timers.is_ending(it))
        } else {
            let has_outage_ended = self.outages().any(|it| timers.is_over(it));
            timers.is_over(alarm) || has_outage_ended && timers.has_ended(alarm)
        }
    }

    /// Returns whether an open alarm is sent again: its problem has changed or may explain a new
    /// outage, its reminder is due, or a new contact lacks it.
    fn is_repeated(&self, alarm: &Alarm) -> bool {
        let timer = self.timers.of(alarm);
        let is_cause = matches!(self.outage, Some(Lasting | Recurring))
            && timer.current().is_some_and(|it| !it.is_outage() && it.may_explain_outage());
        let at_once = self.outages().any(|it| self.timers.is_over(it) && self.is_over(it));
        let is_owed = alarm.finding.needs_reminders() && self.is_reminder_due()
            || alarm.time_ms < self.operator.contact_since_ms;
        let is_true = alarm.state == Recurring || timer.absent_ms == 0;
        alarm.state != Unreported
            && (is_cause || timer.differs_from(alarm, at_once) || is_owed && is_true)
    }

    fn is_reminder_due(&self) -> bool {
        let reminded = self.operator.alarms.iter().filter(|it| it.finding.needs_reminders());
        reminded.map(|it| it.time_ms).max().is_some_and(|it| it + DAY_MS <= self.now_ms)
    }

    /// Returns whether a problem waits for an outage's message, or adds nothing to it.
    fn is_held(&self, finding: &HealthFinding) -> bool {
        let awaits_outage = self.outage == Some(Unreported) && finding.subject.delay_ms() > 0;
        let is_implied = self.assessment.is_implied(finding) && !self.is_reminder_due();
        let is_excused = self.timers.is_excused(finding, self.assessment);
        awaits_outage || is_implied || is_excused || self.restates_alarm(finding)
    }

    /// Returns whether a node's interruptions are the episodes of an open alarm: that the node keeps
    /// being unreachable, or that mining keeps stopping as several nodes lose the cluster.
    fn restates_alarm(&self, finding: &HealthFinding) -> bool {
        let interrupted = self.assessment.open.iter().filter(|it| it.is(Check::Interrupted));
        finding.is(Check::Interrupted)
            && (self.state_of(Alert::NodeDown, finding.node_id) == Recurring
                || self.state_of(MINING, None) == Recurring && interrupted.count() > 1)
    }

    /// Returns whether a problem's short episodes are expected: while mining keeps stopping, the
    /// coin's daemons, jobs and wallets fail and recover a little apart from it. A node that keeps
    /// being interrupted is unreachable each time.
    fn is_symptom(&self, finding: &HealthFinding) -> bool {
        if finding.is(Alert::NodeDown) {
            self.state_of(Check::Interrupted, finding.node_id) != Unreported
        } else {
            finding.subject.scope() == Scope::Coin && self.state_of(MINING, None) == Recurring
        }
    }

    fn state_of(&self, subject: impl Into<Subject>, node_id: Option<u64>) -> AlarmState {
        let (subject, alarms) = (subject.into(), &self.operator.alarms);
        let alarm =
            alarms.iter().find(|it| it.finding.is(subject) && it.finding.node_id == node_id);
        alarm.map_or(Unreported, |it| it.state)
    }

    fn outages(&self) -> impl Iterator<Item = &Alarm> {
        self.operator.alarms.iter().filter(|it| it.finding.is_outage())
    }
}

/// Returns the alarm in this state, with the latest that is known of its problem.
fn describe(alarm: &Alarm, state: AlarmState, timer: &Timer) -> Alarm {
    let latest = match state {
        Lasting => timer.current().map(Alarm::new),
        Recurring => (timer.loss.as_ref().or(timer.current()))
            .map(|it| Alarm::new(&HealthFinding { severity: timer.worst, ..it.clone() })),
        Subsided => {
            let loss = timer.loss.as_ref().map(|it| format!("{}.", it.summary));
            Some(Alarm { text: plain(&loss.unwrap_or_default(), TEXT_BYTES_MAX), ..alarm.clone() })
        }
        _ => None,
    };
    let (since_ms, longest_ms) = match (alarm.state, state) {
        (Unreported | Recurring, Lasting) => (timer.since_ms, 0),
        (Unreported, Recurring) => (timer.first_at_ms, timer.longest_ms),
        (Lasting, Recurring) => (alarm.since_ms, timer.longest_ms),
        _ => (alarm.since_ms, alarm.longest_ms),
    };
    Alarm { state, since_ms, longest_ms, ..latest.unwrap_or_else(|| alarm.clone()) }
}
