//! Hashing shares, and what a hash says about its share.
//!
//! The threads that hash are the pool's scarcest resource and its widest attack surface. They are
//! threads of the operating system, each with its own hasher, apart from the network runtime.
//! What they work on waits in a [`FairQueue`]; whoever fills it pays for it (promise P9, tried by
//! `fair_queue` and by `a_flood_does_not_keep_others_from_their_answers`).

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

/// Creates what one thread does with each task. It runs on that thread, which thereby owns its hasher.
pub(crate) type Verify<T> = Arc<dyn Fn() -> Box<dyn FnMut(T)> + Send + Sync>;

/// A share with what its coin needs to verify it.
pub(crate) struct Task<C: Mining> {
    pub(crate) share: Share,
    pub(crate) job: Arc<C::Job>,
    pub(crate) work: C::Work,
}

/// Bounds of the queue.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Bounds {
    /// Tasks in all.
    pub(crate) queue_max: usize,
    /// Tasks of one IP address.
    pub(crate) per_source_max: usize,
}

/// A bound of the queue that was reached.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Crowded {
    /// The task would be one too many in all, or had to make room.
    Node,
    /// The task would be one too many of its IP address.
    Source,
}

/// The threads and their queue.
pub(crate) struct Verifier<T> {
    shared: Arc<Shared<T>>,
    threads: Mutex<Vec<JoinHandle<()>>>,
}

struct Shared<T> {
    state: Mutex<State<T>>,
    wake: Condvar,
    verify: Verify<T>,
    metrics: Metrics,
    /// Kept at the number of tasks that wait.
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

    /// Queues a task, or gives back the one there is no room for, which may be another one.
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

    /// Lets the threads end once the queue is empty.
    pub(crate) fn stop(&self) {
        self.shared.state.lock().is_stopping = true;
        self.shared.wake.notify_all();
    }

    /// Waits for the threads to end. Blocks.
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
                // A share must never take a verifier with it; dropping it has it answered.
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

/// Says what comes of shares. Runs on the verifier's threads; only hashing blocks.
pub(crate) struct Validator<C> {
    pub(crate) answers: Arc<Answers>,
    pub(crate) credit: mpsc::Sender<Share>,
    pub(crate) blocks: Arc<FoundBlocks>,
    pub(crate) coin: Arc<C>,
    /// False in load tests alone.
    pub(crate) checks_difficulty: bool,
}

impl<C: Mining> Validator<C> {
    /// Hashes a share and sends it on.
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

    /// A block first, whatever else is wrong with it; then difficulty; then age. Garbage on an old
    /// job costs as much to see through as any other, so its age must be no excuse for it.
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

    /// Takes it that a share meets its difficulty: it was seen, or is believed for measuring.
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

    /// Refuses a share the verifiers have no room for.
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

    /// Refuses a share for what is no fault of its own, so that it may be sent again.
    fn refuse_for_now(&self, share: Share, reason: RejectReason, message: &str) {
        share.seen_shares().let_go(share.key);
        share.client.hold_difficulty();
        self.answers.refuse(share, reason, message);
    }

    /// Remembers the share as credited and counts it as evidence of its worker's speed; a duplicate
    /// is refused instead.
    fn remember(&self, mut share: Share) -> Option<Share> {
        // How long the verifiers took says nothing about the quorum.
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

    /// The same share will get the same answer again, without being hashed again.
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
