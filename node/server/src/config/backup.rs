//! The `[backup]` section.

use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use raftpool_config::require;
use raftpool_object_storage::Vault;
use raftpool_store::BACKUPS_DIRECTORY;
use rustix::fs::{Access, access};
use schemars::JsonSchema;
use serde::Deserialize;

use super::location::{LocationKeys, LocationSection, location_keys};
use super::{Config, ConfigError};

pub(super) const REMOTE_KEYS: LocationKeys = location_keys!("backup.remote");

/// `[backup]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct BackupSection {
    /// Directory for this node's backups, preferably on another disk than the ledger. If it is not
    /// set, the node appends `-backups` to the data directory's name. Where it cannot create that
    /// on the same volume, it uses `backups` in the data directory.
    pub directory: Option<PathBuf>,
    /// Interval between backups.
    pub interval_ms: u64,
    /// Whether to also create a backup each time a payout is signed or becomes final. The leader
    /// then sends a payout only once that backup is complete, or after `payout.backup_timeout_ms`.
    pub after_payouts: bool,
    /// Number of this node's most recent backups to retain, both locally and remotely. As many hourly
    /// backups are also retained, and as many daily ones, up to 14. Locally, one from `backup create`
    /// stays for two weeks, but only the newest intact one while the ledger shares a low disk.
    pub keep: u32,
    /// Command and arguments that copy each new backup off the host. `{path}` is replaced with the
    /// backup's directory and `{name}` with its name. Every user of the host can see the arguments.
    pub copy_command: Vec<String>,
    /// A bucket or directory to which each new backup is copied, encrypted, storing unchanged files
    /// once. Nodes can share one location. A failed copy is retried every minute. It also holds the archive,
    /// unless `[archive.remote]` is set.
    pub remote: Option<LocationSection>,
}

impl Default for BackupSection {
    fn default() -> Self {
        Self {
            directory: None,
            interval_ms: 3_600_000,
            after_payouts: true,
            // Compactions leave each day's backup with files of its own, so these take about five
            // times the ledger's size.
            keep: 4,
            copy_command: Vec::new(),
            remote: None,
        }
    }
}

impl BackupSection {
    pub(super) fn check(&self) -> Result<(), ConfigError> {
        if let Some(remote) = &self.remote {
            remote.check(&REMOTE_KEYS)?;
        }
        require(
            self.interval_ms >= 1_000,
            "backup.interval_ms",
            "must be at least 1000 (1 second)".into(),
        )?;
        let args = &self.copy_command;
        require(
            args.is_empty() || args.iter().skip(1).any(|arg| arg.contains("{path}")),
            "backup.copy_command",
            "one argument must contain `{path}`, the placeholder for the backup's directory".into(),
        )?;
        require(
            self.keep >= 1,
            "backup.keep",
            "must be at least 1, because the latest backup is always retained".into(),
        )
    }
}

impl Config {
    /// Returns the directory of this node's backups.
    pub fn backup_directory(&self) -> &Path {
        &self.backup_directory
    }

    /// Opens `[backup.remote]`, if it is configured. Blocks to read the credentials, but sends no
    /// request.
    pub fn open_backup_remote(&self) -> Result<Option<Vault>, ConfigError> {
        let remote = self.raw.backup.remote.as_ref();
        let opened = remote.map(|remote| self.open_location(remote, &REMOTE_KEYS));
        opened.transpose()
    }
}

/// Returns where a node without `backup.directory` keeps its backups.
///
/// Beside the data directory, they outlive its deletion. But a node can only count on writing inside
/// it, which may be a mount point or the only opening in a sandbox. A directory that exists decides,
/// so that the node and the commands of other users agree.
pub(super) fn default_directory(data_directory: &Path) -> PathBuf {
    let data = std::path::absolute(data_directory).unwrap_or_else(|_| data_directory.to_owned());
    let inside = data.join(BACKUPS_DIRECTORY);
    let (Some(parent), Some(name)) = (data.parent(), data.file_name()) else {
        return inside;
    };
    let mut name = name.to_owned();
    name.push("-backups");
    let beside = parent.join(name);
    let place = |path: &Path| path.metadata().ok().map(|it| (it.dev(), it.uid()));
    // A user who can create the data directory can create another beside it.
    let can_create = !data.exists()
        || (place(&data) == place(parent) && access(parent, Access::WRITE_OK).is_ok());
    if !inside.is_dir() && (beside.is_dir() || can_create) { beside } else { inside }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn default_directory_is_beside_the_data_unless_backups_are_inside() {
        let root = tempfile::tempdir().unwrap();
        let [data, beside, inside] =
            ["data", "data-backups", "data/backups"].map(|name| root.path().join(name));
        assert_eq!(default_directory(&data), beside);
        for (created, expected) in [(&data, &beside), (&beside, &beside), (&inside, &inside)] {
            fs::create_dir(created).unwrap();
            assert_eq!(default_directory(&data), *expected, "with {created:?}");
        }
    }

    #[test]
    fn default_directory_stays_on_the_volume_of_the_data() {
        let root = tempfile::tempdir().unwrap();
        let data = root.path().join("data");
        // This stands in for a mount point. Nothing is written there.
        std::os::unix::fs::symlink("/proc", &data).unwrap();
        assert_eq!(default_directory(&data), data.join("backups"));
        let beside = root.path().join("data-backups");
        fs::create_dir(&beside).unwrap();
        assert_eq!(default_directory(&data), beside, "the ledger has moved, and its backups not");
    }
}
