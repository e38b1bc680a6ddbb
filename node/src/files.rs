//! Atomic file writes and file permissions.

use std::fs::{self, File, OpenOptions, Permissions};
use std::io::{self, BufWriter, ErrorKind, Write};
use std::os::unix::fs::{MetadataExt, PermissionsExt, fchown};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use rustix::fs::Mode;
use rustix::process::umask;
use tempfile::NamedTempFile;

/// Mode of a file that only its owner can access.
pub(crate) const PRIVATE: u32 = 0o600;
/// Mode of a new file before the umask is applied.
const OPEN: u32 = 0o666;

/// The umask that the process started with.
static GIVEN_UMASK: OnceLock<u32> = OnceLock::new();

/// Restricts every file that this process and its libraries create from now on, such as the ledger
/// and backups, to its owner. Files that the user explicitly requests, such as exports, still
/// follow the original umask.
pub(crate) fn keep_private() {
    let given = umask(Mode::RWXG | Mode::RWXO);
    // Only the first call sees the original umask.
    let _ = GIVEN_UMASK.set(given.bits());
}

fn usual_mode() -> u32 {
    let given = *GIVEN_UMASK.get_or_init(|| {
        let given = umask(Mode::empty());
        umask(given);
        given.bits()
    });
    OPEN & !given
}

/// A file that is created or replaced atomically by [`AtomicFile::finish`]. Dropping it earlier
/// changes nothing.
pub(crate) enum WholeFile {
    /// A temporary file in the target's directory.
    Beside { file: BufWriter<NamedTempFile>, place: PathBuf, may_replace: bool },
    /// A terminal, pipe or device, which cannot be replaced and is written directly.
    Through(BufWriter<File>),
}

impl WholeFile {
    /// Starts a file that may replace an existing one, preserving its mode and owner. Symlinks are
    /// followed, not replaced.
    pub(crate) fn replacing(path: &Path) -> io::Result<Self> {
        let found = match fs::metadata(path) {
            Ok(found) => found,
            Err(error) if error.kind() == ErrorKind::NotFound => {
                return Self::beside(path.to_owned(), usual_mode(), true);
            }
            Err(error) => return Err(error),
        };
        if !found.is_file() {
            let opened = OpenOptions::new().write(true).open(path)?;
            return Ok(Self::Through(BufWriter::new(opened)));
        }
        let begun = Self::beside(fs::canonicalize(path)?, found.mode() & 0o777, true)?;
        if let Self::Beside { file, .. } = &begun {
            // Only root can change a file's owner, and only root needs to.
            let _ = fchown(file.get_ref().as_file(), Some(found.uid()), Some(found.gid()));
        }
        Ok(begun)
    }

    /// Starts an owner-only file that may replace an existing one.
    pub(crate) fn private(path: &Path) -> io::Result<Self> {
        Self::beside(path.to_owned(), PRIVATE, true)
    }

    /// Starts a new file. Both this call and [`AtomicFile::finish`] fail if `path` exists.
    pub(crate) fn new(path: &Path, mode: u32) -> io::Result<Self> {
        match fs::symlink_metadata(path) {
            Ok(_) => Err(ErrorKind::AlreadyExists.into()),
            Err(_) => Self::beside(path.to_owned(), mode, false),
        }
    }

    fn beside(place: PathBuf, mode: u32, may_replace: bool) -> io::Result<Self> {
        let file =
            tempfile::Builder::new().prefix(".raftpool-").tempfile_in(directory_of(&place))?;
        file.as_file().set_permissions(Permissions::from_mode(mode))?;
        Ok(Self::Beside { file: BufWriter::new(file), place, may_replace })
    }

