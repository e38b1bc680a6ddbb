//! Locates the backup named on the command line, and downloads it if it is remote.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use anyhow::{Context, ensure};
use raftpool_server::backup::{download, list_remote, remote_checks};
use raftpool_server::config::Config;
use raftpool_server::owner::is_safe_to_write_in;
use raftpool_server::system::now_ms;
use raftpool_store::{Checks, StoreError};
use tempfile::TempDir;

use super::{OneBackupArgs, load, section};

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

impl Source {
    /// Resolves the backup argument. A bare name is looked up in the backup directory and then in
    /// the remote location; anything else is treated as a path.
    pub(super) async fn find(args: &OneBackupArgs, is_full: bool) -> anyhow::Result<Self> {
        if args.backup.components().count() > 1 {
            ensure!(!args.remote, "invalid backup for --remote: expected a name, not a path");
            return Ok(Self::local(args.backup.clone()));
        }
        let config = load(&args.node.config)?;
        let section = section(&config)?;
        let path = section.directory.join(&args.backup);
        if !args.remote && (path.exists() || section.remote.is_none()) {
            return Ok(Self::local(path));
        }
        Self::remote(&config, &args.backup, is_full).await
    }

    fn local(path: PathBuf) -> Self {
        Self { path, skipped: 0, damage: Vec::new(), _scratch: None }
    }

    async fn remote(config: &Config, name: &Path, is_full: bool) -> anyhow::Result<Self> {
        let storage = config.open_backup_remote()?;
        let storage = storage.context("the configuration has no [backup.remote] section")?;
        let backups = list_remote(&storage).await?;
        let backup = backups.iter().find(|it| Path::new(&it.name) == name);
        let backup =
            backup.with_context(|| format!("cannot find {} in {storage}", name.display()))?;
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
        Ok(Self {
            path,
            skipped: downloaded.skipped,
            damage: downloaded.corrupt_files,
            _scratch: Some(scratch),
        })
    }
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
