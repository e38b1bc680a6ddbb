//! Works the outbox off: claim, send, note.
//!
//! A claim fixes what a notice says. After it an SMS is never due again unless its provider has
//! refused it; any other notice is when the lease ends, under the same id. So a leader that dies
//! between the steps loses an SMS, and repeats the rest.
//!
//! Each way has places of its own and a contact takes one at a time, so that a slow receiver holds up
//! only itself. Nothing is claimed before it has a place.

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

/// Most notices that are in line at once.
const LINE_MAX: usize = 1_000;

/// Sends what is due. Dropping it breaks off what is on its way.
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
    /// One that has nothing on its way.
    pub fn new(service: Arc<Service>) -> Self {
        Self { service, tasks: JoinSet::new(), places: HashMap::new(), claims: 0 }
    }

    /// Starts what is due now, if this node leads, and waits at most `patience` for free places.
    ///
    /// # Errors
    /// See [`Obstacle`].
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
            // To the end of the line: behind them may be some whose way is free.
            let back = |notice: &Notice| postponed(notice, now_ms + 1, &notice.detail);
            let results: Vec<_> = line.iter().map(back).collect();
            self.note(&results).await?;
        }
        Ok(())
    }

    /// Waits until all that is on its way is sent and noted.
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

    /// Takes out of the line those that have a place now.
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

    /// Those that the ledger gives to this claim, as they are then.
    async fn claim(
        &mut self,
        term: u64,
        ready: Vec<(u64, Option<Addressee>)>,
    ) -> Result<Vec<(Notice, Addressee)>, Obstacle> {
        self.claims += 1;
        // A leader may start again within its term, and then counts anew.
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
