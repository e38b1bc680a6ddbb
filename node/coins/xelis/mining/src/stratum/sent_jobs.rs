//! The terms with which each job was sent on a stratum connection.
//!
//! A miner learns its extra nonce before it logs in, and can read the jobs on another connection. It
//! could hash first, and then choose the address, scheme and difficulty that suit the hash. Not all
//! miners accept a new extra nonce, so the timestamp ties the work to its terms instead (guarantee
//! P14): it has a secret offset, which changes whenever the terms do. Work on a guessed offset is
//! lost 255 times out of 256, far more often than any choice of terms could make up for.

use std::collections::VecDeque;

use raftpool_stratum::JobTerms;

use crate::jobs::Job;

/// The connection's own part of a job.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct SentJob {
    pub(crate) terms: JobTerms,
    /// Added to the job's timestamp. Daemons accept a block up to 2000 ms ahead of their clock.
    offset_ms: u8,
}

impl SentJob {
    pub(crate) fn timestamp_ms(self, job: &Job) -> u64 {
        job.timestamp_ms.saturating_add(self.offset_ms.into())
    }
}

/// The jobs sent on a connection. Stores one entry per change of terms.
#[derive(Debug, Default)]
pub(crate) struct SentJobs {
    /// Each change with the number of its first job, oldest first.
    changes: VecDeque<(u64, SentJob)>,
    /// `None` until a job is sent.
    oldest: Option<u64>,
    newest: u64,
}

impl SentJobs {
    /// Records that a job is sent. `secret` returns a byte that the miner cannot predict.
    pub(crate) fn record(
        &mut self,
        job: u64,
        terms: JobTerms,
        oldest_known: u64,
        secret: impl FnOnce() -> u8,
    ) -> SentJob {
        self.oldest = self.oldest.or(Some(job));
        self.newest = job;
        // Keep the last change before the oldest retained job, because it still applies to that
        // job.
        while self.changes.get(1).is_some_and(|(first, _)| *first <= oldest_known) {
            self.changes.pop_front();
        }
        let offset_ms = match self.newest() {
            Some(last) if last.terms == terms => return last,
            // The miner knows the last offset, so the new one must differ.
            Some(last) => last.offset_ms.wrapping_add(secret().max(1)),
            None => secret(),
        };
        let sent = SentJob { terms, offset_ms };
        self.changes.push_back((job, sent));
        sent
    }

    pub(crate) fn newest(&self) -> Option<SentJob> {
        self.changes.back().map(|(_, sent)| *sent)
    }

    /// Returns whether the job was ever sent on this connection.
    pub(crate) fn was_sent(&self, job: u64) -> bool {
        let oldest = self.oldest.unwrap_or(u64::MAX);
        (oldest..=self.newest).contains(&job)
    }

    /// Returns `None` if the job cannot have been sent on this connection.
    pub(crate) fn find(&self, job: u64) -> Option<SentJob> {
        let change = self.changes.iter().rev().find(|(first, _)| *first <= job);
        change.filter(|_| job <= self.newest).map(|(_, sent)| *sent)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::terms;

    #[test]
    fn job_keeps_the_terms_that_it_was_sent_with() {
        let mut sent = SentJobs::default();
        assert_eq!(sent.find(5), None);
        let first = sent.record(5, terms(100), 1, || 7);
        assert_eq!(first, SentJob { terms: terms(100), offset_ms: 7 });
        assert_eq!(sent.record(6, terms(100), 1, || 8), first);
        let second = sent.record(9, terms(400), 1, || 0);
        assert_eq!(second.terms, terms(400));
        assert_ne!(second.offset_ms, first.offset_ms);
        assert_eq!(sent.find(4), None, "sent before this connection had a job");
        assert_eq!(sent.find(5), Some(first));
        assert_eq!(sent.find(8), Some(first), "skipped by a slow reader");
        assert_eq!(sent.find(9), Some(second));
        assert_eq!(sent.find(10), None, "not sent yet");
    }

    #[test]
    fn changes_are_dropped_with_their_jobs() {
        let mut sent = SentJobs::default();
        for job in 1..=1_000_u64 {
            sent.record(job, terms(job), job.saturating_sub(10), || 1);
        }
        assert!(sent.changes.len() <= 12, "{}", sent.changes.len());
        assert_eq!(sent.find(990).unwrap().terms, terms(990));
        assert!(sent.was_sent(1) && sent.was_sent(1_000));
        assert!(!sent.was_sent(0) && !sent.was_sent(1_001));
        assert!(!SentJobs::default().was_sent(0));
    }
}
