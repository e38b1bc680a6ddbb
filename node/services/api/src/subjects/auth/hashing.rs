//! The node's single password hashing thread.
//!
//! Any client can trigger a hash, and each costs as much as many shares. Hashing therefore uses one
//! thread and one memory buffer, runs at low priority, and has short queues.

use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, mpsc};
use std::time::{Duration, Instant};

use prometheus::IntCounter;
use raftpool_secrets::password::Hasher;
use tokio::sync::{Semaphore, oneshot};

use crate::foundation::rate_limit::IpRateLimiter;
use crate::foundation::{Problem, problem};

/// Maximum number of queued or running hashes per lane.
const WAITING_MAX: usize = 16;
/// Maximum wait for a hash. Shorter than the request timeout, so that the response can state that
/// nothing has changed.
const WAIT_MAX: Duration = Duration::from_secs(25);
/// Logins per network and minute that may use the reserved lane. Half of them may come in a burst.
const RESERVED_PER_MINUTE: u32 = 4;
/// A hash normally takes about 30 ms. One that takes this long was competing with share
/// verification for the CPU.
const STARVED: Duration = Duration::from_millis(400);
/// How long a lane stays closed if it was full after a starved hash. Its jobs would time out, take
/// the remaining CPU time from shares, and delay other lanes.
const CLOSED_FOR: Duration = Duration::from_secs(10);

type Job = Box<dyn FnOnce(&mut Hasher) + Send>;

/// A handle to the hashing thread, with a bounded lane of jobs.
#[derive(Clone)]
pub(crate) struct Hashing {
    /// Bounded by the permits of all lanes.
    jobs: mpsc::Sender<Job>,
    permits: Arc<Semaphore>,
    closed_at: Arc<Mutex<Option<Instant>>>,
    hashes: IntCounter,
}

/// A lane reserved for the first few logins of each network, so that users can log in during a
/// guessing attack.
pub(super) struct ReservedLane {
    lane: Hashing,
    attempts: Option<IpRateLimiter>,
}

impl ReservedLane {
    pub(super) fn new(common: &Hashing) -> Self {
        Self { lane: common.lane(), attempts: IpRateLimiter::new(RESERVED_PER_MINUTE) }
    }

    /// Counts a login. Returns the lane if the network is within its quota and the lane has
    /// capacity.
    pub(super) fn admit(&self, ip: IpAddr) -> Option<&Hashing> {
        let (_, rejection) = self.attempts.as_ref()?.count(ip);
        (rejection.is_none() && self.lane.check_capacity().is_ok()).then_some(&self.lane)
    }
}

impl Hashing {
    pub(super) fn start(nice: i32, hashes: IntCounter) -> std::io::Result<Self> {
        let (jobs, waiting) = mpsc::channel::<Job>();
        let thread = std::thread::Builder::new().name("passwords".into());
        thread.spawn(move || {
            let mut hasher = Hasher::default();
            lower_priority(nice);
            for job in waiting {
                job(&mut hasher);
            }
        })?;
        Ok(Self {
            jobs,
            permits: Arc::new(Semaphore::new(WAITING_MAX)),
            closed_at: Arc::default(),
            hashes,
        })
    }

    /// Creates a new lane on the same thread, so that a flood on one listener does not block
    /// another.
    pub(super) fn lane(&self) -> Self {
        Self {
            permits: Arc::new(Semaphore::new(WAITING_MAX)),
            closed_at: Arc::default(),
            ..self.clone()
        }
    }

    /// Fails early if the lane is full or closed, before any work is spent on the request.
    pub(crate) fn check_capacity(&self) -> Result<(), Problem> {
        if self.permits.available_permits() == 0 || self.is_closed() { Err(busy()) } else { Ok(()) }
    }

