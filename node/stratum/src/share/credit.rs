//! Batches verified shares into log entries, and responds to the shares once the outcome is known.
//!
//! - Guarantee P1: a share is accepted only after its batch is committed and applied (tested by
//!   `nothing_is_accepted_before_it_is_committed`), and only if it was credited (tested by
//!   `a_share_the_books_refused_is_never_accepted_because_the_answer_was_lost`).
//! - Guarantee P2: a batch keeps its ID through all attempts (tested by
//!   `a_batch_whose_answer_was_lost_is_credited_once`).
//! - Guarantee P6: without a quorum, shares wait in a bounded queue for a bounded time, and then
//!   get an error that names the cause (tested by
//!   `without_a_quorum_shares_get_an_error_and_jobs_go_on`).

use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::Outcome;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{BatchId, CreditShares, RejectReason, WorkerReport};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::Share;
use super::answers::Answers;
use super::proposer::{Proposer, Undecided};
use crate::metrics::level;

/// How often worker reports are sent when there are no shares.
const REPORT_INTERVAL: Duration = Duration::from_secs(5);
/// Maximum number of worker reports per batch.
const BATCH_REPORTS_MAX: usize = 4_096;

/// Number of workers at which batches start to wait for [`BatchLimits::crowd_linger`].
const CROWD_WORKERS: i64 = 100;

/// Error message for a share that could not be stored in time.
const NO_QUORUM: &str = "the pool's cluster has no quorum, the share may not count";

#[derive(Debug, Clone, Copy)]
pub(crate) struct Limits {
    pub(crate) queue_max: usize,
    pub(crate) linger: Duration,
    /// A longer wait for nodes with many workers. It amortizes the commit, which costs a third of a
    /// hash.
    pub(crate) crowd_linger: Option<Duration>,
    pub(crate) shares_max: usize,
    pub(crate) in_flight: usize,
    pub(crate) no_quorum_wait: Duration,
}

/// Collects the shares of one process into batches.
pub(crate) struct Batcher {
    limits: Limits,
    proposer: Proposer,
    answers: Arc<Answers>,
    epoch: u64,
    queue: mpsc::Receiver<Share>,
    proposals: TaskTracker,
}

impl Batcher {
    /// Creates the batcher and the sender for verified shares.
    pub(crate) fn new(
        limits: Limits,
        proposer: Proposer,
        answers: Arc<Answers>,
        epoch: u64,
    ) -> (mpsc::Sender<Share>, Self) {
        let (sender, queue) = mpsc::channel(limits.queue_max);
        let batcher =
            Self { limits, proposer, answers, epoch, queue, proposals: TaskTracker::new() };
        (sender, batcher)
    }

    /// Runs until `stop` is cancelled, then proposes the queued shares and waits for the last
    /// proposal.
    pub(crate) async fn run(mut self, stop: CancellationToken) {
        let slots = Arc::new(Semaphore::new(self.limits.in_flight));
        let mut sequence = 0;
        let mut next_report = Instant::now() + REPORT_INTERVAL;
        loop {
            let first = tokio::select! {
                biased;
                () = stop.cancelled(), if !self.queue.is_closed() => {
                    self.queue.close();
                    continue;
                }
                share = self.queue.recv() => match share {
                    Some(share) => Some(share),
                    None => break,
                },
                () = tokio::time::sleep_until(next_report) => None,
            };
            next_report = Instant::now() + REPORT_INTERVAL;
            if first.is_none() && self.answers.reports.is_empty() {
                continue;
            }
            let shares = self.collect(first).await;
            // The semaphore is never closed, so a permit eventually becomes available.
            let Ok(slot) = slots.clone().acquire_owned().await else {
                break;
            };
            sequence += 1;
            self.propose(sequence, shares, slot);
        }
        self.proposals.close();
        self.proposals.wait().await;
    }

    async fn collect(&mut self, first: Option<Share>) -> Vec<Share> {
        let mut shares: Vec<Share> = first.into_iter().collect();
        if shares.is_empty() {
            return shares;
        }
        let deadline = Instant::now() + self.limits.linger;
        // Sleep once, because waking up for each share costs more than collecting it.
        if let Some(linger) = self.limits.crowd_linger
            && self.answers.metrics.workers.get() >= CROWD_WORKERS
            && self.queue.len() < self.limits.shares_max
        {
            tokio::time::sleep(linger).await;
        }
        while shares.len() < self.limits.shares_max {
            let room = self.limits.shares_max - shares.len();
            let more = self.queue.recv_many(&mut shares, room);
            if let Ok(0) | Err(_) = tokio::time::timeout_at(deadline, more).await {
                break;
            }
        }
        let waiting = level(self.queue.len());
        self.answers.metrics.credit_queue.set(waiting);
        shares
    }

