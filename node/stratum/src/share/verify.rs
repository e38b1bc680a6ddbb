//! Hashes shares and validates the results.
//!
//! The hashing threads are the pool's scarcest resource and its largest attack surface. They are OS
//! threads outside the network runtime, each with its own hasher. Tasks wait in a [`FairQueue`], so
//! a flood mostly delays its own sender (guarantee P9, tested in `fair_queue` and by
//! `a_flood_does_not_keep_others_from_their_answers`).

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread::JoinHandle;

use parking_lot::{Condvar, Mutex};
use raftpool_coin::{HashError, Mining};
use raftpool_ledger::command::RejectReason;
use tokio::sync::mpsc;
use tokio::time::Instant;

use super::Share;
use super::answers::{Answers, DUPLICATE, low_difficulty};
use super::blocks::FoundBlocks;
use super::fair_queue::{FairQueue, Lane, Pushed};
use crate::error::StratumError;
use crate::metrics::{Metrics, level};

const BUSY: &str = "the pool is busy, the share was not checked";
const BUSY_FOR_ADDRESS: &str =
    "overloaded: too many pending shares from this IP address, this share was not checked";

/// Creates one thread's task handler. It is called on that thread, so that each thread owns its
/// hasher.
pub(crate) type Verify<T> = Arc<dyn Fn() -> Box<dyn FnMut(T)> + Send + Sync>;

/// A share and the data that its coin needs to verify it.
pub(crate) struct Task<C: Mining> {
    pub(crate) share: Share,
    pub(crate) job: Arc<C::Job>,
    pub(crate) work: C::Work,
}

/// Limits of the verification queue.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Bounds {
    /// Maximum total number of tasks.
    pub(crate) queue_max: usize,
    /// Maximum number of tasks per IP address.
    pub(crate) per_source_max: usize,
}

