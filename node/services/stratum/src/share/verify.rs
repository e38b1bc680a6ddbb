//! Hashes shares and validates the results.
//!
//! The hashing threads are the pool's scarcest resource and its largest attack surface. They are OS
//! threads outside the network runtime, each with its own hasher. Tasks wait in a [`FairQueue`], so
//! a flood mostly delays its own sender (guarantee P9, tested in `fair_queue` and by
//! `share_flood_does_not_starve_other_miners`).

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread::JoinHandle;

use parking_lot::{Condvar, Mutex};
use raftpool_coin_traits::{HashError, Mining};
use raftpool_ledger::command::RejectReason;
use tokio::sync::mpsc;
use tokio::time::Instant;

use super::Share;
use super::blocks::FoundBlocks;
use super::claims::BlockClaim;
use super::fair_queue::{FairQueue, Lane, PushResult};
use super::responder::{DUPLICATE, Responder, low_difficulty_message};
use crate::error::StratumError;
use crate::metrics::{Metrics, gauge_value};

const BUSY: &str = "the pool is busy, the share was not checked";
const BUSY_FOR_ADDRESS: &str =
    "overloaded: too many pending shares from this IP address, this share was not checked";

/// Creates one thread's task handler. It is called on that thread, so that each thread owns its
/// hasher.
pub(crate) type VerifyFactory<T> = Arc<dyn Fn() -> Box<dyn FnMut(T)> + Send + Sync>;

/// A share and the data that its coin needs to verify it.
pub(crate) struct Task<C: Mining> {
    pub(crate) share: Share,
    pub(crate) job: Arc<C::Job>,
    pub(crate) work: C::Work,
    /// Set if the share has priority as a claimed block.
    pub(crate) claim: Option<BlockClaim>,
}

/// Limits of the verification queue.
#[derive(Debug, Clone, Copy)]
pub(crate) struct QueueLimits {
    /// Maximum total number of tasks.
    pub(crate) queue_max: usize,
    /// Maximum number of tasks per IP address.
    pub(crate) per_source_max: usize,
}

/// The queue limit that was reached.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum QueueFull {
    /// The queue is full, or the task was evicted.
    Node,
    /// The task's IP address has reached its limit.
    Source,
}

/// The verifier threads and their queue.
pub(crate) struct Verifier<T> {
    shared: Arc<Shared<T>>,
    threads: Mutex<Vec<JoinHandle<()>>>,
}

struct Shared<T> {
    state: Mutex<State<T>>,
    wake: Condvar,
    verify: VerifyFactory<T>,
    metrics: Metrics,
    /// The number of queued tasks.
    load: Arc<AtomicUsize>,
}

struct State<T> {
    queue: FairQueue<(T, std::time::Instant)>,
    is_stopping: bool,
}

impl<T> Verifier<T> {
    pub(crate) fn start(
        threads: usize,
        limits: QueueLimits,
        metrics: Metrics,
        load: Arc<AtomicUsize>,
        verify: VerifyFactory<T>,
    ) -> Result<Self, StratumError>
    where
        T: Send + 'static,
    {
        let state = State {
            queue: FairQueue::new(limits.queue_max, limits.per_source_max),
            is_stopping: false,
        };
        let shared = Arc::new(Shared {
            state: Mutex::new(state),
            wake: Condvar::new(),
            verify,
            metrics,
            load,
        });
        let verifier = Self { shared, threads: Mutex::new(Vec::new()) };
        for number in 0..threads {
            let shared = verifier.shared.clone();
            let thread = std::thread::Builder::new()
                .name(format!("verifier-{number}"))
                .spawn(move || shared.run())
                .map_err(|source| StratumError::SpawnVerifier { number, source })?;
            verifier.threads.lock().push(thread);
        }
        Ok(verifier)
    }

    /// Queues a task. If there is no room, returns the rejected task, which may be an evicted one.
    pub(crate) fn push(&self, lane: Lane, task: T) -> Option<(T, QueueFull)> {
        let pushed = {
            let mut state = self.shared.state.lock();
            let pushed = state.queue.push(lane, (task, std::time::Instant::now()));
            self.shared.report_depth(state.queue.len());
            pushed
        };
        self.shared.wake.notify_one();
        match pushed {
            PushResult::Queued => None,
            PushResult::Displaced((task, _)) | PushResult::Full((task, _)) => {
                Some((task, QueueFull::Node))
            }
            PushResult::SourceFull((task, _)) => Some((task, QueueFull::Source)),
        }
    }

