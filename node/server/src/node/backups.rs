//! Creates backups on a schedule, on request, and when a payout is signed or becomes final.
//!
//! Every node backs up its own ledger, whether or not it leads, because each additional copy survives
//! another disk failure. A mining-only node does so only on request: nobody trusts its copy, and a
//! restore must not find it.

mod problems;
mod remote;
mod single_disk;
mod uploader;

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use prometheus::{IntCounter, IntGauge, Registry};
use raftpool_api::{BackupControl, CreatedBackup};
use raftpool_leader::time::Timer;
use raftpool_ledger::cluster::{BoxFuture, Cluster, read};
use raftpool_ledger::view::LedgerView;
use raftpool_payout::{BackedUp, BackupWatch};
use raftpool_raft::RaftNode;
use raftpool_store::{Attachment, BackupRequest, list_backups};
use tokio::sync::watch;
use tokio::task::{JoinHandle, spawn_blocking};
use tokio::time::Instant;

use super::gauges::SharedGauges;
use super::sampler::Observations;
use crate::backup::attachments;
use crate::config::{BackupSection, Config};
use crate::host::disk::{Level, shared_disk};
use crate::system::now_ms;
use crate::terminal::formatting::error_chain;
pub(super) use problems::BackupProblems;
use single_disk::Copies;
use uploader::{BackupUploader, LocalBackup};

/// Longest interval for checking whether a backup is due or a payout has advanced.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// Delay before a failed backup is retried.
const RETRY_INTERVAL: Duration = Duration::from_secs(300);
/// The same while a signed payout is in no backup.
const PAYOUT_RETRY_INTERVAL: Duration = Duration::from_secs(30);
/// Interval for checking whether the backups must give way to the ledger, while its disk is low.
const SHRINK_INTERVAL: Duration = Duration::from_secs(30);

/// Creates this node's backups.
pub(super) struct Backups {
    raft: Arc<RaftNode>,
    section: BackupSection,
    directory: PathBuf,
    data_directory: PathBuf,
    copies: Arc<Copies>,
    attachments: Vec<Attachment>,
    newest_timestamp: IntGauge,
    newest_bytes: IntGauge,
    failures: IntCounter,
    gauges: SharedGauges,
    /// Publishes the newest backup to the uploader.
    newest: watch::Sender<Option<LocalBackup>>,
    /// The newest backup that has reached every destination.
    copied: watch::Receiver<BackedUp>,
}

/// Who requests a backup.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Origin {
    Schedule,
    Operator,
}

/// The payouts of all coins in the local ledger.
#[derive(Default)]
struct Payouts {
    final_count: u64,
    /// The transactions of the open payouts.
    signed: BTreeSet<[u8; 32]>,
}

impl Payouts {
    fn read(cluster: &dyn Cluster) -> Option<Self> {
        let payouts = read(cluster, |state| {
            let view = LedgerView::new(state);
            let mut payouts = Self::default();
            for coin in view.coins()? {
                payouts.final_count += view.in_coin(coin.params.id, |view| view.totals())?.payouts;
                for open in view.in_coin(coin.params.id, |view| view.open_payouts())? {
                    payouts.signed.extend(open.variants.iter().map(|variant| variant.tx_hash));
                }
            }
            Ok(payouts)
        });
        payouts.ok()
    }
}

/// Aborts the tasks when dropped.
pub(super) struct BackupTasks([JoinHandle<()>; 4]);

impl Drop for BackupTasks {
    fn drop(&mut self) {
        self.0.iter().for_each(JoinHandle::abort);
    }
}

impl Backups {
    /// Registers the metrics, and starts the scheduler, the uploader and the checks of the disk.
    pub(super) fn start(
        raft: &Arc<RaftNode>,
        config: &Config,
        registry: &Registry,
        observed: &Arc<Observations>,
    ) -> anyhow::Result<(Arc<Self>, BackupTasks)> {
        let copies = Copies::new(config);
        let uploader = BackupUploader::new(config, raft.identity(), registry, observed, &copies)?;
        let (gauges, copied) = (&observed.gauges, uploader.subscribe());
        let backups = Arc::new(Self::new(raft.clone(), config, registry, gauges, copied, &copies)?);
        // A signed payout waits for this scheduler, which must keep up with the payout's steps.
        let poll_interval = POLL_INTERVAL.min(config.raw.payout.step_interval);
        let tasks = BackupTasks([
            tokio::spawn(uploader.run(backups.newest.subscribe())),
            tokio::spawn(backups.clone().run(poll_interval)),
            tokio::spawn(backups.clone().shrink_while_low(observed.clone())),
            tokio::spawn(copies.watch(raft.clone(), observed.backups.clone())),
        ]);
        Ok((backups, tasks))
    }

