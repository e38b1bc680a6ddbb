//! The log's two background threads: one writes operations in order, and the other syncs.
//!
//! The writer continues during an `fsync`, and the next `fsync` covers everything written in the
//! meantime (group commit). No operation is acknowledged before the `fsync` that covers it.

use std::io;
use std::ops::Range;
use std::sync::{Arc, Weak, mpsc};
use std::thread::JoinHandle;
use std::time::Duration;

use openraft::storage::IOFlushed;
use parking_lot::Mutex;
use raftpool_base::error::chain;
use rocksdb::WriteBatch;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::sync::oneshot;

use super::core::{COMMITTED, LogCore, PURGED, VOTE, key};
use crate::database::family;
use crate::error::StoreError;
use crate::progress::DiskOperation;
use crate::types::TypeConfig;

/// An `fsync` that takes longer than this logs a warning.
const SLOW_SYNC: Duration = Duration::from_secs(1);

/// Notifies the caller that an operation is durable or has failed.
pub(super) type Acknowledge = oneshot::Sender<io::Result<()>>;

/// An operation on the log's database.
pub(super) enum Operation {
    Append {
        records: Vec<(u64, Vec<u8>)>,
        flushed: IOFlushed<TypeConfig>,
    },
    Vote {
        record: Vec<u8>,
        acknowledge: Acknowledge,
    },
    /// Removes entries, and writes the purged position, if given, in the same batch.
    Remove {
        indexes: Range<u64>,
        purged: Option<Vec<u8>>,
        acknowledge: Acknowledge,
    },
    Committed {
        record: Vec<u8>,
    },
    /// Writes nothing, and is acknowledged once all earlier operations are durable.
    Flush {
        acknowledge: Acknowledge,
    },
    Stop,
}

/// An acknowledgement that waits for the next `fsync`.
enum Pending {
    Append(IOFlushed<TypeConfig>),
    Other(Acknowledge),
}

impl Pending {
    fn complete(self, result: io::Result<()>) {
        match self {
            Self::Append(flushed) => flushed.io_completed(result),
            // Sending fails only if the caller was cancelled.
            Self::Other(acknowledge) => drop(acknowledge.send(result)),
        }
    }
}

/// Handle to the writer and sync threads.
pub(super) struct Writer {
    queue: Queue,
    threads: Mutex<Vec<JoinHandle<()>>>,
}

enum Queue {
    Threads(mpsc::Sender<Operation>),
    /// See [`Fault::simulated_sync`](crate::Fault::simulated_sync).
    Simulated(UnboundedSender<Operation>),
}

impl Writer {
    pub(super) fn start(core: Arc<LogCore>) -> Result<Self, StoreError> {
        if core.fault.as_ref().is_some_and(|fault| fault.simulated_sync().is_some()) {
            let (queue, operations) = unbounded_channel();
            tokio::spawn(simulated_loop(Arc::downgrade(&core), operations));
            return Ok(Self { queue: Queue::Simulated(queue), threads: Mutex::default() });
        }
        let (queue, operations) = mpsc::channel();
        let (written, pending) = mpsc::channel();
        let sync_core = core.clone();
        let threads = vec![
            spawn("raft-log-sync", move || sync_loop(&sync_core, &pending))?,
            spawn("raft-log-writer", move || write_loop(&core, &operations, &written))?,
        ];
        Ok(Self { queue: Queue::Threads(queue), threads: Mutex::new(threads) })
    }

    pub(super) fn send(&self, operation: Operation) -> Result<(), StoreError> {
        match &self.queue {
            Queue::Threads(queue) => queue.send(operation).map_err(|_| StoreError::Closed),
            Queue::Simulated(queue) => queue.send(operation).map_err(|_| StoreError::Closed),
        }
    }

    pub(super) fn is_simulated(&self) -> bool {
        matches!(self.queue, Queue::Simulated(_))
    }

    pub(super) fn stop(&self) {
        // An error means that the thread has already exited.
        let _ = self.send(Operation::Stop);
        for thread in self.threads.lock().drain(..) {
            if thread.join().is_err() {
                tracing::error!("a log thread panicked");
            }
        }
    }
}

/// Joins the threads. A thread that outlived the last handle would close RocksDB itself, which
/// aborts the process if it is exiting and destroying RocksDB's global state at the same time.
impl Drop for Writer {
    fn drop(&mut self) {
        // Do not block on a stalled disk while panicking.
        if !std::thread::panicking() {
            self.stop();
        }
    }
}

fn spawn(
    name: &'static str,
    run: impl FnOnce() + Send + 'static,
) -> Result<JoinHandle<()>, StoreError> {
    let builder = std::thread::Builder::new().name(name.to_owned());
    builder.spawn(run).map_err(|source| StoreError::Thread { name, source })
}

fn write_loop(
    core: &LogCore,
    operations: &mpsc::Receiver<Operation>,
    written: &mpsc::Sender<Pending>,
) {
    let _guard = PanicGuard(core);
    for operation in operations {
        if matches!(operation, Operation::Stop) {
            return;
        }
        if let Some(pending) = execute(core, operation)
            && let Err(mpsc::SendError(pending)) = written.send(pending)
        {
            pending.complete(Err(StoreError::Closed.into()));
        }
    }
}

