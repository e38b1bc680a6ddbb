//! A TCP proxy on every link between nodes, which injects delays and partitions in one or
//! both directions.
//!
//! Every node advertises the address of its proxy, a listener in this process that forwards each
//! connection to the node's own listener. The connecting node is identified by its source address:
//! node `i` connects from `127.0.0.(10 + i)`. Bytes from node `i` to node `j` use the directed link
//! `(i, j)`, regardless of which node opened the connection. Cutting one direction therefore
//! affects the requests of one node and the responses of the other, as a broken wire would.
//!
//! A held link loses no data. TCP would retransmit it, so bytes wait until the link reopens or one
//! end closes the connection.

mod connection;

use std::collections::HashMap;
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex, PoisonError};

use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::{JoinHandle, JoinSet};

/// Added to a node's id to form the last byte of its source address.
const SOURCE_OFFSET: u64 = 10;
/// The source of a connection that no node has opened, such as that of `cluster join`.
const NO_NODE: u64 = 0;

/// Returns the node's current listen address, if it is listening.
pub type Backend = Arc<dyn Fn() -> Option<SocketAddr> + Send + Sync>;

/// Returns the source address from which a node connects to its peers.
///
/// # Panics
///
/// Panics if the id is larger than 245, which no test reaches.
pub fn source_address(node_id: u64) -> IpAddr {
    let last = u8::try_from(SOURCE_OFFSET + node_id).expect("tests have few nodes");
    IpAddr::V4(Ipv4Addr::new(127, 0, 0, last))
}

/// The proxy listener in front of one node. Dropping it closes the listener and all its
/// connections.
pub struct NodeProxy {
    address: SocketAddr,
    is_listening: watch::Sender<bool>,
    accept_task: JoinHandle<()>,
}

impl NodeProxy {
    /// Opens a listener for connections to `node_id`, which are forwarded to `backend`.
    pub async fn open(links: Links, node_id: u64, backend: Backend) -> io::Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let address = listener.local_addr()?;
        let (is_listening, switch) = watch::channel(true);
        let port = Port { address, listener: Some(listener), switch };
        let accept_task = accept(port, links, node_id, backend);
        let accept_task = tokio::spawn(accept_task);
        Ok(Self { address, is_listening, accept_task })
    }

    /// Closes or reopens the port. While it is closed, connections are refused, as by a host whose
    /// node has exited.
    pub fn set_listening(&self, is_listening: bool) {
        self.is_listening.send_replace(is_listening);
    }

    /// Returns the address at which peers reach the node.
    pub fn address(&self) -> SocketAddr {
        self.address
    }
}

impl Drop for NodeProxy {
    fn drop(&mut self) {
        self.accept_task.abort();
    }
}

/// A listener that can be closed and reopened.
struct Port {
    address: SocketAddr,
    listener: Option<TcpListener>,
    switch: watch::Receiver<bool>,
}

impl Port {
    async fn accept(&mut self) -> io::Result<(TcpStream, SocketAddr)> {
        loop {
            if let Some(listener) = &self.listener {
                tokio::select! {
                    accepted = listener.accept() => return accepted,
                    _ = self.switch.wait_for(|is_listening| !is_listening) => {}
                }
            }
            self.listener = None;
            if self.switch.wait_for(|is_listening| *is_listening).await.is_err() {
                // The proxy was dropped, and this task is about to be aborted.
                return std::future::pending().await;
            }
            self.listener = Some(TcpListener::bind(self.address).await?);
        }
    }
}

async fn accept(mut listener: Port, links: Links, to: u64, backend: Backend) {
    let mut connections = JoinSet::new();
    loop {
        let accepted = tokio::select! {
            accepted = listener.accept() => accepted,
            Some(_) = connections.join_next(), if !connections.is_empty() => continue,
        };
        let Ok((incoming, source)) = accepted else {
            continue;
        };
        let from = node_of(source).unwrap_or(NO_NODE);
        connections.spawn(connection::forward_connection(
            links.clone(),
            (from, to),
            incoming,
            backend.clone(),
        ));
    }
}

fn node_of(source: SocketAddr) -> Option<u64> {
    let IpAddr::V4(address) = source.ip() else {
        return None;
    };
    let [127, 0, 0, last] = address.octets() else {
        return None;
    };
    u64::from(last).checked_sub(SOURCE_OFFSET).filter(|node_id| *node_id > 0)
}

/// Closes a connection with a TCP reset, which the peer detects immediately.
fn reset(stream: TcpStream) {
    // Without zero linger, the close would be graceful, as if the peer had finished.
    let _ = stream.set_zero_linger();
}

/// Conditions of the directed link from one node to another.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct ProxyLink {
    /// Whether traffic is silently held back, and new connections hang.
    pub is_held: bool,
    /// The same, but only on the connections that the sender opens, as behind a firewall.
    pub is_port_closed: bool,
    /// Whether a connection stalls at its first chunk that fills a packet, as with a wrong MTU.
    pub drops_large_packets: bool,
    /// Delay of every chunk.
    pub delay_ms: u64,
}

impl ProxyLink {
    pub const HELD: Self =
        Self { is_held: true, is_port_closed: false, drops_large_packets: false, delay_ms: 0 };
}

/// Keyed by source and destination node.
type Senders = HashMap<(u64, u64), watch::Sender<ProxyLink>>;

/// All links of a cluster. Clones share their state.
#[derive(Debug, Clone, Default)]
pub struct Links {
    senders: Arc<Mutex<Senders>>,
}

impl Links {
    /// Sets the link from one node to another.
    pub fn set(&self, from: u64, to: u64, link: ProxyLink) {
        self.with(from, to, |sender| sender.send_replace(link));
    }

    /// Sets both directions between two nodes.
    pub fn set_both(&self, one: u64, other: u64, link: ProxyLink) {
        self.set(one, other, link);
        self.set(other, one, link);
    }

    /// Restores every link to open and undelayed.
    pub fn heal(&self) {
        let senders = self.senders.lock().unwrap_or_else(PoisonError::into_inner);
        for sender in senders.values() {
            sender.send_replace(ProxyLink::default());
        }
    }

    fn watch(&self, from: u64, to: u64) -> watch::Receiver<ProxyLink> {
        self.with(from, to, watch::Sender::subscribe)
    }

    fn with<T>(
        &self,
        from: u64,
        to: u64,
        action: impl FnOnce(&watch::Sender<ProxyLink>) -> T,
    ) -> T {
        let mut senders = self.senders.lock().unwrap_or_else(PoisonError::into_inner);
        let sender =
            senders.entry((from, to)).or_insert_with(|| watch::Sender::new(ProxyLink::default()));
        action(sender)
    }
}
