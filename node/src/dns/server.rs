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

use super::answer::{Way, answer};
use super::limit::{Fate, Limit};
use super::metrics::{Got, Metrics};
use super::roster::Roster;
use super::sockets::{self, RECEIVED_BYTES_MAX, UdpDoor};
use super::zone::Zone;

/// Maximum number of open TCP connections. Further ones are closed immediately.
const CONNECTIONS_MAX: usize = 128;
/// Maximum number of queries per connection.
const QUESTIONS_MAX: usize = 32;
/// Timeout for reading one query or writing one response over TCP.
const TCP_TIMEOUT: Duration = Duration::from_secs(5);
/// Delay after a socket error, so that running out of file descriptors does not cause a busy loop.
const PAUSE: Duration = Duration::from_millis(50);
/// Interval for evicting idle sources from the rate limiter.
const FORGET_INTERVAL: Duration = Duration::from_secs(5);

/// A running name server, which stops when dropped.
pub(crate) struct DnsServer {
    address: SocketAddr,
    _tasks: JoinSet<()>,
}

/// State shared by all server tasks.
struct Shared {
    zone: Zone,
    roster: watch::Receiver<Arc<Roster>>,
    limit: Limit,
    metrics: Metrics,
    /// Limits the number of TCP connections.
    places: Arc<Semaphore>,
}

const UDP: &str = "udp";
const TCP: &str = "tcp";

impl DnsServer {
    /// Binds `listen` for UDP and TCP, and serves the zone with the latest value of `members`. A
    /// wildcard address binds both IPv4 and IPv6.
    pub(crate) async fn start(
        listen: SocketAddr,
        zone: Zone,
        answers_per_second: NonZeroU32,
        roster: watch::Receiver<Arc<Roster>>,
        registry: &Registry,
    ) -> io::Result<Self> {
        let metrics = Metrics::register(registry).map_err(io::Error::other)?;
        let doors = sockets::open(listen)?;
        let Some(first) = doors.first() else {
            return Err(io::ErrorKind::AddrNotAvailable.into());
        };
        let address = first.tcp.local_addr()?;
        let shared = Arc::new(Shared {
            zone,
            roster,
            limit: Limit::new(answers_per_second),
            metrics,
            places: Arc::new(Semaphore::new(CONNECTIONS_MAX)),
        });
        let mut tasks = JoinSet::new();
        for door in doors {
            tasks.spawn(serve_udp(door.udp, shared.clone()));
            tasks.spawn(serve_tcp(door.tcp, shared.clone()));
        }
        tasks.spawn(forget_idle(shared));
        tracing::info!(%address, "name server started");
        Ok(Self { address, _tasks: tasks })
    }

    /// Returns the bound address, which is the same for UDP and TCP.
    pub(crate) fn local_addr(&self) -> SocketAddr {
        self.address
    }
}

impl Shared {
    fn answer(&self, question: &[u8], way: Way) -> Option<Vec<u8>> {
        let roster = self.roster.borrow().clone();
        answer(question, &self.zone, &roster, way)
    }

    /// Returns `None` for messages that are ignored or dropped by the rate limit.
    fn answer_over_udp(&self, question: &[u8], from: IpAddr) -> Option<Vec<u8>> {
        let way = match self.limit.judge(from) {
            Fate::Answer => Way::Udp,
            Fate::Truncate => Way::OverLimit,
            Fate::Drop => {
                self.metrics.count(UDP, Got::Nothing);
                return None;
            }
        };
        let answer = self.answer(question, way);
        let got = match (&answer, way) {
            (None, _) => Got::Nothing,
            (Some(_), Way::OverLimit) => Got::Truncated,
            (Some(_), _) => Got::Answer,
        };
        self.metrics.count(UDP, got);
        answer
    }
}

async fn serve_udp(door: UdpDoor, shared: Arc<Shared>) {
    let mut buffer = vec![0; RECEIVED_BYTES_MAX];
    loop {
        let received = match door.receive(&mut buffer).await {
            Ok(received) => received,
            Err(error) => {
                tracing::debug!(%error, "cannot receive a DNS query");
                tokio::time::sleep(PAUSE).await;
                continue;
            }
        };
        // An empty datagram has a stride of 0 and contains no query.
        for question in buffer[..received.len].chunks(received.stride.max(1)) {
            let answer = shared.answer_over_udp(question, received.addr.ip());
            if let Some(answer) = answer {
                door.answer(&received, &answer);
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
                let Ok(place) = shared.places.clone().try_acquire_owned() else {
                    shared.metrics.count(TCP, Got::Nothing);
                    continue;
                };
                let shared = shared.clone();
                connections.spawn(async move {
                    // A disconnect or invalid input affects only this client.
                    let _ = converse(stream, &shared).await;
                    drop(place);
                });
            }
            Err(error) => {
                tracing::debug!(%error, "cannot accept a DNS connection");
                tokio::time::sleep(PAUSE).await;
            }
        }
    }
}

/// Responds to the length-prefixed queries on one connection.
async fn converse(mut stream: TcpStream, shared: &Shared) -> io::Result<()> {
    let late = |_| io::Error::from(io::ErrorKind::TimedOut);
    for _ in 0..QUESTIONS_MAX {
        let read = tokio::time::timeout(TCP_TIMEOUT, read_question(&mut stream));
        let question = read.await.map_err(late)??;
        let Some(answer) = shared.answer(&question, Way::Tcp) else {
            shared.metrics.count(TCP, Got::Nothing);
            return Ok(());
        };
        shared.metrics.count(TCP, Got::Answer);
        let Ok(length) = u16::try_from(answer.len()) else {
            return Ok(());
        };
        let framed = [&length.to_be_bytes()[..], &answer].concat();
        let written = tokio::time::timeout(TCP_TIMEOUT, stream.write_all(&framed));
        written.await.map_err(late)??;
    }
    Ok(())
}

async fn read_question(stream: &mut TcpStream) -> io::Result<Vec<u8>> {
    let length = stream.read_u16().await?;
    let mut question = vec![0; length.into()];
    stream.read_exact(&mut question).await?;
    Ok(question)
}

async fn forget_idle(shared: Arc<Shared>) {
    let mut ticks = tokio::time::interval(FORGET_INTERVAL);
    loop {
        ticks.tick().await;
        shared.limit.forget_idle();
    }
}