    /// Runs one hash on the thread. The job is skipped if the caller has stopped waiting.
    pub(crate) async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut Hasher) -> T + Send + 'static,
    ) -> Result<T, Problem> {
        let permit = Arc::clone(&self.permits).try_acquire_owned();
        let permit = permit.map_err(|_| busy())?;
        let (sender, response) = oneshot::channel();
        let lane = self.clone();
        let job = move |hasher: &mut Hasher| {
            if !sender.is_closed() && !lane.is_closed() {
                lane.hashes.inc();
                let began = Instant::now();
                let value = work(hasher);
                lane.record_hash_time(began.elapsed());
                drop(permit);
                let _ = sender.send(value);
            }
        };
        self.jobs.send(Box::new(job)).map_err(|_| busy())?;
        let response = tokio::time::timeout(WAIT_MAX, response).await;
        response.ok().and_then(Result::ok).ok_or_else(busy)
    }

    fn record_hash_time(&self, took: Duration) {
        if took >= STARVED && self.permits.available_permits() == 0 {
            *self.closed_at() = Some(Instant::now());
        }
    }

    fn closed_at(&self) -> MutexGuard<'_, Option<Instant>> {
        self.closed_at.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn is_closed(&self) -> bool {
        let closed_at = *self.closed_at();
        closed_at.is_some_and(|since| since.elapsed() < CLOSED_FOR)
    }
}

fn busy() -> Problem {
    let detail = "this node is too busy to verify a password; try again in a moment";
    Problem::new(problem::TOO_MANY_REQUESTS, detail).retry_after(2)
}

/// Lowers the calling thread's priority. Linux only, because elsewhere the nice value applies to
/// the whole process.
fn lower_priority(nice: i32) {
    if cfg!(target_os = "linux")
        && nice > 0
        && let Err(error) = rustix::process::setpriority_process(None, nice)
    {
        tracing::warn!(%error, "cannot lower the priority of password hashing below share \
                                verification; allow the setpriority system call");
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;
    use rustix::process::getpriority_process;

    use super::*;

    fn start(nice: i32) -> Hashing {
        Hashing::start(nice, IntCounter::new("hashes", "Hashes.").unwrap()).unwrap()
    }

    #[tokio::test]
    async fn only_the_hashing_thread_lowers_its_priority() {
        let before = getpriority_process(None).unwrap();
        let there = start(19).run(|_| getpriority_process(None).unwrap()).await;
        assert_eq!(there, Ok(19));
        assert_eq!(getpriority_process(None).unwrap(), before);
    }

    #[tokio::test]
    async fn full_lane_rejects_immediately_and_cancelled_jobs_are_skipped() {
        let public = start(0);
        let (release, released) = mpsc::channel::<()>();
        let mut first = Box::pin(public.run(move |_| released.recv().unwrap()));
        assert!((&mut first).now_or_never().is_none());
        for _ in 1..WAITING_MAX {
            assert!(public.run(|_| ()).now_or_never().is_none());
        }
        let rejected = public.run(|_| ()).now_or_never().unwrap();
        assert!(rejected.unwrap_err().is(problem::TOO_MANY_REQUESTS));
        let panel = public.lane();
        let mut last = Box::pin(panel.run(|_| ()));
        assert!((&mut last).now_or_never().is_none());
        release.send(()).unwrap();
        assert_eq!((first.await, last.await), (Ok(()), Ok(())));
        assert_eq!(public.hashes.get(), 2);
    }

    #[tokio::test]
    async fn only_the_full_lane_closes_when_hashing_is_starved() {
        let public = start(0);
        public.record_hash_time(STARVED);
        public.permits.forget_permits(WAITING_MAX);
        public.record_hash_time(STARVED / 2);
        assert!(!public.is_closed());
        public.record_hash_time(STARVED);
        public.permits.add_permits(WAITING_MAX);
        assert!(public.check_capacity().is_err());
        assert_eq!(public.run(|_| ()).await, Err(busy()));
        assert_eq!(public.lane().run(|_| ()).await, Ok(()));
        *public.closed_at() = Instant::now().checked_sub(CLOSED_FOR);
        assert_eq!(public.run(|_| ()).await, Ok(()));
    }

    #[test]
    fn guessing_network_cannot_exhaust_the_reserved_lane() {
        let common = start(0);
        let reserved = ReservedLane::new(&common);
        common.permits.forget_permits(WAITING_MAX);
        assert!(common.check_capacity().is_err());
        let is_admitted = |last| reserved.admit(IpAddr::from([192, 0, 2, last])).is_some();
        assert_eq!([1, 1, 1, 2].map(is_admitted), [true, true, false, true]);
        reserved.lane.permits.forget_permits(WAITING_MAX);
        assert!(!is_admitted(3));
    }
}
