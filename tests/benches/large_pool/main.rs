//! Benchmarks a whole large pool: three nodes with miners, blocks, payouts, open pages, scraping and
//! a backup, all at once.
//!
//! Each size runs on `RAFTPOOL_BENCH_BASELINE`, if that names a binary, and then on the present
//! binary. `RAFTPOOL_BENCH_ADDRESSES` lists the sizes, and `Plan::from_environment` reads the other
//! variables. If shares are rejected, the reply times and the cost of a block are meaningless.

mod miners;
mod run;
mod setup;
mod usage;

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raftpool_tests::environment::number;
use raftpool_tests::processes::executable;

const ADDRESSES_VARIABLE: &str = "RAFTPOOL_BENCH_ADDRESSES";
/// Makes this process measure one binary at one size, and print the figures as its last line.
const SINGLE_RUN: &str = "--single-run";

/// Labels and values, in the same order for every run.
type Figures = Vec<(String, f64)>;

/// The sizes and durations of one run.
struct Plan {
    addresses: u64,
    /// The other addresses only have work in the PPLNS window.
    connections: u64,
    shares_per_second: u64,
    pages: u64,
    /// Blocks that fill the site's lists before the measurement.
    earlier_blocks: u64,
    blocks: u64,
    block_interval: Duration,
    /// How long the pool is measured without blocks.
    quiet: Duration,
    /// How long the last block may take to be distributed; a large pool pauses for two minutes.
    settlement_timeout: Duration,
    /// Longer than a node's default, because all processes share the cores.
    election_timeout_ms: u64,
}

impl Plan {
    fn from_environment() -> Result<Self> {
        let seconds = |variable, default| number(variable, default).map(Duration::from_secs);
        let addresses = number(ADDRESSES_VARIABLE, 2_000)?;
        Ok(Self {
            addresses,
            connections: number("RAFTPOOL_BENCH_CONNECTIONS", 2_000)?.min(addresses),
            shares_per_second: number("RAFTPOOL_BENCH_SHARES_PER_SECOND", 120)?,
            pages: number("RAFTPOOL_BENCH_PAGES", 200)?,
            earlier_blocks: number("RAFTPOOL_BENCH_EARLIER_BLOCKS", 100)?,
            blocks: number("RAFTPOOL_BENCH_BLOCKS", 6)?.max(1),
            block_interval: seconds("RAFTPOOL_BENCH_BLOCK_SECONDS", 17)?,
            quiet: seconds("RAFTPOOL_BENCH_QUIET_SECONDS", 30)?,
            settlement_timeout: seconds("RAFTPOOL_BENCH_SETTLEMENT_SECONDS", 150)?,
            election_timeout_ms: number("RAFTPOOL_BENCH_ELECTION_TIMEOUT_MS", 1_000)?,
        })
    }
}

fn main() -> Result<()> {
    if std::env::args().any(|argument| argument == SINGLE_RUN) {
        let plan = Plan::from_environment()?;
        let figures = raftpool_server::system::runtime()?.block_on(run::measure(&plan))?;
        println!("{}", serde_json::to_string(&figures)?);
        return Ok(());
    }
    let sizes = std::env::var(ADDRESSES_VARIABLE).unwrap_or_else(|_| "2000,20000".into());
    let baseline = std::env::var_os("RAFTPOOL_BENCH_BASELINE").map(PathBuf::from);
    let binaries: Vec<_> = baseline.into_iter().chain([executable()?]).collect();
    let mut failures = 0;
    for addresses in sizes.split(',') {
        let mut runs = Vec::new();
        for binary in &binaries {
            println!("\n{addresses} addresses, {}", binary.display());
            match run_with(binary, addresses) {
                Ok(figures) => {
                    figures.iter().for_each(|(label, value)| println!("{value:>10.2}  {label}"));
                    runs.push(figures);
                }
                Err(error) => {
                    println!("{error:#}");
                    failures += 1;
                }
            }
        }
        if let [baseline, present] = &runs[..] {
            print_comparison(addresses, baseline, present);
        }
    }
    ensure!(failures == 0, "{failures} runs failed");
    Ok(())
}

/// Measures in a process of its own, in which `binary` is both the node and its command line.
fn run_with(binary: &Path, addresses: &str) -> Result<Figures> {
    let output = Command::new(std::env::current_exe()?)
        .arg(SINGLE_RUN)
        .env("RAFTPOOL_BENCH_BINARY", binary)
        .env(ADDRESSES_VARIABLE, addresses)
        .stderr(Stdio::inherit())
        .output()?;
    let printed = String::from_utf8(output.stdout)?;
    ensure!(output.status.success(), "the run failed\n{printed}");
    Ok(serde_json::from_str(printed.lines().last().context("the run printed no figures")?)?)
}

fn print_comparison(addresses: &str, baseline: &Figures, present: &Figures) {
    println!("\n| {addresses} addresses | Baseline | Present | Ratio |\n|---|--:|--:|--:|");
    for ((label, old), (_, new)) in baseline.iter().zip(present) {
        let ratio = if *old > 0.0 { format!("{:.2}", new / old) } else { String::new() };
        println!("| {label} | {old:.2} | {new:.2} | {ratio} |");
    }
}
