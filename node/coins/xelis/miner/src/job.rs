//! The current job, shared between the connection and the hashing threads.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::{Condvar, Mutex};
use raftpool_xelis_pow::{Algorithm, Difficulty, Target, WORK_SIZE};

/// A mining job.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Job {
    /// Number of the connection that delivered the job. Its shares are valid only on that
    /// connection.
    pub(crate) connection: u64,
    pub(crate) job_id: String,
    /// The work with a nonce of zero.
    pub(crate) work: [u8; WORK_SIZE],
    pub(crate) algorithm: Algorithm,
    pub(crate) difficulty: Difficulty,
    pub(crate) target: Target,
}

/// A nonce whose hash meets the job's target.
#[derive(Debug, Clone)]
pub(crate) struct FoundShare {
    pub(crate) job: Arc<Job>,
    pub(crate) nonce: u64,
}

/// Publishes the newest job to the hashing threads.
///
/// Checking for a new job costs one atomic load, so threads check after every hash and switch
/// within a few milliseconds.
#[derive(Debug, Default)]
pub(crate) struct JobBoard {
    generation: AtomicU64,
    is_stopped: AtomicBool,
    job: Mutex<Option<Arc<Job>>>,
    changed: Condvar,
}

impl JobBoard {
    /// Replaces the job. `None` pauses the threads.
    pub(crate) fn publish(&self, job: Option<Arc<Job>>) {
        let mut current = self.job.lock();
        *current = job;
        self.generation.fetch_add(1, Ordering::Release);
        self.changed.notify_all();
    }

    /// Signals the threads to exit.
    pub(crate) fn stop(&self) {
        self.is_stopped.store(true, Ordering::Release);
        self.publish(None);
    }

    /// Returns the number of job changes so far.
    pub(crate) fn generation(&self) -> u64 {
        self.generation.load(Ordering::Acquire)
    }

    /// Blocks until there is a job. Returns `None` once the board is stopped.
    pub(crate) fn wait_for_job(&self) -> Option<(u64, Arc<Job>)> {
        let mut current = self.job.lock();
        loop {
            if self.is_stopped.load(Ordering::Acquire) {
                return None;
            }
            if let Some(job) = &*current {
                return Some((self.generation(), Arc::clone(job)));
            }
            self.changed.wait(&mut current);
        }
    }

    /// Sleeps for `duration`, or until the board is stopped.
    pub(crate) fn sleep(&self, duration: Duration) {
        let mut job = self.job.lock();
        let is_running = |_: &mut _| !self.is_stopped.load(Ordering::Acquire);
        // The result can be ignored, because the caller rechecks the generation.
        self.changed.wait_while_for(&mut job, is_running, duration);
    }
}
