//! Measures the time between the first and the last of many miners receiving a job, both from a
//! node and from a baseline of two threads that only write the same line. Both use the same reader
//! code, in alternating rounds.

use std::io::Write;
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use raftpool_tests::processes::{DEADLINE, MINERS, Pool, PoolOptions};
use serde_json::json;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::sync::mpsc;
use tokio::time::{sleep, timeout};

use crate::median;

const MINER_COUNT: usize = 5_000;
const ROUNDS: usize = 31;
const PAUSE: Duration = Duration::from_millis(200);

/// Connections that report when a job reaches them.
struct Readers {
    receipts: mpsc::UnboundedReceiver<Instant>,
}

impl Readers {
    fn new() -> (mpsc::UnboundedSender<Instant>, Self) {
        let (sender, receipts) = mpsc::unbounded_channel();
        (sender, Self { receipts })
    }

    /// Waits until every connection has received another job. Returns the milliseconds between the
    /// first and the last.
    async fn spread_ms(&mut self) -> Result<f64> {
        // Poll instead of waking on each receipt, which would take CPU time from the code being
        // measured.
        let all = async {
            while self.receipts.len() < MINER_COUNT {
                sleep(PAUSE).await;
            }
        };
        timeout(DEADLINE, all).await.context("a job for everyone")?;
        let times: Vec<_> = std::iter::from_fn(|| self.receipts.try_recv().ok()).collect();
        let first = times.iter().min().context("no receipt")?;
        let last = times.iter().max().context("no receipt")?;
        Ok(last.duration_since(*first).as_secs_f64() * 1e3)
    }
}

async fn connect(
    address: SocketAddr,
    greeting: &str,
    receipts: mpsc::UnboundedSender<Instant>,
) -> Result<()> {
    let mut stream = tokio::net::TcpStream::connect(address).await?;
    stream.write_all(greeting.as_bytes()).await?;
    tokio::spawn(async move {
        let (mut reader, mut line) = (BufReader::with_capacity(512, stream), String::new());
        while reader.read_line(&mut line).await.is_ok_and(|read| read > 0) {
            if line.contains("mining.notify") && receipts.send(Instant::now()).is_err() {
                return;
            }
            line.clear();
        }
    });
    Ok(())
}

fn write_to_all(sockets: &[TcpStream], line: &str) -> Result<()> {
    std::thread::scope(|scope| {
        let write = |half: &[TcpStream]| {
            half.iter().try_for_each(|mut socket| socket.write_all(line.as_bytes()))
        };
        let (one, other) = sockets.split_at(sockets.len() / 2);
        let thread = scope.spawn(move || write(one));
        write(other)?;
        Ok(thread.join().ok().context("a writer panicked")??)
    })
}

pub async fn run() -> Result<()> {
    let _ = raftpool::system::raise_open_file_limit(4 * MINER_COUNT as u64);
    let pool =
        Pool::start(PoolOptions { connections_max: 2 * MINER_COUNT, ..PoolOptions::default() })
            .await?;
    pool.control("produce_blocks", json!({"count": 2})).await?;
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let ((to_node, mut node_readers), (to_loop, mut loop_readers)) =
        (Readers::new(), Readers::new());
    let mut sockets = Vec::new();
    for rig in 0..MINER_COUNT {
        let hello = json!({"id": 1, "method": "mining.subscribe", "params": ["bench", ["xel/v3"]]});
        let login = [MINERS[0], &format!("rig{}", rig % 100), "d=1000"];
        let login = json!({"id": 2, "method": "mining.authorize", "params": login});
        connect(pool.stratum(), &format!("{hello}\n{login}\n"), to_node.clone()).await?;
        connect(listener.local_addr()?, "", to_loop.clone()).await?;
        let socket = listener.accept()?.0;
        socket.set_nodelay(true)?;
        sockets.push(socket);
    }
    node_readers.spread_ms().await?;
    let job = json!(["1f", "19b57a3c2e0", "ab".repeat(32), "xel/v3", true]);
    let line = json!({"id": 1, "method": "mining.notify", "params": job}).to_string() + "\n";
    let (mut node_ms, mut loop_ms) = (Vec::new(), Vec::new());
    for _ in 0..ROUNDS {
        pool.control("produce_blocks", json!({"count": 1})).await?;
        node_ms.push(node_readers.spread_ms().await?);
        write_to_all(&sockets, &line)?;
        loop_ms.push(loop_readers.spread_ms().await?);
    }
    let (node_ms, loop_ms) = (median(node_ms), median(loop_ms));
    println!(
        "| new job to the last of {MINER_COUNT} miners, over a bare two-thread write loop | {:.2} \
         ({node_ms:.0} ms, {loop_ms:.0} ms) |",
        node_ms / loop_ms
    );
    Ok(())
}
