//! One proxied connection, with a separate queue for each direction.

use std::io;
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;

use super::{Backend, Passage, Way, Ways, reset};

/// Maximum bytes per read.
const PIECE_BYTES: usize = 16 * 1024;
/// Maximum chunks in flight. Beyond that the sender blocks, as with a full TCP window.
const PIECES_MAX: usize = 64;

/// Forwards a connection from node `link.0` to node `link.1` until one end closes it or the link
/// breaks.
pub(super) async fn carry(ways: Ways, link: (u64, u64), incoming: TcpStream, backend: Backend) {
    let (from, to) = link;
    let there = ways.watch(from, to);
    let back = ways.watch(to, from);
    // Establishing a connection requires both directions.
    let opened = async {
        open(there.clone()).await;
        open(back.clone()).await;
    };
    tokio::select! {
        () = opened => {}
        () = broken(there.clone()) => return reset(incoming),
        () = broken(back.clone()) => return reset(incoming),
    }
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
    let carried = async {
        tokio::try_join!(
            pass(from_opener, to_target, there.clone(), ways.random(from, to)),
            pass(from_target, to_opener, back.clone(), ways.random(to, from)),
        )
    };
    tokio::select! {
        // An error in one direction ends both, because dropping the streams closes them.
        _ = carried => {}
        () = broken(there.clone()) => {}
        () = broken(back.clone()) => {}
    }
}

/// Forwards one direction of a connection until it ends.
async fn pass(
    mut reader: OwnedReadHalf,
    mut writer: OwnedWriteHalf,
    way: watch::Receiver<Way>,
    mut random: rand::rngs::StdRng,
) -> io::Result<()> {
    let (sender, mut receiver) = mpsc::channel::<(Instant, Vec<u8>)>(PIECES_MAX);
    let conditions = way.clone();
    let read = async move {
        let mut due = Instant::now();
        loop {
            let mut piece = vec![0; PIECE_BYTES];
            let count = reader.read(&mut piece).await?;
            if count == 0 {
                return Ok(());
            }
            piece.truncate(count);
            let latency: Duration = conditions.borrow().latency(&mut random);
            // Preserve the order of the bytes.
            due = due.max(Instant::now() + latency);
            if sender.send((due, piece)).await.is_err() {
                return Ok(());
            }
        }
    };
    let write = async move {
        while let Some((due, piece)) = receiver.recv().await {
            tokio::time::sleep_until(due).await;
            open(way.clone()).await;
            writer.write_all(&piece).await?;
        }
        open(way.clone()).await;
        writer.shutdown().await
    };
    tokio::try_join!(read, write).map(|_: ((), ())| ())
}

/// Waits until the link is open.
async fn open(mut way: watch::Receiver<Way>) {
    // The sender lives as long as any clone of `Links`.
    let _ = way.wait_for(|way| way.passage == Passage::Open).await;
}

/// Waits until the link is broken.
async fn broken(mut way: watch::Receiver<Way>) {
    let _ = way.wait_for(|way| way.passage == Passage::Broken).await;
}
