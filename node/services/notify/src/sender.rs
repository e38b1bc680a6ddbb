//! Processes the outbox: claims each notification, sends it and records the result.
//!
//! A claim freezes a notification's own events. A claimed SMS never becomes due again unless its
//! provider rejected it. Any other notification becomes due again, under the same ID, when the
//! lease expires. A leader that crashes between the steps may therefore lose an SMS and duplicate
//! other notifications.
//!
//! An SMS whose provider reports the result later stays claimed until that has been requested.
//!
//! Each transport has its own concurrency permits and a contact occupies at most one, so a slow
//! recipient delays only itself. A notification is claimed only once it has a permit.

use std::collections::HashMap;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Channel, ClaimNotifications, NotificationResult, RecordDeliveries};
use raftpool_ledger::notifications::BATCH_MAX;
use raftpool_ledger::view::{self, Notification};
use tokio::task::{self, JoinError, JoinSet};
use tokio::time::{Instant, timeout_at};

use crate::delivery::{self, LEASE_MS, Receipt, Recipient, Schedule, postponed};
use crate::service::log_failure;
use crate::{NotifyError, Service};

/// Maximum number of due notifications read at once.
const QUEUE_MAX: usize = 1_000;

/// Sends due notifications. Dropping it aborts the deliveries in flight.
pub struct Sender {
    pub(crate) service: Arc<Service>,
    tasks: JoinSet<Option<Receipt>>,
    /// The daily limit of SMS bounds them.
    receipts: Vec<Receipt>,
    permits: HashMap<task::Id, Permit>,
    claims: u64,
}

#[derive(Clone, Copy, PartialEq)]
struct Permit {
    channel: Channel,
    user_id: u64,
    contact_id: u64,
}

impl Sender {
    pub fn new(service: Arc<Service>) -> Self {
        let (tasks, permits) = (JoinSet::new(), HashMap::new());
        Self { service, tasks, receipts: Vec::new(), permits, claims: 0 }
    }

    /// Starts the deliveries that are due, waiting at most `max_wait` for free permits. Only acts on
    /// the leader.
    pub async fn send_due(&mut self, max_wait: Duration) -> Result<(), NotifyError> {
        let Some(term) = self.service.term() else {
            return Ok(());
        };
        self.follow_up(self.service.clock.now_ms());
        let (mut queue, now_ms) = self.queue().await?;
        let (is_truncated, deadline) = (queue.len() >= QUEUE_MAX, Instant::now() + max_wait);
        while !queue.is_empty() {
            self.release_finished();
            let next = self.take_ready(&mut queue);
            if !next.is_empty() {
                self.start(term, next).await?;
                continue;
            }
            match timeout_at(deadline, self.tasks.join_next_with_id()).await {
                Ok(Some(finished)) => self.release_permit(finished),
                _ => break,
            }
        }
        if is_truncated {
            // Move the remainder to the back of the queue, because it may hide notifications whose
            // transport has free permits.
            let requeue = |notification: &Notification| {
                postponed(notification, now_ms + 1, &notification.detail)
            };
            let results: Vec<_> = queue.iter().map(requeue).collect();
            self.record_results(&results).await?;
        }
        Ok(())
    }

    /// Waits until all deliveries in flight have finished and been recorded.
    pub async fn drain(&mut self) {
        while let Some(finished) = self.tasks.join_next_with_id().await {
            self.release_permit(finished);
        }
    }

    /// Like [`Self::drain`], but also requests each outstanding result without waiting for its time.
    pub(crate) async fn finish(&mut self) {
        self.follow_up(u64::MAX);
        while let Some(finished) = self.tasks.join_next_with_id().await {
            self.release_permit(finished);
            self.follow_up(u64::MAX);
        }
    }

    /// Requests the results of the accepted messages that are due at `now_ms`.
    pub(crate) fn follow_up(&mut self, now_ms: u64) {
        self.release_finished();
        for receipt in self.receipts.extract_if(.., |receipt| receipt.due_at_ms <= now_ms) {
            let service = self.service.clone();
            self.tasks.spawn(async move {
                delivery::follow_up(&service, receipt).await;
                None
            });
        }
    }

    /// Returns the due notifications, alarms first, and updates the metrics.
    async fn queue(&self) -> Result<(Vec<Notification>, u64), NotifyError> {
        let sms_daily_max = self.service.transports.sms_daily_max();
        let reading = self.service.read(move |view, now_ms| {
            let due = view.due_notifications(now_ms, QUEUE_MAX)?;
            let alarms = if due.is_empty() { Vec::new() } else { view.due_alarms(now_ms)? };
            let exhausted = view.exhausted_limits(sms_daily_max, now_ms)?;
            Ok((alarms, due, view.outbox()?, exhausted, now_ms))
        });
        let (alarms, mut due, outbox, exhausted, now_ms) = reading.await?;
        let due_ms = due.first().map_or(0, |first| now_ms.saturating_sub(first.due_at_ms));
        self.service.metrics.set_overdue_ms(due_ms);
        self.service.metrics.waiting.set(outbox.waiting as i64);
        self.service.metrics.set_exhausted(exhausted);
        due.retain(|it| alarms.iter().all(|alarm| alarm.id != it.id));
        Ok((alarms.into_iter().chain(due).collect(), now_ms))
    }

