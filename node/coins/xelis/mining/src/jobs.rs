//! Jobs: block templates in the form sent to miners.
//!
//! Miners differ only in their extra nonce and timestamp, so a job notification is encoded once per
//! template and shared. Only the newest job is sent, so a slow reader skips jobs
//! instead of queueing them.
//!
//! Old jobs are kept while the chain could still accept a block on them, so that a late share that
//! meets the block target is not lost.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use parking_lot::RwLock;
use raftpool_xelis_chain::{MinerWork, STABLE_HEIGHTS, Template};
use raftpool_xelis_pow::Target;
use tokio::sync::watch;
use tokio::time::Instant;

use super::parents::Parents;
use super::spelling::Spelling;
use super::work::Work;
use crate::offsets::SentJob;
use crate::stratum::messages;
use crate::stratum::sent_jobs::SentJobs;

/// Lets operators filter all mining server logs by `raftpool_stratum`.
const LOG_TARGET: &str = "raftpool_stratum::xelis::jobs";

/// Time without a template after which all jobs count as expired. By then the network has advanced
/// by more than the stability depth, so a block on the newest job would be worthless, while
/// pay-per-share miners would still be paid.
pub(crate) const TEMPLATE_TIMEOUT: Duration = Duration::from_secs(300);

/// Maximum number of jobs kept, in case templates change far more often than the height.
const JOBS_MAX: usize = 1_024;

/// A template with a fixed timestamp.
pub(crate) struct Job {
    /// The job ID on the wire. Consecutive within this process.
    pub(crate) number: u64,
    pub(crate) template: Arc<Template>,
    /// Never earlier than any known parent timestamp.
    pub(crate) timestamp_ms: u64,
    /// The daemon's clock at `published`.
    clock_ms: u64,
    published: Instant,
    pub(crate) parents: Arc<Parents>,
    /// The key that receives the block reward.
    pub(crate) miner_key: [u8; 32],
    block_target: Target,
    /// The network difficulty, saturated to `u64`. No share needs to be harder than a block.
    share_difficulty_max: u64,
    /// The algorithm's name in the daemon's spelling.
    algorithm: String,
    frame: Bytes,
    legacy_frame: Bytes,
}

impl Job {
    fn new(
        number: u64,
        template: Arc<Template>,
        clock_ms: u64,
        parents: Arc<Parents>,
        miner_key: [u8; 32],
    ) -> Self {
        let timestamp_ms = clock_ms.max(parents.latest_ms().unwrap_or(0));
        let frame = |algorithm: &str| {
            let mut line = BytesMut::new();
            messages::write_notify(
                &mut line,
                number,
                timestamp_ms,
                &template.work_hash.0,
                algorithm,
            );
            line.freeze()
        };
        let algorithm = template.algorithm.to_string();
        let network_difficulty = template.difficulty.to_u128().unwrap_or(u128::MAX);
        Self {
            number,
            timestamp_ms,
            clock_ms,
            published: Instant::now(),
            parents,
            miner_key,
            block_target: template.difficulty.target(),
            share_difficulty_max: u64::try_from(network_difficulty).unwrap_or(u64::MAX),
            frame: frame(&algorithm),
            legacy_frame: frame(template.algorithm.legacy_name()),
            algorithm,
            template,
        }
    }

    /// Returns the encoded job notification.
    pub(crate) fn frame(&self, spelling: Spelling) -> &Bytes {
        match spelling {
            Spelling::Daemon => &self.frame,
            Spelling::Legacy => &self.legacy_frame,
        }
    }

    /// Returns the algorithm's name in the given spelling.
    pub(crate) fn algorithm(&self, spelling: Spelling) -> &str {
        match spelling {
            Spelling::Daemon => &self.algorithm,
            Spelling::Legacy => self.template.algorithm.legacy_name(),
        }
    }

    pub(crate) fn topoheight(&self) -> u64 {
        self.template.topoheight
    }

