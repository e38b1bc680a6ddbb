//! Serves DNS queries over UDP and TCP.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::num::NonZeroU32;
use std::sync::Arc;
use std::time::Duration;

use prometheus::Registry;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Semaphore, watch};
use tokio::task::JoinSet;

use super::answer::{QueryMode, answer};
use super::limit::{Decision, RateLimit};
use super::members::Members;
use super::metrics::{Metrics, QueryOutcome};
use super::sockets::{self, DnsUdpSocket, RECEIVED_BYTES_MAX};
use super::zone::Zone;

/// Maximum number of open TCP connections. Further ones are closed immediately.
const CONNECTIONS_MAX: usize = 128;
/// Maximum number of queries per connection.
const QUERIES_MAX: usize = 32;
/// Timeout for reading one query or writing one response over TCP.
const TCP_TIMEOUT: Duration = Duration::from_secs(5);
/// Delay after a socket error, so that running out of file descriptors does not cause a busy loop.
const ERROR_BACKOFF: Duration = Duration::from_millis(50);
/// Interval for evicting idle sources from the rate limiter.
const EVICTION_INTERVAL: Duration = Duration::from_secs(5);

/// A running name server, which stops when dropped.
pub(crate) struct DnsServer {
    address: SocketAddr,
    _tasks: JoinSet<()>,
}

/// State shared by all server tasks.
struct Shared {
    zone: Zone,
    members: watch::Receiver<Arc<Members>>,
    limit: RateLimit,
    metrics: Metrics,
    /// Limits the number of TCP connections.
    permits: Arc<Semaphore>,
}

const UDP: &str = "udp";
const TCP: &str = "tcp";

impl DnsServer {
    /// Binds `listen` for UDP and TCP, and serves the zone with the latest value of `members`. A
    /// wildcard address binds both IPv4 and IPv6.
    pub(crate) async fn start(
        listen: SocketAddr,
        zone: Zone,
        responses_per_second: NonZeroU32,
        members: watch::Receiver<Arc<Members>>,
        registry: &Registry,
    ) -> io::Result<Self> {
        let metrics = Metrics::register(registry).map_err(io::Error::other)?;
        let sockets = sockets::open(listen)?;
        let Some(first) = sockets.first() else {
            return Err(io::ErrorKind::AddrNotAvailable.into());
        };
        let address = first.tcp.local_addr()?;
        let shared = Arc::new(Shared {
            zone,
            members,
            limit: RateLimit::new(responses_per_second),
            metrics,
            permits: Arc::new(Semaphore::new(CONNECTIONS_MAX)),
        });
        let mut tasks = JoinSet::new();
        for socket in sockets {
            tasks.spawn(serve_udp(socket.udp, shared.clone()));
            tasks.spawn(serve_tcp(socket.tcp, shared.clone()));
        }
        tasks.spawn(evict_idle(shared));
        tracing::info!(%address, "name server started");
        Ok(Self { address, _tasks: tasks })
    }

    /// Returns the bound address, which is the same for UDP and TCP.
    pub(crate) fn local_addr(&self) -> SocketAddr {
        self.address
    }
}

impl Shared {
    fn answer(&self, query: &[u8], mode: QueryMode) -> Option<Vec<u8>> {
        let members = self.members.borrow().clone();
        answer(query, &self.zone, &members, mode)
    }

    /// Returns `None` for messages that are ignored or dropped by the rate limit.
    fn answer_over_udp(&self, query: &[u8], from: IpAddr) -> Option<Vec<u8>> {
        let mode = match self.limit.check(from) {
            Decision::Answer => QueryMode::Udp,
            Decision::Truncate => QueryMode::OverLimit,
            Decision::Drop => {
                self.metrics.count(UDP, QueryOutcome::Dropped);
                return None;
            }
        };
        let answer = self.answer(query, mode);
        let outcome = match (&answer, mode) {
            (None, _) => QueryOutcome::Dropped,
            (Some(_), QueryMode::OverLimit) => QueryOutcome::Truncated,
            (Some(_), _) => QueryOutcome::Answered,
        };
        self.metrics.count(UDP, outcome);
        answer
    }
}

async fn serve_udp(socket: DnsUdpSocket, shared: Arc<Shared>) {
    let mut buffer = vec![0; RECEIVED_BYTES_MAX];
    loop {
        let received = match socket.receive(&mut buffer).await {
            Ok(received) => received,
            Err(error) => {
                tracing::debug!(%error, "cannot receive a DNS query");
                tokio::time::sleep(ERROR_BACKOFF).await;
                continue;
            }
        };
        // An empty datagram has a stride of 0 and contains no query.
        for query in buffer[..received.len].chunks(received.stride.max(1)) {
            let answer = shared.answer_over_udp(query, received.addr.ip());
            if let Some(answer) = answer {
                socket.reply(&received, &answer);
            }
        }
    }
}

async fn serve_tcp(listener: TcpListener, shared: Arc<Shared>) {
    let mut connections = JoinSet::new();
    loop {
        let accepted = tokio::select! {
            accepted = listener.accept() => accepted,
            Some(_) = connections.join_next(), if !connections.is_empty() => continue,
        };
        match accepted {
            Ok((stream, _)) => {
                let Ok(permit) = shared.permits.clone().try_acquire_owned() else {
                    shared.metrics.count(TCP, QueryOutcome::Dropped);
                    continue;
                };
                let shared = shared.clone();
                connections.spawn(async move {
                    // A disconnect or invalid input affects only this client.
                    let _ = serve_connection(stream, &shared).await;
                    drop(permit);
                });
            }
            Err(error) => {
                tracing::debug!(%error, "cannot accept a DNS connection");
                tokio::time::sleep(ERROR_BACKOFF).await;
            }
        }
    }
}

/// Responds to the length-prefixed queries on one connection.
async fn serve_connection(mut stream: TcpStream, shared: &Shared) -> io::Result<()> {
    let timed_out = |_| io::Error::from(io::ErrorKind::TimedOut);
    for _ in 0..QUERIES_MAX {
        let read = tokio::time::timeout(TCP_TIMEOUT, read_query(&mut stream));
        let query = read.await.map_err(timed_out)??;
        let Some(answer) = shared.answer(&query, QueryMode::Tcp) else {
            shared.metrics.count(TCP, QueryOutcome::Dropped);
            return Ok(());
        };
        shared.metrics.count(TCP, QueryOutcome::Answered);
        let Ok(length) = u16::try_from(answer.len()) else {
            return Ok(());
        };
        let framed = [&length.to_be_bytes()[..], &answer].concat();
        let written = tokio::time::timeout(TCP_TIMEOUT, stream.write_all(&framed));
        written.await.map_err(timed_out)??;
    }
    Ok(())
}

async fn read_query(stream: &mut TcpStream) -> io::Result<Vec<u8>> {
    let length = stream.read_u16().await?;
    let mut query = vec![0; length.into()];
    stream.read_exact(&mut query).await?;
    Ok(query)
}

async fn evict_idle(shared: Arc<Shared>) {
    let mut ticks = tokio::time::interval(EVICTION_INTERVAL);
    loop {
        ticks.tick().await;
        shared.limit.evict_idle();
    }
}
