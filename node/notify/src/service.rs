//! What the loops are given, how they read and propose, and their pace.

use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::cluster::{self, BoxFuture, ProposeError, ReadError};
use raftpool_ledger::coin::{Coin, CoinCluster, CoinId};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Finding, RaiseNotices, Sweep};
use raftpool_ledger::notices::FINDINGS_MAX;
use raftpool_ledger::view::{self, LedgerView};
use raftpool_ledger::{Clock, Cluster, Outcome, Rejection, compose};
use raftpool_secrets::Keyring;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;

use crate::{Alarm, AlarmWatch, Metrics, Sender, Watcher, Ways};

/// Between two looks into the outbox, and between two at workers and alarms.
const TICK: Duration = Duration::from_secs(1);
const LOOK: Duration = Duration::from_secs(60);
/// The watcher rests at least so many times as long as it has worked.
const REST: u32 = 3;
/// How long a node that stops waits for what is on its way.
const LAST_WAIT: Duration = Duration::from_secs(3);
/// How often a command is proposed; with the growing pauses, longer than an election takes.
const PROPOSALS_MAX: u32 = 8;
const PROPOSAL_PAUSE: Duration = Duration::from_millis(250);
/// Most steps of housekeeping in a tick.
const SWEEPS_MAX: usize = 10;

/// What only the program knows.
pub trait Host: Send + Sync + 'static {
    /// The active alarms of a coin; `None` when they are not known now. Alarms that concern every
    /// coin, such as a full disk, belong to the default coin.
    fn alarms(&self, coin: Coin) -> BoxFuture<'_, Option<Vec<Alarm>>>;

    /// The longest share interval that any node has had lately for a coin. Silence is judged by it.
    fn share_interval_ms(&self, coin: CoinId) -> u64;

    /// A transaction in the coin's explorer; none when the pool names none.
    fn transaction_url(&self, coin: &Coin, hash: &str) -> Option<String>;

    /// Where a POST switches a contact off; none when the pool has no public address.
    fn unsubscribe_url(&self, user: u64, contact: u64) -> Option<String>;
}

/// The leader's work on notices. It runs on every node, and rests while another leads.
#[derive(Clone)]
pub struct Service {
    /// The books.
    pub cluster: Arc<dyn Cluster>,
    /// The wall clock.
    pub clock: Arc<dyn Clock>,
    /// What sends.
    pub ways: Arc<Ways>,
    /// What opens contacts.
    pub keys: Arc<Keyring>,
    /// The rest of the program.
    pub host: Arc<dyn Host>,
    /// Where the dashboard is; without it messages have no link.
    pub url: Option<String>,
    /// What is counted.
    pub metrics: Metrics,
}