    /// Removes and returns the queued notifications that can get a permit now.
    fn take_ready(&self, queue: &mut Vec<Notification>) -> Vec<Notification> {
        let mut taken: HashMap<Channel, Vec<Permit>> = HashMap::new();
        for permit in self.permits.values() {
            taken.entry(permit.channel).or_default().push(*permit);
        }
        let next = queue.extract_if(.., |notification| {
            let permit = Permit::of(notification);
            let taken = taken.entry(permit.channel).or_default();
            let is_free = taken.len() < self.service.transports.concurrency_limit(permit.channel)
                && !taken.contains(&permit);
            if is_free {
                taken.push(permit);
            }
            is_free
        });
        next.take(BATCH_MAX).collect()
    }

    async fn start(
        &mut self,
        term: u64,
        notifications: Vec<Notification>,
    ) -> Result<(), NotifyError> {
        let service = self.service.clone();
        let schedules = self.service.read(move |view, now_ms| {
            let schedule = |notification: &Notification| {
                Ok((notification.id, delivery::schedule(view, &service, notification, now_ms)?))
            };
            notifications.iter().map(schedule).collect::<view::Result<Vec<_>>>()
        });
        let (mut ready, mut deferred) = (Vec::new(), Vec::new());
        for (id, schedule) in schedules.await? {
            match schedule {
                Schedule::Now(recipient) => ready.push((id, Some(recipient))),
                Schedule::Never => ready.push((id, None)),
                Schedule::Later(results) => deferred.extend(results),
            }
        }
        self.record_results(&deferred).await?;
        if ready.is_empty() {
            return Ok(());
        }
        for (notification, recipient) in self.claim(term, ready).await? {
            let permit = Permit::of(&notification);
            let task = delivery::deliver(self.service.clone(), notification, recipient);
            self.permits.insert(self.tasks.spawn(task).id(), permit);
        }
        Ok(())
    }

    /// Claims notifications and returns those that the ledger granted, and that are not obsolete.
    async fn claim(
        &mut self,
        term: u64,
        ready: Vec<(u64, Option<Recipient>)>,
    ) -> Result<Vec<(Notification, Recipient)>, NotifyError> {
        self.claims += 1;
        // Include the time, because a leader may restart within its term, which resets the counter.
        let claim_key = (term, self.service.clock.now_ms(), self.claims);
        let claim_id = BuildHasherDefault::<DefaultHasher>::new().hash_one(claim_key).max(1);
        let to_ntfy_sh =
            ready.iter().filter(|(_, to)| to.as_ref().is_some_and(|to| to.contact.is_on_ntfy_sh()));
        let claim = ClaimNotifications {
            term,
            claim_id,
            notice_ids: ready.iter().map(|(id, _)| *id).collect(),
            lease_ms: LEASE_MS,
            sms_per_day_max: self.service.transports.sms_daily_max(),
            ntfy_sh_ids: to_ntfy_sh.map(|(id, _)| *id).collect(),
        };
        self.service.propose(Body::ClaimNotifications(claim)).await?;
        let reading = self.service.read(move |view, _| {
            let (mut claimed, mut obsolete) = (Vec::new(), Vec::new());
            for (id, recipient) in ready {
                let is_ours = |notification: &Notification| {
                    notification.is_claimed && notification.claim_id == claim_id
                };
                if let Some((stored, to)) = view.notification(id)?.filter(is_ours).zip(recipient) {
                    match delivery::prepare(view, &stored, to)? {
                        Ok(delivery) => claimed.push(delivery),
                        Err(result) => obsolete.push(result),
                    }
                }
            }
            Ok((claimed, obsolete))
        });
        let (claimed, obsolete) = reading.await?;
        // A failure must not strand the others, which are claimed already.
        log_failure("sender", self.record_results(&obsolete).await);
        Ok(claimed)
    }

    async fn record_results(&self, results: &[NotificationResult]) -> Result<(), NotifyError> {
        for results in results.chunks(BATCH_MAX) {
            let results = results.to_vec();
            self.service.propose(Body::RecordDeliveries(RecordDeliveries { results })).await?;
        }
        Ok(())
    }

    fn release_finished(&mut self) {
        while let Some(finished) = self.tasks.try_join_next_with_id() {
            self.release_permit(finished);
        }
    }

    fn release_permit(&mut self, finished: Result<(task::Id, Option<Receipt>), JoinError>) {
        let id = match finished {
            Ok((id, receipt)) => {
                self.receipts.extend(receipt);
                id
            }
            Err(error) => {
                tracing::error!(%error, "notification delivery task panicked");
                error.id()
            }
        };
        self.permits.remove(&id);
    }
}

impl Permit {
    fn of(notification: &Notification) -> Self {
        Self {
            channel: notification.channel(),
            user_id: notification.user_id,
            contact_id: notification.contact_id,
        }
    }
}
