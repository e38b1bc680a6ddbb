//! Counts the requests in progress on a connection. One that has none is idle.
//!
//! A response whose client has stopped reading ends after [`STALL_TIMEOUT`].

use std::cell::Cell;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use axum::body::{Body, Bytes};
use hyper::body::{Frame, SizeHint};
use raftpool_net::limit::Permit;
use tokio::sync::watch;
use tokio::time::Instant;

/// How long a response may wait for its client to read. An event stream's backlog is about as long.
pub(super) const STALL_TIMEOUT: Duration = Duration::from_secs(60);
/// Maximum size of a response chunk in HTTP/2. If the body were handed over at once, it would
/// count as sent before the client had read it.
const CHUNK_BYTES_MAX: usize = 16 * 1024;

tokio::task_local! {
    /// When the task's response yielded a chunk, unless the next one has been requested since.
    static UNREAD_SINCE: Cell<Option<Instant>>;
}

/// Runs the task of an HTTP/2 request until it ends or its client stalls.
///
/// Such a client withholds the stream's window, while the socket and the pings keep working. hyper
/// then stops polling the body, which therefore cannot end by itself.
pub(super) async fn until_stalled(request: impl Future<Output = ()>) {
    let stalled = async {
        let mut unread_for = Duration::ZERO;
        while unread_for < STALL_TIMEOUT {
            tokio::time::sleep(STALL_TIMEOUT.saturating_sub(unread_for)).await;
            let since = UNREAD_SINCE.with(Cell::get);
            unread_for = since.map_or(Duration::ZERO, |since| since.elapsed());
        }
    };
    let either = async {
        tokio::select! {
            biased;
            () = request => {}
            () = stalled => {}
        }
    };
    UNREAD_SINCE.scope(Cell::new(None), either).await;
}

/// Does nothing outside [`until_stalled`].
fn set_unread_since(since: Option<Instant>) {
    let _ = UNREAD_SINCE.try_with(|cell| cell.set(since));
}

/// Counts a connection's open requests, including those whose response is still being sent.
#[derive(Clone, Default)]
pub(super) struct OpenRequests(Arc<watch::Sender<usize>>);

/// Counts as an open request until dropped.
pub(super) struct OpenRequest(OpenRequests);

impl OpenRequests {
    pub(super) fn is_empty(&self) -> bool {
        *self.0.borrow() == 0
    }

    pub(super) fn begin(&self) -> OpenRequest {
        self.0.send_modify(|open| *open += 1);
        OpenRequest(self.clone())
    }

    /// Waits until no request has been open for `time`.
    pub(super) async fn idle_for(&self, time: Duration) {
        let mut open = self.0.subscribe();
        loop {
            let is_idle = *open.borrow_and_update() == 0;
            let changed = open.changed();
            if !is_idle {
                // Cannot fail, because `self` holds the sender.
                let _ = changed.await;
            } else if tokio::time::timeout(time, changed).await.is_err() {
                return;
            }
        }
    }
}

impl Drop for OpenRequest {
    fn drop(&mut self) {
        self.0.0.send_modify(|open| *open -= 1);
    }
}

/// A response body that keeps its request open until it is fully sent.
pub(super) struct CountedBody {
    body: Body,
    /// Data from `body` that has not been yielded yet.
    buffered: Bytes,
    chunk_bytes_max: usize,
    _open_request: OpenRequest,
    _permit: Option<Permit>,
}

impl CountedBody {
    pub(super) fn new(body: Body, request: OpenRequest) -> Self {
        let (buffered, chunk_bytes_max) = (Bytes::new(), usize::MAX);
        Self { body, buffered, chunk_bytes_max, _open_request: request, _permit: None }
    }

    /// Prepares the body for a connection that several requests share.
    pub(super) fn multiplexed(self, permit: Option<Permit>) -> Self {
        Self { chunk_bytes_max: CHUNK_BYTES_MAX, _permit: permit, ..self }
    }
}

impl hyper::body::Body for CountedBody {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        set_unread_since(None);
        if self.buffered.is_empty() {
            let Some(frame) = ready!(Pin::new(&mut self.body).poll_frame(context)?) else {
                return Poll::Ready(None);
            };
            match frame.into_data() {
                Ok(data) => self.buffered = data,
                Err(trailers) => return Poll::Ready(Some(Ok(trailers))),
            }
        }
        let length = self.buffered.len().min(self.chunk_bytes_max);
        let chunk = self.buffered.split_to(length);
        set_unread_since(Some(Instant::now()));
        Poll::Ready(Some(Ok(Frame::data(chunk))))
    }

    fn is_end_stream(&self) -> bool {
        self.buffered.is_empty() && self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        let remaining = self.body.size_hint().exact();
        remaining.map_or_else(SizeHint::default, |bytes| {
            SizeHint::with_exact(bytes + self.buffered.len() as u64)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn connection_is_idle_only_without_open_requests() {
        let open = OpenRequests::default();
        let time = Duration::from_secs(10);
        let request = open.begin();
        let idle = tokio::time::timeout(time * 10, open.idle_for(time));
        assert!(idle.await.is_err());
        drop(request);
        assert!(tokio::time::timeout(time * 2, open.idle_for(time)).await.is_ok());
    }

    #[tokio::test]
    async fn request_stays_open_until_last_chunk_is_read() {
        use futures_util::StreamExt;

        let text = vec![7; 2 * CHUNK_BYTES_MAX + 1];
        let open = OpenRequests::default();
        let response = CountedBody::new(Body::from(text.clone()), open.begin()).multiplexed(None);
        let whole = Some(text.len() as u64);
        assert_eq!(hyper::body::Body::size_hint(&response).exact(), whole);
        let mut chunks = Body::new(response).into_data_stream();
        let mut received = Vec::new();
        for _ in 0..3 {
            assert!(!open.is_empty());
            received.extend(chunks.next().await.unwrap().unwrap());
        }
        assert_eq!(received, text);
        assert!(chunks.next().await.is_none());
        drop(chunks);
        assert!(open.is_empty());
    }
}