    fn propose(&self, sequence: u64, shares: Vec<Share>, slot: OwnedSemaphorePermit) {
        let batch = Batch {
            id: BatchId { node_id: self.proposer.node_id, epoch: self.epoch, sequence },
            reports: self.answers.reports.take(BATCH_REPORTS_MAX),
            shares,
        };
        let (proposer, answers) = (self.proposer.clone(), self.answers.clone());
        let wait = self.limits.no_quorum_wait;
        self.proposals.spawn(async move {
            batch.run(&proposer, &answers, wait).await;
            drop(slot);
        });
    }
}

/// One proposal and the shares that await its outcome.
struct Batch {
    id: BatchId,
    shares: Vec<Share>,
    reports: Vec<WorkerReport>,
}

impl Batch {
    async fn run(self, proposer: &Proposer, answers: &Answers, wait: Duration) {
        let shares: Vec<_> = self.shares.iter().filter_map(Share::command).collect();
        debug_assert_eq!(shares.len(), self.shares.len(), "only authorized miners have shares");
        answers.metrics.batch_shares.observe(shares.len() as f64);
        let command = proposer.command(Body::CreditShares(CreditShares {
            batch: Some(self.id),
            shares,
            workers: self.reports.clone(),
        }));
        let oldest = self.shares.iter().map(|share| share.waiting_since).min();
        let started = Instant::now();
        let deadline = oldest.unwrap_or(started) + wait;
        let result = proposer.propose(&command, Some(deadline)).await;
        answers.metrics.commit_time.observe(started.elapsed().as_secs_f64());
        match result {
            Ok(outcome) => self.decided(outcome, answers),
            Err(undecided) => self.undecided(undecided, answers),
        }
    }

    fn decided(self, outcome: Outcome, answers: &Answers) {
        let count = |result| answers.metrics.batches.of(result).inc();
        match outcome {
            Outcome::SharesCredited { refused, .. } => {
                count("credited");
                let mut refused = refused.into_iter().peekable();
                for (position, share) in (0_u32..).zip(self.shares) {
                    match refused.next_if(|(refused, _)| *refused == position) {
                        Some((_, rejection)) => refuse_booked(answers, share, &rejection),
                        None => answers.accept(share),
                    }
                }
            }
            Outcome::AlreadyCredited => {
                // An earlier response was lost, so it is no longer known which shares were
                // rejected.
                count("already_credited");
                self.give_up(answers, true);
            }
            Outcome::Rejected(rejection) => {
                count("rejected");
                tracing::error!(batch = ?self.id, %rejection, "the ledger rejected a batch of \
                    shares");
                self.shares.into_iter().for_each(|share| refuse_booked(answers, share, &rejection));
            }
            other => {
                // Unreachable: the outcome of another command cannot be returned for this one.
                count("rejected");
                tracing::error!(batch = ?self.id, outcome = ?other, "unexpected outcome for a \
                    batch of shares");
                self.give_up(answers, true);
            }
        }
    }

    fn undecided(mut self, undecided: Undecided, answers: &Answers) {
        tracing::warn!(
            batch = ?self.id, shares = self.shares.len(), ?undecided,
            "dropped a batch of shares: no quorum"
        );
        answers.metrics.batches.of("no_quorum").inc();
        let is_stored_perhaps = undecided != Undecided::NotStored;
        if !is_stored_perhaps {
            answers.reports.put_back(std::mem::take(&mut self.reports));
        }
        self.give_up(answers, is_stored_perhaps);
    }

    fn give_up(self, answers: &Answers, is_stored_perhaps: bool) {
        for share in self.shares {
            if is_stored_perhaps {
                share.seen_shares().doubt(share.key);
            } else {
                share.seen_shares().forget(share.key);
            }
            answers.refuse(share, RejectReason::NoQuorum, NO_QUORUM);
        }
    }
}

/// Rejects a share that the ledger has permanently rejected.
fn refuse_booked(answers: &Answers, share: Share, rejection: &raftpool_ledger::Rejection) {
    share.seen_shares().forget(share.key);
    let message = format!("the pool's ledger rejected the share: {rejection}");
    answers.refuse(share, RejectReason::RejectUnspecified, message);
}
