//! Locates a backup, and downloads its ledger if it is remote.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context, bail, ensure};
use raftpool_object_storage::{Retries, StorageError, Vault};
use raftpool_server::backup::{RemoteBackup, download, list_remote, remote_checks};
use raftpool_server::config::Config;
use raftpool_server::host::unix_user::is_safe_to_write_in;
use raftpool_server::recovery::Origin;
use raftpool_server::system::now_ms;
use raftpool_store::{
    BACKUP_MANIFEST, Checks, StoreError, backup_files, backup_time_ms, list_backups,
};

use super::download_dir::DownloadDir;
use super::load;
use crate::contract::UsageError;

/// How long a restore repeats a request to a provider that fails.
const RESTORE_RETRIES: Retries =
    Retries { timeout: Duration::from_secs(600), report: report_retry };
/// How long after its creation a verification waits for a backup to be uploaded.
const UPLOAD_WAIT: Duration = Duration::from_secs(30);
const UPLOAD_POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Why a backup is read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    Verify {
        is_full: bool,
    },
    /// To tell its ledger from another, before a restore.
    Compare,
    Restore,
}

/// Where a backup is stored.
pub(super) enum Location {
    Local(PathBuf),
    Remote(RemoteBackup),
}

/// A backup's directory on this host.
pub(super) struct Source {
    pub(super) path: PathBuf,
    /// Number of remote files that were not downloaded because the node verified them recently.
    pub(super) skipped: usize,
    /// Holds a downloaded backup, which has no archive.
    download: Option<DownloadDir>,
}

impl Location {
    /// Resolves the backup argument. A bare name is looked up in the backup directory and then in
    /// the remote location; anything else is treated as a path.
    pub(super) async fn named(
        config_file: &Path,
        name: &Path,
        is_remote: bool,
        purpose: Purpose,
    ) -> anyhow::Result<Self> {
        if name.components().count() > 1 {
            let invalid = "invalid backup for --remote: expected a name, not a path";
            ensure!(!is_remote, UsageError(invalid.into()));
            return Ok(Self::Local(name.to_owned()));
        }
        let config = load(config_file)?;
        let path = config.backup_directory().join(name);
        if !is_remote && (path.exists() || config.raw.backup.remote.is_none()) {
            return Ok(Self::Local(path));
        }
        let (vault, name) = (open_remote(&config, purpose)?, name.to_string_lossy());
        let age_ms = backup_time_ms(&name).map_or(u64::MAX, |at_ms| now_ms().abs_diff(at_ms));
        let deadline = Instant::now() + UPLOAD_WAIT.saturating_sub(Duration::from_millis(age_ms));
        loop {
            if let Some(backup) = list_remote(&vault).await?.into_iter().find(|it| it.name == name)
            {
                return Ok(Self::Remote(backup));
            }
            ensure!(path.exists(), "cannot find {name} in {vault}");
            if Instant::now() >= deadline {
                bail!(
                    "cannot find {name} in {vault}: the node has not copied it; if no upload is \
                     running, see `raftpool help BackupNotCopied`"
                );
            }
            tokio::time::sleep(UPLOAD_POLL_INTERVAL).await;
        }
    }

    /// Returns the local backup that was created last or, if there is none, the remote one.
    pub(super) async fn latest(
        config: &Config,
        is_remote: bool,
        purpose: Purpose,
    ) -> anyhow::Result<Self> {
        let local = if is_remote { Vec::new() } else { list_backups(config.backup_directory())? };
        let mut latest = local
            .into_iter()
            .max_by_key(|it| backup_time_ms(&it.name()))
            .map(|it| Self::Local(it.path));
        if latest.is_none() && (is_remote || config.raw.backup.remote.is_some()) {
            let remote = list_remote(&open_remote(config, purpose)?).await?;
            latest = remote.into_iter().max_by_key(|it| backup_time_ms(&it.name)).map(Self::Remote);
        }
        latest.context("cannot find a backup: create one with `raftpool backup create`")
    }

    /// Returns a warning if this is a remote backup that nothing authenticates.
    pub(super) fn forgery_warning(&self) -> Option<String> {
        match self {
            Self::Remote(backup) if !backup.is_encrypted() => Some(format!(
                "{} is not encrypted: either a release up to 0.11.0 has uploaded it, or somebody \
                 who can write to the location has planted it, with balances of their choice",
                backup.name
            )),
            _ => None,
        }
    }

    /// Reads only the backup's metadata, and writes nothing.
    pub(super) async fn origin(&self) -> anyhow::Result<Origin> {
        let (path, info, manifest) = match self {
            Self::Local(path) => {
                let (info, file) = (backup_files(path)?.0, path.join(BACKUP_MANIFEST));
                let manifest = fs::read(&file);
                let manifest = manifest.with_context(|| format!("cannot read {}", file.display()));
                (path.as_path(), info, manifest?)
            }
            Self::Remote(backup) => {
                let (info, manifest) = backup.manifest().await?;
                (Path::new(&backup.name), info, manifest)
            }
        };
        Ok(Origin { used_node_id: info.used_node_id(path, &manifest)?, cluster: info.cluster })
    }

    pub(super) async fn fetch(
        &self,
        config_file: &Path,
        purpose: Purpose,
    ) -> anyhow::Result<Source> {
        match self {
            Self::Local(path) => Ok(Source { path: path.clone(), skipped: 0, download: None }),
            Self::Remote(backup) => fetch_remote(&load(config_file)?, backup, purpose).await,
        }
    }
}

impl Source {
    pub(super) fn is_remote(&self) -> bool {
        self.download.is_some()
    }

    /// Removes the download of a restore, which otherwise stays for the next attempt.
    pub(super) fn remove_download(self) {
        if let Some(download) = self.download {
            download.remove();
        }
    }
}

pub(super) fn open_remote(config: &Config, purpose: Purpose) -> anyhow::Result<Vault> {
    let vault = config.open_backup_remote()?;
    let vault = vault.context("the configuration has no [backup.remote] section")?;
    Ok(match purpose {
        Purpose::Verify { .. } => vault,
        Purpose::Compare | Purpose::Restore => vault.with_retries(RESTORE_RETRIES),
    })
}

fn report_retry(error: &StorageError) {
    let minutes = RESTORE_RETRIES.timeout.as_secs() / 60;
    eprintln!("warning: {}; retrying for {minutes} minutes", raftpool_base::error::chain(error));
}

async fn fetch_remote(
    config: &Config,
    backup: &RemoteBackup,
    purpose: Purpose,
) -> anyhow::Result<Source> {
    let directory = config.backup_directory();
    let scratch = match purpose {
        Purpose::Restore => DownloadDir::resumable(directory, &config.raw.node.data_directory)?,
        Purpose::Verify { .. } | Purpose::Compare => DownloadDir::temporary(directory)?,
    };
    let path = scratch.path_for(&backup.name)?;
    let recorded = remote_checks(directory, config.raw.node.id, now_ms());
    let none = Checks::default();
    let checks = if purpose == (Purpose::Verify { is_full: false }) { &recorded } else { &none };
    let downloaded = download(backup, &path, (directory, checks)).await;
    // A `StoreError` occurs only when a file fails verification.
    let has_damage = downloaded.as_ref().is_err_and(|error| {
        error.is::<StoreError>()
            || matches!(error.downcast_ref(), Some(StorageError::Damaged { .. }))
    });
    if has_damage && is_safe_to_write_in(directory) {
        recorded.discard();
    }
    Ok(Source { path, skipped: downloaded?, download: Some(scratch) })
}
