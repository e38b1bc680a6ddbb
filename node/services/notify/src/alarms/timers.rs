//! Measures how long each alarm has been present or absent.
//!
//! An alarm's timer runs up while it is present and down while it is absent. Occasional gaps
//! therefore do not hide a fault, and occasional glitches do not add up to one.

use std::collections::BTreeMap;

use raftpool_alarms::{Alert, Outage, Subject};
use raftpool_base::time::MINUTE_MS;
use raftpool_health::{Assessment, HealthFinding, Severity};

use super::event::{OpenAlarm, report_key};

/// How long an outage must be absent to be resolved.
pub(super) const OUTAGE_OVER_MS: u64 = 2 * MINUTE_MS;
/// The same for other alarms, and for a lower severity. It spans the gaps of a recurring fault.
const ALARM_OVER_MS: u64 = 5 * MINUTE_MS;
/// How long any other change must last, because the reports in one status have different ages. It is
/// also the most that one poll counts for, because nothing is known about a longer gap.
const STEADY_MS: u64 = MINUTE_MS;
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

struct Timer {
    /// As last seen, or else as reported.
    finding: HealthFinding,
    since_ms: u64,
    /// 0 if this process knows the alarm only from the ledger.
    seen_at_ms: u64,
    /// At most the alarm's delay.
    present_ms: u64,
    /// How long it has been present at this severity and stage.
    steady_ms: u64,
    absent_ms: u64,
    /// Whether its absence is evidence that it has ended.
    has_ended: bool,
}

impl Timers {
    pub(super) fn advance(
        &mut self,
        assessment: &Assessment<'_>,
        reported: &[&OpenAlarm],
        now_ms: u64,
    ) {
        let step_ms = now_ms.saturating_sub(self.now_ms).min(STEADY_MS);
        if self.term != assessment.status.term || now_ms < self.elected_at_ms {
            (self.term, self.elected_at_ms) = (assessment.status.term, now_ms);
        }
        self.now_ms = now_ms;
        let elected_at_ms = self.elected_at_ms;
        self.timers.retain(|key, timer| {
            let current = assessment.open.iter().find(|it| report_key(it) == *key);
            if let Some(current) = current {
                let level = |it: &HealthFinding| (it.severity, it.stage);
                let is_steady = level(current) == level(&timer.finding);
                timer.steady_ms = if is_steady { timer.steady_ms + step_ms } else { 0 };
                (timer.finding, timer.seen_at_ms) = (current.clone(), now_ms);
            }
            // It disappeared with the former leader, and the new one has yet to detect it.
            let is_lost = timer.finding.subject.is_reported_by_leader()
                && (1..=STEADY_MS).contains(&elected_at_ms.saturating_sub(timer.seen_at_ms));
            timer.present_ms = if current.is_some() || is_lost {
                (timer.present_ms + step_ms).min(timer.finding.subject.delay_ms())
            } else {
                timer.present_ms.saturating_sub(step_ms)
            };
            let may_persist = current.is_some() || assessment.may_persist(&timer.finding);
            timer.absent_ms = if may_persist { 0 } else { timer.absent_ms + step_ms };
            let checked_at_ms =
                assessment.checked_at_ms(&timer.finding, timer.seen_at_ms, elected_at_ms);
            timer.has_ended =
                timer.absent_ms >= STEADY_MS && (timer.has_ended || now_ms >= checked_at_ms);
            let is_running = timer.present_ms > 0 && timer.absent_ms < ALARM_OVER_MS;
            current.is_some()
                || is_running
                || reported.iter().any(|it| report_key(&it.finding) == *key)
        });
        let seen = assessment.open.iter().map(|finding| (finding, now_ms, now_ms));
        let stored = reported.iter().map(|it| (&it.finding, it.event.since_ms, 0));
        for (finding, since_ms, seen_at_ms) in seen.chain(stored) {
            self.timers.entry(report_key(finding)).or_insert_with(|| Timer {
                finding: finding.clone(),
                since_ms,
                seen_at_ms,
                present_ms: 0,
                steady_ms: 0,
                absent_ms: 0,
                has_ended: false,
            });
        }
    }

    /// Returns whether an open finding has outlasted its delay.
    pub(super) fn is_due(&self, finding: &HealthFinding, assessment: &Assessment<'_>) -> bool {
        let is_critical_cause =
            |it: &HealthFinding| !it.is_outage() && it.severity == Severity::Critical;
        let has_just_stopped = |it: &Timer| {
            it.finding.is(Alert::NodeDown)
                && self.now_ms < it.since_ms + it.finding.subject.delay_ms()
        };
        // The host of the only wallet may be rebooting.
        let is_excused = finding.is(PAYOUTS)
            && !assessment.open.iter().any(is_critical_cause)
            && self.timers.values().any(has_just_stopped);
        !is_excused && self.check(finding, |it| it.present_ms >= finding.subject.delay_ms())
    }

    /// Returns whether an alarm has become worse or milder than reported, for long enough or `at_once`.
    pub(super) fn has_changed(&self, known: &HealthFinding, at_once: bool) -> bool {
        self.check(known, |Timer { finding, steady_ms, .. }| {
            let is_worse = finding.severity < known.severity || finding.stage > known.stage;
            let needed_ms = if is_worse { STEADY_MS } else { ALARM_OVER_MS };
            (is_worse || finding.severity > known.severity) && (at_once || *steady_ms >= needed_ms)
        })
    }

    /// Returns whether an alarm has been absent for long enough to be resolved.
    pub(super) fn is_over(&self, known: &HealthFinding) -> bool {
        let over_ms = if known.is_outage() { OUTAGE_OVER_MS } else { ALARM_OVER_MS };
        self.has_ended(known) && self.check(known, |timer| timer.absent_ms >= over_ms)
    }

    /// Returns whether an alarm has recently disappeared, and is not over yet.
    pub(super) fn is_ending(&self, known: &HealthFinding) -> bool {
        !self.is_over(known) && self.check(known, |it| (1..=ALARM_OVER_MS).contains(&it.absent_ms))
    }

    /// Returns whether there is evidence that an alarm has ended, and for payouts their causes too.
    pub(super) fn has_ended(&self, known: &HealthFinding) -> bool {
        let is_open_cause = |it: &Timer| it.finding.stops_payouts() && !it.has_ended;
        self.check(known, |timer| timer.has_ended)
            && !(known.is(PAYOUTS) && self.timers.values().any(is_open_cause))
    }

    pub(super) fn may_persist(&self, known: &HealthFinding) -> bool {
        self.check(known, |timer| timer.absent_ms == 0)
    }

    pub(super) fn since_ms(&self, finding: &HealthFinding) -> u64 {
        self.timers.get(&report_key(finding)).map_or(self.now_ms, |timer| timer.since_ms)
    }

    fn check(&self, finding: &HealthFinding, predicate: impl FnOnce(&Timer) -> bool) -> bool {
        self.timers.get(&report_key(finding)).is_some_and(predicate)
    }
}
