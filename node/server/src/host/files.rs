//! Atomic file writes and file permissions.

use std::fs::{self, File, Permissions};
use std::io::{self, BufWriter, ErrorKind, Write};
use std::os::unix::fs::{MetadataExt, PermissionsExt, fchown};
use std::path::Path;
use std::sync::OnceLock;

use raftpool_base::durable;
use rustix::fs::{Mode, OFlags};
use rustix::process::umask;
use tempfile::NamedTempFile;

use crate::host::unix_user::Place;

/// Mode of a file that only its owner can access.
pub const PRIVATE: u32 = 0o600;
/// Mode of a new file before the umask is applied.
const BASE_MODE: u32 = 0o666;

/// The umask that the process started with.
static ORIGINAL_UMASK: OnceLock<u32> = OnceLock::new();

/// Restricts every file that this process and its libraries create from now on, such as the ledger
/// and backups, to its owner. Files without secrets that the user requests, such as manual pages,
/// still follow the original umask.
pub fn restrict_umask() {
    let original = umask(Mode::RWXG | Mode::RWXO);
    // Only the first call sees the original umask.
    let _ = ORIGINAL_UMASK.set(original.bits());
}

fn default_mode() -> u32 {
    let original = *ORIGINAL_UMASK.get_or_init(|| {
        let original = umask(Mode::empty());
        umask(original);
        original.bits()
    });
    BASE_MODE & !original
}

/// A file that is created or replaced atomically by [`AtomicFile::finish`]. Dropping it earlier
/// changes nothing. Under root, it is never written where another user's link points.
pub enum AtomicFile {
    /// A temporary file in the target's directory.
    Staged { file: BufWriter<NamedTempFile>, target: Place, may_replace: bool },
    /// A terminal, pipe or device, which cannot be replaced and is written directly.
    Direct(BufWriter<File>),
}

impl AtomicFile {
    /// Starts a file that may replace an existing one, preserving its mode and owner. Symlinks are
    /// followed, not replaced.
    pub fn replacing(path: &Path) -> io::Result<Self> {
        Self::replacing_with(path, default_mode(), 0o777)
    }

    /// Like [`Self::replacing`], for content that other users must not read. A new file is
    /// owner-only, and an existing one stays open to its group at most.
    pub fn replacing_privately(path: &Path) -> io::Result<Self> {
        Self::replacing_with(path, PRIVATE, 0o770)
    }

    fn replacing_with(path: &Path, new_mode: u32, kept_bits: u32) -> io::Result<Self> {
        let target = Place::file(path)?;
        let metadata = match target.open(OFlags::PATH).and_then(|file| file.metadata()) {
            Ok(metadata) => metadata,
            Err(error) if error.kind() == ErrorKind::NotFound => {
                return Self::staged(target, new_mode, true);
            }
            Err(error) => return Err(error),
        };
        if !metadata.is_file() {
            return Ok(Self::Direct(BufWriter::new(target.open(OFlags::WRONLY)?)));
        }
        let pending = Self::staged(target, metadata.mode() & kept_bits, true)?;
        // Only root can change a file's owner, and only root needs to.
        let _ = fchown(pending.as_file(), Some(metadata.uid()), Some(metadata.gid()));
        Ok(pending)
    }

    /// Starts an owner-only file that may replace an existing one.
    pub fn private(path: &Path) -> io::Result<Self> {
        Self::staged(Place::entry(path)?, PRIVATE, true)
    }

    /// Starts a new file. Both this call and [`AtomicFile::finish`] fail if `path` exists.
    pub fn new(path: &Path, mode: u32) -> io::Result<Self> {
        match fs::symlink_metadata(path) {
            Ok(_) => Err(ErrorKind::AlreadyExists.into()),
            Err(_) => Self::staged(Place::entry(path)?, mode, false),
        }
    }

    pub(crate) fn as_file(&self) -> &File {
        match self {
            Self::Staged { file, .. } => file.get_ref().as_file(),
            Self::Direct(file) => file.get_ref(),
        }
    }

    fn staged(target: Place, mode: u32, may_replace: bool) -> io::Result<Self> {
        let file =
            tempfile::Builder::new().prefix(".raftpool-").tempfile_in(durable::parent(&target))?;
        file.as_file().set_permissions(Permissions::from_mode(mode))?;
        Ok(Self::Staged { file: BufWriter::new(file), target, may_replace })
    }