/// The queue limit that was reached.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Crowded {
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
    verify: Verify<T>,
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
        bounds: Bounds,
        metrics: Metrics,
        load: Arc<AtomicUsize>,
        verify: Verify<T>,
    ) -> Result<Self, StratumError>
    where
        T: Send + 'static,
    {
        let state = State {
            queue: FairQueue::new(bounds.queue_max, bounds.per_source_max),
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
    pub(crate) fn push(&self, lane: Lane, task: T) -> Option<(T, Crowded)> {
        let pushed = {
            let mut state = self.shared.state.lock();
            let pushed = state.queue.push(lane, (task, std::time::Instant::now()));
            self.shared.tell_depth(state.queue.len());
            pushed
        };
        self.shared.wake.notify_one();
        match pushed {
            Pushed::Queued => None,
            Pushed::Displaced((task, _)) | Pushed::Full((task, _)) => Some((task, Crowded::Node)),
            Pushed::SourceFull((task, _)) => Some((task, Crowded::Source)),
        }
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

    fn tell_depth(&self, waiting: usize) {
        self.load.store(waiting, Ordering::Relaxed);
        self.metrics.verification_queue.set(level(waiting));
    }

    fn next(&self) -> Option<(T, std::time::Instant)> {
        let mut state = self.state.lock();
        loop {
            if let Some(task) = state.queue.pop() {
                self.tell_depth(state.queue.len());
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
    pub(crate) answers: Arc<Answers>,
    pub(crate) credit: mpsc::Sender<Share>,
    pub(crate) blocks: Arc<FoundBlocks>,
    pub(crate) coin: Arc<C>,
    /// `false` only in load tests.
    pub(crate) checks_difficulty: bool,
}

impl<C: Mining> Validator<C> {
    /// Hashes a share and passes it to the next stage.
    pub(crate) fn verify(&self, hasher: &mut C::Hasher, task: Task<C>) {
        let (metrics, started) = (&self.answers.metrics, std::time::Instant::now());
        let hashed = C::hash(hasher, &task.job, &task.work);
        // A failure says nothing about the node's capacity, which is derived from this histogram.
        if !matches!(hashed, Err(HashError::Unavailable(_))) {
            metrics.hash_time.observe(started.elapsed().as_secs_f64());
        }
        match hashed {
            Ok(hash) => self.validate(task, &hash),
            Err(HashError::Invalid(message)) => {
                self.refuse_for_good(task.share, RejectReason::Malformed, message);
            }
            Err(HashError::Unavailable(message)) => {
                metrics.abuse.verification_refused.of("hasher").inc();
                self.refuse_for_now(task.share, RejectReason::Overloaded, message);
            }
        }
    }

    /// Checks first for a block, regardless of other problems, then the difficulty, then the age.
    /// Garbage for an old job is as expensive to verify as any other, so it must not pass as merely
    /// stale.
    fn validate(&self, Task { share, job, work }: Task<C>, hash: &[u8; 32]) {
        if self.coin.is_block(&job, hash) {
            if let Some(share) = self.remember(share) {
                let submissions = self.answers.metrics.block_submissions.clone();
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
            let message = low_difficulty(share.difficulty);
            return self.refuse_for_good(share, RejectReason::LowDifficulty, message);
        }
        self.trust(share, &job);
    }

    /// Queues a share for crediting, unless it is stale. Its difficulty has been verified, or is
    /// assumed in benchmarks.
    pub(crate) fn trust(&self, share: Share, job: &C::Job) {
        if share.heights_late > self.answers.grace_heights {
            let message = self.answers.stale(share.heights_late);
            return self.refuse_for_good(share, RejectReason::Stale, message);
        }
        if let Some(message) = self.coin.withdrawal(job) {
            return self.refuse_for_now(share, RejectReason::Stale, message);
        }
        if let Some(share) = self.remember(share)
            && let Err(no_room) = self.credit.try_send(share)
        {
            let share = no_room.into_inner();
            share.seen_shares().forget(share.key);
            self.refuse_for_now(share, RejectReason::Overloaded, BUSY);
        }
    }

    /// Rejects a share that does not fit into the verification queue.
    pub(crate) fn refuse_crowded(&self, share: Share, crowded: Crowded) {
        let (bound, message) = match crowded {
            Crowded::Node => ("node", BUSY),
            Crowded::Source => ("ip", BUSY_FOR_ADDRESS),
        };
        let refused = &self.answers.metrics.abuse.verification_refused;
        refused.of(bound).inc();
        share.seen_shares().let_go(share.key);
        share.client.note_unverified(share.difficulty);
        self.answers.refuse(share, RejectReason::Overloaded, message);
    }

    /// Rejects a share for a reason that is not its fault, so that it may be resubmitted.
    fn refuse_for_now(&self, share: Share, reason: RejectReason, message: &str) {
        share.seen_shares().let_go(share.key);
        share.client.hold_difficulty();
        self.answers.refuse(share, reason, message);
    }

    /// Marks the share as credited and records it as evidence of the worker's hashrate. A duplicate
    /// is rejected instead.
    fn remember(&self, mut share: Share) -> Option<Share> {
        // Verification time must not count toward the quorum wait.
        share.waiting_since = Instant::now();
        let is_new = share.seen_shares().credit(share.key);
        if !is_new {
            self.answers.refuse(share, RejectReason::Duplicate, DUPLICATE);
            return None;
        }
        if let Some(vardiff) = &mut *share.client.vardiff.lock() {
            vardiff.record(share.difficulty, share.waiting_since);
        }
        Some(share)
    }

    /// Rejects a share and remembers the reason, so that a resubmission is rejected without
    /// hashing.
    fn refuse_for_good(&self, share: Share, reason: RejectReason, message: impl Into<String>) {
        share.seen_shares().refuse(share.key, reason);
        self.answers.refuse(share, reason, message);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{self, WITHDRAWN};

    #[tokio::test]
    async fn work_on_a_withdrawn_job_is_not_paid_and_not_remembered() {
        let (_server, context) = testing::server().await;
        let (client, mut answers) = testing::client(&context);
        context.coin.withdraw();
        let task = testing::task(&context, &client, 0);
        let key = task.share.key;
        client.seen_shares.lock().begin(key);
        context.validator.trust(task.share, &task.job);
        let answer = answers.recv().await.unwrap();
        assert_eq!(answer.result.unwrap_err().message, WITHDRAWN);
        let seen_shares = client.seen_shares.lock();
        assert!(!seen_shares.is_under_way(key) && seen_shares.find(key).is_none());
    }

    #[test]
    fn a_panic_costs_its_own_task_and_its_hasher_and_what_is_queued_is_hashed() {
        let done = Arc::new(Mutex::new(Vec::new()));
        let sink = done.clone();
        let verify: Verify<u64> = Arc::new(move || {
            let (sink, mut hashes) = (sink.clone(), 0);
            Box::new(move |task| {
                hashes += 1;
                assert_ne!(task, 1, "made to panic by the test");
                sink.lock().push((task, hashes));
            })
        });
        let metrics = testing::metrics();
        let bounds = Bounds { queue_max: 10, per_source_max: 10 };
        let verifier = Verifier::start(1, bounds, metrics, Arc::default(), verify).unwrap();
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
