//! Tells the operators that a voter has no quorum.
//!
//! The outbox needs a quorum, so the voter sends this one message by itself, to the contacts in its
//! own copy of the ledger. The end of the outage goes through the outbox again, once for all voters.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures_util::future::join_all;
use raftpool_alarms::{Outage, Subject};
use raftpool_base::time::{DAY_MS, MINUTE_MS};
use raftpool_health::{Assessment, HealthFinding};
use raftpool_ledger::command::AlarmState::{Lasting, Recurring, Resolved, Subsided, Unreported};
use raftpool_ledger::command::{Finding, NotificationEvent, NotificationKind};
use raftpool_ledger::view::Notification;

use super::Operator;
use super::alarm::Alarm;
use super::life::{Evidence, transition};
use super::timers::{OUTAGE_OVER_MS, Timers};
use crate::delivery::{Schedule, attempt, schedule};
use crate::{FailureKind, NotifyError, Service};

const QUORUM: Subject = Subject::Outage(Outage::Quorum);
const RETRY_MS: u64 = MINUTE_MS;
/// Voters that report the end at the same time use this key, so that it is sent once. The report
/// expires before another outage can have ended.
const END_KEY: &[u8] = b"quorum restored";
const END_KEEP_MS: u64 = Outage::DELAY_MS + OUTAGE_OVER_MS - 1;
/// The report that tells a voter that comes later when the end was last reported.
const LAST_END_KEY: &[u8] = b"quorum last restored";
/// No user has this ID. Its stored pairs have the time of the last attempt, and [`RECURRING`].
const NOBODY: u64 = 0;
const RECURRING: (u64, u64) = (NOBODY, 1);

/// The user and contact IDs that a node has notified of the current loss of its quorum.
pub type NotifiedContacts = BTreeSet<(u64, u64)>;

pub(super) struct QuorumAlarm {
    service: Arc<Service>,
    /// Not the leader's timers, which stop without a quorum.
    timers: Timers,
    /// Its `since_ms` is 0 if the outage began before this process.
    alarm: Alarm,
    notified: NotifiedContacts,
    attempted_at_ms: u64,
    retry_at_ms: u64,
}

impl QuorumAlarm {
    pub(super) fn new(service: Arc<Service>) -> Self {
        let (stored, now_ms) = (service.host.load_notified(), service.clock.now_ms());
        let state = match stored.len() {
            0 => Unreported,
            _ if stored.contains(&RECURRING) => Recurring,
            _ => Lasting,
        };
        let attempt = stored.iter().find(|pair| pair.0 == NOBODY && **pair > RECURRING);
        let outage = HealthFinding::new(QUORUM, None, "The quorum was lost");
        Self {
            service,
            timers: Timers::default(),
            alarm: Alarm { state, time_ms: now_ms, ..Alarm::new(&outage) },
            attempted_at_ms: attempt.map_or(now_ms, |(_, at_ms)| *at_ms),
            notified: stored.into_iter().filter(|(user_id, _)| *user_id != NOBODY).collect(),
            retry_at_ms: 0,
        }
    }

    pub(super) async fn poll(
        &mut self,
        assessment: &Assessment<'_>,
        operators: &[Operator],
    ) -> Result<(), NotifyError> {
        let now_ms = self.service.clock.now_ms();
        let last_end = operators.iter().filter_map(|it| it.reported_at_ms(LAST_END_KEY)).max();
        if self.alarm.state != Unreported && last_end > Some(self.attempted_at_ms) {
            self.close().await;
        }
        let open = Some(&self.alarm).filter(|it| it.state != Unreported);
        self.timers.advance(assessment, open.as_slice(), now_ms);
        let outage = assessment.open.iter().find(|it| it.is(QUORUM));
        if open.is_none() && outage.is_none() {
            return Ok(());
        }
        if self.alarm.state == Recurring && outage.is_none() && self.notified.is_empty() {
            // Nobody has heard of this loss, so its end must not wait for a quiet hour.
            self.alarm.state = Lasting;
        }
        let (alarm, timer) = (&self.alarm, self.timers.of(&self.alarm));
        let has_returned = operators.iter().any(|it| it.has_recently_resolved(&alarm.finding));
        // The end waits for another outage that is about to be reported, so that it names it.
        let is_pending = operators.iter().any(|it| it.has_unreported_outage(assessment));
        let evidence = Evidence {
            is_due: timer.has_lasted(),
            recurs: alarm.state == Unreported && has_returned,
            is_overlong: timer.is_overlong(recorded_longest_ms(assessment, now_ms), false),
            is_over: self.timers.is_over(alarm) && !is_pending,
            is_removed: false,
        };
        let (state, since_ms) = (transition(alarm.state, evidence), timer.since_ms);
        if matches!(state, Resolved | Subsided) {
            return self.resolve(operators).await;
        }
        let Some(outage) = outage.filter(|_| evidence.is_due && now_ms >= self.retry_at_ms) else {
            return Ok(());
        };
        if self.alarm.state == Unreported {
            self.alarm.since_ms = since_ms;
        }
        if state != self.alarm.state || now_ms >= self.alarm.time_ms + DAY_MS {
            (self.alarm.state, self.alarm.time_ms) = (state, now_ms);
            self.notified.clear();
            // An earlier end must not close this message, even if the ledger's time is ahead.
            self.attempted_at_ms = now_ms.max(last_end.unwrap_or(0));
        }
        self.retry_at_ms = now_ms + RETRY_MS;
        self.send(Alarm { state, since_ms, ..Alarm::new(outage) }, assessment.status.node_id).await
    }

