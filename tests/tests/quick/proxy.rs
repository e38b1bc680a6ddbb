//! Tests the behaviour of the inter-node proxies that the fault tests rely on: delaying, and
//! holding one direction.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use raftpool_tests::proxy::{Links, NodeProxy, ProxyLink, source_address};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpSocket, TcpStream};

/// Timeout for data that is expected to arrive.
const DEADLINE: Duration = Duration::from_secs(10);
/// How long to wait for data that must not arrive. On loopback, it would arrive within this time.
const IDLE_TIMEOUT: Duration = Duration::from_millis(300);
/// Far above loopback latency, even on a busy machine.
const SLOW_MS: u64 = 500;

/// A link from node 1 to node 2, with both ends controlled by the test.
struct Link {
    links: Links,
    front: NodeProxy,
    listener: TcpListener,
}

impl Link {
    async fn new() -> Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let upstream = listener.local_addr()?;
        let links = Links::default();
        let front = NodeProxy::open(links.clone(), 2, Arc::new(move || Some(upstream))).await?;
        Ok(Self { links, front, listener })
    }

    /// Opens a connection from node 1's source address.
    async fn dial(&self) -> Result<TcpStream> {
        let socket = TcpSocket::new_v4()?;
        socket.bind(SocketAddr::new(source_address(1), 0))?;
        Ok(socket.connect(self.front.address()).await?)
    }

    /// Opens a connection and returns both ends.
    async fn connect(&self) -> Result<(TcpStream, TcpStream)> {
        let one = self.dial().await?;
        let accepted = tokio::time::timeout(DEADLINE, self.listener.accept()).await;
        Ok((one, accepted.context("nobody connects")??.0))
    }
}

/// Returns the next bytes received, or an empty vector if the connection is closed.
async fn receive(stream: &mut TcpStream) -> Result<Vec<u8>> {
    let mut bytes = vec![0; 64];
    let read = tokio::time::timeout(DEADLINE, stream.read(&mut bytes)).await;
    // Treat a reset as end of stream.
    let count = read.context("nothing arrives")?.unwrap_or(0);
    bytes.truncate(count);
    Ok(bytes)
}

async fn is_idle(stream: &mut TcpStream) -> bool {
    let mut bytes = [0; 64];
    let read = tokio::time::timeout(IDLE_TIMEOUT, stream.read(&mut bytes));
    read.await.is_err()
}

#[tokio::test]
async fn data_flows_in_both_directions_and_close_propagates() -> Result<()> {
    let link = Link::new().await?;
    let (mut one, mut two) = link.connect().await?;
    one.write_all(b"question").await?;
    ensure!(receive(&mut two).await? == b"question");
    two.write_all(b"answer").await?;
    ensure!(receive(&mut one).await? == b"answer");
    one.write_all(b"last words").await?;
    drop(one);
    ensure!(receive(&mut two).await? == b"last words");
    ensure!(receive(&mut two).await?.is_empty(), "no end");
    Ok(())
}

#[tokio::test]
async fn delay_applies_to_one_direction_and_preserves_order() -> Result<()> {
    let link = Link::new().await?;
    let (mut one, mut two) = link.connect().await?;
    let slow = ProxyLink { delay_ms: SLOW_MS, ..ProxyLink::default() };
    link.links.set(1, 2, slow);
    let started = Instant::now();
    let mut received = Vec::new();
    for byte in 0..20_u8 {
        one.write_all(&[byte]).await?;
        tokio::task::yield_now().await;
    }
    while received.len() < 20 {
        received.extend(receive(&mut two).await?);
    }
    ensure!(started.elapsed() >= Duration::from_millis(SLOW_MS), "no delay");
    ensure!(received == (0..20).collect::<Vec<u8>>(), "{received:?}");
    // If this delay applied to the opposite direction, the reply would miss its deadline.
    let delay_ms = 2_000 * DEADLINE.as_secs();
    link.links.set(1, 2, ProxyLink { delay_ms, ..slow });
    two.write_all(b"back").await?;
    ensure!(receive(&mut one).await? == b"back");
    Ok(())
}

#[tokio::test]
async fn held_direction_blocks_while_the_other_stays_open() -> Result<()> {
    let link = Link::new().await?;
    let (mut one, mut two) = link.connect().await?;
    link.links.set(1, 2, ProxyLink::HELD);
    one.write_all(b"unheard").await?;
    ensure!(is_idle(&mut two).await, "a held way passes bytes");
    two.write_all(b"heard").await?;
    ensure!(receive(&mut one).await? == b"heard");
    // Held data is not lost, and is delivered when the link heals.
    link.links.heal();
    ensure!(receive(&mut two).await? == b"unheard");
    Ok(())
}

#[tokio::test]
async fn connection_over_a_held_link_completes_after_healing() -> Result<()> {
    let link = Link::new().await?;
    link.links.set(2, 1, ProxyLink::HELD);
    let mut one = link.dial().await?;
    one.write_all(b"hello").await?;
    let accepted = tokio::time::timeout(IDLE_TIMEOUT, link.listener.accept()).await;
    ensure!(accepted.is_err(), "connected over a held way");
    link.links.heal();
    let (mut two, _) = link.listener.accept().await?;
    ensure!(receive(&mut two).await? == b"hello");
    Ok(())
}

#[tokio::test]
async fn connection_to_a_stopped_node_is_closed() -> Result<()> {
    let front = NodeProxy::open(Links::default(), 2, Arc::new(|| None)).await?;
    let socket = TcpSocket::new_v4()?;
    socket.bind(SocketAddr::new(source_address(1), 0))?;
    let mut rejected = socket.connect(front.address()).await?;
    ensure!(receive(&mut rejected).await?.is_empty(), "a node responds");
    Ok(())
}

#[tokio::test]
async fn a_closed_port_and_a_wrong_mtu_hold_only_their_own_traffic() -> Result<()> {
    let closed = ProxyLink { is_port_closed: true, ..ProxyLink::default() };
    let narrow = ProxyLink { drops_large_packets: true, ..ProxyLink::default() };
    for (fault, held_bytes) in [(closed, 1), (narrow, 2_000)] {
        let link = Link::new().await?;
        let (mut opener, mut target) = link.connect().await?;
        link.links.set_both(1, 2, fault);
        target.write_all(b"small").await?;
        ensure!(receive(&mut opener).await? == b"small");
        opener.write_all(&vec![1; held_bytes]).await?;
        ensure!(tokio::time::timeout(IDLE_TIMEOUT, receive(&mut target)).await.is_err());
        link.links.heal();
        ensure!(!receive(&mut target).await?.is_empty());
    }
    Ok(())
}
