//! Requests between nodes, for listing the segments that a node holds and for reading files.

use std::collections::BTreeMap;
use std::os::unix::fs::FileExt;
use std::sync::Arc;

use parking_lot::Mutex;
use raftpool_ledger::archive::Segment;
use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::command::ArchiveFile;
use raftpool_proto::node::archive_request::Request;
use raftpool_proto::node::{ArchiveRead, ArchiveRequest, ArchiveResponse};

use crate::directory::ArchiveDirectory;
use crate::error::{ArchiverError, blocking};

/// Small enough not to delay other requests on the same connection.
const CHUNK_BYTES: u64 = 512 << 10;

/// The members of the cluster, including this node.
#[derive(Debug, Clone, Default)]
pub struct Members {
    pub voters: Vec<u64>,
    pub learners: Vec<u64>,
}

/// The transport to the other nodes.
pub trait Peers: Send + Sync + 'static {
    /// Returns the current members.
    fn members(&self) -> Members;

    /// Sends a request to a node's [`Holdings::respond`]. Returns `None` if no response arrives
    /// before the deadline. All requests are read-only.
    fn request(
        &self,
        node_id: u64,
        request: ArchiveRequest,
    ) -> BoxFuture<'_, Option<ArchiveResponse>>;
}

/// A node's archive directory, and the segments of each coin that its archivers have verified.
pub struct Holdings {
    pub(crate) directory: Arc<ArchiveDirectory>,
    segments: Mutex<BTreeMap<u32, Vec<Segment>>>,
}

impl Holdings {
    /// Creates holdings that list no segments until an archiver has run.
    pub fn new(directory: Arc<ArchiveDirectory>) -> Arc<Self> {
        let segments = Mutex::default();
        Arc::new(Self { directory, segments })
    }

    /// Handles a peer's request. The response is empty if this node does not have the data.
    pub async fn respond(self: Arc<Self>, request: ArchiveRequest) -> ArchiveResponse {
        let responding = blocking(move || {
            let mut response = ArchiveResponse::default();
            match request.request {
                Some(Request::SegmentsOfCoin(coin)) => response.segment_hashes = self.intact(coin),
                Some(Request::Read(read)) => response.data = self.chunk(read)?,
                None => {}
            }
            Ok(response)
        });
        responding.await.unwrap_or_default()
    }

    pub(crate) fn set(&self, coin: u32, segments: Vec<Segment>) {
        self.segments.lock().insert(coin, segments);
    }

    /// Returns the hashes of the intact segments. The files are probed again, because the leader
    /// relies on this response for pruning.
    fn intact(&self, coin: u32) -> Vec<Vec<u8>> {
        let mut segments = self.segments.lock().get(&coin).cloned().unwrap_or_default();
        let is_intact = |file: &ArchiveFile| self.directory.probe(file).is_ok();
        segments.retain(|segment| segment.files.iter().all(is_intact));
        segments.into_iter().map(|segment| segment.hash).collect()
    }

    fn chunk(&self, read: ArchiveRead) -> Result<Vec<u8>, ArchiverError> {
        let file = ArchiveFile {
            name: read.name,
            size_bytes: read.size_bytes,
            hash: read.hash,
            ..ArchiveFile::default()
        };
        self.directory.probe(&file)?;
        let (opened, _) = self.directory.open(&file)?;
        let length = file.size_bytes.saturating_sub(read.offset_bytes).min(CHUNK_BYTES);
        let mut data = vec![0; length as usize];
        let path = self.directory.path(&file.name)?;
        let filled = opened.read_exact_at(&mut data, read.offset_bytes);
        filled.map_err(ArchiverError::file("read", &path))?;
        Ok(data)
    }
}
