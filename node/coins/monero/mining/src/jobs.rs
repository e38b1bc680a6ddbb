//! Tracks the newest job and the staleness of earlier ones.

use std::mem::discriminant;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use raftpool_monero_chain::{BlockTemplate, Hash, TemplateError};
use tokio::sync::{Notify, watch};
use tokio::time::Instant;

use crate::feed::FeedStatus;
use crate::metrics::Metrics;

/// Operators filter all mining server logs by the `raftpool_stratum` prefix.
const LOG_TARGET: &str = "raftpool_stratum::monero::jobs";

/// Number of recent jobs whose shares are still verified.
pub(crate) const JOBS_KEPT: usize = 32;

/// How long work on the previous tip is still credited. This covers shares in transit, and a block
/// of that age can still win the race. A grace period of a whole height would pay for two minutes
/// of worthless work.
const PREVIOUS_TIP_GRACE: Duration = Duration::from_secs(3);

/// A template that all connections derive their work from.
#[derive(Clone)]
pub(crate) struct Job {
    pub(crate) number: u64,
    pub(crate) template: Arc<BlockTemplate>,
    /// The block reward, excluding fees.
    pub(crate) base_reward_atomic: u64,
    pub(crate) published: Instant,
}

impl raftpool_coin_traits::Job for Job {
    fn number(&self) -> u64 {
        self.number
    }

    fn height(&self) -> u64 {
        self.template.height
    }

    fn network_difficulty(&self) -> Vec<u8> {
        let bytes = self.template.difficulty.get().to_be_bytes();
        bytes.into_iter().skip_while(|byte| *byte == 0).collect()
    }

    fn share_difficulty_max(&self) -> u64 {
        u64::try_from(self.template.difficulty.get()).unwrap_or(u64::MAX)
    }

    fn reward_atomic(&self) -> u64 {
        self.base_reward_atomic
    }
}

/// The job state of one server.
pub(crate) struct JobBoard {
    current: watch::Sender<Option<Arc<Job>>>,
    state: Mutex<State>,
    metrics: Metrics,
    /// Notified when a daemon accepts one of the pool's blocks, so that the next job need not wait
    /// for a poll.
    pub(crate) block_accepted: Notify,
}

struct State {
    status: FeedStatus,
    /// Kept when jobs are withdrawn.
    newest: Option<Arc<Job>>,
    /// The tip before the newest job's, and the time it was replaced.
    previous_tip: Option<(Hash, Instant)>,
}

impl JobBoard {
    pub(crate) fn new(metrics: Metrics) -> Self {
        Self {
            current: watch::Sender::new(None),
            state: Mutex::new(State {
                status: FeedStatus::Starting,
                newest: None,
                previous_tip: None,
            }),
            metrics,
            block_accepted: Notify::new(),
        }
    }

    pub(crate) fn subscribe(&self) -> watch::Receiver<Option<Arc<Job>>> {
        self.current.subscribe()
    }

    pub(crate) fn current(&self) -> Option<Arc<Job>> {
        self.current.borrow().clone()
    }

    pub(crate) fn status(&self) -> FeedStatus {
        self.state.lock().status.clone()
    }

    /// Returns the miner-facing reason that there are no jobs.
    pub(crate) fn withdrawal_reason(&self) -> Option<&'static str> {
        self.state.lock().status.message_for_miners()
    }

    pub(crate) fn publish(&self, template: BlockTemplate, base_reward_atomic: u64) -> Arc<Job> {
        let (mut state, published) = (self.state.lock(), Instant::now());
        let old = state.newest.take();
        if let Some(old) = &old
            && old.template.prev_hash != template.prev_hash
        {
            state.previous_tip = Some((old.template.prev_hash, published));
        }
        if !state.status.is_mining() {
            tracing::info!(target: LOG_TARGET, height = template.height, "serving Monero jobs");
        }
        let job = Arc::new(Job {
            number: old.map_or(1, |old| old.number + 1),
            template: Arc::new(template),
            base_reward_atomic,
            published,
        });
        state.newest = Some(job.clone());
        state.status = FeedStatus::Mining;
        self.metrics.set(&state.status);
        self.current.send_replace(Some(job.clone()));
        job
    }

    /// Stops jobs until the next [`Self::publish`].
    pub(crate) fn withdraw(&self, status: FeedStatus) {
        let mut state = self.state.lock();
        if discriminant(&state.status) != discriminant(&status) {
            tracing::error!(target: LOG_TARGET, reason = %status, "stopped serving Monero jobs");
        }
        self.metrics.set(&status);
        state.status = status;
        self.current.send_if_modified(|job| job.take().is_some());
    }

    /// Returns the number of the oldest job whose shares are still verified.
    pub(crate) fn oldest_number(&self) -> u64 {
        let newest = self.state.lock().newest.as_ref().map(|job| job.number);
        newest.unwrap_or(0).saturating_sub(JOBS_KEPT as u64 - 1)
    }

    /// Returns whether `job` has the same parent as the newest job.
    pub(crate) fn is_on_tip(&self, job: &Job) -> bool {
        let state = self.state.lock();
        let is_sibling = |newest: &Arc<Job>| newest.template.prev_hash == job.template.prev_hash;
        state.newest.as_ref().is_some_and(is_sibling)
    }

    /// Returns how many heights `job` is behind: zero on the tip, and on the previous tip during
    /// the grace period. Otherwise at least one, even after a reorganization that did not lengthen
    /// the chain.
    pub(crate) fn heights_late(&self, job: &Job) -> u64 {
        let state = self.state.lock();
        let parent = job.template.prev_hash;
        let has_grace = state.previous_tip.is_some_and(|(tip, replaced)| {
            tip == parent && replaced.elapsed() < PREVIOUS_TIP_GRACE
        });
        match &state.newest {
            Some(newest) if newest.template.prev_hash != parent && !has_grace => {
                let heights = newest.template.height.saturating_sub(job.template.height);
                heights.max(1)
            }
            _ => 0,
        }
    }

    /// Returns whether the chain could still pay for a block from `job`. An unreachable daemon may
    /// return in time, whereas a fork means that the chain has moved on.
    pub(crate) fn can_be_paid(&self, job: &Job) -> bool {
        let is_forked =
            matches!(self.status(), FeedStatus::Unsupported(TemplateError::UnsupportedFork { .. }));
        !is_forked && self.heights_late(job) == 0
    }
}
