//! Locates a backup, and downloads it if it is remote.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use anyhow::{Context, ensure};
use raftpool_object_storage::Storage;
use raftpool_server::backup::{RemoteBackup, download, list_remote, remote_checks};
use raftpool_server::config::Config;
use raftpool_server::host::unix_user::is_safe_to_write_in;
use raftpool_server::recovery::Origin;
use raftpool_server::system::now_ms;
use raftpool_store::{BACKUP_MANIFEST, Checks, StoreError, backup_files, list_backups};
use tempfile::TempDir;

use super::{load, section};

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
    /// One error for each attached file that is missing or damaged remotely.
    pub(super) damage: Vec<anyhow::Error>,
    /// Holds a downloaded backup, and deletes it when dropped.
    _scratch: Option<TempDir>,
}

/// A backup that may be the newest.
struct Candidate {
    name: String,
    /// `None` if the backup's metadata is unreadable.
    cluster: Option<String>,
    location: Location,
}

impl Location {
    /// Resolves the backup argument. A bare name is looked up in the backup directory and then in
    /// the remote location; anything else is treated as a path.
    pub(super) async fn named(
        config_file: &Path,
        name: &Path,
        is_remote: bool,
    ) -> anyhow::Result<Self> {
        if name.components().count() > 1 {
            ensure!(!is_remote, "invalid backup for --remote: expected a name, not a path");
            return Ok(Self::Local(name.to_owned()));
        }
        let config = load(config_file)?;
        let section = section(&config)?;
        let path = section.directory.join(name);
        if !is_remote && (path.exists() || section.remote.is_none()) {
            return Ok(Self::Local(path));
        }
        let storage = open_remote(&config)?;
        let backups = list_remote(&storage).await?;
        let backup = backups.into_iter().find(|it| Path::new(&it.name) == name);
        let missing = || format!("cannot find {} in {storage}", name.display());
        backup.map(Self::Remote).with_context(missing)
    }

    /// Finds the newest backup of any node. A remote location that cannot be listed is an error,
    /// because it may have a newer one.
    pub(super) async fn newest(config: &Config, is_remote: bool) -> anyhow::Result<Self> {
        let section = section(config)?;
        let mut candidates = Vec::new();
        if is_remote || section.remote.is_some() {
            candidates.extend(list_remote(&open_remote(config)?).await?.into_iter().map(|it| {
                let (name, cluster) = (it.name.clone(), Some(it.cluster().to_owned()));
                Candidate { name, cluster, location: Self::Remote(it) }
            }));
        }
        if !is_remote {
            candidates.extend(list_backups(&section.directory)?.into_iter().map(|it| {
                let (name, cluster) = (it.name(), it.info.ok().map(|info| info.cluster));
                Candidate { name, cluster, location: Self::Local(it.path) }
            }));
        }
        Ok(newest(candidates).context("the configured locations have no backup")?.location)
    }

    /// Reads only the backup's metadata, and writes nothing.
    pub(super) async fn origin(&self, config: &Config) -> anyhow::Result<Origin> {
        let (path, info, manifest) = match self {
            Self::Local(path) => {
                let (info, file) = (backup_files(path)?.0, path.join(BACKUP_MANIFEST));
                let manifest = fs::read(&file);
                let manifest = manifest.with_context(|| format!("cannot read {}", file.display()));
                (path.as_path(), info, manifest?)
            }
            Self::Remote(backup) => {
                let (info, manifest) = backup.manifest(&open_remote(config)?).await?;
                (Path::new(&backup.name), info, manifest)
            }
        };
        Ok(Origin { used_node_id: info.used_node_id(path, &manifest)?, cluster: info.cluster })
    }

    pub(super) async fn fetch(&self, config_file: &Path, is_full: bool) -> anyhow::Result<Source> {
        match self {
            Self::Local(path) => {
                Ok(Source { path: path.clone(), skipped: 0, damage: Vec::new(), _scratch: None })
            }
            Self::Remote(backup) => fetch_remote(&load(config_file)?, backup, is_full).await,
        }
    }
}

