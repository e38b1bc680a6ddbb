//! Prunes a busy month from a real store, and measures the sizes before and after.

use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use raftpool_archive::{ArchiveDirectory, Archiver, ArchiverDeps, Holdings, Members, Peers};
use raftpool_ledger::archive::{Archive, ArchivedCluster, Segment};
use raftpool_ledger::cluster::{BoxFuture, read};
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::command::Settings;
use raftpool_ledger::testing::{change_settings, sample_settings};
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{COMMAND_VERSION, Cluster};
use raftpool_proto::node::{ArchiveRequest, ArchiveResponse};
use raftpool_raft::{RaftNode, RaftNodeConfig};
use raftpool_store::{Identity, OnFatal, Store, StoreOptions};
use tempfile::TempDir;

use super::{History, NEW_YEAR};
use crate::credits::Writer;
use crate::wait;

/// The block rate of a pool with 5% of the XELIS network.
const BLOCKS_PER_DAY: u64 = 860;
const RETENTION_DAYS: u32 = 100;
const IDENTITY: Identity = Identity { cluster_id: [0xa5; 16], node_id: 1 };
const COMPACTION_DEADLINE: Duration = Duration::from_secs(200);

/// A standalone node whose January has all the blocks and is due for pruning.
pub struct BusyMonth {
    root: TempDir,
    node: Arc<RaftNode>,
    state_bytes: u64,
}

/// The result of [`BusyMonth::prune`].
#[derive(Debug)]
pub struct Sizes {
    /// The compacted state before pruning.
    pub state_before_bytes: u64,
    /// The compacted state after pruning.
    pub state_after_bytes: u64,
    pub segment: Segment,
    /// Time taken to write, compare and prune the segment.
    pub elapsed: Duration,
}

impl Sizes {
    pub fn archive_bytes(&self) -> u64 {
        self.segment.files.iter().map(|file| file.size_bytes).sum()
    }

    /// Returns the archive's size relative to the state that it replaced.
    pub fn ratio(&self) -> f64 {
        self.archive_bytes() as f64 / (self.state_before_bytes - self.state_after_bytes) as f64
    }
}

impl BusyMonth {
    /// Writes `blocks` blocks, in each of which all `miners` have a part.
    pub async fn write(miners: u64, blocks: u64, has_incentives: bool) -> Result<Self> {
        ensure!(blocks <= 31 * BLOCKS_PER_DAY, "{blocks} blocks do not fit into one month");
        let root = tempfile::tempdir()?;
        let data = root.path().join("data");
        let node = start(&data).await?;
        node.finalize(COMMAND_VERSION, "test", "a new ledger").await?;
        let settings = Settings { history_days: RETENTION_DAYS, ..sample_settings() };
        let mut history = History::begin(node.clone(), settings, NEW_YEAR, (miners, 0)).await?;
        if !has_incentives {
            let settings = history.writer.view(|view| view.settings())?.context("no settings")?;
            history
                .writer
                .propose(change_settings(Settings { incentives: None, ..settings }))
                .await?;
        }
        for first in (0..blocks).step_by(BLOCKS_PER_DAY as usize) {
            history.blocks_per_day = BLOCKS_PER_DAY.min(blocks - first);
            history.advance_days(1).await?;
        }
        // A day with work counts only once the next one has begun.
        let end_day = NEW_YEAR + 31 + u64::from(RETENTION_DAYS) + 1;
        history.advance_quiet_days(end_day - history.day).await?;
        drop(history);
        Self::restart_compacted(root, node).await
    }

