//! Mines on one connection until it ends.

use std::collections::HashMap;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Instant;

use serde_json::Value;
use tokio::sync::{broadcast, mpsc};
use tokio::time::{Instant as TimerInstant, sleep_until};
use tokio_util::sync::CancellationToken;

use crate::config::MinerConfig;
use crate::connection::{Connection, ConnectionError, Incoming};
use crate::events::MinerEvent;
use crate::job::{FoundShare, JobBoard};
use crate::protocol::{self, FIRST_SUBMIT_ID};
use crate::stats::{Counters, SAMPLE_INTERVAL};

/// Maximum number of shares that await a response. A pool that does not respond gets no more.
const IN_FLIGHT_MAX: usize = 4096;
/// Number of consecutive rejections that a working pool may send, for example for stale shares.
const REJECTIONS_MAX: u32 = 2;

/// State shared by the threads, the connection and the caller.
#[derive(Debug)]
pub(crate) struct Shared {
    pub(crate) config: MinerConfig,
    pub(crate) board: Arc<JobBoard>,
    pub(crate) counters: Arc<Counters>,
    pub(crate) events: broadcast::Sender<MinerEvent>,
    pub(crate) cancel: CancellationToken,
}

impl Shared {
    pub(crate) fn emit(&self, event: MinerEvent) {
        tracing::debug!(%event, "miner");
        // It is not an error if there are no subscribers.
        let _ = self.events.send(event);
    }
}

/// The reason why a session ended.
pub(crate) enum End {
    /// The miner is shutting down.
    Cancelled,
    /// The connection was lost.
    Lost(ConnectionError),
    /// A connection to the primary pool has been established.
    PrimaryRecovered(Box<Connection>),
}

/// A future that resolves to a new connection to the primary pool.
pub(crate) type PrimaryConnection<'a> = Pin<Box<dyn Future<Output = Box<Connection>> + Send + 'a>>;

/// A mining session on one connection.
pub(crate) struct Session<'a> {
    shared: &'a Shared,
    connection: Connection,
    in_flight: HashMap<u64, Instant>,
    next_id: u64,
    accepted: u64,
    /// When the first share since the last accepted one was sent.
    unaccepted_since: Option<Instant>,
    /// Rejections since the last accepted share.
    rejections: u32,
}

impl<'a> Session<'a> {
    pub(crate) fn new(shared: &'a Shared, connection: Connection) -> Self {
        Self {
            shared,
            connection,
            in_flight: HashMap::new(),
            next_id: FIRST_SUBMIT_ID,
            accepted: 0,
            unaccepted_since: None,
            rejections: 0,
        }
    }

    /// Mines until the session ends. Also returns whether the pool accepted any share.
    pub(crate) async fn run(
        mut self,
        shares: &mut mpsc::Receiver<FoundShare>,
        primary: PrimaryConnection<'_>,
    ) -> (End, bool) {
        let end = self.mine(shares, primary).await.unwrap_or_else(End::Lost);
        self.shared.board.publish(None);
        self.shared.counters.count_lost(self.in_flight.len() as u64);
        (end, self.accepted > 0)
    }

    async fn mine(
        &mut self,
        shares: &mut mpsc::Receiver<FoundShare>,
        mut primary: PrimaryConnection<'_>,
    ) -> Result<End, ConnectionError> {
        let shared = self.shared;
        let idle_timeout = shared.config.timing.idle_timeout;
        let mut idle_deadline = TimerInstant::now() + idle_timeout;
        let mut sampler = tokio::time::interval(SAMPLE_INTERVAL);
        loop {
            tokio::select! {
                () = shared.cancel.cancelled() => {
                    self.drain(shares).await?;
                    return Ok(End::Cancelled);
                }
                incoming = self.connection.next() => {
                    idle_deadline = TimerInstant::now() + idle_timeout;
                    self.handle(incoming?).await?;
                }
                Some(share) = shares.recv(), if self.in_flight.len() < IN_FLIGHT_MAX => {
                    self.submit(share).await?;
                }
                connection = &mut primary => {
                    // Wait briefly for outstanding responses, but do not let an error discard the
                    // new connection.
                    let _ = self.drain(shares).await;
                    return Ok(End::PrimaryRecovered(connection));
                }
                _ = sampler.tick() => {
                    shared.counters.sample(Instant::now());
                    self.check_acceptance()?;
                }
                () = sleep_until(idle_deadline) => return Err(ConnectionError::Idle(idle_timeout)),
            }
        }
    }

