//! In-memory TCP between hosts, with latency, limited bandwidth, lost packets and partitions.
//!
//! As with retransmission, a lost write arrives late, and data on a link that is cut arrives once the
//! link is back.

use std::collections::{BTreeMap, VecDeque};
use std::io::{self, ErrorKind};
use std::net::{IpAddr, SocketAddr};
use std::pin::Pin;
use std::sync::{Arc, Weak};
use std::task::{Context, Poll, Waker, ready};
use std::time::Duration;

use parking_lot::Mutex;
use raftpool_ledger::cluster::BoxFuture;
use raftpool_raft::{Connection, Incoming, Transport};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::sync::{Notify, mpsc};
use tokio::time::{Instant, Sleep, sleep};
use tokio_util::sync::CancellationToken;

/// A node's ID, or a number from [`FIRST_MINER`].
pub type Host = u64;

pub const FIRST_MINER: Host = 100;
/// Half of the longest round trip.
pub const LATENCY_MAX_MS: u64 = 250;
const MINER_LATENCY_MS: u64 = 5;
/// What TCP adds to the round trip before it repeats a packet.
const RETRANSMISSION_MARGIN: Duration = Duration::from_millis(200);
/// The most that a socket takes at once, if its bandwidth is limited.
const SEND_BUFFER_BYTES: usize = 32 << 10;

/// The links between the nodes.
#[derive(Debug, Clone, Copy)]
pub struct Links {
    /// One-way latencies. Of three, the first is between nodes 1 and 2, and the last between 2 and 3.
    pub latencies_ms: &'static [u64],
    /// The bandwidth of each connection, in each direction.
    pub bytes_per_second: Option<u32>,
    pub loss_percent: u32,
}

impl Links {
    pub const LOCAL: Self = Self { latencies_ms: &[1], bytes_per_second: None, loss_percent: 0 };
    /// Round trips of 90, 170 and 250 ms.
    pub const CONTINENTS: Self =
        Self { latencies_ms: &[45, 85, 125], bytes_per_second: None, loss_percent: 1 };

    fn latency_ms(self, route: Route) -> u64 {
        self.latencies_ms[(route.from + route.to) as usize % self.latencies_ms.len()]
    }
}

/// One direction of a connection.
#[derive(Clone, Copy)]
pub struct Route {
    pub from: Host,
    pub to: Host,
    /// The host that opened the connection.
    pub dialer: Host,
    pub opened_at: Instant,
}

impl Route {
    pub fn touches(self, host: Host) -> bool {
        self.from == host || self.to == host
    }

    pub fn is_between_nodes(self) -> bool {
        self.dialer < FIRST_MINER
    }

    fn reversed(self) -> Self {
        Self { from: self.to, to: self.from, ..self }
    }
}

/// What happens to a write or to an attempt to connect. Of several effects, the last one here applies.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Effect {
    Delay(Duration),
    /// The connection is reset.
    Reject,
    /// It is held back, with everything that follows it.
    Drop,
}

/// Decides by the route and the number of bytes, which is 0 for an attempt to connect.
type Rule = dyn Fn(Route, usize) -> Option<Effect> + Send + Sync;

/// Affects the routes that its rule matches, until it is dropped.
pub struct Impairment {
    network: Arc<Network>,
    rule: Arc<Rule>,
}

pub struct Network {
    links: Links,
    rules: Mutex<Vec<Arc<Rule>>>,
    healed: Notify,
    listeners: Mutex<BTreeMap<(Host, u16), mpsc::UnboundedSender<Socket>>>,
    pipes: Mutex<Vec<(Route, Weak<Mutex<Pipe>>)>>,
}

impl Network {
    pub fn new(links: Links) -> Arc<Self> {
        Arc::new(Self {
            links,
            rules: Mutex::default(),
            healed: Notify::new(),
            listeners: Mutex::default(),
            pipes: Mutex::default(),
        })
    }

    /// Holds back all data on the matching routes.
    pub fn cut(
        self: &Arc<Self>,
        rule: impl Fn(Route) -> bool + Send + Sync + 'static,
    ) -> Impairment {
        self.impair(move |route, _| rule(route).then_some(Effect::Drop))
    }

    pub fn impair(
        self: &Arc<Self>,
        rule: impl Fn(Route, usize) -> Option<Effect> + Send + Sync + 'static,
    ) -> Impairment {
        let rule: Arc<Rule> = Arc::new(rule);
        self.rules.lock().push(rule.clone());
        Impairment { network: self.clone(), rule }
    }