    /// Sends the alarm to each contact that certainly has not received it.
    async fn send(&mut self, alarm: Alarm, node_id: u64) -> Result<(), NotifyError> {
        let (service, notified) = (self.service.clone(), self.notified.clone());
        let message = Notification {
            // Receivers discard repeated IDs, and the outbox counts up from 1.
            id: u64::MAX - node_id,
            kind: NotificationKind::Alarm.into(),
            raised_at_ms: self.alarm.time_ms,
            facts: vec![NotificationEvent { time_ms: service.clock.now_ms(), ..alarm.to_event() }],
            ..Notification::default()
        };
        let query = self.service.read(move |view, now_ms| {
            let mut due = Vec::new();
            for (user_id, contact) in view.alarm_recipients()? {
                let (contact_id, channel) = (contact.id, contact.channel);
                let notification = Notification { user_id, contact_id, channel, ..message.clone() };
                if !notified.contains(&(user_id, contact_id))
                    && let Schedule::Now(mut to) = schedule(view, &service, &notification, now_ms)?
                {
                    // The alarms in this node's copy of the ledger may be out of date.
                    to.open_alarms = vec![alarm.clone()];
                    due.push((notification, to));
                }
            }
            Ok(due)
        });
        let due = query.await?;
        if due.is_empty() {
            return Ok(());
        }
        // Stored first, so that a crash during the attempt cannot repeat the message.
        self.notified.extend(due.iter().map(|(it, _)| (it.user_id, it.contact_id)));
        self.record_attempt().await;
        let mut attempts = Vec::new();
        for (notification, to) in &due {
            attempts.push(attempt(&self.service, notification, to));
        }
        let results = join_all(attempts).await;
        for ((notification, _), result) in due.iter().zip(results) {
            let Err(failure) = result else { continue };
            tracing::warn!(%failure, "cannot notify an operator of the lost quorum");
            if failure.kind == FailureKind::Transient {
                self.notified.remove(&(notification.user_id, notification.contact_id));
            }
        }
        self.record_attempt().await;
        Ok(())
    }

    async fn record_attempt(&mut self) {
        self.attempted_at_ms = self.attempted_at_ms.max(self.service.clock.now_ms());
        let mut stored = self.notified.clone();
        stored.insert((NOBODY, self.attempted_at_ms));
        stored.extend((self.alarm.state == Recurring).then_some(RECURRING));
        self.service.host.store_notified(stored).await;
    }

    /// Reports the end, even if no message about the outage has arrived.
    async fn resolve(&mut self, operators: &[Operator]) -> Result<(), NotifyError> {
        let alarm = Alarm { state: Resolved, ..self.alarm.clone() };
        let quiet_ms = self.timers.of(&alarm).absent_ms;
        let mut findings = Vec::new();
        for operator in operators {
            let end = operator.report(END_KEY.to_vec(), Some(&alarm));
            let last_end = operator.report(LAST_END_KEY.to_vec(), None);
            findings.push(Finding { keep_ms: END_KEEP_MS, ..end });
            findings.extend([Finding { is_end: true, ..last_end.clone() }, last_end]);
            findings.extend(operator.remember_resolution(&alarm.finding, quiet_ms));
        }
        // Only this node may know of the outage, so it proposes even as a follower.
        self.service.raise(self.service.cluster.leadership().term, &findings).await?;
        self.close().await;
        Ok(())
    }

    async fn close(&mut self) {
        self.alarm.state = Unreported;
        self.service.host.store_notified(NotifiedContacts::new()).await;
    }
}

/// Only the node's disk knows the losses from before a restart.
fn recorded_longest_ms(assessment: &Assessment<'_>, now_ms: u64) -> u64 {
    let own = assessment.status.node(assessment.status.node_id);
    let downtime = own.and_then(|node| node.outcomes()?.downtime.as_ref());
    downtime.map_or(0, |it| it.longest_recent_failure_ms(now_ms))
}