    /// Returns the backups for which payouts wait, or `None` if this node creates none for them.
    pub(super) fn for_payouts(&self) -> Option<BackupWatch> {
        let raft = self.raft.clone();
        self.section.after_payouts.then(|| BackupWatch {
            copied: self.copied.clone(),
            is_replicated: Arc::new(move || !raft.trusted_members().is_empty()),
        })
    }

    fn new(
        raft: Arc<RaftNode>,
        config: &Config,
        registry: &Registry,
        gauges: &SharedGauges,
        copied: watch::Receiver<BackedUp>,
        copies: &Arc<Copies>,
    ) -> anyhow::Result<Self> {
        let newest_timestamp = IntGauge::new(
            "raftpool_backup_newest_timestamp_seconds",
            "Unix time of this node's latest backup, or 0 if there is none",
        )?;
        let newest_bytes = IntGauge::new(
            "raftpool_backup_newest_bytes",
            "Size of this node's latest backup in bytes",
        )?;
        let failures = IntCounter::new(
            "raftpool_backup_failures_total",
            "Failed backup attempts on this node",
        )?;
        registry.register(Box::new(newest_timestamp.clone()))?;
        registry.register(Box::new(newest_bytes.clone()))?;
        registry.register(Box::new(failures.clone()))?;
        let backups = Self {
            raft,
            section: config.raw.backup.clone(),
            directory: config.backup_directory().to_owned(),
            data_directory: config.raw.node.data_directory.clone(),
            copies: copies.clone(),
            attachments: attachments(config),
            newest_timestamp,
            newest_bytes,
            failures,
            gauges: gauges.clone(),
            newest: watch::Sender::new(None),
            copied,
        };
        // An unreadable directory must not stop the node. The first backup then fails and reports it.
        let found = list_backups(&backups.directory).unwrap_or_default();
        let own = found.into_iter().filter_map(|backup| {
            let (name, path) = (backup.name(), backup.path);
            let info = backup.info.ok().filter(|info| info.is_of(backups.raft.identity()))?;
            Some((info, name, path))
        });
        if let Some((info, name, path)) = own.max_by_key(|(info, ..)| info.made_at_ms) {
            let (created_at_ms, contents) = (info.made_at_ms, BackedUp::default());
            backups.publish(LocalBackup { path, name, created_at_ms, contents }, info.size_bytes);
        }
        Ok(backups)
    }

    /// Makes a backup the newest one.
    fn publish(&self, backup: LocalBackup, size_bytes: u64) {
        if self.is_mining_only() {
            return;
        }
        self.gauges.lock().backup_at_ms = Some(backup.created_at_ms);
        self.newest_timestamp.set((backup.created_at_ms / 1_000).cast_signed());
        self.newest_bytes.set(size_bytes.cast_signed());
        self.copies.record_local(&backup);
        self.newest.send_replace(Some(backup));
    }

    fn is_mining_only(&self) -> bool {
        self.raft.is_mining_only(self.raft.identity().node_id)
    }

    async fn run(self: Arc<Self>, poll_interval: Duration) {
        self.wait_until_caught_up().await;
        let section = &self.section;
        let interval = Duration::from_millis(section.interval_ms);
        let mut failed_at: Option<Instant> = None;
        let mut final_count = Payouts::read(&*self.raft).map(|payouts| payouts.final_count);
        let mut timer = Timer::default();
        while !self.is_mining_only() {
            timer.sleep(poll_interval).await;
            // A backup from before the pool is created would pass for a ledger.
            let settings = read(&*self.raft, |state| LedgerView::new(state).settings());
            if matches!(settings, Ok(None)) {
                continue;
            }
            let may_retry = |delay| failed_at.is_none_or(|at| at.elapsed() >= interval.min(delay));
            // Recompute the age each time, because the node's time catches up late after a long
            // downtime.
            let is_old = now_ms().abs_diff(self.newest_ms()) >= section.interval_ms;
            let mut is_due = is_old && may_retry(RETRY_INTERVAL);
            if section.after_payouts
                && let Some(payouts) = Payouts::read(&*self.raft)
            {
                let before = final_count.replace(payouts.final_count);
                is_due |= before.is_some_and(|count| count < payouts.final_count);
                is_due |= !self.contains(&payouts.signed) && may_retry(PAYOUT_RETRY_INTERVAL);
            }
            if is_due {
                failed_at = self.create(Origin::Schedule).await.is_err().then(Instant::now);
            }
        }
        // The backups from before a restriction must not be reported as overdue.
        self.gauges.lock().backup_at_ms = None;
        self.newest_timestamp.set(0);
    }

