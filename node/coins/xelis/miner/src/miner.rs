//! The miner's public handle.

use std::sync::Arc;
use std::thread;
use std::time::Instant;

use parking_lot::Mutex;
use tokio::sync::{broadcast, mpsc};
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use crate::config::{MinerConfig, MinerError};
use crate::events::MinerEvent;
use crate::failover;
use crate::hashing::{HashingThread, first_nonce};
use crate::job::JobBoard;
use crate::session::Shared;
use crate::stats::{Counters, MinerStats};

/// Maximum number of shares queued for the connection. Further ones are counted as lost.
const SHARE_QUEUE_CAPACITY: usize = 1024;
/// Number of events buffered for a slow reader. Older ones are dropped.
const EVENT_QUEUE_CAPACITY: usize = 1024;

/// A running miner. Dropping it stops it without waiting.
#[derive(Debug)]
pub struct Miner {
    shared: Arc<Shared>,
    connection: JoinHandle<()>,
    threads: Vec<thread::JoinHandle<()>>,
    /// A receiver that was subscribed before the first event.
    first_events: Mutex<Option<broadcast::Receiver<MinerEvent>>>,
}

impl Miner {
    /// Validates the configuration, and starts the hashing threads and the connection.
    ///
    /// Must be called within a Tokio runtime.
    pub fn start(config: MinerConfig) -> Result<Self, MinerError> {
        config.validate()?;
        let (events, first_events) = broadcast::channel(EVENT_QUEUE_CAPACITY);
        let (sender, receiver) = mpsc::channel(SHARE_QUEUE_CAPACITY);
        let shared = Arc::new(Shared {
            config,
            board: Arc::new(JobBoard::default()),
            counters: Arc::new(Counters::new()),
            events,
            cancel: CancellationToken::new(),
        });
        let threads = start_threads(&shared, &sender)?;
        let connection = tokio::spawn({
            let shared = Arc::clone(&shared);
            async move { failover::mine(&shared, receiver).await }
        });
        Ok(Self { shared, connection, threads, first_events: Mutex::new(Some(first_events)) })
    }

    pub fn stats(&self) -> MinerStats {
        self.shared.counters.stats(Instant::now())
    }

    /// Subscribes to events. The first caller also receives those since the start. A reader that
    /// falls 1024 events behind misses some.
    pub fn events(&self) -> broadcast::Receiver<MinerEvent> {
        let first = self.first_events.lock().take();
        first.unwrap_or_else(|| self.shared.events.subscribe())
    }

    /// Stops hashing, waits briefly for responses to outstanding shares, and returns the final
    /// statistics.
    pub async fn shutdown(mut self) -> MinerStats {
        // Stop the threads first, so that their last shares are still submitted. The join results
        // can be ignored, because everything has stopped either way.
        self.shared.board.stop();
        let threads = std::mem::take(&mut self.threads);
        let _ = tokio::task::spawn_blocking(move || threads.into_iter().for_each(join)).await;
        self.shared.cancel.cancel();
        let _ = (&mut self.connection).await;
        self.stats()
    }
}

impl Drop for Miner {
    fn drop(&mut self) {
        self.shared.cancel.cancel();
        self.shared.board.stop();
        self.connection.abort();
    }
}

fn start_threads(
    shared: &Shared,
    shares: &mpsc::Sender<crate::job::FoundShare>,
) -> Result<Vec<thread::JoinHandle<()>>, MinerError> {
    let config = &shared.config;
    let started: Result<Vec<_>, MinerError> = (0..config.threads)
        .map(|thread_idx| {
            let thread = HashingThread {
                board: Arc::clone(&shared.board),
                counters: Arc::clone(&shared.counters),
                shares: shares.clone(),
                first_nonce: first_nonce(config.nonce_seed, thread_idx, config.threads),
                throttle: config.throttle,
            };
            thread
                .spawn(thread_idx)
                .map_err(|source| MinerError::SpawnThread { thread_idx, source })
        })
        .collect();
    if started.is_err() {
        // Stop the threads that did start, which would otherwise wait for a job forever.
        shared.board.stop();
    }
    started
}

fn join(thread: thread::JoinHandle<()>) {
    if thread.join().is_err() {
        tracing::error!("a hashing thread panicked");
    }
}
