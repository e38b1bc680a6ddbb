//! Helpers for the store tests.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use futures_util::stream;
use openraft::alias::LeaderIdOf;
use openraft::storage::{IOFlushed, RaftLogStorage, RaftStateMachine};
use openraft::type_config::TypeConfigExt;
use openraft::vote::RaftLeaderId;
use openraft::{EntryPayload, RaftSnapshotBuilder};
use raftpool_ledger::command::Command;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::testing::{change_settings, sample_settings, set_paused};
use raftpool_ledger::view::LedgerView;
use raftpool_store::{
    Entry, Identity, LogId, LogStore, OnFatal, Proposal, SnapshotFiles, SnapshotReceiver,
    SnapshotSender, StateReader, Store, StoreOptions, TypeConfig,
};

pub const IDENTITY: Identity = Identity { cluster_id: [0xc1; 16], node_id: 1 };

/// Returns options for a small store that panics on a fatal error.
pub fn options(directory: &Path) -> StoreOptions {
    let on_fatal: OnFatal = Arc::new(|reason| panic!("the store stopped: {reason}"));
    options_with(directory, on_fatal)
}

pub fn options_with(directory: &Path, on_fatal: OnFatal) -> StoreOptions {
    let mut options = StoreOptions::new(directory, IDENTITY, on_fatal);
    options.memtable_bytes = 256 << 10;
    options.state_cache_bytes = 1 << 20;
    options
}

pub fn open(directory: &Path) -> Store {
    Store::open(&options(directory)).unwrap()
}

pub fn log_id(term: u64, index: u64) -> LogId {
    LogId::new(LeaderIdOf::<TypeConfig>::new(term, 1).to_committed(), index)
}

pub fn blank(term: u64, index: u64) -> Entry {
    Entry { log_id: log_id(term, index), payload: EntryPayload::Blank }
}

/// Returns a command that stores `text` in a ledger that has settings.
pub fn command(term: u64, index: u64, text: &str) -> Entry {
    let body = set_paused(true, text);
    entry_of(term, index, body)
}

/// Returns the command that sets the initial settings.
pub fn settings(term: u64, index: u64) -> Entry {
    entry_of(term, index, change_settings(sample_settings()))
}

/// Returns the entry at `index` of a typical log. As in a real log, the first entry is not a
/// command.
pub fn sample_entry(index: u64) -> Entry {
    match index {
        0 => blank(1, 0),
        1 => settings(1, 1),
        _ => command(1, index, &format!("reason {index}")),
    }
}

pub fn entry_of(term: u64, index: u64, body: Body) -> Entry {
    let command: Command = raftpool_ledger::compose("test", index, body);
    Entry { log_id: log_id(term, index), payload: EntryPayload::Normal(Proposal::new(command)) }
}

/// Appends entries and returns a future that completes when they are durable.
pub async fn append(
    log: &mut LogStore,
    entries: Vec<Entry>,
) -> io::Result<impl Future<Output = io::Result<()>> + use<>> {
    let (flushed, durable) = TypeConfig::oneshot();
    log.append(entries, IOFlushed::signal(flushed)).await?;
    Ok(async move { durable.await.expect("the callback is called") })
}

pub async fn append_durably(log: &mut LogStore, entries: Vec<Entry>) {
    append(log, entries).await.unwrap().await.unwrap();
}

pub async fn try_apply(store: &Store, entries: impl Into<Vec<Entry>>) -> io::Result<()> {
    let entries = entries.into().into_iter().map(|entry| Ok((entry, None)));
    store.state().apply(stream::iter(entries)).await
}

pub async fn apply_samples(store: &Store, indexes: std::ops::Range<u64>) {
    let entries: Vec<_> = indexes.map(sample_entry).collect();
    try_apply(store, entries).await.unwrap();
}

pub async fn snapshot(store: &Store) -> Arc<SnapshotFiles> {
    let mut builder = store.state().get_snapshot_builder().await;
    builder.build_snapshot().await.unwrap().snapshot
}

/// Sends what `to` lacks of a snapshot, or only its first chunks. Returns the number of bytes sent.
pub fn send(
    files: &Arc<SnapshotFiles>,
    to: &Store,
    chunks_max: usize,
) -> (SnapshotReceiver, usize) {
    let mut sender = SnapshotSender::new(files.clone(), to.state().held_files());
    let mut receiver = to.state().receive_snapshot(&files.manifest_bytes().unwrap()).unwrap();
    let mut bytes = 0;
    for chunk in std::iter::from_fn(|| sender.next_chunk(1_000).unwrap()).take(chunks_max) {
        receiver.write(chunk.position, chunk.offset, &chunk.data).unwrap();
        bytes += chunk.data.len();
    }
    (receiver, bytes)
}

/// Returns the applied index, the digest, and the pause reason stored by the latest command.
pub fn contents(reader: &StateReader) -> (u64, [u8; 32], Option<String>) {
    let mut digest = [0; 32];
    let mut reason = None;
    let index = reader.read(&mut |state| {
        let view = LedgerView::new(state);
        (digest, reason) = (view.digest()?, view.payouts_paused()?);
        Ok(())
    });
    (index.unwrap(), digest, reason)
}

/// Returns the paths in a directory, sorted by name.
pub fn paths_in(directory: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(directory).unwrap();
    let mut paths: Vec<_> = entries.map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    paths
}

/// Returns a database's tables ("sst") or write-ahead files ("log"), oldest first.
pub fn files_of(database: &Path, extension: &str) -> Vec<PathBuf> {
    let mut files = paths_in(database);
    files.retain(|path| path.extension() == Some(extension.as_ref()));
    files
}

pub fn copy_directory(from: &Path, to: &Path) {
    // Background compaction replaces files, so a concurrent copy can miss both the old and the new
    // ones.
    loop {
        let before = sizes_in(from);
        copy_files(from, to);
        if sizes_in(from) == before {
            return;
        }
        fs::remove_dir_all(to).unwrap();
    }
}

fn sizes_in(directory: &Path) -> Vec<(PathBuf, Option<u64>)> {
    let sizes = paths_in(directory).into_iter().flat_map(|path| {
        let size = fs::metadata(&path).ok().map(|metadata| metadata.len());
        if path.is_dir() { sizes_in(&path) } else { vec![(path, size)] }
    });
    sizes.collect()
}

fn copy_files(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for path in paths_in(from) {
        let to = to.join(path.file_name().unwrap());
        if path.is_dir() {
            copy_files(&path, &to)
        } else {
            match fs::copy(path, to) {
                // RocksDB deletes obsolete files in the background.
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                copied => drop(copied.unwrap()),
            }
        }
    }
}
