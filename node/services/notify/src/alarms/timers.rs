//! Measures how long each alarm has been present or absent.
//!
//! An alarm's timer runs up while it is present and down while it is absent. Occasional gaps
//! therefore do not hide a fault, and occasional glitches do not add up to one.

use std::collections::BTreeMap;

use raftpool_alarms::{Alert, Outage, Subject};
use raftpool_base::time::MINUTE_MS;
use raftpool_ledger::view::Report;

use super::observation::{Alarm, Observation, Topic, is_outage_key};

/// How long an outage must be absent to be resolved.
pub(super) const OUTAGE_OVER_MS: u64 = 2 * MINUTE_MS;
/// The same for other alarms. It spans the gaps of a recurring fault, and the time that a new leader
/// needs to find what its predecessor knew.
const ALARM_OVER_MS: u64 = 5 * MINUTE_MS;
/// The most that one poll counts for, because nothing is known about a longer gap.
const STEP_MS_MAX: u64 = MINUTE_MS;

#[derive(Default)]
pub(super) struct Timers {
    /// By report key.
    timers: BTreeMap<Vec<u8>, Timer>,
    now_ms: u64,
    term: u64,
}

#[derive(Default)]
struct Timer {
    /// `None` if this process knows the alarm only from the ledger.
    topic: Option<Topic>,
    since_ms: u64,
    /// At most the alarm's delay.
    present_ms: u64,
    absent_ms: u64,
    /// Whether the alarm may be absent only because a new leader has yet to detect it.
    may_be_undetected: bool,
}

impl Timers {
    pub(super) fn advance(&mut self, observation: &Observation, reports: &[&Report], now_ms: u64) {
        let step_ms = now_ms.saturating_sub(self.now_ms).min(STEP_MS_MAX);
        let is_new_term = self.term != observation.term;
        (self.now_ms, self.term) = (now_ms, observation.term);
        self.timers.retain(|key, timer| {
            let is_present = observation.alarms.iter().any(|alarm| alarm.key == *key);
            let report = reports.iter().find(|report| report.key == *key);
            // A later election does not explain why the alarm disappeared.
            let has_just_disappeared = timer.absent_ms < STEP_MS_MAX;
            let is_lost = is_new_term && has_just_disappeared && timer.depends_on_leader();
            timer.may_be_undetected = !is_present && (timer.may_be_undetected || is_lost);
            timer.present_ms = if is_present || timer.may_be_undetected {
                (timer.present_ms + step_ms).min(timer.delay_ms())
            } else {
                timer.present_ms.saturating_sub(step_ms)
            };
            let may_persist = is_present || report.is_some_and(|it| observation.may_hide(it));
            timer.absent_ms = if may_persist { 0 } else { timer.absent_ms + step_ms };
            let is_running = timer.present_ms > 0 && timer.absent_ms < ALARM_OVER_MS;
            is_present || is_running || report.is_some()
        });
        for report in reports {
            let since_ms = report.fact.as_ref().map_or(now_ms, |fact| fact.since_ms);
            let new = Timer { since_ms, may_be_undetected: true, ..Timer::default() };
            self.timers.entry(report.key.clone()).or_insert(new);
        }
        for alarm in &observation.alarms {
            let new = Timer { since_ms: now_ms, ..Timer::default() };
            self.timers.entry(alarm.key.clone()).or_insert(new).topic = Some(alarm.topic);
        }
    }

    /// Returns whether an alarm of the latest observation has outlasted its delay.
    pub(super) fn is_due(&self, alarm: &Alarm, observation: &Observation) -> bool {
        // The host of the only wallet may be rebooting.
        let is_excused = alarm.topic == Topic::Outage(Outage::Payouts)
            && !observation.has_critical_cause()
            && self.has_node_just_stopped();
        !is_excused && self.timers.get(&alarm.key).is_some_and(|it| it.present_ms >= it.delay_ms())
    }

    /// Returns whether an alarm has been absent for long enough to be resolved.
    pub(super) fn is_over(&self, key: &[u8]) -> bool {
        let is_ended_outage = is_outage_key(key) && self.is_absent(key);
        let over_ms = if is_ended_outage { OUTAGE_OVER_MS } else { ALARM_OVER_MS };
        self.timers.get(key).is_some_and(|timer| timer.absent_ms >= over_ms)
    }

    /// Returns whether an alarm is known to be absent now.
    pub(super) fn is_absent(&self, key: &[u8]) -> bool {
        self.timers.get(key).is_some_and(|it| it.absent_ms > 0 && !it.may_be_undetected)
    }

    pub(super) fn topic(&self, key: &[u8]) -> Option<Topic> {
        self.timers.get(key)?.topic
    }

    pub(super) fn since_ms(&self, key: &[u8]) -> u64 {
        self.timers.get(key).map_or(self.now_ms, |timer| timer.since_ms)
    }

    fn has_node_just_stopped(&self) -> bool {
        self.timers.values().any(|timer| {
            timer.topic == Some(Topic::Finding(Subject::Alert(Alert::NodeDown)))
                && self.now_ms < timer.since_ms + timer.delay_ms()
        })
    }
}

impl Timer {
    fn delay_ms(&self) -> u64 {
        match self.topic {
            Some(Topic::Outage(_)) => Outage::DELAY_MS,
            Some(Topic::Finding(subject)) => subject.delay_ms(),
            None => 0,
        }
    }

    fn depends_on_leader(&self) -> bool {
        self.topic.is_none_or(|topic| match topic {
            Topic::Outage(outage) => outage == Outage::Payouts,
            Topic::Finding(subject) => subject.is_reported_by_leader(),
        })
    }
}
