//! A TCP connection that can move to another runtime, and that fails once its client stops reading.
//!
//! A socket's readiness is reported by the runtime with which it is registered. A miner whose
//! upgraded connection stayed with the listener's runtime would wait behind every visitor.

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio::runtime::{self, Handle};
use tokio::time::{Sleep, sleep};

use super::requests::{OpenRequest, OpenRequests, STALL_TIMEOUT};

/// Moves to the first other runtime that polls it, and stays there.
pub(super) struct Socket {
    /// `None` after a failed move.
    stream: Option<TcpStream>,
    /// `None` once it has moved.
    accepted_by: Option<runtime::Id>,
    open: OpenRequests,
    /// Set while a write waits for the client, because the response is then still in progress.
    blocked: Option<(OpenRequest, Pin<Box<Sleep>>)>,
}

impl Socket {
    /// Wraps a stream of the current runtime.
    pub(super) fn new(stream: TcpStream, open: OpenRequests) -> Self {
        Self {
            stream: Some(stream),
            accepted_by: Some(Handle::current().id()),
            open,
            blocked: None,
        }
    }

    /// Passes on the result of a write, unless the client has stalled.
    fn track(
        &mut self,
        written: Poll<io::Result<usize>>,
        context: &mut Context<'_>,
    ) -> Poll<io::Result<usize>> {
        if written.is_ready() {
            self.blocked = None;
            return written;
        }
        let block = || (self.open.begin(), Box::pin(sleep(STALL_TIMEOUT)));
        let (_, deadline) = self.blocked.get_or_insert_with(block);
        ready!(deadline.as_mut().poll(context));
        // The kernel would otherwise keep the unsent bytes after the close.
        self.stream()?.set_zero_linger()?;
        Poll::Ready(Err(io::ErrorKind::TimedOut.into()))
    }

    fn stream(&mut self) -> io::Result<Pin<&mut TcpStream>> {
        let is_left = |id: &mut runtime::Id| Handle::try_current().is_ok_and(|it| it.id() != *id);
        if self.accepted_by.take_if(is_left).is_some()
            && let Some(stream) = self.stream.take()
        {
            self.stream = Some(TcpStream::from_std(stream.into_std()?)?);
        }
        self.stream.as_mut().map(Pin::new).ok_or_else(|| io::ErrorKind::NotConnected.into())
    }
}

impl AsyncRead for Socket {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.stream()?.poll_read(context, buffer)
    }
}

impl AsyncWrite for Socket {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let written = self.stream()?.poll_write(context, bytes);
        self.track(written, context)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let written = self.stream()?.poll_write_vectored(context, slices);
        self.track(written, context)
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    /// A TCP stream has no buffer of its own.
    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.stream()?.poll_shutdown(context)
    }
}
