//! Share handling common to getwork and Xatum. The miner receives and submits the complete work,
//! and may change the nonce, the timestamp and the end of the extra nonce.

use std::sync::Arc;

use raftpool_coin::Job as _;
use raftpool_ledger::command::RejectReason;
use raftpool_stratum::{Client, Refusal, RequestId, SubmittedShare};

use crate::coin::Context;
use crate::jobs::Job;
use crate::sent_works::{SentWorks, Unfit};
use crate::work::{Work, may_meet};

/// Issues work and validates submissions for one connection.
pub(crate) struct Works {
    client: Arc<Client>,
    sent: SentWorks,
}

/// An unverified share.
pub(crate) struct ReturnedWork {
    /// The work, or its parse error.
    pub(crate) work: Result<Work, &'static str>,
    /// The hash claimed by the miner. Only ever used to reject the share.
    pub(crate) claimed_hash: Option<[u8; 32]>,
}

impl Works {
    pub(crate) fn new(client: Arc<Client>) -> Self {
        Self { client, sent: SentWorks::default() }
    }

    /// Returns the work for a job, with a unique extra nonce, and its share difficulty. Returns
    /// `None` until the miner is authorized.
    pub(crate) fn draw(&mut self, job: &Arc<Job>, context: &Context) -> Option<(Work, u64)> {
        let difficulty = context.difficulty_for(&self.client, job)?;
        let number = context.unique_number();
        let extra_nonce = context.coin().extra_nonces.numbered(number);
        let work = job.work(0, extra_nonce);
        let oldest_known = context.coin().jobs.oldest_number();
        self.sent.note(number, job, difficulty, oldest_known);
        Some((work, difficulty))
    }

    /// Queues a share for verification. The result is delivered on the client's channel.
    ///
    /// # Errors
    ///
    /// Returns the rejection immediately if the share fails a cheap check.
    pub(crate) fn submit(&self, returned: ReturnedWork, context: &Context) -> Result<(), Refusal> {
        let refuse = |reason, message: &str| Err(context.reject(&self.client, reason, message));
        let work = match returned.work {
            Ok(work) => work,
            Err(problem) => return refuse(RejectReason::Malformed, problem),
        };
        let found = self.sent.find(
            &work,
            &context.coin().extra_nonces,
            context.coin().jobs.oldest_number(),
        );
        let (job, difficulty) = match found {
            Ok(found) => found,
            Err(Unfit::JobNotFound) => return Err(context.reject_unknown_job(&self.client)),
            Err(Unfit::Forgotten(height)) => {
                let newest = context.coin().jobs.newest().map(|job| job.height());
                let heights_late = newest.unwrap_or(height).saturating_sub(height);
                return Err(context.reject_expired_job(&self.client, heights_late));
            }
            // A wrong clock does not count towards a ban.
            Err(unfit @ (Unfit::Early(_) | Unfit::Late(_))) => {
                let (reason, message) = (RejectReason::Malformed, unfit.to_string());
                return Err(context.reject_without_fault(&self.client, reason, &message));
            }
            Err(unfit) => return refuse(RejectReason::Malformed, &unfit.to_string()),
        };
        if let Some(hash) = returned.claimed_hash
            && !may_meet(hash, difficulty)
        {
            return Err(context.reject_low_difficulty(&self.client, difficulty));
        }
        let submitted = SubmittedShare { id: RequestId::null(), job, work, difficulty };
        context.submit(&self.client, submitted)
    }
}
