//! The one thread of a node that hashes passwords.
//!
//! Anybody can ask for a hash, and each costs as much as many shares. So there is one thread with one
//! piece of memory, the system runs it when nothing else wants the processor, and few may wait for it.

use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, mpsc};
use std::time::{Duration, Instant};

use prometheus::IntCounter;
use raftpool_secrets::password::Hasher;
use tokio::sync::{Semaphore, oneshot};

use crate::problem::{self, Problem};
use crate::rates::Rates;

/// Most passwords of one lane that wait or are being hashed.
const WAITING_MAX: usize = 16;
/// Longest wait; shorter than that of its request, so that the answer can say that nothing has changed.
const WAIT_MAX: Duration = Duration::from_secs(25);
/// Log-ins of one network in a minute that count as few; half of them may come at once.
const FEW_PER_MINUTE: u32 = 4;
/// A hash takes some 30 ms; one that takes this long had to share its processor with shares.
const STARVED: Duration = Duration::from_millis(400);
/// How long a lane is closed that was full after such a hash. Its passwords would wait in vain, take the
/// little that the lowest priority still gets from shares, and hold up those of other lanes.
const CLOSED_FOR: Duration = Duration::from_secs(10);

type Job = Box<dyn FnOnce(&mut Hasher) + Send>;

/// A way to the thread.
#[derive(Clone)]
pub(super) struct Hashing {
    /// Bounded by the places of all lanes.
    jobs: mpsc::Sender<Job>,
    places: Arc<Semaphore>,
    closed_at: Arc<Mutex<Option<Instant>>>,
    hashes: IntCounter,
}

/// Places for the first few log-ins of each network, so that people get in beside those who keep guessing.
pub(super) struct Reserved {
    lane: Hashing,
    tries: Option<Rates>,
}

impl Reserved {
    pub(super) fn beside(common: &Hashing) -> Self {
        Self { lane: common.lane(), tries: Rates::new(FEW_PER_MINUTE) }
    }

    /// Counts a log-in; gives the lane when it is one of the few and there is room.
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

    /// The same thread with places of its own, so that a storm at one listener leaves room at another.
    pub(super) fn lane(&self) -> Self {
        Self {
            places: Arc::new(Semaphore::new(WAITING_MAX)),
            closed_at: Arc::default(),
            ..self.clone()
        }
    }

    /// Refuses when no place is free, before anything is spent on the request.
    pub(super) fn check_room(&self) -> Result<(), Problem> {
        match self.places.available_permits() == 0 || self.is_closed() {
            true => Err(busy()),
            false => Ok(()),
        }
    }

    /// Has the thread do one hash; it is left undone when nobody waits for it any more.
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

/// Only on Linux is the nice value that of the calling thread, and not of the whole process.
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
