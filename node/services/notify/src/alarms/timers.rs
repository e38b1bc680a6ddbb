//! Measures how long each problem has been present or absent.
//!
//! An episode of a problem lasts until there is evidence of its absence. Its timer runs down while
//! the problem can be neither seen nor ruled out, as when its node does not report.

use std::collections::BTreeMap;

use raftpool_alarms::{Alert, Outage, Subject};
use raftpool_base::time::MINUTE_MS;
use raftpool_health::recurrence::{QUIET_MS, Series, Threshold};
use raftpool_health::{Assessment, Episodes, HealthFinding, Severity};
use raftpool_ledger::command::AlarmState::Recurring;

use super::alarm::{Alarm, report_key};

/// How long an outage must be absent to be resolved.
pub(super) const OUTAGE_OVER_MS: u64 = 2 * MINUTE_MS;
/// The same for other problems, and for a lower severity.
const ALARM_OVER_MS: u64 = 5 * MINUTE_MS;
/// How long any other change must last, because the reports in one status have different ages. It is
/// also the most that one poll counts for, because nothing is known about a longer gap.
const STEADY_MS: u64 = MINUTE_MS;
/// What the first sighting of an episode counts for, which is the interval of polls.
const FIRST_SIGHTING_MS: u64 = 10_000;
/// Episodes until this long after a node's start belong to its maintenance. A node counts its
/// crashes by itself.
const STARTUP_MS: u64 = 5 * MINUTE_MS;
pub(super) const MINING: Subject = Subject::Outage(Outage::Mining);
const PAYOUTS: Subject = Subject::Outage(Outage::Payouts);

#[derive(Default)]
pub(super) struct Timers {
    /// By report key.
    timers: BTreeMap<Vec<u8>, Timer>,
    now_ms: u64,
    term: u64,
    /// When this process first saw that term.
    elected_at_ms: u64,
}

/// What this process has seen of a problem. It is dropped after a quiet hour without an alarm.
pub(super) struct Timer {
    /// As last seen, or else as reported.
    finding: HealthFinding,
    is_reported: bool,
    now_ms: u64,
    /// 0 if this process knows the alarm only from the ledger.
    seen_at_ms: u64,
    /// When the latest episode began, its length until it ends, and how long it has been unchanged.
    pub(super) since_ms: u64,
    present_ms: Option<u64>,
    steady_ms: u64,
    pub(super) absent_ms: u64,
    /// Whether its absence is evidence that it has ended.
    has_ended: bool,
    /// When the first episode began, the worst severity, and the longest episode that has ended.
    pub(super) first_at_ms: u64,
    pub(super) worst: Severity,
    pub(super) longest_ms: u64,
    starts: Episodes,
    /// The episodes that have ended, and that no maintenance excuses.
    series: Series,
    /// For the outage of mining, the nodes' latest account of the time that its series has cost,
    /// and whether they still give it. They also count the outages between two polls.
    pub(super) loss: Option<HealthFinding>,
    is_loss_current: bool,
}

impl Timers {
    pub(super) fn advance(&mut self, assessment: &Assessment<'_>, open: &[&Alarm], now_ms: u64) {
        let step_ms = now_ms.saturating_sub(self.now_ms).min(STEADY_MS);
        if self.term != assessment.status.term || now_ms < self.elected_at_ms {
            (self.term, self.elected_at_ms) = (assessment.status.term, now_ms);
        }
        self.now_ms = now_ms;
        let found = assessment.open.iter().chain(&assessment.interrupted_mining);
        for finding in found.chain(open.iter().map(|it| &it.finding)) {
            self.timers.entry(report_key(finding)).or_insert_with(|| Timer::new(finding, now_ms));
        }
        self.timers.retain(|key, timer| {
            timer.is_reported = open.iter().any(|it| report_key(&it.finding) == *key);
            // Nothing is known about the time before a timer existed.
            let step_ms = if timer.now_ms == now_ms { 0 } else { step_ms };
            timer.now_ms = now_ms;
            timer.advance(assessment, self.elected_at_ms, step_ms);
            timer.is_reported || !timer.has_subsided()
        });
    }