    pub fn listen(&self, host: Host, port: u16) -> mpsc::UnboundedReceiver<Socket> {
        let (sender, listener) = mpsc::unbounded_channel();
        self.listeners.lock().insert((host, port), sender);
        listener
    }

    /// Waits for as long as either direction is cut.
    pub async fn connect(self: &Arc<Self>, from: Host, to: Host, port: u16) -> io::Result<Socket> {
        let route = Route { from, to, dialer: from, opened_at: Instant::now() };
        let effect = || self.effect(route, 0).max(self.effect(route.reversed(), 0));
        while effect() == Some(Effect::Drop) {
            self.healed.notified().await;
        }
        sleep(self.latency(route, 0) + self.latency(route.reversed(), 0)).await;
        if effect() == Some(Effect::Reject) {
            return Err(ErrorKind::ConnectionRefused.into());
        }
        let listener = self.listeners.lock().get(&(to, port)).cloned();
        let listener = listener.ok_or(ErrorKind::ConnectionRefused)?;
        let (there, back) = (self.pipe(route), self.pipe(route.reversed()));
        let accepted = Socket::new(self, route.reversed(), back.clone(), there.clone());
        listener.send(accepted).map_err(|_| ErrorKind::ConnectionRefused)?;
        Ok(Socket::new(self, route, there, back))
    }

    /// Closes a host's sockets, as the kernel does when a process dies.
    pub fn close_host(&self, host: Host) {
        self.listeners.lock().retain(|(listening, _), _| *listening != host);
        for (route, pipe) in self.open_pipes() {
            let mut pipe = pipe.lock();
            if route.from == host {
                pipe.close(self.latency(route, 0));
            } else if route.to == host {
                // The sender may go on writing until the end of the other direction reaches it.
                pipe.chunks.clear();
                pipe.send(Duration::ZERO, &[]);
            }
        }
    }

    fn effect(&self, route: Route, bytes: usize) -> Option<Effect> {
        self.rules.lock().iter().filter_map(|rule| rule(route, bytes)).max()
    }

    fn latency(&self, route: Route, bytes: usize) -> Duration {
        let latency_ms = match self.effect(route, bytes) {
            Some(Effect::Delay(delay)) => delay.as_millis() as u64,
            _ if route.is_between_nodes() => self.links.latency_ms(route),
            _ => MINER_LATENCY_MS,
        };
        let mut latency =
            Duration::from_millis(latency_ms - rand::random_range(0..=latency_ms / 8));
        let mut retransmission = 2 * latency + RETRANSMISSION_MARGIN;
        while route.is_between_nodes() && rand::random_ratio(self.links.loss_percent, 100) {
            latency += retransmission;
            retransmission *= 2;
        }
        latency
    }

    fn pipe(&self, route: Route) -> Arc<Mutex<Pipe>> {
        let pipe = Arc::default();
        self.pipes.lock().push((route, Arc::downgrade(&pipe)));
        pipe
    }

    fn open_pipes(&self) -> Vec<(Route, Arc<Mutex<Pipe>>)> {
        let pipes = self.pipes.lock();
        pipes.iter().filter_map(|(route, pipe)| Some((*route, pipe.upgrade()?))).collect()
    }
}

impl Drop for Impairment {
    fn drop(&mut self) {
        self.network.rules.lock().retain(|rule| !Arc::ptr_eq(rule, &self.rule));
        self.network.healed.notify_waiters();
        for (_, pipe) in self.network.open_pipes() {
            pipe.lock().wake();
        }
    }
}

/// The data on its way in one direction.
#[derive(Default)]
struct Pipe {
    /// Each write with its arrival time. An empty one ends the stream.
    chunks: VecDeque<(Instant, Vec<u8>)>,
    is_closed: bool,
    reader: Option<Waker>,
}

impl Pipe {
    fn send(&mut self, latency: Duration, bytes: &[u8]) {
        self.chunks.push_back((Instant::now() + latency, bytes.to_vec()));
        self.wake();
    }

    fn close(&mut self, latency: Duration) {
        self.is_closed = true;
        self.send(latency, &[]);
    }

    fn wake(&mut self) {
        if let Some(reader) = self.reader.take() {
            reader.wake();
        }
    }
}

/// One end of a connection.
pub struct Socket {
    network: Arc<Network>,
    /// The direction of `outgoing`.
    route: Route,
    outgoing: Arc<Mutex<Pipe>>,
    incoming: Arc<Mutex<Pipe>>,
    arrival: Pin<Box<Sleep>>,
    /// When the last written byte leaves the host.
    sent_at: Instant,
    /// Ends when the send buffer has room again.
    room: Pin<Box<Sleep>>,
}

