//! Sends entries to one follower without waiting for the response to each request.

use std::collections::VecDeque;
use std::time::Duration;

use futures_util::{Stream, StreamExt, TryFutureExt, stream};
use openraft::raft::{AppendEntriesRequest, AppendResult};
use prost::Message;
use raftpool_ledger::cluster::BoxStream;
use raftpool_store::{LogId, TypeConfig, Vote};
use tokio::sync::mpsc;
use tokio::time::Instant;
use tonic::{Response, Status};

use super::channels::Link;
use super::{Channels, PeerRpcError, Purpose, convert, peer};

/// Maximum number of requests without a response.
const WINDOW_REQUESTS_MAX: usize = 128;
/// No further request is sent while this many bytes are without a response.
const WINDOW_BYTES_MAX: usize = 8 << 20;

/// The parts of a request that are needed to interpret its response.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Sent {
    pub(crate) vote: Vote,
    pub(crate) previous: Option<LogId>,
    /// Equal to `previous` if the request has no entries.
    pub(crate) last: Option<LogId>,
}

impl Sent {
    pub(super) fn of(request: &AppendEntriesRequest<TypeConfig>) -> Self {
        let last = request.entries.last().map(|entry| entry.log_id).or(request.prev_log_id);
        Self { vote: request.vote, previous: request.prev_log_id, last }
    }
}

/// An open `StreamEntries` call. Dropping it cancels the call.
pub(super) struct Pipeline {
    link: Link,
    requests: mpsc::UnboundedSender<peer::AppendEntriesRequest>,
    responses: BoxStream<Result<peer::AppendEntriesResponse, Status>>,
    /// The requests without a response and their sizes, oldest first.
    window: VecDeque<(Sent, usize)>,
    window_bytes: usize,
    timeout: Duration,
    /// When the response to the oldest request is overdue.
    deadline: Instant,
}

impl Pipeline {
    /// Prepares the call. It fails once a response takes longer than `timeout` after the previous,
    /// unless its request is still being sent.
    pub(super) async fn open(
        channels: &Channels,
        peer: (u64, &str),
        timeout: Duration,
    ) -> Result<Self, PeerRpcError> {
        let deadline = Instant::now() + timeout;
        let link = channels.link(peer, Purpose::Replication, deadline).await?;
        // The window limits the queue.
        let (requests, mut queue) = mpsc::unbounded_channel();
        let queue = stream::poll_fn(move |context| queue.poll_recv(context));
        let mut client = link.client.clone();
        let request = channels.request(peer.0, queue);
        let call = async move { client.stream_entries(request).await.map(Response::into_inner) };
        let responses = Box::pin(call.try_flatten_stream());
        let window = VecDeque::new();
        Ok(Self { link, requests, responses, window, window_bytes: 0, timeout, deadline })
    }

    pub(super) fn send(&mut self, request: &AppendEntriesRequest<TypeConfig>) {
        if self.window.is_empty() {
            self.deadline = Instant::now() + self.timeout;
        }
        let message = convert::append_message(request);
        let bytes = message.encoded_len();
        self.window.push_back((Sent::of(request), bytes));
        self.window_bytes += bytes;
        // If the call has ended, the responses report why.
        let _ = self.requests.send(message);
    }

    /// Sends requests from `input` until the next response arrives. Returns `None` once the input
    /// has ended and every request has its response.
    pub(super) async fn next(
        &mut self,
        channels: &Channels,
        input: &mut stream::Fuse<impl Stream<Item = AppendEntriesRequest<TypeConfig>> + Unpin>,
    ) -> Result<Option<(Sent, AppendResult<TypeConfig>)>, PeerRpcError> {
        while !(input.is_done() && self.window.is_empty()) {
            let has_room =
                self.window.len() < WINDOW_REQUESTS_MAX && self.window_bytes < WINDOW_BYTES_MAX;
            tokio::select! {
                biased;
                response = self.responses.next() => {
                    let response = response.unwrap_or_else(|| Err(Status::aborted("the call ended")));
                    let matched = response.and_then(|response| self.match_request(response));
                    let matched = matched.map_err(|status| channels.on_error(&self.link, &status))?;
                    channels.record_response(&self.link);
                    return Ok(Some(matched));
                }
                request = input.next(), if has_room && !input.is_done() => {
                    if let Some(request) = request {
                        self.send(&request);
                    }
                }
                () = self.link.until_overdue(self.deadline), if !self.window.is_empty() => {
                    return Err(channels.on_timeout(&self.link, self.timeout));
                }
            }
        }
        Ok(None)
    }

    fn match_request(
        &mut self,
        response: peer::AppendEntriesResponse,
    ) -> Result<(Sent, AppendResult<TypeConfig>), Status> {
        let oldest = self.window.pop_front();
        let (sent, bytes) = oldest.ok_or_else(|| Status::internal("a response has no request"))?;
        self.window_bytes -= bytes;
        self.deadline = Instant::now() + self.timeout;
        Ok((sent, convert::append_response(sent, response)?))
    }
}
