//! Responses of any length, with one JSON value per line.

use std::io;
use std::ops::ControlFlow;
use std::sync::Arc;

use axum::body::{Body, Bytes};
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Response};
use raftpool_ledger::cluster::{ReadError, read};
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{Cluster, StateError};
use serde::Serialize;
use tokio::sync::mpsc;
use tokio::task::JoinHandle;

/// Size at which buffered lines are sent as a chunk.
const CHUNK_BYTES: usize = 64 * 1024;
/// Number of chunks buffered for a slow client before the read blocks.
const CHUNKS_BUFFERED: usize = 8;

/// Sends a row, and breaks if the client has disconnected.
pub(crate) type Emit<'a, T> = &'a mut dyn FnMut(T) -> ControlFlow<()>;

/// Streams the rows that `query` emits. They come from one consistent view, which is held until the
/// last is written. A failure aborts the response, so that a part is not mistaken for the whole.
pub(crate) fn stream<T: Serialize + 'static>(
    cluster: Arc<dyn Cluster>,
    query: impl FnOnce(&LedgerView<'_>, Emit<'_, T>) -> Result<(), StateError> + Send + 'static,
) -> Response {
    let (sender, receiver) = mpsc::channel(CHUNKS_BUFFERED);
    let reading = tokio::task::spawn_blocking(move || {
        let mut lines = LineWriter { sender, buffer: Vec::new() };
        read(cluster.as_ref(), |state| {
            query(&LedgerView::new(state), &mut |row: T| lines.write(&row))
        })?;
        // A failure only means that the client has disconnected.
        let _ = lines.flush();
        Ok(())
    });
    let chunks = futures_util::stream::unfold((receiver, Some(reading)), next_chunk);
    ([(CONTENT_TYPE, "application/x-ndjson")], Body::from_stream(chunks)).into_response()
}

/// The queued chunks, and the task that produces them until it has been joined.
type Chunks = (mpsc::Receiver<Bytes>, Option<JoinHandle<Result<(), ReadError>>>);

async fn next_chunk((mut receiver, reading): Chunks) -> Option<(io::Result<Bytes>, Chunks)> {
    if let Some(chunk) = receiver.recv().await {
        return Some((Ok(chunk), (receiver, reading)));
    }
    let error = match reading?.await {
        Ok(Ok(())) => return None,
        Ok(Err(error)) => io::Error::other(error),
        Err(error) => io::Error::other(error),
    };
    tracing::error!(%error, "cannot read the ledger for a streamed response");
    Some((Err(error), (receiver, None)))
}

struct LineWriter {
    sender: mpsc::Sender<Bytes>,
    buffer: Vec<u8>,
}

impl LineWriter {
    fn write(&mut self, row: &impl Serialize) -> ControlFlow<()> {
        if serde_json::to_writer(&mut self.buffer, row).is_err() {
            return ControlFlow::Break(());
        }
        self.buffer.push(b'\n');
        if self.buffer.len() < CHUNK_BYTES { ControlFlow::Continue(()) } else { self.flush() }
    }

    /// Sends the buffered lines. Breaks if the client has disconnected.
    fn flush(&mut self) -> ControlFlow<()> {
        let chunk = Bytes::from(std::mem::take(&mut self.buffer));
        match self.sender.blocking_send(chunk) {
            Ok(()) => ControlFlow::Continue(()),
            Err(_) => ControlFlow::Break(()),
        }
    }
}
