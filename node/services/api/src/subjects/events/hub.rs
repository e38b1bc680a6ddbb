//! The task that reads the ledger for all streams, once a second while it is changing.

use std::collections::{HashMap, HashSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures_util::{FutureExt, StreamExt};
use raftpool_ledger::StateError;
use raftpool_ledger::cluster::ClusterEvent;
use raftpool_ledger::view::LedgerView;
use raftpool_net::limit::ConnectionLimiter;
use tokio::sync::{Semaphore, broadcast, watch};
use tokio::time::{Instant, MissedTickBehavior};

use super::changes::{Change, changes_after};
use super::compact::availability;
use super::digests::{Scope, digest};
use super::miners::WatchedMiner;
use super::tracker::{Changed, Tracker};
use super::types::{MinerUpdate, Subject};
use super::version::Version;
use crate::cluster::connect_types::Connect;
use crate::cluster::known_nodes::KnownNodes;
use crate::foundation::json::to_text;
use crate::foundation::{App, At, Reader};
use crate::pool::summary::PoolCache;
use crate::pool::types::{PayoutQueue, Pool};
use crate::workers::totals::FarmCache;

/// Time between reads, which limits each topic to one message per second.
const TICK_INTERVAL: Duration = Duration::from_secs(1);

/// Time between polls of the cluster status. Each poll queries every node, so every second one only
/// serves to tell open pages of an outage.
const NODES_POLL_INTERVAL: Duration = Duration::from_millis(2_500);

/// Number of pages that may refetch their data in the same second.
const PAGES_PER_SECOND: usize = 500;

/// Number of ticks buffered for slow clients: about one minute.
const TICKS_KEPT: usize = 64;

/// Length up to which the payout queue is counted for every update.
const SHORT_QUEUE_MAX: u64 = 100;

/// Maximum number of streams that read their initial state at once.
const OPENING_MAX: usize = 8;
/// Maximum number of concurrent reads for all streams, including those of opening and lagging ones.
const READS_MAX: usize = OPENING_MAX + 4;

/// State shared by all streams.
pub(crate) struct Hub {
    pub(super) reader: Reader,
    pub(super) opening: Semaphore,
    /// Cached pool summary, shared between streams and ordinary requests.
    pub(super) pool: Arc<PoolCache>,
    pub(super) ticks: broadcast::Sender<Arc<Tick>>,
    /// Number of streams watching each address.
    watched: Mutex<HashMap<String, usize>>,
    pub(super) tracker: Arc<Tracker>,
    /// The pool summary with which the latest stream has opened.
    initial_pool: Mutex<Option<Arc<Version>>>,
    /// The latest node list; `None` before the first poll.
    pub(super) nodes: watch::Sender<Option<Arc<Version>>>,
    /// Updated by each poll of the nodes.
    pub(crate) known_nodes: Arc<KnownNodes>,
    /// Limits the number of open streams.
    pub(super) permits: ConnectionLimiter,
    /// Identifies the running binary and the site that it serves.
    pub(super) build: String,
    /// Maximum lifetime of a stream.
    pub(super) stream_age_max: Duration,
    pub(super) stopped: watch::Receiver<bool>,
}

/// The updates up to a log index.
pub(super) struct Tick {
    /// Log index of the previous tick.
    pub(super) from: u64,
    /// Log index up to which this tick is complete.
    pub(super) index: u64,
    /// In log order.
    pub(super) changes: Vec<Change>,
    /// The pool summary; `None` if there are no subscribers.
    pub(super) pool: Option<Arc<Version>>,
    /// The node list, if it was polled since the previous tick.
    pub(super) nodes: Option<Arc<Version>>,
    /// Updates for watched miners, by address.
    pub(super) miners: HashMap<String, Arc<Version>>,
    pub(super) changed: Changed,
    pub(super) spread_ms: u64,
}

impl Hub {
    /// Spawns the background tasks, which run until `stopped` changes.
    pub(crate) fn start(
        app: &App,
        pool: Arc<PoolCache>,
        farms: Arc<FarmCache>,
        permits: ConnectionLimiter,
        build: String,
        stream_age_max: Duration,
        stopped: watch::Receiver<bool>,
    ) -> Arc<Self> {
        let hub = Arc::new(Self {
            reader: app.reader.lane(READS_MAX),
            opening: Semaphore::new(OPENING_MAX),
            pool,
            ticks: broadcast::Sender::new(TICKS_KEPT),
            watched: Mutex::default(),
            tracker: Arc::default(),
            initial_pool: Mutex::default(),
            nodes: watch::Sender::new(None),
            known_nodes: Arc::default(),
            permits,
            build,
            stream_age_max,
            stopped: stopped.clone(),
        });
        tokio::spawn(Arc::clone(&hub).run(stopped.clone()));
        tokio::spawn(Arc::clone(&hub.tracker).run(app.clone(), farms, stopped.clone()));
        tokio::spawn(Arc::clone(&hub).poll_nodes(app.clone(), stopped));
        hub
    }

    async fn run(self: Arc<Self>, mut stopped: watch::Receiver<bool>) {
        // Delay the first tick: a node that has just started has no events yet, and other reads to
        // serve.
        let mut ticks = tokio::time::interval_at(Instant::now() + TICK_INTERVAL, TICK_INTERVAL);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut events = self.reader.events();
        // The applied index now, and at the time of the last read.
        let (mut applied, mut read_up_to) = (0, None);
        let mut position = None;
        let mut known = HashMap::new();
        let mut nodes = self.nodes.subscribe();
        loop {
            tokio::select! {
                _ = ticks.tick() => {}
                _ = stopped.changed() => return,
            }
            // Polled, because waking this runtime for every entry would cost the miners time.
            while let Some(event) = events.next().now_or_never() {
                match event {
                    Some(ClusterEvent::Applied { index }) => applied = index,
                    Some(ClusterEvent::Leadership(_)) => {}
                    None => return,
                }
            }
            let nodes_update = nodes.has_changed().unwrap_or(false);
            let nodes_update = nodes_update.then(|| nodes.borrow_and_update().clone()).flatten();
            match position.filter(|_| read_up_to == Some(applied)) {
                Some(index) if nodes_update.is_some() || self.tracker.has_changes() => {
                    self.publish(index, 0, Update::empty(index), nodes_update)
                }
                Some(_) => {}
                None => {
                    let up_to = applied;
                    if let Some(index) = self.tick(position, &mut known, nodes_update).await {
                        position = Some(index);
                        read_up_to = Some(up_to);
                    }
                }
            }
        }
    }

    /// Reads and publishes the changes. Returns the new position, or `None` if the read failed.
    async fn tick(
        &self,
        position: Option<u64>,
        known: &mut HashMap<String, WatchedMiner>,
        nodes: Option<Arc<Version>>,
    ) -> Option<u64> {
        let watched: HashSet<String> = lock(&self.watched).keys().cloned().collect();
        known.retain(|address, _| watched.contains(address));
        let (before, ticks) = (known.clone(), self.ticks.clone());
        let pool = Arc::clone(&self.pool);
        let long_queue = self.long_queue().await;
        let query = move |view: &LedgerView<'_>| {
            // The index of the latest command. Log entries without a command change nothing and
            // produce no events.
            let index = view.index()?;
            if position == Some(index) {
                return Ok((index, None));
            }
            let from = position.unwrap_or(index);
            // Count subscribers after the view is opened: a stream that opens later reads this
            // state itself.
            let has_subscribers = ticks.receiver_count() > 0;
            let read_pool =
                || pool.read(view, long_queue.map_or_else(|| PayoutQueue::read(view), Ok)?);
            let pool = has_subscribers.then(read_pool).transpose()?;
            let update = read_update(view, from, &watched, before, pool)?;
            Ok((index, Some(update)))
        };
        // Errors are ignored: a busy node retries on the next tick, and an unreadable ledger is
        // already logged.
        let read = self.reader.read(None, query).await.ok()?;
        let (index, update) = read.value;
        let Some(mut update) = update else {
            if nodes.is_some() {
                self.publish(index, read.ledger_time_ms, Update::empty(index), nodes);
            }
            return Some(index);
        };
        *known = std::mem::take(&mut update.known);
        self.publish(index, read.ledger_time_ms, update, nodes);
        Some(index)
    }

    /// Returns the shared count of a long payout queue. A short queue is counted anew, because an
    /// update may be the last for a long time.
    async fn long_queue(&self) -> Option<PayoutQueue> {
        if self.ticks.receiver_count() == 0 {
            return None;
        }
        let queue = self.pool.queue(&self.reader, None).await.ok()?;
        (queue.miners > SHORT_QUEUE_MAX).then_some(queue)
    }

    fn publish(
        &self,
        index: u64,
        ledger_time_ms: u64,
        update: Update,
        nodes: Option<Arc<Version>>,
    ) {
        let pool = update.pool.and_then(|value| {
            let at = At { index, ledger_time_ms, value };
            to_text(&at).ok().map(Version::new)
        });
        let miners = update.news.into_iter().filter_map(|news| {
            let text = to_text(&news).ok()?;
            Some((news.address, Version::new(text)))
        });
        // Sending fails only if no stream is open.
        let _ = self.ticks.send(Arc::new(Tick {
            from: update.from,
            index,
            changes: update.changes,
            pool,
            nodes,
            miners: miners.collect(),
            changed: self.tracker.take_changes(),
            spread_ms: self.spread_ms(),
        }));
    }

    /// Returns the time over which the open pages must spread their requests.
    pub(super) fn spread_ms(&self) -> u64 {
        (self.tracker.streams() / PAGES_PER_SECOND) as u64 * 1_000
    }

    /// Polls the cluster status periodically, for the `nodes` topic and for the API URLs that pages
    /// may fail over to.
    async fn poll_nodes(self: Arc<Self>, app: App, mut stopped: watch::Receiver<bool>) {
        let mut ticks = tokio::time::interval(NODES_POLL_INTERVAL);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        for is_regular in [true, false].into_iter().cycle() {
            tokio::select! {
                _ = ticks.tick() => {}
                _ = stopped.changed() => return,
            }
            if !is_regular && self.tracker.streams() == 0 {
                continue;
            }
            let status = app.control.status().await;
            let connect = Connect::new(&app.about, status.clone());
            self.tracker.note(&Scope::Pool, Subject::Connect, digest(&connect));
            if let Ok(nodes) = to_text(&self.known_nodes.update(status)).map(Version::new) {
                let is_same = |known: &Arc<Version>| {
                    known.essentials(availability) == nodes.essentials(availability)
                };
                let is_urgent = !self.nodes.borrow().as_ref().is_some_and(is_same);
                if is_regular || is_urgent {
                    self.nodes.send_replace(Some(nodes));
                }
            }
        }
    }

    /// Returns a value that streams share if they open with the same pool summary.
    pub(super) fn share_initial_pool(&self, json: String) -> Arc<Version> {
        let mut latest = lock(&self.initial_pool);
        latest.take_if(|latest| latest.json() != json);
        Arc::clone(latest.get_or_insert_with(|| Version::new(json)))
    }

    /// Watches the given miners until the returned guard is dropped.
    pub(super) fn watch(self: &Arc<Self>, addresses: &[String]) -> WatchGuard {
        let mut watched = lock(&self.watched);
        for address in addresses {
            *watched.entry(address.clone()).or_default() += 1;
        }
        WatchGuard { hub: Arc::clone(self), addresses: addresses.to_vec() }
    }
}

