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

use crate::problem::{self, Problem};
use crate::rates::Rates;

/// Maximum number of queued or running hashes per lane.
const WAITING_MAX: usize = 16;
/// Maximum wait for a hash. Shorter than the request timeout, so that the response can state that
/// nothing has changed.
const WAIT_MAX: Duration = Duration::from_secs(25);
/// Logins per network and minute that may use the reserved lane. Half of them may come in a burst.
const FEW_PER_MINUTE: u32 = 4;
/// A hash normally takes about 30 ms. One that takes this long was competing with share
/// verification for the CPU.
const STARVED: Duration = Duration::from_millis(400);
/// How long a lane stays closed if it was full after a starved hash. Its jobs would time out, take
/// the remaining CPU time from shares, and delay other lanes.
const CLOSED_FOR: Duration = Duration::from_secs(10);

type Job = Box<dyn FnOnce(&mut Hasher) + Send>;

/// A handle to the hashing thread, with a bounded lane of jobs.
#[derive(Clone)]
pub(super) struct Hashing {
    /// Bounded by the permits of all lanes.
    jobs: mpsc::Sender<Job>,
    places: Arc<Semaphore>,
    closed_at: Arc<Mutex<Option<Instant>>>,
    hashes: IntCounter,
}

/// A lane reserved for the first few logins of each network, so that users can log in during a
/// guessing attack.
pub(super) struct Reserved {
    lane: Hashing,
    tries: Option<Rates>,
}

impl Reserved {
    pub(super) fn beside(common: &Hashing) -> Self {
        Self { lane: common.lane(), tries: Rates::new(FEW_PER_MINUTE) }
    }

    /// Counts a login. Returns the lane if the network is within its quota and the lane has
    /// capacity.
    pub(super) fn admit(&self, ip: IpAddr) -> Option<&Hashing> {
        let (_, refusal) = self.tries.as_ref()?.count(ip);
        (refusal.is_none() && self.lane.check_room().is_ok()).then_some(&self.lane)
    }
}

impl Hashing {
    pub(super) fn start(nice: i32, hashes: IntCounter) -> std::io::Result<Self> {
        let (jobs, waiting) = mpsc::channel::<Job>();
        let thread = std::thread::Builder::new().name("passwords".into());
        thread.spawn(move || {
            let mut hasher = Hasher::default();
            give_way(nice);
            for job in waiting {
                job(&mut hasher);
            }
        })?;
        Ok(Self {
            jobs,
            places: Arc::new(Semaphore::new(WAITING_MAX)),
            closed_at: Arc::default(),
            hashes,
        })
    }

    /// Creates a new lane on the same thread, so that a flood on one listener does not block
    /// another.
    pub(super) fn lane(&self) -> Self {
        Self {
            places: Arc::new(Semaphore::new(WAITING_MAX)),
            closed_at: Arc::default(),
            ..self.clone()
        }
    }

    /// Fails early if the lane is full or closed, before any work is spent on the request.
    pub(super) fn check_room(&self) -> Result<(), Problem> {
        match self.places.available_permits() == 0 || self.is_closed() {
            true => Err(busy()),
            false => Ok(()),
        }
    }

    /// Runs one hash on the thread. The job is skipped if the caller has stopped waiting.
    pub(super) async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut Hasher) -> T + Send + 'static,
    ) -> Result<T, Problem> {
        let place = Arc::clone(&self.places).try_acquire_owned();
        let place = place.map_err(|_| busy())?;
        let (answer, answered) = oneshot::channel();
        let lane = self.clone();
        let job = move |hasher: &mut Hasher| {
            if !answer.is_closed() && !lane.is_closed() {
                lane.hashes.inc();
                let began = Instant::now();
                let value = work(hasher);
                lane.note_hash(began.elapsed());
                drop(place);
                let _ = answer.send(value);
            }
        };
        self.jobs.send(Box::new(job)).map_err(|_| busy())?;
        let answered = tokio::time::timeout(WAIT_MAX, answered).await;
        answered.ok().and_then(Result::ok).ok_or_else(busy)
    }

    fn note_hash(&self, took: Duration) {
        if took >= STARVED && self.places.available_permits() == 0 {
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
fn give_way(nice: i32) {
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
    async fn only_the_hashing_thread_gives_way() {
        let before = getpriority_process(None).unwrap();
        let there = start(19).run(|_| getpriority_process(None).unwrap()).await;
        assert_eq!(there, Ok(19));
        assert_eq!(getpriority_process(None).unwrap(), before);
    }

    #[tokio::test]
    async fn a_full_lane_refuses_at_once_leaves_another_free_and_skips_who_has_gone() {
        let public = start(0);
        let (release, released) = mpsc::channel::<()>();
        let mut first = Box::pin(public.run(move |_| released.recv().unwrap()));
        assert!((&mut first).now_or_never().is_none());
        for _ in 1..WAITING_MAX {
            assert!(public.run(|_| ()).now_or_never().is_none());
        }
        let refused = public.run(|_| ()).now_or_never().unwrap();
        assert!(refused.unwrap_err().is(problem::TOO_MANY_REQUESTS));
        let panel = public.lane();
        let mut last = Box::pin(panel.run(|_| ()));
        assert!((&mut last).now_or_never().is_none());
        release.send(()).unwrap();
        assert_eq!((first.await, last.await), (Ok(()), Ok(())));
        assert_eq!(public.hashes.get(), 2);
    }

    #[tokio::test]
    async fn a_lane_that_is_full_while_hashes_starve_is_closed_for_a_while_and_no_other() {
        let public = start(0);
        public.note_hash(STARVED);
        public.places.forget_permits(WAITING_MAX);
        public.note_hash(STARVED / 2);
        assert!(!public.is_closed());
        public.note_hash(STARVED);
        public.places.add_permits(WAITING_MAX);
        assert!(public.check_room().is_err());
        assert_eq!(public.run(|_| ()).await, Err(busy()));
        assert_eq!(public.lane().run(|_| ()).await, Ok(()));
        *public.closed_at() = Instant::now().checked_sub(CLOSED_FOR);
        assert_eq!(public.run(|_| ()).await, Ok(()));
    }

    #[test]
    fn a_network_that_keeps_guessing_leaves_the_reserved_places_to_others() {
        let common = start(0);
        let reserved = Reserved::beside(&common);
        common.places.forget_permits(WAITING_MAX);
        assert!(common.check_room().is_err());
        let is_admitted = |last| reserved.admit(IpAddr::from([192, 0, 2, last])).is_some();
        assert_eq!([1, 1, 1, 2].map(is_admitted), [true, true, false, true]);
        reserved.lane.places.forget_permits(WAITING_MAX);
        assert!(!is_admitted(3));
    }
}