/// Returns the longest history of the cluster that was backed up last. Log indexes order only the
/// backups of one cluster, and a node that lags creates late backups of an early state. Of two
/// copies, the later candidate is preferred.
fn newest(candidates: Vec<Candidate>) -> Option<Candidate> {
    // A name has the form `backup-INDEX-TIME-node-ID`.
    let time_ms = |it: &Candidate| it.name.split('-').nth(2)?.parse::<u64>().ok();
    let last = candidates.iter().max_by_key(|it| (time_ms(it), it.cluster.is_some()))?;
    let cluster = last.cluster.clone();
    let same = candidates.into_iter().filter(|it| it.cluster == cluster);
    same.max_by(|a, b| a.name.cmp(&b.name))
}

fn open_remote(config: &Config) -> anyhow::Result<Storage> {
    config.open_backup_remote()?.context("the configuration has no [backup.remote] section")
}

async fn fetch_remote(
    config: &Config,
    backup: &RemoteBackup,
    is_full: bool,
) -> anyhow::Result<Source> {
    let storage = open_remote(config)?;
    let directory: &Path = &section(config)?.directory;
    let scratch = create_download_dir(directory)?;
    let path = scratch.path().join(&backup.name);
    let recorded = remote_checks(directory, config.raw.node.id, now_ms());
    let none = Checks::default();
    let checks = if is_full { &none } else { &recorded };
    let downloaded = download(&storage, backup, &path, (directory, checks)).await;
    // A `StoreError` occurs only when a file fails verification.
    let is_damage = |error: &anyhow::Error| error.is::<StoreError>();
    let has_damage = match &downloaded {
        Ok(downloaded) => downloaded.corrupt_files.iter().any(is_damage),
        Err(error) => is_damage(error),
    };
    if has_damage && is_safe_to_write_in(directory) {
        recorded.discard();
    }
    let downloaded = downloaded?;
    Ok(Source {
        path,
        skipped: downloaded.skipped,
        damage: downloaded.corrupt_files,
        _scratch: Some(scratch),
    })
}

/// Creates a private temporary directory on the backup volume, which has room for a backup, falling
/// back to the system's temporary directory. Does not create the backup directory, because the node
/// must own it.
fn create_download_dir(directory: &Path) -> anyhow::Result<TempDir> {
    let create = |parent: &Path| {
        tempfile::Builder::new()
            .prefix(".downloading-")
            .permissions(Permissions::from_mode(0o700))
            .tempdir_in(parent)
    };
    let existing = directory.ancestors().find(|ancestor| ancestor.is_dir());
    let volume = Some(existing.unwrap_or(Path::new("."))).filter(|it| is_safe_to_write_in(it));
    let created = volume.and_then(|volume| create(volume).ok());
    let created = created.map_or_else(|| create(&std::env::temp_dir()), Ok);
    created.context("cannot create a directory for the download")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the position of the newest among backups with a cluster, a log index and a time.
    fn choose(backups: &[(Option<&str>, u64, u64)]) -> usize {
        let candidates =
            backups.iter().enumerate().map(|(at, (cluster, index, time_ms))| Candidate {
                name: format!("backup-{index:020}-{time_ms}-node-1"),
                cluster: cluster.map(str::to_owned),
                location: Location::Local(at.to_string().into()),
            });
        match newest(candidates.collect()).unwrap().location {
            Location::Local(at) => at.to_str().unwrap().parse().unwrap(),
            Location::Remote(_) => unreachable!(),
        }
    }

    #[test]
    fn newest_backup_is_the_longest_history_of_the_latest_cluster() {
        let (old, new) = (Some("old"), Some("new"));
        assert_eq!(choose(&[(old, 9, 100), (old, 8, 200)]), 0, "a lagging node");
        assert_eq!(choose(&[(old, 9, 100), (new, 7, 200), (new, 6, 300)]), 1, "an earlier restore");
        assert_eq!(choose(&[(old, 9, 100), (old, 9, 100)]), 1, "the local copy");
        assert_eq!(choose(&[(old, 9, 100), (None, 9, 100)]), 0, "a damaged local copy");
        assert_eq!(choose(&[(old, 8, 100), (None, 9, 200)]), 1, "damage is not passed over");
    }
}
