//! The hashing threads.

use std::io;
use std::sync::Arc;
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use raftpool_xelis_pow::Hasher;
use tokio::sync::mpsc;

use crate::job::{FoundShare, Job, JobBoard};
use crate::stats::Counters;

/// Shorter sleeps are accumulated, because the OS wakes threads late.
const SLEEP_MIN: Duration = Duration::from_millis(2);

/// A thread that searches one part of the nonce space.
pub(crate) struct HashingThread {
    pub(crate) board: Arc<JobBoard>,
    pub(crate) counters: Arc<Counters>,
    pub(crate) shares: mpsc::Sender<FoundShare>,
    pub(crate) first_nonce: u64,
    pub(crate) throttle: Option<f32>,
}

/// Returns a thread's starting nonce. The threads split the nonce space evenly, starting at `seed`.
pub(crate) fn first_nonce(seed: u64, thread_idx: usize, threads: usize) -> u64 {
    let stride = u64::MAX / threads.max(1) as u64;
    seed.wrapping_add(stride.wrapping_mul(thread_idx as u64))
}

impl HashingThread {
    /// Spawns the thread, which runs until the job board is stopped.
    pub(crate) fn spawn(self, thread_idx: usize) -> io::Result<JoinHandle<()>> {
        thread::Builder::new().name(format!("miner-{thread_idx}")).spawn(move || self.run())
    }

    fn run(self) {
        let mut hasher = Hasher::new();
        // The nonce keeps counting across jobs, so none is tried twice even if a job is repeated.
        let mut nonce = self.first_nonce;
        let mut sleep_debt = Duration::ZERO;
        while let Some((generation, job)) = self.board.wait_for_job() {
            while self.board.generation() == generation {
                let started = Instant::now();
                self.try_nonce(&mut hasher, &job, nonce);
                nonce = nonce.wrapping_add(1);
                if let Some(duty_cycle) = self.throttle {
                    sleep_debt += throttle_delay(started.elapsed(), duty_cycle);
                    sleep_debt = self.sleep_off(sleep_debt);
                }
            }
        }
    }

    fn try_nonce(&self, hasher: &mut Hasher, job: &Arc<Job>, nonce: u64) {
        let mut work = job.work;
        work[40..48].copy_from_slice(&nonce.to_be_bytes());
        let hash = hasher.hash(job.algorithm, &work);
        self.counters.count_hash();
        if hash.is_ok_and(|hash| job.target.is_met_by(&hash)) {
            // A full queue means that the pool responds more slowly than shares are found. Dropping
            // the share is better than blocking the thread.
            let share = FoundShare { job: Arc::clone(job), nonce };
            if self.shares.try_send(share).is_err() {
                self.counters.count_lost(1);
            }
        }
    }

    /// Sleeps for the accumulated throttle delay and returns the remainder.
    fn sleep_off(&self, owed: Duration) -> Duration {
        if owed < SLEEP_MIN {
            return owed;
        }
        let started = Instant::now();
        self.board.sleep(owed);
        owed.saturating_sub(started.elapsed())
    }
}

/// Returns how long to sleep after `worked` to achieve the duty cycle.
fn throttle_delay(worked: Duration, duty_cycle: f32) -> Duration {
    let duty_cycle = f64::from(duty_cycle).clamp(0.001, 1.0);
    worked.mul_f64(1.0 / duty_cycle - 1.0)
}

#[cfg(test)]
mod tests {
    use raftpool_xelis_pow::{Algorithm, Difficulty, WORK_SIZE};

    use super::*;

    #[test]
    fn threads_start_far_apart() {
        let starts: Vec<u64> = (0..4).map(|idx| first_nonce(u64::MAX - 5, idx, 4)).collect();
        for pair in starts.windows(2) {
            assert_eq!(pair[1].wrapping_sub(pair[0]), u64::MAX / 4);
        }
        assert_eq!(first_nonce(7, 0, 1), 7);
    }

    #[test]
    fn throttle_delay_yields_requested_duty_cycle() {
        let worked = Duration::from_millis(100);
        assert_eq!(throttle_delay(worked, 1.0), Duration::ZERO);
        assert_eq!(throttle_delay(worked, 0.5), worked);
        assert_eq!(throttle_delay(worked, 0.25), 3 * worked);
    }

    /// Returns a thread with this duty cycle, and the job that is on its board.
    fn throttled(duty_cycle: f32) -> (HashingThread, Arc<Job>) {
        let difficulty = Difficulty::from_u128(u128::MAX).unwrap();
        let job = Arc::new(Job {
            connection: 1,
            job_id: String::new(),
            work: [7; WORK_SIZE],
            algorithm: Algorithm::V3,
            difficulty,
            target: difficulty.target(),
        });
        let thread = HashingThread {
            board: Arc::default(),
            counters: Arc::new(Counters::new()),
            shares: mpsc::channel(1).0,
            first_nonce: 0,
            throttle: Some(duty_cycle),
        };
        thread.board.publish(Some(Arc::clone(&job)));
        (thread, job)
    }

    /// A hash for each job would have to be paid for with a long pause later.
    #[test]
    fn new_jobs_do_not_wake_a_throttled_thread() {
        let (thread, job) = throttled(0.001);
        let (board, counters) = (Arc::clone(&thread.board), Arc::clone(&thread.counters));
        let thread = thread.spawn(0).unwrap();
        for _ in 0..100 {
            thread::sleep(Duration::from_millis(5));
            board.publish(Some(Arc::clone(&job)));
        }
        board.stop();
        thread.join().unwrap();
        let hashes = counters.stats(Instant::now()).hashes;
        assert!(hashes < 10, "{hashes} hashes");
    }

    #[test]
    fn throttled_thread_sleeps_most_of_the_time() {
        const HASHES: u64 = 30;
        let (thread, _) = throttled(0.1);
        let (board, counters) = (Arc::clone(&thread.board), Arc::clone(&thread.counters));
        let started = Instant::now();
        let thread = thread::spawn(move || {
            thread.run();
            thread_cpu_time()
        });
        while counters.stats(Instant::now()).hashes < HASHES {
            assert!(started.elapsed() < Duration::from_secs(60), "too few hashes");
            thread::yield_now();
        }
        board.stop();
        let worked = thread.join().unwrap();
        // The duty cycle is 10%. Sleeps scale with each hash's wall time, so a slow machine only
        // increases the elapsed time.
        let elapsed = started.elapsed();
        assert!(!worked.is_zero());
        assert!(elapsed >= worked * 5, "{worked:?} of {elapsed:?}");
    }

    /// Returns the CPU time used by the calling thread.
    fn thread_cpu_time() -> Duration {
        let times = std::fs::read_to_string("/proc/thread-self/schedstat").unwrap();
        let running_ns = times.split_whitespace().next().unwrap();
        Duration::from_nanos(running_ns.parse().unwrap())
    }
}
