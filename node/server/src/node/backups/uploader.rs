//! Copies backups off the host, to `[backup.remote]` and with `backup.copy_command`.
//!
//! Each destination independently receives the newest backup, and a failed copy is retried until it
//! succeeds or there is a newer backup. The newest backup is copied again after a restart, which
//! transfers only the data that the destination lacks.
//!
//! Payouts wait only for the ledger. A backup is reported as copied once the archive files that it
//! needs are stored too (guarantee P19).

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, ensure};
use futures_util::future::join_all;
use parking_lot::Mutex;
use prometheus::{IntCounter, IntGauge, Registry};
use raftpool_base::backoff::Backoff;
use raftpool_payout::BackedUp;
use raftpool_store::{BackupFile, Identity};
use tokio::process::Command;
use tokio::sync::watch;

use super::remote::RemoteDestination;
use super::single_disk::Copies;
use crate::config::Config;
use crate::node::gauges::SharedGauges;
use crate::node::sampler::Observations;
use crate::terminal::formatting::error_chain;

pub(super) const RETRY_INTERVAL: Duration = Duration::from_secs(60);
/// How long a newer backup waits for the archive's listing. Without it, no backup would count as
/// copied while each upload lasts until the next backup.
const ARCHIVE_WAIT_MIN: Duration = Duration::from_secs(10);
/// Paces the listings while the archive is being uploaded.
const ARCHIVE_BACKOFF: Backoff = Backoff::new(Duration::from_secs(1), RETRY_INTERVAL);
pub(super) const COPY_TIMEOUT: Duration = Duration::from_secs(3_600);
/// Maximum number of trailing bytes of the command's standard error that are logged.
const STDERR_BYTES_MAX: usize = 1_000;

/// A backup to be copied off the host.
#[derive(Debug, Clone, Default)]
pub(super) struct LocalBackup {
    /// The backup's directory.
    pub(super) path: PathBuf,
    pub(super) name: String,
    /// Creation time in milliseconds since the Unix epoch.
    pub(super) created_at_ms: u64,
    /// Empty for a backup from before the node started.
    pub(super) contents: BackedUp,
}

enum Destination {
    Command(Vec<String>),
    Remote(Box<RemoteDestination>),
}

/// Copies the newest backup to each destination.
pub(super) struct BackupUploader {
    destinations: Vec<Destination>,
    /// For each destination, the newest ledger that it has received.
    received: Mutex<Vec<BackedUp>>,
    /// The oldest of those.
    copied: watch::Sender<BackedUp>,
    /// For each destination, the creation time of the newest backup that it has in full.
    completed_at_ms: Mutex<Vec<u64>>,
    copied_timestamp: IntGauge,
    failures: IntCounter,
    gauges: SharedGauges,
    copies: Arc<Copies>,
}

impl BackupUploader {
    /// Registers the metrics, which stay 0 without a destination.
    pub(super) fn new(
        config: &Config,
        identity: Identity,
        registry: &Registry,
        observed: &Observations,
        copies: &Arc<Copies>,
    ) -> prometheus::Result<Self> {
        let copied_timestamp = IntGauge::new(
            "raftpool_backup_copied_timestamp_seconds",
            "Unix time at which the latest backup copied off the host was created, or 0 if none \
             has been copied",
        )?;
        let failures = IntCounter::new(
            "raftpool_backup_copy_failures_total",
            "Failed attempts to copy a backup off the host",
        )?;
        registry.register(Box::new(copied_timestamp.clone()))?;
        registry.register(Box::new(failures.clone()))?;
        let mut destinations = Vec::new();
        let section = &config.raw.backup;
        if !section.copy_command.is_empty() {
            destinations.push(Destination::Command(section.copy_command.clone()));
        }
        if section.remote.is_some() {
            let remote = RemoteDestination::new(config, identity, observed.backups.clone());
            destinations.push(Destination::Remote(Box::new(remote)));
        }
        Ok(Self {
            received: Mutex::new(vec![BackedUp::default(); destinations.len()]),
            completed_at_ms: Mutex::new(vec![0; destinations.len()]),
            copied: watch::Sender::default(),
            destinations,
            copied_timestamp,
            failures,
            gauges: observed.gauges.clone(),
            copies: copies.clone(),
        })
    }

    /// Subscribes to the newest backup that has reached every destination.
    pub(super) fn subscribe(&self) -> watch::Receiver<BackedUp> {
        self.copied.subscribe()
    }

    /// Copies each new backup, and maintains the remote location.
    pub(super) async fn run(self, mut newest: watch::Receiver<Option<LocalBackup>>) {
        while self.destinations.is_empty() && newest.changed().await.is_ok() {
            if let Some(backup) = &*newest.borrow_and_update() {
                self.copied.send_replace(backup.contents.clone());
            }
        }
        let (mut copies, mut maintenance) = (Vec::new(), Vec::new());
        for (number, destination) in self.destinations.iter().enumerate() {
            copies.push(self.run_destination(number, newest.clone()));
            if let Destination::Remote(remote) = destination {
                maintenance.push(remote.maintain(&self.failures));
            }
        }
        tokio::join!(join_all(copies), join_all(maintenance));
    }

