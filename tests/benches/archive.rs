//! What a node's age costs: the real store after one and after ten retention periods. Prints numbers.
//!
//! `RAFTPOOL_BENCH_MINERS` (1,000) and `RAFTPOOL_BENCH_BLOCKS` (4 per day) set the scale; 20 and 1 suit
//! an unoptimised build. Both points are a day before a month is archived, so they hold 131 and 130 days
//! of detail, which is the most that a ledger has.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use openraft::RaftSnapshotBuilder;
use openraft::storage::RaftStateMachine;
use raftpool_archive::{ArchiveDirectory, Holdings, Keeper, KeeperParts, Members, Peers};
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

const RETENTION_DAYS: u32 = 100;
/// One month and thirty months, each followed by the retention period.
const DAYS: [u64; 2] = [131, 1_012];
const SAMPLES: usize = 5;
/// How often each sample of a verification is repeated.
const REPEATS: usize = 5;
const PAGES: u32 = 200;
const PROJECTED_MINERS: f64 = 10_000.0;
const PROJECTED_DAYS: f64 = 1_096.0;

struct Figures {
    state_bytes: u64,
    archive_bytes: u64,
    times: Vec<(&'static str, Duration)>,
}

#[tokio::main]
async fn main() -> Result<()> {
    let miners = number("RAFTPOOL_BENCH_MINERS", 1_000)?;
    let blocks = number("RAFTPOOL_BENCH_BLOCKS", 4)?;
    let young = measure(DAYS[0], (miners, blocks)).await?;
    let old = measure(DAYS[1], (miners, blocks)).await?;
    println!("{miners} miners, each in every block; {blocks} blocks a day; history_days = 100\n");
    println!(
        "| | {} days | {} days | Ratio |\n|---|---|---|---|",
        DAYS[0], DAYS[1]
    );
    let row = |name: &str, unit: &str, young: f64, old: f64| {
        let ratio = match young > 0.0 {
            true => format!("{:.2}", old / young),
            false => "n/a".into(),
        };
        println!("| {name} | {young:.2} {unit} | {old:.2} {unit} | {ratio} |");
    };
    let megabytes = |bytes: u64| bytes as f64 / 1e6;
    let (state, old_state) = (megabytes(young.state_bytes), megabytes(old.state_bytes));
    let archive = megabytes(old.archive_bytes);
    row("State", "MB", state, old_state);
    row("Archive", "MB", megabytes(young.archive_bytes), archive);
    for ((name, young), (_, old)) in young.times.iter().zip(&old.times) {
        row(
            name,
            "ms",
            young.as_secs_f64() * 1e3,
            old.as_secs_f64() * 1e3,
        );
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
    Ok(())
}

async fn measure(days: u64, scale: (u64, u64)) -> Result<Figures> {
    let root = tempfile::tempdir()?;
    let (data, files) = (root.path().join("data"), root.path().join("archive"));
    let node = start(&data).await?;
    let settings = Settings {
        history_days: RETENTION_DAYS,
        ..sample_settings()
    };
    node.linearize().await?;
    node.finalize(
        raftpool_ledger::COMMAND_VERSION,
        "benchmark",
        "a new ledger",
    )
    .await?;
    let mut history = History::begin(node.clone(), settings, NEW_YEAR, scale).await?;
    let directory = Arc::new(ArchiveDirectory::new(&files));
    let mut keeper = keeper(&node, history.writer.clone(), directory.clone());
    let mut archive_bytes = 0;
    for _ in 0..days {
        history.pass(1).await?;
        while history.writer.view(|view| view.archive_step())?.is_some() {
            let report = keeper.round().await;
            ensure!(report.stalled.is_none(), "{report:?}");
            archive_bytes = report.size_bytes;
        }
    }
    let mut times = daily_costs(&node, &mut history, root.path(), files).await?;
    times.push(("A miner's page", miner_page(&node, directory, scale.0)?));
    node.shutdown().await;
    drop((keeper, history, node));
    let (mut startups, mut catch_ups, mut state_bytes) = (Vec::new(), Vec::new(), 0);
    for _ in 0..SAMPLES {
        let started = Instant::now();
        let node = start(&data).await?;
        startups.push(started.elapsed());
        node.shutdown().await;
        drop(node);
        let (took, size_bytes) = catch_up(&data).await?;
        catch_ups.push(took);
        state_bytes = size_bytes;
    }
    times.push(("Startup", median(startups)));
    times.push(("A new node's snapshot", median(catch_ups)));
    Ok(Figures {
        state_bytes,
        archive_bytes,
        times,
    })
}

/// A backup and a verification, each one day after the previous one.
async fn daily_costs(
    node: &Arc<RaftNode>,
    history: &mut History,
    root: &Path,
    files: PathBuf,
) -> Result<Vec<(&'static str, Duration)>> {
    let archive = ArchiveDirectory::new(&files);
    let mut request = BackupRequest {
        directory: root.join("backups"),
        made_at_ms: 0,
        program: "bench".into(),
        kept_max: 2,
        attachments: vec![Attachment {
            name: "archive".into(),
            directory: files,
        }],
    };
    // On a node that has run for two days, every backup replaces an expired one.
    for _ in 0..request.kept_max {
        request.made_at_ms += 1;
        let info = node.back_up(request.clone()).await?.info?;
        ensure!(info.missing.is_empty(), "{:?}", info.missing);
    }
    let (mut backups, mut verifications, mut checkpoint) = (Vec::new(), Vec::new(), None);
    for _ in 0..=SAMPLES {
        // Backups are hourly by default, so nearly all of them find their files recently verified.
        request.made_at_ms += 3_600_000;
        let started = Instant::now();
        node.back_up(request.clone()).await?;
        backups.push(started.elapsed());
        verifications.push(verification(history, &archive, &mut checkpoint)?);
        history.pass(1).await?;
    }
    Ok(vec![
        ("First verification", verifications.remove(0)),
        ("Incremental verification", median(verifications)),
        ("Incremental backup", median(backups.split_off(1))),
    ])
}

/// What `raftpool ledger verify` does: returns the median time from a checkpoint, and advances it.
fn verification(
    history: &History,
    archive: &ArchiveDirectory,
    checkpoint: &mut Option<Checkpoint>,
) -> Result<Duration> {
    let (start, mut times) = (checkpoint.take(), Vec::new());
    for _ in 0..REPEATS {
        let started = Instant::now();
        let (verified, segments) = history.writer.view(|view| {
            let verified = view.verify_from(start.as_ref(), &mut |_, _| {})?;
            Ok((verified, view.segments()?))
        })?;
        for file in segments.iter().flat_map(|segment| &segment.files) {
            archive.probe(file)?;
        }
        times.push(started.elapsed());
        ensure!(verified.violations.is_empty(), "{:?}", verified.violations);
        *checkpoint = verified.checkpoint;
    }
    Ok(median(times))
}

fn miner_page(
    node: &Arc<RaftNode>,
    directory: Arc<ArchiveDirectory>,
    miners: u64,
) -> Result<Duration> {
    let cluster = ArchivedCluster::of(node.clone(), directory);
    let mut times = Vec::new();
    for page in 0..PAGES {
        let miner = address(u64::from(page) * 7 % miners);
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

/// Builds a snapshot and installs it in an empty store; returns the time and the snapshot's size.
async fn catch_up(data: &Path) -> Result<(Duration, u64)> {
    let empty = tempfile::tempdir()?;
    let source = Store::open(&StoreOptions::new(data, identity(1), on_fatal()))?;
    let target = Store::open(&StoreOptions::new(empty.path(), identity(2), on_fatal()))?;
    let started = Instant::now();
    let mut builder = source.state().get_snapshot_builder().await;
    let snapshot = builder.build_snapshot().await?.snapshot;
    target
        .state()
        .install_snapshot(snapshot.meta(), snapshot.clone())
        .await?;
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
    Identity {
        cluster_id,
        node_id,
    }
}

fn on_fatal() -> OnFatal {
    Arc::new(|reason: &str| panic!("the store stopped: {reason}"))
}

fn keeper(node: &Arc<RaftNode>, clock: Arc<dyn Clock>, directory: Arc<ArchiveDirectory>) -> Keeper {
    Keeper::new(KeeperParts {
        coin: CoinId::DEFAULT,
        coin_name: "xelis".into(),
        cluster: node.clone(),
        clock,
        holdings: Holdings::new(directory),
        peers: Arc::new(Standalone),
        remote: None,
        scrub_interval: Duration::MAX,
        patience: Duration::ZERO,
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
        Members {
            voters: vec![1],
            learners: Vec::new(),
        }
    }

    fn ask(&self, _: u64, _: ArchiveRequest) -> BoxFuture<'_, Option<ArchiveResponse>> {
        Box::pin(async { None })
    }
}
