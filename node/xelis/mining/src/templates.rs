//! Templates become jobs: at once when the chain has moved on, and after some time when only the
//! transactions or the time are others.

use std::sync::Arc;
use std::time::Duration;

use raftpool_chain::Template;
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::jobs::{Job, JobBoard, milliseconds};

/// Operators filter the whole mining server by the name `raftpool_stratum`.
const LOG_TARGET: &str = "raftpool_stratum::xelis::templates";

/// Times of [`follow`].
#[derive(Debug, Clone, Copy)]
pub(crate) struct Pace {
    /// A job of this age is sent again with a fresh timestamp.
    pub(crate) refresh: Duration,
    /// Earliest time between two jobs on the same tips.
    pub(crate) same_tips: Duration,
}

/// Turns templates into jobs until it is cancelled. A template on new tips becomes a job at once;
/// one that only has other transactions waits until the present job has some age, because each
/// job makes every miner start over.
pub(crate) async fn follow(
    board: Arc<JobBoard>,
    mut templates: watch::Receiver<Option<Arc<Template>>>,
    pace: Pace,
    stop: CancellationToken,
) {
    let mut current: Option<Current> = None;
    let (mut is_feed_open, mut is_news) = (true, true);
    loop {
        let newest = templates.borrow_and_update().clone();
        if let Some(template) = newest {
            if std::mem::take(&mut is_news) {
                board.note_template();
            }
            match &mut current {
                Some(current) if !current.is_urgent(&template) => current.consider(template),
                _ => {
                    board.learn_parents(&template).await;
                    current = Some(Current::publish(&board, template));
                }
            }
        }
        let due = current.as_ref().map(|current| current.due(pace));
        tokio::select! {
            () = stop.cancelled() => return,
            changed = templates.changed(), if is_feed_open => {
                is_feed_open = changed.is_ok();
                is_news = is_feed_open;
            }
            () = sleep_until(due) => {
                current = current.map(|current| current.republish(&board));
            }
            () = is_too_early(current.as_ref()) => {
                tracing::info!(target: LOG_TARGET, "job timestamp was earlier than its latest parent; reissuing the \
                    job");
                current = current.map(|current| current.republish(&board));
            }
        }
    }
}

async fn sleep_until(due: Option<Instant>) {
    match due {
        Some(due) => tokio::time::sleep_until(due).await,
        None => std::future::pending().await,
    }
}

async fn is_too_early(current: Option<&Current>) {
    match current {
        Some(Current { job, .. }) => job.parents.are_later_than(job.timestamp_ms).await,
        None => std::future::pending().await,
    }
}

/// The template miners work on, and the one that waits to replace it.
struct Current {
    job: Arc<Job>,
    template: Arc<Template>,
    received: Instant,
    published: Instant,
    waiting: Option<(Arc<Template>, Instant)>,
}

impl Current {
    fn publish(board: &JobBoard, template: Arc<Template>) -> Self {
        let now = Instant::now();
        Self {
            job: board.publish(template.clone(), template.header.timestamp_ms),
            template,
            received: now,
            published: now,
            waiting: None,
        }
    }

    fn is_urgent(&self, template: &Template) -> bool {
        let present = &self.template;
        template.header.tips != present.header.tips
            || template.height != present.height
            || template.algorithm != present.algorithm
            || template.difficulty != present.difficulty
    }

    fn consider(&mut self, template: Arc<Template>) {
        let newest = self.waiting.as_ref().map_or(&self.template, |(waiting, _)| waiting);
        if newest.work_hash != template.work_hash {
            self.waiting = Some((template, Instant::now()));
        }
    }

    fn due(&self, pace: Pace) -> Instant {
        match self.waiting {
            Some(_) => self.published + pace.same_tips,
            None => self.published + pace.refresh,
        }
    }

    /// The daemon's clock decides which timestamps are valid, so the time that passed is added to
    /// its timestamp instead of asking this machine's clock.
    fn republish(mut self, board: &JobBoard) -> Self {
        let now = Instant::now();
        if let Some((template, received)) = self.waiting.take() {
            (self.template, self.received) = (template, received);
        }
        let age_ms = milliseconds(now - self.received);
        let clock_ms = self.template.header.timestamp_ms.saturating_add(age_ms);
        self.job = board.publish(self.template.clone(), clock_ms);
        self.published = now;
        self
    }
}
