//! The node's handle to the hasher.

mod launcher;
mod metrics;
mod supervisor;

use std::collections::HashMap;
use std::net::Shutdown;
use std::os::unix::net::UnixStream;
use std::sync::Arc;
use std::sync::mpsc::{RecvTimeoutError, SyncSender, sync_channel};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use parking_lot::{Condvar, Mutex};
use prometheus::Registry;

pub use self::launcher::Launcher;
use self::metrics::Metrics;
use crate::protocol::{HashRequest, Report, RequestKind, SeedList};
use crate::seeds::Seeds;
use crate::{Algorithm, BLOB_BYTES_MAX, Hash, Mode, Seed, THREADS_MAX};

#[derive(Debug, Clone, Copy)]
pub struct Settings {
    /// Whether the hasher builds datasets.
    pub mode: Mode,
    /// Number of hashing threads, clamped to between 1 and [`THREADS_MAX`]. Use one per calling
    /// thread.
    pub threads: usize,
    /// How long a request waits for its seed and a free thread, and then again for its hash. A
    /// hasher that takes longer to compute a hash is restarted.
    pub timeout: Duration,
}

impl Default for Settings {
    fn default() -> Self {
        Self { mode: Mode::Auto, threads: 1, timeout: Duration::from_secs(10) }
    }
}

/// The reason a hash was not computed. None of these implies that a share is invalid.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum HashError {
    /// The blob is empty or too long.
    #[error("invalid blob: expected 1 to {BLOB_BYTES_MAX} bytes")]
    InvalidBlob,
    /// The seed is not the current, the next or the previous one.
    #[error("cannot compute the hash: unknown seed")]
    UnknownSeed,
    /// Timed out while the hasher was starting, building the seed's cache or busy.
    #[error("cannot compute the hash: the hasher is not ready")]
    NotReady,
    /// The hasher exited or hung during the request. A retry waits for the restarted hasher.
    #[error("cannot compute the hash: the hasher failed")]
    ChildFailed,
}

#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The hasher's metrics are already registered.
    #[error("cannot register the hasher's metrics")]
    Metrics(#[source] prometheus::Error),
    /// The supervisor thread could not be created.
    #[error("cannot start the hasher's supervisor")]
    Thread(#[source] std::io::Error),
}

/// The state of the hasher, at most about a second old.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Status {
    /// Whether a hasher is running and has passed its self-test.
    pub is_up: bool,
    /// The ID of the hasher process, if one is running.
    pub process_id: Option<u32>,
    /// Whether the current seed is hashed in fast mode rather than in light mode.
    pub is_fast: bool,
    /// Whether a dataset is being built.
    pub is_building_dataset: bool,
    /// The error from the most recent dataset build, if it failed.
    pub dataset_error: Option<String>,
    /// Whether the hasher uses the JIT compiler rather than the much slower interpreter.
    pub is_jit: bool,
    /// Whether the current seed is hashed from reserved huge pages.
    pub has_huge_pages: bool,
    /// The seeds that can be hashed now, in the order current, next, previous.
    pub ready_seeds: Vec<Seed>,
    /// The hasher's resident memory, including huge pages.
    pub resident_bytes: u64,
    /// The number of restarts since the pool was created.
    pub restarts: u64,
    /// The reason for the most recent hasher failure.
    pub last_error: Option<String>,
}

/// Computes RandomX hashes in a hasher process, restarting it when it exits or hangs.
///
/// Dropping the pool stops the hasher.
pub struct HasherPool {
    shared: Arc<Shared>,
    supervisor: Option<JoinHandle<()>>,
}

struct Shared {
    settings: Settings,
    metrics: Metrics,
    state: Mutex<State>,
    /// Signalled when a request may be able to proceed, and when the pool is dropped.
    changed: Condvar,
}

#[derive(Default)]
struct State {
    seeds: Seeds,
    socket: Option<Arc<UnixStream>>,
    /// The default value while no hasher is connected.
    report: Report,
    /// At most one request per hashing thread, so that a timeout means a hang and not a backlog.
    pending: HashMap<u64, SyncSender<Result<Hash, HashError>>>,
    last_id: u64,
    has_timed_out: bool,
    last_error: Option<String>,
    is_stopping: bool,
}

impl HasherPool {
    /// Starts the hasher in the background. After a failure it is restarted indefinitely, and
    /// [`Self::status`] reports the reason.
    pub fn start(
        launcher: Launcher,
        mut settings: Settings,
        registry: &Registry,
    ) -> Result<Self, StartError> {
        settings.threads = settings.threads.clamp(1, THREADS_MAX);
        let shared = Arc::new(Shared {
            settings,
            metrics: Metrics::register(registry).map_err(StartError::Metrics)?,
            state: Mutex::default(),
            changed: Condvar::new(),
        });
        let supervised = Arc::clone(&shared);
        let supervisor = std::thread::Builder::new()
            .name("hasher".to_owned())
            .spawn(move || supervisor::run(&supervised, launcher))
            .map_err(StartError::Thread)?;
        Ok(Self { shared, supervisor: Some(supervisor) })
    }

    /// Sets the seed for new jobs. The replaced seed is kept for late shares.
    ///
    /// Idempotent, and does not wait for the hasher.
    pub fn set_seed(&self, seed: Seed) {
        self.change_seeds(|seeds| seeds.set_current(seed));
    }

