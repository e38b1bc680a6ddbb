//! Measures the sizes of a busy month and the cost of reading it, before and after pruning.

use std::fmt;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use raftpool_api::ledger::export::selection::Selection;
use raftpool_api::ledger::export::{ExportRow, export};
use raftpool_archive::ArchiveDirectory;
use raftpool_ledger::StateError;
use raftpool_ledger::archive::{
    Archive, ArchiveError, ArchiveFile, Projection, ReserveRows, Row, Table, Value,
};
use raftpool_ledger::cluster::read;
use raftpool_ledger::view::LedgerView;

use super::address;
use super::month::{BusyMonth, Sizes};

/// Each sample reads another miner, so that it does not find the previous sample's rows cached.
const SAMPLES: u64 = 5;
/// A full export costs the same for every line, so its beginning is a sufficient sample.
const EXPORTED_LINES_MAX: u64 = 500_000;

/// A name, and a function that reads a miner's history and returns the number of lines covered.
type Query = (&'static str, fn(&LedgerView<'_>, &str) -> Result<u64, StateError>);

const MINER_QUERIES: [Query; 5] = [
    ("Rewards of 1,000 blocks", rewards),
    ("A statement page", |view, miner| Ok(view.statement(miner, None, 50)?.len() as u64)),
    ("`statement.csv`", |view, miner| Ok(view.statement(miner, None, 10_000)?.len() as u64)),
    ("`yearly.csv`", |view, miner| {
        Ok(view.statement_days(miner, 0, u64::MAX)?.values().map(|day| day.lines).sum())
    }),
    ("`ledger export --miner`", |view, miner| exported_lines(view, Some(miner))),
];
const FULL_EXPORT: Query = ("`ledger export`", |view, _| exported_lines(view, None));

/// The results for one month, which are displayed as Markdown tables.
pub struct Measurement {
    pub miners: u64,
    pub blocks: u64,
    pub sizes: Sizes,
    /// The cost of each query for one miner, in the ledger and pruned.
    pub miner_queries: Vec<[Cost; 2]>,
    /// The cost of a full export, in the ledger and pruned.
    pub full_export: [Cost; 2],
    set_up: Duration,
}

pub struct Cost {
    pub name: &'static str,
    pub lines: u64,
    pub decoded_rows: u64,
    elapsed: Duration,
}

impl Measurement {
    /// Writes and prunes a month of `blocks` blocks, each with a line for all `miners`.
    pub async fn run(miners: u64, blocks: u64, has_incentives: bool) -> Result<Self> {
        let started = Instant::now();
        let month = BusyMonth::write(miners, blocks, has_incentives).await?;
        let set_up = started.elapsed();
        let (before, export_before) = read_costs(&month, miners)?;
        let (month, sizes) = month.prune().await?;
        let (after, export_after) = read_costs(&month, miners)?;
        month.stop().await;
        let miner_queries = Vec::from_iter(before.into_iter().zip(after).map(<[Cost; 2]>::from));
        let full_export = [export_before, export_after];
        for [before, after] in miner_queries.iter().chain([&full_export]) {
            ensure!(before.lines == after.lines, "{}: the results differ", before.name);
        }
        Ok(Self { miners, blocks, sizes, miner_queries, full_export, set_up })
    }
}

