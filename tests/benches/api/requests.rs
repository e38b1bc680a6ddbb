//! Sends concurrent requests to each API path in turn.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use raftpool_tests::processes::Pool;

use super::{TARGET_PER_CORE, cpu_time};

/// Number of concurrent client connections.
const CONNECTIONS: u64 = 8;

/// Length of a CPU usage sample, and the number of consecutive idle samples required before
/// measuring.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
const IDLE_POLLS: u32 = 5;
/// After this time, measuring starts even if the node is still busy.
const IDLE_TIMEOUT: Duration = Duration::from_secs(120);

/// A name, and a function from request number to request path.
pub type Path = (&'static str, Box<dyn Fn(u64) -> String + Send + Sync>);

/// Requests each path for `time`, then a mix of all paths, and prints the results.
pub async fn measure(pool: &Pool, paths: &[Path], time: Duration) -> Result<()> {
    let process_id = pool.node.id().await.context("the node runs")?;
    let address = pool.node.addresses().context("the node's addresses")?.api;
    let base = format!("http://{address}");
    wait_until_idle(process_id).await?;
    println!(
        "\n{CONNECTIONS} connections ask without a pause; per core: by the node's own processor time (aim {TARGET_PER_CORE})"
    );
    println!(
        "path                                  per second   per core   p50 ms   p99 ms  mean bytes"
    );
    for (name, path) in paths {
        // Warm the caches.
        send_requests(&base, path, Duration::from_millis(300)).await?;
        let before = cpu_time(process_id)?;
        let samples = send_requests(&base, path, time).await?;
        let spent = cpu_time(process_id)?.saturating_sub(before);
        print(name, samples, spent);
    }
    let mixed = |number: u64| {
        let count = paths.len() as u64;
        let index = usize::try_from(number % count).unwrap_or_default();
        (paths[index].1)(number / count)
    };
    let before = cpu_time(process_id)?;
    let samples = send_requests(&base, &mixed, 2 * time).await?;
    let spent = cpu_time(process_id)?.saturating_sub(before);
    print("all of them in turn", samples, spent);
    Ok(())
}

/// Waits until the node is nearly idle. After seeding and startup its database is still compacting,
/// which would skew the first measurement.
async fn wait_until_idle(process_id: u32) -> Result<()> {
    let started = Instant::now();
    let mut quiet = 0;
    while quiet < IDLE_POLLS && started.elapsed() < IDLE_TIMEOUT {
        let before = cpu_time(process_id)?;
        tokio::time::sleep(POLL_INTERVAL).await;
        let spent = cpu_time(process_id)?.saturating_sub(before);
        quiet = if spent < POLL_INTERVAL / 20 { quiet + 1 } else { 0 };
    }
    println!("the node came to rest {:.0} s after its start", started.elapsed().as_secs_f64());
    Ok(())
}

struct Samples {
    latencies: Vec<Duration>,
    bytes: u64,
    elapsed: Duration,
}

async fn send_requests(
    base: &str,
    path: &(impl Fn(u64) -> String + Sync + ?Sized),
    time: Duration,
) -> Result<Samples> {
    let client =
        reqwest::Client::builder().pool_max_idle_per_host(usize::try_from(CONNECTIONS)?).build()?;
    let (number, bytes) = (AtomicU64::new(0), Arc::new(AtomicU64::new(0)));
    let started = Instant::now();
    let connections = (0..CONNECTIONS).map(|_| async {
        let mut latencies = Vec::new();
        while started.elapsed() < time {
            let url = format!("{base}{}", path(number.fetch_add(1, Ordering::Relaxed)));
            let begin = Instant::now();
            let response = client.get(&url).send().await?;
            let status = response.status();
            let body = response.bytes().await?;
            ensure!(status.is_success(), "{url}: {status}");
            latencies.push(begin.elapsed());
            bytes.fetch_add(body.len() as u64, Ordering::Relaxed);
        }
        Ok(latencies)
    });
    let mut latencies: Vec<Duration> = try_join_all(connections).await?.concat();
    let elapsed = started.elapsed();
    latencies.sort();
    Ok(Samples { latencies, bytes: bytes.load(Ordering::Relaxed), elapsed })
}

fn print(name: &str, samples: Samples, spent: Duration) {
    let count = samples.latencies.len();
    let at =
        |percent: usize| samples.latencies[(count * percent / 100).min(count - 1)].as_secs_f64();
    println!(
        "{name:<36}  {:>10.0}  {:>9.0}  {:>7.2}  {:>7.2}  {:>10}",
        count as f64 / samples.elapsed.as_secs_f64(),
        count as f64 / spent.as_secs_f64().max(0.01),
        1_000.0 * at(50),
        1_000.0 * at(99),
        samples.bytes / count as u64,
    );
}
