//! Turns templates into jobs: immediately when the chain advances, and after a delay when only the
//! transactions or the time have changed.

use std::sync::Arc;
use std::time::Duration;

use raftpool_xelis_chain::Template;
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::jobs::{Job, JobBoard, milliseconds};

/// Lets operators filter all mining server logs by `raftpool_stratum`.
const LOG_TARGET: &str = "raftpool_stratum::xelis::templates";

/// Timing parameters of [`follow`].
#[derive(Debug, Clone, Copy)]
pub(crate) struct JobIntervals {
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
    intervals: JobIntervals,
    stop: CancellationToken,
) {
    let mut current: Option<CurrentJob> = None;
    let (mut is_feed_open, mut has_update) = (true, true);
    loop {
        let newest = templates.borrow_and_update().clone();
        if let Some(template) = newest {
            if std::mem::take(&mut has_update) {
                board.record_template();
            }
            match &mut current {
                Some(current) if !current.is_urgent(&template) => current.consider(template),
                _ => {
                    board.wait_for_parents(&template).await;
                    current = Some(CurrentJob::publish(&board, template));
                }
            }
        }
        let due = current.as_ref().map(|current| current.due(intervals));
        tokio::select! {
            () = stop.cancelled() => return,
            changed = templates.changed(), if is_feed_open => {
                is_feed_open = changed.is_ok();
                has_update = is_feed_open;
            }
            () = sleep_until(due) => {
                current = current.map(|current| current.republish(&board));
            }
            () = wait_until_too_early(current.as_ref()) => {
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

async fn wait_until_too_early(current: Option<&CurrentJob>) {
    match current {
        Some(CurrentJob { job, .. }) => job.parents.wait_until_later_than(job.timestamp_ms).await,
        None => std::future::pending().await,
    }
}

/// The template being mined, and its pending replacement.
struct CurrentJob {
    job: Arc<Job>,
    template: Arc<Template>,
    received: Instant,
    published: Instant,
    pending: Option<(Arc<Template>, Instant)>,
}

impl CurrentJob {
    fn publish(board: &JobBoard, template: Arc<Template>) -> Self {
        let now = Instant::now();
        Self {
            job: board.publish(template.clone(), template.header.timestamp_ms),
            template,
            received: now,
            published: now,
            pending: None,
        }
    }

    fn is_urgent(&self, template: &Template) -> bool {
        let current = &self.template;
        template.header.tips != current.header.tips
            || template.height != current.height
            || template.algorithm != current.algorithm
            || template.difficulty != current.difficulty
    }

    fn consider(&mut self, template: Arc<Template>) {
        let newest = self.pending.as_ref().map_or(&self.template, |(pending, _)| pending);
        if newest.work_hash != template.work_hash {
            self.pending = Some((template, Instant::now()));
        }
    }

    fn due(&self, intervals: JobIntervals) -> Instant {
        match self.pending {
            Some(_) => self.published + intervals.same_tips,
            None => self.published + intervals.refresh,
        }
    }

    /// Publishes a new job for the pending or current template.
    ///
    /// The daemon's clock determines which timestamps are valid, so the elapsed time is added to
    /// the template's timestamp instead of reading the local clock.
    fn republish(mut self, board: &JobBoard) -> Self {
        let now = Instant::now();
        if let Some((template, received)) = self.pending.take() {
            (self.template, self.received) = (template, received);
        }
        let age_ms = milliseconds(now - self.received);
        let clock_ms = self.template.header.timestamp_ms.saturating_add(age_ms);
        self.job = board.publish(self.template.clone(), clock_ms);
        self.published = now;
        self
    }
}
