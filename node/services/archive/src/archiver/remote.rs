//! Keeps the remote storage complete and readable. Remote files are never deleted.
//!
//! The leader uploads a segment before it is pruned. Every node also uploads the pruned files that
//! its own location lacks, because the leader may have another location, or none.

mod progress;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use raftpool_ledger::archive::{Segment, Stage, Table};
use raftpool_ledger::command::ArchiveFile;
use raftpool_object_storage::{Storage, StorageError, Vault};
use tokio::time::Instant;

use self::progress::CheckTimes;
use super::{Archiver, Report, Step};
use crate::error::{ArchiverError, blocking};
use crate::locations::{Locations, has_hash};

/// A round handles as many files as one segment has, so that other duties keep their turn.
const FILES_PER_ROUND: usize = Table::ALL.len();
/// How many scrub intervals a follower waits. The leader usually reads the same files.
const FOLLOWER_INTERVALS: u32 = 4;
/// The pause between listings, and after an upload that could not be read back, in grace periods.
/// That is an hour by default.
const PAUSE_GRACE_PERIODS: u32 = 12;

/// What this node knows about its remote storage.
#[derive(Default)]
pub(super) struct RemoteState {
    /// Loaded on first use.
    check_times: Option<CheckTimes>,
    /// The time of the last listing, and how many pruned files there were.
    listed: Option<(u64, usize)>,
    missing: BTreeSet<String>,
    /// The latest failure of each file that has not been stored since.
    failures: BTreeMap<String, Failure>,
    /// When an upload last could not be read back.
    unreadable_at: Option<Instant>,
}

struct Failure {
    at: Instant,
    /// The same moment on the clock of the checks.
    at_ms: u64,
    text: String,
}

impl RemoteState {
    fn last_failure(&self) -> Option<&Failure> {
        self.failures.values().max_by_key(|failure| failure.at)
    }
}

impl Archiver {
    pub(super) fn has_remote(&self) -> bool {
        self.deps.remote.is_some() || self.open_backups.is_some()
    }

    pub(super) async fn backup_location(&self) -> Result<Option<Vault>, ArchiverError> {
        match self.open_backups.clone() {
            Some(open) => blocking(move || Ok(open()?)).await,
            None => Ok(None),
        }
    }

    /// Makes sure that the remote storage, if there is one, returns a segment's files intact.
    pub(super) async fn copy_to_remote(&mut self, segment: &Segment) -> Result<(), ArchiverError> {
        if let Some(remote) = self.target_location().await?.target().await? {
            for file in &segment.files {
                self.store(&remote, file, true).await?;
            }
        }
        Ok(())
    }

    /// Uploads a few pruned files that are missing, or reads a few whose check is due. Fails for as
    /// long as any file does.
    pub(super) async fn maintain_remote(
        &mut self,
        segments: &[Segment],
        is_leader: bool,
        report: &mut Report,
    ) -> Result<(), ArchiverError> {
        let pruned = segments.iter().filter(|it| it.stage >= Stage::Pruning);
        let files = Vec::from_iter(pruned.flat_map(|it| &it.files));
        if files.is_empty() || !self.has_remote() {
            return Ok(());
        }
        if self.remote.last_failure().is_none_or(|it| it.at.elapsed() >= self.deps.grace_period) {
            self.list_missing(&files).await?;
            let mut times = match self.remote.check_times.take() {
                Some(times) => times,
                None => CheckTimes::load(&self.deps).await?,
            };
            let stored = self.store_due(&files, &mut times, is_leader, report).await;
            self.remote.check_times = Some(times);
            stored?;
        }
        let failure = self.remote.last_failure();
        failure.map_or(Ok(()), |it| Err(ArchiverError::RemoteFile(it.text.clone())))
    }

    /// Opens only the location that receives the archive.
    async fn target_location(&self) -> Result<Locations, ArchiverError> {
        let archive = self.deps.remote.clone();
        let backups = if archive.is_none() { self.backup_location().await? } else { None };
        Ok(Locations { archive, backups })
    }

    async fn list_missing(&mut self, files: &[&ArchiveFile]) -> Result<(), ArchiverError> {
        let (now_ms, interval) = (self.now_ms(), self.pause().min(self.deps.scrub_interval));
        let is_current = |(at_ms, count): (u64, usize)| {
            count == files.len() && Duration::from_millis(now_ms.abs_diff(at_ms)) < interval
        };
        if !self.remote.listed.is_some_and(is_current) {
            let names = Vec::from_iter(files.iter().map(|file| file.name.as_str()));
            let sizes = self.target_location().await?.list_target(&names).await?;
            let missing = files.iter().filter(|it| sizes.get(&it.name) != Some(&it.size_bytes));
            self.remote.missing = missing.map(|it| it.name.clone()).collect();
            self.remote.listed = Some((now_ms, files.len()));
        }
        Ok(())
    }

