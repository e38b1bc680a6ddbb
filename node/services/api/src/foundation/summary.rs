//! Values that take a long scan of the ledger, and are therefore computed outside requests.
//!
//! A request that finds an outdated value starts one scan in the background, which finishes even if
//! the request does not. A node without visitors scans nothing.

use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::StateError;
use raftpool_ledger::view::LedgerView;
use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};

use super::problem::Problem;
use super::reading::{At, Reader};

/// How long after the start of a scan requests still wait for it. The last visit to a small pool
/// may be hours ago, but its scan is quick.
const SCAN_WAIT: Duration = Duration::from_millis(250);

/// A value is reused for at least this multiple of its scan's duration, which limits the scans to 5 %
/// of a core.
const IDLE_FACTOR: u32 = 20;

type Scanned<T> = Result<Arc<At<T>>, Problem>;

/// The latest result of a scan.
pub(crate) struct Summary<T> {
    ttl: Duration,
    state: watch::Sender<State<T>>,
}

struct State<T> {
    latest: Option<Scanned<T>>,
    expires_at: Instant,
    scanning_since: Option<Instant>,
}

impl<T: Send + Sync + 'static> Summary<T> {
    pub(crate) fn new(ttl: Duration) -> Self {
        let state = State { latest: None, expires_at: Instant::now(), scanning_since: None };
        Self { ttl, state: watch::Sender::new(state) }
    }

    /// Returns the latest value. Waits for a slow scan only if there is no value from `min_index`
    /// or later.
    pub(crate) async fn get(
        &self,
        reader: &Reader,
        min_index: Option<u64>,
        scan: impl FnOnce(&LedgerView<'_>) -> Result<T, StateError> + Clone + Send + 'static,
    ) -> Scanned<T> {
        if let Some(min_index) = min_index {
            reader.wait_for(min_index).await?;
        }
        let is_usable = |value: &Arc<At<T>>| value.index >= min_index.unwrap_or(0);
        let mut states = self.state.subscribe();
        loop {
            let previous = self.latest().and_then(Result::ok).filter(is_usable);
            if let Some(previous) = &previous
                && Instant::now() < self.state.borrow().expires_at
            {
                return Ok(Arc::clone(previous));
            }
            let started = self.start(reader, scan.clone());
            let finished = async {
                // The sender is part of `self`, so the channel is open.
                let _ = states.wait_for(|state| state.scanning_since != Some(started)).await;
            };
            if let Some(previous) = previous {
                if timeout_at(started + SCAN_WAIT, finished).await.is_err() {
                    return Ok(previous);
                }
            } else {
                finished.await;
            }
            // A scan that was already running may have begun before `min_index`.
            if let Some(value) = self.latest().transpose()?.filter(is_usable) {
                return Ok(value);
            }
        }
    }

    fn latest(&self) -> Option<Scanned<T>> {
        self.state.borrow().latest.clone()
    }

    /// Starts a scan unless one is running, and returns when it started.
    fn start(
        &self,
        reader: &Reader,
        scan: impl FnOnce(&LedgerView<'_>) -> Result<T, StateError> + Send + 'static,
    ) -> Instant {
        let mut started = Instant::now();
        let is_new = self.state.send_if_modified(|state| {
            let is_new = state.scanning_since.is_none();
            started = *state.scanning_since.get_or_insert(started);
            is_new
        });
        if is_new {
            // With a permit of its own, the scan also runs when requests hold all others.
            let reader = reader.lane(1);
            let state = self.state.clone();
            let ttl = self.ttl;
            tokio::spawn(async move {
                let latest = Some(reader.read(None, scan).await.map(Arc::new));
                let expires_at = Instant::now() + ttl.max(started.elapsed() * IDLE_FACTOR);
                state.send_replace(State { latest, expires_at, scanning_since: None });
            });
        }
        started
    }
}

#[cfg(test)]
mod tests {
    use std::sync::{Mutex, mpsc};

    use futures_util::FutureExt;
    use raftpool_ledger::compose;
    use raftpool_ledger::testing::{MemoryCluster, change_settings, sample_settings};
    use tokio::time::advance;

    use super::*;

    const TTL: Duration = Duration::from_secs(10);

    #[tokio::test(start_paused = true)]
    async fn slow_scan_outlives_its_request_while_the_previous_value_is_served() {
        let reader = Reader::new(Arc::new(MemoryCluster::new()), 0, Duration::ZERO);
        let summary = Summary::new(TTL);
        let (finish, results) = mpsc::channel();
        let results = Arc::new(Mutex::new(results));
        let scan = move |_: &LedgerView<'_>| Ok(results.lock().unwrap().recv().unwrap());
        let get =
            || summary.get(&reader, None, scan.clone()).now_or_never().map(|it| it.unwrap().value);
        let mut states = summary.state.subscribe();

        assert_eq!(get(), None);
        finish.send(1).unwrap();
        states.wait_for(|state| state.scanning_since.is_none()).await.unwrap();
        assert_eq!(get(), Some(1));

        advance(TTL).await;
        assert_eq!(get(), None);
        advance(TTL).await;
        assert_eq!([get(), get()], [Some(1); 2]);
        finish.send(2).unwrap();
        states.wait_for(|state| state.scanning_since.is_none()).await.unwrap();
        advance(2 * TTL).await;
        assert_eq!(get(), Some(2), "a slow scan is followed by a longer pause");
    }

    #[tokio::test(start_paused = true)]
    async fn value_is_rescanned_when_it_fails_expires_or_precedes_min_index() {
        let cluster = Arc::new(MemoryCluster::new());
        let reader = Reader::new(cluster.clone(), 1, TTL);
        let summary = Summary::new(TTL);
        let get = |min_index| summary.get(&reader, min_index, |view| view.index());
        let write = || cluster.propose_now(compose("test", 1, change_settings(sample_settings())));
        cluster.fail_reads("test");
        assert!(get(None).await.is_err());
        cluster.heal();
        assert_eq!(get(None).await.unwrap().value, 0);
        write().unwrap();
        assert_eq!(get(None).await.unwrap().value, 0);
        assert_eq!(get(Some(1)).await.unwrap().value, 1);
        write().unwrap();
        advance(TTL).await;
        assert_eq!(get(None).await.unwrap().value, 2);
    }
}