    /// Queues a task ahead of the others, and outside their limits.
    pub(crate) fn push_urgent(&self, lane: Lane, task: T) {
        self.shared.state.lock().queue.push_urgent(lane, (task, std::time::Instant::now()));
        self.shared.wake.notify_one();
    }

    /// Signals the threads to exit once the queue is empty.
    pub(crate) fn stop(&self) {
        self.shared.state.lock().is_stopping = true;
        self.shared.wake.notify_all();
    }

    /// Blocks until the threads have exited.
    pub(crate) fn join(&self) {
        for thread in self.threads.lock().drain(..) {
            if thread.join().is_err() {
                tracing::error!("a verifier thread panicked");
            }
        }
    }
}

impl<T> Drop for Verifier<T> {
    fn drop(&mut self) {
        self.stop();
    }
}

impl<T> Shared<T> {
    fn run(&self) {
        let mut verify = (self.verify)();
        while let Some((task, queued)) = self.next() {
            self.metrics.verification_wait.observe(queued.elapsed().as_secs_f64());
            if catch_unwind(AssertUnwindSafe(|| verify(task))).is_err() {
                // A share must never kill a verifier. Dropping the share sends its response.
                tracing::error!("a verifier panicked on a share; the share was dropped");
                verify = (self.verify)();
            }
        }
    }

    fn report_depth(&self, waiting: usize) {
        self.load.store(waiting, Ordering::Relaxed);
        self.metrics.verification_queue.set(gauge_value(waiting));
    }

    fn next(&self) -> Option<(T, std::time::Instant)> {
        let mut state = self.state.lock();
        loop {
            if let Some(task) = state.queue.pop() {
                self.report_depth(state.queue.len());
                return Some(task);
            }
            if state.is_stopping {
                return None;
            }
            self.wake.wait(&mut state);
        }
    }
}

/// Determines the result of each share. Runs on the verifier threads, and blocks only for hashing.
pub(crate) struct Validator<C> {
    pub(crate) responder: Arc<Responder>,
    pub(crate) credit: mpsc::Sender<Share>,
    pub(crate) blocks: Arc<FoundBlocks>,
    pub(crate) coin: Arc<C>,
    /// `false` only in load tests.
    pub(crate) checks_difficulty: bool,
    /// `true` only in simulations, which have no verifier threads.
    pub(crate) hashes_inline: bool,
}

impl<C: Mining> Validator<C> {
    /// Hashes a share and passes it to the next stage.
    pub(crate) fn verify(&self, hasher: &mut C::Hasher, task: Task<C>) {
        let metrics = &self.responder.metrics;
        let started = std::time::Instant::now();
        let hashed = C::hash(hasher, &task.job, &task.work);
        // A failure says nothing about the node's capacity, which is derived from this histogram.
        if !matches!(hashed, Err(HashError::Unavailable(_))) {
            metrics.hash_time.observe(started.elapsed().as_secs_f64());
        }
        match hashed {
            Ok(hash) => self.validate(task, &hash),
            Err(HashError::Invalid(message)) => {
                if let Some(claim) = task.claim {
                    claim.refute();
                }
                self.reject_permanently(task.share, RejectReason::Malformed, message);
            }
            Err(HashError::Unavailable(message)) => {
                metrics.abuse.verification_rejected.of("hasher").inc();
                self.reject_temporarily(task.share, RejectReason::Overloaded, message);
            }
        }
    }