impl fmt::Display for Measurement {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { miners, blocks, sizes, .. } = self;
        let lines = miners * blocks;
        writeln!(out, "{lines} lines: {miners} miners in {blocks} blocks\n")?;
        writeln!(out, "| | MB | Bytes per line |\n|---|---|---|")?;
        let mut rows = vec![
            ("State before pruning, compacted".to_owned(), sizes.state_before_bytes),
            ("State after pruning".to_owned(), sizes.state_after_bytes),
            ("Archive".to_owned(), sizes.archive_bytes()),
        ];
        for table in [Table::Lines, Table::Statements, Table::Weights] {
            rows.push((format!("of which `{}`", table.name()), sizes.table_bytes(table)));
        }
        for (name, bytes) in rows {
            let (mb, per_line) = (bytes as f64 / 1e6, bytes as f64 / lines as f64);
            writeln!(out, "| {name} | {mb:.2} | {per_line:.1} |")?;
        }
        writeln!(out, "\nThe archive is {:.2} times the state that it replaces.", sizes.ratio())?;
        writeln!(
            out,
            "The set-up took {:.1?}, writing and comparing the files {:.1?}, and pruning {:.1?}.\n",
            self.set_up, sizes.archiving, sizes.pruning
        )?;
        writeln!(out, "| | Lines | In the ledger | Pruned | Ratio | Archive rows decoded |")?;
        writeln!(out, "|---|---|---|---|---|---|")?;
        for [before, after] in self.miner_queries.iter().chain([&self.full_export]) {
            let Cost { name, lines, decoded_rows, elapsed } = after;
            let ratio = elapsed.div_duration_f64(before.elapsed);
            let times = format!("{:.1?} | {elapsed:.1?} | {ratio:.2}", before.elapsed);
            writeln!(out, "| {name} | {lines} | {times} | {decoded_rows} |")?;
        }
        Ok(())
    }
}

/// Returns the median cost of each query for one miner, and the cost of a full export.
fn read_costs(month: &BusyMonth, miners: u64) -> Result<(Vec<Cost>, Cost)> {
    let sample = |archive: &Arc<CountingArchive>, (name, query): Query, miner| -> Result<Cost> {
        let (cluster, miner) = (month.reader(archive.clone()), address(miner));
        let started = Instant::now();
        let lines = read(&*cluster, |state| query(&LedgerView::new(state), &miner))?;
        let decoded_rows = archive.rows.swap(0, Ordering::Relaxed);
        Ok(Cost { name, lines, decoded_rows, elapsed: started.elapsed() })
    };
    let empty_cache = || Arc::new(CountingArchive { files: month.archive(), rows: 0.into() });
    let mut costs = Vec::new();
    for query in MINER_QUERIES {
        let archive = empty_cache();
        let miners = (1..=SAMPLES).map(|number| number * (miners - 1) / SAMPLES);
        let samples = miners.map(|miner| sample(&archive, query, miner));
        let mut samples = samples.collect::<Result<Vec<_>>>()?;
        // The first sample finds nothing cached, so it decodes the most rows.
        let Cost { lines, decoded_rows, .. } = samples[0];
        samples.sort_by_key(|cost| cost.elapsed);
        costs.push(Cost { lines, decoded_rows, ..samples[samples.len() / 2] });
    }
    Ok((costs, sample(&empty_cache(), FULL_EXPORT, 0)?))
}

/// Counts a miner's rewards as the API finds them, without its cache of recent weights.
fn rewards(view: &LedgerView<'_>, miner: &str) -> Result<u64, StateError> {
    let (miner, mut count) = (view.miner_number(miner)?.unwrap_or_default(), 0);
    for page in view.blocks(None, 1_000)?.chunks(100) {
        let parts = view.archived_parts(miner, page[page.len() - 1].number..page[0].number + 1)?;
        for block in page {
            count += u64::from(match parts.get(&block.number) {
                Some(part) => *part > 0,
                None => view.weights_around(block.number, miner)?.is_some(),
            });
        }
    }
    Ok(count)
}

fn exported_lines(view: &LedgerView<'_>, miner: Option<&str>) -> Result<u64, StateError> {
    let selection = Selection { miner: miner.map(str::to_owned), ..Selection::default() };
    let mut lines = 0;
    export(view, &selection, &mut |row| {
        lines += u64::from(matches!(row, ExportRow::Line { .. }));
        if lines < EXPORTED_LINES_MAX { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    })?;
    Ok(lines)
}

struct CountingArchive {
    files: Arc<ArchiveDirectory>,
    rows: AtomicU64,
}

impl Archive for CountingArchive {
    fn scan(
        &self,
        file: &ArchiveFile,
        projection: Projection,
        start: &[Value],
        reserve: ReserveRows<'_>,
        visit: &mut dyn FnMut(Row) -> ControlFlow<()>,
    ) -> Result<(), ArchiveError> {
        let count = |rows: usize| {
            self.rows.fetch_add(rows as u64, Ordering::Relaxed);
            reserve(rows)
        };
        self.files.scan(file, projection, start, &count, visit)
    }
}
