//! Measures thousands of open event streams on one node: memory per stream, and total CPU usage
//! when idle and while shares arrive.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use raftpool_tests::loadgen::Loadgen;
use raftpool_tests::processes::{MINERS, Pool};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpSocket, TcpStream};

use super::cpu_time;

/// Streams per loopback source address, because real clients have distinct addresses.
pub const PER_ADDRESS: usize = 200;
/// Number of streams opened concurrently.
const OPEN_BATCH_SIZE: usize = 100;
/// Duration of a CPU usage sample.
const SAMPLE_TIME: Duration = Duration::from_secs(10);
/// Maximum time for an event to reach every stream.
const DEADLINE: Duration = Duration::from_secs(30);

/// Opens `count` streams and prints their cost.
pub async fn measure(pool: &Pool, count: usize) -> Result<()> {
    let address = pool.node.addresses().context("the node's addresses")?.api;
    let before = pool.node.resident_bytes().await?;
    let started = Instant::now();
    let mut streams = Vec::with_capacity(count);
    while streams.len() < count {
        let first = streams.len();
        let next = first..count.min(first + OPEN_BATCH_SIZE);
        streams.extend(try_join_all(next.map(|number| open(address, number))).await?);
    }
    let opened = started.elapsed();
    let grown = pool.node.resident_bytes().await?.saturating_sub(before);
    println!(
        "\n{count} streams of events opened in {:.1} s; memory of the node for each {:.1} KiB",
        opened.as_secs_f64(),
        grown as f64 / count as f64 / 1_024.0
    );
    println!("  nothing happens: {:.1} % of a core", cpu_percent(pool).await?);
    // Without a chain there are no jobs and thus no shares.
    let blocks = serde_json::json!({"count": 2});
    pool.control("produce_blocks", blocks).await?;
    let arguments = ["--connections=100", "--duration=3600"];
    let miners = Loadgen::start(&[pool.stratum()], MINERS[0], &arguments)?;
    let (first, last) = event_arrival_range(&mut streams).await?;
    println!(
        "  shares come: the first hears of the pool's news, the last one {:.0} ms later",
        1_000.0 * (last - first).as_secs_f64()
    );
    println!("  shares come: {:.1} % of a core", cpu_percent(pool).await?);
    drop(streams);
    println!("  the same shares without streams: {:.1} % of a core", cpu_percent(pool).await?);
    miners.stop().await?;
    Ok(())
}

/// Opens a stream and reads up to its first pool event.
async fn open(address: SocketAddr, number: usize) -> Result<TcpStream> {
    let socket = TcpSocket::new_v4()?;
    let host = u8::try_from(1 + number / PER_ADDRESS)?;
    socket.bind(SocketAddr::from(([127, 0, 1, host], 0)))?;
    let mut stream = socket.connect(address).await?;
    let request = "GET /api/v1/events?topics=pool,blocks,payouts HTTP/1.1\r\nhost: bench\r\n\r\n";
    stream.write_all(request.as_bytes()).await?;
    let mut read = Vec::new();
    let wanted: &[u8] = b"event: pool";
    while !read.windows(wanted.len()).any(|part| part == wanted) {
        let count = stream.read_buf(&mut read).await?;
        ensure!(count > 0, "closed: {}", String::from_utf8_lossy(&read));
    }
    Ok(stream)
}

/// Returns when the first and the last stream received the next pool event. Keepalives and other
/// topics are ignored.
async fn event_arrival_range(streams: &mut [TcpStream]) -> Result<(Instant, Instant)> {
    for stream in streams.iter() {
        // Discard earlier events.
        let mut discarded = [0; 16_384];
        while stream.try_read(&mut discarded).is_ok_and(|count| count > 0) {}
    }
    let arrivals = streams
        .iter_mut()
        .map(|stream| async { tokio::time::timeout(DEADLINE, next_pool_event(stream)).await? });
    let arrivals = try_join_all(arrivals).await?;
    let first = arrivals.iter().min().context("streams")?;
    let last = arrivals.iter().max().context("streams")?;
    Ok((*first, *last))
}

/// Reads lines until a pool event starts, and returns the time.
async fn next_pool_event(stream: &mut TcpStream) -> Result<Instant> {
    let mut lines = BufReader::new(stream);
    let mut line = String::new();
    loop {
        line.clear();
        ensure!(lines.read_line(&mut line).await? > 0, "a stream was closed");
        if line.trim_end() == "event: pool" {
            return Ok(Instant::now());
        }
    }
}

/// Returns the node's CPU usage in percent of one core.
async fn cpu_percent(pool: &Pool) -> Result<f64> {
    let process_id = pool.node.id().await.context("the node runs")?;
    let before = cpu_time(process_id)?;
    tokio::time::sleep(SAMPLE_TIME).await;
    let spent = cpu_time(process_id)?.saturating_sub(before);
    Ok(100.0 * spent.as_secs_f64() / SAMPLE_TIME.as_secs_f64())
}
