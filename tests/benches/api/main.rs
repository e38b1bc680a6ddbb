//! Benchmarks the API of one node with a year of history in its ledger: latency and requests per
//! second and core for each path, the memory of thousands of open event streams, and their CPU cost
//! while shares arrive.
//!
//! The node runs as a separate process, so that its CPU time and memory are measured in isolation.
//! The clients share its cores, so latencies reflect a machine that runs both. Throughput per core
//! is computed from the node's CPU time, not from wall time.
//!
//! `RAFTPOOL_BENCH_DAYS` (default 365), `RAFTPOOL_BENCH_STREAMS` (5,000) and
//! `RAFTPOOL_BENCH_SECONDS` (4 per path) set the scale.

mod requests;
mod streams;
mod year;

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raftpool_tests::environment::number;
use raftpool_tests::processes::{Pool, PoolOptions};

use year::{MINERS, Year, address};

/// Design target in requests per second and core.
const TARGET_PER_CORE: u64 = 5_000;

fn main() -> Result<()> {
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
    runtime.block_on(run())
}

async fn run() -> Result<()> {
    let days = number("RAFTPOOL_BENCH_DAYS", 365)?;
    let streams = number("RAFTPOOL_BENCH_STREAMS", 5_000)?;
    let seconds = number("RAFTPOOL_BENCH_SECONDS", 4)?;
    let files = 2 * streams + 1_000;
    if let Err(allowed) = raftpool::system::raise_open_file_limit(files) {
        println!("the system allows {allowed} open files, {files} are wanted");
    }
    let mut pool = Pool::start(PoolOptions::default()).await?;
    ensure!(pool.stop_node().await, "the node did not stop");
    let year = Year::fill(&pool.directory().join("data"), days).await?;
    println!("{year}");
    raise_stream_limits(&pool, streams)?;
    pool.start_node(&[]).await?;
    requests::measure(&pool, &paths(), Duration::from_secs(seconds)).await?;
    streams::measure(&pool, usize::try_from(streams)?).await?;
    Ok(())
}

/// Returns the paths that the dashboard requests. Successive requests use different miners and
/// blocks.
fn paths() -> Vec<requests::Path> {
    fn miner_path(miner: u64) -> String {
        format!("/api/v1/miners/{}", address(miner % MINERS))
    }
    vec![
        ("pool", Box::new(|_| "/api/v1/pool".into())),
        ("pool/series (a day)", Box::new(|_| "/api/v1/pool/series?step=ten_minutes".into())),
        ("blocks (20)", Box::new(|_| "/api/v1/blocks?limit=20".into())),
        (
            "blocks (20, long ago)",
            Box::new(|number| format!("/api/v1/blocks?limit=20&before={}", 100 + number % 3_000)),
        ),
        ("miners/top", Box::new(|_| "/api/v1/miners/top?limit=20".into())),
        ("miners/{address}", Box::new(miner_path)),
        ("miners/{address}/workers", Box::new(|number| miner_path(number) + "/workers")),
        ("miners/{address}/series", Box::new(|number| miner_path(number) + "/series?step=day")),
        (
            "miners/{address}/rewards (20)",
            Box::new(|number| miner_path(number) + "/rewards?limit=20"),
        ),
        (
            "miners/{address}/statement",
            Box::new(|number| miner_path(number) + "/statement?limit=20"),
        ),
    ]
}

/// Raises the configured limits to allow `streams` event streams.
fn raise_stream_limits(pool: &Pool, streams: u64) -> Result<()> {
    let file = pool.config_file();
    let text = std::fs::read_to_string(&file).context("read the configuration")?;
    let wide = format!(
        "[api]\nevent_streams_max = {}\nevent_streams_per_ip_max = {}\n",
        streams + 500,
        streams::PER_ADDRESS
    );
    std::fs::write(&file, text.replace("[api]\n", &wide)).context("write the configuration")
}

/// Returns the CPU time that a process has used so far.
fn cpu_time(process_id: u32) -> Result<Duration> {
    let stat = std::fs::read_to_string(format!("/proc/{process_id}/stat"))?;
    let fields: Vec<&str> =
        stat.rsplit_once(')').context("a name in parentheses")?.1.split_whitespace().collect();
    // Fields 14 and 15 (`utime` and `stime`), in hundredths of a second. The split removed the
    // first two fields.
    let ticks: u64 = fields[11].parse::<u64>()? + fields[12].parse::<u64>()?;
    Ok(Duration::from_millis(10 * ticks))
}