/// Keeps a stream's addresses watched until it is dropped.
pub(super) struct WatchGuard {
    hub: Arc<Hub>,
    addresses: Vec<String>,
}

impl Drop for WatchGuard {
    fn drop(&mut self) {
        let mut watched = lock(&self.hub.watched);
        for address in &self.addresses {
            match watched.get_mut(address) {
                Some(streams) if *streams > 1 => *streams -= 1,
                _ => {
                    watched.remove(address);
                }
            }
        }
    }
}

/// Ignores poisoning: the values are never left partially updated.
pub(super) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The result of one read.
struct Update {
    /// `changes` contains every change after this index.
    from: u64,
    changes: Vec<Change>,
    pool: Option<Pool>,
    news: Vec<MinerUpdate>,
    known: HashMap<String, WatchedMiner>,
}

fn read_update(
    view: &LedgerView<'_>,
    from: u64,
    watched: &HashSet<String>,
    before: HashMap<String, WatchedMiner>,
    pool: Option<Pool>,
) -> Result<Update, StateError> {
    // This many changes in one second happen only after a snapshot. Streams detect the gap.
    let (from, changes) = match changes_after(view, from)? {
        Some(changes) => (from, changes),
        None => (view.index()?, Vec::new()),
    };
    let mut update = Update { from, changes, pool, news: Vec::new(), known: before };
    for address in watched {
        let known = update.known.entry(address.clone()).or_default();
        update.news.extend(known.update(view, address)?);
    }
    Ok(update)
}

impl Update {
    fn empty(index: u64) -> Self {
        Self {
            from: index,
            changes: Vec::new(),
            pool: None,
            news: Vec::new(),
            known: HashMap::new(),
        }
    }
}

/// Returns the time at which a stream opened now must close.
pub(super) fn stream_deadline(hub: &Hub) -> Instant {
    Instant::now() + hub.stream_age_max
}
