//! Produces all share responses. Counters, logs, metrics and ledger reports are updated only here,
//! so they always agree.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use raftpool_ledger::command::RejectReason;
use raftpool_ledger::view::reject_reason_name;

use super::Share;
use super::reports::Reports;
use super::tally::ShareTally;
use crate::abuse::bans::Bans;
use crate::client::Client;
use crate::metrics::Metrics;
use crate::protocol::rejection::RequestRejection;

/// Number of rejected shares per connection that are logged at info level. Above it, they are
/// logged at that level only while they do not outnumber the accepted shares.
const LOGGED_REJECTS: u64 = 100;

pub(super) const DUPLICATE: &str = "duplicate share";

macro_rules! log_reject {
    ($level:ident, $client:expr, $reason:expr, $rejection:expr) => {
        tracing::$level!(
            reason = reject_reason_name($reason),
            detail = $rejection.message,
            connection = $client.id,
            remote = %$client.info.remote,
            miner = $client.account.get().map(|account| &*account.address),
            worker = $client.account.get().map(crate::client::Account::public_name),
            "share rejected"
        )
    };
}

/// Accepts and rejects shares.
pub(crate) struct Responder {
    pub(crate) metrics: Metrics,
    pub(crate) reports: Arc<Reports>,
    pub(crate) bans: Arc<Bans>,
    /// Maximum age of a job, in heights.
    pub(crate) grace_heights: u64,
    pub(crate) tally: Mutex<ShareTally>,
    pub(crate) accepted_shares: AtomicU64,
    pub(crate) accepted_work: AtomicU64,
}

impl Responder {
    /// Accepts a share. Must be called only after the share is committed and applied (guarantee
    /// P1).
    pub(crate) fn accept(&self, mut share: Share) {
        let client = &share.client;
        let count = client.accepted.fetch_add(1, Ordering::Relaxed) + 1;
        if count == 1 {
            client.info.ticket.note_work();
        }
        let arrived_at_ms = share.received_at_ms;
        client.last_share_at_ms.fetch_max(arrived_at_ms, Ordering::Relaxed);
        if !client.is_known.swap(true, Ordering::Relaxed) {
            self.reports.adopt(client);
        }
        self.reports.note_accepted(client, count);
        self.bans.record_accepted(client, share.difficulty);
        self.accepted_shares.fetch_add(1, Ordering::Relaxed);
        self.accepted_work.fetch_add(share.difficulty, Ordering::Relaxed);
        self.metrics.shares.of("accepted").inc();
        self.metrics.accepted_work.inc_by(share.difficulty);
        let late = share.heights_late;
        self.metrics.accepted_by_delay.of(late).inc();
        let work = self.metrics.accepted_work_by_delay.of(late);
        work.inc_by(share.difficulty);
        if let Some(account) = client.account.get() {
            let (mut marks, took) = (client.marks.lock(), share.received_at.elapsed());
            self.tally.lock().accept(&account.address, &mut marks, share.difficulty, took);
        }
        share.respond(Ok(()));
    }

    /// Rejects a share that has passed the cheap checks.
    pub(crate) fn reject(
        &self,
        mut share: Share,
        reason: RejectReason,
        message: impl Into<String>,
    ) {
        if reason == RejectReason::Stale {
            let late = share.heights_late;
            self.metrics.stale_by_delay.of(late).inc();
        }
        let rejection = self.rejection(&share.client, reason, message);
        share.respond(Err(rejection));
    }

    /// Rejects a share for a job that is unknown on its connection, usually one from another node
    /// before a reconnect.
    pub(crate) fn unknown_job(&self, client: &Client) -> RequestRejection {
        self.rejection_without_fault(
            client,
            RejectReason::JobNotFound,
            "job not found: it belongs to another connection or node, or was issued before a \
             restart",
        )
    }

    /// Rejects a share for a job that was sent but has been dropped, because it is too old for the
    /// chain or there were too many. The share can no longer be verified, so it does not count
    /// toward a ban.
    pub(crate) fn too_old(&self, client: &Client, heights_late_min: u64) -> RequestRejection {
        self.metrics.stale_by_delay.of(heights_late_min).inc();
        let message = format!(
            "stale share: the job is at least {heights_late_min} blocks old, the limit is {}",
            self.grace_heights
        );
        self.rejection_without_fault(client, RejectReason::Stale, message)
    }

    /// Returns the error message for a share whose job is older than the grace period.
    pub(super) fn stale_message(&self, heights_late: u64) -> String {
        let grace_heights = self.grace_heights;
        format!("stale share: the job is {heights_late} blocks old, the limit is {grace_heights}")
    }

    /// Records a rejection and returns the response for the caller to write. If the share triggers
    /// a ban, the response says so.
    pub(crate) fn rejection(
        &self,
        client: &Client,
        reason: RejectReason,
        message: impl Into<String>,
    ) -> RequestRejection {
        let rejection = self.rejection_without_fault(client, reason, message);
        match self.bans.record_invalid(client, reason) {
            None => rejection,
            Some(ban_message) => RequestRejection {
                message: format!("{}; {ban_message}", rejection.message),
                ..rejection
            },
        }
    }

    /// Like [`Self::rejection`], but the share does not count toward a ban.
    pub(crate) fn rejection_without_fault(
        &self,
        client: &Client,
        reason: RejectReason,
        message: impl Into<String>,
    ) -> RequestRejection {
        let rejection = RequestRejection::for_share(reason, message);
        let rejected = 1 + client.rejected.fetch_add(1, Ordering::Relaxed);
        *client.rejects.lock().entry(reason).or_default() += 1;
        let now_ms = self.bans.now_ms();
        self.reports.count_reject(client, reason, &rejection.message, now_ms);
        self.metrics.shares.of(reject_reason_name(reason)).inc();
        if let Some(account) = client.account.get() {
            let mut marks = client.marks.lock();
            let connected_ms = now_ms.saturating_sub(client.connected_at_ms);
            self.tally.lock().reject(&account.address, &mut marks, connected_ms, reason);
        }
        // A connection that sends only invalid shares must not flood the log.
        let is_flood = rejected > LOGGED_REJECTS.max(client.accepted.load(Ordering::Relaxed));
        if is_flood || client.account.get().is_none() {
            log_reject!(debug, client, reason, rejection);
        } else {
            log_reject!(info, client, reason, rejection);
        }
        rejection
    }
}

/// Returns the error message for a share below its job's difficulty.
pub(crate) fn low_difficulty_message(difficulty: u64) -> String {
    wrong_hash_message(&format!("low difficulty share: the job requires difficulty {difficulty}"))
}

/// Adds the advice for a miner that computes wrong hashes, however its coin has noticed them.
pub(super) fn wrong_hash_message(problem: &str) -> String {
    format!("{problem}; check the algorithm and the hardware")
}
