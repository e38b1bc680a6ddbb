//! Processes the outbox: claims each notification, sends it and records the result.
//!
//! A claim freezes a notification's content. A claimed SMS never becomes due again unless its
//! provider rejected it. Any other notification becomes due again, under the same ID, when the
//! lease expires. A leader that crashes between the steps may therefore lose an SMS and duplicate
//! other notifications.
//!
//! Each transport has its own concurrency slots and a contact occupies at most one, so a slow
//! recipient delays only itself. A notification is claimed only once it has a slot.

use std::collections::HashMap;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Channel, ClaimNotices, NoteNotices, NoticeResult};
use raftpool_ledger::notices::BATCH_MAX;
use raftpool_ledger::view::{self, Notice};
use tokio::task::{self, JoinError, JoinSet};
use tokio::time::{Instant, timeout_at};

use crate::delivery::{self, Addressee, LEASE_MS, Turn, postponed};
use crate::{Obstacle, Service};

/// Maximum number of due notifications read at once.
const LINE_MAX: usize = 1_000;

/// Sends due notifications. Dropping it aborts the deliveries in flight.
pub struct Sender {
    service: Arc<Service>,
    tasks: JoinSet<()>,
    places: HashMap<task::Id, Place>,
    claims: u64,
}

#[derive(Clone, Copy, PartialEq)]
struct Place {
    channel: Channel,
    user_id: u64,
    contact_id: u64,
}

impl Sender {
    pub fn new(service: Arc<Service>) -> Self {
        Self { service, tasks: JoinSet::new(), places: HashMap::new(), claims: 0 }
    }

    /// Starts the deliveries that are due, waiting at most `max_wait` for free slots. Only acts on
    /// the leader.
    pub async fn send_due(&mut self, patience: Duration) -> Result<(), Obstacle> {
        let Some(term) = self.service.term() else {
            return Ok(());
        };
        let (mut line, now_ms) = self.line().await?;
        let (hides_more, deadline) = (line.len() == LINE_MAX, Instant::now() + patience);
        while !line.is_empty() {
            while let Some(ended) = self.tasks.try_join_next_with_id() {
                self.free(ended);
            }
            let next = self.next_of(&mut line);
            if !next.is_empty() {
                self.start(term, next).await?;
                continue;
            }
            match timeout_at(deadline, self.tasks.join_next_with_id()).await {
                Ok(Some(ended)) => self.free(ended),
                _ => break,
            }
        }
        if hides_more {
            // Move the remainder to the back of the queue, because it may hide notifications whose
            // transport has free slots.
            let back = |notice: &Notice| postponed(notice, now_ms + 1, &notice.detail);
            let results: Vec<_> = line.iter().map(back).collect();
            self.note(&results).await?;
        }
        Ok(())
    }

    /// Waits until all deliveries in flight have finished and been recorded.
    pub async fn land(&mut self) {
        while let Some(ended) = self.tasks.join_next_with_id().await {
            self.free(ended);
        }
    }

    async fn line(&self) -> Result<(Vec<Notice>, u64), Obstacle> {
        let reading = self
            .service
            .read(|view, now_ms| Ok((view.due_notices(now_ms, LINE_MAX)?, view.outbox()?, now_ms)));
        let (line, outbox, now_ms) = reading.await?;
        let due_ms = line.first().map_or(0, |first| now_ms.saturating_sub(first.due_at_ms));
        self.service.metrics.oldest_due_s.set((due_ms / 1_000) as i64);
        self.service.metrics.waiting.set(outbox.waiting as i64);
        Ok((line, now_ms))
    }

    /// Removes and returns the queued notifications that can get a slot now.
    fn next_of(&self, line: &mut Vec<Notice>) -> Vec<Notice> {
        let mut taken: HashMap<Channel, Vec<Place>> = HashMap::new();
        for place in self.places.values() {
            taken.entry(place.channel).or_default().push(*place);
        }
        let next = line.extract_if(.., |notice| {
            let place = Place::of(notice);
            let taken = taken.entry(place.channel).or_default();
            let is_free =
                taken.len() < self.service.ways.places_of(place.channel) && !taken.contains(&place);
            if is_free {
                taken.push(place);
            }
            is_free
        });
        next.take(BATCH_MAX).collect()
    }

    async fn start(&mut self, term: u64, notices: Vec<Notice>) -> Result<(), Obstacle> {
        let service = self.service.clone();
        let turns = self.service.read(move |view, now_ms| {
            let turn =
                |notice: &Notice| Ok((notice.id, delivery::turn(view, &service, notice, now_ms)?));
            notices.iter().map(turn).collect::<view::Result<Vec<_>>>()
        });
        let (mut ready, mut others) = (Vec::new(), Vec::new());
        for (id, turn) in turns.await? {
            match turn {
                Turn::Now(addressee) => ready.push((id, Some(addressee))),
                Turn::Never => ready.push((id, None)),
                Turn::Later(result) => others.push(result),
            }
        }
        self.note(&others).await?;
        if ready.is_empty() {
            return Ok(());
        }
        for (notice, addressee) in self.claim(term, ready).await? {
            let place = Place::of(&notice);
            let task = delivery::deliver(self.service.clone(), notice, addressee);
            self.places.insert(self.tasks.spawn(task).id(), place);
        }
        Ok(())
    }

    /// Claims notifications and returns those that the ledger granted, as stored after the claim.
    async fn claim(
        &mut self,
        term: u64,
        ready: Vec<(u64, Option<Addressee>)>,
    ) -> Result<Vec<(Notice, Addressee)>, Obstacle> {
        self.claims += 1;
        // Include the time, because a leader may restart within its term, which resets the counter.
        let occasion = (term, self.service.clock.now_ms(), self.claims);
        let claim_id = BuildHasherDefault::<DefaultHasher>::new().hash_one(occasion).max(1);
        let claim = ClaimNotices {
            term,
            claim_id,
            notice_ids: ready.iter().map(|(id, _)| *id).collect(),
            lease_ms: LEASE_MS,
            sms_per_day_max: self.service.ways.sms.as_ref().map_or(0, |sms| sms.daily_max.into()),
        };
        self.service.propose(Body::ClaimNotices(claim)).await?;
        let reading = self.service.read(move |view, _| {
            let mut claimed = Vec::new();
            for (id, addressee) in ready {
                let is_ours = |notice: &Notice| notice.is_claimed && notice.claim_id == claim_id;
                claimed.extend(view.notice(id)?.filter(is_ours).zip(addressee));
            }
            Ok(claimed)
        });
        reading.await
    }

    async fn note(&self, results: &[NoticeResult]) -> Result<(), Obstacle> {
        for results in results.chunks(BATCH_MAX) {
            let results = results.to_vec();
            self.service.propose(Body::NoteNotices(NoteNotices { results })).await?;
        }
        Ok(())
    }

    fn free(&mut self, ended: Result<(task::Id, ()), JoinError>) {
        let id = match ended {
            Ok((id, ())) => id,
            Err(error) => {
                tracing::error!(%error, "notification delivery task panicked");
                error.id()
            }
        };
        self.places.remove(&id);
    }
}

impl Place {
    fn of(notice: &Notice) -> Self {
        Self { channel: notice.channel(), user_id: notice.user_id, contact_id: notice.contact_id }
    }
}
