//! Benchmarks the size of a month's history in the real store and in the archive, and the cost of
//! reading it from either.
//!
//! `RAFTPOOL_BENCH_LINES` lists the numbers of journal lines, separated by commas (default 1 and 10
//! million). `RAFTPOOL_BENCH_MINERS` (2,000) miners have a line in every block, and
//! `RAFTPOOL_BENCH_INCENTIVES=1` adds a fee to each line.

use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Instant;

use anyhow::{Context, Result, ensure};
use raftpool_api::dto::export::export;
use raftpool_api::dto::selection::Selection;
use raftpool_archive::ArchiveDirectory;
use raftpool_ledger::StateError;
use raftpool_ledger::archive::{
    Archive, ArchiveError, ArchiveFile, Projection, ReserveRows, Row, Table, Value,
};
use raftpool_ledger::cluster::read;
use raftpool_ledger::view::LedgerView;
use raftpool_tests::environment::number;
use raftpool_tests::history::{BusyMonth, address};

/// Each sample reads another miner, so that it does not find the previous sample's rows cached.
const SAMPLES: u64 = 5;

/// Reads a miner's history and returns the number of items.
type Query = fn(&LedgerView<'_>, &str) -> Result<usize, StateError>;

const QUERIES: [(&str, Query); 5] = [
    ("Rewards of 1,000 blocks", rewards),
    ("A statement page", |view, miner| Ok(view.statement(miner, None, 50)?.len())),
    ("`statement.csv`", |view, miner| Ok(view.statement(miner, None, 10_000)?.len())),
    ("`yearly.csv`", |view, miner| Ok(view.statement_days(miner, 0, u64::MAX)?.len())),
    ("`ledger export --miner`", |view, miner| export_rows(view, Some(miner))),
];

#[tokio::main]
async fn main() -> Result<()> {
    let miners = number("RAFTPOOL_BENCH_MINERS", 2_000)?;
    let has_incentives = number("RAFTPOOL_BENCH_INCENTIVES", 0)? != 0;
    let sizes = std::env::var("RAFTPOOL_BENCH_LINES");
    for lines in sizes.as_deref().unwrap_or("1000000,10000000").split(',') {
        let lines: u64 = lines.parse().context("invalid RAFTPOOL_BENCH_LINES")?;
        measure(miners, lines.div_ceil(miners), has_incentives).await?;
    }
    Ok(())
}

async fn measure(miners: u64, blocks: u64, has_incentives: bool) -> Result<()> {
    let month = BusyMonth::write(miners, blocks, has_incentives).await?;
    let before = read_costs(&month, miners)?;
    let (month, sizes) = month.prune().await?;
    let after = read_costs(&month, miners)?;
    month.stop().await;

    let lines = miners * blocks;
    println!("{lines} lines: {miners} miners in {blocks} blocks\n");
    println!("| | MB | Bytes per line |\n|---|---|---|");
    let row = |name: &str, bytes: u64| {
        println!("| {name} | {:.2} | {:.1} |", bytes as f64 / 1e6, bytes as f64 / lines as f64);
    };
    row("State before pruning, compacted", sizes.state_before_bytes);
    row("State after pruning", sizes.state_after_bytes);
    row("Archive", sizes.archive_bytes());
    for table in [Table::Lines, Table::Statements, Table::Weights] {
        let file = sizes.segment.file(table).context("no file")?;
        row(&format!("of which `{}`", table.name()), file.size_bytes);
    }
    println!("\nThe archive is {:.2} times the state that it replaces.", sizes.ratio());
    println!("Writing, comparing and pruning took {:.1} s.\n", sizes.elapsed.as_secs_f64());
    println!("| | In the ledger | Pruned | Ratio | Archive rows decoded |\n|---|---|---|---|---|");
    for (before, after) in before.iter().zip(&after) {
        ensure!(before.items == after.items, "{}: the results differ", before.name);
        let (name, ratio, rows) = (before.name, after.ms / before.ms, after.decoded_rows);
        println!("| {name} | {:.1} ms | {:.1} ms | {ratio:.2} | {rows} |", before.ms, after.ms);
    }
    println!();
    Ok(())
}

struct Cost {
    name: &'static str,
    ms: f64,
    items: usize,
    decoded_rows: usize,
}

/// Returns the median cost of each query, followed by the cost of one full export.
fn read_costs(month: &BusyMonth, miners: u64) -> Result<Vec<Cost>> {
    let sample =
        |archive: &Arc<CountingArchive>, (name, query): (_, Query), miner| -> Result<Cost> {
            let (cluster, miner) = (month.reader(archive.clone()), address(miner));
            let started = Instant::now();
            let items = read(&*cluster, |state| query(&LedgerView::new(state), &miner))?;
            let ms = started.elapsed().as_secs_f64() * 1e3;
            Ok(Cost { name, ms, items, decoded_rows: archive.rows.swap(0, Ordering::Relaxed) })
        };
    let empty_cache = || Arc::new(CountingArchive { files: month.archive(), rows: 0.into() });
    let mut costs = Vec::new();
    for query in QUERIES {
        let archive = empty_cache();
        let miners = (1..=SAMPLES).map(|number| number * (miners - 1) / SAMPLES);
        let mut samples =
            miners.map(|miner| sample(&archive, query, miner)).collect::<Result<Vec<_>>>()?;
        let items = samples.iter().map(|cost| cost.items).sum();
        samples.sort_by(|one, other| one.ms.total_cmp(&other.ms));
        costs.push(Cost { items, ..samples.swap_remove(samples.len() / 2) });
    }
    costs.push(sample(&empty_cache(), ("`ledger export`", |view, _| export_rows(view, None)), 0)?);
    Ok(costs)
}

/// Counts a miner's rewards as the API finds them, without its cache of recent weights.
fn rewards(view: &LedgerView<'_>, miner: &str) -> Result<usize, StateError> {
    let (miner, mut count) = (view.miner_number(miner)?.unwrap_or_default(), 0);
    for page in view.blocks(None, 1_000)?.chunks(100) {
        let parts = view.archived_parts(miner, page[page.len() - 1].number..page[0].number + 1)?;
        for block in page {
            count += usize::from(match parts.get(&block.number) {
                Some(part) => *part > 0,
                None => view.weights_around(block.number, miner)?.is_some(),
            });
        }
    }
    Ok(count)
}

fn export_rows(view: &LedgerView<'_>, miner: Option<&str>) -> Result<usize, StateError> {
    let selection = Selection { miner: miner.map(str::to_owned), ..Selection::default() };
    let mut rows = 0;
    export(view, &selection, &mut |_| {
        rows += 1;
        ControlFlow::Continue(())
    })?;
    Ok(rows)
}

struct CountingArchive {
    files: Arc<ArchiveDirectory>,
    rows: AtomicUsize,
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
        let count = |rows| {
            self.rows.fetch_add(rows, Ordering::Relaxed);
            reserve(rows)
        };
        self.files.scan(file, projection, start, &count, visit)
    }
}
