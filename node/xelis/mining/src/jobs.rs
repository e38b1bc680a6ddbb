//! Jobs: templates as miners get them.
//!
//! Everything in a job's notification is the same for every miner, since only the extra nonce
//! tells miners apart. So its line is built once per template and shared as bytes, the newest job
//! wins, and a miner that reads slowly skips jobs instead of queueing them.
//!
//! Old jobs stay known for as long as the chain could still take a block on them, so that a share
//! that meets the block target is worth something however late it is.

use std::borrow::Cow;
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use parking_lot::RwLock;
use raftpool_chain::{MinerWork, STABLE_HEIGHTS, Template};
use raftpool_pow::Target;
use tokio::sync::watch;
use tokio::time::Instant;

use super::parents::Parents;
use super::spelling::Spelling;
use super::work::Work;
use crate::stratum::messages;

/// Operators filter the whole mining server by the name `raftpool_stratum`.
const LOG_TARGET: &str = "raftpool_stratum::xelis::jobs";

/// Without a template for this long, the network has gone on for more than those heights: no block
/// on the newest job is worth anything, and whoever is paid by the share would still be paid.
pub(crate) const SILENCE_MAX: Duration = Duration::from_secs(300);

/// Most jobs kept, should templates change far more often than heights.
const JOBS_MAX: usize = 1_024;

/// One template with one timestamp.
pub(crate) struct Job {
    /// Its name on the wire; rises by one with every job of this process.
    pub(crate) number: u64,
    pub(crate) template: Arc<Template>,
    /// Never before that of a parent, as far as those are known.
    pub(crate) timestamp_ms: u64,
    /// What the daemon's clock showed at `published`.
    clock_ms: u64,
    published: Instant,
    pub(crate) parents: Arc<Parents>,
    /// Whom its block pays.
    pub(crate) miner_key: [u8; 32],
    block_target: Target,
    /// The network's difficulty as far as it fits: no share needs to be harder than a block.
    share_difficulty_max: u64,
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
            frame: frame(&template.algorithm.to_string()),
            legacy_frame: frame(template.algorithm.legacy_name()),
            template,
        }
    }

    /// The line that announces this job.
    pub(crate) fn frame(&self, spelling: Spelling) -> &Bytes {
        match spelling {
            Spelling::Daemon => &self.frame,
            Spelling::Legacy => &self.legacy_frame,
        }
    }

    /// What the algorithm is called.
    pub(crate) fn algorithm(&self, spelling: Spelling) -> Cow<'static, str> {
        let algorithm = self.template.algorithm;
        match spelling {
            Spelling::Daemon => algorithm.to_string().into(),
            Spelling::Legacy => algorithm.legacy_name().into(),
        }
    }

    pub(crate) fn topoheight(&self) -> u64 {
        self.template.topoheight
    }

    /// What the clock of the daemon behind this job shows at this moment.
    pub(crate) fn daemon_now_ms(&self) -> u64 {
        self.clock_ms.saturating_add(milliseconds(self.published.elapsed()))
    }

    /// The earliest timestamp that a miner may give a share of this job: the chain takes no block
    /// from before its parents. The job's own is right in any case.
    pub(crate) fn earliest_ms(&self) -> u64 {
        self.parents.earliest_ms().min(self.timestamp_ms)
    }

    /// What a miner with this extra nonce hashed to find `nonce`.
    pub(crate) fn work(&self, nonce: u64, extra_nonce: [u8; 32]) -> Work {
        Work(MinerWork {
            work_hash: self.template.work_hash.0,
            timestamp_ms: self.timestamp_ms,
            nonce,
            extra_nonce,
            miner_key: self.miner_key,
        })
    }

    /// Whether a share with this hash is a block.
    pub(crate) fn is_block(&self, hash: &[u8; 32]) -> bool {
        self.block_target.is_met_by(hash)
    }
}

impl raftpool_coin::Job for Job {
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

/// Jobs whose shares may still be worth something.
#[derive(Default)]
pub(crate) struct Known {
    /// Oldest first, with consecutive numbers.
    pub(crate) jobs: VecDeque<Arc<Job>>,
    /// The largest height of a job that was dropped.
    dropped_height: u64,
    /// When a daemon last gave a template, be it one that is known.
    told_at: Option<Instant>,
}

/// The newest job, and those before it that may still be worth something.
pub(crate) struct JobBoard {
    newest: watch::Sender<Option<Arc<Job>>>,
    pub(crate) known: RwLock<Known>,
    first_number: u64,
    miner_key: [u8; 32],
    /// Those of the newest template. Whoever listens finds out when they were made.
    pub(crate) parents: watch::Sender<Option<Arc<Parents>>>,
}

impl JobBoard {
    /// `process_tag` sets this process's job names apart from those of others, so that a share
    /// for a job of another node or an earlier start is told "unknown job" instead of being
    /// hashed. Blocks pay to `miner_key`.
    pub(crate) fn new(process_tag: u32, miner_key: [u8; 32]) -> Self {
        Self {
            newest: watch::Sender::new(None),
            known: RwLock::default(),
            first_number: (u64::from(process_tag) << 32) | 1,
            miner_key,
            parents: watch::Sender::new(None),
        }
    }

    /// Whom blocks pay, as stratum's miners are told.
    pub(crate) fn miner_key_hex(&self) -> String {
        hex::encode(self.miner_key)
    }