/// Does the work of both threads on a simulated disk. The reference is weak, so that a slow `fsync`
/// does not keep a closed database open.
async fn simulated_loop(weak: Weak<LogCore>, mut operations: UnboundedReceiver<Operation>) {
    let mut group = Vec::new();
    while operations.recv_many(&mut group, usize::MAX).await > 0 {
        let needs_sync = group.iter().any(|it| !matches!(it, Operation::Committed { .. }));
        let syncing = weak.upgrade().filter(|_| needs_sync).and_then(|core| {
            core.metrics.sync_started();
            core.fail_stop.progress().begin(DiskOperation::LogSync);
            core.fault.as_ref()?.simulated_sync()
        });
        if let Some(syncing) = syncing {
            syncing.await;
        }
        let Some(core) = weak.upgrade() else {
            return;
        };
        let is_last = group.iter().any(|it| matches!(it, Operation::Stop));
        let covered = group.drain(..).filter_map(|it| execute(&core, it)).collect();
        if needs_sync {
            sync_and_acknowledge(&core, covered);
        }
        if is_last {
            return;
        }
    }
}

/// Writes an operation, and returns its acknowledgement if that must wait for the next `fsync`.
fn execute(core: &LogCore, operation: Operation) -> Option<Pending> {
    let (batch, pending, next) = batch_of(core, operation);
    let result = core.fail_stop.check().and_then(|()| write(core, batch));
    if let Err(error) = core.fail_stop.trip_on_error(result) {
        pending?.complete(Err(error.into()));
        return None;
    }
    if let Some(next) = next {
        core.index.lock().tail.mark_written_below(next);
    }
    pending
}

/// Returns an operation's write batch, its pending acknowledgement, and the index after the last
/// entry it appends.
fn batch_of(core: &LogCore, operation: Operation) -> (WriteBatch, Option<Pending>, Option<u64>) {
    let log = core.database.family(family::LOG);
    let meta = core.database.family(family::META);
    let mut batch = WriteBatch::default();
    match operation {
        Operation::Append { records, flushed } => {
            for (index, record) in &records {
                batch.put_cf(log, key(*index), record);
            }
            let next = records.last().map(|(index, _)| index + 1);
            (batch, Some(Pending::Append(flushed)), next)
        }
        Operation::Vote { record, acknowledge } => {
            batch.put_cf(meta, VOTE, record);
            (batch, Some(Pending::Other(acknowledge)), None)
        }
        Operation::Remove { indexes, purged, acknowledge } => {
            if !indexes.is_empty() {
                batch.delete_range_cf(log, key(indexes.start), key(indexes.end));
            }
            if let Some(record) = purged {
                batch.put_cf(meta, PURGED, record);
            }
            (batch, Some(Pending::Other(acknowledge)), None)
        }
        Operation::Committed { record } => {
            batch.put_cf(meta, COMMITTED, record);
            (batch, None, None)
        }
        Operation::Flush { acknowledge } => (batch, Some(Pending::Other(acknowledge)), None),
        Operation::Stop => (batch, None, None),
    }
}

fn write(core: &LogCore, batch: WriteBatch) -> Result<(), StoreError> {
    core.fail_stop.progress().track(DiskOperation::LogWrite, || {
        if let Some(fault) = &core.fault {
            fault.before_log_write().map_err(StoreError::write("the log"))?;
        }
        core.database.write("the log", batch)
    })
}

fn sync_loop(core: &LogCore, pending: &mpsc::Receiver<Pending>) {
    let _guard = PanicGuard(core);
    while let Ok(first) = pending.recv() {
        // Collect before the sync starts, so that all of these writes precede it.
        let covered = std::iter::once(first).chain(pending.try_iter()).collect();
        sync_and_acknowledge(core, covered);
    }
}

fn sync_and_acknowledge(core: &LogCore, covered: Vec<Pending>) {
    let result = core.fail_stop.check().and_then(|()| sync(core));
    // Trip before notifying the callers, so that they find the store already stopped.
    let result = core.fail_stop.trip_on_error(result).map_err(|error| chain(&error));
    for waiting in covered {
        waiting.complete(result.clone().map_err(io::Error::other));
    }
}

fn sync(core: &LogCore) -> Result<(), StoreError> {
    core.metrics.sync_started();
    let result = core.fail_stop.progress().track(DiskOperation::LogSync, || {
        if let Some(fault) = &core.fault {
            fault.before_log_sync().map_err(StoreError::write("the write-ahead log (fsync)"))?;
        }
        core.database.sync()
    });
    let took = core.metrics.sync_ended();
    if took > SLOW_SYNC {
        let took_ms = u64::try_from(took.as_millis()).unwrap_or(u64::MAX);
        tracing::warn!(took_ms, "slow disk: log fsync took too long");
    }
    result
}

/// Stops the store if a thread panics, because its queue would no longer be served.
struct PanicGuard<'a>(&'a LogCore);

impl Drop for PanicGuard<'_> {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.0.fail_stop.trip("a log thread panicked");
        }
    }
}
