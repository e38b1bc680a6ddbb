//! The private directory into which a remote backup is downloaded.
//!
//! It is on the backup volume, which has room for a backup, or else in the system's temporary
//! directory. The backup directory is created only by the node's user, who must own it.

use std::fs::{self, DirBuilder, Permissions};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};

use anyhow::Context;
use raftpool_server::host::unix_user::is_safe_to_write_in;
use tempfile::TempDir;

const PREFIX: &str = ".downloading-";
const MODE: u32 = 0o700;

pub(super) enum DownloadDir {
    /// Removed when dropped.
    Temporary(TempDir),
    /// Stays until [`DownloadDir::remove`], so that a repeated restore continues the download.
    Resumable(PathBuf),
}

impl DownloadDir {
    pub(super) fn temporary(backup_directory: &Path) -> anyhow::Result<Self> {
        let create = |parent: &Path| {
            tempfile::Builder::new()
                .prefix(PREFIX)
                .permissions(Permissions::from_mode(MODE))
                .tempdir_in(parent)
        };
        let created = volume(backup_directory).and_then(|volume| create(volume).ok());
        let created = created.map_or_else(|| create(&std::env::temp_dir()), Ok);
        created.map(Self::Temporary).context("cannot create a directory for the download")
    }

    /// Returns the same directory for every restore into `data_directory`.
    pub(super) fn resumable(
        backup_directory: &Path,
        data_directory: &Path,
    ) -> anyhow::Result<Self> {
        // Anywhere else in the data directory, the download would keep the restore from using it.
        if backup_directory.parent() == Some(&std::path::absolute(data_directory)?) {
            create_private(backup_directory);
        }
        let mut hasher = DefaultHasher::new();
        data_directory.hash(&mut hasher);
        let name = format!("{PREFIX}{:016x}", hasher.finish());
        let parents = volume(backup_directory).map(Path::to_owned).into_iter();
        let mut paths = parents.chain([std::env::temp_dir()]).map(|parent| parent.join(&name));
        match paths.find(|path| create_private(path)) {
            Some(path) => Ok(Self::Resumable(path)),
            None => Self::temporary(backup_directory),
        }
    }

    /// Returns the place for the backup `name`. An earlier download is moved there even if it is of
    /// another backup, because backups share most of their files.
    pub(super) fn path_for(&self, name: &str) -> anyhow::Result<PathBuf> {
        let directory = match self {
            Self::Temporary(directory) => directory.path(),
            Self::Resumable(directory) => directory,
        };
        let path = directory.join(name);
        let earlier = fs::read_dir(directory)?.flatten().next().filter(|_| !path.exists());
        if let Some(earlier) = earlier {
            fs::rename(earlier.path(), &path)
                .with_context(|| format!("cannot reuse the download in {}", directory.display()))?;
        }
        Ok(path)
    }

    pub(super) fn remove(self) {
        if let Self::Resumable(path) = self
            && let Err(error) = fs::remove_dir_all(&path)
        {
            eprintln!("warning: cannot remove {}: {error}", path.display());
        }
    }
}

fn volume(backup_directory: &Path) -> Option<&Path> {
    let existing = backup_directory.ancestors().find(|ancestor| ancestor.is_dir());
    Some(existing.unwrap_or(Path::new("."))).filter(|it| is_safe_to_write_in(it))
}

/// Returns whether `path` is now a directory that only this user can use. Its name is predictable,
/// so another user may have put a directory or a link there.
fn create_private(path: &Path) -> bool {
    let _ = DirBuilder::new().mode(MODE).create(path);
    fs::symlink_metadata(path).is_ok_and(|found| {
        found.is_dir()
            && found.uid() == rustix::process::geteuid().as_raw()
            && found.mode() & 0o777 == MODE
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_or_an_open_directory_is_not_used() {
        let root = tempfile::tempdir().unwrap();
        let [new, link, open] = ["new", "link", "open"].map(|name| root.path().join(name));
        assert!(create_private(&new) && create_private(&new));
        std::os::unix::fs::symlink(&new, &link).unwrap();
        fs::create_dir(&open).unwrap();
        fs::set_permissions(&open, Permissions::from_mode(0o777)).unwrap();
        assert!(!create_private(&link) && !create_private(&open));
    }
}
