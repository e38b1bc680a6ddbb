//! A TCP load balancer that exposes all nodes on one port, as in a production pool.
//!
//! Bytes are forwarded unchanged, so a node sees the browser's own `Host` and `Origin` headers, and
//! event streams and keep-alive connections work as they do without a balancer.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;

/// Further connections wait in the listener's backlog.
const CONNECTIONS_MAX: usize = 256;
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
/// Delay after a failed accept, which happens while the process is out of file descriptors.
pub(super) const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// Forwards connections to `nodes` until the demo exits, and returns the listening port. Uses
/// `preferred_port` if it is free, so that open pages and bookmarks keep working after a restart.
pub(super) async fn start(preferred_port: u16, nodes: Vec<SocketAddr>) -> io::Result<u16> {
    let listener = match TcpListener::bind((Ipv4Addr::LOCALHOST, preferred_port)).await {
        Ok(listener) => listener,
        Err(_) => TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?,
    };
    let port = listener.local_addr()?.port();
    let backends = Backends { nodes, current: AtomicUsize::new(0) };
    tokio::spawn(serve(listener, Arc::new(backends)));
    Ok(port)
}

/// All connections go to one node until it fails. A browser then reads its own writes, and is not
/// sent back to a restarted node that is still catching up.
struct Backends {
    nodes: Vec<SocketAddr>,
    current: AtomicUsize,
}

async fn serve(listener: TcpListener, backends: Arc<Backends>) {
    let slots = Arc::new(Semaphore::new(CONNECTIONS_MAX));
    while let Ok(slot) = Arc::clone(&slots).acquire_owned().await {
        let Ok((client, _)) = listener.accept().await else {
            tokio::time::sleep(ACCEPT_PAUSE).await;
            continue;
        };
        let backends = Arc::clone(&backends);
        tokio::spawn(async move {
            // On failure the connection is closed, and the client reconnects.
            let _ = backends.forward(client).await;
            drop(slot);
        });
    }
}

impl Backends {
    async fn forward(&self, mut client: TcpStream) -> io::Result<()> {
        let mut node = self.connect().await?;
        client.set_nodelay(true)?;
        node.set_nodelay(true)?;
        tokio::io::copy_bidirectional(&mut client, &mut node).await?;
        Ok(())
    }

    async fn connect(&self) -> io::Result<TcpStream> {
        let first = self.current.load(Ordering::Relaxed);
        for index in (first..self.nodes.len()).chain(0..first) {
            let connecting = TcpStream::connect(self.nodes[index]);
            if let Ok(Ok(node)) = tokio::time::timeout(CONNECT_TIMEOUT, connecting).await {
                self.current.store(index, Ordering::Relaxed);
                return Ok(node);
            }
        }
        Err(io::ErrorKind::ConnectionRefused.into())
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    use super::super::network::reserve_port;
    use super::*;

    /// Checks that a new connection reaches `node`, and is closed when the node closes it.
    async fn assert_reaches(port: u16, node: &TcpListener) {
        let exchange = async {
            let address = (Ipv4Addr::LOCALHOST, port);
            let mut client = TcpStream::connect(address).await.unwrap();
            let (mut served, _) = node.accept().await.unwrap();
            served.write_all(b"hello").await.unwrap();
            drop(served);
            let mut received = String::new();
            client.read_to_string(&mut received).await.unwrap();
            received
        };
        let received = tokio::time::timeout(Duration::from_secs(30), exchange).await;
        assert_eq!(received.unwrap(), "hello");
    }

    #[tokio::test]
    async fn connections_stick_to_one_node_until_it_fails() {
        let reserve = |_| SocketAddr::from((Ipv4Addr::LOCALHOST, reserve_port(0).unwrap()));
        let nodes: Vec<SocketAddr> = (0..3).map(reserve).collect();
        let port = start(0, nodes.clone()).await.unwrap();
        let third = TcpListener::bind(nodes[2]).await.unwrap();
        assert_reaches(port, &third).await;
        let first = TcpListener::bind(nodes[0]).await.unwrap();
        assert_reaches(port, &third).await;
        drop(third);
        assert_reaches(port, &first).await;
    }

    #[tokio::test]
    async fn falls_back_to_free_port_if_preferred_port_is_taken() {
        let taken = start(0, Vec::new()).await.unwrap();
        assert_ne!(start(taken, Vec::new()).await.unwrap(), taken);
    }
}
