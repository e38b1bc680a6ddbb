//! The notification service: its dependencies, ledger access and loop scheduling.

use std::sync::Arc;
use std::time::Duration;

use raftpool_health::ClusterStatus;
use raftpool_leader::{ControlLoop, Next, leading_term, node_command, propose_until_known, run};
use raftpool_ledger::cluster::{self, BoxFuture, ProposeError, ReadError};
use raftpool_ledger::coin::{Coin, CoinCluster, CoinId};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Finding, RaiseNotifications, Sweep};
use raftpool_ledger::notifications::FINDINGS_MAX;
use raftpool_ledger::view::{self, LedgerView};
use raftpool_ledger::{Clock, Cluster, Outcome, Rejection};
use raftpool_secrets::Keyring;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;

use crate::{AlarmWatcher, Metrics, Mining, NotifiedContacts, Sender, Transports, Watcher};

/// Interval between outbox polls.
const TICK: Duration = Duration::from_secs(1);
const ALARM_INTERVAL: Duration = Duration::from_secs(10);
/// Interval between polls of the workers.
const WATCH_INTERVAL: Duration = Duration::from_secs(60);
/// The watcher sleeps for at least this multiple of the duration of its last poll.
const WATCHER_IDLE_FACTOR: u32 = 3;
/// How long a stopping node waits for deliveries in flight.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(3);
/// Maximum number of attempts to propose a command. With the growing pauses, they outlast an
/// election.
const PROPOSALS_MAX: u32 = 8;
const PROPOSAL_PAUSE: Duration = Duration::from_millis(250);
/// Maximum number of sweep commands per tick.
const SWEEPS_MAX: usize = 10;

/// Information that the embedding node provides.
pub trait Host: Send + Sync + 'static {
    /// Returns the evaluated status of a coin, or `None` if this node does not know the coin.
    fn status(&self, coin: CoinId) -> BoxFuture<'_, Option<ClusterStatus>>;

    /// Returns what [`Self::store_notified`] last stored, also before a restart.
    fn load_notified(&self) -> NotifiedContacts;

    /// Records on this node whom it has notified of a lost quorum. A failure is only logged,
    /// because a full disk must not suppress the message.
    fn store_notified(&self, contacts: NotifiedContacts) -> BoxFuture<'_, ()>;

    /// Returns the health verdict on mining a coin.
    fn mining(&self, coin: CoinId) -> BoxFuture<'_, Mining>;

    /// Returns the longest share interval that any node has recently used for a coin. Offline
    /// detection is based on it.
    fn share_interval_ms(&self, coin: CoinId) -> u64;

    /// Returns the explorer URL of a transaction, or `None` if no explorer is configured.
    fn transaction_url(&self, coin: &Coin, hash: &str) -> Option<String>;

    /// Returns the URL at which a POST disables a contact, or `None` if the pool has no public
    /// address.
    fn unsubscribe_url(&self, user: u64, contact: u64) -> Option<String>;
}

/// The notification service. It runs on every node but only the leader empties the outbox.
#[derive(Clone)]
pub struct Service {
    pub cluster: Arc<dyn Cluster>,
    /// The wall clock.
    pub clock: Arc<dyn Clock>,
    pub transports: Arc<Transports>,
    /// Decrypts contacts.
    pub keys: Arc<Keyring>,
    pub host: Arc<dyn Host>,
    /// The dashboard's base URL. Without it, messages have no link.
    pub url: Option<String>,
    pub metrics: Metrics,
}