/// Why a step was not finished. The next one goes on from the books.
#[derive(Debug, thiserror::Error)]
pub enum Obstacle {
    /// The books could not be read.
    #[error(transparent)]
    Read(#[from] ReadError),
    /// The thread that read them has ended.
    #[error(transparent)]
    Thread(#[from] tokio::task::JoinError),
    /// A command is not known to be in the log.
    #[error(transparent)]
    Propose(#[from] ProposeError),
    /// A command was refused, such as that of a former leader.
    #[error("rejected: {0}")]
    Rejected(Rejection),
}

impl Service {
    /// Runs the loops until `stop`.
    pub async fn run(self, stop: CancellationToken) {
        let service = Arc::new(self);
        // It outlives a term, so that what is on its way is still noted.
        let mut sender = Sender::new(service.clone());
        let terms = async {
            loop {
                let term = service.term();
                tokio::select! {
                    () = service.end_of(term) => {}
                    () = service.lead(&mut sender), if term.is_some() => {}
                }
                service.metrics.outages.clear();
                service.metrics.waiting.set(0);
                service.metrics.oldest_due_s.set(0);
                service.metrics.watched_workers.set(0);
                service.metrics.offline_workers.set(0);
            }
        };
        stop.run_until_cancelled(terms).await;
        let _ = timeout(LAST_WAIT, sender.land()).await;
    }

    /// Has the ledger make notices of its events, forget old ones and expire idle accounts.
    /// Proposes nothing when there is nothing to do.
    ///
    /// # Errors
    /// See [`Obstacle`].
    pub async fn sweep(&self) -> Result<(), Obstacle> {
        for _ in 0..SWEEPS_MAX {
            if !self.read(|view, now_ms| view.is_sweep_due(now_ms)).await? {
                break;
            }
            self.propose(Body::Sweep(Sweep {})).await?;
        }
        Ok(())
    }

    /// The term in which this node leads.
    pub(crate) fn term(&self) -> Option<u64> {
        let leadership = self.cluster.leadership();
        leadership.is_leader().then_some(leadership.term)
    }

    /// The coins that the ledger has now, beginning with the default coin.
    pub(crate) async fn coins(&self) -> Result<Vec<Coin>, Obstacle> {
        self.read(|view, _| view.coins()).await
    }

    /// The same service, whose reads and commands concern another coin.
    pub(crate) fn for_coin(&self, coin: CoinId) -> Self {
        Self { cluster: CoinCluster::of(self.cluster.clone(), coin), ..self.clone() }
    }

    /// Reads off the runtime's threads, with the time that the next command would have.
    pub(crate) async fn read<T: Send + 'static>(
        &self,
        query: impl FnOnce(&LedgerView<'_>, u64) -> view::Result<T> + Send + 'static,
    ) -> Result<T, Obstacle> {
        let (cluster, now_ms) = (self.cluster.clone(), self.clock.now_ms());
        let reading = tokio::task::spawn_blocking(move || {
            cluster::read(&*cluster, |state| {
                let view = LedgerView::new(state);
                query(&view, now_ms.max(view.time_ms()?))
            })
        });
        Ok(reading.await??)
    }

    /// Proposes until the fate is known; every command of this crate may be applied twice.
    pub(crate) async fn propose(&self, body: Body) -> Result<(), Obstacle> {
        let author = format!("node {}", self.cluster.leadership().node_id);
        let command = compose(author, self.clock.now_ms(), body);
        let mut tries = 1;
        loop {
            match self.cluster.propose(command.clone()).await.map(|done| done.outcome) {
                Ok(Outcome::Rejected(rejection)) => return Err(Obstacle::Rejected(rejection)),
                Ok(_) => return Ok(()),
                Err(ProposeError::Unknown(_) | ProposeError::NotAccepted(_))
                    if tries < PROPOSALS_MAX => {}
                Err(error) => return Err(error.into()),
            }
            sleep(PROPOSAL_PAUSE * tries).await;
            tries += 1;
        }
    }

    pub(crate) async fn raise(&self, term: u64, findings: &[Finding]) -> Result<(), Obstacle> {
        for findings in findings.chunks(FINDINGS_MAX) {
            let findings = findings.to_vec();
            self.propose(Body::RaiseNotices(RaiseNotices { term, findings })).await?;
        }
        Ok(())
    }

    async fn end_of(&self, term: Option<u64>) {
        while self.term() == term {
            sleep(TICK).await;
        }
    }

    async fn lead(self: &Arc<Self>, sender: &mut Sender) {
        let sending = async {
            loop {
                let next = Instant::now() + TICK;
                log("housekeeping", self.sweep().await);
                log("sender", sender.send_due(TICK).await);
                tokio::time::sleep_until(next).await;
            }
        };
        let watching = async {
            let mut watcher = Watcher::new(self.clone());
            loop {
                let began = Instant::now();
                log("watcher", watcher.look().await);
                sleep(LOOK.max(began.elapsed() * REST)).await;
            }
        };
        let alarming = async {
            let mut alarms = AlarmWatch::new(self.clone());
            loop {
                log("alarms", alarms.look().await);
                sleep(LOOK).await;
            }
        };
        let greeting = async {
            if let Some(bot) = &self.ways.telegram {
                bot.greet(self).await;
            }
        };
        tokio::join!(sending, watching, alarming, greeting);
    }
}

pub(crate) fn log(step: &'static str, result: Result<(), Obstacle>) {
    if let Err(obstacle) = result {
        tracing::warn!(step, %obstacle, "notification processing delayed");
    }
}
