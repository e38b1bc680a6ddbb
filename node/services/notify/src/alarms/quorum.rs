//! Tells the operators that a voter has no quorum.
//!
//! The outbox needs a quorum, so the voter sends this one message by itself, to the contacts in its
//! own copy of the ledger. The end of the outage goes through the outbox again.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures_util::future::join_all;
use raftpool_alarms::Outage;
use raftpool_base::time::MINUTE_MS;
use raftpool_health::{ClusterStatus, Health};
use raftpool_ledger::command::{Finding, NotificationEvent, NotificationKind, UserState};
use raftpool_ledger::notifications::switch;
use raftpool_ledger::view::{self, ContactState, LedgerView, Notification};

use super::text;
use super::timers::OUTAGE_OVER_MS;
use crate::delivery::{Schedule, attempt, schedule};
use crate::{FailureKind, NotifyError, Service};

const RETRY_MS: u64 = MINUTE_MS;
/// The voters report the end under one key, so that it is sent once. The report expires before
/// another outage can have ended.
const END_KEY: &[u8] = b"quorum restored";
const END_KEEP_MS: u64 = Outage::DELAY_MS + OUTAGE_OVER_MS - 1;

/// The user and contact IDs that a node has notified of the current loss of its quorum.
pub type NotifiedContacts = BTreeSet<(u64, u64)>;

pub(super) struct QuorumAlarm {
    service: Arc<Service>,
    notified: NotifiedContacts,
    is_lost: bool,
    /// When `is_lost` last changed.
    since_ms: u64,
    retry_at_ms: u64,
}

impl QuorumAlarm {
    pub(super) fn new(service: Arc<Service>) -> Self {
        let (notified, since_ms) = (service.host.load_notified(), service.clock.now_ms());
        Self { service, notified, is_lost: false, since_ms, retry_at_ms: 0 }
    }

    pub(super) async fn poll(&mut self, status: &ClusterStatus) -> Result<(), NotifyError> {
        let (is_lost, now_ms) = (is_lost(status), self.service.clock.now_ms());
        if is_lost != self.is_lost {
            (self.is_lost, self.since_ms) = (is_lost, now_ms);
        }
        let lasted_ms = now_ms.saturating_sub(self.since_ms);
        if is_lost && lasted_ms >= Outage::DELAY_MS && now_ms >= self.retry_at_ms {
            self.retry_at_ms = now_ms + RETRY_MS;
            self.send(self.message(status, now_ms)).await?;
        } else if !is_lost && lasted_ms >= OUTAGE_OVER_MS && !self.notified.is_empty() {
            self.resolve().await?;
        }
        Ok(())
    }

    /// Returns the notification without its recipient.
    fn message(&self, status: &ClusterStatus, now_ms: u64) -> Notification {
        let event = text::quorum_event(status);
        Notification {
            // Receivers discard repeated IDs, and the outbox counts up from 1.
            id: u64::MAX - status.node_id,
            kind: NotificationKind::Alarm.into(),
            raised_at_ms: self.since_ms,
            facts: vec![NotificationEvent { since_ms: self.since_ms, time_ms: now_ms, ..event }],
            ..Notification::default()
        }
    }

    /// Sends the message to each contact that certainly has not received it.
    async fn send(&mut self, message: Notification) -> Result<(), NotifyError> {
        let (service, notified) = (self.service.clone(), self.notified.clone());
        let query = self.service.read(move |view, now_ms| {
            let mut due = Vec::new();
            for notification in address_to_operators(view, &message)? {
                if !notified.contains(&contact_of(&notification))
                    && let Schedule::Now(to) = schedule(view, &service, &notification, now_ms)?
                {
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

    async fn resolve(&mut self) -> Result<(), NotifyError> {
        let fact =
            NotificationEvent { is_resolved: true, ..text::outage_event(Outage::Quorum, "") };
        let findings: Vec<_> = self
            .notified
            .iter()
            .map(|&(user_id, _)| Finding {
                user_id,
                key: END_KEY.to_vec(),
                fact: Some(fact.clone()),
                keep_ms: END_KEEP_MS,
                is_end: false,
            })
            .collect();
        // Only this node knows whom it has notified, so it proposes even as a follower.
        self.service.raise(self.service.cluster.leadership().term, &findings).await?;
        self.notified.clear();
        self.service.host.store_notified(NotifiedContacts::new()).await;
        Ok(())
    }
}

/// Returns whether this node is a voter that knows of no working cluster. A node that still admits
/// miners has a leader, which reports the problem.
fn is_lost(status: &ClusterStatus) -> bool {
    let is_voter = status.node(status.node_id).is_some_and(|node| node.is_voter);
    let lacks_quorum =
        status.health == Health::NoQuorum || raftpool_health::Service::of(status).is_cut_off;
    is_voter && lacks_quorum && !status.nodes.iter().any(|node| node.admits_miners())
}

/// Copies the message for each contact to which the outbox would send an alarm.
fn address_to_operators(
    view: &LedgerView<'_>,
    message: &Notification,
) -> view::Result<Vec<Notification>> {
    let mut notifications = Vec::new();
    for user in view.operators()? {
        let settings = view.notification_settings(user.id)?;
        let is_wanted = switch(&settings, NotificationKind::Alarm, "", None, None).is_on;
        if user.state() != UserState::Active || !is_wanted {
            continue;
        }
        for contact in &settings.contacts {
            if contact.state() == ContactState::On && !contact.muted_kinds.contains(&message.kind) {
                notifications.push(Notification {
                    user_id: user.id,
                    contact_id: contact.id,
                    channel: contact.channel,
                    ..message.clone()
                });
            }
        }
    }
    Ok(notifications)
}

fn contact_of(notification: &Notification) -> (u64, u64) {
    (notification.user_id, notification.contact_id)
}
