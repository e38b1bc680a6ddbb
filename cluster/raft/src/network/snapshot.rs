//! Streams snapshots between nodes.
//!
//! A transfer may take any time, and ends only if one chunk takes too long. The receiver keeps what it
//! has got and lists it before the next transfer, which therefore resumes.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::{Stream, StreamExt, TryStreamExt, stream};
use raftpool_store::{
    FailStop, HeldFiles, SnapshotFiles, SnapshotReceiver, SnapshotSender, StateStore, StoreError,
    Vote, is_damage,
};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, sleep_until, timeout};
use tonic::{Code, Status, Streaming};

use super::channels::{Channels, PeerRpcError, Purpose};
use super::peer::snapshot_part::Part;
use super::{PeerClient, convert, peer};
use crate::error::chain;

/// Timeout for one chunk. The next transfer resumes a failed one.
const CHUNK_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a sender waits for the receiver to verify and install the files. If that takes longer, the
/// receiver continues, and the next transfer has nothing to send.
const INSTALL_TIMEOUT: Duration = Duration::from_secs(30 * 60);
/// How long a sender waits for room. HTTP/2 grants it for many chunks at once, and the receiver and
/// the keep-alive notice a dead link sooner.
const WINDOW_TIMEOUT: Duration = Duration::from_secs(5 * 60);
/// Only whole chunks are kept, so a link must carry one within [`CHUNK_TIMEOUT`]: 26 kbit/s.
const CHUNK_BYTES_MAX: usize = 32 << 10;
/// Files are read and paced in larger steps, because a timer for each chunk would limit the rate.
const READ_BYTES_MAX: u64 = 1 << 20;
const READ_BYTES_MIN: u64 = 4 << 10;

/// A snapshot on its way out.
pub(crate) struct Outgoing {
    pub(crate) files: Arc<SnapshotFiles>,
    pub(crate) bytes_per_second: u64,
    /// Learns of damage to the files. `None` for those of a backup.
    pub(crate) fail_stop: Option<Arc<FailStop>>,
}

impl Outgoing {
    /// Returns the messages for a receiver that has `held`, within the rate limit.
    pub(crate) fn into_parts(
        self,
        vote: Bytes,
        held: HeldFiles,
    ) -> impl Stream<Item = Result<peer::SnapshotPart, Status>> + Send + use<> {
        let Self { files, bytes_per_second, fail_stop } = self;
        let bytes_per_second = bytes_per_second.max(1);
        // Small enough that the receiver never waits long for the next chunk.
        let read_bytes = (bytes_per_second / 4).clamp(READ_BYTES_MIN, READ_BYTES_MAX);
        let header = files.manifest_bytes().map_err(status_of);
        let header =
            header.map(|it| Part::Header(peer::SnapshotHeader { vote, manifest: it.into() }));
        let start = (SnapshotSender::new(files, held), fail_stop, Instant::now());
        let chunks = stream::try_unfold(start, move |(mut sender, fail_stop, due)| async move {
            sleep_until(due).await;
            let due = Instant::now();
            blocking(move || {
                let chunk = sender.next_chunk(read_bytes);
                if let (Err(error), Some(fail_stop)) = (&chunk, &fail_stop) {
                    fail_stop.observe(error);
                }
                Ok(chunk?.map(|chunk| {
                    let pause_us = chunk.data.len() as u64 * 1_000_000 / bytes_per_second;
                    let parts = split(chunk.position, chunk.offset, chunk.data.into());
                    let due = due + Duration::from_micros(pause_us);
                    (stream::iter(parts).map(Ok), (sender, fail_stop, due))
                }))
            })
            .await
        });
        let end = stream::iter([Ok(Part::End(peer::SnapshotEnd {}))]);
        let parts = stream::iter([header]).chain(chunks.try_flatten()).chain(end);
        parts.map_ok(|part| peer::SnapshotPart { part: Some(part) })
    }
}

/// Splits a part of the file at `position` into chunks. An empty file has one.
fn split(position: usize, mut offset: u64, mut rest: Bytes) -> Vec<Part> {
    let file = u32::try_from(position).unwrap_or(u32::MAX);
    let mut parts = Vec::new();
    while parts.is_empty() || !rest.is_empty() {
        let length = rest.len().min(CHUNK_BYTES_MAX);
        let data = rest.split_to(length);
        let checksum = crc32c::crc32c(&data);
        parts.push(Part::Chunk(peer::SnapshotChunk { file, offset, checksum, data }));
        offset += length as u64;
    }
    parts
}

