//! Streams snapshots between nodes.
//!
//! A transfer has an overall deadline and one per chunk. Without the first, a slow peer could block
//! the sender indefinitely. Without the second, a dead peer would block it until the overall
//! deadline.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::stream;
use raftpool_store::{SnapshotFiles, SnapshotReceiver, StateStore, StoreError, Vote};
use tokio::fs::File;
use tokio::io::AsyncReadExt;
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout};
use tonic::{Code, Request, Status, Streaming};

use super::channels::{Channels, PeerRpcError, Purpose};
use super::peer::snapshot_part::Part;
use super::{convert, envelope, peer};
use crate::error::chain;

const TRANSFER_TIMEOUT: Duration = Duration::from_secs(30 * 60);
const CHUNK_TIMEOUT: Duration = Duration::from_secs(10);
const CHUNK_BYTES_MAX: u64 = 1 << 20;
const CHUNK_BYTES_MIN: u64 = 4 << 10;

/// Sends a snapshot, and returns the receiver's vote once the snapshot is installed.
pub(super) async fn send(
    channels: &Channels,
    peer: (u64, &str),
    vote: &Vote,
    files: Arc<SnapshotFiles>,
    bytes_per_second: u64,
) -> Result<Vote, PeerRpcError> {
    let until = Instant::now() + TRANSFER_TIMEOUT;
    let link = channels.link(peer, Purpose::Snapshot, until).await?;
    let transfer_error = |reason: String| PeerRpcError::unresponsive(peer, &reason);
    let manifest = files.manifest_bytes();
    let manifest = manifest.map_err(|error| transfer_error(chain(&error)))?;
    let header =
        peer::SnapshotHeader { vote: convert::vote_bytes(vote), manifest: manifest.into() };
    // The bounded channel keeps file reads from running ahead of the peer.
    let (sender, receiver) = mpsc::channel(2);
    let parts = stream::unfold(receiver, |mut receiver| async {
        receiver.recv().await.map(|part| (part, receiver))
    });
    let mut request = Request::new(parts);
    envelope::set_route(&mut request, channels.identity(), peer.0);
    let mut client = link.client.clone();
    let mut call = std::pin::pin!(client.install_snapshot(request));
    let mut feed = std::pin::pin!(feed(files, header, bytes_per_second, sender));
    let mut is_fed = false;
    loop {
        tokio::select! {
            response = &mut call => {
                return match response {
                    Ok(response) => {
                        channels.record_response(&link);
                        convert::vote_of(&response.into_inner().vote)
                            .map_err(|status| transfer_error(status.message().to_owned()))
                    }
                    // The receiver's store did not accept the files.
                    Err(status) if status.code() == Code::Aborted => {
                        Err(PeerRpcError::Rejected(status.message().to_owned()))
                    }
                    Err(status) => Err(channels.on_error(&link, &status)),
                };
            }
            fed = &mut feed, if !is_fed => {
                is_fed = true;
                fed.map_err(transfer_error)?;
            }
            () = tokio::time::sleep_until(until) => {
                return Err(channels.on_timeout(&link, TRANSFER_TIMEOUT));
            }
        }
    }
}

/// Reads the files and sends them in chunks, within the rate limit. Returns `Ok` early if the
/// receiver is dropped, because the RPC then reports the error.
async fn feed(
    files: Arc<SnapshotFiles>,
    header: peer::SnapshotHeader,
    bytes_per_second: u64,
    sender: mpsc::Sender<peer::SnapshotPart>,
) -> Result<(), String> {
    let bytes_per_second = bytes_per_second.max(1);
    // Small enough that the receiver never waits long for the next chunk.
    let chunk_bytes = (bytes_per_second / 4).clamp(CHUNK_BYTES_MIN, CHUNK_BYTES_MAX);
    let send_part = async |part| {
        let part = peer::SnapshotPart { part: Some(part) };
        match timeout(CHUNK_TIMEOUT, sender.send(part)).await {
            Ok(sent) => Ok(sent.is_ok()),
            Err(_) => Err("the peer stopped accepting data".to_owned()),
        }
    };
    if !send_part(Part::Header(header)).await? {
        return Ok(());
    }
    let started = Instant::now();
    let mut sent = 0_u64;
    for (number, (path, size)) in files.files().into_iter().enumerate() {
        let failed = |error: std::io::Error| format!("cannot read {}: {error}", path.display());
        let mut file = File::open(&path).await.map_err(failed)?;
        let mut offset = 0;
        // An empty file is still sent as one chunk.
        loop {
            let length = chunk_bytes.min(size - offset);
            let mut data = vec![0; usize::try_from(length).unwrap_or_default()];
            file.read_exact(&mut data).await.map_err(failed)?;
            let checksum = crc32c::crc32c(&data);
            let chunk = peer::SnapshotChunk {
                file: u32::try_from(number).unwrap_or(u32::MAX),
                offset,
                data: Bytes::from(data),
                checksum,
            };
            if !send_part(Part::Chunk(chunk)).await? {
                return Ok(());
            }
            (offset, sent) = (offset + length, sent + length);
            let due_us = u128::from(sent) * 1_000_000 / u128::from(bytes_per_second);
            let due = Duration::from_micros(u64::try_from(due_us).unwrap_or(u64::MAX));
            tokio::time::sleep_until(started + due).await;
            if offset == size {
                break;
            }
        }
    }
    send_part(Part::End(peer::SnapshotEnd {})).await.map(drop)
}

/// Receives a snapshot, and returns the sender's vote and the verified files.
pub(super) async fn receive(
    state: &StateStore,
    parts: Streaming<peer::SnapshotPart>,
) -> Result<(Vote, SnapshotFiles), Status> {
    match timeout(TRANSFER_TIMEOUT, receive_parts(state, parts)).await {
        Ok(received) => received,
        Err(_) => Err(Status::deadline_exceeded("the snapshot transfer timed out")),
    }
}

async fn receive_parts(
    state: &StateStore,
    mut parts: Streaming<peer::SnapshotPart>,
) -> Result<(Vote, SnapshotFiles), Status> {
    let Part::Header(header) = next_part(&mut parts).await? else {
        return Err(Status::invalid_argument("a snapshot must begin with its header"));
    };
    let vote = convert::vote_of(&header.vote)?;
    let state = state.clone();
    let manifest = header.manifest;
    let mut receiver = blocking(move || state.receive_snapshot(&manifest)).await?;
    loop {
        match next_part(&mut parts).await? {
            Part::Chunk(chunk) => receiver = write_chunk(receiver, chunk).await?,
            Part::End(_) => break,
            Part::Header(_) => return Err(Status::invalid_argument("duplicate snapshot header")),
        }
    }
    Ok((vote, blocking(move || receiver.finish()).await?))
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

async fn next_part(parts: &mut Streaming<peer::SnapshotPart>) -> Result<Part, Status> {
    let part = match timeout(CHUNK_TIMEOUT, parts.message()).await {
        Ok(part) => part?,
        Err(_) => {
            return Err(Status::deadline_exceeded("timed out waiting for the next snapshot chunk"));
        }
    };
    let part = part.and_then(|part| part.part);
    part.ok_or_else(|| Status::invalid_argument("the snapshot stream ended prematurely"))
}

async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, StoreError> + Send + 'static,
) -> Result<T, Status> {
    match tokio::task::spawn_blocking(work).await {
        Ok(result) => result.map_err(|error| Status::aborted(chain(&error))),
        Err(_) => Err(Status::internal("panic while receiving a snapshot")),
    }
}