    /// Stops at the first file that fails, and records that failure.
    async fn store_due(
        &mut self,
        files: &[&ArchiveFile],
        times: &mut CheckTimes,
        is_leader: bool,
        report: &mut Report,
    ) -> Result<(), ArchiverError> {
        // A file's first check is an interval away, so that a new node does not download everything.
        times.add_new(files, self.now_ms()).await;
        let due = self.due_files(files, times, is_leader).await?;
        self.remote.failures.retain(|name, _| due.iter().any(|file| file.name == *name));
        if due.is_empty() {
            return Ok(());
        }
        let Some(remote) = self.target_location().await?.target().await? else {
            return Ok(());
        };
        for file in due.iter().take(FILES_PER_ROUND) {
            let name = &file.name;
            let is_missing = self.remote.missing.remove(name);
            // If a missing file is there now, another node has just uploaded and read it.
            let reads_content = self.remote.failures.remove(name).is_some() || !is_missing;
            if let Err(error) = self.store(&remote, file, reads_content).await {
                let (at, at_ms, text) = (Instant::now(), self.now_ms(), error.describe());
                self.remote.failures.insert(name.clone(), Failure { at, at_ms, text });
                break;
            }
            report.is_busy |= is_missing;
            times.record(name, self.now_ms()).await;
        }
        Ok(())
    }

    /// Returns the files to upload or check that this node has: the missing ones first, and then
    /// those whose last attempt is the oldest.
    async fn due_files(
        &self,
        files: &[&ArchiveFile],
        times: &CheckTimes,
        is_leader: bool,
    ) -> Result<Vec<ArchiveFile>, ArchiverError> {
        let intervals = if is_leader { 1 } else { FOLLOWER_INTERVALS };
        let interval = self.deps.scrub_interval.saturating_mul(intervals);
        let (RemoteState { missing, failures, .. }, now_ms) = (&self.remote, self.now_ms());
        let mut due = Vec::from_iter(files.iter().copied().cloned());
        due.retain(|ArchiveFile { name, .. }| {
            missing.contains(name)
                || failures.contains_key(name)
                || times.age(name, now_ms) >= interval
        });
        // Each node has its own order, so that two seldom upload the same file at once.
        let node_id = self.deps.cluster.leadership().node_id as usize;
        due.sort_by_key(|ArchiveFile { name, hash, .. }| {
            let failed_at_ms = failures.get(name).map(|failure| failure.at_ms);
            let checked_at_ms = (!missing.contains(name)).then(|| times.checked_at_ms(name));
            (failed_at_ms.or(checked_at_ms), hash.get(node_id % blake3::OUT_LEN).copied())
        });
        let directory = self.deps.holdings.directory.clone();
        blocking(move || {
            due.retain(|file| directory.probe(file).is_ok());
            Ok(due)
        })
        .await
    }

    /// Uploads a file if its remote copy is missing, damaged or unreadable, and reads it back.
    async fn store(
        &mut self,
        remote: &Storage,
        file: &ArchiveFile,
        reads_content: bool,
    ) -> Result<(), ArchiverError> {
        let key = remote.blind(&file.name);
        let failure = match remote.head(&key).await {
            Ok(object) if object.size_bytes != file.size_bytes => None,
            Ok(_) if !reads_content => return Ok(()),
            Ok(_) => match read_back(remote, file).await {
                Ok(()) => return Ok(()),
                Err(failure) => Some(failure),
            },
            Err(StorageError::Missing { .. }) => None,
            Err(error @ StorageError::Denied { .. }) => Some(error.into()),
            Err(error) => return Err(error.into()),
        };
        if let Some(failure) = failure {
            // A key that may not read must not cause the whole archive to be uploaded again.
            if self.remote.unreadable_at.is_some_and(|at| at.elapsed() < self.pause()) {
                return Err(failure);
            }
            let error = failure.describe();
            tracing::warn!(file = file.name, error, "replacing a remote archive file");
        }
        let (directory, own) = (self.deps.holdings.directory.clone(), file.clone());
        let path = blocking(move || {
            directory.check(&own)?;
            directory.path(&own.name)
        })
        .await?;
        remote.put_file(&key, &path).await?;
        self.run_step_hook(Step::Uploaded);
        let verified = read_back(remote, file).await;
        verified.inspect_err(|_| self.remote.unreadable_at = Some(Instant::now()))
    }

    fn pause(&self) -> Duration {
        self.deps.grace_period.saturating_mul(PAUSE_GRACE_PERIODS)
    }

    fn now_ms(&self) -> u64 {
        self.deps.clock.now_ms()
    }
}

async fn read_back(remote: &Storage, file: &ArchiveFile) -> Result<(), ArchiverError> {
    if has_hash(remote, &remote.blind(&file.name), &hex::encode(&file.hash)).await? {
        Ok(())
    } else {
        let problem = "the remote storage returns other bytes than it was sent";
        Err(ArchiverError::damaged(&file.name, problem))
    }
}