    /// Estimates the current time of the daemon that supplied the template.
    pub(crate) fn daemon_now_ms(&self) -> u64 {
        self.clock_ms.saturating_add(milliseconds(self.published.elapsed()))
    }

    /// Returns the earliest valid share timestamp. The chain rejects blocks older than their
    /// parents; the job's own timestamp is always valid.
    pub(crate) fn earliest_ms(&self) -> u64 {
        self.parents.earliest_ms().min(self.timestamp_ms)
    }

    /// Returns the work that a miner hashes for this nonce and extra nonce.
    pub(crate) fn work(&self, nonce: u64, extra_nonce: [u8; 32]) -> Work {
        Work(MinerWork {
            work_hash: self.template.work_hash.0,
            timestamp_ms: self.timestamp_ms,
            nonce,
            extra_nonce,
            miner_key: self.miner_key,
        })
    }

    /// Returns whether `hash` meets the block target.
    pub(crate) fn is_block(&self, hash: &[u8; 32]) -> bool {
        self.block_target.is_met_by(hash)
    }
}

impl raftpool_coin_traits::Job for Job {
    fn number(&self) -> u64 {
        self.number
    }

    fn height(&self) -> u64 {
        self.template.height
    }

    fn network_difficulty(&self) -> Vec<u8> {
        self.template.difficulty.to_be_bytes_trimmed()
    }

    fn share_difficulty_max(&self) -> u64 {
        self.share_difficulty_max
    }

    fn reward_atomic(&self) -> u64 {
        self.template.miner_reward_atomic
    }
}

/// The jobs that can still yield a block.
#[derive(Default)]
pub(crate) struct RecentJobs {
    /// Oldest first, with consecutive numbers.
    pub(crate) jobs: VecDeque<Arc<Job>>,
    /// The greatest height of any dropped job.
    dropped_height: u64,
    /// When a daemon last supplied a template, even an unchanged one.
    last_template_at: Option<Instant>,
}

/// The newest job and the earlier ones that can still yield a block.
pub(crate) struct JobBoard {
    newest: watch::Sender<Option<Arc<Job>>>,
    pub(crate) known: RwLock<RecentJobs>,
    first_number: u64,
    /// The number of the oldest job in `known`, which a broadcast reads for every miner.
    oldest_number: AtomicU64,
    miner_key: [u8; 32],
    /// The parents of the newest template. A subscriber fetches their timestamps.
    pub(crate) parents: watch::Sender<Option<Arc<Parents>>>,
}

impl JobBoard {
    /// Creates an empty board whose blocks pay `miner_key`.
    ///
    /// `process_tag` distinguishes this process's job IDs, so that a share for a job of another
    /// node or an earlier run is rejected as "unknown job" without being hashed.
    pub(crate) fn new(process_tag: u32, miner_key: [u8; 32]) -> Self {
        let first_number = (u64::from(process_tag) << 32) | 1;
        Self {
            newest: watch::Sender::new(None),
            known: RwLock::default(),
            first_number,
            oldest_number: AtomicU64::new(first_number),
            miner_key,
            parents: watch::Sender::new(None),
        }
    }

    /// Returns the miner key as sent to stratum miners.
    pub(crate) fn miner_key_hex(&self) -> String {
        hex::encode(self.miner_key)
    }

    /// Selects the spelling of the current algorithm for a miner that supports `names`.
    ///
    /// # Errors
    ///
    /// Returns a message for the miner if it does not support the current algorithm.
    pub(crate) fn choose_spelling(&self, names: Option<&[String]>) -> Result<Spelling, String> {
        let now = self.newest().map(|job| job.template.algorithm);
        Spelling::choose(names, now)
    }

    pub(crate) fn subscribe(&self) -> watch::Receiver<Option<Arc<Job>>> {
        self.newest.subscribe()
    }

    pub(crate) fn newest(&self) -> Option<Arc<Job>> {
        self.newest.borrow().clone()
    }