    /// Durably moves the file into place. The target is unchanged if the write or the rename fails.
    pub fn finish(self) -> io::Result<()> {
        match self {
            Self::Direct(mut file) => file.flush(),
            Self::Staged { file, target, may_replace } => {
                let file = file.into_inner().map_err(io::IntoInnerError::into_error)?;
                file.as_file().sync_all()?;
                if may_replace {
                    file.persist(&*target)?
                } else {
                    file.persist_noclobber(&*target)?
                };
                Ok(durable::sync_parent_if_readable(&target)?)
            }
        }
    }
}

impl Write for AtomicFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match self {
            Self::Staged { file, .. } => file.write(bytes),
            Self::Direct(file) => file.write(bytes),
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        match self {
            Self::Staged { file, .. } => file.flush(),
            Self::Direct(file) => file.flush(),
        }
    }
}

/// Atomically creates or replaces `path` with `content`.
pub fn write(path: &Path, content: &[u8]) -> io::Result<()> {
    let mut file = AtomicFile::replacing(path)?;
    file.write_all(content)?;
    file.finish()
}

/// Atomically creates `path` with `content`. Fails if it exists.
pub fn write_new(path: &Path, content: &[u8]) -> io::Result<()> {
    let mut file = AtomicFile::new(path, default_mode())?;
    file.write_all(content)?;
    file.finish()
}

/// Like [`write_new`], for a file that only its owner can access.
pub fn write_new_private(path: &Path, content: &[u8]) -> io::Result<()> {
    let mut file = AtomicFile::new(path, PRIVATE)?;
    file.write_all(content)?;
    file.finish()
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::{lchown, symlink};

    use super::*;

    fn names(directory: &Path) -> Vec<String> {
        let entries = fs::read_dir(directory).unwrap();
        let mut names: Vec<_> =
            entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
        names.sort();
        names
    }

    #[test]
    fn unfinished_write_leaves_no_trace() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("ledger.csv");
        fs::write(&path, "old").unwrap();
        for begin in [AtomicFile::replacing(&path), AtomicFile::replacing(&path)] {
            let mut pending = begin.unwrap();
            pending.write_all(&[b'x'; 100_000]).unwrap();
        }
        assert_eq!(fs::read_to_string(&path).unwrap(), "old");
        assert_eq!(names(directory.path()), ["ledger.csv"]);
    }

    #[test]
    fn replacing_preserves_mode_and_symlink() {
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

    mod external {
        use super::*;

        #[test]
        #[ignore = "needs root"]
        fn root_keeps_writing_to_a_directory_that_its_user_swaps_for_a_link() {
            assert!(rustix::process::geteuid().is_root(), "this test could not run: it needs root");
            let root = tempfile::tempdir().unwrap();
            let at = |name: &str| root.path().join(name);
            let give = |name| lchown(at(name), Some(54_321), Some(54_321)).unwrap();
            for name in ["user", "user/out", "private"] {
                fs::create_dir(at(name)).unwrap();
            }
            give("user");
            let directory = Place::directory(&at("user/out")).unwrap();
            let pending = AtomicFile::replacing(&at("user/out/a")).unwrap();
            fs::rename(at("user/out"), at("user/moved")).unwrap();
            symlink(at("private"), at("user/out")).unwrap();
            give("user/out");

            pending.finish().unwrap();
            write(&directory.join("b"), b"").unwrap();
            assert!(write(&at("user/out/c"), b"").is_err());
            assert_eq!(names(&at("user/moved")), ["a", "b"]);
            assert_eq!(names(&at("private")), [""; 0]);
        }
    }

    #[test]
    fn device_is_written_in_place() {
        write(Path::new("/dev/null"), b"x").unwrap();
        assert!(!fs::metadata("/dev/null").unwrap().is_file());
    }

    #[test]
    fn new_file_never_replaces_a_concurrently_created_one() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("a");
        let mut pending = AtomicFile::new(&path, PRIVATE).unwrap();
        pending.write_all(b"new").unwrap();
        fs::write(&path, "other").unwrap();
        let error = pending.finish().unwrap_err();
        assert_eq!(error.kind(), ErrorKind::AlreadyExists);
        assert_eq!(fs::read_to_string(&path).unwrap(), "other");
        let error = write_new(&path, b"new").unwrap_err();
        assert_eq!(error.kind(), ErrorKind::AlreadyExists);
        fs::remove_file(&path).unwrap();
        let mut pending = AtomicFile::new(&path, PRIVATE).unwrap();
        pending.write_all(b"new").unwrap();
        pending.finish().unwrap();
        assert_eq!(fs::metadata(&path).unwrap().mode() & 0o777, PRIVATE);
    }
}
