//! Crash-safe file operations. Created files and directories are accessible only to their owner.

use std::fs::{self, DirBuilder, File, OpenOptions, Permissions};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};

use raftpool_base::durable;

use crate::error::StoreError;

/// Owner-only directory mode, regardless of the umask.
const DIRECTORY_MODE: u32 = 0o700;
/// Owner-only file mode.
const FILE_MODE: u32 = 0o600;
/// Permission bits of the group and others.
const NON_OWNER_BITS: u32 = 0o077;

/// Atomically replaces `path` by writing a temporary file next to it, syncing it and renaming it.
pub(crate) fn write_atomically(path: &Path, content: &[u8]) -> Result<(), StoreError> {
    let temporary = path.with_extension("tmp");
    Ok(durable::replace(create(&temporary)?, &temporary, path, content)?)
}

/// Creates a file, or truncates an existing one.
pub(crate) fn create(path: &Path) -> Result<File, StoreError> {
    let file =
        OpenOptions::new().write(true).create(true).truncate(true).mode(FILE_MODE).open(path);
    file.map_err(StoreError::file("create", path))
}

/// Durably creates a directory if it does not exist.
pub(crate) fn create_directory(path: &Path) -> Result<(), StoreError> {
    if path.is_dir() {
        return Ok(());
    }
    create_directory_unsynced(path)?;
    Ok(durable::sync_parent(path)?)
}

/// Creates a directory and its parents if they do not exist; the caller syncs them.
pub(crate) fn create_directory_unsynced(path: &Path) -> Result<(), StoreError> {
    DirBuilder::new()
        .recursive(true)
        .mode(DIRECTORY_MODE)
        .create(path)
        .map_err(StoreError::file("create directory", path))
}

/// Restricts an existing directory to its owner. Logs a warning if that fails.
pub(crate) fn restrict_permissions(path: &Path) {
    let Ok(found) = fs::metadata(path) else {
        return;
    };
    let mode = found.permissions().mode();
    if mode & NON_OWNER_BITS == 0 {
        return;
    }
    let result = fs::set_permissions(path, Permissions::from_mode(mode & !NON_OWNER_BITS & 0o7777));
    let path = path.display();
    match result {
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

/// Removes a directory recursively, if it exists.
pub(crate) fn remove_directory(path: &Path) -> Result<(), StoreError> {
    match fs::remove_dir_all(path) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(()),
        result => result.map_err(StoreError::file("remove directory", path)),
    }
}

/// Removes a file, if it exists.
pub(crate) fn remove_file(path: &Path) -> Result<(), StoreError> {
    match fs::remove_file(path) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(()),
        result => result.map_err(StoreError::file("remove", path)),
    }
}

/// Returns the sorted names in a directory, omitting those that are not valid UTF-8.
pub(crate) fn names(directory: &Path) -> Result<Vec<String>, StoreError> {
    let failed = |source| StoreError::file("list", directory)(source);
    let mut names = Vec::new();
    for entry in fs::read_dir(directory).map_err(failed)? {
        names.extend(entry.map_err(failed)?.file_name().into_string());
    }
    names.sort();
    Ok(names)
}

/// Returns whether RocksDB needs a file with this name, which excludes its diagnostic logs. Names
/// that contain a path are rejected, because a snapshot's manifest may come from a peer.
pub(crate) fn is_database_file(name: &str) -> bool {
    let is_plain = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-.".contains(&byte));
    let is_known = name.ends_with(".sst")
        || name.ends_with(".log")
        || name.starts_with("MANIFEST-")
        || name.starts_with("OPTIONS-")
        || name == "CURRENT"
        || name == "IDENTITY";
    is_plain && is_known
}

/// Hard-links an immutable file, or copies it if linking fails.
pub(crate) fn link_or_copy(from: &Path, to: &Path) -> Result<(), StoreError> {
    if fs::hard_link(from, to).is_ok() {
        return Ok(());
    }
    copy(from, to)
}

/// Copies a file and syncs the copy.
pub(crate) fn copy(from: &Path, to: &Path) -> Result<(), StoreError> {
    fs::copy(from, to).map_err(StoreError::file("copy to", to))?;
    // The copy inherits the source's mode, which an older version may have left too permissive.
    fs::set_permissions(to, Permissions::from_mode(FILE_MODE))
        .map_err(StoreError::file("protect", to))?;
    Ok(durable::sync(to)?)
}

/// A lock on a data directory. The OS releases it when the process exits for any reason.
#[derive(Debug)]
pub(crate) struct DirectoryLock {
    file: File,
}

impl Drop for DirectoryLock {
    fn drop(&mut self) {
        // Closing is not enough: a child that another thread is starting still shares the lock.
        let _ = self.file.unlock();
    }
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

    /// Acquires a shared lock that excludes writers, without creating or modifying any file.
    /// Returns `None` if the directory was never locked.
    pub(crate) fn acquire_shared(directory: &Path) -> Result<Option<Self>, StoreError> {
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
            Ok(()) => Ok(Self { file }),
            Err(fs::TryLockError::WouldBlock) => {
                Err(StoreError::InUse { path: directory.to_owned() })
            }
            Err(fs::TryLockError::Error(source)) => Err(StoreError::file("lock", path)(source)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dropped_lock_is_free_while_a_copy_of_its_descriptor_is_open() {
        let directory = tempfile::tempdir().unwrap();
        let lock = DirectoryLock::acquire(directory.path()).unwrap();
        let _inherited = lock.file.try_clone().unwrap();
        DirectoryLock::acquire(directory.path()).unwrap_err();
        drop(lock);
        DirectoryLock::acquire(directory.path()).unwrap();
    }
}
