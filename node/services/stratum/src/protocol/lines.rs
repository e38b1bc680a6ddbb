//! Line framing over a byte stream, for every protocol that sends one message per line.
//!
//! Lines are UTF-8, but miners on old systems encode the rig name in their local code page. Such a
//! line is decoded byte by byte, which garbles the name but lets the miner work.

use std::future::poll_fn;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::task::{self, Poll, ready};

use bytes::{Buf, Bytes, BytesMut};
use futures_util::StreamExt;
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt};
use tokio::time::Instant;
use tokio_util::codec::{AnyDelimiterCodec, AnyDelimiterCodecError, FramedRead};

use crate::client::{Client, ShareResponse};
use crate::coin::Coin;
use crate::context::Context;
use crate::protocol::paced_lines::{LinePacing, PacedLines};
use crate::protocol::{Next, ProtocolSocket};
use crate::server::disconnect::{DisconnectReason, NOT_HTTP, NOT_TEXT, TLS_NOT_OFFERED, TOO_LONG};
use crate::server::handshake::TLS_HANDSHAKE;
use crate::server::proxy_header::{UNLISTED, is_header};

/// Initial size of a read buffer, enough for one request. It grows up to the line limit.
const READ_BYTES: usize = 512;
/// A write buffer larger than this is freed after use.
const WRITE_BYTES_KEPT: usize = 4 * 1024;

/// The session state of a line protocol. It performs no I/O: it consumes lines and produces bytes
/// to write.
pub trait LineSession<C: Coin>: Send {
    /// Returns whether the miner has completed the handshake and can receive jobs.
    fn is_ready(&self) -> bool;

    /// Returns a replacement session if the miner's first line belongs to another protocol.
    fn detect(&self, _first_line: &str) -> Option<Box<dyn LineSession<C>>> {
        None
    }

    /// Handles one line from the miner.
    fn line(&mut self, line: &str, context: &Context<C>, out: &mut BytesMut) -> Next;

    /// Writes the response to a share.
    fn response(&self, response: ShareResponse, out: &mut BytesMut);

    /// Writes a job. The first call follows the line that made the session ready, if there is a job, so a
    /// login response that contains the job can be written here.
    fn job(&mut self, job: &Arc<C::Job>, context: &Context<C>, out: &mut BytesMut);

    /// Writes remarks for the miner's owner. Called after jobs, because some miners treat every
    /// earlier line as a response.
    fn remarks(&mut self, _out: &mut BytesMut) {}

    /// See [`ProtocolSocket::sends_job_on_retarget`].
    fn sends_job_on_retarget(&self) -> bool {
        false
    }

    /// See [`ProtocolSocket::jobs_withdrawn`].
    fn jobs_withdrawn(&mut self, _context: &Context<C>, _out: &mut BytesMut) -> Next {
        Next::Continue
    }

    /// See [`ProtocolSocket::redirect`].
    fn redirect(&self, _context: &Context<C>, _out: &mut BytesMut) {}

    /// Writes a message that the miner responds to.
    fn ping(&self, out: &mut BytesMut);

    /// Writes the reason why the connection is about to be closed.
    fn close_message(&self, message: &str, out: &mut BytesMut);

    /// Returns the line pacing, once the miner is known to drop lines that arrive together.
    fn pacing(&self) -> Option<LinePacing> {
        None
    }
}

/// A line stream and its session.
pub(crate) struct Lines<C: Coin, S> {
    client: Arc<Client>,
    pub(crate) session: Box<dyn LineSession<C>>,
    /// Whether no non-blank line has been received yet.
    is_first: bool,
    lines: Reader<S>,
    pub(crate) out: BytesMut,
    /// Number of bytes at the start of `out` that a full socket has left over. They are already
    /// paced.
    unwritten: usize,
    /// Set for a miner that reads one line at a time.
    paced: Option<PacedLines>,
}

/// Splits a stream into lines.
pub(crate) type Reader<S> = FramedRead<S, AnyDelimiterCodec>;

/// The reason why no line could be read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ReadError {
    TooLong,
    /// The line is not text.
    Binary,
    /// The connection begins with a TLS handshake.
    Tls,
    /// The connection is closed.
    Ended,
}

