//! Turns templates into jobs: immediately when the chain advances, and after a delay when only the
//! transactions or the time have changed.

use std::sync::Arc;
use std::time::Duration;

use raftpool_chain::Template;
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::jobs::{Job, JobBoard, milliseconds};

/// Lets operators filter all mining server logs by `raftpool_stratum`.
const LOG_TARGET: &str = "raftpool_stratum::xelis::templates";

/// Timing parameters of [`follow`].
#[derive(Debug, Clone, Copy)]
pub(crate) struct Pace {
    /// The age at which a job is reissued with a fresh timestamp.
    pub(crate) refresh: Duration,
    /// Minimum interval between two jobs on the same tips.
    pub(crate) same_tips: Duration,
}

/// Turns templates into jobs until cancelled.
///
/// A template on new tips is published immediately. One that differs only in its transactions waits
/// until the current job reaches a minimum age, because every new job restarts all miners.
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

/// The template being mined, and its pending replacement.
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

    /// Publishes a new job for the pending or current template.
    ///
    /// The daemon's clock determines which timestamps are valid, so the elapsed time is added to
    /// the template's timestamp instead of reading the local clock.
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
