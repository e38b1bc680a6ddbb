//! Share handling common to getwork and Xatum. The miner receives and submits the complete work,
//! and may change the nonce, the timestamp and the end of the extra nonce.

use std::sync::Arc;

use raftpool_coin_traits::Job as _;
use raftpool_ledger::command::RejectReason;
use raftpool_stratum::{Client, RequestId, RequestRejection, SubmittedShare};

use crate::coin::Context;
use crate::jobs::Job;
use crate::offsets::Offsets;
use crate::sent_works::{InvalidWork, SentWorks};
use crate::work::{Work, may_meet};

const FOREIGN_EXTRA_NONCE: &str = "job not found: the extra nonce is not from this connection, or \
    more than its last four bytes were changed; restart the rigs behind xelis-mining-proxy whenever \
    it has reconnected";

/// Issues work and validates submissions for one connection.
pub(crate) struct WorkTracker {
    client: Arc<Client>,
    offsets: Offsets,
    sent: SentWorks,
}

/// An unverified share.
pub(crate) struct SubmittedWork {
    /// The work, or its parse error.
    pub(crate) work: Result<Work, &'static str>,
    /// The hash claimed by the miner. Only ever used to reject the share.
    pub(crate) claimed_hash: Option<[u8; 32]>,
}

impl WorkTracker {
    pub(crate) fn new(client: Arc<Client>) -> Self {
        Self { client, offsets: Offsets::default(), sent: SentWorks::default() }
    }

    /// Returns the work for a job, with a unique extra nonce, and its share difficulty. Returns
    /// `None` until the miner is authorized.
    pub(crate) fn issue(&mut self, job: &Arc<Job>, context: &Context) -> Option<(Work, u64)> {
        let terms = context.terms_for(&self.client, job)?;
        let number = context.unique_number();
        let (connection, extra_nonces) = (self.client.id(), &context.coin().extra_nonces);
        let sent = self.offsets.bind(terms, |draw| extra_nonces.secret_byte(connection, draw));
        let mut work = job.work(0, extra_nonces.numbered(connection, number));
        work.0.timestamp_ms = sent.timestamp_ms(job);
        self.sent.record(number, job, sent, context.coin().jobs.oldest_number());
        Some((work, terms.difficulty))
    }

    /// Queues a share for verification. The result is delivered on the client's channel.
    ///
    /// # Errors
    ///
    /// Returns the rejection immediately if the share fails a cheap check.
    pub(crate) fn submit(
        &self,
        submission: SubmittedWork,
        context: &Context,
    ) -> Result<(), RequestRejection> {
        let reject = |reason, message: &str| Err(context.reject(&self.client, reason, message));
        let work = match submission.work {
            Ok(work) => work,
            Err(message) => return reject(RejectReason::Malformed, message),
        };
        let extra_nonces = &context.coin().extra_nonces;
        let Some(number) = extra_nonces.number_of(self.client.id(), &work.0.extra_nonce) else {
            let reason = RejectReason::JobNotFound;
            return Err(context.reject_without_fault(&self.client, reason, FOREIGN_EXTRA_NONCE));
        };
        let (job, terms) = match self.sent.find(&work, number, context.coin().jobs.oldest_number())
        {
            Ok(found) => found,
            Err(InvalidWork::JobNotFound) => return Err(context.reject_unknown_job(&self.client)),
            Err(InvalidWork::Expired(height)) => {
                let newest = context.coin().jobs.newest().map(|job| job.height());
                let heights_late = newest.unwrap_or(height).saturating_sub(height);
                return Err(context.reject_expired_job(&self.client, heights_late));
            }
            Err(error @ InvalidWork::WrongKey) => {
                return reject(RejectReason::Malformed, &error.to_string());
            }
            // A wrong clock does not count towards a ban.
            Err(error) => {
                let (reason, message) = (RejectReason::Malformed, error.to_string());
                return Err(context.reject_without_fault(&self.client, reason, &message));
            }
        };
        if let Some(hash) = submission.claimed_hash
            && !may_meet(hash, terms.difficulty)
        {
            return Err(context.reject_low_difficulty(&self.client, terms.difficulty));
        }
        let submitted = SubmittedShare { id: RequestId::null(), job, work, terms };
        context.submit(&self.client, submitted)
    }
}