    /// Initializes the next seed in advance.
    ///
    /// Idempotent, and does not wait for the hasher.
    pub fn prepare(&self, next_seed: Seed) {
        self.change_seeds(|seeds| seeds.set_next(next_seed));
    }

    /// Returns whether hashes for `seed` can be computed without waiting for a restart or a cache
    /// build.
    pub fn is_ready(&self, seed: &Seed) -> bool {
        self.shared.state.lock().is_ready(seed)
    }

    /// Computes a hash, blocking for at most twice [`Settings::timeout`]. Never initializes a seed;
    /// only [`Self::set_seed`] and [`Self::prepare`] do.
    pub fn hash(&self, algorithm: Algorithm, seed: &Seed, blob: &[u8]) -> Result<Hash, HashError> {
        let result = self.request(algorithm, seed, blob);
        self.shared.metrics.count(&result);
        result
    }

    pub fn status(&self) -> Status {
        self.shared.status(&self.shared.state.lock())
    }

    fn request(&self, algorithm: Algorithm, seed: &Seed, blob: &[u8]) -> Result<Hash, HashError> {
        if blob.is_empty() || blob.len() > BLOB_BYTES_MAX {
            return Err(HashError::InvalidBlob);
        }
        let (sender, response) = sync_channel(1);
        let (socket, id) = self.admit(seed, sender)?;
        let request = RequestKind::Hash(HashRequest {
            id,
            algorithm: algorithm.code(),
            seed: seed.to_vec(),
            blob: blob.to_vec(),
        });
        if request.send(&socket).is_err() {
            self.shared.state.lock().abandon(&socket, false);
            return Err(HashError::ChildFailed);
        }
        response.recv_timeout(self.shared.settings.timeout).unwrap_or_else(|error| {
            let has_timed_out = error == RecvTimeoutError::Timeout;
            self.shared.state.lock().abandon(&socket, has_timed_out);
            Err(HashError::ChildFailed)
        })
    }

    /// Waits until the seed is ready and a hashing thread is free, and registers the request.
    fn admit(
        &self,
        seed: &Seed,
        sender: SyncSender<Result<Hash, HashError>>,
    ) -> Result<(Arc<UnixStream>, u64), HashError> {
        let deadline = Instant::now() + self.shared.settings.timeout;
        let mut state = self.shared.state.lock();
        loop {
            if !state.seeds.contains(seed) {
                return Err(HashError::UnknownSeed);
            }
            if state.is_ready(seed)
                && state.pending.len() < self.shared.settings.threads
                && let Some(socket) = state.socket.clone()
            {
                state.last_id += 1;
                let id = state.last_id;
                state.pending.insert(id, sender);
                return Ok((socket, id));
            }
            if Instant::now() >= deadline {
                return Err(HashError::NotReady);
            }
            self.shared.changed.wait_until(&mut state, deadline);
        }
    }

    fn change_seeds(&self, change: impl FnOnce(&mut Seeds)) {
        let mut state = self.shared.state.lock();
        let old = state.seeds;
        change(&mut state.seeds);
        // Sending under the lock keeps successive lists in order.
        if state.seeds != old
            && let Some(socket) = state.socket.clone()
            && RequestKind::Seeds(SeedList::new(&state.seeds)).send(&socket).is_err()
        {
            state.abandon(&socket, false);
        }
    }
}

impl Drop for HasherPool {
    fn drop(&mut self) {
        let mut state = self.shared.state.lock();
        state.is_stopping = true;
        if let Some(socket) = state.socket.clone() {
            state.abandon(&socket, false);
        }
        drop(state);
        self.shared.changed.notify_all();
        if let Some(supervisor) = self.supervisor.take() {
            let _ = supervisor.join();
        }
    }
}

impl Shared {
    fn status(&self, state: &State) -> Status {
        let report = &state.report;
        let seeds = state.seeds.iter().map(|(_, seed)| seed);
        Status {
            is_up: report.is_self_tested && state.socket.is_some(),
            process_id: Some(report.process_id).filter(|id| *id != 0),
            is_fast: report.is_fast,
            is_building_dataset: report.is_building_dataset,
            dataset_error: report.dataset_error.clone(),
            is_jit: report.is_jit,
            has_huge_pages: report.has_huge_pages,
            ready_seeds: seeds.filter(|seed| state.is_ready(seed)).collect(),
            resident_bytes: report.resident_bytes,
            restarts: self.metrics.restarts.get(),
            last_error: state.last_error.clone(),
        }
    }
}

impl State {
    fn is_ready(&self, seed: &Seed) -> bool {
        self.socket.is_some()
            && self.seeds.contains(seed)
            && self.report.ready_seeds.iter().any(|ready| ready == seed)
    }

    /// Closes the connection if it is still the current one, so the supervisor replaces the hasher.
    fn abandon(&mut self, socket: &Arc<UnixStream>, has_timed_out: bool) {
        if self.socket.take_if(|current| Arc::ptr_eq(current, socket)).is_some() {
            self.has_timed_out = has_timed_out;
            let _ = socket.shutdown(Shutdown::Both);
        }
    }
}
