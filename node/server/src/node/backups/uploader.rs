//! Copies backups off the host, to `[backup.remote]` and with `backup.copy_command`.
//!
//! Each destination independently receives the newest backup, and a failed copy is retried until it
//! succeeds or there is a newer backup. The newest backup is copied again after a restart, which
//! transfers only the data that the destination lacks.

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, ensure};
use futures_util::future::join_all;
use parking_lot::Mutex;
use prometheus::{IntCounter, IntGauge, Registry};
use raftpool_payout::BackedUp;
use raftpool_store::Identity;
use tokio::process::Command;
use tokio::sync::watch;

use crate::backup::{NotPruned, Upload};
use crate::config::Config;
use crate::node::gauges::SharedGauges;
use crate::system::now_ms;
use crate::terminal::formatting::error_chain;

const RETRY_INTERVAL: Duration = Duration::from_secs(60);
const COPY_TIMEOUT: Duration = Duration::from_secs(3_600);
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
    Remote { config: Arc<Config>, identity: Identity, keep: usize },
}

/// Copies the newest backup to each destination.
pub(super) struct BackupUploader {
    destinations: Vec<Destination>,
    /// For each destination, the newest backup that it has received.
    received: Mutex<Vec<LocalBackup>>,
    /// The oldest of those.
    copied: watch::Sender<BackedUp>,
    copied_timestamp: IntGauge,
    failures: IntCounter,
    gauges: SharedGauges,
}

impl BackupUploader {
    /// Registers the metrics, which stay 0 without a destination.
    pub(super) fn new(
        config: &Config,
        identity: Identity,
        registry: &Registry,
        gauges: &SharedGauges,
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
        if let Some(section) = &config.raw.backup {
            if !section.copy_command.is_empty() {
                destinations.push(Destination::Command(section.copy_command.clone()));
            }
            if section.remote.is_some() {
                destinations.push(Destination::Remote {
                    config: Arc::new(config.clone()),
                    identity,
                    keep: section.keep as usize,
                });
            }
        }
        Ok(Self {
            received: Mutex::new(vec![LocalBackup::default(); destinations.len()]),
            copied: watch::Sender::default(),
            destinations,
            copied_timestamp,
            failures,
            gauges: gauges.clone(),
        })
    }

    /// Subscribes to the newest backup that has reached every destination.
    pub(super) fn subscribe(&self) -> watch::Receiver<BackedUp> {
        self.copied.subscribe()
    }

    /// Copies each new backup until the sender of `newest` is dropped.
    pub(super) async fn run(self, mut newest: watch::Receiver<Option<LocalBackup>>) {
        while self.destinations.is_empty() && newest.changed().await.is_ok() {
            if let Some(backup) = &*newest.borrow_and_update() {
                self.copied.send_replace(backup.contents.clone());
            }
        }
        let mut copies = Vec::new();
        for destination in 0..self.destinations.len() {
            copies.push(self.run_destination(destination, newest.clone()));
        }
        join_all(copies).await;
    }

    async fn run_destination(
        &self,
        destination: usize,
        mut newest: watch::Receiver<Option<LocalBackup>>,
    ) {
        loop {
            let backup = newest.borrow_and_update().clone();
            let is_copied = match &backup {
                Some(backup) => self.copy(destination, backup).await,
                None => true,
            };
            let changed = if is_copied {
                newest.changed().await
            } else {
                match tokio::time::timeout(RETRY_INTERVAL, newest.changed()).await {
                    Ok(changed) => changed,
                    Err(_) => continue,
                }
            };
            if changed.is_err() {
                return;
            }
        }
    }

    async fn copy(&self, destination: usize, backup: &LocalBackup) -> bool {
        match self.destinations[destination].upload(backup).await {
            Ok(()) => {
                self.record_copy(destination, backup);
                tracing::info!(name = backup.name, "backup copied off the host");
                true
            }
            Err(error) => {
                // Payouts must not wait for a bucket that only denies deletions.
                if error.is::<NotPruned>() {
                    self.record_copy(destination, backup);
                }
                self.gauges.lock().backup_copy_failures += 1;
                self.failures.inc();
                let error = error_chain(&error);
                tracing::error!(name = backup.name, error, "cannot copy the backup off the host");
                false
            }
        }
    }

    fn record_copy(&self, destination: usize, backup: &LocalBackup) {
        let mut received = self.received.lock();
        received[destination] = backup.clone();
        // Report the oldest, so that one destination cannot hide that another is behind.
        let oldest = received.iter().min_by_key(|it| (it.contents.index, it.created_at_ms));
        let oldest = oldest.unwrap_or(backup);
        self.gauges.lock().backup_copied_at_ms = Some(oldest.created_at_ms).filter(|ms| *ms > 0);
        self.copied_timestamp.set((oldest.created_at_ms / 1_000).cast_signed());
        self.copied.send_replace(oldest.contents.clone());
    }
}

impl Destination {
    async fn upload(&self, backup: &LocalBackup) -> anyhow::Result<()> {
        let (config, identity, keep) = match self {
            Self::Command(command) => return run_command(command, backup).await,
            Self::Remote { config, identity, keep } => (config.clone(), *identity, *keep),
        };
        // Opened for each attempt, so that a missing or rotated secret needs no restart.
        let storage = tokio::task::spawn_blocking(move || config.open_backup_remote()).await??;
        let upload = Upload {
            storage: storage.context("backup.remote is not configured")?,
            identity,
            path: backup.path.clone(),
            keep,
            now_ms: now_ms(),
        };
        let uploaded = tokio::time::timeout(COPY_TIMEOUT, upload.run()).await;
        uploaded.context("the upload timed out after 1 hour")?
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
