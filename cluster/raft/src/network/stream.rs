//! An authenticated connection that ends when its peer may no longer use it, or when it stalls.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};

use futures_util::future::MaybeDone;
use raftpool_ledger::cluster::BoxFuture;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tonic::transport::server::Connected;

use super::Connection;

pub(super) struct PeerStream<I> {
    stream: Box<dyn Connection>,
    /// Attached to each incoming request.
    info: I,
    closing: MaybeDone<BoxFuture<'static, io::ErrorKind>>,
}

impl<I> PeerStream<I> {
    /// Wraps `stream`, so that its I/O fails with the result of `closing`.
    pub(super) fn new(
        stream: Box<dyn Connection>,
        info: I,
        closing: impl Future<Output = io::ErrorKind> + Send + 'static,
    ) -> Self {
        Self { stream, info, closing: MaybeDone::Future(Box::pin(closing)) }
    }

    fn poll_open(&mut self, context: &mut Context<'_>) -> io::Result<()> {
        let _ = Pin::new(&mut self.closing).poll(context);
        match self.closing {
            MaybeDone::Done(kind) => Err(kind.into()),
            _ => Ok(()),
        }
    }
}

impl<I: Clone + Send + Sync + 'static> Connected for PeerStream<I> {
    type ConnectInfo = I;

    fn connect_info(&self) -> I {
        self.info.clone()
    }
}

impl<I: Unpin> AsyncRead for PeerStream<I> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.poll_open(context)?;
        Pin::new(&mut self.stream).poll_read(context, buffer)
    }
}

impl<I: Unpin> AsyncWrite for PeerStream<I> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.poll_open(context)?;
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.poll_open(context)?;
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.poll_open(context)?;
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}
