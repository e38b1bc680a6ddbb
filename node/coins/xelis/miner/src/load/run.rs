//! Runs a load test from the first connection to the report.

use std::future::Future;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Notify;
use tokio::time::{Instant, timeout};
use tokio_util::sync::{CancellationToken, DropGuard};
use tokio_util::task::TaskTracker;

use super::config::{LoadConfig, LoadError};
use super::connect_limiter::ConnectLimiter;
use super::jobs::Jobs;
use super::miner::EmulatedMiner;
use super::report::{LoadReport, Measurements};
use super::resource_usage::ResourceUsage;
use super::tally::Tally;
use super::tls::Tls;

/// Number of tally shards. It exceeds the number of threads, to keep contention low.
const TALLY_SHARDS: usize = 8;
/// Time to wait for the miners to exit, in addition to their drain timeout.
const GRACE: Duration = Duration::from_secs(5);

/// State shared by all emulated miners.
pub(super) struct Shared {
    pub(super) config: LoadConfig,
    pub(super) started: Instant,
    pub(super) tls: Option<Tls>,
    pub(super) connect_limiter: ConnectLimiter,
    /// Indexed by pool.
    pub(super) jobs: Vec<Arc<Jobs>>,
    tallies: Vec<Mutex<Tally>>,
    /// Cancelled when share submission starts.
    pub(super) begin: CancellationToken,
    /// Cancelled when share submission ends.
    pub(super) stop: CancellationToken,
    pub(super) connected: AtomicUsize,
    tried: AtomicUsize,
    all_tried: Notify,
}

impl Shared {
    /// Locks the tally shard of miner `number`.
    pub(super) fn tally(&self, number: usize) -> MutexGuard<'_, Tally> {
        self.tallies[number % TALLY_SHARDS].lock()
    }

    /// Records that a miner has completed its first connection attempt.
    pub(super) fn record_first_attempt(&self) {
        if 1 + self.tried.fetch_add(1, Ordering::AcqRel) == self.config.connections {
            self.all_tried.notify_one();
        }
    }

    /// Returns the deadline for outstanding responses if draining starts now.
    pub(super) fn drain_deadline(&self) -> Instant {
        Instant::now() + self.config.drain_timeout
    }
}

/// A running load test.
pub struct LoadTest {
    shared: Arc<Shared>,
    tasks: TaskTracker,
    before: ResourceUsage,
    /// Stops the miners when the test is dropped.
    _on_drop: DropGuard,
}

impl LoadTest {
    /// Validates the configuration and starts connecting. Must be called within a Tokio runtime.
    pub fn start(config: LoadConfig) -> Result<Self, LoadError> {
        config.check()?;
        let tls = config.tls.as_ref().map(|tls| tls.open()).transpose();
        let stop = CancellationToken::new();
        let shared = Arc::new(Shared {
            tls: tls.map_err(LoadError::Tls)?,
            connect_limiter: ConnectLimiter::new(config.connects_per_second, config.connecting_max),
            jobs: config.pools.iter().map(|_| Arc::default()).collect(),
            tallies: (0..TALLY_SHARDS).map(|_| Mutex::default()).collect(),
            begin: CancellationToken::new(),
            stop: stop.clone(),
            connected: AtomicUsize::new(0),
            tried: AtomicUsize::new(0),
            all_tried: Notify::new(),
            started: Instant::now(),
            config,
        });
        let (tasks, before) = (TaskTracker::new(), ResourceUsage::now());
        for number in 0..shared.config.connections {
            tasks.spawn(EmulatedMiner::new(shared.clone(), number).run());
        }
        Ok(Self { shared, tasks, before, _on_drop: stop.drop_guard() })
    }

    /// Returns the number of miners that are connected and have a job.
    pub fn connected(&self) -> usize {
        self.shared.connected.load(Ordering::Relaxed)
    }

    /// Waits until every miner has completed its first connection attempt.
    pub async fn all_tried(&self) {
        if self.shared.tried.load(Ordering::Acquire) < self.shared.config.connections {
            self.shared.all_tried.notified().await;
        }
    }

    /// Sends shares for the configured duration or until `stop` completes, and returns the report.
    pub async fn run(self, stop: impl Future<Output = ()>) -> LoadReport {
        let shared = &self.shared;
        let mut stop = pin!(stop);
        let is_stopped = tokio::select! {
            () = &mut stop => true,
            () = self.all_tried() => false,
        };
        let connecting = shared.started.elapsed();
        let (connected, at_begin) = (self.connected(), ResourceUsage::now());
        let begun = Instant::now();
        shared.begin.cancel();
        if !is_stopped {
            let _ = timeout(shared.config.duration, stop).await;
        }
        let (measured, at_end) = (begun.elapsed(), ResourceUsage::now());
        let connected_at_end = self.connected();
        shared.stop.cancel();
        self.tasks.close();
        // Each miner times out on its own. This timeout only keeps a bug from causing a hang.
        let _ = timeout(shared.config.drain_timeout + GRACE, self.tasks.wait()).await;
        let mut tally = Tally::default();
        for part in &shared.tallies {
            tally.merge(&part.lock());
        }
        let pools = shared.config.pools.iter().zip(&shared.jobs);
        LoadReport::new(Measurements {
            config: &shared.config,
            tally,
            jobs: pools.flat_map(|(pool, jobs)| jobs.reports(&pool.to_string())).collect(),
            connecting,
            measured,
            connected,
            connected_at_end,
            costs: [self.before, at_begin, at_end],
            cores: tokio::runtime::Handle::current().metrics().num_workers(),
        })
    }
}