    /// How a miner wants the present algorithm to be spelled that understands these `names`.
    ///
    /// # Errors
    /// A sentence for the miner, when it understands none that is mined.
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

    /// A job that was sent over a connection, and the difficulty it was sent with.
    ///
    /// # Errors
    /// When it was not sent there, or is too old.
    pub(crate) fn find_sent(
        &self,
        number: u64,
        sent: &SentJobs,
    ) -> Result<(Arc<Job>, u64), NoSuchJob> {
        if let Some(found) = self.find(number).zip(sent.difficulty_of(number)) {
            return Ok(found);
        }
        let heights_late = self.heights_late_of_dropped(number);
        Err(match heights_late.filter(|_| sent.was_sent(number)) {
            Some(heights_late_min) => NoSuchJob::TooOld { heights_late_min },
            None => NoSuchJob::Unknown,
        })
    }

    /// How many heights a job is behind the newest one, at least, that was of this process and is
    /// not known any more; `None` for every other number.
    fn heights_late_of_dropped(&self, number: u64) -> Option<u64> {
        let known = self.known.read();
        let (oldest, newest) = (known.jobs.front()?, known.jobs.back()?);
        let is_dropped = (self.first_number..oldest.number).contains(&number);
        is_dropped.then(|| newest.template.height.saturating_sub(known.dropped_height))
    }

    /// A daemon has just given a template.
    pub(crate) fn note_template(&self) {
        self.known.write().told_at = Some(Instant::now());
    }

    /// Whether no daemon has given a template for so long that work on any job is lost.
    pub(crate) fn is_forsaken(&self) -> bool {
        let told_at = self.known.read().told_at;
        told_at.is_some_and(|told_at| told_at.elapsed() > SILENCE_MAX)
    }

    /// Number of the oldest job that is still known.
    pub(crate) fn oldest_number(&self) -> u64 {
        self.known.read().jobs.front().map_or(self.first_number, |job| job.number)
    }

    /// How many heights the job is behind the newest one.
    pub(crate) fn heights_late(&self, job: &Job) -> u64 {
        let newest = self.newest.borrow();
        newest
            .as_ref()
            .map_or(0, |newest| newest.template.height.saturating_sub(job.template.height))
    }

    /// Hands a template out to everybody. `clock_ms` is what its daemon's clock shows now; the job
    /// gets this time, or that of its newest parent when that is later.
    pub(crate) fn publish(&self, template: Arc<Template>, clock_ms: u64) -> Arc<Job> {
        let parents = self.parents_of(&template);
        parents.note_template(template.header.timestamp_ms);
        let mut guard = self.known.write();
        let known = &mut *guard;
        let number = known.jobs.back().map_or(self.first_number, |job| job.number + 1);
        let job = Arc::new(Job::new(number, template, clock_ms, parents, self.miner_key));
        let height = job.template.height;
        known.jobs.push_back(job.clone());
        let is_useless = |old: &Arc<Job>| old.template.height + STABLE_HEIGHTS < height;
        while known.jobs.len() > JOBS_MAX || known.jobs.front().is_some_and(is_useless) {
            if let Some(dropped) = known.jobs.pop_front() {
                known.dropped_height = known.dropped_height.max(dropped.template.height);
            }
        }
        drop(guard);
        tracing::debug!(target: LOG_TARGET, job = number, height, job.timestamp_ms, "new job");
        self.newest.send_replace(Some(job.clone()));
        job
    }
}

/// Why a job is none whose shares are taken.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum NoSuchJob {
    /// It was not sent over this connection, or by another process.
    Unknown,
    /// It was sent so long ago that the chain would take no block on it.
    TooOld { heights_late_min: u64 },
}

/// Which difficulty each job was sent with, on one connection. One entry per change, not per job.
#[derive(Debug, Default)]
pub(crate) struct SentJobs {
    /// Number of the first job sent with a difficulty, oldest first.
    changes: VecDeque<(u64, u64)>,
    /// `None` before the first.
    oldest: Option<u64>,
    newest: u64,
}

impl SentJobs {
    /// Notes that a job was sent; returns whether its difficulty is news to the miner.
    pub(crate) fn sent(&mut self, job: u64, difficulty: u64, oldest_known: u64) -> bool {
        self.oldest = self.oldest.or(Some(job));
        self.newest = job;
        // The last change before the oldest known job still holds for that job.
        while self.changes.get(1).is_some_and(|(first, _)| *first <= oldest_known) {
            self.changes.pop_front();
        }
        let is_news = self.changes.back().is_none_or(|(_, last)| *last != difficulty);
        if is_news {
            self.changes.push_back((job, difficulty));
        }
        is_news
    }

    /// Whether the connection was sent the job, however long ago.
    pub(crate) fn was_sent(&self, job: u64) -> bool {
        let oldest = self.oldest.unwrap_or(u64::MAX);
        (oldest..=self.newest).contains(&job)
    }

    /// The difficulty of a job, when the connection can know the job.
    pub(crate) fn difficulty_of(&self, job: u64) -> Option<u64> {
        let change = self.changes.iter().rev().find(|(first, _)| *first <= job);
        change.filter(|_| job <= self.newest).map(|(_, difficulty)| *difficulty)
    }
}

pub(crate) fn milliseconds(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests;
