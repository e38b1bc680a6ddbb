//! Benchmarks the size of a month's history in the real store and in the archive, and the cost of
//! reading it from either.
//!
//! `RAFTPOOL_BENCH_LINES` lists the numbers of journal lines, separated by commas (default 1 and 10
//! million). `RAFTPOOL_BENCH_MINERS` (2,000) miners have a line in every block, and
//! `RAFTPOOL_BENCH_INCENTIVES=1` adds a fee to each line.

use anyhow::{Context, Result};
use raftpool_tests::environment::number;
use raftpool_tests::history::Measurement;

#[tokio::main]
async fn main() -> Result<()> {
    let miners = number("RAFTPOOL_BENCH_MINERS", 2_000)?;
    let has_incentives = number("RAFTPOOL_BENCH_INCENTIVES", 0)? != 0;
    let sizes = std::env::var("RAFTPOOL_BENCH_LINES");
    for lines in sizes.as_deref().unwrap_or("1000000,10000000").split(',') {
        let lines: u64 = lines.parse().context("invalid RAFTPOOL_BENCH_LINES")?;
        println!("{}", Measurement::run(miners, lines.div_ceil(miners), has_incentives).await?);
    }
    Ok(())
}
