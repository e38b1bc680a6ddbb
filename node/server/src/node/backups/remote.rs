//! Schedules the jobs on `[backup.remote]`, and records their results.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use prometheus::IntCounter;
use raftpool_archive::Locations;
use raftpool_base::backoff::Backoff;
use raftpool_object_storage::Storage;
use raftpool_store::{BackupFile, Identity};
use tokio::sync::watch;
use tokio::task::spawn_blocking;
use tokio::time::timeout;

use super::problems::{BackupProblems, Job};
use super::uploader::{COPY_TIMEOUT, RETRY_INTERVAL};
use crate::backup::{CheckProgress, Maintenance, OwnBackups, Survey, absent_from_archive};
use crate::config::Config;
use crate::system::now_ms;
use crate::terminal::formatting::error_chain;

/// The longest pause of the maintenance, which also runs after each upload.
const MAINTENANCE_INTERVAL: Duration = Duration::from_secs(6 * 3_600);
/// Paces a failing check, because each attempt may upload a file.
const CHECK_BACKOFF: Backoff = Backoff::new(RETRY_INTERVAL, Duration::from_secs(3_600));

pub(super) struct RemoteDestination {
    config: Arc<Config>,
    own: Arc<OwnBackups>,
    problems: Arc<BackupProblems>,
    /// Signals the end of each attempt to upload.
    attempts: watch::Sender<()>,
}

/// When the check may run again after a failure.
struct CheckPause {
    backoff: Backoff,
    failed_at_ms: u64,
    length: Duration,
}

impl RemoteDestination {
    pub(super) fn new(config: &Config, identity: Identity, problems: Arc<BackupProblems>) -> Self {
        let (directory, keep) = (config.backup_directory().to_owned(), config.raw.backup.keep);
        let own = OwnBackups::new(identity, directory, keep as usize);
        Self { config: Arc::new(config.clone()), own, problems, attempts: watch::Sender::new(()) }
    }

    /// Returns the location's path, unless it is a bucket.
    pub(super) fn directory(&self) -> Option<PathBuf> {
        self.config.raw.backup.remote.as_ref()?.directory.clone()
    }

    /// Uploads a local backup's ledger, and returns the archive files that it relies on.
    pub(super) async fn upload(&self, name: &str) -> anyhow::Result<Vec<BackupFile>> {
        let uploading = async { self.own.upload(&self.open().await?.0, name, now_ms()).await };
        let uploaded = timeout(COPY_TIMEOUT, uploading).await;
        let uploaded = uploaded.context("the upload timed out after 1 hour").flatten();
        if let Err(error) = &uploaded {
            self.problems.record_failure(Job::Upload, error);
        }
        self.attempts.send_replace(());
        uploaded
    }

    /// Returns how many of these archive files are not stored yet. This ends an upload.
    pub(super) async fn count_absent(&self, files: &[BackupFile]) -> anyhow::Result<usize> {
        let mut count = 0;
        if !files.is_empty() {
            let absent = async { absent_from_archive(&self.open_remotes().await?, files).await };
            let record = |error: &anyhow::Error| self.problems.record_failure(Job::Upload, error);
            count = absent.await.inspect_err(record)?.len();
        }
        self.problems.record_success(Job::Upload);
        Ok(count)
    }

    /// Prunes and checks the location, also after a failed upload, which may need the space.
    /// `failures` counts failed pruning.
    pub(super) async fn maintain(&self, failures: &IntCounter) {
        let mut attempts = self.attempts.subscribe();
        let mut maintenance = Maintenance::new(self.own.clone());
        let mut check_pause =
            CheckPause { backoff: CHECK_BACKOFF, failed_at_ms: 0, length: Duration::ZERO };
        // The first upload claims the files that an interrupted one has left, so it goes first.
        let mut pause = MAINTENANCE_INTERVAL;
        let mut has_checked = false;
        loop {
            let _ = timeout(pause, attempts.changed()).await;
            attempts.mark_unchanged();
            let surveyed = async {
                let (storage, earlier) = self.open().await?;
                anyhow::Ok((maintenance.survey(storage, now_ms()).await?, earlier))
            };
            let (mut survey, earlier) = match surveyed.await {
                Ok(surveyed) => surveyed,
                Err(error) => {
                    // A location that fails altogether needs only one alarm.
                    if !self.problems.is_failing(Job::Upload) {
                        self.record_pruning(Err(error), failures);
                    }
                    pause = RETRY_INTERVAL;
                    continue;
                }
            };
            let pruned = self.prune(&mut maintenance, &mut survey, &earlier).await;
            self.record_pruning(pruned, failures);
            if !std::mem::take(&mut has_checked) && check_pause.is_over() {
                let has_upload = || attempts.has_changed().unwrap_or(false);
                let checked = maintenance.check(&mut survey, has_upload).await;
                has_checked = matches!(checked, Ok(CheckProgress::Finished));
                self.record_check(checked, &mut check_pause);
            }
            pause = if has_checked {
                // Pruning may be waiting for the files that were verified.
                Duration::ZERO
            } else if self.problems.is_failing(Job::Pruning) {
                RETRY_INTERVAL
            } else if self.problems.is_failing(Job::Check) {
                check_pause.length
            } else {
                MAINTENANCE_INTERVAL
            };
        }
    }

    async fn prune(
        &self,
        maintenance: &mut Maintenance,
        survey: &mut Survey,
        earlier: &[Storage],
    ) -> anyhow::Result<()> {
        let mut pruned = maintenance.prune(survey).await;
        let archive = self.open_remotes().await.ok();
        for storage in earlier {
            pruned = pruned.and(maintenance.retire(survey, storage, archive.as_ref()).await);
        }
        pruned
    }

    fn record_pruning(&self, pruned: anyhow::Result<()>, failures: &IntCounter) {
        match pruned {
            Ok(()) => self.problems.record_success(Job::Pruning),
            Err(error) => {
                failures.inc();
                self.problems.record_failure(Job::Pruning, &error);
                tracing::error!(error = error_chain(&error), "cannot delete old remote backups");
            }
        }
    }

    fn record_check(&self, checked: anyhow::Result<CheckProgress>, pause: &mut CheckPause) {
        match checked {
            Ok(CheckProgress::Interrupted) => {}
            Ok(CheckProgress::NothingDue | CheckProgress::Finished) => {
                self.problems.record_success(Job::Check);
                pause.backoff.reset();
                pause.length = Duration::ZERO;
            }
            Err(error) => {
                self.problems.record_failure(Job::Check, &error);
                (pause.failed_at_ms, pause.length) = (now_ms(), pause.backoff.next_delay());
                tracing::error!(error = error_chain(&error), "cannot check the remote backups");
            }
        }
    }

    /// Opens the location for each use, so that a missing or rotated secret needs no restart.
    /// Returns the storage to write to, and the earlier ones.
    async fn open(&self) -> anyhow::Result<(Storage, Vec<Storage>)> {
        let config = self.config.clone();
        let vault = spawn_blocking(move || config.open_backup_remote()).await??;
        let vault = vault.context("backup.remote is not configured")?;
        let (storage, mut earlier) = vault.folders_to_write().await?;
        earlier.push(vault.plain().clone());
        Ok((storage, earlier))
    }

    async fn open_remotes(&self) -> anyhow::Result<Locations> {
        let config = self.config.clone();
        Ok(spawn_blocking(move || config.open_remotes()).await??)
    }
}

impl CheckPause {
    fn is_over(&self) -> bool {
        Duration::from_millis(now_ms().abs_diff(self.failed_at_ms)) >= self.length
    }
}
