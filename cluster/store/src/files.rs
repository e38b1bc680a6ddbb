//! File operations that survive a power cut, and what they make is for the owner's eyes alone.

use std::fs::{self, DirBuilder, File, OpenOptions, Permissions};
use std::io::Write;
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};

use crate::error::StoreError;

/// Directories are for their owner alone, whatever the process's umask says.
const DIRECTORY_MODE: u32 = 0o700;
/// So are files.
const FILE_MODE: u32 = 0o600;
/// The bits that let anybody but the owner in.
const OTHERS: u32 = 0o077;

/// Makes `path` hold `content`, all or nothing: written beside it, synced, and renamed over it.
pub(crate) fn write_atomically(path: &Path, content: &[u8]) -> Result<(), StoreError> {
    let temporary = path.with_extension("tmp");
    let mut file = create(&temporary)?;
    file.write_all(content).map_err(StoreError::file("write", &temporary))?;
    file.sync_all().map_err(StoreError::file("sync", &temporary))?;
    drop(file);
    fs::rename(&temporary, path).map_err(StoreError::file("rename to", path))?;
    sync_parent(path)
}

/// An empty file, whether there was one or not.
pub(crate) fn create(path: &Path) -> Result<File, StoreError> {
    let file =
        OpenOptions::new().write(true).create(true).truncate(true).mode(FILE_MODE).open(path);
    file.map_err(StoreError::file("create", path))
}

/// Makes names created, renamed or removed in the directory of `path` durable.
pub(crate) fn sync_parent(path: &Path) -> Result<(), StoreError> {
    match path.parent() {
        Some(parent) if !parent.as_os_str().is_empty() => sync(parent),
        _ => sync(Path::new(".")),
    }
}

/// Makes the content of a file, or the names in a directory, durable.
pub(crate) fn sync(path: &Path) -> Result<(), StoreError> {
    File::open(path).and_then(|file| file.sync_all()).map_err(StoreError::file("sync", path))
}

/// Makes a directory, durably, if it does not exist.
pub(crate) fn create_directory(path: &Path) -> Result<(), StoreError> {
    if path.is_dir() {
        return Ok(());
    }
    create_directory_unsynced(path)?;
    sync_parent(path)
}

/// Creates a directory and its parents if they do not exist; the caller syncs them.
pub(crate) fn create_directory_unsynced(path: &Path) -> Result<(), StoreError> {
    DirBuilder::new()
        .recursive(true)
        .mode(DIRECTORY_MODE)
        .create(path)
        .map_err(StoreError::file("create directory", path))
}

/// Takes a directory that is there already away from everybody but its owner. Where this process may
/// not do that, the operator is told.
pub(crate) fn keep_private(path: &Path) {
    let Ok(found) = fs::metadata(path) else {
        return;
    };
    let mode = found.permissions().mode();
    if mode & OTHERS == 0 {
        return;
    }
    let mended = fs::set_permissions(path, Permissions::from_mode(mode & !OTHERS & 0o7777));
    let path = path.display();
    match mended {
        Ok(()) => {
            tracing::info!(%path, "directory was accessible to other users; permissions restricted")
        }
        Err(error) => tracing::warn!(
            %path,
            %error,
            "directory is accessible to other users: restrict its permissions (chmod 0700)"
        ),
    }
}

/// Removes a directory and all in it; it may be missing.
pub(crate) fn remove_directory(path: &Path) -> Result<(), StoreError> {
    match fs::remove_dir_all(path) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(()),
        result => result.map_err(StoreError::file("remove directory", path)),
    }
}

/// The names in a directory, sorted; names that are not text are left out.
pub(crate) fn names(directory: &Path) -> Result<Vec<String>, StoreError> {
    let failed = |source| StoreError::file("list", directory)(source);
    let mut names = Vec::new();
    for entry in fs::read_dir(directory).map_err(failed)? {
        names.extend(entry.map_err(failed)?.file_name().into_string());
    }
    names.sort();
    Ok(names)
}

/// A second name for an immutable file, or a copy where the file system offers none.
pub(crate) fn link_or_copy(from: &Path, to: &Path) -> Result<(), StoreError> {
    if fs::hard_link(from, to).is_ok() {
        return Ok(());
    }
    copy(from, to)
}

/// A durable copy.
pub(crate) fn copy(from: &Path, to: &Path) -> Result<(), StoreError> {
    fs::copy(from, to).map_err(StoreError::file("copy to", to))?;
    // It has the mode of what it was copied from, which an older program may have made.
    fs::set_permissions(to, Permissions::from_mode(FILE_MODE))
        .map_err(StoreError::file("protect", to))?;
    sync(to)
}

/// The lock on a data directory; the system releases it when the process ends, however it ends.
#[derive(Debug)]
pub(crate) struct DirectoryLock {
    _file: File,
}

impl DirectoryLock {
    pub(crate) fn acquire(directory: &Path) -> Result<Self, StoreError> {
        let path: PathBuf = directory.join("LOCK");
        let file =
            File::options().create(true).truncate(false).write(true).mode(FILE_MODE).open(&path);
        let file = file.map_err(StoreError::file("open", &path))?;
        let locked = file.try_lock();
        Self::of(directory, path, file, locked)
    }

    /// Keeps whoever writes away while somebody looks, without making or changing a file; `None` in a
    /// directory that was never locked.
    pub(crate) fn share(directory: &Path) -> Result<Option<Self>, StoreError> {
        let path = directory.join("LOCK");
        match File::open(&path) {
            Ok(file) => {
                let locked = file.try_lock_shared();
                Self::of(directory, path, file, locked).map(Some)
            }
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(StoreError::file("open", path)(error)),
        }
    }

    fn of(
        directory: &Path,
        path: PathBuf,
        file: File,
        locked: Result<(), fs::TryLockError>,
    ) -> Result<Self, StoreError> {
        match locked {
            Ok(()) => Ok(Self { _file: file }),
            Err(fs::TryLockError::WouldBlock) => {
                Err(StoreError::InUse { path: directory.to_owned() })
            }
            Err(fs::TryLockError::Error(source)) => Err(StoreError::file("lock", path)(source)),
        }
    }
}
