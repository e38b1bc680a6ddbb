//! Benchmarks how costs grow with a node's age, using the real store after one and after ten
//! retention periods.
//!
//! `RAFTPOOL_BENCH_MINERS` (default 1,000) and `RAFTPOOL_BENCH_BLOCKS` (4 per day) set the scale;
//! 20 and 1 suit an unoptimised build. Both nodes are one day short of archiving a month, so they
//! hold 131 and 130 days of detail, the most that a ledger ever has. Samples alternate between the
//! nodes, so that a change in the machine's speed affects both.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use openraft::RaftSnapshotBuilder;
use openraft::storage::RaftStateMachine;
use raftpool_archive::{ArchiveDirectory, Archiver, ArchiverDeps, Holdings, Members, Peers};
use raftpool_ledger::archive::ArchivedCluster;
use raftpool_ledger::cluster::{BoxFuture, read};
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::command::Settings;
use raftpool_ledger::testing::sample_settings;
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{Checkpoint, Clock, Cluster};
use raftpool_proto::node::{ArchiveRequest, ArchiveResponse};
use raftpool_raft::{RaftNode, RaftNodeConfig};
use raftpool_store::{Attachment, BackupRequest, Identity, OnFatal, Store, StoreOptions};
use raftpool_tests::environment::number;
use raftpool_tests::history::{History, NEW_YEAR, address};
use tempfile::TempDir;

const RETENTION_DAYS: u32 = 100;
/// One month and thirty months, each followed by the retention period.
const DAYS: [u64; 2] = [131, 1_012];
const SAMPLES: usize = 11;
/// Pages read per sample.
const PAGES: u64 = 50;
const PROJECTED_MINERS: f64 = 10_000.0;
const PROJECTED_DAYS: f64 = 1_096.0;

/// A node with a simulated history of a given length.
struct AgedNode {
    root: TempDir,
    node: Arc<RaftNode>,
    history: History,
    archive: Arc<ArchiveDirectory>,
    archive_bytes: u64,
    backup: BackupRequest,
    checkpoint: Option<Checkpoint>,
}