    /// Checks first for a block, regardless of other problems, then the difficulty, then the age.
    /// Garbage for an old job is as expensive to verify as any other, so it must not pass as merely
    /// stale.
    fn validate(&self, Task { share, job, work, .. }: Task<C>, hash: &[u8; 32]) {
        if self.coin.is_block(&job, hash) {
            if let Some(share) = self.remember(share) {
                let submissions = self.responder.metrics.block_submissions.clone();
                let count = Box::new(move |result: &'static str| submissions.of(result).inc());
                self.blocks.found(share, self.coin.block(&job, &work, count));
            }
            return;
        }
        if self.checks_difficulty && !C::meets(hash, share.difficulty) {
            tracing::debug!(
                connection = share.client.id,
                wanted = share.difficulty,
                achieved = %C::difficulty_of(hash),
                "difficulty too low"
            );
            let message = low_difficulty_message(share.difficulty);
            return self.reject_permanently(share, RejectReason::LowDifficulty, message);
        }
        self.credit_if_fresh(share, &job);
    }

    /// Queues a share for crediting, unless it is stale. Its difficulty has been verified, or is
    /// assumed in benchmarks.
    pub(crate) fn credit_if_fresh(&self, share: Share, job: &C::Job) {
        if share.heights_late > self.responder.grace_heights {
            let message = self.responder.stale_message(share.heights_late);
            return self.reject_permanently(share, RejectReason::Stale, message);
        }
        if let Some(message) = self.coin.withdrawal_reason(job) {
            return self.reject_temporarily(share, RejectReason::Stale, message);
        }
        if let Some(share) = self.remember(share)
            && let Err(no_room) = self.credit.try_send(share)
        {
            let share = no_room.into_inner();
            share.seen_shares().forget(share.key);
            self.reject_temporarily(share, RejectReason::Overloaded, BUSY);
        }
    }

    /// Rejects a share that does not fit into the verification queue.
    pub(crate) fn reject_queue_full(&self, share: Share, full: QueueFull) {
        let (bound, message) = match full {
            QueueFull::Node => ("node", BUSY),
            QueueFull::Source => ("ip", BUSY_FOR_ADDRESS),
        };
        let rejected = &self.responder.metrics.abuse.verification_rejected;
        rejected.of(bound).inc();
        share.seen_shares().release(share.key);
        share.client.note_unverified(share.difficulty);
        self.responder.reject(share, RejectReason::Overloaded, message);
    }

    /// Rejects a share for a reason that is not its fault, so that it may be resubmitted.
    fn reject_temporarily(&self, share: Share, reason: RejectReason, message: &str) {
        share.seen_shares().release(share.key);
        share.client.hold_difficulty();
        self.responder.reject(share, reason, message);
    }

    /// Marks the share as credited and records it as evidence of the worker's hashrate. A duplicate
    /// is rejected instead.
    fn remember(&self, mut share: Share) -> Option<Share> {
        // Verification time must not count toward the quorum wait.
        share.waiting_since = Instant::now();
        let is_new = share.seen_shares().credit(share.key);
        if !is_new {
            self.responder.reject(share, RejectReason::Duplicate, DUPLICATE);
            return None;
        }
        if let Some(vardiff) = &mut *share.client.vardiff.lock() {
            vardiff.record(share.difficulty, share.waiting_since);
        }
        Some(share)
    }

    /// Rejects a share and remembers the reason, so that a resubmission is rejected without
    /// hashing.
    fn reject_permanently(&self, share: Share, reason: RejectReason, message: impl Into<String>) {
        share.seen_shares().reject(share.key, reason);
        self.responder.reject(share, reason, message);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{self, WITHDRAWN};

    #[tokio::test]
    async fn share_for_a_withdrawn_job_is_rejected_and_not_remembered() {
        let (_server, context) = testing::server().await;
        let (client, mut responder) = testing::client(&context);
        context.coin.withdraw();
        let task = testing::task(&context, &client, 0);
        let key = task.share.key;
        client.seen_shares.lock().begin(key);
        context.validator.credit_if_fresh(task.share, &task.job);
        let response = responder.recv().await.unwrap();
        assert_eq!(response.result.unwrap_err().message, WITHDRAWN);
        let seen_shares = client.seen_shares.lock();
        assert!(!seen_shares.is_in_flight(key) && seen_shares.find(key).is_none());
    }

    #[test]
    fn panic_drops_one_task_and_recreates_the_hasher() {
        let done = Arc::new(Mutex::new(Vec::new()));
        let sink = done.clone();
        let verify: VerifyFactory<u64> = Arc::new(move || {
            let sink = sink.clone();
            let mut hashes = 0;
            Box::new(move |task| {
                hashes += 1;
                assert_ne!(task, 1, "made to panic by the test");
                sink.lock().push((task, hashes));
            })
        });
        let metrics = testing::metrics();
        let limits = QueueLimits { queue_max: 10, per_source_max: 10 };
        let verifier = Verifier::start(1, limits, metrics, Arc::default(), verify).unwrap();
        for connection in 0..4 {
            let lane = Lane {
                connection,
                source: [127, 0, 0, 1].into(),
                is_trusted: true,
                is_proven: true,
            };
            assert!(verifier.push(lane, connection).is_none());
        }
        verifier.stop();
        verifier.join();
        assert_eq!(*done.lock(), [(0, 1), (2, 1), (3, 2)]);
    }
}
