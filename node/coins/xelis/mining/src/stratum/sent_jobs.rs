//! The terms with which each job was sent on a stratum connection.

use std::collections::VecDeque;

use crate::offsets::SentJob;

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
    /// Records that a job is sent.
    pub(crate) fn record(&mut self, job: u64, sent: SentJob, oldest_known: u64) {
        self.oldest = self.oldest.or(Some(job));
        self.newest = job;
        // Keep the last change before the oldest retained job, because it still applies to that
        // job.
        while self.changes.get(1).is_some_and(|(first, _)| *first <= oldest_known) {
            self.changes.pop_front();
        }
        if self.newest() != Some(sent) {
            self.changes.push_back((job, sent));
        }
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
    use crate::testing::sent_job;

    #[test]
    fn job_keeps_the_terms_that_it_was_sent_with() {
        let mut sent = SentJobs::default();
        assert_eq!(sent.find(5), None);
        let (first, second) = (sent_job(100), sent_job(400));
        sent.record(5, first, 1);
        sent.record(6, first, 1);
        sent.record(9, second, 1);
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
            sent.record(job, sent_job(job), job.saturating_sub(10));
        }
        assert!(sent.changes.len() <= 12, "{}", sent.changes.len());
        assert_eq!(sent.find(990), Some(sent_job(990)));
        assert!(sent.was_sent(1) && sent.was_sent(1_000));
        assert!(!sent.was_sent(0) && !sent.was_sent(1_001));
        assert!(!SentJobs::default().was_sent(0));
    }
}
