//! One proxied connection, with a separate queue for each direction.

use std::io;
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;

use super::{Backend, Links, ProxyLink, reset};

/// Maximum bytes per read.
const CHUNK_BYTES: usize = 16 * 1024;
/// Maximum chunks in flight. Beyond that the sender blocks, as with a full TCP window.
const CHUNKS_MAX: usize = 64;
/// The largest chunk that passes a link which drops large packets.
const SMALL_BYTES_MAX: usize = 1_400;

/// Forwards a connection from node `link.0` to node `link.1` until one end closes it.
pub(super) async fn forward_connection(
    links: Links,
    link: (u64, u64),
    incoming: TcpStream,
    backend: Backend,
) {
    let (from, to) = link;
    let outbound = links.watch(from, to);
    let inbound = links.watch(to, from);
    // Establishing a connection requires both directions.
    wait_open(outbound.clone(), true, 0).await;
    wait_open(inbound.clone(), false, 0).await;
    let outgoing = match backend() {
        Some(address) => TcpStream::connect(address).await,
        None => Err(io::ErrorKind::ConnectionRefused.into()),
    };
    let Ok(outgoing) = outgoing else {
        return reset(incoming);
    };
    // Disable Nagle's algorithm. A failure only makes the test slower.
    let _ = (incoming.set_nodelay(true), outgoing.set_nodelay(true));
    let (from_opener, to_opener) = incoming.into_split();
    let (from_target, to_target) = outgoing.into_split();
    // An error in one direction ends both, because dropping the streams closes them.
    let _ = tokio::try_join!(
        forward_bytes(from_opener, to_target, outbound, true),
        forward_bytes(from_target, to_opener, inbound, false),
    );
}

/// Forwards one direction of a connection until it ends.
async fn forward_bytes(
    mut reader: OwnedReadHalf,
    mut writer: OwnedWriteHalf,
    link: watch::Receiver<ProxyLink>,
    is_from_opener: bool,
) -> io::Result<()> {
    let (sender, mut receiver) = mpsc::channel::<(Instant, Vec<u8>)>(CHUNKS_MAX);
    let conditions = link.clone();
    let read = async move {
        let mut due = Instant::now();
        loop {
            let mut chunk = vec![0; CHUNK_BYTES];
            let count = reader.read(&mut chunk).await?;
            if count == 0 {
                return Ok(());
            }
            chunk.truncate(count);
            let latency = Duration::from_millis(conditions.borrow().delay_ms);
            // Preserve the order of the bytes.
            due = due.max(Instant::now() + latency);
            if sender.send((due, chunk)).await.is_err() {
                return Ok(());
            }
        }
    };
    let write = async move {
        while let Some((due, chunk)) = receiver.recv().await {
            tokio::time::sleep_until(due).await;
            wait_open(link.clone(), is_from_opener, chunk.len()).await;
            writer.write_all(&chunk).await?;
        }
        wait_open(link.clone(), is_from_opener, 0).await;
        writer.shutdown().await
    };
    tokio::try_join!(read, write).map(|_: ((), ())| ())
}

/// Waits until the link is open for a chunk of this size.
async fn wait_open(mut link: watch::Receiver<ProxyLink>, is_from_opener: bool, bytes: usize) {
    let holds = |link: &ProxyLink| {
        link.is_held
            || link.is_port_closed && is_from_opener
            || link.drops_large_packets && bytes > SMALL_BYTES_MAX
    };
    // The sender lives as long as any clone of `Links`.
    let _ = link.wait_for(|link| !holds(link)).await;
}
