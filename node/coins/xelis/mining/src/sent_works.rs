//! Tracks the work sent on a connection and validates submitted work against it.
//!
//! Several jobs may share a work hash, so the extra nonce identifies the job. It is fixed before
//! hashing, so a miner cannot choose the terms that best fit a hash.
//!
//! xelis-mining-proxy gives each of its stratum rigs one job's extra nonce for all later jobs. With
//! an extra nonce that was issued for another work hash, the [timestamp](crate::offsets) identifies
//! the job instead. Either way, a given work can only ever have one set of terms.

use std::collections::VecDeque;
use std::sync::Arc;

use raftpool_coin_traits::Job as _;
use raftpool_stratum::JobTerms;

use super::jobs::Job;
use super::offsets::SentJob;
use super::work::Work;

/// Maximum number of jobs tracked. A connection receives a job for each template and after each
/// share. Beyond the limit the oldest job is evicted, and its shares are rejected as stale.
const SENT_MAX: usize = 1_024;

/// How far a timestamp may be ahead of the daemon's clock. Daemons reject more than 2000 ms; the
/// difference is a margin for delivering the block.
const TIMESTAMP_AHEAD_MS_MAX: u64 = 1_500;

/// The reason why submitted work is not a valid share on this connection.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum InvalidWork {
    #[error("job not found")]
    JobNotFound,
    #[error("the job for height {0} is too old")]
    Expired(u64),
    #[error("the miner key in the work is not the pool's key")]
    WrongKey,
    #[error("with the extra nonce of an earlier job, the timestamp must not be changed")]
    ChangedTimestamp,
    #[error("the timestamp is {0} ms earlier than that of the block's parents")]
    TimestampTooEarly(u64),
    #[error(
        "the timestamp is {0} ms ahead of the daemon's clock, the limit is \
         {TIMESTAMP_AHEAD_MS_MAX} ms"
    )]
    TimestampTooLate(u64),
}

struct SentWork {
    extra_nonce: u64,
    job: Arc<Job>,
    sent: SentJob,
}

/// The jobs sent on one connection.
#[derive(Default)]
pub(crate) struct SentWorks {
    /// Newest last.
    known: VecDeque<SentWork>,
    /// The greatest height of any evicted job.
    evicted_height: u64,
}

impl SentWorks {
    /// Records that a job was sent with the given extra nonce number, and evicts jobs numbered
    /// below `oldest_known`.
    pub(crate) fn record(
        &mut self,
        extra_nonce: u64,
        job: &Arc<Job>,
        sent: SentJob,
        oldest_known: u64,
    ) {
        while self.known.len() >= SENT_MAX
            || self.known.front().is_some_and(|sent| sent.job.number < oldest_known)
        {
            if let Some(sent) = self.known.pop_front() {
                let height = sent.job.height();
                self.evicted_height = self.evicted_height.max(height);
            }
        }
        self.known.push_back(SentWork { extra_nonce, job: job.clone(), sent });
    }

    /// Returns the job that `work` belongs to, and the terms it was sent with. `number` is that of
    /// its extra nonce, which was issued on this connection.
    pub(crate) fn find(
        &self,
        work: &Work,
        number: u64,
        oldest_known: u64,
    ) -> Result<(Arc<Job>, JobTerms), InvalidWork> {
        let work = &work.0;
        let is_candidate = |sent: &&SentWork| {
            sent.job.number >= oldest_known && sent.job.template.work_hash.0 == work.work_hash
        };
        let candidates = || self.known.iter().filter(is_candidate);
        let is_evicted = self.known.front().is_none_or(|oldest| number < oldest.extra_nonce);
        let expired = InvalidWork::Expired(self.evicted_height);
        let Some(first) = candidates().next() else {
            return Err(if is_evicted { expired } else { InvalidWork::JobNotFound });
        };
        if work.miner_key != first.job.miner_key {
            return Err(InvalidWork::WrongKey);
        }
        if let Some(own) = candidates().rfind(|sent| sent.extra_nonce == number) {
            check_timestamp(own, work.timestamp_ms)?;
            return Ok((own.job.clone(), own.sent.terms));
        }
        // The evicted job may have had this work hash, and with it other terms.
        if is_evicted && first.job.height() <= self.evicted_height {
            return Err(expired);
        }
        let later = candidates().find(|later| {
            later.extra_nonce > number && later.sent.timestamp_ms(&later.job) == work.timestamp_ms
        });
        let later = later.ok_or(InvalidWork::ChangedTimestamp)?;
        Ok((later.job.clone(), later.sent.terms))
    }
}

/// Checks a share's timestamp.
///
/// Miners use their own clocks, which may be behind the daemon's. The job's own timestamp is always
/// valid, even if a parent has pushed it far ahead of the daemon's clock.
fn check_timestamp(work: &SentWork, timestamp_ms: u64) -> Result<(), InvalidWork> {
    let job = &work.job;
    let earliest_ms = job.earliest_ms();
    if timestamp_ms < earliest_ms {
        return Err(InvalidWork::TimestampTooEarly(earliest_ms - timestamp_ms));
    }
    if timestamp_ms == work.sent.timestamp_ms(job) {
        return Ok(());
    }
    match timestamp_ms.saturating_sub(job.daemon_now_ms()) {
        ahead_ms if ahead_ms > TIMESTAMP_AHEAD_MS_MAX => {
            Err(InvalidWork::TimestampTooLate(ahead_ms))
        }
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests;
