//! File operations that survive a crash or a power failure.
//!
//! A file is replaced by writing a temporary file in the same directory, syncing it, renaming it and
//! syncing the directory. The caller creates the temporary file, and so chooses its mode and owner.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};

/// The step that failed. Callers convert it to their own error type, or to its [`io::Error`].
#[derive(Debug)]
pub struct FailedStep {
    /// A verb for the message "cannot {action} {path}".
    pub action: &'static str,
    pub path: PathBuf,
    pub source: io::Error,
}

impl From<FailedStep> for io::Error {
    fn from(step: FailedStep) -> Self {
        step.source
    }
}

/// Writes `content` to `file`, which is open at `temporary`, and then [`commit`]s it.
pub fn replace(
    mut file: File,
    temporary: &Path,
    path: &Path,
    content: &[u8],
) -> Result<(), FailedStep> {
    file.write_all(content).map_err(failed("write", temporary))?;
    commit(&file, temporary, path)
}

/// Syncs `file`, which is open at `temporary`, and durably renames it to `path`. After a crash,
/// `path` has either its old or its complete new content.
pub fn commit(file: &File, temporary: &Path, path: &Path) -> Result<(), FailedStep> {
    file.sync_all().map_err(failed("sync", temporary))?;
    rename(temporary, path)
}

/// Renames a file or directory whose content is already synced, and syncs the directory of `to`.
pub fn rename(from: &Path, to: &Path) -> Result<(), FailedStep> {
    fs::rename(from, to).map_err(failed("rename to", to))?;
    sync_parent(to)
}

/// Syncs a file's content or a directory's entries.
pub fn sync(path: &Path) -> Result<(), FailedStep> {
    File::open(path).and_then(|file| file.sync_all()).map_err(failed("sync", path))
}

/// Syncs the directory of `path`, which makes creations, renames and removals in it durable.
pub fn sync_parent(path: &Path) -> Result<(), FailedStep> {
    sync(parent(path))
}

/// Like [`sync_parent`], for a directory that the user chose, which can be writable without being
/// readable.
pub fn sync_parent_if_readable(path: &Path) -> Result<(), FailedStep> {
    match sync_parent(path) {
        Err(step) if step.source.kind() == ErrorKind::PermissionDenied => Ok(()),
        result => result,
    }
}

/// Returns the directory of `path`, which is `.` for a bare file name.
pub fn parent(path: &Path) -> &Path {
    path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

fn failed(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> FailedStep {
    move |source| FailedStep { action, path: path.to_owned(), source }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn replaced_file_has_the_content_and_mode_of_the_temporary_file() {
        let directory = tempfile::tempdir().unwrap();
        let (temporary, path) = (directory.path().join("new"), directory.path().join("file"));
        fs::write(&path, "old").unwrap();
        let file = File::create(&temporary).unwrap();
        file.set_permissions(fs::Permissions::from_mode(0o640)).unwrap();
        replace(file, &temporary, &path, b"new").unwrap();
        assert_eq!(fs::read(&path).unwrap(), b"new");
        assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o640);
        assert!(!temporary.exists());
    }

    #[test]
    fn failed_write_names_its_step_and_keeps_the_old_file() {
        let directory = tempfile::tempdir().unwrap();
        let (temporary, path) = (directory.path().join("new"), directory.path().join("file"));
        fs::write(&path, "old").unwrap();
        fs::write(&temporary, "").unwrap();
        let read_only = File::open(&temporary).unwrap();
        let step = replace(read_only, &temporary, &path, b"new").unwrap_err();
        assert_eq!((step.action, step.path), ("write", temporary));
        assert_eq!(fs::read(&path).unwrap(), b"old");
    }

    #[test]
    fn bare_file_name_is_in_the_working_directory() {
        assert_eq!(parent(Path::new("file")), Path::new("."));
        assert_eq!(parent(Path::new("a/file")), Path::new("a"));
    }
}