    /// Fails if the pool wastes the miner's work and there is another pool to try.
    fn check_acceptance(&self) -> Result<(), ConnectionError> {
        let config = &self.shared.config;
        let timeout = config.timing.accept_timeout;
        let is_overdue = |sent: &Instant| sent.elapsed() >= timeout;
        let is_wasted = self.unaccepted_since.as_ref().is_some_and(is_overdue)
            && (self.rejections > REJECTIONS_MAX || self.in_flight.values().any(is_overdue));
        if is_wasted && config.pools.len() > 1 {
            Err(ConnectionError::NotAccepting(timeout))
        } else {
            Ok(())
        }
    }

    /// Submits the remaining shares and waits briefly for the responses.
    async fn drain(
        &mut self,
        shares: &mut mpsc::Receiver<FoundShare>,
    ) -> Result<(), ConnectionError> {
        self.shared.board.publish(None);
        while let Ok(share) = shares.try_recv() {
            self.submit(share).await?;
        }
        let deadline = TimerInstant::now() + self.shared.config.timing.drain_timeout;
        while !self.in_flight.is_empty() {
            tokio::select! {
                incoming = self.connection.next() => self.handle(incoming?).await?,
                () = sleep_until(deadline) => break,
            }
        }
        Ok(())
    }

    async fn submit(&mut self, share: FoundShare) -> Result<(), ConnectionError> {
        if share.job.connection != self.connection.number {
            self.shared.counters.count_lost(1);
            return Ok(());
        }
        let id = self.next_id;
        self.next_id += 1;
        // Insert before sending, so that the share counts as lost if sending fails.
        let now = Instant::now();
        self.in_flight.insert(id, now);
        self.unaccepted_since.get_or_insert(now);
        let worker = &self.shared.config.worker;
        let line = protocol::submit(id, worker, &share.job.job_id, share.nonce);
        self.connection.send(&line).await
    }

    async fn handle(&mut self, incoming: Incoming) -> Result<(), ConnectionError> {
        let shared = self.shared;
        match incoming {
            Incoming::Job(job) => {
                shared.counters.record_job(job.algorithm, job.difficulty);
                shared.emit(MinerEvent::NewJob {
                    job_id: job.job_id.clone(),
                    algorithm: job.algorithm,
                    difficulty: job.difficulty,
                });
                shared.board.publish(Some(job));
            }
            Incoming::Response { id, result } => self.handle_response(id, result),
            Incoming::Ping { id } => self.connection.send(&protocol::pong(&id)).await?,
            Incoming::Event(event) => shared.emit(event),
        }
        Ok(())
    }

    fn handle_response(&mut self, id: u64, result: Result<Value, String>) {
        let Some(sent) = self.in_flight.remove(&id) else {
            return self.shared.emit(MinerEvent::Ignored {
                reason: format!("a response to unknown request {id}"),
            });
        };
        let reason = match result {
            Ok(Value::Bool(true)) => {
                self.accepted += 1;
                self.rejections = 0;
                self.unaccepted_since = (!self.in_flight.is_empty()).then(Instant::now);
                self.shared.counters.count_accepted();
                let latency_ms = sent.elapsed().as_millis() as u64;
                return self.shared.emit(MinerEvent::ShareAccepted { latency_ms });
            }
            Ok(_) => "no reason given".to_owned(),
            Err(reason) => reason,
        };
        self.rejections = self.rejections.saturating_add(1);
        self.shared.counters.count_rejected(&reason);
        self.shared.emit(MinerEvent::ShareRejected { reason });
    }
}
