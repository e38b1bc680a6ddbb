//! Tells the operators that a voter has no quorum.
//!
//! The outbox needs a quorum, so the voter sends this one message by itself, to the contacts in its
//! own copy of the ledger. The end of the outage goes through the outbox again. A loss within an
//! hour of the last one is reported as recurring, and ends only after a quiet hour.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures_util::future::join_all;
use raftpool_alarms::{Outage, Subject};
use raftpool_base::time::{DAY_MS, MINUTE_MS};
use raftpool_health::{Assessment, Episodes, HealthFinding};
use raftpool_ledger::command::{Finding, NotificationEvent, NotificationKind};
use raftpool_ledger::view::Notification;

use super::Operator;
use super::event::{self, Form};
use super::series::overlong_ms;
use super::timers::OUTAGE_OVER_MS;
use crate::delivery::{Schedule, attempt, schedule};
use crate::{FailureKind, NotifyError, Service};

const QUORUM: Subject = Subject::Outage(Outage::Quorum);
const RETRY_MS: u64 = MINUTE_MS;
/// The voters report the end under one key, so that it is sent once. The report expires before
/// another outage can have ended.
const END_KEY: &[u8] = b"quorum restored";
const END_KEEP_MS: u64 = Outage::DELAY_MS + OUTAGE_OVER_MS - 1;
/// Stands for the outage itself, whose end is reported even if no message about it arrived.
const NOBODY: (u64, u64) = (0, 0);
/// Stands for the fact that the outage was reported as recurring.
const RECURRING: (u64, u64) = (0, 1);

/// The user and contact IDs that a node has notified of the current loss of its quorum.
pub type NotifiedContacts = BTreeSet<(u64, u64)>;

pub(super) struct QuorumAlarm {
    service: Arc<Service>,
    notified: NotifiedContacts,
    is_lost: bool,
    /// When `is_lost` last changed.
    since_ms: u64,
    /// When the outage that is not yet resolved began; 0 if before this process.
    began_at_ms: u64,
    /// The longest of the recent losses that have ended.
    longest_ms: u64,
    retry_at_ms: u64,
    remind_at_ms: u64,
}

impl QuorumAlarm {
    pub(super) fn new(service: Arc<Service>) -> Self {
        let (notified, since_ms) = (service.host.load_notified(), service.clock.now_ms());
        let remind_at_ms = since_ms + DAY_MS;
        Self {
            service,
            notified,
            is_lost: false,
            since_ms,
            began_at_ms: 0,
            longest_ms: 0,
            retry_at_ms: 0,
            remind_at_ms,
        }
    }

    pub(super) async fn poll(
        &mut self,
        assessment: &Assessment<'_>,
        operators: &[Operator],
    ) -> Result<(), NotifyError> {
        let (outage, now_ms) =
            (assessment.open.iter().find(|it| it.is(QUORUM)), self.service.clock.now_ms());
        if outage.is_some() != self.is_lost {
            if self.is_lost {
                self.longest_ms = self.longest_ms.max(now_ms.saturating_sub(self.since_ms));
            }
            (self.is_lost, self.since_ms) = (outage.is_some(), now_ms);
        }
        let lasted_ms = now_ms.saturating_sub(self.since_ms);
        let Some(outage) = outage else {
            let is_recurring = self.notified.contains(&RECURRING);
            let over_ms = if is_recurring { Episodes::QUIET_MS } else { OUTAGE_OVER_MS };
            // The end waits for another outage that is about to be reported, so that it names it.
            let is_pending = operators.iter().any(|it| it.has_unreported_outage(assessment));
            let is_over = lasted_ms >= over_ms && !is_pending && !self.notified.is_empty();
            return if is_over { self.resolve(lasted_ms).await } else { Ok(()) };
        };
        if lasted_ms < Outage::DELAY_MS || now_ms < self.retry_at_ms {
            return Ok(());
        }
        let has_returned = operators.iter().any(|it| it.has_recently_resolved(outage));
        if self.longest_ms == 0 {
            // Only the node's disk knows the losses from before a restart.
            self.longest_ms = recorded_longest_ms(assessment, now_ms).unwrap_or(0);
        }
        let form = self.choose_message(has_returned, now_ms);
        self.retry_at_ms = now_ms + RETRY_MS;
        let event = event::with_form(event::of_finding(outage), form);
        self.send(Notification {
            // Receivers discard repeated IDs, and the outbox counts up from 1.
            id: u64::MAX - assessment.status.node_id,
            kind: NotificationKind::Alarm.into(),
            raised_at_ms: self.remind_at_ms - DAY_MS,
            facts: vec![NotificationEvent { since_ms: self.since_ms, time_ms: now_ms, ..event }],
            ..Notification::default()
        })
        .await
    }

