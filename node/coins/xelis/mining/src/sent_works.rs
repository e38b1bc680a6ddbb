//! Tracks the work sent on a connection and validates submitted work against it.
//!
//! Several jobs may share a work hash, so the extra nonce identifies the job. It is fixed before
//! hashing, so a miner cannot choose the terms that best fit a hash.

use std::collections::VecDeque;
use std::sync::Arc;

use raftpool_coin_traits::Job as _;
use raftpool_stratum::JobTerms;

use super::extra_nonce::{ExtraNonces, FIXED_SIZE, number_in};
use super::jobs::Job;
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
    #[error("the extra nonce does not match the job; only its last four bytes may be changed")]
    WrongExtraNonce,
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
    terms: JobTerms,
}

/// The jobs sent on one connection.
#[derive(Default)]
pub(crate) struct SentWorks {
    /// Newest last.
    known: VecDeque<SentWork>,
    /// The extra nonce number of the first job ever sent.
    first: Option<u64>,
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
        terms: JobTerms,
        oldest_known: u64,
    ) {
        self.first = self.first.or(Some(extra_nonce));
        while self.known.len() >= SENT_MAX
            || self.known.front().is_some_and(|sent| sent.job.number < oldest_known)
        {
            if let Some(sent) = self.known.pop_front() {
                let height = sent.job.height();
                self.evicted_height = self.evicted_height.max(height);
            }
        }
        self.known.push_back(SentWork { extra_nonce, job: job.clone(), terms });
    }

    /// Returns the job that `work` belongs to, and the terms it was sent with.
    pub(crate) fn find(
        &self,
        work: &Work,
        extra_nonces: &ExtraNonces,
        oldest_known: u64,
    ) -> Result<(Arc<Job>, JobTerms), InvalidWork> {
        let work = &work.0;
        let is_candidate = |sent: &&SentWork| {
            sent.job.number >= oldest_known && sent.job.template.work_hash.0 == work.work_hash
        };
        let mut candidates = self.known.iter().rev().filter(is_candidate).peekable();
        let number = number_in(&work.extra_nonce);
        let is_ours = extra_nonces.numbered(number)[..FIXED_SIZE] == work.extra_nonce[..FIXED_SIZE];
        let oldest = self.known.front().map_or(u64::MAX, |sent| sent.extra_nonce);
        let is_evicted = is_ours && (self.first.unwrap_or(u64::MAX)..oldest).contains(&number);
        let Some(newest) = candidates.peek() else {
            return Err(if is_evicted {
                InvalidWork::Expired(self.evicted_height)
            } else {
                InvalidWork::JobNotFound
            });
        };
        if work.miner_key != newest.job.miner_key {
            return Err(InvalidWork::WrongKey);
        }
        if !is_ours {
            return Err(InvalidWork::WrongExtraNonce);
        }
        let sent = candidates.find(|sent| sent.extra_nonce == number).ok_or(if is_evicted {
            InvalidWork::Expired(self.evicted_height)
        } else if number < oldest {
            // The work belongs to an earlier connection.
            InvalidWork::JobNotFound
        } else {
            InvalidWork::WrongExtraNonce
        })?;
        check_timestamp(&sent.job, work.timestamp_ms)?;
        Ok((sent.job.clone(), sent.terms))
    }
}

/// Checks a share's timestamp.
///
/// Miners use their own clocks, which may be behind the daemon's. The job's own timestamp is always
/// valid, even if a parent has pushed it far ahead of the daemon's clock.
fn check_timestamp(job: &Job, timestamp_ms: u64) -> Result<(), InvalidWork> {
    let earliest_ms = job.earliest_ms();
    if timestamp_ms < earliest_ms {
        return Err(InvalidWork::TimestampTooEarly(earliest_ms - timestamp_ms));
    }
    if timestamp_ms == job.timestamp_ms {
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
