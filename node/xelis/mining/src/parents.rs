//! When the parents of the jobs were made: the chain takes no block that is older than its parents.
//!
//! A template does not say it. Its own time is that of the daemon's clock, which may be up to two
//! seconds behind the one of whoever found the newest parent; a block with that time would be
//! refused. So a daemon is asked for the parents of each new template, and jobs are never earlier.

use std::future::{self, Future};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use raftpool_chain::{Hash, MiningDaemon, Template};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time;
use tokio_util::sync::CancellationToken;

use super::jobs::JobBoard;

/// Operators filter the whole mining server by the name `raftpool_stratum`.
const LOG_TARGET: &str = "raftpool_stratum::xelis::parents";

/// A daemon tells in a millisecond or two. Miners do not wait longer for a new job, which is
/// corrected when the answer comes after all.
const TOLD_WITHIN: Duration = Duration::from_millis(100);
/// A daemon that lags behind the one of the template may know the parents a moment later.
const TRIES_MAX: u32 = 10;
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// Questions under way at once; when there are more, the older ones are given up.
const QUESTIONS_MAX: usize = 8;

/// The parents that some jobs have in common.
pub(crate) struct Parents {
    tips: Vec<Hash>,
    latest: watch::Sender<Latest>,
    /// The earliest time of a template on them.
    template_ms: AtomicU64,
}

/// When the latest of them was made, in milliseconds since the Unix epoch.
#[derive(Debug, Clone, Copy)]
enum Latest {
    /// Nobody has answered yet.
    Asked,
    /// No daemon knew it when it was asked last.
    Untold,
    At(u64),
}

impl Parents {
    pub(crate) fn new(tips: Vec<Hash>) -> Self {
        Self {
            tips,
            latest: watch::Sender::new(Latest::Asked),
            template_ms: AtomicU64::new(u64::MAX),
        }
    }

    pub(crate) fn are(&self, tips: &[Hash]) -> bool {
        self.tips == tips
    }

    /// When the latest of them was made, if a daemon has told.
    pub(crate) fn latest_ms(&self) -> Option<u64> {
        match *self.latest.borrow() {
            Latest::At(latest_ms) => Some(latest_ms),
            Latest::Asked | Latest::Untold => None,
        }
    }

    pub(crate) fn note_latest(&self, latest_ms: u64) {
        self.latest.send_replace(Latest::At(latest_ms));
    }

    pub(crate) fn note_template(&self, timestamp_ms: u64) {
        self.template_ms.fetch_min(timestamp_ms, Ordering::Relaxed);
    }

    /// The earliest time of a block on them, as far as it is known: as long as no daemon has told,
    /// that of the first template.
    pub(crate) fn earliest_ms(&self) -> u64 {
        let template_ms = || self.template_ms.load(Ordering::Relaxed);
        self.latest_ms().unwrap_or_else(template_ms)
    }

    /// Waits for the first answer, but not for long.
    pub(crate) async fn told(&self) {
        let mut latest = self.latest.subscribe();
        let is_answered = |latest: &Latest| !matches!(latest, Latest::Asked);
        // Without an answer the job goes out as the template is.
        let _ = time::timeout(TOLD_WITHIN, latest.wait_for(is_answered)).await;
    }

    /// Ends when it becomes known that a block of this time is older than its parents.
    pub(crate) async fn are_later_than(&self, timestamp_ms: u64) {
        let mut latest = self.latest.subscribe();
        let is_later =
            |latest: &Latest| matches!(latest, Latest::At(latest_ms) if *latest_ms > timestamp_ms);
        if latest.wait_for(is_later).await.is_err() {
            // Never: the sender is ours.
            future::pending().await
        }
    }
}

impl JobBoard {
    /// The parents of each new template, for whoever can tell when they were made.
    pub(crate) fn wanted_parents(&self) -> watch::Receiver<Option<Arc<Parents>>> {
        self.parents.subscribe()
    }

    pub(crate) fn parents_of(&self, template: &Template) -> Arc<Parents> {
        let tips = &template.header.tips;
        let newest = self.parents.borrow().clone();
        if let Some(newest) = newest.filter(|newest| newest.are(tips)) {
            return newest;
        }
        let known = self.known.read();
        let mut jobs = known.jobs.iter().rev();
        let sibling = jobs.find(|job| job.parents.are(tips));
        let parents = sibling.map(|job| job.parents.clone());
        let parents = parents.unwrap_or_else(|| Arc::new(Parents::new(tips.clone())));
        self.parents.send_replace(Some(parents.clone()));
        parents
    }

    /// Waits a moment for whoever finds out when a template's parents were made.
    pub(crate) async fn learn_parents(&self, template: &Template) {
        let parents = self.parents_of(template);
        if self.parents.receiver_count() > 0 {
            parents.told().await;
        }
    }
}

/// Asks for the parents of new jobs until it is cancelled. Whoever publishes jobs waits for the
/// answers from now on.
pub(crate) fn follow(
    board: Arc<JobBoard>,
    daemons: Arc<dyn MiningDaemon>,
    stop: CancellationToken,
) -> impl Future<Output = ()> + Send + use<> {
    let mut wanted = board.wanted_parents();
    async move {
        let mut questions = JoinSet::new();
        loop {
            let parents = wanted.borrow_and_update().clone();
            if let Some(parents) = parents.filter(|parents| parents.latest_ms().is_none()) {
                if questions.len() >= QUESTIONS_MAX {
                    questions.shutdown().await;
                }
                questions.spawn(ask(parents, daemons.clone()));
            }
            loop {
                tokio::select! {
                    () = stop.cancelled() => return,
                    changed = wanted.changed() => match changed {
                        Ok(()) => break,
                        Err(_) => return,
                    },
                    Some(_) = questions.join_next() => {}
                }
            }
        }
    }
}

async fn ask(parents: Arc<Parents>, daemons: Arc<dyn MiningDaemon>) {
    for _ in 0..TRIES_MAX {
        match latest_of(&parents.tips, &*daemons).await {
            Some(latest_ms) => return parents.note_latest(latest_ms),
            None => parents.latest.send_replace(Latest::Untold),
        };
        time::sleep(RETRY_PAUSE).await;
    }
}

async fn latest_of(tips: &[Hash], daemons: &dyn MiningDaemon) -> Option<u64> {
    let mut latest_ms = None;
    for tip in tips {
        match daemons.block(*tip).await {
            Ok(Some(block)) => latest_ms = latest_ms.max(Some(block.timestamp_ms)),
            answer => {
                let error = answer.as_ref().err().map(|error| error as &dyn std::error::Error);
                tracing::debug!(target: LOG_TARGET, %tip, error, "no daemon returned the timestamp of a tip");
                return None;
            }
        }
    }
    latest_ms
}