    /// Durably moves the file into place. The target is unchanged if the write or the rename fails.
    pub(crate) fn finish(self) -> io::Result<()> {
        match self {
            Self::Through(mut file) => file.flush(),
            Self::Beside { file, place, may_replace } => {
                let file = file.into_inner().map_err(io::IntoInnerError::into_error)?;
                file.as_file().sync_all()?;
                match may_replace {
                    true => file.persist(&place)?,
                    false => file.persist_noclobber(&place)?,
                };
                match File::open(directory_of(&place)) {
                    Ok(directory) => directory.sync_all(),
                    // A directory can be writable without being readable.
                    Err(_) => Ok(()),
                }
            }
        }
    }
}

impl Write for WholeFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match self {
            Self::Beside { file, .. } => file.write(bytes),
            Self::Through(file) => file.write(bytes),
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        match self {
            Self::Beside { file, .. } => file.flush(),
            Self::Through(file) => file.flush(),
        }
    }
}

/// Atomically creates or replaces `path` with `content`.
pub(crate) fn write(path: &Path, content: &[u8]) -> io::Result<()> {
    let mut file = WholeFile::replacing(path)?;
    file.write_all(content)?;
    file.finish()
}

/// Atomically creates `path` with `content`. Fails if it exists.
pub(crate) fn write_new(path: &Path, content: &[u8]) -> io::Result<()> {
    let mut file = WholeFile::new(path, usual_mode())?;
    file.write_all(content)?;
    file.finish()
}

fn directory_of(path: &Path) -> &Path {
    match path.parent() {
        Some(parent) if !parent.as_os_str().is_empty() => parent,
        _ => Path::new("."),
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;

    fn names(directory: &Path) -> Vec<String> {
        let entries = fs::read_dir(directory).unwrap();
        let mut names: Vec<_> =
            entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
        names.sort();
        names
    }

    #[test]
    fn a_file_that_is_broken_off_changes_nothing_and_leaves_nothing() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("books.csv");
        fs::write(&path, "old").unwrap();
        for begin in [WholeFile::replacing(&path), WholeFile::replacing(&path)] {
            let mut begun = begin.unwrap();
            begun.write_all(&[b'x'; 100_000]).unwrap();
        }
        assert_eq!(fs::read_to_string(&path).unwrap(), "old");
        assert_eq!(names(directory.path()), ["books.csv"]);
    }

    #[test]
    fn a_replaced_file_keeps_its_mode_and_a_link_stays_one() {
        let directory = tempfile::tempdir().unwrap();
        let (path, link) = (directory.path().join("a"), directory.path().join("b"));
        fs::write(&path, "old").unwrap();
        fs::set_permissions(&path, Permissions::from_mode(0o640)).unwrap();
        symlink("a", &link).unwrap();
        write(&link, b"new").unwrap();
        assert!(fs::symlink_metadata(&link).unwrap().is_symlink());
        assert_eq!(fs::read_to_string(&path).unwrap(), "new");
        assert_eq!(fs::metadata(&path).unwrap().mode() & 0o777, 0o640);
        assert_eq!(names(directory.path()), ["a", "b"]);
    }

    #[test]
    fn a_device_is_written_to_and_stays_what_it_is() {
        write(Path::new("/dev/null"), b"x").unwrap();
        assert!(!fs::metadata("/dev/null").unwrap().is_file());
    }

    #[test]
    fn a_new_file_replaces_none_also_when_it_came_meanwhile() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("a");
        let mut begun = WholeFile::new(&path, PRIVATE).unwrap();
        begun.write_all(b"new").unwrap();
        fs::write(&path, "other").unwrap();
        let refused = begun.finish().unwrap_err();
        assert_eq!(refused.kind(), ErrorKind::AlreadyExists);
        assert_eq!(fs::read_to_string(&path).unwrap(), "other");
        let refused = write_new(&path, b"new").unwrap_err();
        assert_eq!(refused.kind(), ErrorKind::AlreadyExists);
        fs::remove_file(&path).unwrap();
        let mut begun = WholeFile::new(&path, PRIVATE).unwrap();
        begun.write_all(b"new").unwrap();
        begun.finish().unwrap();
        assert_eq!(fs::metadata(&path).unwrap().mode() & 0o777, PRIVATE);
    }
}