/// Samples of each measurement for both nodes.
#[derive(Default)]
struct Times(BTreeMap<&'static str, [Vec<Duration>; 2]>);

impl Times {
    fn add(&mut self, name: &'static str, point: usize, time: Duration) {
        self.0.entry(name).or_default()[point].push(time);
    }
}

#[tokio::main]
async fn main() -> Result<()> {
    let miners = number("RAFTPOOL_BENCH_MINERS", 1_000)?;
    let blocks = number("RAFTPOOL_BENCH_BLOCKS", 4)?;
    let mut points = [
        AgedNode::grow(DAYS[0], (miners, blocks)).await?,
        AgedNode::grow(DAYS[1], (miners, blocks)).await?,
    ];
    let mut times = Times::default();
    for _ in 0..SAMPLES {
        for (index, point) in points.iter_mut().enumerate() {
            point.history.advance_days(1).await?;
            times.add("Incremental backup", index, point.back_up().await?);
            times.add("Incremental verification", index, point.verify()?);
            point.checkpoint = None;
            times.add("Full verification", index, point.verify()?);
            times.add("A miner's page", index, point.miner_page(miners)?);
        }
    }
    let archive_bytes = points.each_ref().map(|point| point.archive_bytes);
    let state_bytes = restart_costs(points, &mut times).await?;
    report((miners, blocks), state_bytes, archive_bytes, times);
    Ok(())
}

fn report(scale: (u64, u64), state_bytes: [u64; 2], archive_bytes: [u64; 2], times: Times) {
    let (miners, blocks) = scale;
    println!("{miners} miners, each in every block; {blocks} blocks a day; history_days = 100\n");
    println!("| | {} days | {} days | Ratio |\n|---|---|---|---|", DAYS[0], DAYS[1]);
    let row = |name: &str, unit: &str, young: f64, old: f64| {
        let ratio = match young > 0.0 {
            true => format!("{:.2}", old / young),
            false => "n/a".into(),
        };
        println!("| {name} | {young:.2} {unit} | {old:.2} {unit} | {ratio} |");
    };
    let [state, old_state] = state_bytes.map(|bytes| bytes as f64 / 1e6);
    let [young_archive, archive] = archive_bytes.map(|bytes| bytes as f64 / 1e6);
    row("State", "MB", state, old_state);
    row("Archive", "MB", young_archive, archive);
    for (name, samples) in times.0 {
        let [young, old] = samples.map(|times| median(times).as_secs_f64() * 1e3);
        row(name, "ms", young, old);
    }
    let scale = PROJECTED_MINERS / miners as f64;
    let growth = (old_state - state).max(0.0) / (DAYS[1] - DAYS[0]) as f64;
    let state = scale * (state + growth * (PROJECTED_DAYS - DAYS[0] as f64));
    let kept = f64::from(RETENTION_DAYS);
    let archive = scale * archive * (PROJECTED_DAYS - kept) / (DAYS[1] as f64 - kept);
    println!(
        "\nLinear projection to three years of 10,000 miners at the same block rate: \
         {state:.0} MB of state and {archive:.0} MB of archive"
    );
}

impl AgedNode {
    async fn grow(days: u64, scale: (u64, u64)) -> Result<Self> {
        let root = tempfile::tempdir()?;
        let files = root.path().join("archive");
        let node = start(&root.path().join("data")).await?;
        let settings = Settings { history_days: RETENTION_DAYS, ..sample_settings() };
        node.linearize().await?;
        let version = raftpool_ledger::COMMAND_VERSION;
        node.finalize(version, "benchmark", "a new ledger").await?;
        let mut history = History::begin(node.clone(), settings, NEW_YEAR, scale).await?;
        let archive = Arc::new(ArchiveDirectory::new(&files));
        let mut archiver = create_archiver(&node, history.writer.clone(), archive.clone());
        let mut archive_bytes = 0;
        for _ in 0..days {
            history.advance_days(1).await?;
            while history.writer.view(|view| view.archive_step())?.is_some() {
                let report = archiver.round().await;
                ensure!(report.stalled.is_none(), "{report:?}");
                archive_bytes = report.size_bytes;
            }
        }
        let backup = BackupRequest {
            directory: root.path().join("backups"),
            created_at_ms: history.writer.now_ms(),
            program: "bench".into(),
            kept_max: 2,
            attachments: vec![Attachment { name: "archive".into(), directory: files }],
        };
        let mut point =
            Self { root, node, history, archive, archive_bytes, backup, checkpoint: None };
        // On a node that has run for two days, every backup replaces an expired one.
        for _ in 0..=point.backup.kept_max {
            point.back_up().await?;
        }
        point.verify()?;
        Ok(point)
    }

    async fn back_up(&mut self) -> Result<Duration> {
        // Backups are hourly by default, so nearly all of them find their files recently verified.
        self.backup.created_at_ms += 3_600_000;
        let started = Instant::now();
        let info = self.node.back_up(self.backup.clone()).await?.info?;
        ensure!(info.missing.is_empty(), "{:?}", info.missing);
        Ok(started.elapsed())
    }

    /// Verifies from the checkpoint and advances it, like `raftpool ledger verify`.
    fn verify(&mut self) -> Result<Duration> {
        let started = Instant::now();
        let (verified, segments) = self.history.writer.view(|view| {
            let verified = view.verify_from(self.checkpoint.as_ref(), &mut |_, _| {})?;
            Ok((verified, view.segments()?))
        })?;
        for file in segments.iter().flat_map(|segment| &segment.files) {
            self.archive.probe(file)?;
        }
        ensure!(verified.violations.is_empty(), "{:?}", verified.violations);
        self.checkpoint = verified.checkpoint;
        Ok(started.elapsed())
    }

    fn miner_page(&self, miners: u64) -> Result<Duration> {
        let cluster = ArchivedCluster::wrap(self.node.clone(), self.archive.clone());
        let mut times = Vec::new();
        for page in 0..PAGES {
            let miner = address(page * 7 % miners);
            let started = Instant::now();
            let rows = read(&*cluster, |state| {
                let view = LedgerView::new(state);
                view.miner(&miner)?;
                view.miner_payouts(&miner, None, 50)?;
                Ok(view.statement(&miner, None, 50)?.len() + view.credits(&miner, None, 50)?.len())
            })?;
            times.push(started.elapsed());
            ensure!(rows == 100, "{rows} rows");
        }
        Ok(median(times))
    }
}

/// Stops the nodes, and measures their startup and snapshots. Returns the sizes of the snapshots.
async fn restart_costs(points: [AgedNode; 2], times: &mut Times) -> Result<[u64; 2]> {
    let mut roots = Vec::new();
    for point in points {
        point.node.shutdown().await;
        roots.push(point.root);
    }
    let mut state_bytes = [0; 2];
    for _ in 0..SAMPLES {
        for (index, root) in roots.iter().enumerate() {
            let data = root.path().join("data");
            let started = Instant::now();
            let node = start(&data).await?;
            times.add("Startup", index, started.elapsed());
            node.shutdown().await;
            drop(node);
            let (took, size_bytes) = catch_up(&data).await?;
            times.add("A new node's snapshot", index, took);
            state_bytes[index] = size_bytes;
        }
    }
    Ok(state_bytes)
}

/// Builds a snapshot and installs it in an empty store; returns the time and the snapshot's size.
async fn catch_up(data: &Path) -> Result<(Duration, u64)> {
    let empty = tempfile::tempdir()?;
    let source = Store::open(&StoreOptions::new(data, identity(1), on_fatal()))?;
    let target = Store::open(&StoreOptions::new(empty.path(), identity(2), on_fatal()))?;
    let started = Instant::now();
    let mut builder = source.state().get_snapshot_builder().await;
    let snapshot = builder.build_snapshot().await?.snapshot;
    target.state().install_snapshot(snapshot.meta(), snapshot.clone()).await?;
    let measured = (started.elapsed(), snapshot.size_bytes());
    drop((builder, snapshot));
    source.close().await?;
    target.close().await?;
    Ok(measured)
}

async fn start(data: &Path) -> Result<Arc<RaftNode>> {
    Ok(RaftNode::start(RaftNodeConfig::new(data, identity(1), on_fatal())).await?)
}

fn identity(node_id: u64) -> Identity {
    let cluster_id = [0xa5; 16];
    Identity { cluster_id, node_id }
}

fn on_fatal() -> OnFatal {
    Arc::new(|reason: &str| panic!("the store stopped: {reason}"))
}

fn create_archiver(
    node: &Arc<RaftNode>,
    clock: Arc<dyn Clock>,
    directory: Arc<ArchiveDirectory>,
) -> Archiver {
    Archiver::new(ArchiverDeps {
        coin: CoinId::DEFAULT,
        coin_name: "xelis".into(),
        cluster: node.clone(),
        clock,
        holdings: Holdings::new(directory),
        peers: Arc::new(Standalone),
        remote: None,
        scrub_interval: Duration::MAX,
        grace_period: Duration::ZERO,
        step_hook: None,
    })
}

fn median(mut times: Vec<Duration>) -> Duration {
    times.sort();
    times[times.len() / 2]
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