    fn find(&self, number: u64) -> Option<Arc<Job>> {
        let jobs = &self.known.read().jobs;
        let index = number.checked_sub(jobs.front()?.number)?;
        jobs.get(usize::try_from(index).ok()?).cloned()
    }

    /// Returns a job that was sent on a connection, and how it was sent.
    pub(crate) fn find_sent(
        &self,
        id: u64,
        sent: &SentJobs,
    ) -> Result<(Arc<Job>, SentJob), JobLookupError> {
        let (number, sent_job) = sent.find(id);
        if let Some(found) = self.find(number).zip(sent_job) {
            return Ok(found);
        }
        let heights_late = self.heights_late_of_dropped(number);
        Err(match heights_late.filter(|_| sent.was_sent(number)) {
            Some(heights_late_min) => JobLookupError::TooOld { heights_late_min },
            None => JobLookupError::Unknown,
        })
    }

    /// Returns a lower bound on how many heights a dropped job is behind the newest one, or `None`
    /// if `number` is not a dropped job of this process.
    fn heights_late_of_dropped(&self, number: u64) -> Option<u64> {
        let known = self.known.read();
        let (oldest, newest) = (known.jobs.front()?, known.jobs.back()?);
        let is_dropped = (self.first_number..oldest.number).contains(&number);
        is_dropped.then(|| newest.template.height.saturating_sub(known.dropped_height))
    }

    /// Records that a daemon has just supplied a template.
    pub(crate) fn record_template(&self) {
        self.known.write().last_template_at = Some(Instant::now());
    }

    /// Returns whether no daemon has supplied a template for so long that all jobs are worthless.
    pub(crate) fn is_feed_stalled(&self) -> bool {
        let last_template_at = self.known.read().last_template_at;
        last_template_at
            .is_some_and(|last_template_at| last_template_at.elapsed() > TEMPLATE_TIMEOUT)
    }

    /// Returns the number of the oldest retained job.
    pub(crate) fn oldest_number(&self) -> u64 {
        self.oldest_number.load(Ordering::Acquire)
    }

    /// Returns how many heights `job` is behind the newest job.
    pub(crate) fn heights_late(&self, job: &Job) -> u64 {
        let newest = self.newest.borrow();
        newest
            .as_ref()
            .map_or(0, |newest| newest.template.height.saturating_sub(job.template.height))
    }

    /// Publishes a template to all miners.
    ///
    /// `clock_ms` is the daemon's current time. The job's timestamp is the later of that and its
    /// latest parent's timestamp.
    pub(crate) fn publish(&self, template: Arc<Template>, clock_ms: u64) -> Arc<Job> {
        let parents = self.parents_of(&template);
        parents.record_template(template.header.timestamp_ms);
        let mut guard = self.known.write();
        let known = &mut *guard;
        let number = known.jobs.back().map_or(self.first_number, |job| job.number + 1);
        let job = Arc::new(Job::new(number, template, clock_ms, parents, self.miner_key));
        let height = job.template.height;
        known.jobs.push_back(job.clone());
        let is_expired = |old: &Arc<Job>| old.template.height + STABLE_HEIGHTS < height;
        while known.jobs.len() > JOBS_MAX || known.jobs.front().is_some_and(is_expired) {
            if let Some(dropped) = known.jobs.pop_front() {
                known.dropped_height = known.dropped_height.max(dropped.template.height);
                self.oldest_number.store(dropped.number + 1, Ordering::Release);
            }
        }
        drop(guard);
        tracing::debug!(target: LOG_TARGET, job = number, height, job.timestamp_ms, "new job");
        self.newest.send_replace(Some(job.clone()));
        job
    }
}

/// The reason why shares for a job are not accepted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum JobLookupError {
    /// The job was not sent on this connection, or belongs to another process.
    Unknown,
    /// The job is too old for the chain to accept a block on it.
    TooOld { heights_late_min: u64 },
}

pub(crate) fn milliseconds(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests;