    /// Every finding and alarm that was last passed to [`Self::advance`] has a timer.
    pub(super) fn of(&self, alarm: &Alarm) -> &Timer {
        &self.timers[&report_key(&alarm.finding)]
    }

    /// Returns whether payouts may have stopped only because the host of the only wallet reboots.
    pub(super) fn is_excused(&self, finding: &HealthFinding, assessment: &Assessment<'_>) -> bool {
        let is_critical_cause =
            |it: &HealthFinding| !it.is_outage() && it.severity == Severity::Critical;
        let has_just_stopped = |it: &Timer| {
            it.finding.is(Alert::NodeDown)
                && it.seen_at_ms > 0
                && self.now_ms < it.since_ms + it.delay_ms()
        };
        finding.is(PAYOUTS)
            && !assessment.open.iter().any(is_critical_cause)
            && self.timers.values().any(has_just_stopped)
    }

    /// Returns whether there is evidence that a problem has ended, and for payouts their causes too.
    pub(super) fn has_ended(&self, alarm: &Alarm) -> bool {
        let is_open_cause = |it: &Timer| {
            let is_running =
                it.is_present() || it.present_ms > Some(0) && it.absent_ms < ALARM_OVER_MS;
            it.finding.stops_payouts() && !it.has_ended && (it.is_reported || is_running)
        };
        self.of(alarm).has_ended
            && !(alarm.finding.is(PAYOUTS) && self.timers.values().any(is_open_cause))
    }

    /// Returns whether a problem has also been absent for long enough to close its alarm.
    pub(super) fn is_over(&self, alarm: &Alarm) -> bool {
        let is_long_absent = match alarm.state {
            Recurring => self.of(alarm).has_subsided(),
            _ if alarm.finding.is_outage() => self.of(alarm).absent_ms >= OUTAGE_OVER_MS,
            _ => self.of(alarm).absent_ms >= ALARM_OVER_MS,
        };
        is_long_absent && self.has_ended(alarm)
    }

    /// Returns whether a problem is not over yet, but is expected to be within minutes.
    pub(super) fn is_ending(&self, alarm: &Alarm) -> bool {
        let is_near_end = match alarm.state {
            Recurring => self.of(alarm).absent_ms.abs_diff(QUIET_MS) <= ALARM_OVER_MS,
            _ => (1..=ALARM_OVER_MS).contains(&self.of(alarm).absent_ms),
        };
        is_near_end && !self.is_over(alarm)
    }
}

impl Timer {
    /// Returns the finding, if it is present.
    pub(super) fn current(&self) -> Option<&HealthFinding> {
        self.is_present().then_some(&self.finding)
    }

    /// Returns whether the current episode has outlasted the problem's delay.
    pub(super) fn has_lasted(&self) -> bool {
        self.is_present() && self.present_ms >= Some(self.delay_ms())
    }

    /// Returns the number of episodes that each began within an hour of the one before.
    pub(super) fn episodes(&self) -> u64 {
        if self.finding.can_recur() { self.starts.count_at(self.now_ms) } else { 0 }
    }

    /// Returns whether the problem recurs, and has had this many episodes if only polls show that.
    pub(super) fn recurs(&self, episodes_min: u64) -> bool {
        let series = self.series.with(self.present_ms.map_or(0, |it| it + FIRST_SIGHTING_MS));
        self.is_loss_current
            || self.finding.can_recur()
                && self.episodes() >= episodes_min
                && series.recurs(Threshold::of(self.finding.subject))
    }

    /// Returns whether the current episode is twice as long as all before it, which bounds the
    /// messages, or with `at_once`, longer at all. An earlier process may have seen `longest_ms`.
    pub(super) fn is_overlong(&self, longest_ms: u64, at_once: bool) -> bool {
        let (longest_ms, delay_ms) = (longest_ms.max(self.longest_ms), self.delay_ms());
        let overlong_ms = longest_ms.saturating_mul(2).max(delay_ms).saturating_add(delay_ms);
        self.is_present() && self.present_ms >= Some(if at_once { longest_ms } else { overlong_ms })
    }

