//! The one thread of a node that hashes passwords.
//!
//! Anybody can ask for a hash, and each costs as much as many shares. So there is one thread with one
//! piece of memory, the system runs it when nothing else wants the processor, and few may wait for it.

use std::sync::{Arc, mpsc};
use std::time::Duration;

use prometheus::IntCounter;
use raftpool_secrets::password::Hasher;
use tokio::sync::{Semaphore, oneshot};

use crate::problem::{self, Problem};

/// Most passwords of one listener that wait or are being hashed.
const WAITING_MAX: usize = 16;
/// Longest wait; shorter than that of its request, so that the answer can say that nothing has changed.
const WAIT_MAX: Duration = Duration::from_secs(25);

type Job = Box<dyn FnOnce(&mut Hasher) + Send>;

/// A way to the thread.
#[derive(Clone)]
pub(super) struct Hashing {
    /// Bounded by the places of all lanes.
    jobs: mpsc::Sender<Job>,
    places: Arc<Semaphore>,
    hashes: IntCounter,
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
            hashes,
        })
    }

    /// The same thread with places of its own, so that a storm at one listener leaves room at another.
    pub(super) fn lane(&self) -> Self {
        Self {
            places: Arc::new(Semaphore::new(WAITING_MAX)),
            ..self.clone()
        }
    }

    /// Has the thread do one hash; it is left undone when nobody waits for it any more.
    pub(super) async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut Hasher) -> T + Send + 'static,
    ) -> Result<T, Problem> {
        let busy = || {
            let detail = "this node is too busy to check a password: try again in a moment";
            Problem::new(problem::TOO_MANY_REQUESTS, detail).retry_after(2)
        };
        let place = Arc::clone(&self.places).try_acquire_owned();
        let place = place.map_err(|_| busy())?;
        let (answer, answered) = oneshot::channel();
        let hashes = self.hashes.clone();
        let job = move |hasher: &mut Hasher| {
            if !answer.is_closed() {
                hashes.inc();
                let value = work(hasher);
                drop(place);
                let _ = answer.send(value);
            }
        };
        self.jobs.send(Box::new(job)).map_err(|_| busy())?;
        let answered = tokio::time::timeout(WAIT_MAX, answered).await;
        answered.ok().and_then(Result::ok).ok_or_else(busy)
    }
}

/// Only on Linux is the nice value that of the calling thread, and not of the whole process.
fn give_way(nice: i32) {
    if cfg!(target_os = "linux")
        && nice > 0
        && let Err(error) = rustix::process::setpriority_process(None, nice)
    {
        tracing::warn!(%error, "passwords are hashed at the priority of shares: allow setpriority");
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
}