    /// Returns the form of the message about the current loss. If that message is a new one, nobody
    /// counts as notified any longer.
    fn choose_message(&mut self, has_returned: bool, now_ms: u64) -> Form {
        let (is_first, was_recurring) =
            (self.notified.is_empty(), self.notified.contains(&RECURRING));
        if is_first {
            self.began_at_ms = self.since_ms;
            self.longest_ms = if has_returned { self.longest_ms } else { 0 };
        }
        let is_overlong =
            now_ms.saturating_sub(self.since_ms) >= overlong_ms(self.longest_ms, Outage::DELAY_MS);
        let is_recurring = (was_recurring || is_first && has_returned) && !is_overlong;
        if is_first || is_recurring != was_recurring || now_ms >= self.remind_at_ms {
            (self.notified, self.remind_at_ms) = ([NOBODY].into(), now_ms + DAY_MS);
            self.notified.extend(is_recurring.then_some(RECURRING));
        }
        if is_recurring { Form::Recurring { longest_ms: self.longest_ms } } else { Form::Lasting }
    }

    /// Sends the message to each contact that certainly has not received it.
    async fn send(&mut self, message: Notification) -> Result<(), NotifyError> {
        let (service, notified) = (self.service.clone(), self.notified.clone());
        let query = self.service.read(move |view, now_ms| {
            let mut due = Vec::new();
            for (user_id, contact) in view.alarm_recipients()? {
                let (contact_id, channel) = (contact.id, contact.channel);
                let notification = Notification { user_id, contact_id, channel, ..message.clone() };
                if !notified.contains(&(user_id, contact_id))
                    && let Schedule::Now(mut to) = schedule(view, &service, &notification, now_ms)?
                {
                    // The alarms in this node's copy of the ledger may be out of date.
                    to.open_alarms.clone_from(&message.facts);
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
        self.notified.extend(due.iter().map(|(notification, _)| contact_of(notification)));
        self.service.host.store_notified(self.notified.clone()).await;
        let mut attempts = Vec::new();
        for (notification, to) in &due {
            attempts.push(attempt(&self.service, notification, to));
        }
        let results = join_all(attempts).await;
        for ((notification, _), result) in due.iter().zip(results) {
            let Err(failure) = result else { continue };
            tracing::warn!(%failure, "cannot notify an operator of the lost quorum");
            if failure.kind == FailureKind::Transient {
                self.notified.remove(&contact_of(notification));
            }
        }
        self.service.host.store_notified(self.notified.clone()).await;
        Ok(())
    }

    async fn resolve(&mut self, quiet_ms: u64) -> Result<(), NotifyError> {
        let outage = HealthFinding::new(QUORUM, None, "The quorum was lost");
        let event = event::of_finding(&outage);
        let event = NotificationEvent { is_resolved: true, since_ms: self.began_at_ms, ..event };
        let end = |(user_id, _)| Finding {
            user_id,
            key: END_KEY.to_vec(),
            fact: Some(event.clone()),
            keep_ms: END_KEEP_MS,
            is_end: false,
        };
        let recipients = self.service.read(|view, _| view.alarm_recipients()).await?;
        let mut findings: Vec<_> = recipients.iter().cloned().map(end).collect();
        let remember = |(user_id, _)| event::remember_resolution(user_id, &outage, quiet_ms);
        findings.extend(recipients.into_iter().filter_map(remember));
        // Only this node may know of the outage, so it proposes even as a follower.
        self.service.raise(self.service.cluster.leadership().term, &findings).await?;
        self.notified.clear();
        self.service.host.store_notified(NotifiedContacts::new()).await;
        Ok(())
    }
}

fn recorded_longest_ms(assessment: &Assessment<'_>, now_ms: u64) -> Option<u64> {
    let own = assessment.status.node(assessment.status.node_id)?;
    Some(own.outcomes()?.downtime.as_ref()?.longest_recent_failure_ms(now_ms))
}

fn contact_of(notification: &Notification) -> (u64, u64) {
    (notification.user_id, notification.contact_id)
}
