//! Runs an archiver for each coin in the ledger, and reports their findings.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use bytes::Bytes;
use parking_lot::Mutex;
use prometheus::{IntGauge, Registry};
use prost::Message;
use raftpool_alarms::{Alarm, AlarmKind};
use raftpool_api::Verifier;
use raftpool_archive::{
    ArchiveDirectory, Archiver, ArchiverDeps, Holdings, Members, OpenBackups, Peers, Report,
};
use raftpool_leader::Next;
use raftpool_ledger::Cluster;
use raftpool_ledger::archive::ArchivedCluster;
use raftpool_ledger::cluster::{BoxFuture, read};
use raftpool_ledger::coin::{Coin, CoinCluster};
use raftpool_ledger::view::LedgerView;
use raftpool_object_storage::{StorageError, Vault};
use raftpool_proto::node::node_request::Request;
use raftpool_proto::node::node_response::Response;
use raftpool_proto::node::{ArchiveRequest, ArchiveResponse, NodeRequest, NodeResponse};
use raftpool_raft::RaftNode;
use tokio::task::JoinSet;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use super::floor;
use super::sampler::Observations;
use crate::config::Config;
use crate::ledger_verifier::NodeVerifier;
use crate::system::SystemClock;
use crate::terminal::formatting::error_chain;

/// Timeout for a request to another node, after which a transfer tries the next source.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(15);
/// An archiver's timeout, in check intervals.
const TIMEOUT_CHECKS: u32 = 30;
/// Maximum number of files or months listed in one finding.
const LISTED_MAX: usize = 3;

/// This node's archive state and metrics for all coins.
pub(super) struct NodeArchive {
    pub(super) holdings: Arc<Holdings>,
    remote: Option<Vault>,
    open_backups: Option<OpenBackups>,
    check_interval: Duration,
    scrub_interval: Duration,
    /// The latest report, keyed by coin name.
    reports: Mutex<BTreeMap<String, Report>>,
    size_bytes: IntGauge,
    unusable_files: IntGauge,
    under_replicated: IntGauge,
    stalled: IntGauge,
}

/// Opens the archive and stores it in `observed`. Returns a cluster handle that reads through the
/// archive, and the verifier.
pub(super) fn open(
    config: &Config,
    raft: &Arc<RaftNode>,
    registry: &Registry,
    observed: &Observations,
) -> anyhow::Result<(Arc<dyn Cluster>, Arc<dyn Verifier>)> {
    let gauge = |name: &str, help: &str| -> anyhow::Result<IntGauge> {
        let gauge = IntGauge::new(name, help)?;
        let registered = registry.register(Box::new(gauge.clone()));
        registered.context("cannot register archive metrics")?;
        Ok(gauge)
    };
    let directory = Arc::new(ArchiveDirectory::new(config.archive_directory()));
    let archive = NodeArchive {
        holdings: Holdings::new(directory.clone()),
        remote: config.open_archive_remote()?,
        open_backups: open_backups(config),
        check_interval: Duration::from_millis(config.raw.archive.check_interval_ms),
        scrub_interval: Duration::from_millis(config.raw.archive.scrub_interval_ms),
        reports: Mutex::default(),
        size_bytes: gauge("raftpool_archive_bytes", "Size of the archive files of all coins")?,
        unusable_files: gauge(
            "raftpool_archive_unusable_files",
            "Archive files that are missing or damaged on this node and cannot be fetched",
        )?,
        under_replicated: gauge(
            "raftpool_archive_under_replicated_segments",
            "Pruned segments that no majority of the voters holds; only the leader counts them",
        )?,
        stalled: gauge("raftpool_archive_stalled", "Coins for which archiving keeps failing")?,
    };
    observed.archive.get_or_init(|| Arc::new(archive));
    let verifier = NodeVerifier::new(config, directory.clone());
    Ok((ArchivedCluster::wrap(raft.clone(), directory), Arc::new(verifier)))
}

fn open_backups(config: &Config) -> Option<OpenBackups> {
    config.raw.backup.remote.as_ref()?;
    let config = config.clone();
    Some(Arc::new(move || {
        let opened = config.open_backup_remote();
        opened.map_err(|error| StorageError::Invalid { problem: error_chain(&error.into()) })
    }))
}