    /// The ledger and other programs also use up the disk between two backups.
    async fn shrink_while_low(self: Arc<Self>, observed: Arc<Observations>) {
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            let (level, _) = *observed.disk.lock();
            if level == Level::Enough {
                continue;
            }
            let request = self.request(Origin::Schedule).await;
            if let Err(error) = self.raft.shrink_backups(request).await {
                let error = error_chain(&error.into());
                tracing::warn!(error, "cannot remove backups from the low disk");
            }
            tokio::time::sleep(SHRINK_INTERVAL).await;
        }
    }

    /// Waits until this node has applied everything that the cluster has committed. An earlier
    /// backup would look recent, but could hold a ledger from months ago.
    async fn wait_until_caught_up(&self) {
        if self.raft.linearize().await.is_ok() {
            return;
        }
        tracing::info!("scheduled backups start when this node has caught up");
        while self.raft.linearize().await.is_err() {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    fn newest_ms(&self) -> u64 {
        let newest = self.newest.borrow();
        newest.as_ref().map_or(0, |backup| backup.created_at_ms)
    }

    /// Returns whether the newest backup contains all of these transactions.
    fn contains(&self, signed: &BTreeSet<[u8; 32]>) -> bool {
        let newest = self.newest.borrow();
        newest.as_ref().map_or(signed.is_empty(), |it| signed.is_subset(&it.contents.transactions))
    }

    async fn request(&self, origin: Origin) -> BackupRequest {
        let database_bytes = {
            let status = self.raft.status();
            status.log.database_bytes + status.state.database_bytes
        };
        let (data, backups) = (self.data_directory.clone(), self.directory.clone());
        let disk = spawn_blocking(move || shared_disk(&data, &backups, database_bytes));
        let shared_disk = disk.await.ok().flatten();
        BackupRequest {
            directory: self.directory.clone(),
            created_at_ms: now_ms(),
            program: env!("CARGO_PKG_VERSION").to_owned(),
            kept_max: self.section.keep as usize,
            attachments: self.attachments.clone(),
            is_manual: origin == Origin::Operator,
            shared_disk,
        }
    }

    async fn create(&self, origin: Origin) -> Result<CreatedBackup, String> {
        let request = self.request(origin).await;
        // Read first, so that the backup is certain to contain them.
        let transactions = Payouts::read(&*self.raft).unwrap_or_default().signed;
        let created = self.raft.back_up(request).await;
        let created = created.map(|found| (found.name(), found.path, found.info));
        match created {
            Ok((name, path, Ok(info))) => {
                let backup = LocalBackup {
                    path: path.clone(),
                    name: name.clone(),
                    created_at_ms: info.made_at_ms,
                    contents: BackedUp { index: info.index, transactions },
                };
                self.publish(backup, info.size_bytes);
                tracing::info!(name, index = info.index, "backup created");
                Ok(CreatedBackup {
                    name,
                    path: path.display().to_string(),
                    index: info.index,
                    size_bytes: info.size_bytes,
                    missing: info.missing.into_iter().map(|file| file.name).collect(),
                })
            }
            Ok((_, _, Err(error))) | Err(error) => {
                self.gauges.lock().backup_failures += 1;
                self.failures.inc();
                let error = error_chain(&error.into());
                tracing::error!(error, "backup failed");
                Err(error)
            }
        }
    }
}

impl BackupControl for Backups {
    fn back_up(&self) -> BoxFuture<'_, Result<CreatedBackup, String>> {
        Box::pin(self.create(Origin::Operator))
    }
}

#[cfg(test)]
mod tests {
    use raftpool_ledger::coin::CoinId;
    use raftpool_ledger::command::command::Body;
    use raftpool_ledger::command::{Command, SignPayout};
    use raftpool_ledger::testing::{self, MemoryCluster, SAMPLE_COIN};
    use raftpool_ledger::{Outcome, compose};

    use super::*;

    #[test]
    fn every_variant_of_every_coin_needs_a_backup() {
        let cluster = MemoryCluster::new();
        let apply = |coin: CoinId, body| {
            let command = Command { coin: coin.field(), ..compose("test", 1_000, body) };
            let outcome = cluster.propose_now(command).unwrap().outcome;
            assert!(!matches!(outcome, Outcome::Rejected(_)), "{outcome:?}");
        };
        apply(CoinId::DEFAULT, testing::change_settings(testing::sample_settings()));
        apply(CoinId::DEFAULT, testing::finalize_version(1));
        apply(
            CoinId::DEFAULT,
            testing::add_coin(testing::sample_coin(), testing::sample_coin_settings()),
        );
        for (coin, variants) in [(CoinId::DEFAULT, [1, 2]), (SAMPLE_COIN, [3, 4])] {
            apply(coin, testing::import_balance("miner", 5_000));
            let payees = vec![testing::sample_payee("miner", 5_000, 4_000)];
            apply(coin, testing::reserve_payout(1, payees));
            for variant in variants {
                let signed = SignPayout {
                    payout_id: 1,
                    tx_hash: vec![variant; 32],
                    tx: vec![variant],
                    fee_atomic: 800,
                    term: 1,
                    ..SignPayout::default()
                };
                apply(coin, Body::SignPayout(signed));
            }
        }
        let expected = BTreeSet::from([[1; 32], [2; 32], [3; 32], [4; 32]]);
        assert_eq!(Payouts::read(&cluster).unwrap().signed, expected);
    }
}