impl Socket {
    fn new(
        network: &Arc<Network>,
        route: Route,
        outgoing: Arc<Mutex<Pipe>>,
        incoming: Arc<Mutex<Pipe>>,
    ) -> Self {
        let [arrival, room] = [(); 2].map(|()| Box::pin(sleep(Duration::ZERO)));
        let (network, sent_at) = (network.clone(), Instant::now());
        Self { network, route, outgoing, incoming, arrival, sent_at, room }
    }

    pub fn remote(&self) -> SocketAddr {
        address(self.route.to, 40_000)
    }

    fn close(&self) {
        self.outgoing.lock().close(self.network.latency(self.route, 0));
    }
}

impl Drop for Socket {
    fn drop(&mut self) {
        self.close();
    }
}

impl AsyncRead for Socket {
    fn poll_read(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let socket = self.get_mut();
        let mut pipe = socket.incoming.lock();
        pipe.reader = Some(context.waker().clone());
        let Some((arrives_at, chunk)) = pipe.chunks.front_mut() else {
            return Poll::Pending;
        };
        if socket.network.effect(socket.route.reversed(), chunk.len()) == Some(Effect::Drop) {
            return Poll::Pending;
        }
        if *arrives_at > Instant::now() {
            socket.arrival.as_mut().reset(*arrives_at);
            ready!(socket.arrival.as_mut().poll(context));
        }
        let length = chunk.len().min(buffer.remaining());
        buffer.put_slice(&chunk[..length]);
        chunk.drain(..length);
        if length > 0 && chunk.is_empty() {
            pipe.chunks.pop_front();
        }
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Socket {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        mut bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let (now, bandwidth) = (Instant::now(), self.network.links.bytes_per_second);
        if let Some(bytes_per_second) = bandwidth.filter(|_| self.route.is_between_nodes()) {
            let time_for = |bytes: usize| Duration::from_secs(bytes as u64) / bytes_per_second;
            let room_at = self.sent_at - time_for(SEND_BUFFER_BYTES);
            if room_at > now {
                self.room.as_mut().reset(room_at);
                ready!(self.room.as_mut().poll(context));
            }
            bytes = &bytes[..bytes.len().min(SEND_BUFFER_BYTES)];
            self.sent_at = self.sent_at.max(now) + time_for(bytes.len());
        }
        if self.network.effect(self.route, bytes.len()) == Some(Effect::Reject) {
            self.close();
        }
        let mut pipe = self.outgoing.lock();
        if pipe.is_closed {
            return Poll::Ready(Err(ErrorKind::BrokenPipe.into()));
        }
        if !bytes.is_empty() {
            let queued = self.sent_at.saturating_duration_since(now);
            pipe.send(queued + self.network.latency(self.route, bytes.len()), bytes);
        }
        Poll::Ready(Ok(bytes.len()))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.close();
        Poll::Ready(Ok(()))
    }
}

/// Returns a host's address, from a range that is reserved for documentation.
pub fn address(host: Host, port: u16) -> SocketAddr {
    SocketAddr::from(([192, 0, 2, host as u8], port))
}

/// One process's connections to its peers.
pub struct PeerTransport {
    pub network: Arc<Network>,
    pub host: Host,
    pub killed: CancellationToken,
}

impl Transport for PeerTransport {
    fn connect<'a>(&'a self, address: &'a str) -> BoxFuture<'a, io::Result<Box<dyn Connection>>> {
        Box::pin(async move {
            let address: SocketAddr = address.parse().map_err(io::Error::other)?;
            let IpAddr::V4(ip) = address.ip() else {
                return Err(ErrorKind::HostUnreachable.into());
            };
            let connecting = self.network.connect(self.host, ip.octets()[3].into(), address.port());
            tokio::select! {
                biased;
                () = self.killed.cancelled() => Err(ErrorKind::NetworkDown.into()),
                socket = connecting => Ok(Box::new(socket?) as Box<dyn Connection>),
            }
        })
    }

    fn listen(&self, address: SocketAddr) -> io::Result<Incoming> {
        let mut listener = self.network.listen(self.host, address.port());
        Ok(Box::pin(futures_util::stream::poll_fn(move |context| {
            // A real listener never ends; its owner drops it.
            let Some(socket) = ready!(listener.poll_recv(context)) else {
                return Poll::Pending;
            };
            let remote = socket.remote();
            Poll::Ready(Some(Ok((Box::new(socket) as Box<dyn Connection>, remote))))
        })))
    }
}