impl NodeArchive {
    /// Runs until `stop` is cancelled. Also archives coins that this binary cannot mine, because
    /// their history is in the same ledger.
    pub(super) async fn run(self: Arc<Self>, raft: Arc<RaftNode>, stop: CancellationToken) {
        if stop.run_until_cancelled(floor::until_reached(&*raft)).await.is_none() {
            return;
        }
        let (mut archivers, mut started) = (JoinSet::new(), BTreeSet::new());
        loop {
            // An unreadable ledger has its own alert.
            let coins = read(&*raft, |state| LedgerView::new(state).coins()).unwrap_or_default();
            for coin in coins {
                if started.insert(coin.params.id) {
                    archivers.spawn(self.clone().run_archiver(raft.clone(), coin));
                }
            }
            if stop.run_until_cancelled(sleep(self.check_interval)).await.is_none() {
                break;
            }
        }
        archivers.shutdown().await;
    }

    pub(super) fn alarms(&self) -> Vec<Alarm> {
        let (mut files, mut months, mut stalls) = (Vec::new(), Vec::new(), Vec::new());
        for (coin, report) in self.reports.lock().iter() {
            files.extend(report.unusable_files.iter().cloned());
            months.extend(report.under_replicated.iter().map(|it| format!("{coin} {it}")));
            stalls.extend(report.stalled.iter().map(|it| format!("cannot archive {coin}: {it}")));
        }
        let copies = |months| format!("no majority of the voters has the archive of {months}");
        Alarm::active([
            (AlarmKind::ArchiveFile, summarize(&files, "; ")),
            (AlarmKind::ArchiveCopies, summarize(&months, ", ").map(copies)),
            (AlarmKind::ArchiveStalled, summarize(&stalls, "; ")),
        ])
    }

    async fn run_archiver(self: Arc<Self>, raft: Arc<RaftNode>, coin: Coin) {
        let mut archiver = Archiver::new(ArchiverDeps {
            coin: coin.params.id,
            coin_name: coin.name.clone(),
            cluster: CoinCluster::wrap(raft.clone(), coin.params.id),
            clock: Arc::new(SystemClock),
            holdings: self.holdings.clone(),
            peers: Arc::new(RaftPeers(raft)),
            remote: self.remote.clone(),
            scrub_interval: self.scrub_interval,
            grace_period: self.check_interval * TIMEOUT_CHECKS,
            step_hook: None,
        })
        .with_backups(self.open_backups.clone());
        let finish = |report: Report| {
            let next = if report.is_busy { Next::Now } else { Next::After(self.check_interval) };
            self.publish(&coin.name, report);
            next
        };
        raftpool_leader::run(&mut archiver, finish).await;
    }

    fn publish(&self, coin: &str, report: Report) {
        let mut reports = self.reports.lock();
        let before = reports.insert(coin.to_owned(), report.clone()).unwrap_or_default();
        for error in &report.unusable_files {
            if !before.unusable_files.contains(error) {
                tracing::error!(coin, error, "cannot obtain an intact archive file");
            }
        }
        if let (None, Some(error)) = (&before.stalled, &report.stalled) {
            tracing::warn!(coin, error, "archiving keeps failing, so pruning is delayed");
        }
        if let Some(notice) = report.notice.as_ref().filter(|_| report.notice != before.notice) {
            tracing::warn!(coin, notice, "the first pruning is approaching");
        }
        let total = |of: fn(&Report) -> u64| reports.values().map(of).sum::<u64>().cast_signed();
        self.size_bytes.set(total(|it| it.size_bytes));
        self.unusable_files.set(total(|it| it.unusable_files.len() as u64));
        self.under_replicated.set(total(|it| it.under_replicated.len() as u64));
        self.stalled.set(total(|it| u64::from(it.stalled.is_some())));
    }
}

fn summarize(items: &[String], separator: &str) -> Option<String> {
    let listed = items[..items.len().min(LISTED_MAX)].join(separator);
    match items.len() {
        0 => None,
        1..=LISTED_MAX => Some(listed),
        count => Some(format!("{listed}{separator}and {} more", count - LISTED_MAX)),
    }
}

struct RaftPeers(Arc<RaftNode>);

impl Peers for RaftPeers {
    fn members(&self) -> Members {
        let mut status = self.0.status();
        // Files are neither fetched from a mining-only node nor counted on it.
        status.learners.retain(|node_id| !self.0.is_mining_only(*node_id));
        Members { voters: status.voters, learners: status.learners }
    }

    fn request(
        &self,
        node_id: u64,
        request: ArchiveRequest,
    ) -> BoxFuture<'_, Option<ArchiveResponse>> {
        let request = Some(Request::Archive(request));
        let request = Bytes::from(NodeRequest { request }.encode_to_vec());
        Box::pin(async move {
            let response = self.0.call_peer(node_id, request, REQUEST_TIMEOUT).await.ok()?;
            match NodeResponse::decode(response).ok()?.response? {
                Response::Archive(response) => Some(response),
                _ => None,
            }
        })
    }
}
