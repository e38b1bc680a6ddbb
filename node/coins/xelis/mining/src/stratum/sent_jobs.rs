//! The terms with which each job was sent on a stratum connection.
//!
//! A share names only its job, so a job that is sent again with other terms gets an ID of its own.

use std::collections::VecDeque;

use crate::offsets::SentJob;

/// Maximum number of repeated jobs that are tracked. A new worker gets about six.
const REPEATS_MAX: usize = 64;

/// The jobs sent on a connection. Stores one entry per change of terms.
#[derive(Debug, Default)]
pub(crate) struct SentJobs {
    /// Each change with the number of its first job, oldest first.
    changes: VecDeque<(u64, SentJob)>,
    /// Oldest first.
    repeats: VecDeque<Repeat>,
    repeat_count: u32,
    /// `None` until a job is sent.
    oldest: Option<u64>,
    newest: u64,
}

#[derive(Debug)]
struct Repeat {
    id: u64,
    job: u64,
    sent: SentJob,
}

impl SentJobs {
    /// Records that a job is sent, and returns its ID. Returns `None` if the miner already has it
    /// with these terms, because it would repeat its hashes.
    pub(crate) fn record(&mut self, job: u64, sent: SentJob, oldest_known: u64) -> Option<u64> {
        // Keep the last change before the oldest retained job, because it still applies to that
        // job.
        while self.changes.get(1).is_some_and(|(first, _)| *first <= oldest_known) {
            self.changes.pop_front();
        }
        let has_changed = self.newest() != Some(sent);
        if self.was_sent(job) {
            return has_changed.then(|| self.repeat(job, sent));
        }
        self.oldest = self.oldest.or(Some(job));
        self.newest = job;
        if has_changed {
            self.changes.push_back((job, sent));
        }
        Some(job)
    }

    fn repeat(&mut self, job: u64, sent: SentJob) -> u64 {
        self.changes.push_back((job + 1, sent));
        if self.repeats.len() == REPEATS_MAX {
            self.repeats.pop_front();
        }
        // The upper half of a job's number is the same for all jobs of this process.
        self.repeat_count = self.repeat_count.wrapping_add(1).max(1);
        let id = job ^ (u64::from(self.repeat_count) << 32);
        self.repeats.push_back(Repeat { id, job, sent });
        id
    }

    pub(crate) fn newest(&self) -> Option<SentJob> {
        self.changes.back().map(|(_, sent)| *sent)
    }

    /// Returns whether the job was ever sent on this connection.
    pub(crate) fn was_sent(&self, job: u64) -> bool {
        let oldest = self.oldest.unwrap_or(u64::MAX);
        (oldest..=self.newest).contains(&job)
    }

    /// Returns the number of the job with this ID, and how it was sent. The latter is `None` if it
    /// cannot have been sent on this connection.
    pub(crate) fn find(&self, id: u64) -> (u64, Option<SentJob>) {
        if let Some(repeat) = self.repeats.iter().find(|repeat| repeat.id == id) {
            return (repeat.job, Some(repeat.sent));
        }
        let change = self.changes.iter().rev().find(|(first, _)| *first <= id);
        (id, change.filter(|_| id <= self.newest).map(|(_, sent)| *sent))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::sent_job;

    #[test]
    fn job_keeps_the_terms_that_it_was_sent_with() {
        let mut sent = SentJobs::default();
        assert_eq!(sent.find(5).1, None);
        let (first, second) = (sent_job(100), sent_job(400));
        sent.record(5, first, 1);
        sent.record(6, first, 1);
        sent.record(9, second, 1);
        assert_eq!(sent.find(4).1, None, "sent before this connection had a job");
        assert_eq!(sent.find(5).1, Some(first));
        assert_eq!(sent.find(8).1, Some(first), "skipped by a slow reader");
        assert_eq!(sent.find(9).1, Some(second));
        assert_eq!(sent.find(10).1, None, "not sent yet");
    }

    #[test]
    fn repeated_job_gets_its_own_id_and_its_terms_apply_to_later_jobs() {
        let mut sent = SentJobs::default();
        let [first, second, third] = [100, 400, 900].map(sent_job);
        assert_eq!(sent.record(5, first, 1), Some(5));
        assert_eq!(sent.record(5, first, 1), None);
        let ids = [second, third].map(|it| sent.record(5, it, 1).unwrap());
        assert_eq!(sent.find(6), (6, None), "not sent yet");
        assert_eq!(sent.record(6, third, 1), Some(6));
        let found = [5, ids[0], ids[1], 6].map(|id| sent.find(id));
        assert_eq!(
            found,
            [(5, Some(first)), (5, Some(second)), (5, Some(third)), (6, Some(third))]
        );
    }

    #[test]
    fn changes_are_dropped_with_their_jobs() {
        let mut sent = SentJobs::default();
        for job in 1..=1_000_u64 {
            sent.record(job, sent_job(job), job.saturating_sub(10));
        }
        assert!(sent.changes.len() <= 12, "{}", sent.changes.len());
        assert_eq!(sent.find(990).1, Some(sent_job(990)));
        assert!(sent.was_sent(1) && sent.was_sent(1_000));
        assert!(!sent.was_sent(0) && !sent.was_sent(1_001));
        assert!(!SentJobs::default().was_sent(0));
    }
}
