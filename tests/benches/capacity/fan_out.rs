//! Measures how long a job takes to reach many miners, both from a node and from a baseline of two
//! threads that only write the same line, in alternating rounds.
//!
//! The kernel records when each job arrives, and the sockets are read only afterwards. Like real
//! miners, the readers therefore take no CPU time from the writers, and the result does not depend
//! on how this benchmark is compiled.

use std::io::{self, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::os::fd::AsRawFd;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raftpool_tests::processes::{DEADLINE, MINERS, Pool, PoolOptions};
use serde_json::json;
use tokio::time::sleep;

use crate::median;

const MINER_COUNT: usize = 5_000;
const ROUNDS: usize = 31;
/// Longer than a broadcast.
const PAUSE: Duration = Duration::from_millis(200);
/// Longer than the interval at which the node ranks its miners.
const RANKING: Duration = Duration::from_secs(6);

/// Returns a miner's relative hashrate. Every tenth miner is large, and together they have 80 %.
fn hashrate(rig: usize) -> u32 {
    if rig.is_multiple_of(10) { 36 } else { 1 }
}

/// The delays of one broadcast after its first arrival.
struct Delays {
    last_ms: f64,
    /// The mean, weighted by hashrate.
    weighted_ms: f64,
}

pub async fn run() -> Result<()> {
    let _ = raftpool_server::system::raise_open_file_limit(4 * MINER_COUNT as u64);
    let pool =
        Pool::start(PoolOptions { connections_max: 2 * MINER_COUNT, ..PoolOptions::default() })
            .await?;
    pool.control("produce_blocks", json!({"count": 2})).await?;
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let (mut node_readers, mut loop_readers, mut writers) = (Vec::new(), Vec::new(), Vec::new());
    for rig in 0..MINER_COUNT {
        node_readers.push(log_in(pool.stratum(), rig)?);
        loop_readers.push(connect(listener.local_addr()?)?);
        let writer = listener.accept()?.0;
        writer.set_nodelay(true)?;
        writers.push(writer);
    }
    sleep(RANKING).await;
    let job = json!(["1f".repeat(8), "2e".repeat(8), "ab".repeat(32), "xel/v3", true]);
    let line = json!({"id": null, "method": "mining.notify", "params": job}).to_string() + "\n";
    let mut rounds = Vec::new();
    for _ in 0..3 * ROUNDS {
        pool.control("produce_blocks", json!({"count": 1})).await?;
        let node = delays(&node_readers).await?;
        write_to_all(&writers, &line)?;
        rounds.extend(node.zip(delays(&loop_readers).await?));
        if rounds.len() == ROUNDS {
            break;
        }
    }
    ensure!(rounds.len() == ROUNDS, "other messages disturbed most rounds");
    let loop_ms = median(rounds.iter().map(|(_, bare)| bare.last_ms).collect());
    let print = |measure: &str, of: fn(&Delays) -> f64| {
        let ratio = median(rounds.iter().map(|(node, bare)| of(node) / bare.last_ms).collect());
        let node_ms = median(rounds.iter().map(|(node, _)| of(node)).collect());
        println!(
            "| new job to {measure}, over a bare two-thread write loop | {ratio:.2} \
             ({node_ms:.1} ms, {loop_ms:.1} ms) |"
        );
    };
    print(&format!("the last of {MINER_COUNT} miners"), |delays| delays.last_ms);
    print("those miners, weighted by hashrate", |delays| delays.weighted_ms);
    Ok(())
}

fn log_in(address: SocketAddr, rig: usize) -> Result<TcpStream> {
    let hello = json!({"id": 1, "method": "mining.subscribe", "params": ["bench", ["xel/v3"]]});
    let difficulty = format!("d={}", 100_000 * hashrate(rig));
    let login = [MINERS[0], &format!("rig{}", rig % 100), &difficulty];
    let login = json!({"id": 2, "method": "mining.authorize", "params": login});
    let mut socket = connect(address)?;
    socket.write_all(format!("{hello}\n{login}\n").as_bytes())?;
    while !receive(&socket)?.0.contains("mining.notify") {}
    Ok(socket)
}

fn write_to_all(sockets: &[TcpStream], line: &str) -> Result<()> {
    std::thread::scope(|scope| {
        let write = |half: &[TcpStream]| {
            for mut socket in half {
                socket.write_all(line.as_bytes())?;
            }
            io::Result::Ok(())
        };
        let (one, other) = sockets.split_at(sockets.len() / 2);
        let thread = scope.spawn(move || write(one));
        write(other)?;
        Ok(thread.join().ok().context("a writer panicked")??)
    })
}

/// Reads a job from every socket. Returns `None` if a ping or a second job followed one, because a
/// read reports only the arrival of its last byte.
async fn delays(readers: &[TcpStream]) -> Result<Option<Delays>> {
    sleep(PAUSE).await;
    let (mut arrivals, mut is_disturbed) = (Vec::new(), false);
    for reader in readers {
        let (text, arrival) = loop {
            let (text, arrival) = receive(reader)?;
            if text.contains("mining.notify") {
                break (text, arrival);
            }
        };
        is_disturbed |= text.lines().rev().skip(1).any(|line| line.contains("mining.notify"));
        arrivals.push(arrival.context("the kernel recorded no arrival time")?);
    }
    let first = *arrivals.iter().min().context("no miners")?;
    let (mut last_ms, mut weighted_ms, mut total) = (0.0, 0.0, 0.0);
    for (rig, arrival) in arrivals.into_iter().enumerate() {
        let (delay_ms, weight) = ((arrival - first).as_secs_f64() * 1e3, f64::from(hashrate(rig)));
        last_ms = delay_ms.max(last_ms);
        weighted_ms += delay_ms * weight;
        total += weight;
    }
    Ok((!is_disturbed).then_some(Delays { last_ms, weighted_ms: weighted_ms / total }))
}

/// Opens a connection on which the kernel records arrival times.
fn connect(address: SocketAddr) -> Result<TcpStream> {
    let socket = TcpStream::connect(address)?;
    socket.set_read_timeout(Some(DEADLINE))?;
    let (fd, on): (_, libc::c_int) = (socket.as_raw_fd(), 1);
    let (value, size) = ((&raw const on).cast(), size_of_val(&on) as libc::socklen_t);
    // SAFETY: `value` points to `size` bytes.
    let result =
        unsafe { libc::setsockopt(fd, libc::SOL_SOCKET, libc::SO_TIMESTAMPNS, value, size) };
    ensure!(result == 0, io::Error::last_os_error());
    Ok(socket)
}

/// Waits for input, and returns it with its arrival time since the Unix epoch.
fn receive(socket: &TcpStream) -> Result<(String, Option<Duration>)> {
    #[repr(C)]
    struct Timestamp(libc::cmsghdr, libc::timespec);

    let mut bytes = [0_u8; 4_096];
    let mut buffer = libc::iovec { iov_base: bytes.as_mut_ptr().cast(), iov_len: bytes.len() };
    // SAFETY: both are C structures, for which zero is valid.
    let (mut message, mut control): (libc::msghdr, Timestamp) = unsafe { std::mem::zeroed() };
    (message.msg_iov, message.msg_iovlen) = (&raw mut buffer, 1);
    message.msg_control = (&raw mut control).cast();
    message.msg_controllen = size_of::<Timestamp>() as _;
    // SAFETY: `message` points to live buffers of the stated sizes.
    let read = unsafe { libc::recvmsg(socket.as_raw_fd(), &raw mut message, 0) };
    let read = usize::try_from(read).map_err(|_| io::Error::last_os_error())?;
    ensure!(read > 0, "the connection was closed");
    let Timestamp(header, time) = control;
    let arrival = Duration::new(time.tv_sec.try_into()?, time.tv_nsec.try_into()?);
    let text = String::from_utf8_lossy(&bytes[..read]).into_owned();
    Ok((text, (header.cmsg_type == libc::SCM_TIMESTAMPNS).then_some(arrival)))
}
