//! What getwork and Xatum have in common: the miner is sent a whole work and returns a whole
//! work, of which it may have changed the nonce, the timestamp and the end of the extra nonce.

use std::sync::Arc;

use raftpool_coin::Job as _;
use raftpool_ledger::command::RejectReason;
use raftpool_stratum::{Client, Refusal, RequestId, SubmittedShare};

use crate::coin::Context;
use crate::jobs::Job;
use crate::sent_works::{SentWorks, Unfit};
use crate::work::{Work, may_meet};

/// The works of one connection.
pub(crate) struct Works {
    client: Arc<Client>,
    sent: SentWorks,
}

/// A share as a miner sent it.
pub(crate) struct ReturnedWork {
    /// What it hashed, or what is wrong with its text.
    pub(crate) work: Result<Work, &'static str>,
    /// The hash it says the work has. It can only speak against the share.
    pub(crate) claimed_hash: Option<[u8; 32]>,
}

impl Works {
    pub(crate) fn new(client: Arc<Client>) -> Self {
        Self { client, sent: SentWorks::default() }
    }

    /// The work of a job, with an extra nonce it shares with no other, and how hard its shares
    /// are; `None` until the miner is authorized.
    pub(crate) fn draw(&mut self, job: &Arc<Job>, context: &Context) -> Option<(Work, u64)> {
        let difficulty = context.difficulty_for(&self.client, job)?;
        let number = context.unique_number();
        let extra_nonce = context.coin().extra_nonces.numbered(number);
        let work = job.work(0, extra_nonce);
        let oldest_known = context.coin().jobs.oldest_number();
        self.sent.note(number, job, difficulty, oldest_known);
        Some((work, difficulty))
    }

    /// Sends a share on its way.
    ///
    /// # Errors
    /// What the miner is told when the share fails a cheap check; otherwise its answer comes out
    /// of the miner's channel.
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
            // A clock that is wrong is no attack.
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