/// Creates a reader for lines of at most `line_bytes_max` bytes.
pub(crate) fn reader<S: AsyncRead>(stream: S, line_bytes_max: usize, capacity: usize) -> Reader<S> {
    let end = || b"\n".to_vec();
    let codec = AnyDelimiterCodec::new_with_max_length(end(), end(), line_bytes_max);
    FramedRead::with_capacity(stream, codec, capacity)
}

/// Converts the reader's next item to a line without its terminator.
pub(crate) fn decode_frame(
    frame: Option<Result<Bytes, AnyDelimiterCodecError>>,
) -> Result<String, ReadError> {
    match frame {
        Some(Ok(line)) => decode_line(line.strip_suffix(b"\r").unwrap_or(&line)),
        Some(Err(AnyDelimiterCodecError::MaxChunkLengthExceeded)) => Err(ReadError::TooLong),
        Some(Err(AnyDelimiterCodecError::Io(_))) | None => Err(ReadError::Ended),
    }
}

fn is_http_request(line: &str) -> bool {
    matches!(line.rsplit_once(' '), Some((_, "HTTP/1.0" | "HTTP/1.1" | "HTTP/2.0")))
}

fn decode_line(line: &[u8]) -> Result<String, ReadError> {
    if let Ok(text) = std::str::from_utf8(line) {
        return Ok(text.to_owned());
    }
    // Accept invalid UTF-8 only if it looks like a complete message.
    let is_message =
        line.trim_ascii_start().starts_with(b"{") || line.windows(2).any(|pair| pair == b"~{");
    let is_whole = is_message && line.trim_ascii_end().ends_with(b"}");
    let is_control = |byte: &u8| byte.is_ascii_control() && *byte != b'\t';
    if is_whole && !line.iter().any(is_control) {
        Ok(line.iter().copied().map(char::from).collect())
    } else {
        Err(ReadError::Binary)
    }
}

impl<C: Coin, S: AsyncRead> Lines<C, S> {
    pub(crate) fn new(
        stream: S,
        client: Arc<Client>,
        session: Box<dyn LineSession<C>>,
        line_bytes_max: usize,
    ) -> Self {
        Self {
            client,
            session,
            is_first: true,
            lines: reader(stream, line_bytes_max, READ_BYTES),
            out: BytesMut::new(),
            unwritten: 0,
            paced: None,
        }
    }

    /// Handles one line from the miner.
    pub(crate) fn line(&mut self, line: &str, context: &Context<C>) -> Next {
        if self.is_first && !line.trim().is_empty() {
            self.is_first = false;
            if is_header(line.as_bytes()) {
                let remote = self.client.info.remote;
                context.shared.guard.note_proxy(remote, &UNLISTED);
                self.session.close_message(UNLISTED.to_miner, &mut self.out);
                return Next::Close(UNLISTED.reason);
            }
            if is_http_request(line) {
                self.session.close_message(NOT_HTTP, &mut self.out);
                return Next::Close(DisconnectReason::Http);
            }
            if let Some(session) = self.session.detect(line) {
                self.session = session;
            }
        }
        self.session.line(line, context, &mut self.out)
    }
}

impl<C: Coin, S: AsyncRead + AsyncWrite + Unpin> Lines<C, S> {
    fn poll_write(&mut self, cx: &mut task::Context<'_>) -> Poll<io::Result<()>> {
        let mut stream = Pin::new(self.lines.get_mut());
        loop {
            self.unwritten = self.out.len();
            if self.out.is_empty() {
                break;
            }
            match ready!(stream.as_mut().poll_write(cx, &self.out))? {
                0 => return Poll::Ready(Err(io::ErrorKind::WriteZero.into())),
                written if written == self.out.len() => self.out.clear(),
                written => self.out.advance(written),
            }
        }
        if self.out.capacity() > WRITE_BYTES_KEPT {
            self.out = BytesMut::new();
        }
        // TLS may hold output from an earlier call.
        stream.poll_flush(cx)
    }
}

