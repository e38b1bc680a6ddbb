//! Samples the parts of a node's report that need I/O: gauges, outcomes, disk space and the key check.
//!
//! They are sampled periodically, so that reports can be built from memory.

use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use parking_lot::Mutex;
use prometheus::{IntGauge, Registry};
use raftpool_api::DrainControl;
use raftpool_leader::time::{self, Timer};
use raftpool_ledger::cluster::read;
use raftpool_ledger::view::LedgerView;
use raftpool_raft::RaftNode;
use raftpool_secrets::Keyring;
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::accounts::keys::KeyStatus;
use super::archive::NodeArchive;
use super::backups::BackupProblems;
use super::coin::NodeCoins;
use super::gauges::{SharedGauges, coin_gauges, node_gauges};
use super::onboarding::NodeGateways;
use super::outcomes::OutcomeWatch;
use crate::config::StartupFiles;
use crate::host::disk::{Level, Space};

const INTERVAL: Duration = Duration::from_secs(5);

/// The latest observations of the background tasks.
#[derive(Default)]
pub(super) struct Observations {
    pub(super) gauges: SharedGauges,
    pub(super) key_status: watch::Sender<KeyStatus>,
    /// The free space level and the free bytes.
    pub(super) disk: Mutex<(Level, u64)>,
    /// How far the system clock is ahead of the trusted time, once the offset has persisted.
    pub(super) clock_offset_ms: Mutex<Option<i64>>,
    pub(super) notifications: OnceLock<raftpool_notify::Metrics>,
    pub(super) backups: Arc<BackupProblems>,
    pub(super) startup: OnceLock<Arc<StartupFiles>>,
    pub(super) archive: OnceLock<Arc<NodeArchive>>,
    pub(super) gateways: OnceLock<Arc<NodeGateways>>,
}

/// The longest recent share interval of any node. It is kept for as long as a gap between shares
/// that began under it can last.
#[derive(Default)]
pub(super) struct RecentInterval(Option<(Instant, u64)>);

impl RecentInterval {
    pub(super) fn record(&mut self, interval_ms: u64) {
        let is_kept = |(at, longest_ms): (Instant, u64)| {
            longest_ms > interval_ms && at.elapsed() < Duration::from_millis(longest_ms) * 20
        };
        if !self.0.is_some_and(is_kept) {
            self.0 = Some((Instant::now(), interval_ms));
        }
    }

    pub(super) fn longest_ms(&self) -> u64 {
        self.0.map_or(0, |(_, longest_ms)| longest_ms)
    }
}

/// Periodically updates the [`Observations`] and each coin's gauges.
pub(super) struct HealthSampler {
    raft: Arc<RaftNode>,
    keys: Option<Arc<Keyring>>,
    coins: NodeCoins,
    mismatch: IntGauge,
    directory: PathBuf,
    free_bytes: IntGauge,
    observed: Arc<Observations>,
    drain: Arc<dyn DrainControl>,
    /// In the order of `coins`.
    outcomes: Vec<Mutex<OutcomeWatch>>,
}

impl HealthSampler {
    pub(super) fn new(
        raft: Arc<RaftNode>,
        keys: Option<Arc<Keyring>>,
        coins: NodeCoins,
        registry: &Registry,
        directory: PathBuf,
        observed: Arc<Observations>,
        drain: Arc<dyn DrainControl>,
    ) -> prometheus::Result<Self> {
        let mismatch = IntGauge::new(
            "raftpool_accounts_key_mismatch",
            "1 if this node is missing a key that encrypts accounts in the ledger",
        )?;
        registry.register(Box::new(mismatch.clone()))?;
        let free_bytes = IntGauge::new(
            "raftpool_disk_free_bytes",
            "Free space in bytes on the file system of the data directory",
        )?;
        registry.register(Box::new(free_bytes.clone()))?;
        let outcomes = coins.iter().map(|_| Mutex::new(OutcomeWatch::new())).collect();
        Ok(Self { raft, keys, coins, mismatch, directory, free_bytes, observed, drain, outcomes })
    }

    /// Runs until `stop` is cancelled. No ledger read is in progress when it returns.
    pub(super) async fn run(self, stop: CancellationToken) {
        let sampler = Arc::new(self);
        let mut timer = Timer::default();
        let mut due_at = time::now();
        while stop.run_until_cancelled(timer.sleep_until(due_at)).await.is_some() {
            due_at = time::now() + INTERVAL;
            let sampler = sampler.clone();
            // The panic hook has already printed any panic, and the next sample may succeed.
            let _ = tokio::task::spawn_blocking(move || sampler.sample()).await;
        }
    }

    fn sample(&self) {
        let status = self.raft.status();
        if let Ok(space) = Space::of(&self.directory) {
            let level = space.level(status.log.database_bytes + status.state.database_bytes);
            *self.observed.disk.lock() = (level, space.free_bytes);
            self.free_bytes.set(space.free_bytes.cast_signed());
        }
        let is_voter = status.voters.contains(&self.raft.identity().node_id);
        let key_status = read(&*self.raft, |state| {
            KeyStatus::of(&LedgerView::new(state), self.keys.as_deref(), is_voter)
        });
        // An unreadable ledger has its own alert.
        if let Ok(key_status) = key_status {
            let before = self.observed.key_status.send_replace(key_status.clone());
            self.mismatch.set(key_status.problem.is_some().into());
            if key_status.problem.is_some() && key_status != before {
                tracing::error!(
                    trouble = key_status.problem,
                    "this node is missing an account encryption key"
                );
            }
        }
        let node = node_gauges(&self.raft, &self.observed);
        for coin in self.coins.iter() {
            let gauges = coin_gauges(coin, node.clone());
            *coin.gauges.lock() = gauges;
        }
        self.sample_outcomes();
        if let Some(startup) = self.observed.startup.get() {
            startup.compare();
        }
    }

    fn sample_outcomes(&self) {
        let is_draining = self.drain.status().drain_phase.is_some();
        for (coin, watch) in
            self.coins.iter().zip(&self.outcomes).filter(|(coin, _)| coin.is_added())
        {
            let is_serving =
                !is_draining && coin.closure().is_none() && coin.availability(&self.raft).is_ok();
            let outcomes = watch.lock().sample(coin, is_serving);
            *coin.outcomes.lock() = outcomes;
        }
    }
}
