//! Tracks the timestamps of each job's parents, because the chain rejects a block that is older
//! than its parents.
//!
//! Templates do not include these timestamps. A template carries the daemon's time, which may be up
//! to two seconds behind the clock of the latest parent's miner, and a block with that time would
//! be rejected. The parents of each new template are therefore fetched from a daemon, and jobs are
//! never timestamped earlier.

use std::future::{self, Future};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use raftpool_xelis_chain::{Hash, MiningDaemon, Template};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time;
use tokio_util::sync::CancellationToken;

use super::jobs::JobBoard;

/// Lets operators filter all mining server logs by `raftpool_stratum`.
const LOG_TARGET: &str = "raftpool_stratum::xelis::parents";

/// Maximum time that a new job waits for its parents' timestamps. A daemon normally responds within
/// a millisecond or two. Miners keep the previous job meanwhile, which loses nothing: the chain pays a
/// late block, but rejects an early one. After a later response, the job is reissued if necessary.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(1);
/// A daemon that lags behind the template's daemon may receive the parents a moment later.
const ATTEMPTS_MAX: u32 = 10;
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// Maximum number of concurrent requests. Beyond it, the older ones are cancelled.
const REQUESTS_MAX: usize = 8;

/// The parent blocks shared by one or more jobs.
pub(crate) struct Parents {
    tips: Vec<Hash>,
    latest: watch::Sender<LatestTimestamp>,
    /// The earliest timestamp of any template on these parents.
    template_ms: AtomicU64,
}

/// The timestamp of the latest parent, in milliseconds since the Unix epoch.
#[derive(Debug, Clone, Copy)]
enum LatestTimestamp {
    /// No daemon has responded yet.
    Pending,
    /// No daemon returned it on the last attempt.
    Unavailable,
    Known(u64),
}

impl Parents {
    pub(crate) fn new(tips: Vec<Hash>) -> Self {
        Self {
            tips,
            latest: watch::Sender::new(LatestTimestamp::Pending),
            template_ms: AtomicU64::new(u64::MAX),
        }
    }

    pub(crate) fn has_tips(&self, tips: &[Hash]) -> bool {
        self.tips == tips
    }

    /// Returns the timestamp of the latest parent, if known.
    pub(crate) fn latest_ms(&self) -> Option<u64> {
        match *self.latest.borrow() {
            LatestTimestamp::Known(latest_ms) => Some(latest_ms),
            LatestTimestamp::Pending | LatestTimestamp::Unavailable => None,
        }
    }

    pub(crate) fn set_latest(&self, latest_ms: u64) {
        self.latest.send_replace(LatestTimestamp::Known(latest_ms));
    }

    pub(crate) fn record_template(&self, timestamp_ms: u64) {
        self.template_ms.fetch_min(timestamp_ms, Ordering::Relaxed);
    }

    /// Returns the earliest valid block timestamp: the latest parent's if known, otherwise the
    /// earliest template's.
    pub(crate) fn earliest_ms(&self) -> u64 {
        let template_ms = || self.template_ms.load(Ordering::Relaxed);
        self.latest_ms().unwrap_or_else(template_ms)
    }

    /// Waits up to `RESPONSE_TIMEOUT` for the first response.
    pub(crate) async fn wait_for_response(&self) {
        let mut latest = self.latest.subscribe();
        let has_response = |latest: &LatestTimestamp| !matches!(latest, LatestTimestamp::Pending);
        // On timeout, the job is published with the template's timestamp.
        let _ = time::timeout(RESPONSE_TIMEOUT, latest.wait_for(has_response)).await;
    }

    /// Completes when a parent is known to be later than `timestamp_ms`.
    pub(crate) async fn wait_until_later_than(&self, timestamp_ms: u64) {
        let mut latest = self.latest.subscribe();
        let is_later = |latest: &LatestTimestamp| matches!(latest, LatestTimestamp::Known(latest_ms) if *latest_ms > timestamp_ms);
        if latest.wait_for(is_later).await.is_err() {
            // Unreachable, because `self` owns the sender.
            future::pending().await
        }
    }
}

impl JobBoard {
    /// Subscribes to the parents of each new template. The subscriber is expected to fetch their
    /// timestamps.
    pub(crate) fn subscribe_parents(&self) -> watch::Receiver<Option<Arc<Parents>>> {
        self.parents.subscribe()
    }

    pub(crate) fn parents_of(&self, template: &Template) -> Arc<Parents> {
        let tips = &template.header.tips;
        let newest = self.parents.borrow().clone();
        if let Some(newest) = newest.filter(|newest| newest.has_tips(tips)) {
            return newest;
        }
        let known = self.known.read();
        let mut jobs = known.jobs.iter().rev();
        let sibling = jobs.find(|job| job.parents.has_tips(tips));
        let parents = sibling.map(|job| job.parents.clone());
        let parents = parents.unwrap_or_else(|| Arc::new(Parents::new(tips.clone())));
        self.parents.send_replace(Some(parents.clone()));
        parents
    }

    /// Waits briefly for the timestamps of a template's parents, if a subscriber is fetching them.
    pub(crate) async fn wait_for_parents(&self, template: &Template) {
        let parents = self.parents_of(template);
        if self.parents.receiver_count() > 0 {
            parents.wait_for_response().await;
        }
    }
}

/// Returns a task that fetches the parents of new jobs until cancelled.
///
/// Subscribes immediately, so jobs published after this call wait for the responses.
pub(crate) fn follow(
    board: Arc<JobBoard>,
    daemons: Arc<dyn MiningDaemon>,
    stop: CancellationToken,
) -> impl Future<Output = ()> + Send + use<> {
    let mut parents_rx = board.subscribe_parents();
    async move {
        let mut requests = JoinSet::new();
        loop {
            let parents = parents_rx.borrow_and_update().clone();
            if let Some(parents) = parents.filter(|parents| parents.latest_ms().is_none()) {
                if requests.len() >= REQUESTS_MAX {
                    requests.shutdown().await;
                }
                requests.spawn(fetch_timestamp(parents, daemons.clone()));
            }
            loop {
                tokio::select! {
                    () = stop.cancelled() => return,
                    changed = parents_rx.changed() => match changed {
                        Ok(()) => break,
                        Err(_) => return,
                    },
                    Some(_) = requests.join_next() => {}
                }
            }
        }
    }
}

async fn fetch_timestamp(parents: Arc<Parents>, daemons: Arc<dyn MiningDaemon>) {
    for _ in 0..ATTEMPTS_MAX {
        match latest_of(&parents.tips, &*daemons).await {
            Some(latest_ms) => return parents.set_latest(latest_ms),
            None => parents.latest.send_replace(LatestTimestamp::Unavailable),
        };
        time::sleep(RETRY_DELAY).await;
    }
}

async fn latest_of(tips: &[Hash], daemons: &dyn MiningDaemon) -> Option<u64> {
    let mut latest_ms = None;
    for tip in tips {
        match daemons.block(*tip).await {
            Ok(Some(block)) => latest_ms = latest_ms.max(Some(block.timestamp_ms)),
            response => {
                let error = response.as_ref().err().map(|error| error as &dyn std::error::Error);
                tracing::debug!(target: LOG_TARGET, %tip, error, "no daemon returned the timestamp of a tip");
                return None;
            }
        }
    }
    latest_ms
}
