//! A pool's jobs, parsed once for all miners, with their fan-out delays.
//!
//! A pool sends the same job to thousands of miners, in a line or a work with the same prefix. The
//! first miner to receive it parses it, and the others only compare bytes.

use std::collections::VecDeque;
use std::sync::Arc;

use parking_lot::{Mutex, RwLock};
use tokio::time::Instant;

use super::report::{JobReport, Quantiles};
use super::tally::DurationHistogram;

/// Number of cached jobs. Older ones are evicted and omitted from the report.
const CACHED_JOBS_MAX: usize = 256;
/// Number of recent jobs that an incoming job is compared with.
const LOOKUP_DEPTH: usize = 8;

/// A job, as parsed by the first miner that received it.
pub(super) struct Job {
    /// Sequence number within the pool, starting at 1.
    pub(super) number: u64,
    /// The bytes that identify the job: the prefix of the line or of the work.
    key: Box<[u8]>,
    /// The job's ID on the wire. Empty in getwork.
    pub(super) name: Box<str>,
    first_at: Instant,
    /// Delays from the first receipt to each receipt by a miner that already had a job.
    delays: Mutex<DurationHistogram>,
}

impl Job {
    /// Records that a miner with an older job has received this one.
    pub(super) fn record_arrival(&self, at: Instant) {
        let delay = at.saturating_duration_since(self.first_at);
        self.delays.lock().record(delay);
    }
}

/// The jobs of one pool, oldest first.
#[derive(Default)]
pub(super) struct Jobs(RwLock<VecDeque<Arc<Job>>>);

impl Jobs {
    /// Returns the job identified by `key`. If it is new, calls `read` to parse its ID.
    pub(super) fn find(
        &self,
        key: &[u8],
        at: Instant,
        read: impl FnOnce() -> Option<Box<str>>,
    ) -> Option<Arc<Job>> {
        if let Some(known) = find_newest(&self.0.read(), key) {
            return Some(known);
        }
        let name = read()?;
        let mut known = self.0.write();
        // Another miner may have inserted the job in the meantime.
        if let Some(known) = find_newest(&known, key) {
            return Some(known);
        }
        let job = Arc::new(Job {
            number: known.back().map_or(1, |newest| newest.number + 1),
            key: key.into(),
            name,
            first_at: at,
            delays: Mutex::default(),
        });
        if known.len() >= CACHED_JOBS_MAX {
            known.pop_front();
        }
        known.push_back(job.clone());
        Some(job)
    }

    /// Returns the fan-out of every job that reached a miner with an earlier job.
    pub(super) fn reports(&self, pool: &str) -> Vec<JobReport> {
        let known = self.0.read().clone();
        let report = |job: &Arc<Job>| {
            let delay = Quantiles::of(&job.delays.lock());
            (delay.count > 0).then(|| JobReport {
                pool: pool.to_owned(),
                number: job.number,
                miners: delay.count,
                delay,
            })
        };
        known.iter().filter_map(report).collect()
    }
}

fn find_newest(known: &VecDeque<Arc<Job>>, key: &[u8]) -> Option<Arc<Job>> {
    let newest = known.iter().rev().take(LOOKUP_DEPTH);
    newest.into_iter().find(|job| *job.key == *key).cloned()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn job_is_parsed_once_and_fan_out_is_measured() {
        let (jobs, start) = (Jobs::default(), Instant::now());
        let at = |ms| start + Duration::from_millis(ms);
        let first = jobs.find(b"a", at(0), || Some("1".into())).unwrap();
        let again = jobs.find(b"a", at(5), || panic!("it is known")).unwrap();
        assert_eq!((first.number, again.number, &*again.name), (1, 1, "1"));
        assert!(jobs.find(b"?", at(5), || None).is_none());
        for ms in [0, 10, 40] {
            let second = jobs.find(b"b", at(ms), || Some("2".into())).unwrap();
            second.record_arrival(at(ms));
        }
        let reports = jobs.reports("p");
        assert_eq!(reports.len(), 1, "the first job of a connection tells nothing");
        let (miners, last) = (reports[0].miners, reports[0].delay.max_ms);
        assert_eq!(miners, 3);
        assert!((39.9..40.1).contains(&last), "{last}");
    }

    #[test]
    fn old_jobs_are_evicted_and_numbering_continues() {
        let (jobs, now) = (Jobs::default(), Instant::now());
        for number in 0_u64..300 {
            let job = jobs.find(&number.to_be_bytes(), now, || Some("".into()));
            assert_eq!(job.unwrap().number, number + 1);
        }
        assert_eq!(jobs.0.read().len(), CACHED_JOBS_MAX);
        assert_eq!(jobs.0.read()[0].number, 300 - CACHED_JOBS_MAX as u64 + 1);
    }
}