    /// Returns whether the problem has been worse or milder than its alarm, for long enough or
    /// `at_once`. A recurring alarm keeps the severity of its worst episode.
    pub(super) fn differs_from(&self, alarm: &Alarm, at_once: bool) -> bool {
        let (known, Some(current)) = (&alarm.finding, self.current()) else { return false };
        let is_worse = current.severity < known.severity || current.stage > known.stage;
        let is_milder = current.severity > known.severity && alarm.state != Recurring;
        let steady_ms_min = if is_worse { STEADY_MS } else { ALARM_OVER_MS };
        (is_worse || is_milder) && (at_once || self.steady_ms >= steady_ms_min)
    }

    fn new(finding: &HealthFinding, now_ms: u64) -> Self {
        Self {
            finding: finding.clone(),
            is_reported: false,
            now_ms,
            seen_at_ms: 0,
            since_ms: now_ms,
            present_ms: None,
            steady_ms: 0,
            absent_ms: 0,
            has_ended: false,
            first_at_ms: now_ms,
            worst: finding.severity,
            longest_ms: 0,
            starts: Episodes::default(),
            series: Series::default(),
            loss: None,
            is_loss_current: false,
        }
    }

    fn advance(&mut self, assessment: &Assessment<'_>, elected_at_ms: u64, step_ms: u64) {
        let key = report_key(&self.finding);
        match assessment.open.iter().find(|it| report_key(it) == key) {
            Some(current) => self.advance_present(current, step_ms),
            None => self.advance_absent(assessment, elected_at_ms, step_ms),
        }
        let started_at_ms = assessment.started_at_ms(&self.finding);
        if started_at_ms.is_some_and(|it| self.now_ms.abs_diff(it) < STARTUP_MS) {
            self.series = Series::default();
        }
        let loss = assessment.interrupted_mining.as_ref().filter(|_| self.finding.is(MINING));
        self.is_loss_current = loss.is_some();
        self.loss = loss.cloned().or(self.loss.take().filter(|_| self.is_reported));
    }

    fn advance_present(&mut self, current: &HealthFinding, step_ms: u64) {
        if self.present_ms.is_none() {
            self.starts.add(self.now_ms);
            self.since_ms = self.now_ms;
        }
        self.present_ms = Some(self.present_ms.map_or(0, |it| it + step_ms));
        let level = |it: &HealthFinding| (it.severity, it.stage);
        let is_steady = level(current) == level(&self.finding);
        self.steady_ms = if is_steady { self.steady_ms + step_ms } else { 0 };
        self.worst = self.worst.min(current.severity);
        (self.finding, self.seen_at_ms) = (current.clone(), self.now_ms);
        (self.absent_ms, self.has_ended) = (0, false);
    }

    fn advance_absent(&mut self, assessment: &Assessment<'_>, elected_at_ms: u64, step_ms: u64) {
        // It disappeared with the former leader, and the new one has yet to detect it.
        let is_lost = self.finding.subject.is_reported_by_leader()
            && (1..=STEADY_MS).contains(&elected_at_ms.saturating_sub(self.seen_at_ms))
            && self.absent_ms < ALARM_OVER_MS;
        let checked_at_ms = assessment.checked_at_ms(&self.finding, self.seen_at_ms, elected_at_ms);
        self.absent_ms += step_ms;
        if assessment.may_persist(&self.finding) {
            (self.absent_ms, self.has_ended) = (0, false);
        } else if self.now_ms >= checked_at_ms {
            self.has_ended |= self.absent_ms >= STEADY_MS;
            if let Some(length_ms) = self.present_ms.take().map(|it| it + FIRST_SIGHTING_MS) {
                self.series = self.series.with(length_ms);
                self.longest_ms = self.longest_ms.max(length_ms);
            }
        }
        if let Some(length_ms) = &mut self.present_ms {
            *length_ms =
                if is_lost { *length_ms + step_ms } else { length_ms.saturating_sub(step_ms) };
        }
    }

    fn is_present(&self) -> bool {
        self.seen_at_ms == self.now_ms
    }

    fn has_subsided(&self) -> bool {
        self.absent_ms >= QUIET_MS && !self.is_loss_current
    }

    fn delay_ms(&self) -> u64 {
        self.finding.subject.delay_ms()
    }
}
