//! Batches verified shares into log entries, and responds to the shares once the outcome is known.
//!
//! - Guarantee P1: a share is accepted only after its batch is committed and applied (tested by
//!   `share_is_not_accepted_before_commit`), and only if it was credited (tested by
//!   `ledger_rejection_is_not_accepted_after_lost_response`).
//! - Guarantee P2: a batch keeps its ID through all attempts (tested by
//!   `batch_with_lost_response_is_credited_once`).
//! - Guarantee P6: without a quorum, shares wait in a bounded queue for a bounded time, and then
//!   get an error that names the cause (tested by `share_is_rejected_when_its_quorum_wait_ends`).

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
use super::proposer::{Proposer, Undecided};
use super::responder::Responder;
use crate::availability::Availability;
use crate::metrics::gauge_value;

/// How often worker reports are sent when there are no shares.
const REPORT_INTERVAL: Duration = Duration::from_secs(5);
/// Maximum number of worker reports per batch.
const BATCH_REPORTS_MAX: usize = 4_096;

/// Number of workers at which batches start to wait for [`BatchLimits::crowd_linger`].
const CROWD_WORKERS: i64 = 100;

/// Error message for a share that could not be stored in time.
const NO_QUORUM: &str = "the pool's cluster has no quorum, the share may not count";

#[derive(Debug, Clone, Copy)]
pub(crate) struct BatchLimits {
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
    limits: BatchLimits,
    proposer: Proposer,
    responder: Arc<Responder>,
    availability: Availability,
    epoch: u64,
    queue: mpsc::Receiver<Share>,
    proposals: TaskTracker,
}

impl Batcher {
    /// Creates the batcher and the sender for verified shares.
    pub(crate) fn new(
        limits: BatchLimits,
        proposer: Proposer,
        responder: Arc<Responder>,
        availability: Availability,
        epoch: u64,
    ) -> (mpsc::Sender<Share>, Self) {
        let (sender, queue) = mpsc::channel(limits.queue_max);
        let batcher = Self {
            limits,
            proposer,
            responder,
            availability,
            epoch,
            queue,
            proposals: TaskTracker::new(),
        };
        (sender, batcher)
    }

    /// Runs until `stop` is cancelled, then proposes the queued shares and waits for the last
    /// proposal.
    pub(crate) async fn run(mut self, stop: CancellationToken) {
        let permits = Arc::new(Semaphore::new(self.limits.in_flight));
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
            // Without miners, only an empty batch can show that batches are stored again.
            if first.is_none()
                && self.responder.reports.is_empty()
                && !self.availability.awaits_batch()
            {
                continue;
            }
            let shares = self.collect(first).await;
            // The semaphore is never closed, so a permit eventually becomes available.
            let Ok(permit) = permits.clone().acquire_owned().await else {
                break;
            };
            sequence += 1;
            self.propose(sequence, shares, permit, stop.clone());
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
            && self.responder.metrics.workers.get() >= CROWD_WORKERS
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
        let waiting = gauge_value(self.queue.len());
        self.responder.metrics.credit_queue.set(waiting);
        shares
    }

    fn propose(
        &self,
        sequence: u64,
        shares: Vec<Share>,
        permit: OwnedSemaphorePermit,
        stop: CancellationToken,
    ) {
        let batch = Batch {
            id: BatchId { node_id: self.proposer.node_id, epoch: self.epoch, sequence },
            reports: self.responder.reports.take(BATCH_REPORTS_MAX),
            shares,
        };
        let proposer = self.proposer.clone();
        let responder = self.responder.clone();
        let wait = self.limits.no_quorum_wait;
        let availability = self.availability.clone();
        let is_empty = batch.shares.is_empty() && batch.reports.is_empty();
        self.proposals.spawn(async move {
            tokio::select! {
                biased;
                () = batch.run(&proposer, &responder, &availability, wait) => {}
                () = stop.cancelled(), if is_empty => {}
            }
            drop(permit);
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
    async fn run(
        self,
        proposer: &Proposer,
        responder: &Responder,
        availability: &Availability,
        wait: Duration,
    ) {
        let shares: Vec<_> = self.shares.iter().filter_map(Share::command).collect();
        debug_assert_eq!(shares.len(), self.shares.len(), "only authorized miners have shares");
        responder.metrics.batch_shares.observe(shares.len() as f64);
        let command = proposer.command(Body::CreditShares(CreditShares {
            batch: Some(self.id),
            shares,
            workers: self.reports.clone(),
        }));
        let oldest = self.shares.iter().map(|share| share.waiting_since).min();
        let started = Instant::now();
        let deadline = oldest.unwrap_or(started) + wait;
        availability.record_batch_proposed();
        let result = proposer.propose(&command, Some(deadline)).await;
        if matches!(result, Ok(Outcome::SharesCredited { .. } | Outcome::AlreadyCredited)) {
            availability.record_batch_stored();
        }
        responder.metrics.commit_time.observe(started.elapsed().as_secs_f64());
        match result {
            Ok(outcome) => self.decided(outcome, responder),
            Err(undecided) => self.undecided(undecided, responder),
        }
    }

    fn decided(self, outcome: Outcome, responder: &Responder) {
        let count = |result| responder.metrics.batches.of(result).inc();
        match outcome {
            Outcome::SharesCredited { rejected, .. } => {
                count("credited");
                let mut rejected = rejected.into_iter().peekable();
                for (position, share) in (0_u32..).zip(self.shares) {
                    match rejected.next_if(|(rejected, _)| *rejected == position) {
                        Some((_, rejection)) => reject_by_ledger(responder, share, &rejection),
                        None => responder.accept(share),
                    }
                }
            }
            Outcome::AlreadyCredited => {
                // An earlier response was lost, so it is no longer known which shares were
                // rejected.
                count("already_credited");
                self.reject_all(responder, true);
            }
            Outcome::Rejected(rejection) => {
                count("rejected");
                tracing::error!(batch = ?self.id, %rejection, "the ledger rejected a batch of \
                    shares");
                self.shares
                    .into_iter()
                    .for_each(|share| reject_by_ledger(responder, share, &rejection));
            }
            other => {
                // Unreachable: the outcome of another command cannot be returned for this one.
                count("rejected");
                tracing::error!(batch = ?self.id, outcome = ?other, "unexpected outcome for a \
                    batch of shares");
                self.reject_all(responder, true);
            }
        }
    }

    fn undecided(mut self, undecided: Undecided, responder: &Responder) {
        tracing::warn!(
            batch = ?self.id, shares = self.shares.len(), ?undecided,
            "dropped a batch of shares: no quorum"
        );
        responder.metrics.batches.of("no_quorum").inc();
        let may_be_stored = undecided != Undecided::NotStored;
        if !may_be_stored {
            responder.reports.requeue(std::mem::take(&mut self.reports));
        }
        self.reject_all(responder, may_be_stored);
    }

    fn reject_all(self, responder: &Responder, may_be_stored: bool) {
        for share in self.shares {
            if may_be_stored {
                share.seen_shares().mark_uncertain(share.key);
            } else {
                share.seen_shares().forget(share.key);
            }
            responder.reject(share, RejectReason::NoQuorum, NO_QUORUM);
        }
    }
}

/// Rejects a share that the ledger has permanently rejected.
fn reject_by_ledger(responder: &Responder, share: Share, rejection: &raftpool_ledger::Rejection) {
    share.seen_shares().forget(share.key);
    let message = format!("the pool's ledger rejected the share: {rejection}");
    responder.reject(share, RejectReason::RejectUnspecified, message);
}
