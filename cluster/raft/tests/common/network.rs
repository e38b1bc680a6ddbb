//! A simulated network with delay and partitions, for tests on paused time.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use raftpool_ledger::cluster::BoxFuture;
use raftpool_raft::{Connection, Incoming, RaftNodeConfig, Transport};
use raftpool_store::Fault;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, duplex, split};
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep, sleep_until};

const BUFFER_BYTES: usize = 64 << 10;
const SMALL_BYTES_MAX: usize = 1_400;
const FSYNC: Duration = Duration::from_millis(2);

type Backlog = mpsc::UnboundedSender<Box<dyn Connection>>;

pub struct Network {
    round_trip: Mutex<Duration>,
    /// What a new connection takes beyond its round trips.
    connect_delay: Mutex<Duration>,
    /// What each byte takes to enter a connection.
    byte_time: Mutex<Duration>,
    /// The listening nodes by port.
    listeners: Mutex<BTreeMap<u16, (u64, Backlog)>>,
    /// Pairs of nodes between which nothing is delivered.
    cut: watch::Sender<BTreeSet<(u64, u64)>>,
    /// The node whose large writes are not delivered.
    narrow: watch::Sender<Option<u64>>,
    /// Callers and targets between which new connections are rejected.
    rejected: Mutex<BTreeSet<(u64, u64)>>,
    /// Until then, the ports of stopped nodes accept connections.
    lingers_until: Mutex<Option<Instant>>,
    delivered_bytes: AtomicUsize,
}

impl Network {
    pub fn new(round_trip: Duration) -> Arc<Self> {
        Arc::new(Self {
            round_trip: Mutex::new(round_trip),
            connect_delay: Mutex::default(),
            byte_time: Mutex::default(),
            listeners: Mutex::default(),
            cut: watch::Sender::default(),
            narrow: watch::Sender::default(),
            rejected: Mutex::default(),
            lingers_until: Mutex::default(),
            delivered_bytes: AtomicUsize::new(0),
        })
    }

    /// Puts a node on this network, and gives it a disk that follows the paused clock.
    pub fn attach(self: &Arc<Self>, config: &mut RaftNodeConfig) {
        let host = Arc::new(Host { network: self.clone(), id: config.identity.node_id });
        config.transport = Some(host.clone());
        config.fault = Some(host);
    }

    pub fn set_round_trip(&self, round_trip: Duration) {
        *self.round_trip.lock().unwrap() = round_trip;
    }

    /// Makes new connections slow, as a name server or a busy host does.
    pub fn delay_connections(&self, delay: Duration) {
        *self.connect_delay.lock().unwrap() = delay;
    }

    /// Limits the rate of each new connection, as packet loss does.
    pub fn limit_rate(&self, bytes_per_second: u32) {
        *self.byte_time.lock().unwrap() = Duration::from_secs(1) / bytes_per_second;
    }

    /// Silently holds all traffic between `node` and each of `others`.
    pub fn cut(&self, node: u64, others: &[u64]) {
        let pairs = others.iter().flat_map(|&other| [(node, other), (other, node)]);
        self.cut.send_modify(|cut| cut.extend(pairs));
    }

    /// Like [`Self::cut`], but `node` rejects their connections, as a firewall can.
    pub fn reject(&self, node: u64, others: &[u64]) {
        self.rejected.lock().unwrap().extend(others.iter().map(|&other| (other, node)));
        self.cut(node, others);
    }

    /// Holds each connection from `node` at its first write that needs a full packet.
    pub fn hold_large_writes(&self, node: u64) {
        self.narrow.send_replace(Some(node));
    }

    /// Keeps the ports of stopped nodes open for `duration`, as a dying process does.
    pub fn linger(&self, duration: Duration) {
        *self.lingers_until.lock().unwrap() = Some(Instant::now() + duration);
    }

    pub fn heal(&self) {
        self.narrow.send_replace(None);
        self.rejected.lock().unwrap().clear();
        self.cut.send_replace(BTreeSet::new());
    }