    async fn run_destination(
        &self,
        destination: usize,
        mut newest: watch::Receiver<Option<LocalBackup>>,
    ) {
        loop {
            let backup = newest.borrow_and_update().clone();
            if let Some(backup) = backup {
                let Some(archive) = self.copy_ledger(destination, &backup).await else {
                    match tokio::time::timeout(RETRY_INTERVAL, newest.changed()).await {
                        Ok(Err(_)) => return,
                        _ => continue,
                    }
                };
                let superseded = async {
                    tokio::time::sleep(ARCHIVE_WAIT_MIN).await;
                    let _ = newest.changed().await;
                };
                tokio::select! {
                    biased;
                    () = self.wait_for_archive(destination, &backup, &archive) => {
                        self.record_completion(destination, &backup);
                    }
                    () = superseded => continue,
                }
            }
            if newest.changed().await.is_err() {
                return;
            }
        }
    }

    /// Returns the archive files that are stored separately, or `None` after a failure.
    async fn copy_ledger(
        &self,
        destination: usize,
        backup: &LocalBackup,
    ) -> Option<Vec<BackupFile>> {
        let copied = match &self.destinations[destination] {
            Destination::Command(command) => {
                run_command(command, backup).await.map(|()| Vec::new())
            }
            Destination::Remote(remote) => remote.upload(&backup.name).await,
        };
        let archive = copied.inspect_err(|error| self.record_failure(backup, error)).ok()?;
        let directory = match &self.destinations[destination] {
            Destination::Command(_) => None,
            Destination::Remote(remote) => remote.directory(),
        };
        self.copies.record_copy(backup, directory);
        let mut received = self.received.lock();
        received[destination] = backup.contents.clone();
        let oldest = received.iter().min_by_key(|it| it.index);
        self.copied.send_replace(oldest.cloned().unwrap_or_default());
        Some(archive)
    }

    async fn wait_for_archive(
        &self,
        destination: usize,
        backup: &LocalBackup,
        files: &[BackupFile],
    ) {
        let Destination::Remote(remote) = &self.destinations[destination] else {
            return;
        };
        let mut backoff = ARCHIVE_BACKOFF;
        loop {
            let pause = match remote.count_absent(files).await {
                Ok(0) => return,
                Ok(files) => {
                    if backoff.is_first() {
                        tracing::info!(
                            name = backup.name,
                            files,
                            "backup awaits the archive's upload"
                        );
                    }
                    backoff.next_delay()
                }
                Err(error) => {
                    self.record_failure(backup, &error);
                    RETRY_INTERVAL
                }
            };
            tokio::time::sleep(pause).await;
        }
    }

    fn record_completion(&self, destination: usize, backup: &LocalBackup) {
        let mut completed = self.completed_at_ms.lock();
        completed[destination] = backup.created_at_ms;
        // Report the oldest, so that one destination cannot hide that another is behind.
        let oldest_ms = completed.iter().copied().min().unwrap_or(0);
        self.gauges.lock().backup_copied_at_ms = Some(oldest_ms).filter(|ms| *ms > 0);
        self.copied_timestamp.set((oldest_ms / 1_000).cast_signed());
        tracing::info!(name = backup.name, "backup copied off the host");
    }

    fn record_failure(&self, backup: &LocalBackup, error: &anyhow::Error) {
        self.copies.record_failure();
        self.gauges.lock().backup_copy_failures += 1;
        self.failures.inc();
        let error = error_chain(error);
        tracing::error!(name = backup.name, error, "cannot copy the backup off the host");
    }
}

async fn run_command(command: &[String], backup: &LocalBackup) -> anyhow::Result<()> {
    let mut arguments = command.iter().map(|argument| expanded(argument, backup));
    let program = arguments.next().context("backup.copy_command is empty")?;
    let shown = program.display();
    let output =
        Command::new(&program).args(arguments).stdin(Stdio::null()).kill_on_drop(true).output();
    let output = tokio::time::timeout(COPY_TIMEOUT, output)
        .await
        .with_context(|| format!("{shown} timed out after 1 hour"))?
        .with_context(|| format!("cannot run {shown}"))?;
    let stderr = String::from_utf8_lossy(&output.stderr).trim().to_owned();
    let from = stderr.len().saturating_sub(STDERR_BYTES_MAX);
    let end = &stderr[stderr.ceil_char_boundary(from)..];
    ensure!(output.status.success(), "{shown}: {}: {end}", output.status);
    Ok(())
}

/// Substitutes `{path}` and `{name}` in a command argument. The path need not be UTF-8.
fn expanded(argument: &str, backup: &LocalBackup) -> OsString {
    let mut expanded = OsString::new();
    for (number, part) in argument.split("{path}").enumerate() {
        if number > 0 {
            expanded.push(&backup.path);
        }
        expanded.push(part.replace("{name}", &backup.name));
    }
    expanded
}
