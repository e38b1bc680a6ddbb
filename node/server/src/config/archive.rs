//! The `[archive]` section: storage of pruned history.

use std::path::PathBuf;

use raftpool_archive::Locations;
use raftpool_base::time::WEEK_MS;
use raftpool_config::require;
use raftpool_object_storage::Vault;
use schemars::JsonSchema;
use serde::Deserialize;

use super::location::{LocationKeys, LocationSection, location_keys};
use super::{Config, ConfigError};

pub(super) const REMOTE_KEYS: LocationKeys = location_keys!("archive.remote");

/// `[archive]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct ArchiveSection {
    /// Directory for this node's copy of the archive; nodes must not share it. If it is not set,
    /// the node uses `archive` in the data directory.
    pub directory: Option<PathBuf>,
    /// Interval between checks for due segments and missing files.
    pub check_interval_ms: u64,
    /// Interval after which each file is read and compared with its hash again.
    pub scrub_interval_ms: u64,
    /// A bucket or directory that must also have each file before history is pruned. Use the same
    /// settings on every node. If it is not set, the node uses `archive` in `[backup.remote]`.
    pub remote: Option<LocationSection>,
}

impl Default for ArchiveSection {
    fn default() -> Self {
        Self {
            directory: None,
            check_interval_ms: 10_000,
            scrub_interval_ms: WEEK_MS,
            remote: None,
        }
    }
}

impl ArchiveSection {
    pub(super) fn check(&self) -> Result<(), ConfigError> {
        if let Some(remote) = &self.remote {
            remote.check(&REMOTE_KEYS)?;
        }
        require(
            (100..=3_600_000).contains(&self.check_interval_ms),
            "archive.check_interval_ms",
            "must be between 100 and 3600000 (1 hour)".into(),
        )?;
        require(
            self.scrub_interval_ms >= 1_000,
            "archive.scrub_interval_ms",
            "must be at least 1000 (1 second)".into(),
        )
    }
}

impl Config {
    /// Returns the directory of this node's copy of the archive.
    pub fn archive_directory(&self) -> PathBuf {
        let configured = self.raw.archive.directory.clone();
        configured.unwrap_or_else(|| self.raw.node.data_directory.join("archive"))
    }

    /// Opens `[archive.remote]`, if it is configured. Blocks to read the credentials, but sends no
    /// request.
    pub fn open_archive_remote(&self) -> Result<Option<Vault>, ConfigError> {
        let remote = self.raw.archive.remote.as_ref();
        let opened = remote.map(|remote| self.open_location(remote, &REMOTE_KEYS));
        opened.transpose()
    }

    /// Opens `[archive.remote]` and `[backup.remote]`, as far as they are configured. Blocks to read
    /// the credentials, but sends no request.
    pub fn open_remotes(&self) -> Result<Locations, ConfigError> {
        Ok(Locations { archive: self.open_archive_remote()?, backups: self.open_backup_remote()? })
    }
}