    /// Returns the bytes delivered on all connections since the last call.
    pub fn take_delivered_bytes(&self) -> usize {
        self.delivered_bytes.swap(0, Ordering::Relaxed)
    }

    async fn wait_open(&self, link: (u64, u64)) {
        self.cut.subscribe().wait_for(|cut| !cut.contains(&link)).await.unwrap();
    }

    /// Delivers one direction of a connection, including its end.
    async fn deliver(
        self: Arc<Self>,
        link: (u64, u64),
        mut from: impl AsyncRead + Unpin,
        mut to: impl AsyncWrite + Unpin,
    ) {
        let (sender, mut receiver) = mpsc::unbounded_channel();
        let network = self.clone();
        let byte_time = *self.byte_time.lock().unwrap();
        let read = async move {
            let mut buffer = vec![0; BUFFER_BYTES];
            loop {
                let length = from.read(&mut buffer).await.unwrap_or(0);
                if !byte_time.is_zero() {
                    sleep(byte_time * length as u32).await;
                }
                let delay = *network.round_trip.lock().unwrap() / 2;
                let sent = sender.send((Instant::now() + delay, buffer[..length].to_vec()));
                if length == 0 || sent.is_err() {
                    return;
                }
            }
        };
        let write = async move {
            while let Some((due, bytes)) = receiver.recv().await {
                sleep_until(due).await;
                if bytes.len() > SMALL_BYTES_MAX {
                    self.narrow.subscribe().wait_for(|node| *node != Some(link.0)).await.unwrap();
                }
                self.wait_open(link).await;
                self.delivered_bytes.fetch_add(bytes.len(), Ordering::Relaxed);
                if to.write_all(&bytes).await.is_err() {
                    return;
                }
            }
            let _ = to.shutdown().await;
        };
        tokio::join!(read, write);
    }
}

struct Host {
    network: Arc<Network>,
    id: u64,
}

impl Transport for Host {
    fn connect<'a>(&'a self, address: &'a str) -> BoxFuture<'a, io::Result<Box<dyn Connection>>> {
        Box::pin(async move {
            let network = &self.network;
            let port: u16 = address.rsplit_once(':').unwrap().1.parse().unwrap();
            let listener = || network.listeners.lock().unwrap().get(&port).cloned();
            let (target, _) = listener().ok_or(io::ErrorKind::ConnectionRefused)?;
            if network.rejected.lock().unwrap().contains(&(self.id, target)) {
                return Err(io::ErrorKind::ConnectionRefused.into());
            }
            network.wait_open((self.id, target)).await;
            let delay = *network.connect_delay.lock().unwrap();
            let round_trip = *network.round_trip.lock().unwrap();
            sleep(delay + round_trip).await;
            let (own, near) = duplex(BUFFER_BYTES);
            let (far, theirs) = duplex(BUFFER_BYTES);
            let accepted = listener().unwrap().1.send(Box::new(theirs));
            if accepted.is_err() && Some(Instant::now()) > *network.lingers_until.lock().unwrap() {
                return Err(io::ErrorKind::ConnectionRefused.into());
            }
            let near = split(near);
            let far = split(far);
            tokio::spawn(network.clone().deliver((self.id, target), near.0, far.1));
            tokio::spawn(network.clone().deliver((target, self.id), far.0, near.1));
            Ok(Box::new(own) as Box<dyn Connection>)
        })
    }

    fn listen(&self, address: SocketAddr) -> io::Result<Incoming> {
        let (backlog, mut accepted) = mpsc::unbounded_channel();
        self.network.listeners.lock().unwrap().insert(address.port(), (self.id, backlog));
        Ok(Box::pin(futures_util::stream::poll_fn(move |context| {
            accepted.poll_recv(context).map(|connection| Some(Ok((connection?, address))))
        })))
    }
}

impl Fault for Host {
    fn simulated_sync(&self) -> Option<BoxFuture<'static, ()>> {
        Some(Box::pin(async { sleep(FSYNC).await }))
    }
}
