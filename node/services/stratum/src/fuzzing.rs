//! Entry points for fuzz targets: the parsers that all coins share, and clients without sockets.
//! Not part of the crate's public API.
//!
//! Each target panics if an invariant is violated, and returns a short description of the outcome,
//! so that the fuzzer can distinguish new outcomes from known ones.

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::task::{self, Poll};

use futures_util::{FutureExt, StreamExt};
use tokio::io::{AsyncRead, Empty, ReadBuf, empty};
use tokio::sync::mpsc;

use crate::abuse::eviction::Ticket;
use crate::protocol::lines::{Lines, ReadError, decode_frame, reader};
use crate::server::proxy_header;
use crate::{Client, Coin, ConnectionInfo, Context, LineSession, Next, ShareResponse};

/// Maximum line length in the `lines` target.
const LINE_BYTES_MAX: usize = 256;

/// A reader that returns its bytes in chunks, like a network.
struct ChunkedReader(VecDeque<Vec<u8>>);

impl AsyncRead for ChunkedReader {
    fn poll_read(
        mut self: Pin<&mut Self>,
        _: &mut task::Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<std::io::Result<()>> {
        if let Some(piece) = self.0.front_mut() {
            let size = piece.len().min(buffer.remaining());
            buffer.put_slice(&piece[..size]);
            piece.drain(..size);
            if piece.is_empty() {
                self.0.pop_front();
            }
        }
        Poll::Ready(Ok(()))
    }
}

/// Reads lines as a connection does, until the first error.
fn read_lines(pieces: VecDeque<Vec<u8>>) -> (Vec<String>, &'static str) {
    let mut reader = reader(ChunkedReader(pieces), LINE_BYTES_MAX, 16);
    let mut lines = Vec::new();
    loop {
        match decode_frame(reader.next().now_or_never().expect("the reader is ready")) {
            Ok(line) => {
                assert!(line.chars().count() <= LINE_BYTES_MAX && !line.contains('\n'));
                lines.push(line);
            }
            Err(ReadError::TooLong) => return (lines, "oversized"),
            Err(ReadError::Binary | ReadError::Tls) => return (lines, "binary"),
            Err(ReadError::Ended) => return (lines, "end"),
        }
    }
}

/// Checks that the line codec is independent of chunk boundaries. The first byte sets the chunk
/// size.
pub fn lines(data: &[u8]) -> String {
    let (size, data) = data.split_first().unwrap_or((&1, &[]));
    let size = usize::from(*size % 64) + 1;
    let pieces = data.chunks(size).map(<[u8]>::to_vec).collect();
    let cut = read_lines(pieces);
    let whole = read_lines(VecDeque::from([data.to_vec()]));
    assert_eq!(cut.0, whole.0, "in pieces of {size}");
    let short = |text: &String| text.len().min(3);
    format!("{} {:?}", cut.1, cut.0.iter().map(short).take(4).collect::<Vec<_>>())
}

/// Checks that the PROXY protocol v2 parser reads the header and nothing after it.
pub fn proxy_header(data: &[u8]) -> String {
    let mut rest = data;
    let read = proxy_header::read(&mut rest);
    let read = read.now_or_never().expect("the reader is ready");
    let consumed = data.len() - rest.len();
    match read {
        Ok(source) => {
            let length = usize::from(u16::from_be_bytes([data[14], data[15]]));
            assert_eq!(consumed, 16 + length, "read to its own end");
            if let Some(SocketAddr::V4(source)) = source {
                assert_eq!(source.ip().octets(), data[16..20]);
                assert_eq!(source.port().to_be_bytes(), data[24..26]);
            }
            if let Some(SocketAddr::V6(source)) = source {
                assert_eq!(source.ip().octets(), data[16..32]);
                assert_eq!(source.port().to_be_bytes(), data[48..50]);
            }
            format!("{:?}", source.map(|source| source.is_ipv4()))
        }
        Err(reason) => {
            assert!(consumed <= 16 + raftpool_net::proxy::REST_BYTES_MAX);
            reason.label().to_owned()
        }
    }
}

/// A client without a socket.
pub struct DetachedClient {
    pub client: Arc<Client>,
    responses: mpsc::UnboundedReceiver<ShareResponse>,
}

impl DetachedClient {
    pub fn new<C: Coin>(context: &Context<C>) -> Self {
        let info = ConnectionInfo {
            remote: SocketAddr::from(([127, 0, 0, 1], 1)),
            is_encrypted: false,
            port_options: Arc::default(),
            ticket: Ticket::new(u64::MAX, context.shared.limits.clone()),
        };
        let (client, responses) = Client::new(context.unique_number(), info, 1);
        Self { client, responses }
    }

    /// Waits for the response to a pending share; `None` if no share is pending.
    pub async fn next_response(&mut self) -> Option<ShareResponse> {
        if self.client.shares_in_flight() == 0 {
            return None;
        }
        let response = self.responses.recv().await.expect("the miner is alive");
        self.client.in_flight.fetch_sub(1, Ordering::Relaxed);
        Some(response)
    }
}

/// A line session without a stream and without pacing.
pub struct DetachedLines<C: Coin>(Lines<C, Empty>);

impl<C: Coin> DetachedLines<C> {
    pub fn new(client: Arc<Client>, session: Box<dyn LineSession<C>>) -> Self {
        Self(Lines::new(empty(), client, session, LINE_BYTES_MAX))
    }

    pub fn is_ready(&self) -> bool {
        self.0.session.is_ready()
    }

    pub fn line(&mut self, line: &str, context: &Context<C>) -> Next {
        self.0.line(line, context)
    }

    pub fn response(&mut self, response: ShareResponse) {
        self.0.session.response(response, &mut self.0.out);
    }

    pub fn job(&mut self, job: &Arc<C::Job>, context: &Context<C>) {
        self.0.session.job(job, context, &mut self.0.out);
        self.0.session.remarks(&mut self.0.out);
    }

    /// Returns the output written since the last call.
    pub fn take_output(&mut self) -> String {
        String::from_utf8(self.0.out.split().to_vec()).expect("lines are text")
    }
}
