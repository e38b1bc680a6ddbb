//! The state store: the ledger that results from applying the log, and the applied position.
//!
//! Each chunk of entries becomes one write batch with the ledger's changes, the applied position
//! and the membership. The batch is not synced, because lost changes are replayed from the log
//! after a crash.
//!
//! `state/` holds one directory per database generation, and the file `CURRENT`, which names the
//! active one. Installing a snapshot creates a new generation and replaces that file.

mod apply;
mod cache;
mod checkpoint;
mod core;
pub(crate) mod generation;
mod outcomes;
mod read;

use std::io;
use std::sync::Arc;

use futures_util::{Stream, StreamExt};
use openraft::OptionalSend;
use openraft::storage::{ApplyResponder, EntryResponder, RaftStateMachine, Snapshot};

pub use self::checkpoint::Checkpoint;
pub(crate) use self::core::{CLUSTER, MEMBERSHIP, Origin, Position, StateCore};
pub use self::read::StateReader;
pub(crate) use self::read::StateView;
use crate::error::StoreError;
use crate::progress::DiskOperation;
use crate::snapshot::{HeldFiles, SnapshotBuilder, SnapshotFiles, SnapshotReceiver, held_files};
use crate::types::{Entry, LogId, SnapshotMeta, StoredMembership, TypeConfig};

/// Maximum number of entries applied in one batch.
const CHUNK_ENTRIES_MAX: usize = 256;
/// Maximum size of the commands applied in one batch. The last command may exceed it.
const CHUNK_BYTES_MAX: usize = 4 << 20;

/// A node's state. Clones share the same state, and openraft is the only writer.
#[derive(Clone)]
pub struct StateStore {
    core: Arc<StateCore>,
}

impl StateStore {
    pub(crate) fn new(core: Arc<StateCore>) -> Self {
        Self { core }
    }

    /// Returns a reader that can run concurrently with the writer.
    pub fn reader(&self) -> StateReader {
        StateReader::new(self.core.clone())
    }

    /// Starts receiving a peer's snapshot, given its manifest. Blocks, as do the receiver's
    /// methods. A failure affects only the transfer, not this node's state.
    ///
    /// # Errors
    ///
    /// Fails if the manifest is corrupt or from another cluster, or the disk lacks the space.
    pub fn receive_snapshot(&self, manifest: &[u8]) -> Result<SnapshotReceiver, StoreError> {
        SnapshotReceiver::begin(self.core.clone(), manifest)
    }

    /// Returns what the sender of a snapshot may omit. Blocks.
    pub fn held_files(&self) -> HeldFiles {
        held_files(&self.core)
    }

    /// Returns the newest snapshot if it covers the entry at `index`, and otherwise a new one. Blocks.
    pub fn snapshot_covering(&self, index: u64) -> Result<Arc<SnapshotFiles>, StoreError> {
        match self.core.snapshots.newest() {
            Some(it) if it.meta().last_log_id.is_some_and(|last| last.index() >= index) => Ok(it),
            _ => self.core.build_snapshot(),
        }
    }

    /// Returns whether the store was opened without its state.
    pub fn is_stateless(&self) -> bool {
        self.core.is_stateless
    }

    /// Compacts the state, so that a benchmark can compare sizes. Blocks.
    ///
    /// # Errors
    ///
    /// Fails if the store is closed.
    pub fn compact(&self) -> Result<(), StoreError> {
        self.core.database().map(|database| database.compact_ledger())
    }

    pub(crate) fn core(&self) -> &StateCore {
        &self.core
    }

    /// Runs `work` on a blocking thread. An error stops the store.
    async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce(&StateCore) -> Result<T, StoreError> + Send + 'static,
    ) -> io::Result<T> {
        let core = self.core.clone();
        let result = tokio::task::spawn_blocking(move || work(&core)).await;
        let result = result.map_err(|panic| {
            self.core.fail_stop.trip("panic while writing the state");
            io::Error::other(panic)
        })?;
        Ok(self.core.fail_stop.trip_on_error(result)?)
    }
}

impl RaftStateMachine<TypeConfig> for StateStore {
    type SnapshotData = Arc<SnapshotFiles>;
    type SnapshotBuilder = SnapshotBuilder;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, StoredMembership)> {
        let position = self.core.position.lock();
        Ok((position.applied, position.membership.clone()))
    }

    async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<TypeConfig>>> + Unpin + OptionalSend,
    {
        loop {
            let (chunk, responders) = next_chunk(&mut entries).await?;
            if chunk.is_empty() {
                return Ok(());
            }
            let fault = self.core.options.fault.as_ref();
            if let Some(delay) = fault.and_then(|fault| fault.simulated_state_write()) {
                self.core.fail_stop.progress().begin(DiskOperation::StateWrite);
                delay.await;
            }
            self.run(move |core| core.apply(&chunk)).await?;
            for responder in responders.into_iter().flatten() {
                responder.send(());
            }
        }
    }

    async fn get_snapshot_builder(&mut self) -> SnapshotBuilder {
        SnapshotBuilder::new(self.core.clone())
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta,
        snapshot: Arc<SnapshotFiles>,
    ) -> io::Result<()> {
        let meta = meta.clone();
        self.run(move |core| core.install(&meta, &snapshot)).await
    }

    async fn get_current_snapshot(
        &mut self,
    ) -> io::Result<Option<openraft::alias::SnapshotOf<TypeConfig, Arc<SnapshotFiles>>>> {
        let newest = if self.core.is_stateless {
            Some(Arc::new(SnapshotFiles::placeholder(self.core.position.lock().meta())))
        } else {
            self.core.snapshots.newest()
        };
        Ok(newest.map(|files| Snapshot { meta: files.meta().clone(), snapshot: files }))
    }
}

/// Returns the next entries to apply as one batch. The chunk is empty at the end of the stream.
async fn next_chunk<S>(
    entries: &mut S,
) -> io::Result<(Vec<Entry>, Vec<Option<ApplyResponder<TypeConfig>>>)>
where
    S: Stream<Item = io::Result<EntryResponder<TypeConfig>>> + Unpin,
{
    let mut chunk = Vec::new();
    let mut responders = Vec::new();
    let mut bytes = 0;
    while chunk.len() < CHUNK_ENTRIES_MAX && bytes < CHUNK_BYTES_MAX {
        let Some(next) = entries.next().await else {
            break;
        };
        let (entry, responder) = next?;
        bytes += apply::size_of(&entry);
        chunk.push(entry);
        responders.push(responder);
    }
    Ok((chunk, responders))
}