impl<C: Coin, S: AsyncRead + AsyncWrite + Unpin + Send + 'static> ProtocolSocket<C>
    for Lines<C, S>
{
    type Input = Result<String, ReadError>;

    fn is_ready(&self) -> bool {
        self.session.is_ready()
    }

    fn poll_read(&mut self, cx: &mut task::Context<'_>) -> Poll<Self::Input> {
        let frame = self.lines.poll_next_unpin(cx);
        if self.is_first {
            // A TLS handshake contains a line feed only by chance.
            let first_byte = match &frame {
                Poll::Ready(Some(Ok(line))) => line.first(),
                _ => self.lines.read_buffer().first(),
            };
            if first_byte == Some(&TLS_HANDSHAKE) {
                return Poll::Ready(Err(ReadError::Tls));
            }
        }
        frame.map(decode_frame)
    }

    fn handle_input(&mut self, line: Self::Input, context: &Context<C>) -> Next {
        let (message, reason) = match line {
            Ok(line) => {
                let next = self.line(&line, context);
                if self.paced.is_none()
                    && let Some(pacing) = self.session.pacing()
                {
                    self.paced = Some(PacedLines::new(pacing, Instant::now()));
                }
                return next;
            }
            Err(ReadError::TooLong) => (TOO_LONG, DisconnectReason::Oversized),
            Err(ReadError::Binary) => (NOT_TEXT, DisconnectReason::Binary),
            Err(ReadError::Tls) => (TLS_NOT_OFFERED, DisconnectReason::TlsOnPlain),
            Err(ReadError::Ended) => return Next::Close(DisconnectReason::Client),
        };
        self.close_message(message);
        Next::Close(reason)
    }

    fn response(&mut self, response: ShareResponse) {
        self.session.response(response, &mut self.out);
    }

    fn job(&mut self, job: &Arc<C::Job>, context: &Context<C>) {
        match &mut self.paced {
            None => self.session.job(job, context, &mut self.out),
            Some(paced) => {
                let mut lines = BytesMut::new();
                self.session.job(job, context, &mut lines);
                if !lines.is_empty() {
                    paced.job(self.client.job_difficulty.load(Ordering::Relaxed), lines);
                }
            }
        }
        self.session.remarks(&mut self.out);
    }

    fn sends_job_on_retarget(&self) -> bool {
        self.session.sends_job_on_retarget()
    }

    fn jobs_withdrawn(&mut self, context: &Context<C>) -> Next {
        self.session.jobs_withdrawn(context, &mut self.out)
    }

    fn redirect(&mut self, context: &Context<C>) {
        self.session.redirect(context, &mut self.out);
    }

    fn ping(&mut self) {
        self.session.ping(&mut self.out);
    }

    fn close_message(&mut self, message: &str) {
        self.session.close_message(message, &mut self.out);
    }

    fn due(&self) -> Option<Instant> {
        self.paced.as_ref().and_then(PacedLines::due)
    }

    fn poll_flush(&mut self, cx: &mut task::Context<'_>) -> Poll<io::Result<()>> {
        if let Some(paced) = &mut self.paced {
            paced.others(self.out.split_off(self.unwritten));
            self.out.extend(paced.next(Instant::now()));
        }
        self.poll_write(cx)
    }

    async fn close(&mut self, _reason: DisconnectReason) {
        if let Some(paced) = &mut self.paced {
            self.out.extend_from_slice(&paced.rest());
        }
        // The miner may have closed first.
        let _ = poll_fn(|cx| self.poll_write(cx)).await;
        let _ = self.lines.get_mut().shutdown().await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_in_any_code_page_is_accepted_and_binary_is_rejected() {
        assert_eq!(decode_line("Гараж".as_bytes()), Ok("Гараж".to_owned()));
        let [garage, attic] = [&b"{\"\xc3\xe0\xf0\xe0\xe6\"}"[..], b"{\"\xd7\xe5\xf0\xe4\xe0\"} "];
        assert_ne!(decode_line(garage).unwrap(), decode_line(attic).unwrap());
        assert!(decode_line(b"shake~{\"work\":\"\xff\"}").is_ok());
        assert_eq!(decode_line(b"\x16\x03\x01\xff"), Err(ReadError::Binary));
        for binary in [&b"\xff"[..], b"submit~\xff", b"{\xff", b"{\"\xff\0\"}"] {
            assert_eq!(decode_line(binary), Err(ReadError::Binary), "{binary:?}");
        }
    }
}
