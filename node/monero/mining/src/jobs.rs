//! The newest job, and how late the earlier ones are.

use std::mem::discriminant;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use raftpool_monero_chain::{BlockTemplate, Hash, TemplateError};
use tokio::sync::{Notify, watch};
use tokio::time::Instant;

use crate::feed::Condition;
use crate::metrics::Metrics;

/// Operators filter the whole mining server by the name `raftpool_stratum`.
const LOG_TARGET: &str = "raftpool_stratum::monero::jobs";

/// The number of jobs whose shares are still checked.
pub(crate) const JOBS_KEPT: usize = 32;

/// How long work on the previous tip counts. It covers shares that were on their way, and a block of that
/// age can still win the race. A whole height of grace would pay for two minutes of worthless work.
const PREVIOUS_TIP_GRACE: Duration = Duration::from_secs(3);

/// A template that all connections derive their work from.
#[derive(Clone)]
pub(crate) struct Job {
    pub(crate) number: u64,
    pub(crate) template: Arc<BlockTemplate>,
    /// The block's reward without fees.
    pub(crate) base_reward_atomic: u64,
    pub(crate) published: Instant,
}

impl raftpool_coin::Job for Job {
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

/// The jobs of one server.
pub(crate) struct JobBoard {
    current: watch::Sender<Option<Arc<Job>>>,
    state: Mutex<State>,
    metrics: Metrics,
    /// Signalled when a daemon accepts one of the pool's blocks, which is sooner than the next poll.
    pub(crate) block_accepted: Notify,
}

struct State {
    condition: Condition,
    /// It outlasts a withdrawal.
    newest: Option<Arc<Job>>,
    /// The tip before that of the newest job, and when it was replaced.
    previous_tip: Option<(Hash, Instant)>,
}

impl JobBoard {
    pub(crate) fn new(metrics: Metrics) -> Self {
        Self {
            current: watch::Sender::new(None),
            state: Mutex::new(State {
                condition: Condition::Starting,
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

    pub(crate) fn condition(&self) -> Condition {
        self.state.lock().condition.clone()
    }

    /// Why there are no jobs, for miners.
    pub(crate) fn withdrawal(&self) -> Option<&'static str> {
        self.state.lock().condition.message_for_miners()
    }

    pub(crate) fn publish(&self, template: BlockTemplate, base_reward_atomic: u64) -> Arc<Job> {
        let (mut state, published) = (self.state.lock(), Instant::now());
        let old = state.newest.take();
        if let Some(old) = &old
            && old.template.prev_hash != template.prev_hash
        {
            state.previous_tip = Some((old.template.prev_hash, published));
        }
        if !state.condition.is_mining() {
            tracing::info!(target: LOG_TARGET, height = template.height, "serving Monero jobs");
        }
        let job = Arc::new(Job {
            number: old.map_or(1, |old| old.number + 1),
            template: Arc::new(template),
            base_reward_atomic,
            published,
        });
        state.newest = Some(job.clone());
        state.condition = Condition::Mining;
        self.metrics.set(&state.condition);
        self.current.send_replace(Some(job.clone()));
        job
    }

    /// Stops jobs until the next [`Self::publish`].
    pub(crate) fn withdraw(&self, condition: Condition) {
        let mut state = self.state.lock();
        if discriminant(&state.condition) != discriminant(&condition) {
            tracing::error!(target: LOG_TARGET, reason = %condition, "stopped serving Monero jobs");
        }
        self.metrics.set(&condition);
        state.condition = condition;
        self.current.send_if_modified(|job| job.take().is_some());
    }

    /// The number of the oldest job whose shares are still checked.
    pub(crate) fn oldest_number(&self) -> u64 {
        let newest = self.state.lock().newest.as_ref().map(|job| job.number);
        newest.unwrap_or(0).saturating_sub(JOBS_KEPT as u64 - 1)
    }

    /// Whether the job extends the same block as the newest job.
    pub(crate) fn is_on_tip(&self, job: &Job) -> bool {
        let state = self.state.lock();
        let is_sibling = |newest: &Arc<Job>| newest.template.prev_hash == job.template.prev_hash;
        state.newest.as_ref().is_some_and(is_sibling)
    }

    /// Zero on the tip, and on the previous tip during its grace. At least one otherwise, even after a
    /// reorganization that did not lengthen the chain.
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

    /// Whether the chain could still pay for a block of this job. A lost daemon may return in time, whereas
    /// a fork means that the chain has moved on.
    pub(crate) fn can_be_paid(&self, job: &Job) -> bool {
        let is_forked = matches!(
            self.condition(),
            Condition::Unsupported(TemplateError::UnsupportedFork { .. })
        );
        !is_forked && self.heights_late(job) == 0
    }
}
