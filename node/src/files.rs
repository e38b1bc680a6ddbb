//! Files that are there whole or not at all, and who may read what this program writes.

use std::fs::{self, File, OpenOptions, Permissions};
use std::io::{self, BufWriter, ErrorKind, Write};
use std::os::unix::fs::{MetadataExt, PermissionsExt, fchown};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use rustix::fs::Mode;
use rustix::process::umask;
use tempfile::NamedTempFile;

/// The mode of a file that is for its owner alone.
pub(crate) const PRIVATE: u32 = 0o600;
/// What a file may be at most before the umask takes its part.
const OPEN: u32 = 0o666;

/// The umask that this process was started with, once it has another.
static GIVEN_UMASK: OnceLock<u32> = OnceLock::new();

/// From now on whatever this process writes is for its user alone, also what its libraries write: the
/// books and backups. What people ask for by name, such as an export, keeps the mode they are used to.
pub(crate) fn keep_private() {
    let given = umask(Mode::RWXG | Mode::RWXO);
    // The first one is the given one.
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

/// A file that takes the place of another, or is there for the first time, when all of it is written.
/// Until then, and for ever when it is dropped before, nothing has changed.
pub(crate) enum WholeFile {
    /// Written beside its place.
    Beside { file: BufWriter<NamedTempFile>, place: PathBuf, may_replace: bool },
    /// A terminal, a pipe or a device, whose place nothing can take.
    Through(BufWriter<File>),
}

impl WholeFile {
    /// Begins a file that may replace one, and then has its mode and owner. A link stays one.
    ///
    /// # Errors
    /// When no file can be made beside it.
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
            // Only root may give files away, and only root needs to.
            let _ = fchown(file.get_ref().as_file(), Some(found.uid()), Some(found.gid()));
        }
        Ok(begun)
    }

    /// Begins a file for its owner alone, which may replace one.
    ///
    /// # Errors
    /// When no file can be made beside it.
    pub(crate) fn private(path: &Path) -> io::Result<Self> {
        Self::beside(path.to_owned(), PRIVATE, true)
    }

    /// Begins a file that must not be there yet, nor when it is finished.
    ///
    /// # Errors
    /// When it is there, or no file can be made beside it.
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

    /// Puts the file into its place, durably.
    ///
    /// # Errors
    /// When it cannot be written whole, or not be put there; then nothing has changed.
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
                    // One may write into a directory without reading it.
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

/// Makes `path` hold `content`, all or nothing.
///
/// # Errors
/// When it cannot be written; then nothing has changed.
pub(crate) fn write(path: &Path, content: &[u8]) -> io::Result<()> {
    let mut file = WholeFile::replacing(path)?;
    file.write_all(content)?;
    file.finish()
}

/// Makes a file with `content` that was not there, all or nothing.
///
/// # Errors
/// When it is there, or cannot be written.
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