/// Sends a snapshot, and returns the receiver's vote once the snapshot is installed.
pub(super) async fn send(
    channels: &Channels,
    peer: (u64, &str),
    vote: &Vote,
    outgoing: Outgoing,
) -> Result<Vote, PeerRpcError> {
    let request = peer::ListHeldFilesRequest {};
    let method = PeerClient::list_held_files;
    let held = channels.call(peer, Purpose::Snapshot, CHUNK_TIMEOUT, request, method);
    let held = held_files_of(held.await?.files);
    let link = channels.link(peer, Purpose::Snapshot, Instant::now() + CHUNK_TIMEOUT).await?;
    let fail_stop = outgoing.fail_stop.clone();
    // The bounded channel keeps file reads from running ahead of the peer.
    let (sender, mut receiver) = mpsc::channel(2);
    let request = channels.request(peer.0, stream::poll_fn(move |cx| receiver.poll_recv(cx)));
    let mut client = link.client.clone();
    let feed = async {
        let mut parts = pin!(outgoing.into_parts(convert::vote_bytes(vote), held));
        while let Some(part) = parts.next().await {
            let part = match part {
                Ok(part) => part,
                Err(status) => return PeerRpcError::NotSent(status.message().to_owned()),
            };
            match timeout(WINDOW_TIMEOUT, sender.send(part)).await {
                Ok(Ok(())) => {}
                // The call reports why.
                Ok(Err(_)) => break,
                Err(_) => return channels.on_timeout(&link, WINDOW_TIMEOUT),
            }
        }
        drop(sender);
        sleep(INSTALL_TIMEOUT).await;
        channels.on_timeout(&link, INSTALL_TIMEOUT)
    };
    let response = tokio::select! {
        response = client.install_snapshot(request) => response,
        error = feed => return Err(error),
    };
    match response {
        Ok(response) => {
            channels.record_response(&link);
            let vote = convert::vote_of(&response.into_inner().vote);
            vote.map_err(|status| PeerRpcError::unresponsive(peer, status.message()))
        }
        Err(status) if status.code() == Code::Aborted => {
            fail_stop.inspect(|fail_stop| fail_stop.request_scrub());
            Err(PeerRpcError::Rejected(status.message().to_owned()))
        }
        Err(status) => Err(channels.on_error(&link, &status)),
    }
}

/// Requests a snapshot that covers the entry at `index_min`.
pub(crate) async fn fetch(
    channels: &Channels,
    peer: (u64, &str),
    index_min: u64,
    held: HeldFiles,
) -> Result<Streaming<peer::SnapshotPart>, PeerRpcError> {
    let request = peer::FetchSnapshotRequest { index_min, held_files: held_file_messages(held) };
    channels.call(peer, Purpose::Snapshot, CHUNK_TIMEOUT, request, PeerClient::fetch_snapshot).await
}

pub(crate) async fn held_files(state: &StateStore) -> Result<HeldFiles, Status> {
    let state = state.clone();
    blocking(move || Ok(state.held_files())).await
}

pub(super) fn held_file_messages(held: HeldFiles) -> Vec<peer::HeldFile> {
    held.into_iter().map(|(blake3, bytes)| peer::HeldFile { blake3, bytes }).collect()
}

pub(super) fn held_files_of(messages: Vec<peer::HeldFile>) -> HeldFiles {
    messages.into_iter().map(|file| (file.blake3, file.bytes)).collect()
}

/// The messages of an incoming snapshot.
pub(crate) trait Parts: Stream<Item = Result<peer::SnapshotPart, Status>> + Unpin {}

impl<S: Stream<Item = Result<peer::SnapshotPart, Status>> + Unpin> Parts for S {}

pub(crate) async fn receive_header(parts: &mut impl Parts) -> Result<peer::SnapshotHeader, Status> {
    match next_part(parts).await? {
        Part::Header(header) => Ok(header),
        _ => Err(Status::invalid_argument("a snapshot must begin with its header")),
    }
}

/// Receives what follows the header, and returns the verified files. The caller must hold
/// `RaftNode::receiving`.
pub(crate) async fn receive_files(
    state: &StateStore,
    manifest: Bytes,
    mut parts: impl Parts,
) -> Result<SnapshotFiles, Status> {
    let state = state.clone();
    let mut receiver = blocking(move || state.receive_snapshot(&manifest)).await?;
    loop {
        match next_part(&mut parts).await? {
            Part::Chunk(chunk) => receiver = write_chunk(receiver, chunk).await?,
            Part::End(_) => return blocking(move || receiver.finish()).await,
            Part::Header(_) => return Err(Status::invalid_argument("duplicate snapshot header")),
        }
    }
}

async fn write_chunk(
    mut receiver: SnapshotReceiver,
    chunk: peer::SnapshotChunk,
) -> Result<SnapshotReceiver, Status> {
    if crc32c::crc32c(&chunk.data) != chunk.checksum {
        return Err(Status::invalid_argument("a snapshot chunk was corrupted in transit"));
    }
    blocking(move || {
        let file = usize::try_from(chunk.file).unwrap_or(usize::MAX);
        receiver.write(file, chunk.offset, &chunk.data)?;
        Ok(receiver)
    })
    .await
}

async fn next_part(parts: &mut impl Parts) -> Result<Part, Status> {
    let part = timeout(CHUNK_TIMEOUT, parts.try_next()).await;
    let timed_out = |_| Status::deadline_exceeded("timed out waiting for the next snapshot chunk");
    let part = part.map_err(timed_out)??.and_then(|part| part.part);
    part.ok_or_else(|| Status::invalid_argument("the snapshot stream ended prematurely"))
}

/// Runs an operation of the store on a blocking thread.
pub(crate) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, StoreError> + Send + 'static,
) -> Result<T, Status> {
    match tokio::task::spawn_blocking(work).await {
        Ok(result) => result.map_err(status_of),
        Err(_) => Err(Status::internal("panic while transferring a snapshot")),
    }
}

/// [`Code::Aborted`] blames the snapshot's content, and [`Code::FailedPrecondition`] this node.
fn status_of(error: StoreError) -> Status {
    if is_damage(&error) || matches!(error, StoreError::Snapshot { .. }) {
        Status::aborted(chain(&error))
    } else {
        Status::failed_precondition(chain(&error))
    }
}