    /// Archives and prunes January. Fails unless the node then frees most of its state by itself.
    pub async fn prune(self) -> Result<(Self, Sizes)> {
        let Self { root, node, state_bytes: state_before_bytes } = self;
        let started = Instant::now();
        archive_due_months(node.clone(), &root.path().join("archive")).await?;
        let elapsed = started.elapsed();
        let mut segments = read(&*node, |state| LedgerView::new(state).segments())?;
        let segment = segments.pop().context("nothing was archived")?;
        let freed = wait::until("the space is freed", COMPACTION_DEADLINE, || async {
            let bytes = table_bytes(&root.path().join("data/state"))?;
            ensure!(bytes < state_before_bytes / 2, "{bytes} of {state_before_bytes} bytes");
            Ok(Some(()))
        })
        .await;
        let month = Self::restart_compacted(root, node).await?;
        let state_after_bytes = month.state_bytes;
        freed.map(|()| (month, Sizes { state_before_bytes, state_after_bytes, segment, elapsed }))
    }

    async fn restart_compacted(root: TempDir, node: Arc<RaftNode>) -> Result<Self> {
        node.shutdown().await;
        drop(node);
        let data = root.path().join("data");
        let store = Store::open(&StoreOptions::new(&data, IDENTITY, on_fatal()))?;
        store.state().compact()?;
        store.close().await?;
        // Opening the database removes the replaced tables.
        Store::open(&StoreOptions::new(&data, IDENTITY, on_fatal()))?.close().await?;
        let state_bytes = table_bytes(&data.join("state"))?;
        Ok(Self { root, node: start(&data).await?, state_bytes })
    }

    /// Returns the archive, with empty caches.
    pub fn archive(&self) -> Arc<ArchiveDirectory> {
        Arc::new(ArchiveDirectory::new(self.root.path().join("archive")))
    }

    /// Returns a handle that reads pruned history from `archive`.
    pub fn reader(&self, archive: Arc<dyn Archive>) -> Arc<dyn Cluster> {
        ArchivedCluster::wrap(self.node.clone(), archive)
    }

    pub async fn stop(self) {
        self.node.shutdown().await;
    }
}

/// Archives and prunes the default coin's months that are due on a standalone node with ID 1.
pub async fn archive_due_months(cluster: Arc<dyn Cluster>, directory: &Path) -> Result<()> {
    let mut archiver = Archiver::new(ArchiverDeps {
        coin: CoinId::DEFAULT,
        coin_name: "xelis".into(),
        cluster: cluster.clone(),
        // Ledger time is monotonic, so this clock leaves it unchanged.
        clock: Writer::new(cluster.clone(), 0),
        holdings: Holdings::new(Arc::new(ArchiveDirectory::new(directory))),
        peers: Arc::new(Standalone),
        remote: None,
        scrub_interval: Duration::MAX,
        grace_period: Duration::ZERO,
        step_hook: None,
    });
    while read(&*cluster, |state| LedgerView::new(state).archive_step())?.is_some() {
        let report = archiver.round().await;
        ensure!(report.stalled.is_none() && report.unusable_files.is_empty(), "{report:?}");
    }
    Ok(())
}

/// Returns the size of the RocksDB tables below a directory.
fn table_bytes(directory: &Path) -> Result<u64> {
    let mut bytes = 0;
    for entry in std::fs::read_dir(directory)? {
        let path = entry?.path();
        if path.is_dir() {
            bytes += table_bytes(&path)?;
        } else if path.extension().is_some_and(|extension| extension == "sst") {
            bytes += path.metadata()?.len();
        }
    }
    Ok(bytes)
}

async fn start(data: &Path) -> Result<Arc<RaftNode>> {
    let node = RaftNode::start(RaftNodeConfig::new(data, IDENTITY, on_fatal())).await?;
    node.linearize().await?;
    Ok(node)
}

fn on_fatal() -> OnFatal {
    Arc::new(|reason: &str| panic!("the store stopped: {reason}"))
}

struct Standalone;

impl Peers for Standalone {
    fn members(&self) -> Members {
        Members { voters: vec![1], learners: Vec::new() }
    }

    fn request(&self, _: u64, _: ArchiveRequest) -> BoxFuture<'_, Option<ArchiveResponse>> {
        Box::pin(async { None })
    }
}