/// The reason a step did not complete. The next step resumes from the ledger's state.
#[derive(Debug, thiserror::Error)]
pub enum NotifyError {
    /// The ledger could not be read.
    #[error(transparent)]
    Read(#[from] ReadError),
    /// The blocking read task panicked or was cancelled.
    #[error(transparent)]
    Thread(#[from] tokio::task::JoinError),
    /// A command is not known to have been committed.
    #[error(transparent)]
    Propose(#[from] ProposeError),
    /// The ledger rejected a command, for example one from a former leader.
    #[error("rejected: {0}")]
    Rejected(Rejection),
}

impl Service {
    /// Runs the loops until `stop` is cancelled.
    pub async fn run(self, stop: CancellationToken) {
        let service = Arc::new(self);
        // The sender outlives a term, so that deliveries in flight are still recorded.
        let mut sender = Sender::new(service.clone());
        let terms = async {
            loop {
                let term = service.term();
                tokio::select! {
                    () = service.wait_for_term_change(term) => {}
                    () = service.run_as_leader(&mut sender), if term.is_some() => {}
                }
                sender.follow_up(u64::MAX);
                service.metrics.blame.clear();
                service.metrics.waiting.set(0);
                service.metrics.set_overdue_ms(0);
                service.metrics.set_exhausted(Vec::new());
                service.metrics.watched_workers.set(0);
                service.metrics.offline_workers.set(0);
            }
        };
        let mut watcher = Watcher::new(service.clone());
        let watching = run(&mut watcher, |took: Duration| {
            Next::After(WATCH_INTERVAL.max(took * WATCHER_IDLE_FACTOR))
        });
        let mut alarms = AlarmWatcher::new(service.clone());
        let alarming = run(&mut alarms, |()| Next::Every(ALARM_INTERVAL));
        stop.run_until_cancelled(async { tokio::join!(terms, watching, alarming) }).await;
        let _ = timeout(SHUTDOWN_TIMEOUT, sender.finish()).await;
    }

    /// Proposes sweeps, which turn ledger events into notifications, prune old notifications and
    /// expire idle accounts. Proposes nothing if no sweep is due.
    pub async fn sweep(&self) -> Result<(), NotifyError> {
        for _ in 0..SWEEPS_MAX {
            if !self.read(|view, now_ms| view.is_sweep_due(now_ms)).await? {
                break;
            }
            self.propose(Body::Sweep(Sweep {})).await?;
        }
        Ok(())
    }

    /// Returns the current term if this node is the leader.
    pub(crate) fn term(&self) -> Option<u64> {
        leading_term(&*self.cluster)
    }

    /// Returns the ledger's current coins, starting with the default coin.
    pub(crate) async fn coins(&self) -> Result<Vec<Coin>, NotifyError> {
        self.read(|view, _| view.coins()).await
    }

    /// Returns a copy of the service whose reads and commands are scoped to `coin`.
    pub(crate) fn for_coin(&self, coin: CoinId) -> Self {
        Self { cluster: CoinCluster::wrap(self.cluster.clone(), coin), ..self.clone() }
    }

    /// Runs a query on a blocking thread, passing it the timestamp that the next command would
    /// have.
    pub(crate) async fn read<T: Send + 'static>(
        &self,
        query: impl FnOnce(&LedgerView<'_>, u64) -> view::Result<T> + Send + 'static,
    ) -> Result<T, NotifyError> {
        let (cluster, now_ms) = (self.cluster.clone(), self.clock.now_ms());
        let reading = tokio::task::spawn_blocking(move || {
            cluster::read(&*cluster, |state| {
                let view = LedgerView::new(state);
                query(&view, now_ms.max(view.time_ms()?))
            })
        });
        Ok(reading.await??)
    }

    /// Proposes a command, retrying while its outcome is unknown. Every command of this crate is
    /// safe to apply twice.
    pub(crate) async fn propose(&self, body: Body) -> Result<(), NotifyError> {
        let command = node_command(&*self.cluster, self.clock.now_ms(), body);
        let pauses = (1..PROPOSALS_MAX).map(|attempts| PROPOSAL_PAUSE * attempts);
        match propose_until_known(&*self.cluster, &command, pauses, None).await? {
            Outcome::Rejected(rejection) => Err(NotifyError::Rejected(rejection)),
            _ => Ok(()),
        }
    }

    pub(crate) async fn raise(&self, term: u64, findings: &[Finding]) -> Result<(), NotifyError> {
        for findings in findings.chunks(FINDINGS_MAX) {
            let findings = findings.to_vec();
            self.propose(Body::RaiseNotifications(RaiseNotifications { term, findings })).await?;
        }
        Ok(())
    }

    async fn wait_for_term_change(&self, term: Option<u64>) {
        while self.term() == term {
            sleep(TICK).await;
        }
    }

    async fn run_as_leader(self: &Arc<Self>, sender: &mut Sender) {
        let sending = run(sender, |()| Next::Every(TICK));
        let bot_updates = async {
            if let Some(bot) = &self.transports.telegram {
                bot.run_updates(self).await;
            }
        };
        tokio::join!(sending, bot_updates);
    }
}

impl ControlLoop for Sender {
    type Step = ();

    async fn step(&mut self) {
        log_failure("housekeeping", self.service.sweep().await);
        log_failure("sender", self.send_due(TICK).await);
    }
}

impl ControlLoop for Watcher {
    /// The duration of the poll.
    type Step = Duration;

    async fn step(&mut self) -> Duration {
        let started = Instant::now();
        log_failure("watcher", self.poll().await);
        started.elapsed()
    }
}

impl ControlLoop for AlarmWatcher {
    type Step = ();

    async fn step(&mut self) {
        log_failure("alarms", self.poll().await);
    }
}

pub(crate) fn log_failure(step: &'static str, result: Result<(), NotifyError>) {
    if let Err(error) = result {
        tracing::warn!(step, obstacle = %error, "notification processing delayed");
    }
}
